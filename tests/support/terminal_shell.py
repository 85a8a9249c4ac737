"""An interactive bash with job control, on a pseudo-terminal."""

import contextlib
import os
import pathlib
import re
import select
import signal
import subprocess
from typing import Self

from waiting import DEADLINE_S

CTRL_C = "\x03"
CTRL_Z = "\x1a"


class TerminalShell:
    """Use as a context manager. It kills the processes of its session at the end."""

    def __init__(self, folder: pathlib.Path, environment: dict[str, str]) -> None:
        self.master, slave = os.openpty()
        self.unread = ""
        self.process = subprocess.Popen(
            ["env", "--default-signal", "setsid", "--ctty", "bash", "--norc", "--noediting", "-i"],
            cwd=folder, stdin=slave, stdout=slave, stderr=slave,
            env={**environment, "PS1": "<prompt $?>", "HISTFILE": "", "LC_ALL": "C"})
        os.close(slave)

    def __enter__(self) -> Self:
        self.prompt()
        self.type("stty -echo\n")
        self.prompt()
        return self

    def __exit__(self, *_: object) -> None:
        for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
            with contextlib.suppress(ProcessLookupError):
                if os.getsid(pid) == self.process.pid:
                    os.kill(pid, signal.SIGKILL)
        self.process.wait()
        os.close(self.master)

    def type(self, keys: str) -> None:
        os.write(self.master, keys.encode())

    def expect(self, pattern: str) -> re.Match[str]:
        """Reads the output up to the first match."""
        while not (found := re.search(pattern, self.unread, re.DOTALL)):
            if not select.select([self.master], [], [], DEADLINE_S)[0]:
                raise AssertionError(f"expected {pattern!r}, but got {self.unread!r}")
            self.unread += os.read(self.master, 4096).decode(errors="replace")
        self.unread = self.unread[found.end():]
        return found

    def prompt(self) -> int:
        """Waits for the next prompt, and returns the last exit code."""
        return int(self.expect(r"<prompt (\d+)>")[1])
