"""Gives the test runner scripts that hang, skip, crash and leave processes behind."""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
SKIPPING = """
import unittest
class Cases(unittest.TestCase):
    def test_passes(self):
        pass
    def test_skips(self):
        'A docstring changes the format of the line.'
        self.skipTest({reason!r})
unittest.main(verbosity={verbosity})
"""
DAEMON = """
import subprocess
print(subprocess.Popen(["sleep", "600"], start_new_session=True).pid)
"""
# The report is requested directly, because a timeout could expire before the server has started.
REPORT = """
import os, subprocess, sys, hang_report, process_tree
process_tree.adopt_orphans()
test = subprocess.Popen([sys.executable, "-c", '''
import threading, server_process
def wait_forever():
    print("ready")
    threading.Event().wait()
with server_process.ServerProcess():
    wait_forever()
'''], stdout=subprocess.PIPE)
test.stdout.readline()
hang_report.show(os.environ["TMPDIR"])
"""


class Runner(unittest.TestCase):
    def start(self, script, *options, name="example", ci=""):
        scratch = self.enterContext(tempfile.TemporaryDirectory())
        return self.enterContext(subprocess.Popen(
            [sys.executable, HERE / "run_test.py", "--name", name, "--timeout", "240", *options,
             "--", sys.executable, "-c", script], cwd=HERE, text=True, stdout=subprocess.PIPE,
            env={**os.environ, "CI": ci, "TMPDIR": scratch}))

    def outcome(self, script, *options, **settings):
        runner = self.start(script, *options, **settings)
        output = runner.communicate()[0]
        return runner.returncode, output

    def assert_gone(self, pid):
        self.assertFalse(os.path.exists(f"/proc/{int(pid)}"))

    def test_a_failure_or_a_crash_fails(self):
        self.assertEqual(self.outcome("print('skipped: a part'); exit(3)")[0], 3)
        self.assertEqual(self.outcome("import os; os.kill(os.getpid(), 9)")[0], 1)

    def test_a_test_without_cases_fails(self):
        self.assertNotIn(self.outcome("import unittest; unittest.main()")[0], (0, 77))

    def test_an_unlisted_skip_is_reported_and_fails_in_ci(self):
        for script in ("exit(77)", "print('skipped: no tool')",
                       "print('[  SKIPPED ] Suite.case (0 ms)')",
                       SKIPPING.format(reason="it's missing", verbosity=2),
                       SKIPPING.format(reason="no tool", verbosity=1)):
            with self.subTest(script):
                self.assertEqual(self.outcome(script)[0], 77)
                self.assertEqual(self.outcome(script, ci="true")[0], 1)

    def test_a_listed_skip_is_allowed_only_in_its_own_test(self):
        script = SKIPPING.format(reason="CONCLAVE_ZOOKEEPER_LIMITS=1 runs it", verbosity=2)
        self.assertEqual(self.outcome(script, name="zookeeper_port", ci="true")[0], 0)
        self.assertEqual(self.outcome(script, ci="true")[0], 1)

    def test_only_the_fetch_step_shares_the_network(self):
        script = "import os; print(os.readlink('/proc/self/ns/net'))"
        for kind in ("required", "preferred"):
            code, output = self.outcome(script, "--fetch", "--namespace", kind)
            if code == 77:
                self.skipTest("this machine allows no namespaces")
            fetch, test = output.split()
            self.assertEqual(fetch, os.readlink("/proc/self/ns/net"))
            self.assertNotEqual(test, fetch)

    def test_a_daemon_does_not_outlive_its_test(self):
        code, pid = self.outcome(DAEMON)
        self.assertEqual(code, 0)
        self.assert_gone(pid)

    def test_a_daemon_does_not_outlive_a_terminated_runner(self):
        runner = self.start(DAEMON + "import time; time.sleep(600)")
        pid = runner.stdout.readline()
        runner.terminate()
        self.assertNotEqual(runner.wait(), 0)
        self.assert_gone(pid)

    def test_a_hang_fails_with_a_report(self):
        code, output = self.outcome("import time; time.sleep(600)", "--timeout", "1")
        self.assertEqual(code, 1)
        self.assertIn("did not end within 1 s", output)
        self.assert_gone(re.search(r"Python stacks of (\d+)", output)[1])

    def test_the_report_has_both_kinds_of_stacks_and_the_server_log(self):
        output = self.outcome(REPORT)[1]
        self.assertIn("in wait_forever", output)
        self.assertRegex(output, r"/log <==\n(.*\n)*.*\[INFO\]")
        self.assert_gone(re.search(r"native stacks of (\d+)", output)[1])
        if "ptrace: " in output:
            self.skipTest("this machine does not let gdb attach")
        self.assertRegex(output, r"#\d+ .*(Loop::run|base/run/loop\.cc)")


if __name__ == "__main__":
    unittest.main()
