"""Root on an agent looks after that node without a token, and gains nothing else."""

import socket
import subprocess
import unittest

import guide_cluster
from guide_cluster import GuideCluster, User
from waiting import eventually, eventually_equal

SOCKET = "/var/lib/conclave/agent/host.sock"
IN_MAINTENANCE = {"_node_maintenance", "_service_maintenance:web", "_service_maintenance:db"}
# The method, the path, and the status on the host socket.
BEYOND_THE_NODE = (
    ("PUT", "kv/a", 403),
    ("GET", "acl/tokens", 403),
    ("GET", "operator/raft/configuration", 403),
    ("PUT", "agent/force-leave/other", 403),
    ("PUT", "agent/leave", 403),
    ("PUT", "agent/service/deregister/web", 403),
    ("PUT", "agent/service/maintenance/elsewhere?enable=true", 404),
)


class OwnHost(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = GuideCluster(self)
        self.root, self.server = self.cluster.agent, self.cluster.server
        self.web = self.cluster.application("web")
        self.web.cli("services", "register", "-name=web", "-port=80")

    def critical(self) -> set[str]:
        checks = self.server.request("GET", "/v1/health/state/critical").json()
        return {check["CheckID"] for check in checks}

    def maint(self, flag: str) -> None:
        for service in ("", "web", "db"):
            self.root.cli("maint", flag, f"-service={service}")

    def check_log_shows_a_reload(self) -> None:
        log = self.root.dir / "monitor.log"
        with log.open("w") as out, self.root.spawn("monitor", out=out) as monitor:
            try:
                eventually(lambda: self.root.cli("reload") and "[INFO]" in log.read_text(),
                           log.read_text)
            finally:
                monitor.kill()

    def test_root_needs_no_token_with_or_without_servers(self) -> None:
        token = self.cluster.application("db").token
        self.root.configure('service { name = "db" }\n'
                            f'acl {{ tokens {{ config_file_service_registration = "{token}" }} }}')
        self.check_log_shows_a_reload()
        self.assertIn("No problems found on this agent.", self.root.cli("doctor"))
        self.assertEqual(self.root.cli("maint"), "")
        self.maint("-enable")
        eventually_equal(self.critical, IN_MAINTENANCE, self.cluster)
        self.assertIn(f"Name:   {self.root.host}", self.root.cli("maint"))
        self.maint("-disable")
        eventually_equal(self.critical, set(), self.cluster)

        self.server.stop()
        self.maint("-enable")
        self.root.node.kill()
        self.root.node.wait()
        self.root.launch()
        eventually(lambda: self.root.run("maint")[1].count("Reason:") == 3, nodes=self.cluster)
        self.check_log_shows_a_reload()
        report = self.root.cli("doctor", code=2)
        self.assertIn("server", report)
        self.assertNotIn("lacks permission", report)
        self.server.start()
        eventually_equal(self.critical, IN_MAINTENANCE, self.cluster)

    def test_nothing_else_is_gained_or_lost(self) -> None:
        user = User(self.root, "guest")
        for words in (["maint", "-enable"], ["reload"], ["monitor"]):
            self.assertIn("403 (Permission denied", user.cli(*words, code=1))
            self.assertIn("403 (Permission denied", self.root.cli(*words, "-token=", code=1))
        self.assertEqual((self.root.data / "agent/host.sock").stat().st_mode & 0o777, 0o600)
        self.server.cli("services", "register", "-name=elsewhere", "-address=10.77.0.250")
        for method, path, status in BEYOND_THE_NODE:
            seen = subprocess.check_output(self.root.inside(
                "curl", "-so/dev/null", "-w%{http_code}", "--unix-socket", SOCKET, "-X", method,
                f"http://localhost/v1/{path}"))
            self.assertEqual(int(seen), status, path)
        self.assertIn("web", self.root.cli("catalog", "services"))
        self.root.cli("kv", "put", "web/a", "1", code=1)

        self.root.configure('service { name = "tokenless" }')
        self.root.cli("reload")
        eventually(lambda: "cannot update the catalog" in self.root.run("doctor")[1])

        self.root.configure(f'acl {{ tokens {{ default = "{self.cluster.admin_token}" }} }}')
        self.root.cli("reload")
        self.root.cli("kv", "put", "web/a", "1")
        self.assertNotIn("To check the whole cluster", self.root.run("doctor")[1])

        self.root.node.kill()
        self.root.node.wait()
        self.assertIn("127.0.0.1:8500 is not responding", self.root.cli("doctor", code=2))
        with self.root.visited():
            port = self.enterContext(socket.create_server(("127.0.0.1", 8500)))
        with self.root.spawn("reload"), port.accept()[0] as connection:
            request = connection.recv(4096).lower()
        self.assertIn(b"/v1/agent/reload", request)
        self.assertNotIn(b"token", request)


if __name__ == "__main__":
    guide_cluster.main()
