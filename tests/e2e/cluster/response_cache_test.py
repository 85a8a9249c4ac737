"""The response cache never serves a catalog response older than the read's consistency mode allows,
and stays within its memory limit.

One writer per service increments a counter in its instance's metadata, so a read's start and end
times bound what it may return. A consistent read returns nothing older than any value acknowledged
or read before. A stale read returns nothing older than the same server returned before.
"""

import collections
import itertools
import json
import random
import re
import threading
import unittest

from cluster import Cluster
from seeded import dice
from server_process import ServerProcess
from waiting import eventually

SERVICES = 3
READS = 60           # Minimum number of reads of each kind.
CACHE_BYTES_MAX = 64 << 20
MODES = ("", "&consistent", "&stale", "&cached")
BY_LEADER = MODES[:2]


class History:
    """The writes and reads observed for one service."""

    def __init__(self):
        self.lock = threading.Lock()
        self.begun = self.confirmed = 0
        self.agreed = 0                        # The newest value returned by a consistent read.
        self.shown = collections.Counter()     # Per server, the newest value returned by any read.
        self.by_index = {}                     # Maps an index to the value returned with it.
        self.complaints = []

    def least(self, server, mode):
        with self.lock:
            by_leader = max(self.confirmed, self.agreed) if mode in BY_LEADER else 0
            return max(self.shown[server], by_leader)

    def note(self, server, mode, least, found, index):
        with self.lock:
            if not least <= found <= self.begun:
                self.complaints.append(f"{server} {mode}: {found}, not {least} to {self.begun}")
            if self.by_index.setdefault(index, found) != found:
                self.complaints.append(f"{server} {mode}: {found} and {self.by_index[index]} have "
                                       f"the same index {index}")
            self.shown[server] = max(self.shown[server], found)
            if mode in BY_LEADER:
                self.agreed = max(self.agreed, found)


class Clients:
    def __init__(self, members):
        self.members = members
        self.histories = [History() for _ in range(SERVICES)]
        self.read = collections.Counter()
        self.over = threading.Event()
        self.threads = [threading.Thread(target=self.write, args=(number,), daemon=True)
                        for number in range(SERVICES)]
        self.threads += [threading.Thread(target=self.look, args=(mode, seed), daemon=True)
                         for mode in MODES for seed in range(2)]

    def write(self, number):
        history = self.histories[number]
        for version in itertools.count(1):
            history.begun = version
            body = {"Node": f"host-{number}", "Address": "10.0.0.1", "SkipNodeUpdate": version > 1,
                    "Service": {"Service": f"s{number}",
                                "Meta": {"version": str(version), "filling": "x" * 300}}}
            # Retry until acknowledged; the write is idempotent.
            while not self.succeeds(dice.choice(self.members), body):
                if self.over.is_set():
                    return
            history.confirmed = version
            if self.over.wait(0.01):
                return

    @staticmethod
    def succeeds(member, body):
        try:
            return member.put("/v1/catalog/register", body).status == 200
        except OSError:
            return False

    def look(self, mode, seed):
        rnd = random.Random(f"{mode} {seed}")
        while not self.over.is_set():
            number, member = rnd.randrange(SERVICES), rnd.choice(self.members)
            history = self.histories[number]
            least = history.least(member.node, mode)
            try:
                answer = member.get(f"/v1/health/service/s{number}?x{mode}")
            except OSError:
                continue
            if answer.status == 200:
                rows = answer.json()
                found = int(rows[0]["Service"]["Meta"]["version"]) if rows else 0
                if rows:
                    history.note(member.node, mode, least, found, answer.index())
                elif least > 0:
                    history.complaints.append(f"{member.node} {mode}: nothing, not {least}")
                self.read[mode] += 1


class ResponseCache(unittest.TestCase):
    def test_no_response_is_staler_than_its_consistency_mode_allows(self):
        with Cluster(3, config={"performance": {"front_threads": 2}}) as cluster:
            clients = Clients(cluster.members)
            for thread in clients.threads:
                thread.start()
            try:
                for _ in range(2):
                    before = clients.read.copy()
                    eventually(lambda since=before: all(
                        clients.read[mode] >= since[mode] + READS for mode in MODES))
                    cluster.leader().request("POST", "/v1/operator/raft/transfer-leader")
                    cluster.wait_for_leader()
            finally:
                clients.over.set()
                for thread in clients.threads:
                    thread.join()
            reused = sum(metric(member, "conclave_answers_reused") for member in cluster.members)
        for history in clients.histories:
            self.assertEqual(history.complaints, [])
            self.assertGreater(history.confirmed, 1)
        self.assertGreater(reused, 0)

    def test_cache_stays_within_its_memory_limit_while_instances_change(self):
        with ServerProcess(config={"performance": {"front_threads": 0}}) as server:
            filling = {f"m{number}": "x" * 500 for number in range(8)}

            def register(service, number, port):
                body = {"Node": f"host-{number}", "Address": "10.0.0.1", "Service": {
                    "ID": f"{service}-{number}", "Service": service, "Port": port,
                    "Meta": filling}}
                self.assertEqual(server.put("/v1/catalog/register", json.dumps(body)).status, 200)

            for number in range(150):
                register("large", number, 80)
            most = 0
            for question in range(150):
                target = f"/v1/health/service/large?filter=Service.Port!={question + 100}"
                self.assertGreater(len(server.get(target).body), 500_000)
                if question % 10 == 0:
                    register("other", question, question)
                most = max(most, metric(server, "conclave_answers_kept_bytes"))
                self.assertLessEqual(most, CACHE_BYTES_MAX)
            self.assertGreater(most, CACHE_BYTES_MAX * 0.9, "the bound was not reached")
            register("large", 0, 81)
            self.assertLess(metric(server, "conclave_answers_kept_bytes"), CACHE_BYTES_MAX / 10)


def metric(server, name):
    found = re.search(rf"(?m)^{name} (\S+)$", server.get("/metrics").text())
    return float(found[1]) if found else 0


if __name__ == "__main__":
    unittest.main()
