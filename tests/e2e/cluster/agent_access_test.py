"""Access control on a client agent: client tokens, the agent's own tokens, and behaviour while the
servers are down.

Oracle: Consul's documentation of acl.tokens, acl.down_policy and the agent's endpoints.
"""

import unittest

from cluster import Cluster
from dns_tools import dig
from waiting import eventually

MANAGER = "c0ffee00-1111-4222-8333-444444444444"  # test-only secret
RECOVERY = "c0ffee00-5555-4666-8777-888888888888"
WRONG = "bad00bad-1111-4222-8333-444444444444"  # matches no token

# The server allows anonymous requests, so that the test can inspect its state.
SERVER = {"acl": {"enabled": True, "default_policy": "deny",
                  "tokens": {"initial_management": MANAGER, "default": MANAGER}}}


def by(token):
    return {"headers": {"X-Consul-Token": token}}


class AccessAtAnAgent(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(1, config=SERVER).start()
        self.addCleanup(self.cluster.close)
        self.server = self.cluster.members[0]
        self.node = self.token('node_prefix "" { policy = "write" } service_prefix "" '
                               '{ policy = "read" }')
        self.files = self.token('service "of-file" { policy = "write" }')
        self.agent = self.cluster.add_agent("agent-1", config={
            "acl": {"enabled": True, "default_policy": "deny", "token_ttl": "1s",
                    "enable_token_persistence": True,
                    "tokens": {"agent": self.node, "agent_recovery": RECOVERY,
                               "config_file_service_registration": self.files}},
            "services": [{"name": "of-file", "port": 1}]})
        self.agent.start(wait=False)
        self.becomes(lambda: "of-file" in self.services_in_catalog(), "no service of the file")

    def becomes(self, condition, complaint):
        return eventually(condition, complaint, self.cluster)

    def token(self, rules):
        """Creates a token and returns its secret."""
        made = self.becomes(lambda: self.server.put("/v1/acl/policy", {
            "Name": f"p{abs(hash(rules))}", "Rules": rules}).json(), "no policy")
        policies = [{"ID": made["ID"]}]
        return self.server.put("/v1/acl/token", {"Policies": policies}).json()["SecretID"]

    def services_in_catalog(self):
        answer = self.server.get("/v1/catalog/node-services/agent-1").json() or {}
        return {service["ID"] for service in answer.get("Services") or []}

    def test_services_are_registered_with_their_tokens(self):
        web = self.token('service "web" { policy = "write" }')
        register = "/v1/agent/service/register"
        self.assertEqual(self.agent.put(register, {"Name": "web"}).status, 403)
        self.assertEqual(self.agent.put(register, {"Name": "other"}, **by(web)).status, 403)
        self.assertEqual(self.agent.put(register, {"Name": "web"}, **by(web)).status, 200)
        self.assertIn("web", self.services_in_catalog())
        removal = self.agent.put("/v1/agent/service/deregister/web", **by(web))
        self.assertEqual(removal.status, 200)
        self.assertNotIn("web", self.services_in_catalog())
        for secret in (MANAGER, RECOVERY, self.node, self.files, web):
            self.assertNotIn(secret, self.agent.log())
            self.assertNotIn(secret, self.agent.get("/v1/agent/self", **by(RECOVERY)).text())

    def test_forwarded_requests_carry_the_token_or_the_default_one(self):
        self.server.put("/v1/kv/a", "x")
        reader = self.token('key "a" { policy = "read" }')
        read = "/v1/kv/a?raw"
        self.assertEqual(self.agent.get(read).status, 403)
        self.assertEqual(self.agent.get(read, **by(WRONG)).text(), "ACL not found")
        for way in (by(reader), {"headers": {"Authorization": f"Bearer {reader}"}}):
            self.assertEqual(self.agent.get(read, **way).text(), "x")
        self.assertEqual(self.agent.get(f"{read}&token={reader}").text(), "x")
        done = self.agent.put("/v1/agent/token/default", {"Token": reader}, **by(RECOVERY))
        self.assertEqual(done.status, 200)
        self.assertEqual(self.agent.get(read).text(), "x")
        self.agent.kill()
        self.agent.start(wait=False)
        self.becomes(lambda: self.agent.get(read).status == 200, "the default token is gone")

    def test_recovery_token_is_authorized_to_write_only_its_own_agent(self):
        self.server.put("/v1/agent/token/agent_recovery", {"Token": RECOVERY})
        for node in (self.server, self.agent):
            questions = [{"Resource": resource, "Segment": segment, "Access": "write"}
                         for resource, segment in (("agent", node.node), ("agent", "other"),
                                                   ("key", "a"))]
            answer = node.request("POST", "/v1/internal/acl/authorize", questions, **by(RECOVERY))
            self.assertEqual([one["Allow"] for one in answer.json()], [True, False, False])

    def test_recovery_token_of_a_server_can_list_nodes(self):
        self.server.put("/v1/agent/token/agent_recovery", {"Token": RECOVERY})
        nodes = self.server.get("/v1/catalog/nodes", **by(RECOVERY)).json()
        self.assertIn("agent-1", [node["Node"] for node in nodes])
        self.assertIn("Permission denied", self.server.put("/v1/kv/a", "x", **by(RECOVERY)).text())

    def test_dns_results_are_filtered_by_its_token(self):
        def answer():
            return dig(self.agent.ports["dns"], "of-file.service.consul").addresses()

        self.assertEqual(answer(), [])
        done = self.agent.put("/v1/agent/token/dns", {"Token": self.node}, **by(RECOVERY))
        self.assertEqual(done.status, 200)
        self.becomes(answer, "DNS does not use its new token")

    def test_cached_permissions_apply_while_servers_are_down(self):
        reader = self.token('service_prefix "" { policy = "read" }')
        service = "/v1/agent/service/of-file"
        self.assertEqual(self.agent.get(service, **by(reader)).status, 200)
        self.server.kill()
        self.becomes(lambda: self.agent.get("/v1/kv/a").status == 500, "it still has a server")
        self.assertEqual(self.agent.get(service, **by(reader)).status, 200)
        self.assertEqual(self.agent.get(service, **by(WRONG)).status, 403)
        self.assertEqual(self.agent.get("/v1/agent/self", **by(RECOVERY)).status, 200)


if __name__ == "__main__":
    unittest.main()
