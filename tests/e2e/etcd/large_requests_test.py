"""Requests at the ceilings of etcd.max_request_bytes, etcd.max_txn_ops and
zookeeper.max_request_bytes. Oracle: "Limits" in docs/reference/etcd.md and
docs/reference/zookeeper.md."""

import base64
import pathlib
import random
import tempfile
import unittest

from etcd_client import Etcd, EtcdCluster, EtcdError, base64_of, code_of, gateway, prefix, put_op
from waiting import eventually
from zookeeper_client import connect, open_zookeeper_port

LIMIT = 10 << 20
CONFIG = {"etcd": {"max_request_bytes": LIMIT, "max_txn_ops": 16384},
          "zookeeper": {"max_request_bytes": LIMIT}}
DATA = random.Random(1).randbytes(LIMIT - 100)
VALUE = DATA.decode("latin-1")


class BothPorts(EtcdCluster):
    def add(self, node, config=None, data_dir=None):
        member = super().add(node, config, data_dir)
        open_zookeeper_port(member)
        return member


class Ceilings(unittest.TestCase):
    def assert_whole(self, member):
        """assertEqual would print megabytes."""
        with Etcd(member.etcd_address) as etcd, connect(member.zookeeper_address) as tree:
            eventually(lambda: code_of(etcd.get, "none") == "OK", "the port does not serve")
            for key in ("grpc", "gateway"):
                self.assertTrue(etcd.get(key)["value"] == VALUE, key)
            self.assertEqual(etcd.call("Range", count_only=True, **prefix("op/"))["count"], 10_000)
            tree.sync()
            self.assertTrue(tree.get("/large")[0] == DATA)

    def test_they_pass_a_follower_a_restart_and_a_snapshot(self):
        cluster = self.enterContext(BothPorts(3, CONFIG))
        follower, absent = cluster.followers()
        absent.kill()
        with Etcd(follower.etcd_address) as etcd, connect(follower.zookeeper_address) as tree:
            watch = etcd.watch(key="grpc")
            etcd.put("grpc", VALUE)
            self.assertTrue(watch.read()["events"][0]["kv"]["value"] == VALUE)
            with self.assertRaisesRegex(EtcdError, "request is too large"):
                etcd.put("grpc", VALUE + "x" * 200)
            put = {"key": base64_of("gateway"), "value": base64.b64encode(DATA).decode()}
            self.assertEqual(gateway(follower.etcd_address, "/v3/kv/put", put)[0], 200)
            etcd.call("Txn", success=[put_op(f"op/{number}") for number in range(10_000)])
            tree.create("/large", DATA)
        follower.kill()
        absent.start(wait=False)
        follower.start()
        for member in (absent, follower):
            self.assert_whole(member)

        path = str(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "all.snap"))
        for words in (["save", path], ["restore", "-grace=0s", path]):
            done = follower.run("snapshot", *words, timeout=300)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assert_whole(absent)


if __name__ == "__main__":
    unittest.main()
