"""On a terminal the program introduces itself as Conclave, unless it is called `consul`."""

import contextlib
import itertools
import json
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from server_process import ServerProcess, binary


class OwnName(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("conclave", "consul"):
            (self.folder / name).symlink_to(os.path.abspath(binary()))
        self.release = json.loads(self.shell("conclave version -format=json"))["Conclave"]

    def shell(self, script: str) -> str:
        return subprocess.check_output(["sh", "-ec", script], text=True, env={
            **os.environ, "PATH": f"{self.folder}:{os.environ['PATH']}"})

    def first_screen(self, server: ServerProcess, name: str = "conclave") -> str:
        server.program = str(self.folder / name)
        screen, terminal = os.openpty()
        lines = self.enterContext(open(screen, encoding="utf-8"))
        self.addCleanup(server.close)
        server.start(stdout=terminal)
        os.close(terminal)
        return "".join(itertools.takewhile(lambda line: "Starting server" not in line, lines))

    def version_on_a_terminal(self, name: str) -> str:
        screen, terminal = os.openpty()
        subprocess.run([self.folder / name, "version"], stdout=terminal, check=True)
        os.close(terminal)
        shown = ""
        # The end of a terminal's output is an error.
        with open(screen, encoding="utf-8") as lines, contextlib.suppress(OSError):
            for line in lines:
                shown += line
        return shown

    def test_the_banner_says_where_it_listens_and_its_commands_work(self) -> None:
        server = ServerProcess(dev=True, arguments=["-client", "0.0.0.0"])
        shown = self.first_screen(server)
        self.assertIn(f"==> Conclave {self.release} is running: server test-node", shown)
        self.assertIn(f"Web interface: http://{server.address}/ui/\n", shown)
        self.assertRegex(shown, f"HTTP: +0.0.0.0:{server.http_port}\n")
        self.assertRegex(shown, f"DNS: +0.0.0.0:{server.peer_ports[2]}\n")
        self.assertNotRegex(shown, r"Consul|1\.20\.0")
        printed = self.shell("\n".join(re.findall(r"(?m)^    ((?:export|conclave) .*)", shown)))
        self.assertRegex(printed, "(?s)8080.*one at a time")

    def test_a_durable_server_suggests_no_write(self) -> None:
        shown = self.first_screen(ServerProcess())
        self.assertEqual(re.findall(r"(?m)^    conclave (.*)", shown), ["members", "doctor"])

    def test_consul_keeps_its_banner(self) -> None:
        shown = self.first_screen(ServerProcess(dev=True), "consul")
        self.assertRegex(shown, "(?s)Version: '1.20.0'.*Client Addr: .*Log data will now stream")

    def test_only_a_person_gets_the_release_first(self) -> None:
        piped = self.shell("conclave version")
        self.assertRegex(piped, "^Consul v1.20.0\n")
        self.assertEqual(self.version_on_a_terminal("consul"), piped)
        self.assertRegex(self.version_on_a_terminal("conclave"), f"^Conclave v{self.release}\n")


if __name__ == "__main__":
    unittest.main()
