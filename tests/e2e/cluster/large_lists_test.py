"""100,000 keys under one prefix and 2,000 instances of one service, all listed by the running
server in every form, while it answers other requests and never holds a list in memory.

CONCLAVE_LIST_KEYS=200000 sets another number of keys.
"""

import base64
import concurrent.futures
import gzip
import json
import os
import pathlib
import re
import threading
import unittest

from http_client import Connection
from server_process import ServerProcess
from waiting import eventually

KEYS = int(os.environ.get("CONCLAVE_LIST_KEYS", "100000"))
OPERATIONS = 64
# This limits what repeated lists leave behind; it is generous because a sanitizer holds on to freed
# memory for a while.
GROWTH_MAX = 24 << 20
# The whole list is about 20 MB. Serving it may raise the peak of memory by this fraction of it.
PEAK_FRACTION_MAX = 0.4
QUARANTINE = "quarantine_size_mb=1:malloc_context_size=2"


def key(number):
    return f"big/{number:06}"


def value(number):
    return f"value of {number} " + "x" * 80


class LargeLists(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        options = os.environ.get("ASAN_OPTIONS", "")
        os.environ["ASAN_OPTIONS"] = ":".join(filter(None, [options, QUARANTINE]))
        cls.server = ServerProcess().start()
        connection = Connection(cls.server.address, timeout=120)
        for first in range(0, KEYS, OPERATIONS):
            numbers = range(first, min(first + OPERATIONS, KEYS))
            operations = [{"KV": {"Verb": "set", "Key": key(n),
                                  "Value": base64.b64encode(value(n).encode()).decode()}}
                          for n in numbers]
            answer = connection.request("PUT", "/v1/txn", operations)
            if answer.status != 200:
                raise AssertionError(answer.body)
        connection.close()

    @classmethod
    def tearDownClass(cls):
        cls.server.close()

    def anonymous_bytes(self):
        status = pathlib.Path(f"/proc/{self.server.process.pid}/status").read_text()
        return int(re.search(r"RssAnon:\s+(\d+) kB", status)[1]) * 1024

    def peak_while_listing(self, target):
        """Returns the peak of anonymous memory and the size of the response. It takes samples,
        because the kernel's own peak includes mapped pages, which it may evict at any time."""
        peak = self.anonymous_bytes()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            listing = pool.submit(self.list, target)
            while concurrent.futures.wait([listing], 0.001).not_done:
                peak = max(peak, self.anonymous_bytes())
        return peak, len(listing.result().body)

    def list(self, target, **kwargs):
        """Repeats while the answer is 503: on a very busy machine a list can take too long."""
        answers = []

        def is_answered():
            answers.append(self.server.get(target, timeout=600, **kwargs))
            return answers[-1].status != 503

        eventually(is_answered)
        return answers[-1]

    def check_growth(self, target):
        """Lists once to warm up, then three times: memory must not add up."""
        self.list(target)
        before = self.anonymous_bytes()
        answers = [self.list(target) for _ in range(3)]
        grown = self.anonymous_bytes() - before
        self.assertLess(grown, GROWTH_MAX, target)
        return answers[-1]

    @unittest.skipIf("TSAN_OPTIONS" in os.environ, "ThreadSanitizer's shadow memory hides the peak")
    def test_the_peak_of_memory_is_a_fraction_of_the_list(self):
        # A new process has no freed memory that could hold the list unnoticed.
        self.server.stop()
        self.server.start()
        self.list("/v1/kv/big/00?recurse")  # These 10,000 keys allocate the buffers of fixed size.
        before = self.anonymous_bytes()
        peak, size = self.peak_while_listing("/v1/kv/big/?recurse")
        print(f"a list of {size} bytes raised the peak by {peak - before} bytes")
        self.assertGreater(size, KEYS * len(value(0)))
        self.assertLess(peak - before, size * PEAK_FRACTION_MAX)

    def test_every_entry_is_listed_once_in_order(self):
        answer = self.check_growth("/v1/kv/big/?recurse")
        self.assertEqual(int(answer.headers["Content-Length"]), len(answer.body))
        entries = answer.json()
        self.assertEqual(len(entries), KEYS)
        newest = 0
        for number, entry in enumerate(entries):
            self.assertEqual(entry["Key"], key(number))
            self.assertEqual(base64.b64decode(entry["Value"]).decode(), value(number))
            newest = max(newest, entry["ModifyIndex"])
        self.assertEqual(answer.index(), newest)

    def test_every_key_is_listed_once_in_order(self):
        answer = self.check_growth("/v1/kv/big/?keys")
        self.assertEqual(answer.json(), [key(number) for number in range(KEYS)])

    def test_indented_and_compressed_it_is_the_same(self):
        plain = self.list("/v1/kv/big/?keys").json()
        pretty = self.list("/v1/kv/big/?keys&pretty")
        self.assertTrue(pretty.body.startswith(b'[\n    "big/000000",\n'))
        self.assertEqual(pretty.json(), plain)
        packed = self.list("/v1/kv/big/?keys&pretty", headers={"Accept-Encoding": "gzip"})
        self.assertEqual(packed.headers["Content-Encoding"], "gzip")
        self.assertEqual(gzip.decompress(packed.body), pretty.body)
        self.assertLess(len(packed.body), len(pretty.body) // 4)

    def test_others_are_answered_while_a_client_reads_slowly(self):
        slow = Connection(self.server.address, timeout=600)

        def begin_list():
            slow.send("GET", "/v1/kv/big/?recurse")
            response = slow.stream()
            if response.status != 503:
                return response
            response.read()
            return None

        response = eventually(begin_list, "every list takes too long", self.server, deadline_s=300)
        first = response.read(1000)
        # The whole list is rendered but mostly not sent, and it holds no read transaction.
        for number in range(200):
            self.assertEqual(self.server.put(f"/v1/kv/small/{number}", "x").body, b"true")
            self.assertEqual(self.server.get(f"/v1/kv/small/{number}?raw").body, b"x")
        rest = response.read()
        self.assertEqual(len(json.loads(first + rest)), KEYS)
        slow.close()

    def test_a_blocking_query_of_all_is_woken_by_one_of_them_alone(self):
        index = self.list("/v1/kv/big/?recurse").index()
        told = []
        waiter = threading.Thread(
            target=lambda: told.append(
                self.list(f"/v1/kv/big/?recurse&wait=10m&index={index}")))
        waiter.start()
        for number in range(20):
            self.server.put(f"/v1/kv/beside/{number}", "x")
        self.assertEqual(told, [])
        self.server.put(f"/v1/kv/{key(7)}", value(7) + "!")
        waiter.join(600)
        entries = told[0].json()
        self.assertEqual(len(entries), KEYS)
        self.assertEqual(base64.b64decode(entries[7]["Value"]).decode(), value(7) + "!")
        self.assertGreater(told[0].index(), index)
        self.server.put(f"/v1/kv/{key(7)}", value(7))

    def test_many_instances_with_filter(self):
        for number in range(2_000):
            body = {"Node": f"node-{number // 4:04}", "Address": "10.0.0.1",
                    "Service": {"ID": f"web-{number}", "Service": "web", "Port": number},
                    "Check": {"Node": f"node-{number // 4:04}", "CheckID": f"web-{number}",
                              "Name": "alive", "ServiceID": f"web-{number}",
                              "Status": "passing" if number % 2 else "critical"}}
            self.assertEqual(self.server.put("/v1/catalog/register", json.dumps(body)).body,
                             b"true")
        entries = self.check_growth("/v1/health/service/web").json()
        self.assertEqual({entry["Service"]["Port"] for entry in entries}, set(range(2_000)))
        self.assertEqual(len(self.list("/v1/health/service/web?passing").json()), 1_000)
        one = self.list("/v1/catalog/service/web?filter=ServicePort==1234").json()
        self.assertEqual([entry["ServiceID"] for entry in one], ["web-1234"])
        self.assertEqual(len(self.list("/v1/catalog/service/web").json()), 2_000)


if __name__ == "__main__":
    unittest.main()
