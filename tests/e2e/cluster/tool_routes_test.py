"""The routes that dashboards, inventory tools and proxies poll, through an agent and with ACLs."""

import pathlib
import subprocess
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from closed_server import ClosedServer
from cluster import Cluster
from waiting import eventually

EMPTY_LISTS = ("/v1/health/connect/web", "/v1/catalog/connect/web", "/v1/health/ingress/web",
               "/v1/catalog/gateway-services/web", "/v1/config/service-defaults",
               "/v1/connect/intentions", "/v1/peerings", "/v1/exported-services")
LEAF = "/v1/agent/connect/ca/leaf/"


def register(server, node, service, status="passing"):
    checks = [{"CheckID": "disk", "Name": "disk", "Status": "passing"},
              {"CheckID": service, "Name": service, "ServiceID": service, "Status": status}]
    answer = server.put("/v1/catalog/register", {
        "Node": node, "Address": "127.0.0.9", "Checks": checks,
        "Service": {"ID": service, "Service": service}})
    assert answer.status == 200, answer.text()


def outline(node):
    return (node["Node"], [service["ID"] for service in node["Services"]],
            [check["CheckID"] for check in node["Checks"]])


class ThroughAnAgent(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cluster = cls.enterClassContext(Cluster(1))
        cls.server = cluster.members[0]
        cls.agent = cluster.add_agent("agent").start().wait_until_listed()
        register(cls.server, "a", "web")

    def test_mesh_lists_are_empty_although_the_service_exists(self):
        for path in EMPTY_LISTS:
            answer = self.agent.get(path)
            self.assertEqual((answer.status, answer.json(), answer.index()), (200, [], 1), path)

    def test_a_watcher_waits_instead_of_spinning(self):
        def waited(path):
            began = time.monotonic()
            self.assertEqual(self.agent.get(path + "?index=1&wait=500ms").status, 200, path)
            return time.monotonic() - began
        with ThreadPoolExecutor(10) as pool:
            self.assertGreater(min(pool.map(waited, (*EMPTY_LISTS, LEAF + "web"))), 0.45)

    def test_config_entries_are_neither_found_nor_written(self):
        missing = self.agent.get("/v1/config/service-defaults/web")
        self.assertEqual((missing.status, missing.text()),
                         (404, 'Config entry not found for "service-defaults" / "web"'))
        entry = {"Kind": "service-defaults", "Name": "web"}
        self.assertEqual(self.agent.put("/v1/config", entry).status, 501)
        self.assertEqual(self.agent.delete("/v1/config/service-defaults/web").status, 405)
        self.assertEqual(self.agent.request("POST", "/v1/connect/intentions", {}).status, 405)

    def test_a_missing_name_is_refused(self):
        for path in ("/v1/config/", "/v1/health/connect/", "/v1/internal/ui/node/", LEAF):
            self.assertEqual(self.agent.get(path).status, 400, path)
        self.assertEqual(self.agent.get("/v1/internal/ui/node/none").status, 404)

    def test_a_check_wakes_the_watchers_of_its_node_and_of_the_list(self):
        register(self.server, "b", "db")
        eventually(lambda: self.server.parked_queries() == 0)
        paths = ("/v1/internal/ui/node/b?", "/v1/internal/ui/nodes?filter=Node+==+b&")
        with ThreadPoolExecutor(2) as pool:
            watchers = [pool.submit(self.agent.get, f"{path}index={self.agent.get(path).index()}")
                        for path in paths]
            eventually(lambda: self.server.parked_queries() == 2)
            register(self.server, "b", "db", "critical")
            node, nodes = (watcher.result().json() for watcher in watchers)
        self.assertEqual([check["Status"] for check in node["Checks"]], ["critical", "passing"])
        self.assertEqual(nodes, [node])


class WithAccessControl(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(ClosedServer())

    def test_nodes_show_only_what_the_token_may_read(self):
        for node, service in (("a", "web"), ("a", "vault"), ("b", "web")):
            register(self.server, node, service)
        token = self.server.token('node "a" { policy = "read" } service "web" { policy = "read" }')
        # The manager's responses are cached first, and must not be served to the other token.
        self.assertEqual(len(self.server.get("/v1/internal/ui/nodes").json()), 3)
        self.assertEqual(outline(self.server.get("/v1/internal/ui/node/a").json()),
                         ("a", ["vault", "web"], ["disk", "vault", "web"]))
        visible = ("a", ["web"], ["disk", "web"])
        nodes = self.server.get("/v1/internal/ui/nodes", token=token)
        self.assertEqual([outline(node) for node in nodes.json()], [visible])
        self.assertEqual(nodes.headers["X-Consul-Results-Filtered-By-ACLs"], "true")
        node = self.server.get("/v1/internal/ui/node/a", token=token)
        self.assertEqual(outline(node.json()), visible)
        self.assertEqual(self.server.get("/v1/internal/ui/node/b", token=token).status, 404)
        probe = "/v1/internal/ui/nodes?filter=Services.Service+==+vault"
        self.assertEqual(len(self.server.get(probe).json()), 1)
        self.assertEqual(self.server.get(probe, token=token).json(), [])

    def test_the_placeholder_certificate_is_valid_but_not_signed_by_the_clusters_ca(self):
        security = "/v1/operator/security"
        self.assertEqual(self.server.put(security, {"Step": "certified"}).status, 200)
        eventually(lambda: self.server.get(security).json()["Done"])
        token = self.server.token('service "traefik" { policy = "write" }')
        self.assertEqual(self.server.get(LEAF + "web", token=token).status, 403)
        self.assertNotIn("placeholder", self.server.log())
        leaf = self.server.get(LEAF + "traefik", token=token).json()
        eventually(lambda: 'Service "traefik" got a placeholder' in self.server.log())

        def openssl(text, *words):
            return subprocess.run(["openssl", *words], input=text, capture_output=True, text=True,
                                  check=False)
        public_key = openssl(leaf["CertPEM"], "x509", "-noout", "-pubkey").stdout
        self.assertIn("PUBLIC KEY", public_key)
        self.assertEqual(openssl(leaf["PrivateKeyPEM"], "pkey", "-pubout").stdout, public_key)
        roots = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "roots.pem")
        roots.write_text(self.server.get("/v1/connect/ca/roots?pem=true").text())
        self.assertIn("unable to get local issuer certificate",
                      openssl(leaf["CertPEM"], "verify", "-CAfile", str(roots)).stderr)


if __name__ == "__main__":
    unittest.main()
