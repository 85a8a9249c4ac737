"""Servers that flush all the time and prefetch every entry apply each write exactly once."""

import concurrent.futures
import os
import re
import unittest
from unittest import mock

from cluster import Cluster
from waiting import eventually

WRITERS, ROUNDS = 6, 20


def metric(server, name):
    return float(re.search(rf"(?m)^{name} (\S+)$", server.get("/metrics").text())[1])


class SmallColdStore(unittest.TestCase):
    def write(self, server, name):
        index = 0
        for number in range(ROUNDS):
            fence = server.put(f"/v1/lock/{name}?ttl=1h").json()
            self.assertTrue(server.put(f"/v1/kv/{name}?cas={index}", f"{number:20000}").json())
            index = server.get(f"/v1/kv/{name}").index()
            self.assertEqual(server.request("DELETE", f"/v1/lock/{name}?fence={fence}").status, 200)

    def test_writes_through_all_servers_survive_a_kill(self):
        self.enterContext(mock.patch.dict(
            os.environ, CONCLAVE_TEST_THRESHOLDS="memtable_bytes=32768,cold_faults=1"))
        cluster = self.enterContext(Cluster(3))
        cluster.wait_until_complete()
        with concurrent.futures.ThreadPoolExecutor(WRITERS) as writers:
            list(writers.map(self.write, 2 * cluster.members, range(WRITERS)))
        for server in cluster.members:
            self.assertGreater(metric(server, "conclave_store_prefetched_commands"), ROUNDS)
            self.assertLess(metric(server, "conclave_store_memtable_bytes"), 2 << 20)
        for server in cluster.members:
            server.kill()
        for server in cluster.members:
            server.start(wait=False)
        for server in cluster.members:
            eventually(lambda: [server.get(f"/v1/kv/{name}?raw").text().strip()
                                for name in range(WRITERS)] == [str(ROUNDS - 1)] * WRITERS,
                       "a write is lost", cluster)


if __name__ == "__main__":
    unittest.main()
