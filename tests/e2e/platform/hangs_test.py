"""Nothing outside can hang a server: while it hangs, writes go on and SIGTERM ends the process.
The cases mostly wait for timeouts, so several run at once."""

import concurrent.futures
import contextlib
import os
import pathlib
import socket
import subprocess
import unittest

from server_process import ServerProcess, compiler
from surroundings import PlatformTest
from waiting import eventually

CASES_AT_ONCE = 3
TOO_LONG = "Shutdown took too long"


def build_library(folder):
    library = folder / "calls.so"
    subprocess.run([compiler(), "-std=c++20", "-shared", "-fPIC", "-fno-threadsafe-statics",
                    "-o", library, pathlib.Path(__file__).with_name("hung_calls.cc")], check=True)
    return library


class Server(ServerProcess):
    """A server with hung_calls.cc. Its calls for `mount` hang between hang() and recover()."""

    def __init__(self, library):
        super().__init__()
        self.home = self.log_path.parent
        self.mount, self.marker = self.home / "hung", self.home / "marker"
        self.mount.mkdir()
        self.environment = [f"LD_PRELOAD={library}", f"HUNG_WHILE={self.marker}"]

    def command(self):
        return ["env", *self.environment, *super().command()]

    def hang(self):
        self.marker.touch()

    def recover(self):
        self.marker.unlink()

    def hung_calls(self, name):
        return self.marker.read_text().count(str(name))


class Hangs(PlatformTest):
    def unread_socket(self, path):
        """Binds a datagram socket, and fills its queue."""
        self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)).bind(str(path))
        with contextlib.suppress(BlockingIOError):
            while True:
                with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender:
                    sender.sendto(b"x", socket.MSG_DONTWAIT, str(path))

    def assert_writes(self, server):
        self.assertEqual(server.put("/v1/kv/a", "b").text(), "true")

    def assert_carries_on(self, server):
        """It writes, and stops without its deadline."""
        self.assert_writes(server)
        self.assertEqual(server.stop(), 1)
        self.assertIn("shutdown complete", server.log())
        self.assertNotIn(TOO_LONG, server.log())

    def data_directory(self, server):
        server.data_dir = str(server.mount)
        server.config = {"performance": {"leave_drain_time": "0s"}}
        self.assert_writes(server.start())
        server.hang()
        server.process.may_hang = True
        self.assertEqual(server.stop(), 1)
        self.assertIn(f"{TOO_LONG}: exiting now, still waiting for the ", server.log())
        server.recover()
        self.assertEqual(server.start().get("/v1/kv/a?raw").text(), "b")

    def enforced_audit_file(self, server):
        server.config = {"audit": {"enabled": True, "sink": {"file": {
            "path": f"{server.mount}/audit.json", "delivery_guarantee": "enforced"}}}}
        session = server.start().put("/v1/session/create", {"TTL": "10m"}).json()["ID"]
        server.hang()
        self.assert_writes(server)  # It is applied before its line hangs.
        refused = server.put("/v1/kv/a", "c")
        self.assertEqual(refused.status, 503)
        self.assertIn("a write has not returned for 10s", refused.text())
        self.assertEqual(server.put(f"/v1/session/renew/{session}").status, 200)
        self.assertEqual(server.stop(), 1)
        self.assertIn('the audit log "file" does not answer', server.log())
        self.assertNotIn(TOO_LONG, server.log())

    def backup_directory(self, server):
        def schedule(destination):
            """Returns the error of the first snapshot, or "" if it succeeded."""
            done = server.run("backup", "schedule", "-to", str(destination), timeout=120)
            return done.stderr + done.stdout if done.returncode else ""
        self.assertEqual(schedule(server.start().mount), "")
        server.hang()
        self.assert_writes(server)
        eventually(lambda: server.hung_calls(server.mount))
        self.assertEqual(schedule(server.home / "good"), "")
        complaint = f"the storage at {server.mount} does not answer"
        self.assertIn("The schedule stays as it was", schedule(server.mount))
        server.run("backup", "stop").check_returncode()
        self.assertIn(complaint, schedule(server.mount))
        eventually(lambda: complaint in " ".join(server.run("doctor").stdout.split()))
        self.assert_carries_on(server)
        self.assert_writes(server.start())
        server.recover()
        eventually(lambda: server.get("/v1/operator/backup").json()["Last"], deadline_s=120)

    def resolver(self, server):
        def check(name, host):
            server.put("/v1/agent/check/register",
                       {"Name": name, "TCP": f"{host}:{server.http_port}", "Interval": "1s"})
        server.config = {"retry_join": ["provider.hung"],
                         "telemetry": {"statsd_address": "statsd.hung:8125"}}
        server.hang()
        server.start()
        for number in range(10):
            check(f"hung-{number}", "database.hung")
        eventually(lambda: server.hung_calls("statsd.hung") and server.hung_calls("database.hung"))
        check("good", "localhost")
        eventually(lambda: server.get("/v1/agent/checks").json()["good"]["Status"] == "passing")
        self.assertLessEqual(server.hung_calls("database.hung"), 2)
        self.assert_carries_on(server)

    def certificates_and_configuration(self, server):
        self.certificates("server")
        for name, target in (("", "cert.pem"), ("-key", "key.pem")):
            (self.scratch / f"dc1-server-consul-0{name}.pem").rename(server.mount / target)
        (server.mount / "config").mkdir()
        server.config = {"tls": {"https": {"cert_file": f"{server.mount}/cert.pem",
                                           "key_file": f"{server.mount}/key.pem"}}}
        server.arguments = ["-auto-reload-config", f"-config-dir={server.mount}/config"]
        server.start().hang()
        eventually(lambda: server.hung_calls("cert.pem") and server.hung_calls("config"))
        self.assertEqual(server.get("/v1/agent/services").status, 200)
        self.assert_carries_on(server)

    def standard_output_and_error(self, server):
        reader, writer = os.pipe()
        self.addCleanup(os.close, reader)
        self.addCleanup(os.close, writer)
        os.set_blocking(writer, False)
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(writer, b"x" * 4096)
        os.set_blocking(writer, True)
        server.config = {"log_file": str(server.log_path)}
        server.start(wait=False, stdout=writer, stderr=writer)
        server.wait_for_leader()
        self.assert_carries_on(server)

    def log_file_syslog_and_systemd(self, server):
        self.unread_socket(server.home / "notify")
        server.environment.append(f"NOTIFY_SOCKET={server.home}/notify")
        server.config = {"enable_syslog": True, "log_file": f"{server.mount}/log"}
        server.hang()
        server.start()
        eventually(lambda: server.hung_calls(server.mount))
        self.assert_carries_on(server)

    def test_writes_go_on_and_sigterm_ends_the_process(self):
        library = build_library(self.scratch)
        for name in ("null", "urandom"):
            self.mount("--bind", f"/dev/{name}", self.file(f"dev/{name}", ""))
        self.unread_socket(self.scratch / "dev/log")
        self.mount("--rbind", self.scratch / "dev", "/dev")

        def run(case):
            with contextlib.closing(Server(library)) as server:
                case(server)
        cases = (self.data_directory, self.resolver, self.enforced_audit_file,
                 self.backup_directory, self.certificates_and_configuration,
                 self.standard_output_and_error, self.log_file_syslog_and_systemd)
        with concurrent.futures.ThreadPoolExecutor(CASES_AT_ONCE) as pool:
            for case, outcome in [(case, pool.submit(run, case)) for case in cases]:
                with self.subTest(case.__name__):
                    outcome.result()


if __name__ == "__main__":
    unittest.main()
