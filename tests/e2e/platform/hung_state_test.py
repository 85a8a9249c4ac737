"""The leader's writes to LMDB hang while its log works. It hands over, and its memtables stay
small."""

import pathlib
import re
import tempfile
import unittest

from cluster import Cluster
from hangs_test import build_library
from waiting import eventually

MEMTABLE_BYTES = 64 << 10
WRITES = 40


class HungState(unittest.TestCase):
    def test_the_cluster_goes_on_and_the_server_catches_up(self):
        scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        settings = [f"LD_PRELOAD={build_library(scratch)}", "HUNG_FILE=data.mdb",
                    f"CONCLAVE_TEST_THRESHOLDS=memtable_bytes={MEMTABLE_BYTES}"]
        cluster = Cluster(3)
        for server in cluster.members:
            server.command = lambda own=server.command, marker=scratch / server.node: [
                "env", *settings, f"HUNG_WHILE={marker}", *own()]
        self.enterContext(cluster)
        sick = cluster.wait_for_leader()
        healthy = next(one for one in cluster.members if one is not sick)
        marker = scratch / sick.node
        marker.touch()
        self.addCleanup(marker.unlink, missing_ok=True)

        for number in range(WRITES):
            cluster.write(f"key-{number}", "x" * MEMTABLE_BYTES, healthy)
        self.assertIn("data.mdb", marker.read_text())
        eventually(lambda: sick.get("/v1/agent/ready").status != 200, "it stays ready", cluster)
        used = re.search(r"(?m)^conclave_store_memtable_bytes (\S+)", sick.get("/metrics").text())
        self.assertLess(float(used[1]), WRITES * MEMTABLE_BYTES / 4)

        marker.unlink()
        cluster.wait_for_index(sick, f"key-{WRITES - 1}", "x" * MEMTABLE_BYTES)


if __name__ == "__main__":
    unittest.main()
