"""http_config, the limit of connections, UNIX sockets at a real server.

Oracle: Consul's documentation of http_config, limits and unix_sockets.
"""

import os
import pathlib
import re
import select
import shutil
import stat
import tempfile
import unittest

from http_client import Connection
from server_process import ServerProcess
from waiting import eventually

# Consul's default of limits.http_max_conns_per_client.
CONNECTIONS_MAX = 200


class Connections(unittest.TestCase):
    def setUp(self):
        self.server = ServerProcess().start()
        self.addCleanup(self.server.close)

    def ask(self, connection):
        self.assertEqual(connection.request("GET", "/v1/status/leader").status, 200)

    def test_200_of_one_address_are_served_and_the_next_replaces_the_longest_idle(self):
        *admitted, extra = (self.enterContext(Connection(self.server.address))
                            for _ in range(CONNECTIONS_MAX + 1))
        sockets = []
        for connection in admitted:
            sockets.append(connection.connect())
            self.ask(connection)
        self.assertEqual(select.select(sockets, [], [], 0)[0], [])

        self.ask(extra)
        self.assertEqual(sockets[0].recv(1), b"")
        self.ask(admitted[1])


class Options(unittest.TestCase):
    def serve(self, config, **kwargs):
        server = ServerProcess(config, **kwargs).start()
        self.addCleanup(server.close)
        return server

    def test_headers_blocked_endpoints_and_writers(self):
        server = self.serve({"http_config": {
            "response_headers": {"X-Shop": "blue", "Access-Control-Allow-Origin": "*"},
            "block_endpoints": ["/v1/catalog"],
            "allow_write_http_from": ["10.0.0.0/8"]}})
        for target in ("/v1/status/leader", "/v1/nothing", "/v1/catalog/nodes"):
            self.assertEqual(server.get(target).headers["X-Shop"], "blue", target)
        blocked = server.get("/v1/catalog/nodes")
        self.assertEqual((blocked.status, blocked.text()),
                         (403, "Endpoint is blocked by agent configuration"))
        refused = server.put("/v1/kv/a", "b")
        self.assertEqual((refused.status, refused.text()), (403, "Access is restricted"))
        self.assertEqual(server.get("/v1/kv/a").status, 404)

    def test_the_size_of_a_head_is_limited(self):
        server = self.serve({"http_config": {"max_header_bytes": 2048}})
        self.assertEqual(server.get("/v1/status/leader", headers={"X-Fill": "a" * 1000}).status,
                         200)
        self.assertEqual(server.get("/v1/status/leader", headers={"X-Fill": "a" * 4000}).status,
                         431)

    def test_cached_reads_are_answered_with_and_without_use_cache(self):
        for use_cache in (True, False):
            with ServerProcess({"http_config": {"use_cache": use_cache}}) as server:
                server.put("/v1/agent/service/register", {"Name": "web", "Port": 80})
                answer = server.get("/v1/health/service/web?cached")
                self.assertEqual((answer.status, len(answer.json())), (200, 1))

    def test_a_unix_socket_has_owner_group_and_mode_and_goes_with_the_server(self):
        directory = pathlib.Path(tempfile.mkdtemp(prefix="conclave-sock-"))
        self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        path = directory / "http.sock"
        config = {"addresses": {"http": f"unix://{path} 127.0.0.1"},
                  "unix_sockets": {"user": str(os.getuid()), "group": str(os.getgid()),
                                   "mode": "0660"}}
        with ServerProcess(config) as server:
            found = path.stat()
            self.assertTrue(stat.S_ISSOCK(found.st_mode))
            self.assertEqual(stat.S_IMODE(found.st_mode), 0o660)
            self.assertEqual((found.st_uid, found.st_gid), (os.getuid(), os.getgid()))
            done = server.run("kv", "put", "a", "b",
                              environment={"CONSUL_HTTP_ADDR": f"unix://{path}"})
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertFalse(path.exists())


class Words(unittest.TestCase):
    """What scripts look for in the output."""

    def test_banner_and_log_lines(self):
        server = ServerProcess({"ae_interval": "1m"}).start()
        self.addCleanup(server.close)
        eventually(lambda: "Synced node info" in server.log())
        log = server.log()
        lines = ("==> Starting Consul agent...", "==> Consul agent running!",
                 "==> Log data will now stream in as it occurs:")
        for line in lines:
            self.assertIn(line + "\n", log)
        for name in ("Version", "Node ID", "Node name", "Datacenter", "Server", "Client Addr",
                     "Cluster Addr"):
            self.assertRegex(log, rf"(?m)^ +{name}: ")
        for words in ("New leader elected", "cluster leadership acquired", "Synced node info"):
            self.assertIn(words, log)
        stamp = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}(Z|[+-]\d{4})"
        self.assertRegex(log, rf"(?m)^{stamp} \[INFO\]  agent: ")
        self.assertTrue(re.search(r"\[WARN\]  agent: \S+: ae_interval has no effect: ", log), log)


if __name__ == "__main__":
    unittest.main()
