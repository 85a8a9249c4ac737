"""`conclave run` against a server."""

import os
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest

from closed_server import ClosedServer
from http_client import request
from node_process import SANITIZER_WORDS
from server_process import ServerProcess, binary, free_port
from waiting import DEADLINE_S, eventually

# Serves the files of its folder, so /ready succeeds while that file exists. It leaves a file for
# each signal, and exits with 7 on SIGTERM. While `flaky` exists, two of three requests fail.
APPLICATION = """
import http.server, os, signal, sys
def note(number, _):
    open(signal.Signals(number).name, "w").close()
    if number == signal.SIGTERM and not os.path.exists("stubborn"):
        os._exit(7)
signal.signal(signal.SIGTERM, note)
signal.signal(signal.SIGHUP, note)
class Handler(http.server.SimpleHTTPRequestHandler):
    log_message = lambda *_: None
    def do_GET(self):
        if os.path.exists("flaky"):
            with open("flaky", "ab", buffering=0) as count:
                count.write(b"x")
                if count.tell() % 3:
                    return self.send_error(500)
        super().do_GET()
server = http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler)
open("started", "w").close()
server.serve_forever()
"""


class Wrapped:
    """The application under `conclave run`."""

    def __init__(self, test, address, flags, ready, port):
        # The application outlives the killed wrapper for a moment, and writes a file as it ends.
        self.folder = pathlib.Path(
            test.enterContext(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        self.port = port or free_port()
        if ready:
            self.create("ready")
        with open(self.folder / "log", "w") as log:
            self.process = subprocess.Popen(
                [binary(), "run", "-service", test.service, "-port", str(self.port),
                 "-check-http=/ready", "-check-interval=100ms", "-ttl=1h", "-drain=1h", *flags,
                 "--", sys.executable, "-c", APPLICATION, str(self.port)],
                cwd=self.folder, stderr=log, env={**os.environ, "CONSUL_HTTP_ADDR": address})
        test.addCleanup(lambda: test.assertFalse(any(map(self.said, SANITIZER_WORDS))))
        test.addCleanup(self.process.wait)
        test.addCleanup(self.process.kill)
        eventually(lambda: self.has("started"))

    def create(self, name):
        (self.folder / name).touch()

    def has(self, name):
        return (self.folder / name).exists()

    def said(self, words):
        return words in (self.folder / "log").read_text()

    def serves(self):
        return request(f"127.0.0.1:{self.port}", "GET", "/started").status == 200

    def signal_until(self, holds, number=signal.SIGTERM):
        """Repeats the signal, because the wrapper takes two in quick succession for one."""
        eventually(lambda: holds() or self.process.send_signal(number))

    def exit_code(self):
        return self.process.wait(DEADLINE_S)


class Run(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = ServerProcess().start()
        cls.addClassCleanup(cls.server.close)

    def setUp(self):
        self.service = self.id().rpartition(".")[2].replace("_", "-")[5:45].strip("-")

    def start(self, *flags, ready=True, port=None, address=None):
        return Wrapped(self, address or self.server.address, flags, ready, port)

    def instances(self):
        return self.server.get(f"/v1/health/service/{self.service}").json()

    def states(self):
        """The port of each instance, with the statuses of its checks."""
        return [(one["Service"]["Port"],
                 *sorted("maintenance" if check["Type"] == "maintenance" else check["Status"]
                         for check in one["Checks"] if check["ServiceID"]))
                for one in self.instances()]

    def await_state(self, app, *statuses):
        eventually(lambda: self.states() == [(app.port, *statuses)])

    def test_an_instance_follows_its_check_and_drains_before_it_stops(self):
        app = self.start("-tag=v2", "-meta=team=a", "-zone=z1", "-weight=5", ready=False)
        self.await_state(app, "critical")
        service = self.instances()[0]["Service"]
        self.assertEqual(
            [service[name] for name in ("ID", "Tags", "Meta", "Weights")],
            [f"{self.service}-{socket.gethostname()}-{app.port}", ["v2"], {"team": "a"},
             {"Passing": 5, "Warning": 1}])
        self.assertEqual(service["Locality"]["Zone"], "z1")
        app.create("ready")
        self.await_state(app, "passing")
        (app.folder / "ready").unlink()
        self.await_state(app, "critical")
        # The next heartbeat gets a 404.
        self.server.put(f"/v1/agent/service/deregister/{service['ID']}")
        app.create("ready")
        self.await_state(app, "passing")
        app.process.send_signal(signal.SIGHUP)
        eventually(lambda: app.has("SIGHUP"))

        app.process.terminate()
        eventually(lambda: app.said("Draining"))
        self.assertEqual(self.states(), [(app.port, "maintenance", "passing")])
        self.assertTrue(app.serves())
        app.create("stubborn")
        app.signal_until(lambda: app.has("SIGTERM"))
        self.assertEqual(len(self.instances()), 1)
        app.signal_until(lambda: not self.instances())
        self.assertEqual(app.exit_code(), 128 + signal.SIGKILL)

    def test_a_killed_wrapper_leaves_no_process_status_or_maintenance_to_its_successor(self):
        old = self.start()
        self.await_state(old, "passing")
        old.process.terminate()
        self.await_state(old, "maintenance", "passing")
        old.process.kill()
        eventually(lambda: old.has("SIGTERM"))
        new = self.start("-drain=100ms", ready=False, port=old.port)
        self.await_state(new, "critical")
        new.create("ready")
        self.await_state(new, "passing")
        new.process.terminate()
        self.assertEqual((new.exit_code(), self.instances()), (7, []))

    def test_two_failed_checks_in_a_row_change_nothing(self) -> None:
        app = self.start("-check-timeout=5m")
        self.await_state(app, "passing")
        app.create("flaky")
        eventually(lambda: (app.folder / "flaky").stat().st_size > 6)
        self.assertEqual((app.said("is critical"), self.states()), (False, [(app.port, "passing")]))

    def test_status_changes_are_counted_for_each_service(self) -> None:
        self.await_state(self.start(), "passing")
        eventually(lambda: f'{{check="conclave run {self.service}"}}'
                   in self.server.get("/metrics").text())

    def test_the_stop_signal_begins_a_drain(self) -> None:
        app = self.start("-stop-signal=QUIT")
        self.await_state(app, "passing")
        app.process.send_signal(signal.SIGQUIT)
        self.await_state(app, "maintenance", "passing")
        self.assertTrue(app.serves())

    def test_an_operators_maintenance_outlasts_a_new_token_and_a_restart(self) -> None:
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "token")
        flags = ("-id=kept", "-drain=0", "-address=127.0.0.1", f"-token-file={file}")
        for is_agentless in (False, True):
            self.server = self.enterContext(ClosedServer({"agentless": {"services": is_agentless}}))
            file.write_text(self.server.token(
                'service_prefix "" { policy = "write" } node_prefix "" { policy = "read" }'))
            old = self.start(*flags)
            self.await_state(old, "passing")
            self.server.put("/v1/agent/service/maintenance/kept?enable=true&reason=disk")
            self.server.rotate(file)
            (old.folder / "ready").unlink()
            self.await_state(old, "critical", "maintenance")
            old.create("ready")
            self.await_state(old, "maintenance", "passing")
            old.process.terminate()
            self.assertEqual(old.exit_code(), 7)
            self.await_state(old, "critical", "maintenance")
            new = self.start(*flags)
            self.await_state(new, "maintenance", "passing")
            self.server.put("/v1/agent/service/maintenance/kept?enable=false")
            self.await_state(new, "passing")
            self.server.rotate(file)
            new.process.terminate()
            eventually(lambda: not self.instances())

    def test_old_wrappers_leave_their_successor_alone(self):
        draining = self.start("-id=shared")
        self.await_state(draining, "passing")
        draining.process.terminate()
        eventually(lambda: draining.said("Draining"))
        running = self.start("-id=shared", "-ttl=3s", "-drain=0")
        self.await_state(running, "passing")
        newest = self.start("-id=shared")
        self.await_state(newest, "passing")
        eventually(lambda: running.said("taken over"))
        running.process.terminate()
        draining.signal_until(lambda: draining.has("SIGTERM"))
        self.assertEqual(running.exit_code(), 7)
        draining.exit_code()
        self.assertEqual(self.states(), [(newest.port, "passing")])

    def test_a_replaced_wrapper_returns_unless_its_id_has_moved(self):
        old = self.start("-id=primary", "-ttl=3s", "-address=127.0.0.1")
        for address, words in (("127.0.0.1", "taken over"), ("127.0.0.2", "has moved")):
            self.await_state(old, "passing")
            new = self.start("-id=primary", "-drain=0", f"-address={address}")
            eventually(lambda words=words: old.said(words))
            new.process.terminate()
            new.exit_code()
        eventually(lambda: self.states() == [])
        time.sleep(3)  # Three heartbeats.
        self.assertEqual(self.states(), [])

    def test_a_process_that_exits_is_deregistered_and_gives_its_exit_code(self):
        flags = ("run", "-service", self.service, "-drain=1h")
        wrapper = subprocess.Popen(
            [binary(), *flags, "--", "sh", "-c", "read code; exit $code"], stdin=subprocess.PIPE,
            stderr=subprocess.DEVNULL, env={**os.environ, "CONSUL_HTTP_ADDR": self.server.address})
        self.addCleanup(wrapper.kill)
        eventually(lambda: self.states() == [(0, "passing")])
        wrapper.communicate(b"3\n", DEADLINE_S)
        self.assertEqual((wrapper.returncode, self.instances()), (3, []))
        self.assertEqual(self.server.run(*flags, "--", "/no/such/program").returncode, 127)
        refused = self.server.run(*flags, "-port=x", "--", "echo", "started")
        self.assertEqual((refused.returncode, refused.stdout), (125, ""))
        self.assertIn("-port", refused.stderr)
        self.assertEqual(self.instances(), [])

    def test_an_outage_neither_stops_the_process_nor_keeps_it_from_stopping(self):
        server = ServerProcess()
        self.addCleanup(server.close)
        app = self.start("-ttl=3s", "-drain=0", "-catalog-timeout=200ms", address=server.address)
        eventually(lambda: app.said("connection refused"))
        server.start()
        eventually(lambda: server.get(f"/v1/health/service/{self.service}?passing").json())
        server.signal(signal.SIGSTOP)
        self.addCleanup(server.signal, signal.SIGCONT)
        self.assertTrue(app.serves())
        app.process.terminate()
        self.assertEqual(app.exit_code(), 7)
        self.assertTrue(app.said("did not show the maintenance") and app.said("not confirmed"))


if __name__ == "__main__":
    unittest.main()
