"""`conclave doctor`, `why` and `top` on a real cluster, both healthy and unhealthy."""

import itertools
import json
import os
import pathlib
import pty
import re
import select
import shutil
import signal
import subprocess
import tempfile
import unittest

from cluster import Cluster
from server_process import binary, free_address
from waiting import DEADLINE_S, eventually

HERE = ("-config=/nowhere",)


class ThreeServers(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(3).start()
        self.addCleanup(self.cluster.close)

    def findings(self, server):
        """Returns the findings, except disk space: the test machine's disk may really be full."""
        done = server.run("doctor", "-format=json", *HERE)
        found = [one for one in json.loads(done.stdout) if "disk space" not in one["Problem"]]
        self.assertEqual(done.returncode, 2 if json.loads(done.stdout) else 0, done.stderr)
        return found

    def test_a_server_is_killed(self):
        leader = self.cluster.leader()
        eventually(lambda: self.findings(leader) == [], "something is wrong", self.cluster)
        lost = self.cluster.followers()[0]
        lost.kill()

        def told():
            found = self.findings(leader)
            return found and f"Server {lost.node} (127.0.0.1) is not responding" in found[0][
                "Problem"]
        eventually(told, "doctor does not notice", self.cluster)
        self.assertTrue(self.findings(leader)[0]["Urgent"])
        eventually(lambda: "is unreachable" in leader.run("why", lost.node).stdout,
                   "why does not notice", self.cluster)
        why = leader.run("why", lost.node)
        self.assertEqual(why.returncode, 0, why.stderr)
        self.assertIn(f"{lost.node} (127.0.0.1) is unreachable", why.stdout)
        self.assertIn("Restart the agent", why.stdout)

    def test_a_majority_is_killed(self):
        left, *lost = self.cluster.members
        for member in lost:
            member.kill()
        eventually(lambda: left.known_leader() == "", "there is a leader", self.cluster)
        shown = left.run("doctor", *HERE)
        self.assertEqual(shown.returncode, 2, shown.stderr)
        self.assertIn(f"! Server {left.node} has no leader, so writes to it fail.", shown.stdout)
        self.assertIn("2 of the 3 servers must be running", shown.stdout)
        self.assertIn(left.rpc_address, shown.stdout)
        left.kill()
        shown = left.run("doctor", *HERE)
        self.assertEqual(shown.returncode, 2, shown.stderr)
        self.assertIn("is not responding", shown.stdout)


class OneServer(unittest.TestCase):
    def test_nearly_full_quota_and_expiring_certificate(self):
        with tempfile.TemporaryDirectory() as certs:
            for words in (("ca", "create"), ("cert", "create", "-server", "-days=3")):
                subprocess.run([binary(), "tls", *words], cwd=certs, check=True,
                               capture_output=True)
            certificate = {"cert_file": f"{certs}/dc1-server-consul-0.pem",
                           "key_file": f"{certs}/dc1-server-consul-0-key.pem"}
            config = {"tls": {"internal_rpc": certificate}, "storage": {"quota_bytes": 64 << 20}}
            with Cluster(1, config=config) as cluster:
                server = cluster.members[0]
                value = os.urandom(400 * 1024)
                names = itertools.count()

                def told():
                    while server.put(f"/v1/kv/fill/{next(names)}", value).status == 200:
                        pass
                    shown = server.run("doctor", *HERE).stdout
                    return (re.search("(of|has reached) its quota", shown)
                            and re.search(r"expires in \d days", shown))
                eventually(told, "doctor does not notice", cluster)

    @unittest.skipUnless(os.geteuid() == 0, "only root can give files to another user")
    def test_files_that_the_owner_of_the_data_directory_cannot_use(self):
        with tempfile.TemporaryDirectory() as data, tempfile.TemporaryDirectory() as etc:
            def names():
                done = subprocess.run(
                    [binary(), "doctor", "-format=json", "-http-addr", free_address(),
                     "-config", etc], capture_output=True, check=False)
                return {one["Name"] for one in json.loads(done.stdout)} - {"disk_low"}

            file, stray = pathlib.Path(etc, "main.hcl"), pathlib.Path(data, "stray")
            file.write_text(f'data_dir = "{data}"\nbind_addr = "127.0.0.1"')
            file.chmod(0o600)
            stray.touch()
            os.chmod(etc, 0o755)
            shutil.chown(data, "nobody")
            self.assertEqual(names(), {"agent_not_responding", "host_config_unreadable",
                                       "host_file_owner"})
            file.chmod(0o644)
            stray.unlink()
            self.assertEqual(names(), {"agent_not_responding"})

    def test_top_shows_a_screen_and_leaves_the_terminal_as_it_is(self):
        with Cluster(1) as cluster:
            server = cluster.members[0]
            shown = server.run("top", "-once", "-interval=200ms")
            self.assertEqual(shown.returncode, 0, shown.stderr)
            self.assertRegex(shown.stdout, rf"leader {server.node}, 0 of 1 servers may fail\n")
            self.assertNotIn("\x1b", shown.stdout)
            release = server.get("/v1/agent/version").json()["ConclaveVersion"]
            eventually(lambda: f"  {release}\n" in server.run("top", "-interval=100ms").stdout,
                       "top does not show the release")
            master, terminal = pty.openpty()
            self.addCleanup(os.close, master)
            process = subprocess.Popen(
                [binary(), "top", "-interval=200ms"], stdout=terminal, stderr=terminal,
                stdin=terminal, env={**os.environ, "CONSUL_HTTP_ADDR": server.address})
            os.close(terminal)
            self.addCleanup(process.kill)
            screen = b""
            # The second frame is drawn over the first.
            while screen.count(b"\x1b[H") < 2:
                self.assertTrue(select.select([master], [], [], DEADLINE_S)[0], screen)
                screen += os.read(master, 65536)
            process.send_signal(signal.SIGINT)
            self.assertEqual(process.wait(timeout=DEADLINE_S), 0)
            # Only cursor movement and clearing: no modes, colours or alternate screen.
            self.assertEqual(set(re.findall(rb"\x1b\[[^A-Za-z]*[A-Za-z]", screen)),
                             {b"\x1b[H", b"\x1b[K", b"\x1b[J"})


if __name__ == "__main__":
    unittest.main()
