"""`conclave queue`, `elect` and `limit` against a server."""

import concurrent.futures
import os
import re
import signal
import subprocess
import time
import unittest

from cluster import Cluster
from http_client import Connection
from server_process import ServerProcess, binary
from waiting import DEADLINE_S, eventually


class QueueCommands(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = ServerProcess().start()
        cls.addClassCleanup(cls.server.close)

    def run_one(self, *words):
        """Runs a command and returns its exit code and output."""
        ran = self.server.run(*words)
        return ran.returncode, ran.stdout

    def begin(self, *words):
        process = subprocess.Popen([binary(), *words], stdout=subprocess.PIPE, text=True,
                                   env={**os.environ, "CONSUL_HTTP_ADDR": self.server.address})
        self.addCleanup(process.communicate, timeout=DEADLINE_S)
        self.addCleanup(process.kill)
        return process

    def blocking_queries(self):
        text = self.server.get("/metrics").text()
        return float(re.search(r"(?m)^consul_http_queries_blocking (\S+)$", text)[1])

    def test_a_task_is_done_when_its_command_succeeds(self):
        for words in (("-pause=1h", "jobs", "one"), ("jobs", "two"), ("jobs", "three")):
            self.assertEqual(self.run_one("queue", "put", *words)[0], 0)
        self.assertEqual(self.run_one("queue", "take", "jobs", "cat; exit 3"), (3, "one"))
        self.assertRegex(self.run_one("queue", "list", "jobs")[1], r"delayed .*:\d\dZ")
        self.assertEqual(self.run_one("queue", "take", "-all", "-wait=1s", "jobs", "cat; echo"),
                         (0, "two\nthree\n"))
        self.assertEqual(self.run_one("queue", "put", "jobs", "retried")[0], 0)
        self.assertEqual(self.run_one("queue", "take", "jobs", "cat; exit 3"), (3, "retried"))
        self.assertEqual(self.run_one("queue", "take", "-wait=1m", "jobs", "cat"), (0, "retried"))
        self.assertEqual(self.run_one("queue", "take", "jobs", "cat"), (124, ""))

    def test_a_repeated_take_whose_task_was_requeued_waits_again(self):
        def take():
            taken = self.server.put("/v1/queue/again/take?wait=1m",
                                    headers={"X-Conclave-Request-Id": "one"})
            self.assertEqual((taken.status, taken.text()), (200, "task"))
            return taken.headers["X-Conclave-Task"]
        self.server.put("/v1/queue/again", "task")
        first = take()
        # As the server does when the worker's connection breaks.
        returned = self.server.put(f"/v1/queue/again/return?task={first}&untried")
        self.assertEqual(returned.status, 200)
        second = take()
        self.assertNotEqual(second, first)
        self.assertEqual(take(), second)

    def test_a_repeated_take_gets_the_task_that_its_first_attempt_takes_meanwhile(self):
        def take():
            return self.server.put("/v1/queue/twice/take?wait=10m&lease=1h",
                                   headers={"X-Conclave-Request-Id": "twice"})
        with concurrent.futures.ThreadPoolExecutor(2) as attempts:
            both = [attempts.submit(take), attempts.submit(take)]
            eventually(lambda: self.blocking_queries() == 2)
            self.server.put("/v1/queue/twice", "task")
        self.assertEqual([one.result().text() for one in both], ["task", "task"])

    def test_dead_letters(self):
        self.run_one("queue", "put", "-attempts=1", "dead", "late")
        self.assertEqual(self.run_one("queue", "take", "dead", "false")[0], 1)
        self.assertIn("dead", self.run_one("queue", "list", "-state=dead", "dead")[1])
        self.assertEqual(self.run_one("queue", "retry", "dead")[0], 0)
        self.assertEqual(self.run_one("queue", "take", "dead", "cat"), (0, "late"))

    def test_a_worker_that_is_killed_loses_its_task(self):
        self.run_one("queue", "put", "killed", "task")
        # timeout(1) creates its own process group.
        worker = self.begin("queue", "take", "-lease=4s", "killed",
                            "timeout 1000 sh -c 'echo began; sleep 1000'; true")
        self.assertEqual(worker.stdout.readline(), "began\n")
        time.sleep(5)  # The worker renews its lease.
        self.assertEqual(self.run_one("queue", "take", "killed", "cat")[0], 124)
        worker.kill()
        # The pipe stays open until the command exits.
        worker.communicate(timeout=DEADLINE_S)
        self.assertEqual(self.run_one("queue", "take", "-wait=30s", "killed", "cat"), (0, "task"))

    def test_a_task_whose_command_was_stopped_is_not_done(self):
        self.run_one("queue", "put", "stopped", "task")
        worker = self.begin("queue", "take", "stopped",
                            "trap 'exit 0' TERM; echo began; while :; do sleep 0.1; done")
        worker.stdout.readline()
        worker.terminate()
        worker.wait(DEADLINE_S)
        self.assertEqual(self.run_one("queue", "take", "stopped", "cat"), (0, "task"))

    def test_a_stopped_worker_kills_a_child_in_its_own_process_group(self):
        self.run_one("queue", "put", "group", "task")
        worker = self.begin("queue", "take", "group",
                            "timeout 1000 sh -c 'echo began; sleep 1000'; true")
        worker.stdout.readline()
        worker.terminate()
        # The pipe stays open until the command exits.
        self.assertEqual(worker.communicate(timeout=DEADLINE_S)[0], "")

    def test_a_name_that_collides_with_another_route_is_refused(self):
        self.run_one("queue", "put", "named", "task")
        for name in ("named/take", "named/retry", "named/"):
            self.assertEqual(self.run_one("queue", "put", name), (1, ""))
        self.assertEqual(self.run_one("queue", "take", "/named", "cat"), (0, "task"))

    def test_a_wrong_flag_error_differs_from_command_failure(self):
        for words in (["queue", "take"], ["limit"], ["elect"], ["lock", "-fair"]):
            for flag in ("-unknown", "-timeout=x"):
                self.assertEqual(self.run_one(*words, flag, "name", "true")[0], 125, words)

    def test_a_limited_command_exits_when_its_output_is_closed(self):
        self.assertEqual(self.run_one("limit", "pipe", "(while :; do echo y; done) | head -1"),
                         (0, "y\n"))

    def test_a_leader_publishes_its_value(self):
        self.assertEqual(self.run_one("elect", "shop"), (2, ""))
        leader = self.begin("elect", "-value=here", "shop", "exec sleep 1000")
        eventually(lambda: self.run_one("elect", "shop") == (0, "here\n"))
        leader.terminate()
        leader.wait(DEADLINE_S)
        self.assertEqual(self.run_one("elect", "shop"), (2, ""))

    def test_a_limit_caps_concurrency(self):
        self.assertEqual(self.run_one("limit", "-per=1h", "once", "echo ran; exit 5"), (5, "ran\n"))
        self.assertEqual(self.run_one("limit", "-per=1h", "-timeout=100ms", "once", "echo ran"),
                         (124, ""))

    def test_waiter_survives_a_server_restart(self):
        fence = self.server.put("/v1/lock/restart?limit=1&ttl=1h").text().strip()
        eventually(lambda: self.blocking_queries() == 0, "an earlier query still waits")
        worker = self.begin("queue", "take", "-wait=2m", "restart", "cat")
        eventually(self.blocking_queries, "the worker does not wait")
        limited = self.begin("limit", "-timeout=2m", "restart", "echo ran")
        eventually(lambda: self.server.get("/v1/lock/restart").json()["Waiting"] == 1)
        time.sleep(3)  # An error within the first second is not retried.
        self.server.stop()
        self.server.start()
        self.run_one("queue", "put", "restart", "task")
        self.server.delete(f"/v1/lock/restart?fence={fence}")
        self.assertEqual([one.communicate(timeout=120)[0] for one in (worker, limited)],
                         ["task", "ran\n"])

    def test_a_bucket_limits_the_rate(self):
        slow = ("limit", "-burst=2", "-per=1h", "-timeout=100ms", "slow", "true")
        self.assertEqual([self.run_one(*slow)[0] for _ in range(3)], [0, 0, 124])
        began = time.monotonic()
        for _ in range(4):
            self.assertEqual(self.run_one("limit", "-burst=1", "-n=3", "even", "true")[0], 0)
        self.assertGreater(time.monotonic() - began, 0.99)
        self.assertEqual(self.run_one("limit", "-burst=1", "-n=0", "even", "true")[0], 125)


class StalledServers(unittest.TestCase):
    def test_a_take_that_its_worker_has_abandoned_takes_nothing(self):
        with Cluster() as cluster:
            for role in ("follower", "leader"):
                leader = cluster.wait_for_leader()
                stalled = leader if role == "leader" else cluster.followers()[0]
                other = next(one for one in cluster.members if one is not stalled)
                queue = f"/v1/queue/{role}"
                other.put(queue, "task")
                stalled.signal(signal.SIGSTOP)
                os.waitid(os.P_PID, stalled.process.pid, os.WSTOPPED)
                with Connection(stalled.address) as worker:
                    worker.send("PUT", f"{queue}/take?wait=1m&lease=1h",
                                headers={"X-Conclave-Request-Id": role})
                cluster.write("during", role, other)
                stalled.signal(signal.SIGCONT)
                for _ in range(3):  # These follow the take into the log.
                    cluster.write("after", role, stalled)
                with self.subTest(role):
                    self.assertEqual(other.get(queue).json()["Ready"], 1)


if __name__ == "__main__":
    unittest.main()
