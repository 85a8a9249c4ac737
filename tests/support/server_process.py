"""One real server for a test: starts the program on free ports, waits for it, and stops it by pid.

The binary's path comes from the environment variable CONCLAVE_BINARY (ctest sets it). Everything is
on 127.0.0.1, in a temporary directory that is removed afterwards. Standard library only.
"""

import json
import os
import pathlib
import random
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import zlib

from http_client import request
from node_process import STOP_DEADLINE_S, NodeProcess
from waiting import eventually


def front_threads():
    """The number in CONCLAVE_FRONT_THREADS. Otherwise half of the test scripts, by their names, run
    their servers with two front threads, and the others with none."""
    script = "/".join(pathlib.Path(sys.argv[0]).resolve().parts[-2:])
    return int(os.environ.get("CONCLAVE_FRONT_THREADS", 2 * (zlib.crc32(script.encode()) % 2)))


def binary():
    """Path of the program under test."""
    path = os.environ.get("CONCLAVE_BINARY")
    if not path or not os.access(path, os.X_OK):
        raise RuntimeError(f"CONCLAVE_BINARY does not name an executable: {path!r}")
    return path


def compiler():
    """The C++ compiler, for the small libraries that tests preload. ctest names the build's."""
    return os.environ.get("CONCLAVE_CXX") or shutil.which("clang++-19") or "c++"


claimed_ports = []


def free_port():
    """A free TCP port on 127.0.0.1 that no test of this machine has used while it runs. It is below
    the range of outgoing connections, so that none takes it while its server restarts."""
    while True:
        port = random.SystemRandom().randrange(10_000, 32_000)
        # A name that belongs to this process and ends with it: tests run side by side.
        claim = socket.socket(socket.AF_UNIX)
        try:
            claim.bind(f"\0conclave-test-port-{port}")
            with socket.socket() as probe:
                probe.bind(("127.0.0.1", port))
        except OSError:
            claim.close()
            continue
        claimed_ports.append(claim)
        return port


def free_address():
    """A loopback address that no other test has, for a port that cannot be chosen."""
    claimed = free_port()
    return f"127.{claimed // 256}.{claimed % 256}.1"


def peer_flags(ports=None):
    """Flags with free ports, or these, for other nodes and for DNS."""
    server, serf_lan, dns = ports or (free_port(), free_port(), free_port())
    return ["-server-port", str(server), "-serf-lan-port", str(serf_lan), "-dns-port", str(dns)]


class ServerProcess:
    """A durable single server. Use as a context manager, or call start() and close()."""

    node = "test-node"
    program = None  # Another binary than the one under test, such as an earlier release.

    def __init__(self, config=None, arguments=(), data_dir=None, dev=False):
        self._scratch = tempfile.mkdtemp(prefix="conclave-test-")
        self.data_dir = str(data_dir or pathlib.Path(self._scratch, "data"))
        self.http_port = free_port()
        self.peer_ports = [free_port(), free_port(), free_port()]
        self.config = dict(config or {})
        self.arguments = list(arguments)
        self.dev = dev
        self.process = None
        self.log_path = pathlib.Path(self._scratch, "log")

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.close()

    @property
    def address(self):
        return f"127.0.0.1:{self.http_port}"

    def command(self):
        words = [self.program or binary(), "agent"]
        if self.dev:
            words += ["-dev"]
        else:
            words += [*self.role(), *self.formation(), "-data-dir", self.data_dir]
            words += ["-bind", "127.0.0.1"]
        words += ["-node", self.node, "-http-port", str(self.http_port), *self.peer_flags()]
        config = self.with_front_threads()
        if config:
            path = pathlib.Path(self._scratch, "config.json")
            path.write_text(json.dumps(config))
            words += ["-config-file", str(path)]
        return words + self.arguments

    def with_front_threads(self):
        """The configuration, with front_threads() unless the test sets a number."""
        if "-server" not in self.role():
            return self.config
        performance = {"front_threads": front_threads(), **self.config.get("performance", {})}
        return {**self.config, "performance": performance}

    def role(self):
        return ["-server"]

    def formation(self):
        """The flags for founding or joining a cluster."""
        return ["-bootstrap"]

    def peer_flags(self):
        """The flags for the ports of other nodes and DNS."""
        return peer_flags(self.peer_ports)

    def start(self, wait=True, **streams):
        if self.process is not None:
            self.process.check()
        self.process = NodeProcess(self.command(), self.log_path, **streams)
        if wait:
            self.wait_for_leader()
        return self

    def wait_for_leader(self):
        """Until there is a leader and it knows this server's node, which sessions belong to."""
        def is_registered():
            if self.process.poll() is not None:
                raise RuntimeError(f"server ended with {self.wait()}:\n{self.log()}")
            answer = self.get(f"/v1/health/node/{self.node}")
            checks = answer.json() if answer.status == 200 else []
            return any(check["CheckID"] == "serfHealth" for check in checks)
        eventually(is_registered, "no leader", self)

    def log(self):
        return self.log_path.read_text(errors="replace") if self.log_path.exists() else ""

    def logs(self):
        """The end of the log, for the message of a failure."""
        return f"--- {self.node}\n{self.log()[-3000:]}"

    def request(self, method, target, body=None, headers=None, timeout=60):
        return request(self.address, method, target, body, headers, timeout=timeout)

    def parked_queries(self):
        """The number of waiting blocking queries."""
        text = self.get("/metrics").text()
        return float(re.search(r"(?m)^consul_watch_waiters (\S+)$", text)[1])

    def get(self, target, **kwargs):
        return self.request("GET", target, **kwargs)

    def put(self, target, body=None, **kwargs):
        return self.request("PUT", target, body if body is not None else b"", **kwargs)

    def delete(self, target, **kwargs):
        return self.request("DELETE", target, **kwargs)

    def run(self, *words, input_text=None, environment=None, timeout=STOP_DEADLINE_S):
        """Runs a command of the program against this server."""
        return subprocess.run(
            [binary(), *words],
            input=input_text,
            capture_output=True,
            text=True,
            timeout=timeout,
            env={**os.environ, "CONSUL_HTTP_ADDR": self.address, **(environment or {})},
            check=False,
        )

    def signal(self, number):
        self.process.send_signal(number)

    def wait(self):
        """Waits for the process to end; returns the exit code."""
        return self.process.exit_code()

    def kill(self):
        """kill -9."""
        self.process.crash()

    def stop(self):
        """Stops it as an operator would; returns the exit code."""
        return self.process.stop() if self.process else None

    def close(self):
        """Stops the process and removes its files."""
        try:
            self.stop()
        finally:
            shutil.rmtree(self._scratch, ignore_errors=True)
