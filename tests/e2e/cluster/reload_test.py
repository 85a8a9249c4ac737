"""SIGHUP and `reload`: definitions come and go, statuses stay, a bad file changes nothing."""

import json
import os
import pathlib
import re
import select
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import unittest
import unittest.mock

from server_process import ServerProcess, free_port
from waiting import eventually, eventually_equal


class Reload(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="conclave-reload-"))
        self.addCleanup(shutil.rmtree, self.directory, ignore_errors=True)
        self.write("web.json", {"service": {"name": "web", "port": 80, "check": {"ttl": "10m"}}})
        self.server = ServerProcess(arguments=["-config-dir", str(self.directory)]).start()
        self.addCleanup(self.server.close)

    def write(self, name, content):
        (self.directory / name).write_text(json.dumps(content))

    def services(self):
        return sorted(self.server.get("/v1/agent/services").json())

    def test_definitions_come_and_go_and_statuses_stay(self):
        self.assertEqual(self.services(), ["web"])
        self.server.put("/v1/agent/check/pass/service:web")
        self.write("db.json", {"services": [{"name": "db"}, {"name": "cache"}]})
        self.server.signal(signal.SIGHUP)
        eventually_equal(self.services, ["cache", "db", "web"], must_answer=True)
        checks = self.server.get("/v1/agent/checks").json()
        self.assertEqual(checks["service:web"]["Status"], "passing")
        (self.directory / "db.json").unlink()
        done = self.server.run("reload")
        self.assertEqual((done.returncode, done.stdout), (0, "Configuration reload triggered\n"))
        eventually_equal(self.services, ["web"], must_answer=True)

    def test_headers_limits_and_writers_follow(self):
        self.assertNotIn("X-Shop", self.server.get("/v1/status/leader").headers)
        self.write("http.json", {
            "http_config": {"response_headers": {"X-Shop": "blue"},
                            "block_endpoints": ["/v1/catalog"]},
            "limits": {"http_max_conns_per_client": 10, "kv_max_value_size": 4}})
        self.assertEqual(self.server.run("reload").returncode, 0)
        eventually(lambda: self.server.get("/v1/status/leader").headers["X-Shop"] == "blue")
        self.assertEqual(self.server.get("/v1/catalog/nodes").status, 403)
        self.assertEqual(self.server.put("/v1/kv/a", "12345").status, 413)
        sockets = [socket.create_connection(("127.0.0.1", self.server.http_port), timeout=30)
                   for _ in range(11)]
        # Front threads admit connections in any order, so any of them may be the evicted one.
        evicted, _, _ = select.select(sockets, [], [], 30)
        self.assertEqual({one.recv(100) for one in evicted}, {b""})
        for one in sockets:
            one.close()
        # Invalid address ranges are refused before anything changes.
        self.write("http.json", {"http_config": {"allow_write_http_from": ["everybody"]}})

        def refused():
            done = self.server.run("reload")
            return done.returncode == 1 and "allow_write_http_from" in done.stderr
        eventually(refused)
        eventually(lambda: self.server.get("/v1/status/leader").headers["X-Shop"] == "blue")
        (self.directory / "http.json").unlink()
        eventually(lambda: self.server.run("reload").returncode == 0)
        eventually(lambda: self.server.get("/v1/status/leader").headers["X-Shop"] is None)

    def test_of_reloads_that_come_together_the_last_one_counts(self):
        threads = []
        for number in range(20):
            self.write("web.json", {"services": [{"name": f"web-{number}-{n}"} for n in range(50)]})
            threads.append(threading.Thread(target=self.server.put, args=("/v1/agent/reload",)))
            threads[-1].start()
        for thread in threads:
            thread.join()
        self.assertEqual(self.services(), sorted(f"web-19-{n}" for n in range(50)))

    def test_a_bad_file_is_refused_and_nothing_changes(self):
        (self.directory / "bad.json").write_text('{"servces": []}')
        done = self.server.run("reload")
        self.assertEqual(done.returncode, 1)
        self.assertIn("invalid config key servces", done.stderr)
        self.assertEqual(self.services(), ["web"])
        self.assertEqual(self.gauges(), {"invalid": "1", "restart_needed": "0"})
        (self.directory / "bad.json").unlink()
        self.assertEqual(self.server.run("reload").returncode, 0)
        self.assertEqual(self.gauges(), {"invalid": "0", "restart_needed": "0"})

    def gauges(self):
        return dict(re.findall(r"(?m)^conclave_config_(\w+) (\S+)$",
                               self.server.get("/metrics").text()))

    def restart_needed_for(self, config):
        self.write("more.json", config)
        done = self.server.run("reload")
        self.assertEqual(done.returncode, 0, done.stderr)
        keys = done.stderr.removeprefix("Warning: restart the agent to apply").replace(",", "")
        self.assertEqual(self.gauges()["restart_needed"], str(len(keys.split())))
        return keys.split()

    def test_what_needs_a_restart_is_named_until_it_is_applied_or_undone(self):
        etcd = {"ports": {"etcd": free_port()}}
        self.assertEqual(self.restart_needed_for({**etcd, "ui": True, "log_level": "debug"}),
                         ["ports.etcd", "ui_config.enabled"])
        self.assertEqual(self.restart_needed_for(etcd), ["ports.etcd"])
        self.server.stop()
        self.server.start()
        self.assertEqual(self.restart_needed_for(etcd), [])
        blocking = {**etcd, "http_config": {"block_endpoints": ["/v1/kv"]}}
        self.assertEqual(self.restart_needed_for(blocking), ["http_config.block_endpoints"])

    def test_https_opens_at_once_but_moves_and_closes_only_at_a_restart(self):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=a",
                        "-keyout", ".key", "-out", ".pem"], cwd=self.directory, check=True,
                       capture_output=True)
        files = {"cert_file": f"{self.directory}/.pem", "key_file": f"{self.directory}/.key"}
        opened = free_port()
        for port, keys in ((opened, []), (free_port(), ["ports.https"]), (-1, ["ports.https"]),
                           (opened, [])):
            config = {"ports": {"https": port}, "tls": {"https": files}}
            self.assertEqual(self.restart_needed_for(config), keys, port)

    def test_the_units_reload_by_signal_and_learn_the_outcome(self):
        def reload(pid):
            done = self.server.run("reload", f"-pid={pid}", "-http-addr=unix:///none")
            return done.returncode, done.stderr

        runtime = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(unittest.mock.patch.dict(os.environ, RUNTIME_DIRECTORY=runtime))
        self.server.stop()
        self.server.start()
        pid = self.server.process.pid
        self.write("more.json", {"servces": []})
        code, said = reload(pid)
        self.assertEqual(code, 78, said)
        self.assertIn("invalid config key servces", said)
        self.write("more.json", {"ui": True, "service": {"name": "db"}})
        self.assertEqual(reload(pid),
                         (0, "Warning: restart the agent to apply ui_config.enabled\n"))
        self.assertEqual(self.services(), ["db", "web"])
        self.assertEqual(reload(""), (2, 'Error reloading: -pid must be a process ID, not ""\n'))


if __name__ == "__main__":
    unittest.main()
