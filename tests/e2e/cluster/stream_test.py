"""/v1/stream while the leader is killed repeatedly: a watcher that resumes on another server
receives exactly the changes it watches, in order, once.

CONCLAVE_STREAM_KILLS=200 raises the number of kills from the default of ten.
"""

import base64
import contextlib
import json
import os
import random
import threading
import unittest
import urllib.parse

from cluster import QUICK_ELECTIONS, Cluster
from http_client import Connection, as_os_error
from seeded import dice
from stream_kills import StreamKills
from waiting import DEADLINE_S, eventually

KILLS = 3
WRITES_PER_KILL = 150
TRANSACTION = 3


class Watcher(threading.Thread):
    """Watches changes on any of the servers until it sees the key "end"."""

    def __init__(self, members, seed, **parameters):
        super().__init__(daemon=True)
        self.members = members
        self.random = random.Random(seed)
        self.parameters = {"on": ["kv:app/*", "kv:end"], **parameters}
        self.place = None
        self.events = []
        self.connections = 0
        self.complaint = None
        self.has_begun = threading.Event()

    def run(self):
        try:
            while not self.events or self.events[-1]["Name"] != "end":
                self.follow(self.random.choice(self.members))
        except (AssertionError, KeyError, ValueError) as complaint:
            self.complaint = complaint

    def follow(self, member):
        if not member.is_running():
            return
        after = {} if self.place is None else {"after": self.place}
        query = urllib.parse.urlencode({**self.parameters, **after}, doseq=True)
        # The server may be killed at any time.
        with contextlib.suppress(OSError), as_os_error(), Connection(member.address) as connection:
            connection.send("GET", f"/v1/stream?{query}")
            answer = connection.stream()
            if answer.status == 200:
                self.connections += 1
                self.take(answer)

    def take(self, answer):
        while (line := answer.readline()).endswith(b"\n"):
            event = json.loads(line)
            self.place = event["ID"]
            self.has_begun.set()
            if event["Kind"] == "bookmark":
                continue
            if event["Kind"] != "kv":
                raise AssertionError(f"unexpected: {event}")
            self.events.append(event)
            if event["Name"] == "end":
                return

    def values(self):
        return [(event["Name"], base64.b64decode(event["New"]["Value"] or "").decode())
                for event in self.events]


class Stream(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(3, QUICK_ELECTIONS).start()
        cls.addClassCleanup(cls.cluster.close)
        cls.agent = cls.cluster.add_agent("host").start().wait_until_listed()

    def write(self, number):
        """Writes one number, or several in a transaction, exactly once across leader changes."""
        headers = {"X-Conclave-Request-Id": f"write-{number}"}
        numbers = [number + n for n in range(TRANSACTION if number % 10 == 0 else 1)]
        operations = [{"KV": {"Verb": "set", "Key": f"app/{n % 7}",
                              "Value": base64.b64encode(str(n).encode()).decode()}}
                      for n in numbers]

        def written():
            member = dice.choice(self.cluster.running())
            answer = member.request("PUT", "/v1/txn", json.dumps(operations).encode(),
                                    headers, timeout=20)
            return answer.status == 200
        eventually(written, f"cannot write {number}", self.cluster)
        return numbers[-1] + 1

    def test_every_watcher_gets_every_change_once_while_leaders_are_killed(self):
        followers = [Watcher(self.cluster.members, seed) for seed in range(6)]
        followers.append(Watcher([self.agent], 6))
        some = Watcher(self.cluster.members, 7, on=["kv:app/3", "kv:end"])
        newest = Watcher(self.cluster.members, 8, every="2s")
        for follower in [*followers, some, newest]:
            follower.start()
        for follower in [*followers, some, newest]:
            self.assertTrue(follower.has_begun.wait(DEADLINE_S), follower.complaint)
        number = 0
        for _ in range(KILLS):
            end = number + WRITES_PER_KILL
            while number < end - WRITES_PER_KILL // 2:
                number = self.write(number)
            leader = self.cluster.leader()
            leader.kill()
            while number < end:
                number = self.write(number)
            leader.start()
            self.cluster.wait_until_complete()
        self.cluster.write("end", "")

        expected = [(f"app/{n % 7}", str(n)) for n in range(number)] + [("end", "")]
        for follower in [*followers, some, newest]:
            follower.join(DEADLINE_S)
            self.assertIsNone(follower.complaint)
            self.assertFalse(follower.is_alive(), "an end was not seen")
        for follower in followers:
            self.assertEqual(follower.values(), expected)
            ids = [event["ID"] for event in follower.events]
            self.assertEqual(len(set(ids)), len(ids))
        self.assertGreater(sum(follower.connections for follower in followers), len(followers))
        self.assertEqual(followers[-1].connections, 1, "the agent did not go on by itself")
        self.assertEqual(some.values(), [one for one in expected if one[0] in ("app/3", "end")])
        # Changes may be skipped, but each key's last one arrives, and all are in order.
        values = newest.values()
        self.assertLess(len(values), len(expected))
        self.assertEqual(dict(values), dict(expected))
        self.assertEqual(values, [one for one in expected if one in set(values)])

    def test_many_watchers_and_ten_kills(self):
        kills = int(os.environ.get("CONCLAVE_STREAM_KILLS", "10"))
        run = StreamKills(self.cluster, os.environ["CONCLAVE_STREAM_LOAD"],
                          followers=60, groups=6, events=600)
        figures = run.run(kills)
        self.assertGreater(figures["events"], 0)
        self.assertGreater(figures["connections"], 60, "nobody had to go on elsewhere")


if __name__ == "__main__":
    unittest.main()
