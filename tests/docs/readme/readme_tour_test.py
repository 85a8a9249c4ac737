"""Runs the tour in docs/start/tour.md against a real `agent -dev`.

All ```sh blocks run in order, in one shell. Only the ports, the scratch directory and the
binary's directory are replaced, so that the test can run in parallel with others.
"""

import os
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest

from server_process import binary, free_port
from zookeeper_client import ZooKeeperServer

PAGE = pathlib.Path(__file__).resolve().parents[3] / "docs" / "start/tour.md"
# Runs after the tour: a session lock, a fenced write and the change stream need only curl.
WITH_CURL = r"""
api=http://127.0.0.1:8500/v1
session=$(curl -fsS -X PUT $api/session/create -d '{"Name": "backup", "TTL": "15s"}' |
  sed -n 's/.*"ID": *"\([^"]*\)".*/\1/p')
curl -fsS -D - -X PUT "$api/kv/locks/backup?acquire=$session" -d "$(hostname)"
curl -fsS -X PUT "$api/kv/locks/backup?release=$session"
curl -fsS -X PUT "$api/session/destroy/$session"
fence=$(curl -fsS -X PUT "$api/lock/deploy?wait=10s&ttl=30s")
curl -fsS -X PUT "$api/kv/app/version?lock=deploy&fence=$fence" -d v42
curl -fsS -X DELETE "$api/lock/deploy?fence=$fence"
curl -fsS "$api/stream?on=kv:app/*&after=1&once"
"""


def tour():
    """The commands of the tour as one script."""
    blocks = re.findall(r"^```sh\n(.*?)^```$", PAGE.read_text(), re.MULTILINE | re.DOTALL)
    return "\n".join(blocks)


class ReadmeTourTest(unittest.TestCase):
    def test_every_command_of_the_tour_works(self):
        etcd = free_port()
        with (ZooKeeperServer({"ports": {"etcd": etcd}}, dev=True) as server,
              tempfile.TemporaryDirectory() as scratch):
            script = "set -euo pipefail\n" + tour() + WITH_CURL
            for written, actual in (
                ("18080", str(free_port())),
                ("127.0.0.1:2379/", f"127.0.0.1:{etcd}/"),
                ("telnet://127.0.0.1:2181", f"telnet://{server.zookeeper_address}"),
                ("127.0.0.1:8500", server.address),
                ("/tmp/conclave-tour", f"{scratch}/tour"),
                ("$PWD/build/trial", f"{scratch}/built"),
            ):
                self.assertIn(written, script)
                script = script.replace(written, actual)
            os.mkdir(f"{scratch}/built")
            os.symlink(binary(), f"{scratch}/built/conclave")
            environment = {**os.environ, "CONSUL_HTTP_ADDR": server.address}
            shell = subprocess.Popen(
                ["bash", "-c", script], env=environment, text=True,
                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True,
            )
            try:
                output, _ = shell.communicate(timeout=120)
            finally:
                try:
                    os.killpg(shell.pid, signal.SIGKILL)
                except ProcessLookupError:
                    pass
            self.assertEqual(shell.returncode, 0, output)
            self.assertRegex(output, r"(?m)^web +web +127\.0\.0\.1 +\d+ +test-node +passing")
            self.assertRegex(output, r"(?i)x-conclave-fence: \d+")
            self.assertRegex(output, r"mine, with token \d+")
            self.assertIn("debug=false", output)
            self.assertEqual(server.get("/v1/kv/app/limit?raw").text(), "100")
            self.assertRegex(output, r'"revision": ?"2"')
            self.assertIn("Mode: standalone", output)
            self.assertEqual(server.get("/v1/kv/greeting?raw").text(), "hi")
            self.assertIn("Success! Data written to: app/limit", output)
            self.assertRegex(output, r"(?m)^test-node\s+127\.0\.0\.1:\d+\s+alive")
            self.assertIn("consul_raft", output)


if __name__ == "__main__":
    unittest.main()
