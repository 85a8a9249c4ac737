"""Large responses that a server sends to an agent in pieces arrive whole, in every form."""

import base64
import concurrent.futures
import gzip
import json
import unittest

from cluster import Cluster
from waiting import eventually

VALUE = b"v" * 400_000


def values(entries):
    return [base64.b64decode(entry["Value"]) for entry in entries]


class ThroughAnAgent(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cluster = cls.enterClassContext(Cluster(1))
        cls.server = cluster.wait_for_leader()
        cls.agent = cluster.add_agent("agent")
        cls.agent.start(wait=False)
        cls.agent.wait_until_listed()
        for number in range(8):
            cls.server.put(f"/v1/kv/large/{number}", VALUE)

    def test_a_large_value_and_a_list_are_whole(self):
        self.assertEqual(self.agent.get("/v1/kv/large/0?raw").body, VALUE)
        packed = self.agent.get("/v1/kv/large/0?pretty", headers={"Accept-Encoding": "gzip"})
        self.assertEqual(values(json.loads(gzip.decompress(packed.body))), [VALUE])
        self.assertEqual(values(self.agent.get("/v1/kv/large/?recurse").json()), [VALUE] * 8)

    def test_watchers_of_a_large_value_all_get_it(self):
        self.server.put("/v1/kv/watched", "small")
        target = f"/v1/kv/watched?index={self.server.get('/v1/kv/watched').index()}"
        before = self.server.parked_queries()
        with concurrent.futures.ThreadPoolExecutor(10) as pool:
            answers = [pool.submit(self.agent.get, target) for _ in range(10)]
            eventually(lambda: self.server.parked_queries() > before)
            self.server.put("/v1/kv/watched", VALUE)
            for answer in answers:
                self.assertEqual(values(answer.result().json()), [VALUE])

    def test_a_large_read_only_transaction_is_whole(self):
        body = json.dumps([{"KV": {"Verb": "get-tree", "Key": "large/"}}])
        for node in (self.server, self.agent):
            results = node.put("/v1/txn?pretty", body).json()["Results"]
            self.assertEqual(values(result["KV"] for result in results), [VALUE] * 8)


if __name__ == "__main__":
    unittest.main()
