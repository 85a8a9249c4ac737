"""What the recording of one etcd cannot show: large responses, slow clients, backups, members, and
how the port opens and closes. Oracle: docs/reference/etcd.md."""

import contextlib
import hashlib
import json
import pathlib
import tempfile
import unittest

from etcd_client import (ALL_KEYS, DEADLINE_S, Etcd, EtcdCluster, EtcdError, EtcdServer, base64_of,
                         code_of, gateway, prefix, put_op)
from server_process import ServerProcess
from waiting import eventually

LISTENING = "0A"
NO_LINKS = {"ports": {"serf_wan": -1}}


def listening_ports(server):
    folder = pathlib.Path(f"/proc/{server.process.pid}")
    sockets = set()
    for descriptor in (folder / "fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            sockets.add(str(descriptor.readlink()))
    rows = [line.split() for table in (folder / "net").glob("tcp*")
            for line in table.read_text().splitlines()[1:]]
    return {int(row[1].rpartition(":")[2], 16) for row in rows
            if row[3] == LISTENING and f"socket:[{row[9]}]" in sockets}


def pairs(kvs):
    return [(kv["key"], kv["value"]) for kv in kvs]


class Defaults(unittest.TestCase):
    def test_the_port_is_off(self):
        for dev in (False, True):
            with self.subTest(dev=dev), ServerProcess(NO_LINKS, dev=dev) as server:
                self.assertEqual(listening_ports(server) - set(server.peer_ports),
                                 {server.http_port})


class OneServer(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(EtcdServer())
        self.etcd = self.connect(self.server)

    def connect(self, server):
        return self.enterContext(Etcd(server.etcd_address))

    def test_a_watcher_that_does_not_read_holds_up_nobody_and_misses_nothing(self):
        def idle_watch():
            stub = self.connect(self.server).stub("Watch", "stream_stream")
            call = stub(iter([{"create_request": {"key": "a"}}]), timeout=5 * DEADLINE_S)
            self.assertTrue(next(call)["created"])
            return call

        def read_until(last, responses):
            """Returns the revisions of the events, and the last response."""
            revisions = []
            for response in responses:
                revisions += [event["kv"]["mod_revision"] for event in response.get("events", [])]
                if response.get("canceled") or last in revisions:
                    return revisions, response
            self.fail("the stream ended")

        late, too_late, attentive = idle_watch(), idle_watch(), self.etcd.watch(key="a")
        # More than the buffers of both ends hold.
        written = [self.etcd.put("a", "v" * 500_000) for _ in range(80)]
        self.assertEqual(read_until(written[-1], iter(attentive.read, None))[0], written)
        self.assertEqual(read_until(written[-1], late)[0], written)
        self.etcd.call("Compact", revision=written[-1], physical=True)
        revisions, end = read_until(written[-1], too_late)
        self.assertEqual(revisions, written[:len(revisions)])
        self.assertEqual((end.get("canceled"), end.get("compact_revision")), (True, written[-1]))

    def test_a_snapshot_of_the_stream_is_a_backup_of_everything(self):
        lease = self.etcd.grant(3600)
        self.etcd.put("leased", "x", lease=lease)
        self.etcd.fill("key/", 300, "v" * 1000)
        self.etcd.add_user("ann", "password", "app")
        self.server.put("/v1/kv/other", "world")
        saved = self.etcd.call("Range", **ALL_KEYS)
        parts = self.etcd.collect("Snapshot")
        data = "".join(part.get("blob", "") for part in parts).encode("latin-1")
        self.assertEqual((len(data) % 512, hashlib.sha256(data[:-32]).digest()), (32, data[-32:]))
        path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "backup.db")
        path.write_bytes(data)

        for server in (self.server, self.enterContext(EtcdServer())):
            etcd = self.connect(server)
            before = etcd.put("later")
            watch = etcd.watch(key="later")
            restored = server.run("snapshot", "restore", str(path))
            self.assertEqual(restored.returncode, 0, restored.stderr)
            now = etcd.call("Range", **ALL_KEYS)
            self.assertEqual(now["kvs"], saved["kvs"])
            self.assertGreaterEqual(now["header"]["revision"], before + 2**40)
            # The first revision that can be watched.
            self.assertEqual(watch.read()["compact_revision"], now["header"]["revision"] + 1)
            self.assertEqual(code_of(etcd.get, "leased", revision=before), "OUT_OF_RANGE")
            self.assertEqual(etcd.call("LeaseTimeToLive", ID=lease, keys=True)["keys"], ["leased"])
            self.assertEqual(etcd.call("UserGet", name="ann")["roles"], ["app"])
            self.assertEqual(server.get("/v1/kv/other?raw").text(), "world")

    def test_a_graceful_stop_ends_streams_so_that_clients_reconnect(self):
        lease = self.etcd.grant(3600)
        watch, renewals = self.etcd.watch(key="a"), self.etcd.stream("LeaseKeepAlive")
        renewals.send(ID=lease)
        self.assertEqual(renewals.read()["TTL"], 3600)
        self.server.stop()
        for stream in (watch, renewals):
            with self.assertRaises(EtcdError) as ended:
                stream.read()
            self.assertEqual(str(ended.exception), "UNAVAILABLE: etcdserver: server stopped")


class ThreeServers(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(EtcdCluster(3))
        self.etcds = {member: self.enterContext(Etcd(member.etcd_address))
                      for member in self.cluster.members}
        self.leader, self.followers = self.cluster.leader(), self.cluster.followers()

    def test_responses_of_megabytes_are_whole_at_a_follower(self):
        follower = self.followers[0]
        etcd, keys = self.etcds[follower], prefix("big/")
        wanted = [(f"big/{number:02}", chr(200 + number) * 100_000) for number in range(30)]

        def by_grpc(method, _, request):
            return etcd.call(method, **request(lambda text: text))

        def by_gateway(_, path, request):
            status, text = gateway(follower.etcd_address, f"/v3/kv/{path}", request(base64_of))
            self.assertEqual(status, 200, text[:300])
            return json.loads(text)

        def range_of(encode):
            return {name: encode(key) for name, key in keys.items()}

        def txn_of(encode):
            return {"success": [put_op(encode("a")), {"request_range": range_of(encode)},
                                {"request_delete_range": {**range_of(encode), "prev_kv": True}}]}

        for ask, expected in ((by_grpc, wanted),
                              (by_gateway, [tuple(map(base64_of, pair)) for pair in wanted])):
            for key, value in wanted:
                etcd.put(key, value)
            parts = etcd.collect("RangeStream", **keys)
            streamed = [kv for part in parts for kv in part["range_response"].get("kvs", [])]
            listed = ask("Range", "range", range_of)
            _, read, deleted = ask("Txn", "txn", txn_of)["responses"]
            # assertEqual would print megabytes.
            self.assertTrue(pairs(streamed) == wanted)
            self.assertTrue(pairs(listed["kvs"]) == expected)
            self.assertTrue(pairs(read["response_range"]["kvs"]) == expected)
            self.assertTrue(pairs(deleted["response_delete_range"]["prev_kvs"]) == expected)
            self.assertNotIn("kvs", etcd.call("Range", **keys))

    def test_members_are_listed_take_the_lead_and_are_removed(self):
        old, (new, third), etcds = self.leader, self.followers, self.etcds
        ids = {member: etcd.call("Status")["header"]["member_id"] for member, etcd in etcds.items()}

        def is_listed(*members):
            listed = etcds[old].call("MemberList")["members"]
            return ({one["ID"]: (one["name"], one.get("clientURLs")) for one in listed}
                    == {ids[one]: (one.node, [f"http://{one.etcd_address}"]) for one in members})

        eventually(lambda: is_listed(old, new, third), "the members differ", self.cluster)
        with self.assertRaisesRegex(EtcdError, "FAILED_PRECONDITION: etcdserver: not leader"):
            etcds[third].call("MoveLeader", targetID=ids[new])
        watch = etcds[old].watch(key="a")
        etcds[old].call("MoveLeader", targetID=ids[new])
        self.assertIs(self.cluster.leader(), new)
        self.assertEqual(etcds[new].call("Status")["leader"], ids[new])

        third.kill()
        rest = etcds[old].call("MemberRemove", ID=ids[third])["members"]
        self.assertCountEqual([one["ID"] for one in rest], [ids[old], ids[new]])
        self.cluster.wait_for_voters(old.node, new.node)
        eventually(lambda: is_listed(old, new), "the member stays", self.cluster)
        revision = etcds[old].put("a")
        self.assertEqual(watch.read()["events"][0]["kv"]["mod_revision"], revision)


if __name__ == "__main__":
    unittest.main()
