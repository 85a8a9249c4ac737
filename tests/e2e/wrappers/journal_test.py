"""A line has a priority only on the stream that JOURNAL_STREAM names. A file stands in for it."""

import json
import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from http_client import request
from node_process import NodeProcess
from server_process import binary, free_port
from waiting import DEADLINE_S, eventually

PRIORITIES = {"debug": "<7>", "info": "<6>", "warn": "<4>", "error": "<3>"}


class Journal(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.journal, self.port = self.folder / "journal", free_port()
        self.journal.touch()
        status = self.journal.stat()
        self.environment = os.environ | {"JOURNAL_STREAM": f"{status.st_dev}:{status.st_ino}",
                                         "CONSUL_HTTP_ADDR": f"127.0.0.1:{self.port}"}

    def node_lines(self, output: pathlib.Path, *flags: str) -> list[str]:
        """Runs a node until a check has logged a warning, which `monitor` shows unchanged."""
        check = 'check { name = "late", ttl = "1s", status = "passing" }'
        node = NodeProcess([binary(), "agent", "-dev", f"-http-port={self.port}", "-hcl", check,
                            "-log-level=debug", f"-log-file={self.folder}/copy.log", *flags],
                           output, env=self.environment)
        self.addCleanup(node.stop)
        eventually(lambda: re.search(r'WARN|"warn"', node.output()), node.output)
        address = self.environment["CONSUL_HTTP_ADDR"]
        eventually(lambda: request(address, "GET", "/v1/agent/ready").status == 200)
        monitored = self.folder / "monitor.log"
        with monitored.open("w") as out:
            monitor = self.enterContext(subprocess.Popen(
                [binary(), "monitor", "-log-level=debug"], stdout=out, env=self.environment))
        self.addCleanup(monitor.kill)
        eventually(lambda: request(address, "PUT", "/v1/agent/reload") and monitored.read_text())
        monitor.kill()
        node.stop()
        for copy in (monitored, next(self.folder.glob("copy*.log"))):
            self.assertNotRegex(copy.read_text(), "(?m)^<")
        return [line for line in node.output().splitlines() if line]

    def test_each_line_of_a_node_has_its_priority(self) -> None:
        for line in self.node_lines(self.journal):
            level = re.search(r"Z \[(\w+)\]", line)
            self.assertEqual(line[:3], PRIORITIES[level[1].lower() if level else "info"], line)

    def test_a_json_line_has_its_priority(self) -> None:
        for line in self.node_lines(self.journal, "-log-json"):
            self.assertEqual(line[:3], PRIORITIES[json.loads(line[3:])["@level"]], line)

    def test_a_redirected_node_adds_no_priority(self) -> None:
        self.assertNotRegex("\n".join(self.node_lines(self.folder / "file")), "(?m)^<")

    def test_a_commands_own_lines_have_priorities_only_in_the_journal(self) -> None:
        cases = [
            (["lock", "-fair", "-wrong"], r"<3>.*wrong.*\n<3>Use -h.*\n"),
            (["lock", "-fair", "a", "--", "true"], r"<3>Error querying.*\n"),
            (["limit", "a", "--", "true"], r"<3>.*refused\n"),
            (["agent", "-hcl", "wrong = 1"], r"<3>==> .*\n(<3>.*\n|\n)*"),
            (["run", "-service=a", "-id=a", "--", "sh", "-c",
              "until grep -q retry /dev/stderr; do sleep 0.1; done; echo child >&2"],
             r"(<[46]>.*\n)?<4>conclave run: a is not registered, will.*\n(<4>.*\n)?child\n"),
        ]
        for words, pattern in cases:
            for output in (self.journal, self.folder / "file"):
                with self.subTest(words, output=output.name), output.open("w") as errors:
                    subprocess.run([binary(), *words], stderr=errors, env=self.environment,
                                   timeout=DEADLINE_S, check=False)
                    plain = re.sub("<.*?>", "(?!<)", pattern)
                    self.assertRegex(output.read_text(),
                                     f"^{pattern if output == self.journal else plain}$")


if __name__ == "__main__":
    unittest.main()
