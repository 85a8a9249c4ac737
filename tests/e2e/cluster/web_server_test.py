"""A real web server with an HTTP check: listed while it answers, not listed while it does not. A
blocking query wakes once for each change, in order, and for nothing else."""

import http.server
import os
import subprocess
import sys
import threading
import unittest

from server_process import ServerProcess, binary, free_port
from waiting import eventually, eventually_equal

# Wrappers in Perl, bash and Python may leave SIGCHLD ignored for the programs they start.
WRAPPER = [sys.executable, "-c", "import os, signal, sys\n"
           "signal.signal(signal.SIGCHLD, signal.SIG_IGN)\n"
           "os.execv(sys.argv[1], sys.argv[1:])"]


class WebServer:
    """Python's own web server on a fixed port, stopped and started at will."""

    def __init__(self):
        self.port = free_port()
        self.server = None

    def start(self):
        class Quiet(http.server.SimpleHTTPRequestHandler):
            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", self.port), Quiet)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def stop(self):
        self.server.shutdown()
        self.server.server_close()


class Watcher(threading.Thread):
    """Waits with blocking queries and records every answer that brings a new index."""

    def __init__(self, server):
        super().__init__(daemon=True)
        self.server = server
        self.seen = []  # (index, passing ports)
        first = server.get("/v1/health/service/web?passing")
        self.index = first.index()
        self.ending = False

    def run(self):
        while not self.ending:
            try:
                answer = self.server.get(
                    f"/v1/health/service/web?passing&index={self.index}&wait=60s")
            except OSError:
                return
            if answer.index() == self.index:
                continue  # The wait timed out.
            self.index = answer.index()
            self.seen.append((self.index, [e["Service"]["Port"] for e in answer.json()]))


class Health(unittest.TestCase):
    def test_a_web_server_comes_goes_and_comes_back(self):
        web = WebServer()
        web.start()
        with ServerProcess(config={"log_level": "info"}) as server:
            registered = server.put("/v1/agent/service/register", {
                "Name": "web", "Port": web.port,
                "Check": {"HTTP": f"http://127.0.0.1:{web.port}/", "Interval": "1s", "Timeout": "1m"},
            })
            self.assertEqual(registered.status, 200)

            def passing():
                return [e["Service"]["Port"] for e in
                        server.get("/v1/health/service/web?passing").json()]

            eventually_equal(passing, [web.port], server)
            watcher = Watcher(server)
            watcher.start()

            # Keys, sessions and other services must not wake it.
            for n in range(20):
                server.put(f"/v1/kv/noise/{n}", "x")
            server.put("/v1/session/create", {})
            server.put("/v1/agent/service/register", {"Name": "other", "Port": 1})
            self.assertEqual(watcher.seen, [])

            web.stop()
            eventually(lambda: len(watcher.seen) == 1, lambda: str(watcher.seen))
            web.start()
            eventually(lambda: len(watcher.seen) == 2, lambda: str(watcher.seen))
            server.put("/v1/agent/service/deregister/web")
            eventually(lambda: len(watcher.seen) == 3, lambda: str(watcher.seen))

            watcher.ending = True
            self.assertEqual([ports for _, ports in watcher.seen], [[], [web.port], []])
            indexes = [index for index, _ in watcher.seen]
            self.assertEqual(indexes, sorted(set(indexes)))
        web.stop()

    def test_what_fails_is_critical_also_below_a_wrapper_that_ignores_its_children(self):
        class Wrapped(ServerProcess):
            def command(self):
                return WRAPPER + super().command()

        with Wrapped(config={"enable_script_checks": True}) as server:
            for name in ("true", "false"):
                server.put("/v1/agent/check/register", {
                    "Name": name, "Interval": "1s", "Args": ["sh", "-c", f"echo ran; {name}"]})

            def status(name):
                check = server.get("/v1/agent/checks").json()[name]
                return check["Status"] if check["Output"] == "ran\n" else "not run yet"

            eventually_equal(lambda: status("true"), "passing", server)
            eventually_equal(lambda: status("false"), "warning", server)
            locked = subprocess.run(
                [*WRAPPER, binary(), "lock", "-child-exit-code", "a", "exit 3"],
                env={**os.environ, "CONSUL_HTTP_ADDR": server.address}, check=False)
            self.assertEqual(locked.returncode, 2)


if __name__ == "__main__":
    unittest.main()
