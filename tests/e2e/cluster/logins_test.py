"""Logins verified by an external server (a fake token issuer and a fake Kubernetes API server, over
TLS), and logins by client certificate."""

import base64
import hashlib
import http.server
import json
import pathlib
import ssl
import subprocess
import threading
import unittest
import urllib.parse

from http_client import request
from issuer import Key, StandIn, base64url
from server_process import ServerProcess, binary, free_port
from tls_test import CertFiles
from waiting import eventually

MANAGER = "11111111-2222-4333-8444-555555555555"


class Logins(unittest.TestCase):
    def setUp(self):
        self.certs = CertFiles(self)
        self.authority = pathlib.Path(self.certs.ca).read_text(encoding="utf-8")
        self.identity = self.certs.make("server")
        self.stand_in = self.start_stand_in()
        self.url = f"https://127.0.0.1:{self.stand_in.server_port}"

    def start_stand_in(self):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), StandIn)
        server.pages, server.asked = {}, []
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.identity["cert_file"], self.identity["key_file"])
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def start(self, **config):
        acl = {"enabled": True, "default_policy": "deny",
               "tokens": {"initial_management": MANAGER}}
        self.server = ServerProcess({"acl": acl, **config})
        self.addCleanup(self.server.close)
        # start() normally waits for the node to be listed, which needs a token here.
        self.server.start(wait=False)
        eventually(lambda: self.ask_as_manager("GET", "/v1/acl/tokens").status == 200)

    def start_with_one_cache(self, **config):
        """For tests that count fetches: each front thread caches an issuer's keys itself."""
        self.start(performance={"front_threads": 0}, **config)

    def ask_as_manager(self, method, path, body=None):
        return self.server.request(method, path, body, headers={"X-Consul-Token": MANAGER})

    def make(self, path, body):
        answer = self.ask_as_manager("PUT", path, body)
        self.assertEqual(answer.status, 200, answer.text())

    def make_method(self, name, kind, config, **rule):
        self.make("/v1/acl/auth-method", {"Name": name, "Type": kind, "Config": config})
        self.make("/v1/acl/binding-rule", {"AuthMethod": name, "BindType": "service", **rule})

    def log_in(self, name, bearer):
        return self.server.request("POST", "/v1/acl/login",
                                   {"AuthMethod": name, "BearerToken": bearer})

    def services_of(self, answer):
        self.assertEqual(answer.status, 200, answer.text())
        return [one["ServiceName"] for one in answer.json()["ServiceIdentities"]]

    def issue(self, *keys, **more):
        """Configures the fake server as an issuer with these keys."""
        self.stand_in.pages["/keys"] = {"keys": [{"kty": "oct", "k": "AA"},
                                                 *(key.public() for key in keys)]}
        self.stand_in.pages["/.well-known/openid-configuration"] = {
            "issuer": self.url, "jwks_uri": self.url + "/keys", **more}


class Tokens(Logins):
    def setUp(self):
        super().setUp()
        self.start_with_one_cache()
        self.key = Key(self.certs.directory, "first")

    def config(self, **more):
        return {"OIDCDiscoveryURL": self.url, "OIDCDiscoveryCACert": self.authority,
                "BoundAudiences": ["consul"], "ClaimMappings": {"sub": "user"}, **more}

    def test_issuer_keys_are_fetched_cached_and_rotated(self):
        self.issue(self.key)
        self.make_method("ci", "jwt", self.config(), BindName="${value.user}")
        claims = {"sub": "web", "aud": "consul", "iss": self.url}
        for _ in range(3):
            self.assertEqual(self.services_of(self.log_in("ci", self.key.sign(**claims))), ["web"])
        self.assertEqual(self.stand_in.asked.count("/keys"), 1)
        refused = self.log_in("ci", self.key.sign(**{**claims, "iss": "https://other"}))
        self.assertIn("invalid issuer claim (iss)", refused.text())
        second = Key(self.certs.directory, "second")
        untrusted = second.sign(**claims)
        self.assertIn("no known key", self.log_in("ci", untrusted).text())
        self.issue(self.key, second)
        eventually(lambda: self.log_in("ci", untrusted).status == 200)

    def test_keys_may_come_from_a_separate_jwks_url(self):
        self.issue(self.key)
        self.make_method("ci", "jwt", {"JWKSURL": self.url + "/keys", "JWKSCACert": self.authority},
                         BindName="web")
        self.assertEqual(self.services_of(self.log_in("ci", self.key.sign(sub="a"))), ["web"])

    def test_untrusted_issuer_allows_no_login(self):
        self.issue(self.key)
        token = self.key.sign(sub="a")
        port = self.stand_in.server_port
        self.stand_in.pages["/moved"] = f"http://localhost:{port}/keys"
        self.stand_in.pages["/elsewhere"] = f"https://localhost:{port}/keys"
        self.stand_in.pages["/large"] = {"keys": [], "more": "x" * 2_000_000}
        self.stand_in.pages["/broken"] = 500
        cases = {
            "moved": ({}, "redirects from https to http are not allowed"),
            "large": ({}, "did not return valid JSON"),
            "broken": ({}, "returned status 500"),
            "none": ({}, "returned status 404"),
            "keys": ({"JWKSCACert": ""}, "certificate signed by unknown authority"),
            "file": ({"JWKSCACert": "/etc/ca.pem"}, "expected a PEM certificate"),
        }
        for path, (more, why) in cases.items():
            with self.subTest(path):
                config = {"JWKSURL": f"{self.url}/{path}", "JWKSCACert": self.authority, **more}
                answer = self.ask_as_manager("PUT", "/v1/acl/auth-method",
                                             {"Name": path, "Type": "jwt", "Config": config})
                self.assertEqual(answer.status, 500)
                self.assertRegex(answer.text(), "error checking JWKS(URL|CACert): .*" + why)
                self.assertEqual(self.log_in(path, token).status, 403)
        config = {"JWKSURL": f"{self.url}/elsewhere", "JWKSCACert": self.authority}
        self.make_method("elsewhere", "jwt", config, BindName="web")
        self.assertEqual(self.log_in("elsewhere", token).status, 200)
        self.stand_in.pages["/.well-known/openid-configuration"]["issuer"] = "https://other"
        liar = {"Name": "liar", "Type": "jwt", "Config": self.config()}
        self.assertIn("issuer did not match",
                      self.ask_as_manager("PUT", "/v1/acl/auth-method", liar).text())


class Browsers(Logins):
    def browse(self, url):
        """Follows redirects, as a browser does."""
        parts = urllib.parse.urlsplit(url)
        page = request(parts.netloc, "GET", f"{parts.path}?{parts.query}",
                       tls=self.certs.client() if parts.scheme == "https" else None)
        return self.browse(page.headers["Location"]) if page.status == 302 else page

    def test_browser_login(self):
        self.start()
        key = Key(self.certs.directory, "key")
        begun = {}

        def authorize(query, *_):
            begun.update(query)
            back = {"state": query["state"], "code": "one-time"}
            return query["redirect_uri"] + "?" + urllib.parse.urlencode(back)

        def token(form, headers, _):
            secret = base64.b64encode(b"conclave:shared").decode()
            self.assertEqual(headers["Authorization"], "Basic " + secret)
            self.assertEqual(form["code"], "one-time")
            challenge = base64url(hashlib.sha256(form["code_verifier"].encode()).digest())
            self.assertEqual(challenge, begun["code_challenge"])
            return {"id_token": key.sign(sub="Ann", aud="conclave", iss=self.url,
                                         nonce=begun["nonce"], groups=["admins"])}

        self.issue(key, authorization_endpoint=self.url + "/authorize",
                   token_endpoint=self.url + "/token")
        self.stand_in.pages.update({"/authorize": authorize, "/token": token})
        port = free_port()
        config = {"OIDCDiscoveryURL": self.url, "OIDCDiscoveryCACert": self.authority,
                  "OIDCClientID": "conclave", "OIDCClientSecret": "shared",
                  "AllowedRedirectURIs": ["http://localhost:8550/oidc/callback"],
                  "ClaimMappings": {"sub": "user"}, "ListClaimMappings": {"groups": "groups"}}
        self.make_method("people", "oidc", config, BindName="${value.user}",
                         Selector="admins in list.groups")
        sink = self.certs.directory / "token"
        with subprocess.Popen(
                [binary(), "login", f"-http-addr={self.server.address}", "-type=oidc",
                 "-method=people", f"-oidc-callback-listen-addr=localhost:{port}",
                 f"-token-sink-file={sink}"],
                stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as command:
            address = next(line.strip() for line in command.stdout if "https://" in line)
            page = self.browse(address)
            self.assertEqual(page.status, 200, page.text())
            self.assertIn("terminal", page.text())
            self.assertEqual(command.wait(timeout=60), 0, command.stderr.read())
        own = self.server.get("/v1/acl/token/self",
                              headers={"X-Consul-Token": sink.read_text(encoding="utf-8")})
        self.assertEqual(self.services_of(own), ["ann"])
        # The login URL alone is useless to an attacker.
        stolen = {"AuthMethod": "people", "State": begun["state"], "Code": "one-time",
                  "ClientNonce": "guessed"}
        self.assertEqual(self.server.request("POST", "/v1/acl/oidc/callback", stolen).status, 403)
        elsewhere = {"AuthMethod": "people", "RedirectURI": "https://elsewhere.example/"}
        self.assertEqual(
            self.server.request("POST", "/v1/acl/oidc/auth-url", elsewhere).status, 403)


class Kubernetes(Logins):
    def test_kubernetes_api_server_identifies_the_token(self):
        self.start()
        key = Key(self.certs.directory, "key")
        reviewer, pod, other = key.sign(sub="reviewer"), key.sign(sub="pod"), key.sign(sub="x")
        account = "/api/v1/namespaces/prod/serviceaccounts/web"

        def review(_, headers, body):
            if headers["Authorization"] != "Bearer " + reviewer:
                return 403
            if json.loads(body)["spec"]["token"] != pod:
                return {"status": {"user": {}, "error": "[invalid bearer token]"}}
            return {"status": {"authenticated": True, "user": {
                "username": "system:serviceaccount:prod:web", "uid": "7"}}}

        self.stand_in.pages.update({
            "/apis/authentication.k8s.io/v1/tokenreviews": review, account: {"metadata": {}}})
        config = {"Host": self.url, "CACert": self.authority, "ServiceAccountJWT": reviewer}
        self.make_method("k8s", "kubernetes", config, BindName="${serviceaccount.name}",
                         Selector="serviceaccount.namespace == prod")
        self.assertEqual(self.services_of(self.log_in("k8s", pod)), ["web"])
        self.stand_in.pages[account] = {
            "metadata": {"annotations": {"consul.hashicorp.com/service-name": "shop"}}}
        self.assertEqual(self.services_of(self.log_in("k8s", pod)), ["shop"])
        self.assertEqual(self.log_in("k8s", other).text(), "lookup failed: [invalid bearer token]")
        self.assertEqual(self.log_in("k8s", "nonsense").text(), "failed to parse and validate JWT")


class Certificates(Logins):
    def test_login_by_client_certificate(self):
        port = free_port()
        self.start(ports={"https": port}, tls={"https": {**self.identity, "verify_incoming": True}})
        cli = self.certs.make("cli")
        self.make_method("hosts", "tls", None, BindName="shop",
                         Selector='subject.common_name != ""')
        answer = request(f"127.0.0.1:{port}", "POST", "/v1/acl/login", {"AuthMethod": "hosts"},
                         tls=self.certs.client(cli))
        self.assertEqual(answer.status, 200, answer.text())
        self.assertEqual(answer.json()["ServiceIdentities"], [{"ServiceName": "shop"}])
        refused = self.log_in("hosts", "")
        self.assertEqual(refused.status, 403)
        self.assertIn("no client certificate was presented", refused.text())


if __name__ == "__main__":
    unittest.main()
