"""Named ports, tagged addresses in DNS, and warnings about fields without effect.

Oracle: docs/reference/dns.md, docs/reference/api/agent.md and docs/reference/api/catalog.md.
"""

import http.server
import json
import threading
import unittest
import urllib.parse

from closed_site import ClosedSite
from datacenters import Datacenters
from server_process import ServerProcess
from waiting import eventually

PORTS = [{"Name": "metrics", "Port": 9090, "Default": False},
         {"Name": "http", "Port": 8080, "Default": True}]
DEFINITION = {"TTL": "30s", "DisableRedirects": True, "TCPUseTLS": True, "GRPCUseTLS": True,
              "H2PING": "db:1", "H2PingUseTLS": True, "SessionName": "esm"}
EXTERNAL = {"Node": "far", "Address": "10.0.0.7", "Service": {"Service": "web", "Ports": PORTS},
            "Check": {"CheckID": "c", "Name": "c", "Status": "passing", "Definition": DEFINITION}}
FILES = [{"name": "filed", "ports": [{"name": "http", "port": 81, "default": True}]},
         {"name": "old", "port": 82, "ports": {"http": 1}, "connect": {"sidecar_service": {}}}]


def as_txn(service):
    return [{"Service": {"Verb": "set", "Node": "far", "Service": service}}]


class AsConsul(http.server.BaseHTTPRequestHandler):
    """Shows another server's catalog as Consul does: Port may be 0, and a TTL is a number."""

    def do_GET(self):
        answer = self.server.source.get(self.path)
        body = answer.body.replace(b'"Port":8080,"Weights"', b'"Port":0,"Weights"').replace(
            b'"TTL":"30s"', b'"TTL":30000000000')
        self.send_response(answer.status)
        self.send_header("X-Consul-Index", answer.headers["X-Consul-Index"] or "1")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class NamedPorts(ClosedSite):
    def assert_external(self, entries):
        (entry,) = [one for one in entries if one["Service"]["ID"] == "web"]
        self.assertEqual((entry["Service"]["Port"], entry["Service"]["Ports"]), (8080, PORTS))
        self.assertEqual(entry["Checks"][0]["Definition"], DEFINITION)

    def test_every_entrance_takes_them_and_every_read_shows_them(self):
        self.start({}, {"services": FILES})
        site = self.site
        site.must("PUT", "/v1/catalog/register", EXTERNAL)
        self.assert_external(self.read("/v1/health/service/web"))
        written_back = self.read("/v1/catalog/node/far")["Services"]["web"]
        site.must("PUT", "/v1/txn", as_txn({**written_back, "ID": "second", "Address": "10.0.0.8"}))
        site.operate("services", "register", "-name=web", "-id=local", "-tag=v1", "-port=8080",
                     "-named-port=metrics=9090", "-named-port=http=8080",
                     "-tagged-address=lan_ipv6=[fd00::1]:8080")
        site.must("PUT", "/v1/agent/service/register", {"Name": "web", "ID": "plain", "Port": 80})

        self.agent.stop()
        self.agent.start(wait=False)
        self.assertEqual(site.wait_for("/v1/agent/service/local").json()["Ports"], PORTS)
        self.assertEqual({one["ServiceID"]: (one["ServicePort"], one.get("ServicePorts"))
                          for one in self.read("/v1/catalog/service/web")},
                         {**dict.fromkeys(("web", "second", "local"), (8080, PORTS)),
                          "plain": (80, None)})
        by_name = urllib.parse.quote('Service.Ports.Name == "metrics"')
        self.assertEqual(len(self.read(f"/v1/health/service/web?filter={by_name}")), 3)
        site.must("POST", "/v1/query", {"Name": "q", "Service": {"Service": "web"}})
        self.assert_external(self.read("/v1/query/q/execute")["Nodes"])
        site.wait_for("/v1/pick/web?port=metrics&tag=v1&format=text", "127.0.0.1:9090\n")
        self.assertEqual(site.call("GET", "/v1/pick/web?port=other").status, 404)
        self.assertEqual(site.call("GET", "/v1/pick/web?port=http", token="").status, 404)

        self.expect_dns("web.service", "SRV", ["80", "8080", "8080", "8080"])
        self.expect_dns("web.service.metrics.port", "SRV", ["9090"] * 3)
        self.expect_dns("v1.web.service.metrics.port", "SRV", ["9090"])
        self.expect_dns("web.service", "AAAA", ["fd00::1"])
        self.expect_dns("filed.service.http.port", "SRV", ["81"])
        self.expect_dns("old.service", "SRV", ["82"])
        self.assertIn("so the service has no named ports", self.agent.log())
        self.assertIn('service "old": Connect has no effect', self.agent.log())
        self.refusals_change_nothing()
        self.fields_without_effect_give_warnings()

    def refusals_change_nothing(self):
        before = self.read("/v1/health/service/web")
        bad = {"ID": "web", "Port": 1, "Ports": PORTS}
        for target, body, status in (
                ("agent/service/register", {"Name": "web", **bad}, 400),
                ("catalog/register", {**EXTERNAL, "Service": {"Service": "web", **bad}}, 400),
                ("txn", as_txn({"Service": "web", **bad}), 409)):
            answer = self.site.call("PUT", f"/v1/{target}", body)
            self.assertEqual(answer.status, status, target)
            self.assertIn("Invalid Port: 1 is not the default of Ports, 8080", answer.text())
        done = self.agent.run("services", "register", "-", input_text=json.dumps(
            {"service": {"name": "web", **bad}}))
        self.assertEqual(done.returncode, 1)
        self.assertIn("Invalid Port", done.stderr)
        self.assertEqual(self.read("/v1/health/service/web"), before)

    def fields_without_effect_give_warnings(self):
        node = {"Node": "far", "Address": "10.0.0.7"}
        alias = {"CheckID": "a", "Name": "a", "Definition": {"AliasService": "db"}}
        proxy = {"ID": "m", "Service": "m", "Proxy": {"DestinationServiceName": "db"}}
        for target, body, field in (
                ("agent/service/register", {"Name": "m", "Connect": {"Native": True}}, "Connect"),
                ("agent/service/register", {"Name": "m", "Connect": {"Native": False}}, ""),
                ("catalog/register", {**node, "Service": proxy}, "Proxy"),
                ("catalog/register", {**node, "PeerName": "other"}, "PeerName"),
                ("catalog/register", {**node, "Checks": [alias]}, "AliasService"),
                ("catalog/register", {**node, "Locality": {"Zone": "a"}}, "Locality"),
                ("txn", as_txn(proxy), "Proxy"),
                ("txn", as_txn(self.read("/v1/catalog/node/far")["Services"]["web"]), ""),
                ("query", {"Name": "p", "Service": {"Service": "m", "Peer": "other"}}, "Peer")):
            answer = self.site.must("POST" if target == "query" else "PUT", f"/v1/{target}", body)
            warning = answer.headers.get("X-Conclave-Warning", "")
            self.assertEqual(warning.partition(" has no effect: ")[0], field, body)
        eventually(lambda: 'Service "m": Connect has no effect' in self.agent.log(), "no log",
                   self.site)

    def test_they_survive_a_mirror_an_import_and_a_consul_snapshot(self):
        with Datacenters(dc1=1, dc2=1) as world, ServerProcess() as fresh:
            self.site, here = world.all.values()
            world.join("dc2", "dc1")
            self.site.must("PUT", "/v1/catalog/register", EXTERNAL)
            here.operate("mirror", "add", "-from", "dc1", "service:web")
            here.wait_for_mirror("following")
            mirrored = here.must("GET", "/v1/health/service/web?dc=dc1&stale")
            self.assertIn("X-Conclave-Mirror-Age", mirrored.headers)
            self.assert_external(mirrored.json())
            self.expect_dns("web.service.metrics.port.dc1.dc", "SRV", ["9090"], here.members)

            with http.server.ThreadingHTTPServer(("127.0.0.1", 0), AsConsul) as consul:
                consul.source = self.site.members[0]
                threading.Thread(target=consul.serve_forever, daemon=True).start()
                done = fresh.run("import", "-once", f"http://127.0.0.1:{consul.server_port}")
                consul.shutdown()
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assert_external(fresh.get("/v1/health/service/web").json())

            snapshot = self.site.must("GET", "/v1/snapshot?format=consul").body
            self.assertEqual(fresh.put("/v1/catalog/deregister", {"Node": "far"}).status, 200)
            self.assertEqual(fresh.put("/v1/snapshot", snapshot).status, 200)
            self.assert_external(fresh.get("/v1/health/service/web").json())


if __name__ == "__main__":
    unittest.main()
