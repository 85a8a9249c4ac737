"""Kills `cluster init` and `cluster join` at every step, while a stranger tries to write."""

import collections
import contextlib
import json
import os
import re
import shutil
import signal
import ssl
import tempfile
import threading
import unittest
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from bare_host import QUICK_VOTES, BareHost
from hosts import enter_own_network
from http_client import Connection
from server_process import binary
from waiting import eventually

WRITES = {"kv/stranger": "1", "agent/service/register": '{"Name": "stranger"}', "acl/bootstrap": ""}
STEP_S = 180  # One step may wait for a server to start and to get its vote.


def write_without_token(host: BareHost, denied: threading.Event,
                        done: threading.Event) -> collections.Counter[int]:
    host.enter()
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname = False
    tls.verify_mode = ssl.CERT_NONE
    statuses: collections.Counter[int] = collections.Counter()
    while not done.wait(0.1):
        for client in (Connection("127.0.0.1:8500", timeout=2),
                       Connection("127.0.0.1:8501", timeout=2, tls=tls)):
            with client, contextlib.suppress(OSError):
                for path, body in WRITES.items():
                    statuses[client.request("PUT", f"/v1/{path}", body).status] += 1
        if statuses[403]:
            denied.set()
    return statuses


def progress_of(host: BareHost) -> set[str]:
    """The host's files, and its security step."""
    marks = set()
    for folder in ("", "config", "data", "data/founding", "data/security"):
        with contextlib.suppress(FileNotFoundError):
            marks |= {f"{folder}/{name}" for name in os.listdir(host.dir / folder)}
    with contextlib.suppress(FileNotFoundError):
        marks.add(f"step {json.loads((host.data / 'security/node.json').read_text())['Step']}")
    return marks


def command_lines(host: BareHost) -> set[bytes]:
    lines = set()
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            lines.add(Path(f"/proc/{pid}/cmdline").read_bytes())
    return {line for line in lines if bytes(host.dir) in line}


class Interruptions(unittest.TestCase):
    @contextlib.contextmanager
    def stranger_on(self, host: BareHost) -> Iterator[None]:
        done = threading.Event()
        denied = threading.Event()
        with ThreadPoolExecutor() as pool:
            statuses = pool.submit(write_without_token, host, denied, done)
            try:
                yield
                eventually(denied.is_set)
            finally:
                done.set()
        self.assertNotIn(200, statuses.result())

    def kill_at_every_step(self, host: BareHost, *words: str, token: str = "") -> str:
        """Kills the command whenever it has made a new file or step, or announced one. Returns the
        output of all runs, the last of which has ended by itself."""
        seen = progress_of(host)
        log = self.enterContext(tempfile.NamedTemporaryFile("a"))

        def has_advanced() -> bool:
            announced = re.findall(r"(?m)^.* \.\.\.$", Path(log.name).read_text())
            news = (progress_of(host) | set(announced)) - seen
            seen.update(news)
            return bool(news) or process.poll() is not None

        for kills in range(100):
            process = host.spawn(*host.words(*words), token=token, out=log)
            eventually(has_advanced, "the command is stuck", deadline_s=STEP_S, pause_s=0.01)
            process.send_signal(signal.SIGSTOP)
            visible = b" ".join(command_lines(host)).replace(bytes(host.dir), b"")
            visible = visible.replace(binary().encode(), b"")
            process.kill()
            self.assertNotRegex(visible, rb"[\w+/]{43}=|[\w+/]{100}|-[0-9a-f]{12}\0")
            if process.wait() != -signal.SIGKILL:
                output = Path(log.name).read_text()
                self.assertEqual(process.returncode, 0, output)
                self.assertGreater(kills, 0)
                print(f"{' '.join(words)}: killed {kills} times")
                return output
            eventually(lambda: not command_lines(host))
            if (host.data / "founding").exists():
                self.assertEqual((host.data / "founding").stat().st_mode & 0o777, 0o700)
                self.assertIn("run it again",
                              host.cli("agent", "-server", "-data-dir", str(host.data), code=1))
        self.fail("the command does not end")

    def set_up(self, host: BareHost, *words: str, token: str = "") -> str:
        host.configure(QUICK_VOTES)
        with self.stranger_on(host):
            output = self.kill_at_every_step(host, *words, token=token)
            summary = host.set_up(*words, token=token)
            self.assertFalse(summary["Changed"])
            host.start(summary)
        running = host.set_up(*words, token=token)
        self.assertFalse(running["Changed"])
        self.assertEqual(f"{host.ip}:8300" in running["Voters"], running["Server"])
        return output

    def test_killed_commands_end_in_a_secured_cluster_that_survives_a_wiped_founder(self) -> None:
        first, second, third, agent = (BareHost(self) for _ in range(4))
        token = re.findall(r"echo (\S+) \| conclave cluster join", self.set_up(first, "init"))[-1]
        first.cli("kv", "put", "kept", "yes")
        self.set_up(second, "join", "-server", token=token)
        third.configure(QUICK_VOTES)
        third.start(third.set_up("join", "-server", token=token))
        self.set_up(agent, "join", token=token)
        self.assertEqual(len(third.set_up("join", "-server", token=token)["Voters"]), 3)
        first.cli("kv", "get", "stranger", code=1)
        self.assertEqual(third.cli("acl", "token", "list").count("global-management"), 1)
        self.assertTrue(json.loads(third.run("backup", "status", "-format=json")[1])["Last"])

        token = second.join_token("-server")
        first.stop()
        shutil.rmtree(first.data)
        with self.stranger_on(first):
            for words in (first.words("init"), ["agent", "-config-dir", f"{first.dir}/config"]):
                self.assertIn("conclave cluster join -server", first.cli(*words, code=1))
            self.assertFalse(first.data.exists())
            eventually(lambda: re.search(rf"{first.host} .* (failed|left)",
                                         second.run("members")[1]))
            first.start(first.set_up("join", "-server", token=token))
        self.assertIn(f"{first.ip}:8300", first.set_up("join", "-server", token=token)["Voters"])
        self.assertEqual(first.cli("kv", "get", "kept"), "yes\n")


if __name__ == "__main__":
    enter_own_network()
    unittest.main()
