"""A host with a network namespace of its own, on which nothing has been set up."""

import contextlib
import ctypes
import itertools
import json
import shlex
import subprocess
import tempfile
import unittest
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from hosts import OnHost, set_address
from http_client import Answer, Body, Connection
from node_process import NodeProcess
from server_process import binary
from waiting import eventually

NUMBERS = itertools.count(1)
QUICK_VOTES = 'autopilot { server_stabilization_time = "1s", last_contact_threshold = "5s" }'


class BareHost(OnHost):
    # The path needs quotes in a shell, and is too long for a socket's address.
    DIRECTORY_NAME = "it's " + "x" * 100

    def __init__(self, test: unittest.TestCase) -> None:
        self.test = test
        self.place(next(NUMBERS))
        self.dir = Path(test.enterContext(tempfile.TemporaryDirectory())) / self.DIRECTORY_NAME
        self.log_path = self.dir.parent / "node.log"
        self.data = self.dir / "data"
        self.root = self.dir.parent / "root"  # A tree with the package's paths.
        for path, target in (("etc", self.dir / "config"), ("var/lib", self.data)):
            (self.root / path).mkdir(parents=True)
            (self.root / path / "conclave").symlink_to(target)
        self.node: NodeProcess | None = None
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

    def renumber(self) -> None:
        """Gives the host an address that no host has had."""
        self.ip = set_address(self.host, next(NUMBERS))

    def connect(self, token: str | None = None) -> Connection:
        """Connects to the node's HTTP port, as a program on this host does."""
        connection = Connection("127.0.0.1:8500", token=token)
        with self.visited():
            connection.connect()
        return connection

    def request(self, method: str, target: str, body: Body = None,
                token: str | None = None) -> Answer:
        with self.connect(token) as connection:
            return connection.request(method, target, body)

    def inside(self, *words: str) -> list[str]:
        """Returns the command that runs a program on this host, as root."""
        return ["nsenter", f"--net=/run/netns/{self.host}", "env", f"CONCLAVE_DATA_DIR={self.data}",
                *words]

    def program(self) -> str:
        return binary()

    def configure(self, text: str, name: str = "own.hcl") -> None:
        (self.dir / "config").mkdir(parents=True, exist_ok=True)
        (self.dir / "config" / name).write_text(text + "\n")

    def spawn(self, *words: str, token: str = "",
              out: Any = subprocess.PIPE) -> subprocess.Popen[str]:
        with tempfile.TemporaryFile("w+") as given:
            given.write(token)
            given.seek(0)
            return subprocess.Popen(self.inside(self.program(), *words), text=True, stdin=given,
                                    stdout=out, stderr=subprocess.STDOUT)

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

    def launch(self, *given: str) -> NodeProcess:
        """Starts the node, by default as its setup has printed, and does not wait."""
        words = given or shlex.split(self.summary["StartCommand"])[1:]
        self.node = NodeProcess(self.inside(self.program(), *words), self.log_path)
        return self.node

    def start(self, summary: dict[str, Any] | None = None) -> None:
        self.summary = summary or self.summary
        self.launch()
        eventually(lambda: self.request("GET", "/v1/catalog/nodes").status == 200,
                   f"{self.host} does not serve", self)

    def restart(self) -> None:
        self.stop()
        self.start()

    def stop(self) -> None:
        if self.node:
            self.node.stop()

    def logs(self) -> str:
        return f"--- {self.host}\n{self.node.output()[-6000:] if self.node else ''}"
