"""`conclave validate -host` fails exactly if a real start from the same files does."""

import json
import os
import pathlib
import socket
import subprocess
import unittest
from typing import Any

from node_process import NodeProcess
from server_process import binary
from surroundings import PlatformTest
from waiting import eventually

Settings = dict[str, Any]

SERVER = {"server": True, "bootstrap": True, "bind_addr": "127.0.0.1", "data_dir": "data"}
AGENT = {"server": False, "bootstrap": False}
ID = "11111111-2222-3333-4444-555555555555"
ELSEWHERE = "192.0.2.20"
TAKEN = 2400
KEYS = {"cert_file": "gone.pem", "key_file": "gone.pem"}
RUNS = "agent running!"

# The settings, the files that exist, and what both commands must name. "" = it starts.
CASES: list[tuple[Settings, dict[str, str], str]] = [
    ({"pid_file": "data/pid", "audit": {"enabled": True}, "ports": {"etcd": 2379}}, {}, ""),
    ({"ports": {"serf_wan": TAKEN, "grpc": TAKEN}, "log_file": "f/log"}, {"f": ""}, ""),
    (AGENT | {"ports": {"server": TAKEN}}, {"data/raft/raft.db": ""}, ""),
    *(({"ports": {name: TAKEN}}, {}, f":{TAKEN}") for name in
      ("http", "https", "dns", "server", "serf_lan", "etcd", "zookeeper", "metrics")),
    *(({"ports": {name: 2379}, "addresses": {name: ELSEWHERE}}, {}, ELSEWHERE) for name in
      ("http", "dns", "etcd", "zookeeper", "metrics")),
    ({"bind_addr": ELSEWHERE}, {}, ELSEWHERE),
    ({"ports": {"etcd": 8300}, "addresses": {"etcd": "0.0.0.0"}}, {}, ":8300"),
    ({"addresses": {"http": "unix:///gone/http"}}, {}, "/gone/http"),
    *(({"ports": {port: 2379}, "tls": {name: KEYS}}, {}, "gone.pem") for port, name in
      (("https", "https"), ("etcd", "etcd"), ("zookeeper_tls", "zookeeper"),
       ("server", "internal_rpc"))),
    ({"tls": {"https": KEYS}}, {"gone.pem": "no certificate"}, "gone.pem"),
    ({"pid_file": "gone/pid"}, {}, "pid_file"),
    ({"audit": {"enabled": True}}, {"data/audit": ""}, "data/audit"),
    ({"join_token": "cut off"}, {}, "join token"),
    ({"retry_join": ["127.0.0.2:port"]}, {}, "127.0.0.2:port"),
    (AGENT | {"auto_encrypt": {"tls": True}}, {}, "ca_file"),
    ({}, {"data": ""}, "not a directory"),
    ({"node_id": ID}, {"data/node-id": ID.replace("1", "9")}, "belongs to node"),
    ({}, {"data/raft/raft.db": ""}, "state of a Consul server"),
    ({}, {"data/raft/copy": "it is a copy"}, "it is a copy"),
    *(({}, {f"data/{name}": "damaged"}, name) for name in ("node-id", "keyring", "seal.key")),
    (AGENT, {"data/agent/servers": "damaged"}, "agent/servers"),
]


class Validate(PlatformTest):
    def setUp(self) -> None:
        super().setUp()
        self.program = os.path.abspath(binary())
        self.enterContext(socket.create_server(("127.0.0.1", TAKEN)))

    def host(self, name: str, settings: Settings) -> pathlib.Path:
        self.file(f"{name}/conf/a.json", json.dumps(SERVER | settings))
        return pathlib.Path(self.scratch, name)

    def validate(self, host: pathlib.Path, *flags: str) -> tuple[int, str]:
        done = subprocess.run([self.program, "validate", *flags, "conf"], cwd=host, text=True,
                              capture_output=True, check=False)
        return done.returncode, done.stdout + done.stderr

    def start(self, host: pathlib.Path) -> NodeProcess:
        node = NodeProcess([self.program, "agent", "-config-dir", "conf"], host / "log", cwd=host)
        self.addCleanup(node.stop)
        eventually(lambda: node.poll() is not None or RUNS in node.output())
        return node

    def test_it_agrees_with_a_start_and_leaves_no_file(self) -> None:
        for number, (settings, files, cause) in enumerate(CASES):
            with self.subTest(settings=settings, files=files):
                host = self.host(str(number), settings)
                for name, text in files.items():
                    self.file(f"{number}/{name}", text)
                before = set(host.rglob("*"))
                code, said = self.validate(host, "-host")
                self.assertEqual(set(host.rglob("*")), before)
                node = self.start(host)
                started = 0 if RUNS in node.output() else node.exit_code()
                node.stop()
                self.assertEqual([code, started], [1 if cause else 0] * 2, said + node.output())
                self.assertIn(cause, said)
                self.assertIn(cause, node.output())

    def test_a_running_node_is_not_in_its_own_way(self) -> None:
        path = self.scratch / "http"
        settings = {"addresses": {"http": f"0.0.0.0 unix://{path}"}}
        host = self.host("running", settings)
        self.assertIn(RUNS, self.start(host).output())
        self.assertEqual(self.validate(host, "-host", "-quiet"), (0, ""))
        self.assertTrue(path.is_socket())
        self.assertEqual(self.validate(self.host("second", {}), "-host")[0], 1)
        for port in (TAKEN, 8300):
            self.host("running", {"ports": {"etcd": port}})
            code, said = self.validate(host, "-host", "-quiet")
            self.assertEqual((code, len(said.splitlines())), (1, 1), said)
            self.assertIn(f":{port}", said)

    def test_a_directory_without_configuration_is_named(self) -> None:
        self.file("wrong/agent.conf", "server = true")
        for flags, code in (((), 0), (("-host",), 1)):
            done = subprocess.run([binary(), "validate", *flags, self.scratch / "wrong"],
                                  capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, code)
            self.assertIn("no .hcl or .json file", done.stderr)

    def test_files_for_another_host_stay_valid(self) -> None:
        host = self.host("build", {"bind_addr": ELSEWHERE, "tls": {"https": KEYS},
                                   "etcd": {"advertise_url": f"http://{ELSEWHERE}:2379"}})
        code, said = self.validate(host)
        self.assertEqual(code, 0)
        for text in ("Configuration is valid!", f"{ELSEWHERE}:8300", "gone.pem", "advertise_url"):
            self.assertIn(text, said)
        self.assertEqual(self.validate(host, "-quiet"), (0, ""))
        self.assertNotIn("this host", self.validate(host, "-host=false")[1])

    def test_a_terminal_is_not_told_that_all_is_well_before_an_obstacle(self) -> None:
        host = self.host("screen", {"bind_addr": ELSEWHERE})
        screen, output = os.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, output)
        subprocess.run([self.program, "validate", "conf"], cwd=host, stdout=output,
                       stderr=subprocess.DEVNULL, check=True)
        self.assertIn(b"The syntax is valid, but", os.read(screen, 1000))


if __name__ == "__main__":
    unittest.main()
