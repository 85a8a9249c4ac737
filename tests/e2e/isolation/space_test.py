"""A full quota stops neither health nor locks, keyspaces have quotas of their own, and the files
shrink while the servers serve. Oracle: "Quotas of keys", "A full quota or disk" and "Shrink the
files" in docs/operate/quotas.md, and docs/internals/isolation.md."""

import concurrent.futures
import itertools
import pathlib
import re
import threading
import unittest

import etcd_client
import zookeeper_wire as wire
from etcd_client import Etcd, EtcdCluster
from server_process import free_port
from waiting import eventually
from zookeeper_client import ZooKeeperServer, code_of, connect

MEGABYTE = bytes(1_000_000)


class Quotas(unittest.TestCase):
    def serve(self, **storage):
        port = free_port()
        self.server = self.enterContext(
            ZooKeeperServer({"ports": {"etcd": port}, "storage": storage}))
        self.etcd_address = f"127.0.0.1:{port}"
        self.connect()

    def connect(self):
        self.etcd = self.enterContext(Etcd(self.etcd_address))
        self.zookeeper = self.enterContext(connect(self.server.zookeeper_address))

    def restart_with_quota(self, quota_bytes):
        self.zookeeper.close()
        self.etcd.close()
        self.server.stop()
        self.server.config["storage"] = {"quota_bytes": quota_bytes}
        self.server.start()
        self.connect()

    def metric(self, series):
        text = self.server.get("/metrics").text()
        found = re.search(rf"^{re.escape(series)} (\S+)$", text, re.MULTILINE)
        return found and float(found[1])

    def is_passing(self):
        return bool(self.server.get("/v1/health/service/db?passing").json())

    def test_a_full_quota_leaves_locks_and_a_full_reserve_leaves_check_results(self):
        self.serve()
        check = {"CheckID": "db", "TTL": "1h", "Status": "passing"}
        self.server.put("/v1/agent/service/register", {"Name": "db", "Check": check})
        eventually(self.is_passing, "the service is not registered")
        self.server.put("/v1/kv/same", "before")
        paths = [self.zookeeper.create(f"/{number}", MEGABYTE) for number in range(84)]
        used = eventually(lambda: (size := self.metric("conclave_state_bytes") or 0) > 84e6
                          and size, "the size is not reported")

        self.restart_with_quota(int(used) - (4 << 20))
        names = itertools.count()

        def put_new():
            return self.server.put(f"/v1/kv/new/{next(names)}", "x")

        eventually(lambda: put_new().status == 500, "data is not refused")
        session = self.server.put("/v1/session/create", "{}").json()["ID"]
        self.assertEqual(self.server.put(f"/v1/kv/lock?acquire={session}", "me").text(), "true")
        self.assertEqual(self.server.put("/v1/lock/fair?ttl=1m").status, 200)
        self.assertEqual(self.server.put("/v1/kv/same", "after").status, 200)
        self.etcd.put("lock", lease=self.etcd.grant(600))
        replies = self.zookeeper.pipeline([
            wire.create("/more", b"x"), wire.create("/lock", b"", wire.EPHEMERAL),
            wire.put(paths[0], MEGABYTE)])
        self.assertEqual([one.code for one in replies], ["SystemError", "ok", "ok"])
        eventually(lambda: "ZooKeeper's" in put_new().text(), "the error names no keyspace")
        eventually(lambda: "zkCli.sh deleteall" in self.server.run("doctor").stdout,
                   "doctor does not name the command")

        self.restart_with_quota(64 << 20)
        eventually(lambda: code_of(self.zookeeper.create, "/lock-", b"", wire.EPHEMERAL_SEQUENTIAL)
                   == "SystemError", "the reserve has no end")
        for verb, is_passing in (("pass", True), ("fail", False), ("pass", True)):
            self.server.put(f"/v1/agent/check/{verb}/db?note=" + "x" * 1000)
            eventually(lambda wanted=is_passing: self.is_passing() == wanted, f"{verb} is lost")
        self.zookeeper.set(paths[0], b"")

    def test_quotas_of_keyspaces_and_prefixes_refuse_only_their_own_writes_and_reload(self):
        self.serve(etcd_quotas={"/small/": {"keys": 1}}, zookeeper_quotas={"/small": {"keys": 2}},
                   keyspace_quotas={"kv": {"bytes": 100}})
        self.etcd.put("/small/1")
        self.assertEqual(etcd_client.code_of(self.etcd.put, "/small/2"), "RESOURCE_EXHAUSTED")
        self.etcd.put("/other")
        self.assertFalse(self.etcd.call("Alarm").get("alarms"))
        for path in ("/small", "/small/1"):
            self.zookeeper.create(path)
        replies = self.zookeeper.pipeline([wire.create("/small/2"), wire.create("/smaller")])
        self.assertEqual([one.code for one in replies], ["SystemError", "ok"])
        self.assertIn("the keyspace kv", self.server.put("/v1/kv/a", "x" * 100).text())
        eventually(lambda: self.metric('conclave_keyspace_keys{keyspace="etcd"}') == 2,
                   "the keys are not counted")
        eventually(lambda: "etcd /small/ (100%)" in self.server.run("doctor").stdout,
                   "doctor does not name the quota")

        self.server.config["storage"]["etcd_quotas"]["/small/"]["keys"] = 2
        self.server.command()  # It writes the file.
        self.assertEqual(self.server.run("reload").returncode, 0)
        eventually(lambda: etcd_client.code_of(self.etcd.put, "/small/2") == "OK", "no reload")


def state_bytes(member):
    files = pathlib.Path(member.data_dir, "state").glob("*/data.mdb")
    try:
        return sum(file.stat().st_size for file in files)
    except FileNotFoundError:
        return None


class Defragmenting(unittest.TestCase):
    def test_all_files_shrink_under_writes_and_no_write_is_lost(self):
        cluster = self.enterContext(EtcdCluster(3, {"storage": {"checkpoint_interval": "1s"}}))
        leader = cluster.wait_until_complete()
        etcd = self.enterContext(Etcd(leader.etcd_address))
        for number in range(30):
            etcd.put(f"{'kept' if number < 5 else 'gone'}/{number}", "v" * 1_000_000)
        eventually(lambda: all((state_bytes(one) or 0) > 30e6 for one in cluster.members),
                   "the values are not stored")
        etcd.call("DeleteRange", **etcd_client.prefix("gone/"))
        etcd.call("Compact", revision=etcd.put("last"), physical=True)

        def shrunk(members):
            eventually(lambda: all((state_bytes(one) or 1e9) < before[one.node] - 15e6
                                   for one in members), "the files do not shrink", cluster)

        def write_until_done():
            for number in itertools.count(1):
                etcd.put(f"written/{number}")
                if is_done.wait(0.02):
                    return number
            raise AssertionError

        before = {one.node: state_bytes(one) for one in cluster.members}
        follower = next(one for one in cluster.members if one is not leader)
        is_done = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(1) as pool, Etcd(follower.etcd_address) as own:
            writer = pool.submit(write_until_done)
            try:
                own.call("Defragment")
                shrunk([follower])
                self.assertGreaterEqual(state_bytes(leader), before[leader.node])
                done = follower.run("operator", "defrag")
            finally:
                is_done.set()
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        shrunk(cluster.members)

        for member in cluster.members:
            member.kill()
        for member in cluster.members:
            member.start(wait=False)
        leader = cluster.wait_until_complete()
        with Etcd(leader.etcd_address) as again:
            found = again.call("Range", count_only=True, **etcd_client.prefix("written/"))
        self.assertEqual(found["count"], writer.result())
        verified = leader.run("operator", "verify")
        self.assertEqual(verified.returncode, 0, verified.stdout + verified.stderr)


if __name__ == "__main__":
    unittest.main()
