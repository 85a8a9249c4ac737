"""A node that crashes, leaks or hangs fails its test, however the test treats it."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

from server_process import compiler

RUNNER = pathlib.Path(__file__).with_name("run_test.py")
PRELUDE = """
import contextlib, os, resource, signal, node_process
from server_process import ServerProcess
from waiting import eventually
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
server = ServerProcess().start()
def die(number):
    os.kill(server.process.pid, number)
    server.process.wait()
def log(text):
    with open(server.log_path, "a") as file:
        print(text, file=file)
"""
FAULTS = {
    "die(signal.SIGABRT)": "it crashed",
    "die(signal.SIGKILL)": "it ended by itself",
    "log('==7==ERROR: LeakSanitizer: detected memory leaks')": "it reported",
    "log(node_process.HUNG_SHUTDOWN)": "its shutdown hung",
}
ENDINGS = ("server.close()", "server.kill(); server.start().close()", "",
           "with contextlib.suppress(Exception): server.close()")
IGNORES_SIGTERM = """
node_process.STOP_DEADLINE_S = 0.1
node = node_process.NodeProcess(["sh", "-c", "trap '' TERM; echo; exec sleep 600"],
                                server.log_path.with_name("other"))
eventually(node.output)
node.stop()
"""


class NodeExits(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())

    def assert_outcome(self, script, code, text=""):
        done = subprocess.run([sys.executable, RUNNER, "--name", "example", "--timeout", "240",
                               "--", sys.executable, "-c", script], capture_output=True, text=True,
                              env={**os.environ, "TMPDIR": self.folder}, check=False)
        self.assertIn(text, done.stdout)
        self.assertEqual(done.returncode, code, done.stdout)

    def test_a_healthy_node_passes(self):
        for ending in ENDINGS:
            self.assert_outcome(PRELUDE + ending, 0)

    def test_every_fault_fails_with_every_ending(self):
        for fault, text in FAULTS.items():
            for ending in ENDINGS:
                with self.subTest(fault=fault, ending=ending):
                    self.assert_outcome(f"{PRELUDE}{fault}\n{ending}", 1, text)

    def test_a_node_that_ignores_sigterm_fails(self):
        self.assert_outcome(PRELUDE + IGNORES_SIGTERM, 1, "its shutdown hung")

    def test_a_real_leak_fails_although_the_test_discards_the_output(self):
        program = f"{self.folder}/leaks"
        subprocess.run([compiler(), "-w", "-fsanitize=address,undefined", "-xc++", "-", "-o",
                        program], input=b"int main() { for (char c : \"many\") new char(c); }",
                       check=True)
        self.assert_outcome(f"import os; os.system('{program} 2>/dev/null')", 1, "LeakSanitizer")


if __name__ == "__main__":
    unittest.main()
