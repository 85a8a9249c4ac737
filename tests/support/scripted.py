"""Base class for tests that drive one server from shell scripts."""

import os
import pathlib
import subprocess
import tempfile
import unittest

from server_process import ServerProcess, binary
from waiting import DEADLINE_S, eventually


class ScriptedTest(unittest.TestCase):
    config = None

    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(ServerProcess(cls.config))

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def begin(self, script):
        """Starts bash in the test directory, without a terminal. $U is the server's URL."""
        environment = {**os.environ, "CONSUL_HTTP_ADDR": self.server.address,
                       "U": f"http://{self.server.address}",
                       "PATH": f"{os.path.dirname(os.path.abspath(binary()))}:{os.environ['PATH']}"}
        process = self.enterContext(subprocess.Popen(
            ["bash", "-c", script], cwd=self.folder, env=environment, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, start_new_session=True))
        self.addCleanup(process.kill)
        return process

    def end(self, process):
        """Waits for a script and returns its exit code and output."""
        output = process.communicate(timeout=DEADLINE_S)[0]
        return process.returncode, output.strip()

    def shell(self, script):
        return self.end(self.begin(script))

    def words_in(self, name):
        """Waits until a script has written to the file, and returns its words."""
        path = self.folder / name
        eventually(lambda: path.exists() and path.read_text().strip())
        return path.read_text().split()

    def assert_answer(self, answer, status, part=""):
        self.assertEqual(answer.status, status, answer.text())
        self.assertIn(part, answer.text())
