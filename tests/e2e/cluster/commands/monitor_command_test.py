"""`conclave monitor` and the endpoints behind it."""

import json
import os
import re
import select
import signal
import subprocess
import unittest

from http_client import Connection
from server_process import ServerProcess, binary
from waiting import DEADLINE_S, eventually


class MonitorCommand(unittest.TestCase):
    def setUp(self):
        self.server = ServerProcess().start()
        self.addCleanup(self.server.close)

    def begin(self, *flags):
        process = subprocess.Popen(
            [binary(), "monitor", *flags], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            text=True, env={**os.environ, "CONSUL_HTTP_ADDR": self.server.address})
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def first_line(self, process):
        """Logs something again and again, because nothing tells when the command listens."""
        def has_printed():
            self.server.run("reload")
            return select.select([process.stdout], [], [], 0)[0]

        eventually(has_printed, "the command prints nothing", self.server)
        return process.stdout.readline()

    def connect(self, target):
        connection = self.enterContext(Connection(self.server.address))
        connection.send("GET", target)
        return connection.stream()

    def test_lines_arrive_as_they_are_written(self):
        # The head of the answer comes at once, so the client listens before the line is written.
        answer = self.connect("/v1/agent/monitor?loglevel=info")
        self.assertEqual(answer.status, 200)
        self.assertEqual(answer.headers["Content-Type"], "text/plain; charset=utf-8")
        self.assertEqual(self.server.run("reload").returncode, 0)
        form = re.compile(r"^\d{4}-\d\d-\d\dT[0-9:.]+Z \[INFO\]  agent: Reloading")
        # On a slow machine the agent may still be logging its start.
        line = answer.readline()
        while line and not form.match(line.decode()):
            line = answer.readline()
        self.assertTrue(line)

    def test_lines_may_be_json(self):
        answer = self.connect("/v1/agent/monitor?logjson")
        self.server.run("reload")
        line = next(one for one in map(json.loads, answer) if "Reloading" in one["@message"])
        self.assertEqual((line["@level"], line["@module"]), ("info", "agent"))

    def test_the_command_shows_them_until_it_is_interrupted(self):
        process = self.begin("-log-level=info")
        self.first_line(process)  # It may still be about the start, from any module.
        self.server.run("reload")
        self.assertTrue(any("[INFO]  agent: Reloading" in line for line in process.stdout))
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(timeout=DEADLINE_S), 0)

    def test_the_end_of_the_agent_is_an_error(self):
        process = self.begin()
        self.first_line(process)
        self.assertEqual(self.server.stop(), 1)
        shown, _ = process.communicate(timeout=DEADLINE_S)
        self.assertEqual(process.returncode, 1)
        self.assertTrue(("\n" + shown).count("\n\nRemote side ended the monitor! "), shown)

    def test_a_level_that_does_not_exist_is_refused(self):
        answer = self.server.get("/v1/agent/monitor?loglevel=loud")
        self.assertEqual((answer.status, answer.text()), (400, "Unknown log level: loud"))
        shown = self.server.run("monitor", "-log-level=loud")
        self.assertEqual(shown.returncode, 1)
        self.assertEqual(shown.stderr, "Error starting monitor: Unexpected response code: 400 "
                                       "(Unknown log level: loud)\n")

    def test_the_host_and_the_version_are_shown(self):
        host = self.server.get("/v1/agent/host").json()
        self.assertEqual(host["Disk"]["path"], self.server.data_dir)
        self.assertGreater(host["Memory"]["total"], 0)
        self.assertGreater(len(host["CPU"]), 0)
        self.assertIsNone(host["Errors"])
        self.assertEqual(self.server.get("/v1/agent/version").json()["FIPS"], "")


if __name__ == "__main__":
    unittest.main()
