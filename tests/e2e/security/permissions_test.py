"""Permission checks on a running server: requests that create secrets, snapshots, streams, DNS.

Server routes are covered by tests/unit/daemon_http/access_test.cc and agent routes by
tests/unit/agent_http/permission_test.cc; both fail when a route has no row.

Oracle: Consul's documentation of the permission that each endpoint needs.
"""

import json
import pathlib
import unittest

from closed_server import CLOSED, MANAGER, UNKNOWN_SECRET, ClosedServer
from dns_tools import dig
from http_client import Connection
from waiting import eventually

ORACLE = pathlib.Path(__file__).resolve().parents[2] / "compat" / "oracle"
JWT = json.loads((ORACLE / "jwt.json").read_text(encoding="utf-8"))

KINDS = ("agent", "event", "key", "node", "query", "service", "session")


def everything(level):
    """Returns rules for every resource except access control itself."""
    rules = [f'{kind}_prefix "" {{ policy = "{level}" }}' for kind in KINDS]
    return "\n".join([*rules, f'operator = "{level}"', f'keyring = "{level}"'])


class Permissions(unittest.TestCase):
    def setUp(self):
        self.server = ClosedServer({"acl": {**CLOSED, "token_ttl": "1s"}}).start()
        self.addCleanup(self.server.close)
        self.read = self.server.token(everything("read"))
        self.write = self.server.token(everything("write"))
        self.callers = {"nobody": "", "a wrong token": UNKNOWN_SECRET, "read": self.read,
                        "write": self.write, "the manager": MANAGER}

    def expect(self, outcomes, method, target, body=None):
        """One character per caller: + allowed, - denied."""
        for wanted, (who, token) in zip(outcomes, self.callers.items(), strict=True):
            answer = self.server.request(method, target, body, token=token)
            self.assertEqual(answer.status, 200 if wanted == "+" else 403,
                             f"{who}: {method} {target}: {answer.body[:200]}")

    def test_creating_tokens_requires_acl_write(self):
        made = self.server.make("token", Description="one")["AccessorID"]
        self.expect("----+", "PUT", "/v1/acl/token", {})
        self.expect("----+", "PUT", f"/v1/acl/token/{made}", {"Description": "other"})
        self.expect("----+", "PUT", f"/v1/acl/token/{made}/clone", {})
        self.expect("-----", "PUT", "/v1/acl/bootstrap")
        # includes the anonymous token
        self.assertEqual(len(self.server.get("/v1/acl/tokens").json()), 7)

    def test_login_needs_no_token_and_ignores_other_tokens(self):
        self.server.make("auth-method", Name="jwt", Type="jwt", Config={
            "JWTValidationPubKeys": [JWT["keys"]["rsa"]], "BoundAudiences": ["consul"]})
        self.server.make("binding-rule", AuthMethod="jwt", BindType="service", BindName="web")
        self.server.make("auth-method", Name="empty", Type="jwt", Config={
            "JWTValidationPubKeys": [JWT["keys"]["rsa"]], "BoundAudiences": ["consul"]})
        alice = {"AuthMethod": "jwt", "BearerToken": JWT["tokens"]["alice"]}
        self.expect("+++++", "POST", "/v1/acl/login", alice)
        self.expect("-----", "POST", "/v1/acl/login", {**alice, "AuthMethod": "empty"})
        self.expect("-----", "POST", "/v1/acl/login", {**alice, "AuthMethod": "none"})

    def test_snapshot_requires_a_management_token(self):
        self.server.put("/v1/kv/a", "before")
        archive = self.server.get("/v1/snapshot").body
        self.server.put("/v1/kv/a", "after")
        managers = self.callers.pop("the manager")
        self.expect("----", "GET", "/v1/snapshot")
        self.expect("----", "PUT", "/v1/snapshot", archive)
        self.assertEqual(self.server.get("/v1/kv/a?raw").text(), "after")
        self.callers = {"the manager": managers}
        self.expect("+", "PUT", "/v1/snapshot", archive)
        self.assertEqual(self.server.get("/v1/kv/a?raw").text(), "before")

    def test_dns_results_are_filtered_by_its_token(self):
        self.server.put("/v1/agent/service/register", {"Name": "web", "Address": "10.0.0.9"})

        def found():
            return dig(self.server.peer_ports[2], "web.service.consul").addresses()

        self.assertEqual(found(), [])
        self.assertEqual(
            self.server.put("/v1/agent/token/dns", {"Token": self.read}).status, 200)
        eventually(lambda: found() == ["10.0.0.9"])

    def test_stream_ends_when_its_token_is_deleted(self):
        reader = self.server.make("token", Policies=[{"Name": self.policy_of(self.read)}])
        connection = self.enterContext(Connection(self.server.address, token=reader["SecretID"]))
        connection.send("GET", "/v1/agent/monitor?loglevel=info")
        stream = connection.stream()
        self.assertEqual(stream.status, 200)
        self.server.delete(f"/v1/acl/token/{reader['AccessorID']}")

        def has_ended():
            self.server.put("/v1/agent/reload")  # The reload writes a log line.
            return not stream.readline()

        eventually(has_ended)

    def policy_of(self, secret):
        return self.server.get("/v1/acl/token/self", token=secret).json()["Policies"][0]["Name"]


if __name__ == "__main__":
    unittest.main()
