"""Runs the README's examples, and compares their output with the README's."""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from server_process import ServerProcess, binary

ROOT = pathlib.Path(__file__).resolve().parents[3]
README = (ROOT / "README.md").read_text(encoding="utf-8")


def lines_of(language):
    blocks = re.findall(rf"^```{language}\n(.*?)^```$", README, re.MULTILINE | re.DOTALL)
    return "".join(blocks).splitlines()


def without_fences(lines):
    return [re.sub(r"token \d+$", "token N", line) for line in lines]


class Examples(unittest.TestCase):
    def test_a_new_node_prints_what_the_readme_shows(self):
        commands = [line[2:] for line in lines_of("console") if line.startswith("$ ")]
        output = [line for line in lines_of("console") if not line.startswith("$ ")]
        self.assertTrue(output)
        server = self.enterContext(ServerProcess(dev=True))
        clone = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (clone / "build/trial").mkdir(parents=True)
        (clone / "build/trial/conclave").symlink_to(os.path.abspath(binary()))
        script = "\n".join(commands).replace(":8500/", f":{server.http_port}/")
        done = subprocess.run(["bash", "-euo", "pipefail", "-c", script], cwd=clone, text=True,
                              env={**os.environ, "CONSUL_HTTP_ADDR": server.address}, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(without_fences(done.stdout.splitlines()), without_fences(output))
        self.assertEqual(done.returncode, 0)

    def test_the_commands_for_root_are_those_of_the_manual(self):
        """They take root, so tests/packaging/readme.sh runs them, under a real systemd."""
        page = (ROOT / "docs/start/install.md").read_text(encoding="utf-8")
        package, *row = re.findall(r"`(.*?)`", re.search(r"(?m)^\| \[Debian package\].*", page)[0])
        self.assertEqual(lines_of("sh"), [f"{package} --unoptimised", *row,
                                          "systemctl is-active conclave-server  # prints: active"])


if __name__ == "__main__":
    unittest.main()
