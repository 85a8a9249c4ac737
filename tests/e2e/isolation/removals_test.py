"""Requests at a follower race with removals in tiny steps. Oracle: "Large removals" in
docs/internals/isolation.md."""

import os
import unittest
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

import zookeeper_wire as wire
from cluster import Member
from etcd_client import Etcd, open_etcd_port, prefix, put_op
from zookeeper_client import ZooKeeper, ZooKeeperCluster

COUNT = 100


class AllPorts(ZooKeeperCluster):
    def add(self, node: str, config: Any = None, data_dir: Any = None) -> Member:
        member = super().add(node, config, data_dir)
        open_etcd_port(member)
        return member


class Removals(unittest.TestCase):
    cluster: AllPorts

    @classmethod
    def setUpClass(cls) -> None:
        os.environ["CONCLAVE_TEST_THRESHOLDS"] = "step_rows=1,removal_slice=1,etcd_step_keys=1"
        cls.cluster = cls.enterClassContext(AllPorts(3))

    def setUp(self) -> None:
        self.server = self.cluster.followers()[0]
        self.pool = self.enterContext(ThreadPoolExecutor(8))

    def tearDown(self) -> None:
        verified = self.server.run("operator", "verify", timeout=120)
        self.assertEqual(verified.returncode, 0, verified.stdout + verified.stderr)

    def transact(self, *operations: dict[str, Any]) -> None:
        answer = self.server.put("/v1/txn", list(operations))
        self.assertEqual(answer.status, 200, answer.body)

    def fill(self, tree: str, verb: str = "set", **more: str) -> list[str]:
        keys = [f"{tree}/{n:03}" for n in range(COUNT)]
        self.transact(*({"KV": {"Verb": verb, "Key": key, **more}} for key in keys))
        return keys

    def count(self, target: str) -> int:
        answer = self.server.get(target)
        self.assertIn(answer.status, (200, 404), answer.body)
        return len(answer.json()) if answer.status == 200 else 0

    def begin(self, first: str, remove: Callable[..., Any], *arguments: Any) -> Future[Any]:
        """Starts a removal, and returns when its first object is gone."""
        index = self.server.get(first).index()
        removal = self.pool.submit(remove, *arguments)
        while self.count(f"{first}?index={index}&wait=1s") and not removal.done():
            pass
        return removal

    def seen_during(self, work: Future[Any], look: Callable[[], Any]) -> set[Any]:
        seen = set()
        while not work.done():
            seen.add(look())
        work.result()
        return seen | {look()}

    def test_a_put_of_the_old_value_during_a_recursive_delete_stays(self) -> None:
        keys = self.fill("put")
        removal = self.begin(f"/v1/kv/{keys[0]}", self.server.delete, "/v1/kv/put/?recurse")
        self.assertTrue(self.server.put(f"/v1/kv/{keys[-1]}").json())
        self.assertTrue(removal.result().json())
        self.assertEqual(self.server.get("/v1/kv/put/?keys").json(), keys[-1:])

    def test_a_blocking_query_sees_a_transaction_replace_a_tree(self) -> None:
        keys = self.fill("tree")
        index = self.server.get("/v1/kv/tree/?keys").index()
        watch = self.pool.submit(self.server.get, f"/v1/kv/tree/?keys&index={index}")
        self.transact({"KV": {"Verb": "delete-tree", "Key": "tree/"}},
                      {"KV": {"Verb": "cas", "Key": keys[50], "Index": 0}})
        self.assertEqual(watch.result().json(), [keys[50]])

    def test_a_stream_ends_and_snapshots_restore_with_the_whole_delete(self) -> None:
        keys = self.fill("saved")
        index = self.server.get("/v1/kv/saved/?keys").index()
        removal = self.begin(f"/v1/kv/{keys[0]}", self.server.delete, "/v1/kv/saved/?recurse")
        stream, *snapshots = self.pool.map(self.server.get, [
            f"/v1/stream?on=kv:saved/*&once&after={index}",
            "/v1/snapshot", "/v1/snapshot?format=consul"])
        removal.result()
        self.assertEqual([key for key in keys if key in stream.text()], keys)
        for snapshot in snapshots:
            self.assertEqual(self.server.put("/v1/snapshot?grace=0s", snapshot.body).status, 200)
            self.assertEqual(self.count("/v1/kv/saved/?keys"), 0)

    def test_an_ended_session_passes_no_check(self) -> None:
        session = self.server.put("/v1/session/create", {}).json()["ID"]
        keys = self.fill("held", "lock", Session=session)
        self.begin(f"/v1/session/info/{session}", self.server.put, f"/v1/session/destroy/{session}")
        check = {"KV": {"Verb": "check-session", "Key": keys[-1], "Session": session}}
        self.assertEqual(self.server.put("/v1/txn", [check]).status, 409)

    def test_no_cache_and_no_pick_shows_a_service_of_a_removed_node(self) -> None:
        names = [f"s{n:03}" for n in range(COUNT)]
        self.transact({"Node": {"Verb": "set", "Node": {"Node": "n", "Address": "127.0.0.9"}}},
                      *({"Service": {"Verb": "set", "Node": "n", "Service": {"Service": name}}}
                        for name in names))
        reads = [f"/v1/health/service/{names[-1]}", "/v1/catalog/services", f"/v1/pick/{names[-1]}"]
        self.assertEqual(list(map(self.count, reads)), [1, COUNT + 1, 3])
        self.begin(f"/v1/catalog/service/{names[0]}", self.server.put, "/v1/catalog/deregister",
                   {"Node": "n"})
        self.assertEqual(list(self.pool.map(self.count, reads)), [0, 1, 0])

    def test_a_zookeeper_client_sees_all_nodes_of_a_session_or_none(self) -> None:
        owner, other = (ZooKeeper(self.server.zookeeper_address) for _ in range(2))
        self.addCleanup(owner.drop)
        self.addCleanup(other.close)
        owner.create("/workers")
        owner.multi(*[wire.create("/workers/", flags=wire.EPHEMERAL_SEQUENTIAL)] * COUNT)
        other.sync()
        closing = self.pool.submit(owner.call, wire.close_session())
        self.assertLessEqual(self.seen_during(closing, lambda: len(other.children("/workers"))),
                             {0, COUNT})

    def test_a_lease_lists_all_keys_of_a_revision_or_none(self) -> None:
        etcd = self.enterContext(Etcd(self.server.etcd_address))
        lease = etcd.grant(600)

        def listed() -> int:
            answer = etcd.call("LeaseTimeToLive", ID=lease, keys=True)
            if answer["TTL"] == -1:
                self.assertNotIn("count", etcd.call("Range", **prefix("leased/")))
            return len(answer.get("keys", []))

        puts = [put_op(f"leased/{n}", lease=lease) for n in range(COUNT)]
        for method, request in ("Txn", {"success": puts}), ("LeaseRevoke", {"ID": lease}):
            work = self.pool.submit(etcd.call, method, **request)
            self.assertLessEqual(self.seen_during(work, listed), {0, COUNT})

    def test_a_removal_is_answered_across_a_hand_over(self) -> None:
        keys, leader = self.fill("moved"), self.cluster.wait_for_leader()
        removal = self.begin(f"/v1/kv/{keys[0]}", self.server.delete, "/v1/kv/moved/?recurse")
        self.assertEqual(leader.request("POST", "/v1/operator/raft/transfer-leader").status, 200)
        self.assertEqual(removal.result().status, 200, removal.result().body)
        self.assertEqual(self.count("/v1/kv/moved/?keys"), 0)


if __name__ == "__main__":
    unittest.main()
