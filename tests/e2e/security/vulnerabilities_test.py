"""Tests the running program against known Consul and etcd vulnerabilities. vulnerabilities.txt
lists them all; most have a unit test.

Oracle: the public descriptions of these vulnerabilities.
"""

import json
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
import unittest
import urllib.parse

from closed_server import MANAGER, ClosedServer
from dns_tools import dig
from server_process import ServerProcess, free_port
from waiting import DEADLINE_S, eventually

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(TESTS / "docs" / "compatibility"))

import compatibility

JWT = json.loads((TESTS / "compat" / "oracle" / "jwt.json").read_text(encoding="utf-8"))
SCRIPT = "<script>alert(1)</script>"
QUOTED = urllib.parse.quote(SCRIPT, safe="")

# Requests that never end, stop the server, contact another host or change its listeners.
UNTRIED = {"/v1/agent/leave", "/v1/agent/join/", "/v1/agent/force-leave/", "/v1/agent/monitor",
           "/v1/agent/metrics/stream", "/v1/operator/security"}
# Without a TTL, a lock request keeps its response open indefinitely.
ENDING = {"/v1/lock/name": "?ttl=1s", "/v1/stream": "?once"}


def routes(server, *methods):
    """(method, path) of all routes with one of these methods."""
    for path in sorted(compatibility.own_paths() - UNTRIED):
        for method in compatibility.methods(server, path):
            if method in methods:
                target = path.replace("*", "name") + ("name" if path.endswith("/") else "")
                yield method, target + ENDING.get(target, "")


def get_redirected(server, target, **options):
    """The server redirects a path that is not canonical. Returns the answer at the new path."""
    answer = server.get(target, **options)
    return server.get(answer.headers["Location"], **options) if answer.status == 301 else answer


class ClosedToAll(unittest.TestCase):
    """Tests that share one default-deny server."""

    @classmethod
    def setUpClass(cls):
        cls.server = ClosedServer().start()
        cls.addClassCleanup(cls.server.close)

    # CVE-2024-10005, CVE-2024-10006
    def test_no_spelling_of_a_path_or_header_bypasses_the_rules(self):
        self.server.put("/v1/kv/secret/a", "treasure")
        self.server.put("/v1/kv/open/a", "x")
        reader = self.server.token('key_prefix "open/" { policy = "read" }')
        self.assertEqual(self.server.get("/v1/kv/secret/a?raw").text(), "treasure")
        for path in ("secret/a", "open/../secret/a", "open/%2e%2e/secret/a", "open%2f..%2fsecret/a",
                     "open/a/../../secret/a", "/secret/a", "./secret/a", "secret%2Fa", "secret//a",
                     "../kv/secret/a"):
            answer = self.server.get(f"/v1/kv/{path}?raw", token=reader)
            self.assertIn(answer.status, (403, 404), path)
        for path in ("//v1/kv/secret/a", "/v1/%6bv/secret/a", "/v1/status/../kv/secret/a"):
            answer = get_redirected(self.server, f"{path}?raw", token=reader)
            self.assertIn(answer.status, (403, 404), path)
        for name, value in (("X-Forwarded-For", "127.0.0.1"), ("X-Conclave-Forwarded", "1"),
                            ("X-Conclave-Node", "test-node"), ("X-Conclave-Node-Id", "1"),
                            ("X-HTTP-Method-Override", "PUT"), ("X-Original-URL", "/v1/kv/open/a")):
            answer = self.server.get("/v1/kv/secret/a?raw", headers={name: value}, token=reader)
            self.assertEqual(answer.status, 403, name)

    # CVE-2023-32082
    def test_reading_a_lock_does_not_reveal_its_key(self):
        sees_sessions = self.server.token('session_prefix "" { policy = "write" }')
        session = self.server.put("/v1/session/create", token=sees_sessions).json()["ID"]
        self.server.put(f"/v1/kv/hidden?acquire={session}", "x")
        for what in (f"info/{session}", "list", "node/test-node"):
            shown = self.server.get(f"/v1/session/{what}", token=sees_sessions)
            self.assertIn(session, shown.text())
            self.assertNotIn("hidden", shown.text())
        renewed = self.server.put(f"/v1/session/renew/{session}", token=sees_sessions)
        self.assertNotIn("hidden", renewed.text())

    # CVE-2025-11374, CVE-2025-11375
    def test_an_announced_content_length_allocates_no_memory(self):
        for method, path in routes(self.server, "PUT", "POST"):
            with socket.create_connection(("127.0.0.1", self.server.http_port),
                                          timeout=DEADLINE_S) as client:
                client.sendall(f"{method} {path} HTTP/1.1\r\nHost: localhost\r\n"
                               f"X-Consul-Token: {MANAGER}\r\n"
                               f"Content-Length: {1 << 40}\r\n\r\n".encode())
                # The server responds without waiting for the body.
                status = client.recv(4096).split(b"\r\n")[0]
            self.assertIn(status.split()[1], (b"413", b"403"), f"{method} {path}: {status}")

    # CVE-2024-10086, CVE-2020-25864
    def test_no_error_or_value_renders_as_html(self):
        self.server.put(f"/v1/kv/{QUOTED}", SCRIPT)
        for path in (f"kv/{QUOTED}?raw", f"kv/{QUOTED}", f"kv/?keys&separator={QUOTED}", QUOTED,
                     f"agent/service/{QUOTED}", f"catalog/nodes?dc={QUOTED}",
                     f"kv/a?index=1&wait={QUOTED}", f"kv/a?index={QUOTED}", f"kv/a?ns={QUOTED}",
                     f"health/state/{QUOTED}", f"acl/token/{QUOTED}",
                     f"catalog/nodes?filter={QUOTED}", f"agent/monitor?loglevel={QUOTED}",
                     f"agent/health/service/name/{QUOTED}?format=text", f"query/{QUOTED}/execute"):
            answer = self.server.get(f"/v1/{path}")
            kind = answer.headers["Content-Type"].split(";")[0] if answer.body else "text/plain"
            self.assertIn(kind, ("text/plain", "application/json"), path)
            self.assertEqual(answer.headers["X-Content-Type-Options"], "nosniff", path)

    # CVE-2020-15115
    def test_no_secret_is_short_enough_to_guess(self):
        for secret in ("a", "password", "c0ffee00", " " * 36, "0" * 36):
            answer = self.server.put("/v1/acl/token", {"SecretID": secret})
            self.assertEqual(answer.text(), "Invalid Token: SecretID is not a valid UUID", secret)

    # CVE-2021-41803
    def test_a_name_cannot_inject_a_rule(self):
        name = 'x" { policy = "read" }\noperator = "write"\nkey "'
        for rights in ({"ServiceIdentities": [{"ServiceName": name}]},
                       {"NodeIdentities": [{"NodeName": name, "Datacenter": "dc1"}]},
                       {"TemplatedPolicies": [{"TemplateName": "builtin/service",
                                               "TemplateVariables": {"Name": name}}]}):
            for what in ("token", "role"):
                label = {"Description" if what == "token" else "Name": "odd"}
                answer = self.server.put(f"/v1/acl/{what}", {**label, **rights})
                self.assertGreaterEqual(answer.status, 400, rights)
        self.server.make("auth-method", Name="odd", Type="jwt", Config={
            "JWTValidationPubKeys": [JWT["keys"]["rsa"]], "BoundAudiences": ["consul"],
            "ClaimMappings": {"team": "team"}})
        self.server.make("binding-rule", AuthMethod="odd", BindType="service",
                         BindName="${value.team}")
        for who, status in (("alice", 200), ("odd_name", 500)):
            answer = self.server.request("POST", "/v1/acl/login", {
                "AuthMethod": "odd", "BearerToken": JWT["tokens"][who]}, token="")
            self.assertEqual(answer.status, status, answer.text())

    # CVE-2026-2808
    def test_an_auth_method_reads_no_file_of_the_server(self):
        nobody = f"https://127.0.0.1:{free_port()}"
        with tempfile.NamedTemporaryFile("w", suffix=".pem") as file:
            file.write("treasure")
            file.flush()
            url = f"file://{file.name}"
            for number, (kind, config) in enumerate((
                    ("jwt", {"JWTValidationPubKeys": [file.name]}),
                    ("jwt", {"JWTValidationPubKeys": [url]}),
                    ("jwt", {"JWKSURL": url}),
                    ("jwt", {"JWKSURL": nobody, "JWKSCACert": file.name}),
                    ("jwt", {"OIDCDiscoveryURL": url}),
                    ("jwt", {"OIDCDiscoveryURL": nobody, "OIDCDiscoveryCACert": file.name}),
                    ("kubernetes", {"Host": nobody, "CACert": file.name,
                                    "ServiceAccountJWT": file.name}))):
                name = f"file-{number}"
                made = self.server.put("/v1/acl/auth-method",
                                       {"Name": name, "Type": kind, "Config": config})
                login = self.server.request("POST", "/v1/acl/login", {
                    "AuthMethod": name, "BearerToken": JWT["tokens"]["alice"]}, token="")
                self.assertGreaterEqual(login.status, 400, config)
                self.assertNotIn("treasure", made.text() + login.text())


class Alone(unittest.TestCase):
    """Tests that each start their own server."""

    # CVE-2024-10005
    def test_a_blocked_endpoint_is_blocked_however_it_is_written(self):
        with ServerProcess({"http_config": {"block_endpoints": ["/v1/catalog"]}}) as server:
            for path in ("/v1/catalog/nodes", "/v1//catalog/nodes", "/v1/%63atalog/nodes",
                         "/v1/./catalog/nodes", "/v1/status/../catalog/nodes"):
                self.assertEqual(get_redirected(server, path).text(),
                                 "Endpoint is blocked by agent configuration", path)

    # CVE-2020-12758, CVE-2022-24687, CVE-2023-0845
    def test_malformed_object_crashes_no_server(self):
        deep = "[" * 5000
        odd = ("null", "[]", "{}", "[null]", "[[]]", '"x"', "1e999", deep, '{"a":' * 5000,
               '{"Name":{}}', '{"Kind":"service-router","Name":"x","Routes":[null]}',
               '{"Name":"x","Kind":"ingress-gateway","Proxy":{"Upstreams":[null]},'
               '"Connect":{"SidecarService":{}}}',
               '{"Node":"x","Address":"10.0.0.1","Service":null,"Check":{},"Checks":[null,{}]}',
               '[{"KV":null},{"Service":{"Verb":"set","Service":null}},{"Check":{}}]')
        with ClosedServer() as server:
            for method, path in [*routes(server, "PUT", "POST"), ("PUT", "/v1/config")]:
                for body in odd:
                    server.request(method, path, body)
                    self.assertIsNone(server.process.poll(), f"{method} {path} {body[:99]}")
            self.assertEqual(server.put("/v1/kv/a", "still here").text(), "true")

    # CVE-2020-28053
    def test_read_all_permission_reveals_no_private_key(self):
        with ClosedServer() as server:
            # From here on the cluster has its own CA.
            security = "/v1/operator/security"
            self.assertEqual(server.put(security, {"Step": "certified"}).status, 200)
            eventually(lambda: server.get(security).json()["Done"])
            reader = server.make("token", Policies=[{"Name": "builtin/global-read-only"}])
            answered = 0
            for method, path in [*routes(server, "GET"), ("GET", security)]:
                answer = server.request(method, path, token=reader["SecretID"])
                self.assertNotIn(b"PRIVATE KEY", answer.body, path)
                answered += answer.status == 200
            self.assertGreater(answered, 30)

    # CVE-2020-15114
    def test_server_that_is_its_own_recursor_does_not_loop(self):
        server = ServerProcess()
        server.config = {"recursors": [f"127.0.0.1:{server.peer_ports[2]}"]}
        with server:
            self.assertEqual(dig(server.peer_ports[2], "db.example.com").status, "SERVFAIL")
            asked = re.search(r"(?m)^consul_dns_recursions (\S+)$", server.get("/metrics").text())
            self.assertEqual(float(asked[1]), 1)

    # CVE-2021-28156
    def test_no_spelling_of_a_write_is_missing_in_the_audit_log(self):
        sink = {"type": "file", "format": "json", "delivery_guarantee": "best-effort"}
        with tempfile.TemporaryDirectory() as top:
            place = {**sink, "path": f"{top}/audit.json"}
            with ClosedServer({"audit": {"enabled": True, "sink": {"all": place}}}) as server:
                written = []
                for number, path in enumerate((
                        "/v1/kv/", "/v1/kv//", "/v1/kv/./", "/v1/%6bv/", "/v1/kv/%2e/",
                        "/v1/kv/a%2F", "/v1/kv/x/../", "/v1//kv/", "//v1/kv/",
                        "/v1/status/../kv/")):
                    name = f"written-{number}"
                    if server.put(path + name, "x").text() == "true":
                        written.append(name)
                self.assertGreater(len(written), 5)
                eventually(lambda: all(
                    name in "".join(file.read_text() for file in pathlib.Path(top).iterdir())
                    for name in written))

    # CVE-2018-1099
    def test_dns_rebinding_does_not_reach_the_server(self):
        with ServerProcess() as server:
            def ask(host, method):
                page = {"Host": f"{host}:{server.http_port}", "Accept-Language": "en",
                        "Origin": f"http://{host}:{server.http_port}"}
                target = "/v1/status/leader" if method == "GET" else "/v1/kv/a"
                return server.request(method, target, headers=page).status
            for method in ("GET", "PUT"):
                self.assertEqual(ask("localhost", method), 200)
                self.assertEqual(ask("127.0.0.1", method), 200)
                self.assertEqual(ask("rebound.example", method), 403)
            # Non-browser clients may use any host name.
            plain = server.put("/v1/kv/a", "x", headers={"Host": "registry.example"})
            self.assertEqual(plain.status, 200)

    # CVE-2021-28235
    def test_no_response_log_or_file_contains_the_request_secret(self):
        with ClosedServer({"log_level": "trace", "enable_debug": True}) as server:
            secret = server.token('key_prefix "" { policy = "write" }')
            bearer = {"token": "", "headers": {"Authorization": f"Bearer {secret}"}}
            for target in ("/v1/kv/a", "/v1/nothing", "/v1/agent/self", "/v1/catalog/nodes?dc=none",
                           "/v1/kv/a?index=1&wait=none", "/v1/acl/tokens", "/v1/kv/a?cas=none"):
                joined = target + ("&" if "?" in target else "?") + f"token={secret}"
                for asked, way in ((target, {"token": secret}), (target, bearer),
                                   (joined, {"token": ""})):
                    for answer in (server.get(asked, **way), server.put(asked, "{", **way)):
                        self.assertNotIn(secret, answer.text(), asked)
            for page in ("/v1/agent/self", "/v1/agent/metrics", "/metrics", "/v1/agent/host",
                         "/debug/pprof/heap", "/debug/pprof/goroutine",
                         "/debug/pprof/trace?seconds=1"):
                shown = server.get(page)
                self.assertEqual(shown.status, 200, page)
                for one in (secret, MANAGER):
                    self.assertNotIn(one, shown.text(), page)
            server.stop()
            for one in (secret, MANAGER):
                self.assertNotIn(one, server.log())
                found = subprocess.run(["grep", "-rlaF", one, server.data_dir], text=True,
                                       capture_output=True, check=False)
                self.assertEqual(found.stdout, "")

    # CVE-2020-15113
    def test_files_are_private_in_a_world_accessible_directory(self):
        with tempfile.TemporaryDirectory() as top:
            data = pathlib.Path(top, "data")
            data.mkdir()
            data.chmod(0o755)
            with ClosedServer(data_dir=data) as server:
                server.put("/v1/kv/a", "b")
                server.put("/v1/agent/service/register", {"Name": "web"})
                server.get("/v1/snapshot")
                server.stop()
                found = [path for path in data.rglob("*") if not path.is_symlink()]
                self.assertGreater(len(found), 5)
                for path in found:
                    self.assertEqual(path.stat().st_mode & 0o077, 0, path)


if __name__ == "__main__":
    unittest.main()
