"""Runs the README's first command: scripts/run builds the binary and starts a server.

The script runs with free ports, in a tree whose build only symlinks the binary under test. With
CONCLAVE_REAL_BUILD=1 it runs unchanged in this repository and compiles everything.
"""

import os
import pathlib
import socket
import subprocess
import tempfile
import unittest

from server_process import ServerProcess, binary, free_port
from waiting import DEADLINE_S, eventually

ROOT = pathlib.Path(__file__).resolve().parents[3]
IS_REAL = bool(os.environ.get("CONCLAVE_REAL_BUILD"))


class FirstStartTest(unittest.TestCase):
    def setUp(self):
        self.etcd, self.zookeeper = (2379, 2181) if IS_REAL else (free_port(), free_port())

    def scratch(self):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def tree_that_builds_by(self, command, preset):
        tree = self.scratch()
        (tree / "scripts").mkdir()
        for name in ("scripts/deps", "scripts/steps.sh"):
            (tree / name).symlink_to(ROOT / name)
        script = (ROOT / "scripts/run").read_text()
        script = script.replace("etcd-port 2379", f"etcd-port {self.etcd}")
        script = script.replace("zookeeper-port 2181", f"zookeeper-port {self.zookeeper}")
        (tree / "scripts/run").write_text(script)
        (tree / "scripts/run").chmod(0o755)
        (tree / "CMakePresets.json").symlink_to(ROOT / "CMakePresets.json")
        (tree / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 3.25)\nproject(stand_in NONE)\n"
            f'if(NOT CMAKE_BINARY_DIR MATCHES "/{preset}$")\n'
            '  message(FATAL_ERROR "another preset")\nendif()\n'
            f"add_custom_target(conclave COMMAND {command})\n")
        return tree

    def start_and_stop(self, preset, *arguments):
        """Returns the output of scripts/run and the server that it starts."""
        tree = ROOT
        if not IS_REAL:
            link = f'ln -sf "{os.path.abspath(binary())}" conclave'
            tree = self.tree_that_builds_by(link, preset)
        server = ServerProcess(dev=True)
        self.addCleanup(server.close)
        flags = ["-http-port", str(server.http_port), *server.peer_flags()]
        with open(server.log_path, "w") as log:
            run = subprocess.Popen([tree / "scripts" / "run", *arguments, *flags],
                                   stdout=log, stderr=log)
        self.addCleanup(run.kill)
        eventually(lambda: run.poll() is not None or server.get("/v1/status/leader").json(),
                   "no leader", server, deadline_s=3600 if IS_REAL else DEADLINE_S)
        self.assertIsNone(run.poll(), server.log())
        run.terminate()
        run.wait(timeout=60)
        self.assertIn(f"build/{preset}", server.log())
        self.assertIn("shutdown complete", server.log())
        return server.log()

    def test_scripts_run_builds_and_starts_a_server(self):
        log = self.start_and_stop("trial")
        self.assertRegex(log, "not optimised.*scripts/run --release")
        self.assertRegex(log, r"(?s)This is Conclave v\d.*Starting Consul agent")
        self.assertRegex(log, f"etcd.* on 127.0.0.1:{self.etcd}")
        self.assertRegex(log, f"ZooKeeper.* on 127.0.0.1:{self.zookeeper}")

    def test_a_taken_port_turns_off_only_its_protocol(self):
        with socket.create_server(("127.0.0.1", self.etcd)):
            log = self.start_and_stop("trial")
        self.assertRegex(log, f"Port {self.etcd} is in use.*-etcd-port")
        self.assertRegex(log, f"ZooKeeper.* on 127.0.0.1:{self.zookeeper}")

    def test_a_configuration_decides_about_the_ports_itself(self):
        port = free_port()
        log = self.start_and_stop("trial", "-hcl", f"ports {{ etcd = {port} }}")
        self.assertRegex(log, f"etcd.* on 127.0.0.1:{port}")
        self.assertNotIn(f"127.0.0.1:{self.zookeeper}", log)

    def test_release_starts_the_optimised_program(self):
        self.assertNotIn("not optimised", self.start_and_stop("release", "--release"))

    def test_a_failed_build_is_shown(self):
        tree = self.tree_that_builds_by("echo no such header COMMAND false", "trial")
        done = subprocess.run([tree / "scripts" / "run"], capture_output=True, text=True,
                              check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("no such header", done.stderr)
        self.assertIn("the build failed", done.stderr)


if __name__ == "__main__":
    unittest.main()
