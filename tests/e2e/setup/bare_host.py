"""A host with a network namespace of its own, on which nothing has been set up."""

import contextlib
import ctypes
import itertools
import json
import os
import shlex
import subprocess
import tempfile
import unittest
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from hosts import OnHost
from server_process import binary
from waiting import eventually

NUMBERS = itertools.count(1)
QUICK_VOTES = 'autopilot { server_stabilization_time = "1s", last_contact_threshold = "5s" }'


class BareHost(OnHost):
    def __init__(self, test: unittest.TestCase) -> None:
        self.test = test
        self.place(next(NUMBERS))
        # The path needs quotes in a shell, and is too long for a socket's address.
        self.dir = Path(test.enterContext(tempfile.TemporaryDirectory())) / ("it's " + "x" * 100)
        self.data = self.dir / "data"
        self.root = self.dir.parent / "root"  # A tree with the package's paths.
        for path, target in (("etc", self.dir / "config"), ("var/lib", self.data)):
            (self.root / path).mkdir(parents=True)
            (self.root / path / "conclave").symlink_to(target)
        self.node: subprocess.Popen[str] | None = None
        test.addCleanup(self.stop)

    def enter(self) -> None:
        """Moves the calling thread to this host's network."""
        with open(f"/run/netns/{self.host}", "rb") as namespace:
            self.test.assertEqual(ctypes.CDLL(None).setns(namespace.fileno(), 0), 0)

    @contextlib.contextmanager
    def visited(self) -> Iterator[None]:
        """Sockets that this block opens belong to this host."""
        with open("/proc/thread-self/ns/net", "rb") as home:
            self.enter()
            try:
                yield
            finally:
                self.test.assertEqual(ctypes.CDLL(None).setns(home.fileno(), 0), 0)

    def configure(self, text: str) -> None:
        (self.dir / "config").mkdir(parents=True, exist_ok=True)
        (self.dir / "config/own.hcl").write_text(text + "\n")

    def spawn(self, *words: str, token: str = "",
              out: Any = subprocess.PIPE) -> subprocess.Popen[str]:
        with tempfile.TemporaryFile("w+") as given:
            given.write(token)
            given.seek(0)
            return subprocess.Popen(
                ["nsenter", f"--net=/run/netns/{self.host}", binary(), *words], text=True,
                env={**os.environ, "CONCLAVE_DATA_DIR": str(self.data)},
                stdin=given, stdout=out, stderr=subprocess.STDOUT)

    def run(self, *words: str, token: str = "") -> tuple[int, str]:
        with self.spawn(*words, token=token) as process:
            try:
                output = process.communicate(timeout=180)[0]
            finally:
                process.kill()
        return process.returncode, output

    def cli(self, *words: str, token: str = "", code: int = 0) -> str:
        returned, output = self.run(*words, token=token)
        self.test.assertEqual(returned, code, output)
        return output

    def words(self, command: str, *flags: str) -> list[str]:
        return ["cluster", command, "-dir", str(self.dir), "-node", self.host, *flags]

    def set_up(self, command: str, *flags: str, token: str = "") -> dict[str, Any]:
        output = self.cli(*self.words(command, *flags, "-format=json"), token=token)
        return json.loads(output[output.index("{"):])

    def join_token(self, *flags: str) -> str:
        lines = self.cli("cluster", "join-token", *flags).splitlines()
        return next(line for line in lines if " " not in line)

    def start(self, summary: dict[str, Any]) -> None:
        self.summary = summary
        self.node = self.spawn(*shlex.split(summary["StartCommand"])[1:], out=subprocess.DEVNULL)
        eventually(lambda: self.run("catalog", "nodes")[0] == 0)

    def restart(self) -> None:
        self.stop()
        self.start(self.summary)

    def stop(self) -> None:
        if self.node:
            self.node.terminate()
            self.node.wait()
