"""Real-world token issuer behaviour: concurrent logins, outages, proxies and strict endpoints."""

import base64
import concurrent.futures
import http.server
import os
import select
import socket
import threading
import unittest
import unittest.mock
import urllib.parse

from issuer import Key
from logins_test import Logins
from waiting import eventually


class Tunnel(http.server.BaseHTTPRequestHandler):
    """A proxy that resolves every name to 127.0.0.1."""

    def do_CONNECT(self):
        self.server.asked.append((self.path, self.headers["Proxy-Authorization"]))
        with socket.create_connection(("127.0.0.1", int(self.path.rpartition(":")[2]))) as onward:
            self.send_response(200)
            self.end_headers()
            other = {self.connection: onward, onward: self.connection}
            while readable := select.select(list(other), [], [], 60)[0]:
                data = readable[0].recv(65536)
                if not data:
                    return
                other[readable[0]].sendall(data)

    def log_message(self, *_):
        pass


class Issuers(Logins):
    def setUp(self):
        super().setUp()
        self.key = Key(self.certs.directory, "first")
        self.issue(self.key)

    def keys_at(self, url):
        return {"JWKSURL": url + "/keys", "JWKSCACert": self.authority}

    def test_a_hundred_logins_with_a_new_key_share_their_fetches(self):
        self.start_with_one_cache(limits={"http_max_conns_per_client": 500})
        self.make_method("ci", "jwt", self.keys_at(self.url), BindName="web")
        second = Key(self.certs.directory, "second")
        self.issue(second)
        token = second.sign(sub="a") + "\n"
        with concurrent.futures.ThreadPoolExecutor(100) as pool:
            statuses = set(pool.map(lambda _: self.log_in("ci", token).status, range(100)))
        self.assertEqual(statuses, {200})
        # One fetch is for the auth method. Logins that arrive during a fetch share the next one,
        # because the current fetch may have started before their key existed.
        self.assertIn(self.stand_in.asked.count("/keys"), (2, 3))

    def test_cached_keys_work_and_the_error_is_logged_while_the_issuer_is_down(self):
        self.start_with_one_cache()
        seen = []
        keys = self.stand_in.pages["/keys"]
        self.stand_in.pages["/keys"] = lambda _, headers, __: seen.append(headers) or keys
        self.make_method("ci", "jwt", self.keys_at(self.url), BindName="web")
        self.assertEqual((seen[0]["Accept"], seen[0]["User-Agent"][:9]), (None, "Conclave/"))
        self.stand_in.pages["/keys"] = 503
        unknown = Key(self.certs.directory, "unknown").sign(sub="a")
        self.assertIn("returned status 503", self.log_in("ci", unknown).text())
        self.assertEqual(self.log_in("ci", self.key.sign(sub="a")).status, 200)
        eventually(lambda: "returned status 503: {}" in self.server.log())

    def test_only_a_token_that_may_write_an_auth_method_makes_the_server_call_its_url(self):
        self.start()
        body = {"Name": "ci", "Type": "jwt", "Config": self.keys_at(self.url)}
        self.assertEqual(self.server.put("/v1/acl/auth-method", body).status, 403)
        self.assertEqual(self.stand_in.asked, [])

    def test_https_proxy_is_used(self):
        proxy = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Tunnel)
        proxy.asked = []
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        self.addCleanup(proxy.server_close)
        self.addCleanup(proxy.shutdown)
        variables = {"HTTPS_PROXY": f"me:secret@127.0.0.1:{proxy.server_port}", "NO_PROXY": "other"}
        with unittest.mock.patch.dict(os.environ, variables):
            self.start_with_one_cache()
        name = f"server.dc1.consul:{self.stand_in.server_port}"
        self.make_method("ci", "jwt", self.keys_at(f"https://{name}"), BindName="web")
        self.assertEqual(self.log_in("ci", self.key.sign(sub="a")).status, 200)
        self.assertEqual(proxy.asked, [(name, "Basic " + base64.b64encode(b"me:secret").decode())])

    def test_binding_rule_can_test_for_a_claim_as_nomad_does(self):
        self.start()
        config = {**self.keys_at(self.url), "ClaimMappings": {"nomad_service": "nomad_service"}}
        self.make_method("nomad", "jwt", config, Selector='"nomad_service" in value',
                         BindName="${value.nomad_service}")
        self.make("/v1/acl/binding-rule", {
            "AuthMethod": "nomad", "BindType": "service", "BindName": "task${value.nomad_service}",
            "Selector": '"nomad_service" not in value'})
        for claims, service in (({"nomad_service": "web"}, "web"), ({}, "task"),
                                ({"Nomad_Service": "web"}, "task")):
            self.assertEqual(self.services_of(self.log_in("nomad", self.key.sign(**claims))),
                             [service])

    def test_the_client_secret_is_encoded_and_then_tried_in_the_body(self):
        self.start()
        attempts, begun = [], {}

        def token(form, headers, _):
            attempts.append(headers["Authorization"])
            if form.get("client_secret") != "a+b":
                return 401
            return {"id_token": self.key.sign(aud="c", iss=self.url, nonce=begun["nonce"])}

        self.issue(self.key, authorization_endpoint=self.url + "/a", token_endpoint=self.url + "/t")
        self.stand_in.pages["/t"] = token
        back = "http://localhost:8550/oidc/callback"
        self.make_method("people", "oidc", {
            "OIDCDiscoveryURL": self.url, "OIDCDiscoveryCACert": self.authority,
            "OIDCClientID": "c", "OIDCClientSecret": "a+b", "AllowedRedirectURIs": [back]},
            BindName="ann")
        url = self.server.request("POST", "/v1/acl/oidc/auth-url",
                                  {"AuthMethod": "people", "RedirectURI": back}).json()["AuthURL"]
        begun.update(urllib.parse.parse_qsl(url.partition("?")[2]))
        answer = self.server.request("POST", "/v1/acl/oidc/callback",
                                     {"AuthMethod": "people", "State": begun["state"], "Code": "x"})
        self.assertEqual(self.services_of(answer), ["ann"])
        self.assertEqual(attempts, ["Basic " + base64.b64encode(b"c:a%2Bb").decode(), None])


if __name__ == "__main__":
    unittest.main()
