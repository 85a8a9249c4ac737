"""User events on the command line, against a real server and a cluster."""

import json
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import threading
import unittest

from cluster import Cluster
from server_process import ServerProcess, binary
from waiting import DEADLINE_S, eventually


class EventCommand(unittest.TestCase):
    def setUp(self):
        self.scratch = tempfile.TemporaryDirectory()
        self.addCleanup(self.scratch.cleanup)
        self.server = ServerProcess().start()
        self.addCleanup(self.server.close)

    def test_events_survive_a_restart_but_are_no_longer_recent(self):
        fired = self.server.run("event", "-name=deploy", "2.4")
        self.assertEqual(fired.returncode, 0, fired.stderr)
        event_id = re.fullmatch(r"Event ID: ([0-9a-f-]{36})\n", fired.stdout).group(1)
        before = self.server.get("/v1/event/list")
        self.assertEqual([one["ID"] for one in before.json()], [event_id])
        self.server.kill()
        self.server.start()
        after = self.server.get("/v1/event/list")
        self.assertEqual((after.json(), after.index()), (before.json(), before.index()))
        recent = self.server.get("/v1/event/list?recent")
        self.assertEqual((recent.json(), recent.index()), ([], 1))
        self.server.run("event", "-name=next")
        recent = self.server.get("/v1/event/list?recent")
        self.assertEqual([one["Name"] for one in recent.json()], ["next"])
        watched = self.server.run("watch", "-type=event").stdout
        self.assertEqual([one["Name"] for one in json.loads(watched)], ["next"])
        self.assertEqual(self.server.get("/v1/event/list?after=soon").status, 400)

    def test_a_watch_is_given_only_what_is_new(self):
        self.server.run("event", "-name=old", "0")
        seen = pathlib.Path(self.scratch.name, "seen")
        process = subprocess.Popen(
            [binary(), "watch", "-type=event", "-name=deploy", f"cat >> {seen}"],
            env={**os.environ, "CONSUL_HTTP_ADDR": self.server.address})
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

        def payloads():
            lines = seen.read_text().splitlines() if seen.exists() else []
            return [[one["Payload"] for one in json.loads(line)] for line in lines]

        eventually(lambda: payloads() == [[]])
        self.server.run("event", "-name=deploy", "1")
        eventually(lambda: payloads() == [[], ["MQ=="]])
        self.server.run("event", "-name=other", "x")
        self.server.run("event", "-name=deploy", "2")
        eventually(lambda: payloads() == [[], ["MQ=="], ["Mg=="]])
        process.send_signal(signal.SIGTERM)
        self.assertEqual(process.wait(timeout=DEADLINE_S), 0)

    def test_what_makes_no_sense_is_refused(self):
        for words, sentence in (
                ((), "Event name must be specified\n"),
                (("-name=x", "-tag=a"), "Cannot provide tag filter without service filter.\n"),
                (("-name=x", "a", "b"), "Too many command line arguments.\n"),
                (("-name=x", "y" * 600), "Error firing event: Unexpected response code: 500 (user "
                                         "event exceeds configured limit of 512 bytes before "
                                         "encoding)\n")):
            ran = self.server.run("event", *words)
            self.assertEqual((ran.returncode, ran.stderr), (1, sentence))


class EventsOfACluster(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(3).start()
        cls.addClassCleanup(cls.cluster.close)

    def setUp(self):
        for member in self.cluster.members:  # Each has read its cutoff once it lists events.
            eventually(lambda member=member: member.get("/v1/event/list?recent").status == 200,
                       "no list", self.cluster)

    def fire(self, member, *flags):
        """Fires an event; returns its id."""
        def fired():
            ran = member.run("event", *flags)
            return ran.stdout.split()[-1] if ran.returncode == 0 else None
        return eventually(fired, "the event cannot be fired", self.cluster)

    def listed(self, member, name, query=""):
        """The ids in order and the index, from this server's own state."""
        answer = member.get(f"/v1/event/list?name={name}&stale{query}")
        return [one["ID"] for one in answer.json()], answer.index()

    def wait_for(self, member, name, ids):
        eventually(lambda: self.listed(member, name)[0] == ids,
                   f"{member.node} does not list {ids}", self.cluster)

    def test_every_server_lists_the_same_in_the_same_order(self):
        followers = self.cluster.followers()
        ids = [self.fire(member, "-name=order", str(number))
               for number, member in enumerate([*followers, *followers])]
        for member in self.cluster.members:
            self.wait_for(member, "order", ids)
        lists = [member.get("/v1/event/list?name=order") for member in self.cluster.members]
        self.assertEqual(len({answer.body for answer in lists}), 1)
        self.assertEqual(len({answer.index() for answer in lists}), 1)
        times = [one["LTime"] for one in lists[0].json()]
        self.assertEqual(times, sorted(set(times)))

    def test_a_wait_at_one_server_ends_when_another_one_fires(self):
        here, there = self.cluster.followers()
        first = self.fire(here, "-name=wait")
        self.wait_for(there, "wait", [first])
        answers = []
        index = self.listed(there, "wait")[1]
        waiting = threading.Thread(target=lambda: answers.append(there.get(
            f"/v1/event/list?name=wait&index={index}&wait=60s")))
        waiting.start()
        second = self.fire(here, "-name=wait")
        waiting.join()
        self.assertEqual([one["ID"] for one in answers[0].json()], [first, second])

    def test_an_event_is_for_the_agents_that_its_filters_choose(self):
        one, two, three = self.cluster.members
        two.put("/v1/agent/service/register", {"Name": "web", "Tags": ["canary"]})
        eventually(lambda: three.get("/v1/catalog/service/web").json(), "no service", self.cluster)
        by_node = self.fire(three, "-name=chosen", "-node=^" + one.node + "$")
        by_service = self.fire(three, "-name=chosen", "-service=web", "-tag=^can")
        everybody = self.fire(three, "-name=chosen")
        self.wait_for(one, "chosen", [by_node, everybody])
        self.wait_for(two, "chosen", [by_service, everybody])
        self.wait_for(three, "chosen", [everybody])

    def test_events_outlive_their_leader(self):
        leader = self.cluster.leader()
        before = self.fire(self.cluster.followers()[0], "-name=outlive")
        leader.kill()
        survivor = self.cluster.followers()[0]
        after = self.fire(survivor, "-name=outlive")
        leader.start()
        for member in self.cluster.members:
            self.wait_for(member, "outlive", [before, after])
        self.assertEqual(self.listed(leader, "outlive", "&recent")[0], [])

    def test_a_watch_of_an_agent_gets_no_event_from_before_the_agents_start(self):
        server = self.cluster.leader()
        self.fire(server, "-name=deploy")
        with tempfile.NamedTemporaryFile("r") as seen:
            watch = {"type": "event", "name": "deploy", "args": ["sh", "-c", f"cat >>{seen.name}"]}
            agent = self.cluster.add_agent("watcher", {"watches": [watch]})

            def calls():
                lines = pathlib.Path(seen.name).read_text().split("\n")[:-1]
                return [[one["ID"] for one in json.loads(line)] for line in lines]

            expected = []
            for _ in range(2):
                agent.start()
                expected.append([])
                eventually(lambda: calls() == expected)
                expected.append([self.fire(server, "-name=deploy")])
                eventually(lambda: calls() == expected)
                agent.stop()
                self.fire(server, "-name=deploy")


if __name__ == "__main__":
    unittest.main()
