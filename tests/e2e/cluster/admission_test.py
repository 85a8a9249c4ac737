"""Admission control on a real server: rate limits, DNS rebinding protection and key quotas.

Oracle: Consul's documentation of limits.request_limits; the rest is specific to Conclave.
"""

import itertools
import unittest

from server_process import ServerProcess
from waiting import eventually


class Admission(unittest.TestCase):
    def serve(self, config):
        server = ServerProcess(config).start()
        self.addCleanup(server.close)
        return server

    def test_requests_above_the_rate_get_429_except_heartbeats(self):
        server = self.serve({"limits": {"request_limits": {"mode": "enforcing", "write_rate": 1}}})
        session = server.put("/v1/session/create", {"TTL": "60s"}).json()["ID"]
        answers = [server.put("/v1/kv/a", str(n)) for n in range(300)]
        refused = [answer for answer in answers if answer.status == 429]
        self.assertEqual({answer.status for answer in answers}, {200, 429})
        self.assertGreaterEqual(int(refused[0].headers["Retry-After"]), 1)
        self.assertEqual(refused[0].text(), "rate limit exceeded, try again later or against a "
                                            "different server")
        self.assertEqual(server.get("/v1/kv/a").status, 200)
        for _ in range(50):
            self.assertEqual(server.put(f"/v1/session/renew/{session}").status, 200)
        counted = 'consul_rpc_rate_limit_exceeded{limit_type="global/write"} '
        self.assertIn(f"{counted}{len(refused)}\n", server.get("/metrics").text())

    def test_limits_are_off_by_default(self):
        server = self.serve({})
        statuses = {server.put("/v1/kv/a", "b").status for _ in range(300)}
        self.assertEqual(statuses, {200})

    def test_browser_request_with_a_foreign_host_name_is_rejected(self):
        server = self.serve({"http_config": {"host_names": ["corp.example"]}})

        def status(host, **more):
            headers = {"Host": host, **{name.replace("_", "-"): v for name, v in more.items()}}
            return server.get("/v1/status/leader", headers=headers).status

        self.assertEqual(status("evil.example:8500", Accept_Language="en"), 403)
        self.assertEqual(status("consul.corp.example:8500", Accept_Language="en"), 200)
        self.assertEqual(status(server.address, Accept_Language="en"), 200)
        self.assertEqual(status("evil.example:8500"), 200)  # Non-browser clients are not affected.

    def test_a_full_quota_refuses_new_keys_until_there_is_room(self):
        server = self.serve({"storage": {"key_quotas": {"small/": {"keys": 3}}}})
        for n in range(3):
            self.assertEqual(server.put(f"/v1/kv/small/{n}", "x").status, 200)
        refused = server.put("/v1/kv/small/3", "x")
        self.assertEqual(refused.status, 500)
        self.assertIn('quota exceeded for prefix "small/" (3 of 3 keys)', refused.text())
        self.assertEqual(server.put("/v1/kv/small/0", "y").status, 200)
        self.assertEqual(server.put("/v1/kv/large/0", "y").status, 200)
        self.assertEqual(server.delete("/v1/kv/small/0").status, 200)
        eventually(lambda: server.put("/v1/kv/small/3", "x").status == 200)

    def test_token_quota_covers_all_keys_the_token_may_write(self):
        accessor = "b3b7a6f2-2b1c-4f0e-8d57-0f6a3e0f9d11"
        manager = "c0ffee00-1111-4222-8333-444444444444"
        writer = "c0ffee00-5555-4666-8777-888888888888"
        config = {"storage": {"token_quotas": {accessor: {"keys": 2}}},
                  "acl": {"enabled": True, "default_policy": "deny",
                          "tokens": {"initial_management": manager, "default": manager}}}
        server = self.serve(config)

        def put(key, token):
            return server.put(f"/v1/kv/{key}", "x", headers={"X-Consul-Token": token})

        eventually(lambda: server.put("/v1/acl/policy", {
            "Name": "a", "Rules": 'key_prefix "a/" { policy = "write" }'}).status == 200)
        made = server.put("/v1/acl/token", {"AccessorID": accessor, "SecretID": writer,
                                            "Policies": [{"Name": "a"}]})
        self.assertEqual(made.status, 200, made.text())
        for key in ("a/x", "a/y"):
            self.assertEqual(put(key, manager).status, 200)
        # Writes by other tokens also count, within a second.
        numbers = itertools.count()
        eventually(lambda: put(f"a/{next(numbers)}", writer).status == 500)
        self.assertIn("quota exceeded for this token", put("a/new", writer).text())
        self.assertEqual(put("a/x", writer).status, 200)
        self.assertEqual(put("a/new", manager).status, 200)


if __name__ == "__main__":
    unittest.main()
