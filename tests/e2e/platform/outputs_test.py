"""The settings of the usual Ansible and Puppet roles: log file, syslog, statsd, automatic reloads,
the agent's certificate in checks, and the time to drain."""

import json
import re
import signal
import socket
import ssl
import subprocess
import unittest

from surroundings import PlatformTest
from waiting import DEADLINE_S, eventually


class Outputs(PlatformTest):
    def receiver(self, family, address):
        receiver = self.enterContext(socket.socket(family, socket.SOCK_DGRAM))
        receiver.settimeout(DEADLINE_S)
        receiver.bind(address)
        return receiver

    def receive(self, receiver, pattern):
        """Returns the first match in a datagram."""
        while True:
            datagram = receiver.recv(65536).decode()
            self.assertLessEqual(len(datagram), 1400)
            if found := re.search(pattern, datagram, re.MULTILINE):
                return found

    def test_the_log_file_has_every_line_across_rotations(self):
        server = self.server({"log_file": f"{self.scratch}/logs/", "log_rotate_bytes": 200})
        server.stop()
        files = sorted((self.scratch / "logs").iterdir())
        self.assertGreater(len(files), 2)
        self.assertEqual(files[-1].name, "consul.log")
        logged = re.findall(r"(?m)^\d{4}-.*\n", server.log())
        self.assertEqual("".join(one.read_text() for one in files), "".join(logged))

    def test_unusable_settings_do_not_stop_the_agent(self):
        server = self.server({"log_file": self.file("file", "") + "/log", "enable_syslog": False,
                              "log_rotate_duration": "1 day",
                              "telemetry": {"statsd_address": "8125"}})
        eventually(lambda: "statsd_address is ignored: it must be host:port" in server.log())
        self.assertIn("log_rotate_duration is ignored", server.log())
        self.assertEqual(server.log().count("[ERROR] agent: log_file: "), 1)
        (self.scratch / "file").unlink()
        server.stop()
        self.assertIn("shutdown complete", (self.scratch / "file/log").read_text())

    def test_syslog_gets_facility_and_priority(self):
        devices = self.scratch / "dev"
        for name in ("null", "urandom"):
            self.mount("--bind", f"/dev/{name}", self.file(f"dev/{name}", ""))
        receiver = self.receiver(socket.AF_UNIX, str(devices / "log"))
        self.mount("--rbind", devices, "/dev")
        server = self.server({"enable_syslog": True, "syslog_facility": "local3"}, wait=False)
        found = self.receive(receiver, r"^<(\d+)>.* consul\[(\d+)\]: .*\[INFO\]  agent: Starting")
        self.assertEqual((int(found[1]), int(found[2])), (19 * 8 + 5, server.process.pid))
        receiver.close()

    def test_statsd_and_dogstatsd_get_metrics(self):
        plain = self.receiver(socket.AF_INET, ("127.0.0.1", 0))
        dog = self.receiver(socket.AF_INET, ("127.0.0.1", 0))
        server = self.server({"telemetry": {
            "statsd_address": f"localhost:{plain.getsockname()[1]}", "disable_hostname": True,
            "dogstatsd_addr": f":{dog.getsockname()[1]}", "dogstatsd_tags": ["env:test"]}})
        server.put("/v1/kv/a", "b")
        self.receive(plain, r"^consul\.kvs\.apply\S*:[\d.]+\|ms$")
        self.receive(dog, r"^consul\.version:1\.0+\|g\|#env:test,version:[\d.]+,pre_release$")

    def test_changed_files_are_reloaded_and_a_mistake_changes_nothing(self):
        def define(name):
            self.file(f"{name}/web.json", json.dumps({"service": {"name": name}}))
            (self.scratch / "next").symlink_to(name)
            (self.scratch / "next").replace(self.scratch / "current")  # As Kubernetes does.

        def services():
            return list(server.get("/v1/agent/services").json())
        define("one")
        (self.scratch / "config").mkdir()
        (self.scratch / "config/web.json").symlink_to("../current/web.json")
        server = self.server(None, ["-auto-reload-config", f"-config-dir={self.scratch}/config"])
        define("two")
        eventually(lambda: services() == ["two"])
        self.file("config/broken.hcl", "service {")
        eventually(lambda: "Failed to reload" in server.log())
        self.assertEqual(services(), ["two"])
        self.file("config/broken.hcl", 'service { name = "three" }')
        eventually(lambda: sorted(services()) == ["three", "two"])
        eventually(lambda: server.log().count("auto-reload config triggered") >= 3)
        self.assertEqual(server.log().count("auto-reload config triggered"), 3)

    def test_checks_use_the_agents_certificate_and_server_name(self):
        self.certificates("server")
        files = {"ca_file": "consul-agent-ca.pem", "cert_file": "dc1-server-consul-0.pem",
                 "key_file": "dc1-server-consul-0-key.pem"}
        files = {key: str(self.scratch / name) for key, name in files.items()}
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=files["ca_file"])
        tls.verify_mode = ssl.CERT_REQUIRED
        tls.load_cert_chain(files["cert_file"], files["key_file"])
        url = f"https://127.0.0.1:{self.serve(lambda _: (200, 'well'), tls)}/"
        server = self.server({"tls": {"defaults": files},
                              "check": {"name": "c", "http": url, "interval": "1s"}})
        for more, output in (({}, "unknown authority"),
                             ({"enable_agent_tls_for_checks": True}, "not test-node"),
                             ({"server_name": "server.dc1.consul"}, "200 OK")):
            server.config.update(more)
            server.command()  # Rewrites the file.
            self.assertEqual(server.put("/v1/agent/reload").status, 200)
            eventually(lambda text=output: text in server.get("/v1/agent/checks").text())

    def test_a_request_may_finish_within_leave_drain_time(self):
        server = self.server({"performance": {"leave_drain_time": "2m"}})
        with socket.create_connection(("127.0.0.1", server.http_port)) as client:
            client.sendall(b"PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n"
                           b"Expect: 100-continue\r\n\r\n")
            self.assertIn(b" 100 ", client.recv(4096))
            server.signal(signal.SIGTERM)
            with self.assertRaises(subprocess.TimeoutExpired):
                server.process.wait(4)  # Longer than the default.
            client.sendall(b"b")
            self.assertIn(b" 200 ", client.recv(4096))
        server.wait()


if __name__ == "__main__":
    unittest.main()
