"""The process of a server or an agent, and the rule for how it may end in any test: without a
crash, a sanitizer report or a hung shutdown."""

import atexit
import pathlib
import signal
import subprocess

STOP_DEADLINE_S = 40
STOP_SIGNALS = (signal.SIGINT, signal.SIGKILL, signal.SIGTERM)

SANITIZER_WORDS = ("ERROR: AddressSanitizer", "ERROR: LeakSanitizer", "runtime error:",
                   "WARNING: ThreadSanitizer", "conclave: assertion failed:")
# A node logs this when its own deadline ends a shutdown.
HUNG_SHUTDOWN = "Shutdown took too long"
# The runner fails a test that prints this, even if the test has caught the exception.
FAULT_MARK = "FAULTY NODE:"


class NodeProcess(subprocess.Popen):
    """Appends the node's output to a log. If a test never calls check(), it runs at the exit."""

    may_hang = False  # A test that blocks the shutdown on purpose sets this.

    def __init__(self, command, log_path, **options):
        self.log_path = pathlib.Path(log_path)
        self.is_exit_expected = self.was_stuck = self.is_checked = False
        with open(log_path, "ab") as log:
            self.log_start = log.tell()
            streams = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            super().__init__(command, **{**streams, **options})
        atexit.register(self.check)

    def send_signal(self, sig):
        if self.poll() is None and sig in STOP_SIGNALS:
            self.is_exit_expected = True
        super().send_signal(sig)

    def exit_code(self):
        """Waits for an exit that the test expects, also one with an error."""
        self.is_exit_expected = True
        return self.wait(STOP_DEADLINE_S)

    def stop(self):
        """Stops the node as systemd would, checks it, and returns its exit code."""
        self.terminate()
        self.send_signal(signal.SIGCONT)
        try:
            self.wait(STOP_DEADLINE_S)
        except subprocess.TimeoutExpired:
            self.was_stuck = True
            self.kill()
            self.wait()
        self.check()
        return self.returncode

    def crash(self):
        """Kills the node, and checks that nothing was wrong before."""
        self.kill()
        self.wait()
        self.check()

    def output(self):
        if not self.log_path.is_file():
            return ""
        return self.log_path.read_bytes()[self.log_start:].decode(errors="replace")

    def fault(self):
        """Says what was wrong with the node, or returns None."""
        code, output = self.poll() or 0, self.output()
        for words in SANITIZER_WORDS:
            if words in output:
                return f"it reported {output[output.index(words):][:8000]}"
        if self.was_stuck or (HUNG_SHUTDOWN in output and not self.may_hang):
            return "its shutdown hung"
        if code < 0 and -code not in STOP_SIGNALS:
            return f"it crashed: {signal.strsignal(-code)}"
        if code != 0 and not self.is_exit_expected:
            return f"it ended by itself with {code}"
        return None

    def check(self):
        """Raises the node's fault, once."""
        if self.is_checked:
            return
        self.is_checked = self.poll() is not None
        if fault := self.fault():
            print(f"\n{FAULT_MARK} {self.log_path}: {fault}", flush=True)
            raise AssertionError(f"{fault}\n{self.output()[-8000:]}")
