"""The server's own work fits its disk. On a full disk no operation stops a server, and an operator
who follows the printed remedies ends with a cluster that accepts writes, in all three protocols.

The reserve is the smallest that is allowed. With CONCLAVE_HEAVY_DISK there are three servers, and
the tombstones of a tree would take several times the reserve."""

import itertools
import os
import random
import re
import shutil
import subprocess
import unittest
from collections.abc import Iterator
from typing import Any

import guide_cluster
import zookeeper_client
import zookeeper_wire as wire
from etcd_client import base64_of
from guide_cluster import DIRECTORY, LONG_ELECTIONS, GuideCluster, GuideHost
from http_client import Answer, Body, request
from waiting import eventually

MIB = 1 << 20
SERVERS, KEYS = (3, 40_000) if os.environ.get("CONCLAVE_HEAVY_DISK") else (1, 10_000)
DATA = f"{DIRECTORY}/data"
SETTINGS = f"""{LONG_ELECTIONS}
ports {{ etcd = 2379, zookeeper = 2181 }}
storage {{ free_space_min_bytes = 0 }}"""
VALUE = "v" * 400_000
LARGE_VALUES = 100


def names(start: str, count: int) -> list[str]:
    """Long names make a few keys take much space when they are deleted."""
    return [f"{start}{number:06}".ljust(400, "k") for number in range(count)]


def batches(items: list[str], size: int = 64) -> Iterator[list[str]]:
    return (items[at:at + size] for at in range(0, len(items), size))


def shell(host: GuideHost, script: str) -> None:
    subprocess.run(host.inside("sh", "-ec", script), check=True)


def move_to_small_disk(host: GuideHost) -> None:
    host.stop()
    shell(host, f"mv {DATA} /srv/moved; mkdir {DATA}; mount -t tmpfs -o size=1g disk {DATA}; "
                f"cp -a /srv/moved/. {DATA}")
    host.start()


def leave_free(host: GuideHost, free_bytes: int) -> None:
    size = shutil.disk_usage(host.path(DATA)).used + free_bytes
    shell(host, f"mount -o remount,size={size} {DATA}")


def bytes_below(host: GuideHost, folder: str) -> int:
    return sum(file.stat().st_size for file in host.path(f"{DATA}/{folder}").rglob("*"))


class FullDisk(unittest.TestCase):
    def start(self, servers: int = SERVERS) -> None:
        self.cluster = GuideCluster(self, servers, agents=0, server_settings=SETTINGS)
        self.server, self.probes = self.cluster.server, itertools.count()
        for host in self.cluster.servers:
            move_to_small_disk(host)
        eventually(lambda: not self.refusal(), "it accepts no writes", self.cluster)

    def tearDown(self) -> None:
        for host in self.cluster.servers:
            self.assertNotIn("No space left", host.log_path.read_text())

    def ask(self, method: str, target: str, body: Body = None) -> Answer:
        return self.server.request(method, target, body, self.cluster.admin_token)

    def must(self, method: str, target: str, body: Body = None) -> Any:
        answer = self.ask(method, target, body)
        self.assertEqual(answer.status, 200, answer.text())
        return answer.json()

    def etcd(self, call: str, may_fail: bool = False, **body: Any) -> Any:
        with self.server.visited():
            answer = request("127.0.0.1:2379", "POST", f"/v3/{call}", body,
                             {"Authorization": self.cluster.admin_token})
        self.assertTrue(may_fail or answer.status == 200, answer.text())
        return answer.json()

    def put_etcd(self, keys: list[str], **options: str) -> None:
        for batch in batches(keys):
            self.etcd("kv/txn", success=[{"request_put": {"key": base64_of(key), **options}}
                                         for key in batch])

    def delete_etcd_below(self, end: str) -> int:
        """Deletes from old/ on. Returns 0, or the number of keys that the refusal allows."""
        answer = self.etcd("kv/deleterange", may_fail=True, key=base64_of("old/"),
                           range_end=base64_of(end))
        if "header" in answer:
            return 0
        self.assertIn("at most", answer["message"])
        return int(re.findall(r"at most ([\d,]+) key", answer["message"])[0].replace(",", ""))

    def zookeeper(self) -> zookeeper_client.ZooKeeper:
        with self.server.visited():
            client = zookeeper_client.connect("127.0.0.1:2181")
        self.addCleanup(client.drop)
        client.auth("token", self.cluster.admin_token)
        return client

    def change(self, verb: str, keys: list[str], **options: str) -> None:
        for batch in batches(keys):
            self.must("PUT", "/v1/txn", [{"KV": {"Verb": verb, "Key": key, **options}}
                                         for key in batch])

    def put_large_values(self) -> None:
        for number in range(LARGE_VALUES):
            self.must("PUT", f"/v1/kv/old/large/{number}", VALUE)

    def refusal(self) -> str:
        answer = self.ask("PUT", f"/v1/kv/probe/{next(self.probes)}", "x")
        return "" if answer.status == 200 else answer.text()

    def fill_disks(self, advice: str, free_mib: int = 31) -> str:
        """Other files take the disks until a refusal has that advice. Returns the refusal."""
        self.server.cli("operator", "defrag")  # Unused pages would count as room.

        def advised() -> str:
            for host in self.cluster.servers:
                leave_free(host, free_mib * MIB)
            return text if advice in (text := self.refusal()) else ""
        return eventually(advised, self.refusal, self.cluster)

    def try_own_work(self) -> None:
        """A copy of the state does not fit, and all other work does."""
        for words in (("snapshot", "save", "/srv/full.snap"), ("operator", "defrag")):
            self.assertIn("free some space", self.server.run(*words)[1])
        self.assertIn("too full", self.ask("GET", "/v1/snapshot?format=consul").text())
        self.assertIn("too full", str(self.etcd("maintenance/snapshot", may_fail=True)))
        self.server.cli("operator", "verify")
        self.server.cli("lock", "-fair", "deploy", "--", "true")

    def expect_waking_after_delete(self) -> None:
        """A prefix's index shows a delete, although its tombstone is removed at once."""
        def index(query: str = "") -> int:
            return int(self.ask("GET", f"/v1/kv/old/large/?keys{query}").headers["X-Consul-Index"])
        before = index()
        self.must("DELETE", f"/v1/kv/old/large/{LARGE_VALUES - 1}")
        after = index()
        self.assertGreater(after, before)
        self.assertGreaterEqual(index(f"&index={after}&wait=2s"), after)
        self.assertGreaterEqual(index(f"&index={before}"), after)

    def expect_recovery(self) -> None:
        eventually(lambda: not self.refusal(), self.refusal, self.cluster)
        for host in self.cluster.servers:
            host.restart()
        eventually(lambda: not self.refusal(), self.refusal, self.cluster)
        self.put_etcd(["again"])
        self.zookeeper().create("/again")
        for host in self.cluster.servers:  # A refused copy asks for that.
            leave_free(host, 150 * MIB)
        self.server.cli("operator", "defrag")
        self.server.cli("snapshot", "save", "/srv/freed.snap")

    def test_keys_are_deleted_as_advised(self) -> None:
        self.start()
        self.put_large_values()
        single, held = names("single/", KEYS // 8), names("held/", KEYS // 16)
        self.change("set", names("old/", KEYS) + single)
        session = self.must("PUT", "/v1/session/create",
                            {"Behavior": "delete", "LockDelay": "1ms"})["ID"]
        self.change("lock", held, Session=session)
        command = self.fill_disks("Run `conclave kv delete").split("`")[1]
        self.try_own_work()
        self.assertNotIn("displace the oldest history", self.cluster.logs())
        self.expect_waking_after_delete()
        self.must("PUT", f"/v1/session/destroy/{session}")
        self.change("delete", random.Random(1).sample(single, len(single)))
        self.server.cli(*command.replace("PREFIX", "old/").split()[1:])
        self.server.cli("kv", "purge", "-recurse", "old/")
        self.assertEqual(self.ask("GET", "/v1/kv/old/?keys").status, 404)
        self.expect_recovery()

    def test_the_advised_delete_ends_with_the_least_space_that_gets_this_advice(self) -> None:
        self.start()
        self.put_large_values()
        self.change("set", names("old/", KEYS))
        command = self.fill_disks("Run `conclave kv delete", free_mib=17).split("`")[1]
        self.server.cli(*command.replace("PREFIX", "old/").split()[1:])
        self.assertEqual(self.ask("GET", "/v1/kv/old/?keys").status, 404)
        self.expect_recovery()

    def test_etcd_keys_are_deleted_in_the_advised_parts(self) -> None:
        self.start()
        left = names("old/", KEYS)
        self.put_etcd(random.Random(1).sample(left, KEYS))
        for number in range(LARGE_VALUES):
            self.put_etcd([f"old/large/{number}"], value=base64_of(VALUE))
        lease = self.etcd("lease/grant", TTL=3600)["ID"]
        self.put_etcd(names("leased/", KEYS // 4), lease=lease)
        self.fill_disks("Run `etcdctl del --prefix PREFIX`")
        self.try_own_work()
        while allowed := self.delete_etcd_below("old0"):
            if not self.delete_etcd_below(left[:allowed][-1] + "0"):
                left = left[allowed:] or left[-1:]
        self.assertLess(len(left), KEYS, "the whole range has fitted")
        self.etcd("lease/revoke", ID=lease)
        self.expect_recovery()

    def test_an_etcd_range_gets_a_batch_size_with_the_least_space_for_a_delete(self) -> None:
        self.start(servers=1)
        keys = names("old/", 300)
        self.put_etcd(keys)
        self.fill_disks("on that disk", free_mib=8)
        self.assertEqual(self.delete_etcd_below("old0"), 1)
        self.assertEqual(self.delete_etcd_below(keys[1]), 0)

    def test_znodes_are_deleted_as_advised(self) -> None:
        self.start()
        client, owner = self.zookeeper(), self.zookeeper()
        small, large = names("/old/", KEYS // 4), names("/old/large", LARGE_VALUES)
        client.create("/old")
        for batch in batches(small):
            client.multi(*map(wire.create, batch))
            owner.multi(*(wire.create(path + "e", flags=wire.EPHEMERAL) for path in batch))
        for path in large:
            client.create(path, VALUE.encode())
        self.fill_disks("Run `zkCli.sh deleteall PATH`")
        self.try_own_work()
        owner.close()
        for batch in batches([*small, *large, "/old"], 1000):  # As `deleteall` does.
            client.multi(*map(wire.delete, batch))
        self.expect_recovery()

    def test_a_small_state_is_not_blamed_and_the_named_space_is_enough(self) -> None:
        self.start(servers=1)
        self.server.cli("snapshot", "save", "/srv/small.snap")
        refusal = self.fill_disks("on that disk", free_mib=10)
        self.assertNotIn("delete", refusal)
        with self.server.path("/srv/small.snap").open("rb") as file:
            self.assertIn("too full", self.ask("PUT", "/v1/snapshot", file.read()).text())
        self.must("DELETE", "/v1/kv/probe/0")
        missing_mb = float(re.findall(r"free ([\d.]+) MB on", refusal)[0])
        leave_free(self.server, 10 * MIB + int(missing_mb * 1e6))
        self.expect_recovery()

    def test_a_new_server_waits_until_the_leader_has_room_for_a_snapshot(self) -> None:
        self.start(servers=1)
        self.put_large_values()
        self.server.cli("operator", "defrag")
        self.server.restart()
        leave_free(self.server, 56 * MIB)
        new = GuideHost(self)
        join = self.enterContext(new.spawn(*new.words("join", "-server"),
                                           token=self.server.join_token("-server")))
        self.addCleanup(join.kill)
        eventually(lambda: "too full for this snapshot" in self.server.logs(), nodes=self.cluster)
        eventually(lambda: "but a snapshot needs" in " ".join(self.server.run("doctor")[1].split()))
        self.assertEqual(self.refusal(), "")
        self.assertNotIn("are refused", self.server.log_path.read_text())
        leave_free(self.server, 200 * MIB)
        output = join.communicate(timeout=180)[0]
        self.assertEqual(join.returncode, 0, output)

    def test_writes_without_effect_do_not_fill_the_disk_with_their_log(self) -> None:
        self.start(servers=1)
        leave_free(self.server, 90 * MIB)
        for _ in range(300):
            self.must("PUT", "/v1/kv/config", VALUE)
        eventually(lambda: bytes_below(self.server, "raft") < 48 * MIB, "the log is not compacted")


if __name__ == "__main__":
    guide_cluster.main()
