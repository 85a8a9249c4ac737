"""The audit log of a real server and agent records writes and denials, and never secrets.

Oracle: the audit log format in Consul Enterprise's manual.
"""

import http.server
import json
import pathlib
import threading
import unittest

from cluster import Cluster
from server_process import ServerProcess
from waiting import eventually

MANAGER = "c0ffee00-1111-4222-8333-444444444444"  # test-only secret
WRONG = "bad00bad-1111-4222-8333-444444444444"  # matches no token
ACCESS = {"acl": {"enabled": True, "default_policy": "deny",
                  "tokens": {"initial_management": MANAGER}}}


def by(token):
    return {"headers": {"X-Consul-Token": token}}


def text_of(node):
    """Returns the whole log, oldest file first."""
    files = sorted(pathlib.Path(node.data_dir, "audit").glob("audit-*.json"))
    return "".join(file.read_text() for file in files)


def lines_of(node, method, endpoint):
    """Returns the payloads logged for one request."""
    payloads = [json.loads(line)["payload"] for line in text_of(node).splitlines()]
    return [payload for payload in payloads
            if payload["request"] == {**payload["request"], "operation": method,
                                      "endpoint": endpoint}]


class Collector:
    """An HTTP sink that accepts lines while `status` is a success code."""

    def __init__(self):
        self.status = 204
        self.text = ""
        self.authorization = None
        collector = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"])).decode()
                if collector.status == 204:
                    collector.text += body
                    collector.authorization = self.headers["Authorization"]
                self.send_response(collector.status)
                self.end_headers()

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}/lines"
        self.thread = threading.Thread(target=self.server.serve_forever)
        self.thread.start()

    def close(self):
        self.server.shutdown()
        self.thread.join()
        self.server.server_close()


class AuditLog(unittest.TestCase):
    def serve(self, config):
        server = ServerProcess(config).start(wait=False)
        self.addCleanup(server.close)
        eventually(lambda: server.get("/v1/acl/token/self", **by(MANAGER)).status == 200)
        return server

    def only_line(self, server, method, endpoint):
        eventually(lambda: lines_of(server, method, endpoint))
        found = lines_of(server, method, endpoint)
        self.assertEqual(len(found), 1, found)
        return found[0]

    def test_writes_refusals_and_changes_of_rules_are_recorded_without_secrets(self):
        server = self.serve({**ACCESS, "audit": {"enabled": True}})
        manager = server.get("/v1/acl/token/self", **by(MANAGER)).json()["AccessorID"]

        self.assertEqual(server.put("/v1/kv/app/a?flags=7", "a value", **by(MANAGER)).status, 200)
        written = self.only_line(server, "PUT", "/v1/kv/app/a")
        index = server.get("/v1/kv/app/a", **by(MANAGER)).json()[0]["ModifyIndex"]
        self.assertEqual(written["auth"], {"accessor_id": manager})
        self.assertEqual(written["request"]["remote_addr"], "127.0.0.1")
        self.assertEqual(written["response"], {"status": "200"})
        self.assertEqual(written["changes"], [{"action": "kv.set", "name": "app/a"}])
        self.assertEqual((written["allowed"], written["revision"]), (True, index))

        server.put("/v1/agent/service/register", {"Name": "web"}, **by(MANAGER))
        for method, path, action, name in (
                ("DELETE", "/v1/history/key/app/a", "history.purge", "app/a"),
                ("PUT", "/v1/agent/service/deregister/web", "service.deregister", "web")):
            server.request(method, path, **by(MANAGER))
            self.assertEqual(self.only_line(server, method, path)["changes"],
                             [{"action": action, "name": name}])

        made = server.put("/v1/acl/token", {"Description": "new"}, **by(MANAGER)).json()
        changed = self.only_line(server, "PUT", "/v1/acl/token")
        self.assertEqual(changed["changes"],
                         [{"action": "acl.token.write", "name": made["AccessorID"]}])

        denied = server.get("/v1/kv/app/a", **by(made["SecretID"]))
        self.assertEqual(denied.status, 403)
        refused = self.only_line(server, "GET", "/v1/kv/app/a")
        self.assertEqual(refused["auth"], {"accessor_id": made["AccessorID"]})
        self.assertEqual((refused["allowed"], refused["reason"]), (False, denied.text()))

        unknown = server.put("/v1/kv/b", "x", **by(WRONG))
        self.assertEqual(unknown.status, 403)
        self.assertEqual(self.only_line(server, "PUT", "/v1/kv/b")["reason"], "ACL not found")

        operations = [{"KV": {"Verb": "set", "Key": "t", "Value": "eA=="}}]
        self.assertEqual(server.put("/v1/txn", operations, **by(made["SecretID"])).status, 409)
        together = self.only_line(server, "PUT", "/v1/txn")
        self.assertEqual(together["changes"], [{"action": "kv.set", "name": "t"}])
        self.assertFalse(together["allowed"])

        server.request("DELETE", f"/v1/acl/token/{made['SecretID']}", **by(MANAGER))
        self.only_line(server, "DELETE", "/v1/acl/token/<hidden>")
        for secret in (MANAGER, WRONG, made["SecretID"], "a value"):
            self.assertNotIn(secret, text_of(server))

    def test_the_authorizing_node_writes_the_entry(self):
        with Cluster(1, config={"audit": {"enabled": True}}) as cluster:
            server = cluster.members[0]
            agent = cluster.add_agent("agent-1", config={"audit": {"enabled": True}})
            agent.start(wait=False)
            agent.wait_until_listed()
            self.assertEqual(agent.put("/v1/kv/a", "b").status, 200)
            self.assertEqual(agent.put("/v1/agent/service/register", {"Name": "web"}).status, 200)
            eventually(lambda: lines_of(agent, "PUT", "/v1/agent/service/register"), "no line",
                       cluster)
            registered = lines_of(agent, "PUT", "/v1/agent/service/register")
            self.assertEqual(registered[0]["changes"],
                             [{"action": "service.register", "name": "web"}])
            eventually(lambda: lines_of(server, "PUT", "/v1/kv/a"), "no line", cluster)
            self.assertEqual(lines_of(agent, "PUT", "/v1/kv/a"), [])

    def test_failing_enforced_log_blocks_only_writes(self):
        collector = Collector()
        self.addCleanup(collector.close)
        server = self.serve({**ACCESS, "audit": {"enabled": True, "sink": {"far": {
            "type": "http", "url": collector.url, "authorization": "Bearer of-the-test",
            "delivery_guarantee": "enforced"}}}})
        self.assertEqual(server.put("/v1/kv/a", "b", **by(MANAGER)).status, 200)
        # The line was written before the response was sent.
        self.assertIn('"endpoint":"/v1/kv/a"', collector.text)
        self.assertEqual(collector.authorization, "Bearer of-the-test")

        collector.status = 500
        session = server.put("/v1/session/create", {"TTL": "60s"}, **by(MANAGER))
        self.assertEqual(session.status, 200)  # The sink failure has not been detected yet.
        eventually(lambda: server.put("/v1/kv/a", "c", **by(MANAGER)).status == 503)
        refused = server.put("/v1/kv/a", "c", **by(MANAGER))
        self.assertIn('the audit log "far" cannot be written: ', refused.text())
        self.assertEqual(server.get("/v1/kv/a?raw", **by(MANAGER)).text(), "b")
        renewed = server.put(f"/v1/session/renew/{session.json()['ID']}", **by(MANAGER))
        self.assertEqual(renewed.status, 200)

        collector.status = 204
        eventually(lambda: server.put("/v1/kv/a", "d", **by(MANAGER)).status == 200)
        self.assertIn('"endpoint":"/v1/session/create"', collector.text)


if __name__ == "__main__":
    unittest.main()
