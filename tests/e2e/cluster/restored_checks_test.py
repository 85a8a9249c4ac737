"""Checks at the start of an agent: those of its files, and those from before a restart."""

import http.server
import socket
import threading
import unittest

from server_process import ServerProcess
from waiting import eventually


class Service(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


def statuses(server, path):
    checks = server.get(path).json()
    checks = checks.values() if isinstance(checks, dict) else checks
    return {one["CheckID"]: one["Status"] for one in checks if one["CheckID"] != "serfHealth"}


class RestoredChecks(unittest.TestCase):
    def setUp(self):
        service = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Service)
        threading.Thread(target=service.serve_forever, daemon=True).start()
        self.addCleanup(service.server_close)
        self.addCleanup(service.shutdown)
        self.port = service.server_port

    def test_a_file_may_omit_the_host_and_name_an_unknown_status(self):
        checks = [{"name": "tcp", "tcp": f":{self.port}", "interval": "1s"},
                  {"name": "http", "http": f"http://:{self.port}/", "interval": "1s"},
                  {"name": "ttl", "ttl": "1h", "status": "failing"}]
        web = {"name": "web", "check": {"ttl": "1h", "status": "failing"}}
        with ServerProcess({"checks": checks, "services": [web]}) as server:
            expected = {"tcp": "passing", "http": "passing", "ttl": "critical",
                        "service:web": "critical"}
            eventually(lambda: statuses(server, "/v1/agent/checks") == expected, "not passing")
            self.assertIn('check "ttl": status "failing" is not', server.log())

    def test_only_a_service_that_answers_is_passing_after_a_restart(self):
        with ServerProcess() as server, socket.socket() as closed, \
                socket.create_server(("127.0.0.1", 0)) as silent:
            closed.bind(("127.0.0.1", 0))
            ports = {"alive": self.port, "dead": closed.getsockname()[1],
                     "hung": silent.getsockname()[1]}
            # With this interval, only the probe after the restart can change a status.
            for name, port in ports.items():
                server.put("/v1/agent/check/register",
                           {"Name": name, "HTTP": f"http://127.0.0.1:{port}/", "Status": "passing",
                            "Interval": "100000h", "Timeout": "1h"})
            catalog = f"/v1/health/node/{server.node}"
            self.assertEqual(statuses(server, catalog), dict.fromkeys(ports, "passing"))
            server.stop()
            server.start()
            self.assertEqual(statuses(server, "/v1/agent/checks")["hung"], "critical")
            expected = {"alive": "passing", "dead": "critical", "hung": "critical"}
            eventually(lambda: statuses(server, catalog) == expected, "they are not probed")


if __name__ == "__main__":
    unittest.main()
