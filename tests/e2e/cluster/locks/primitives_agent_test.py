"""Elections, queues, conditions and streams through an agent, while it or its servers fail."""

import os
import pathlib
import signal
import subprocess
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster
from http_client import Connection, as_os_error
from server_process import binary
from waiting import DEADLINE_S, eventually


class ClusterTest(unittest.TestCase):
    servers = 1

    def setUp(self):
        self.cluster = self.enterContext(Cluster(self.servers))
        self.server = self.cluster.leader()
        self.agent = self.cluster.add_agent("node-1").start().wait_until_listed()
        self.journal = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "journal")
        self.journal.touch()

    def begin(self, member, *words):
        process = subprocess.Popen([binary(), *words], stdout=subprocess.PIPE, text=True,
                                   env={**os.environ, "CONSUL_HTTP_ADDR": member.address})
        self.addCleanup(process.communicate, timeout=DEADLINE_S)
        self.addCleanup(process.kill)
        return process

    def pause(self, member):
        member.process.send_signal(signal.SIGSTOP)
        self.addCleanup(member.process.send_signal, signal.SIGCONT)


class ThroughAnAgent(ClusterTest):
    def take_turns(self, words, harm):
        """The first command runs through the faulty agent. It must exit before the next one
        starts."""
        first = self.begin(self.agent, *words,
                           f"trap 'sleep 1; echo ended >> {self.journal}; exit' TERM; "
                           f"echo first >> {self.journal}; while :; do sleep 0.1; done")
        eventually(self.journal.read_text)
        second = self.begin(self.server, *words, f"echo second >> {self.journal}")
        harm(self.agent)
        self.assertEqual((first.wait(120), second.wait(120)), (125, 0))
        self.assertEqual(self.journal.read_text().split(), ["first", "ended", "second"])

    def test_leader_exits_before_the_next_starts_when_its_agent_stops(self):
        self.take_turns(["elect", "shop"], lambda agent: agent.stop())

    def test_worker_exits_before_the_next_starts_when_its_agent_hangs(self):
        self.server.put("/v1/queue/q", "work")
        self.take_turns(["queue", "take", "-lease=16s", "-wait=2m", "q"], self.pause)

    def test_command_of_a_suspended_worker_is_terminated(self):
        self.server.put("/v1/queue/q", "work")
        worker = self.begin(self.agent, "queue", "take", "-lease=4s", "q",
                            "kill -STOP $PPID; echo $$; exec sleep 1000")
        state = pathlib.Path(f"/proc/{int(worker.stdout.readline())}/stat")
        eventually(lambda: state.read_text().split()[2] == "Z")
        worker.send_signal(signal.SIGCONT)
        self.assertEqual(worker.wait(DEADLINE_S), 125)

    def test_lock_granted_after_its_ttl_starts_no_command(self):
        def look():
            return self.server.get("/v1/lock/late").json()

        first = int(self.server.put("/v1/lock/late?ttl=1h").text())
        late = self.begin(self.agent, "lock", "-fair", "late", "echo started")
        eventually(lambda: look()["Waiting"] == 1)
        late.send_signal(signal.SIGSTOP)
        self.server.delete(f"/v1/lock/late?fence={first}")
        eventually(lambda: not look()["Holders"], "its time does not end", self.cluster)
        late.send_signal(signal.SIGCONT)
        self.assertEqual(late.communicate(timeout=DEADLINE_S), ("", None))
        self.assertEqual(late.returncode, 125)

    def test_a_waiting_worker_gets_its_task(self):
        worker = self.begin(self.agent, "queue", "take", "-wait=1m", "q", "cat")
        self.assertEqual(self.server.put("/v1/queue/q", "work").status, 200)
        self.assertEqual(worker.communicate(timeout=DEADLINE_S), ("work", None))
        self.assertEqual(self.agent.get("/v1/queues").json(), [])

    def test_conditional_reads_wait_for_the_requested_time(self):
        def wait():
            began = time.monotonic()
            answer = self.agent.get("/v1/lock/start?holders=2&index=1&wait=2s")
            return answer.status, time.monotonic() - began >= 2

        with ThreadPoolExecutor() as threads:
            first = threads.submit(wait)
            time.sleep(1)
            self.assertEqual([wait(), first.result()], [(404, True)] * 2)

    def test_conditional_response_is_not_cached(self):
        def register(status):
            check = {"Name": "up", "ServiceID": "web", "Status": status}
            self.server.put("/v1/catalog/register", {"Node": "other", "Address": "10.0.0.1",
                                                     "Service": {"Service": "web"}, "Check": check})

        target = "/v1/health/service/web?passing&instances=1&cached"
        register("passing")
        self.assertEqual(self.agent.get(target).status, 200)
        register("critical")
        eventually(lambda: self.agent.get(target).status == 404, "it still passes", self.cluster)

    def test_a_stream_without_a_server_does_not_end_as_a_success(self):
        connection = self.enterContext(Connection(self.agent.address, timeout=120))
        connection.send("GET", "/v1/stream?on=kv&format=text")
        answer = connection.stream()
        self.assertIn(b"bookmark", answer.readline())
        self.server.kill()
        with self.assertRaisesRegex(ConnectionError, "IncompleteRead"), as_os_error():
            answer.read()


class WithoutAQuorum(ClusterTest):
    servers = 3

    def test_queue_is_not_reported_empty_during_an_outage(self):
        self.server.put("/v1/queue/q", "work")
        for follower in self.cluster.followers():
            follower.kill()
        self.assertEqual(self.begin(self.server, "queue", "take", "-wait=3s", "q", "cat").wait(120),
                         125)


if __name__ == "__main__":
    unittest.main()
