#!/usr/bin/python3
"""Services without an agent: any server takes each request, and the leader runs the checks."""

import concurrent.futures
import http.server
import pathlib
import re
import tempfile
import threading
import unittest

from cluster import Cluster
from server_process import ServerProcess, free_port
from waiting import eventually

ON = {"agentless": {"services": True, "external_checks": True}}
MANAGER = "5c1d7e52-0b43-4a96-8f27-3d9e6a1b4c70"


class Backend(http.server.ThreadingHTTPServer):
    """The target of checks. It answers only while `gate` is set."""

    def __init__(self, test):
        self.status, self.secrets, self.gate = 200, [], threading.Event()
        self.gate.set()
        backend = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                backend.secrets.append(self.headers["Authorization"])
                backend.gate.wait()
                self.send_response(backend.status)
                self.send_header("Content-Length", "0")
                self.end_headers()

            def log_message(self, *_):
                pass

        super().__init__(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()
        for step in self.server_close, self.shutdown, self.gate.set:
            test.addCleanup(step)
        self.check = {"HTTP": f"http://127.0.0.1:{self.server_port}/", "Interval": "1s",
                      "Timeout": "60s", "Header": {"Authorization": ["hush"]}}


def register(server, name, check=None, headers=None, **fields):
    body = {"Name": name, "Address": "127.0.0.1", "Port": 80, "Check": check, **fields}
    return server.put("/v1/agent/service/register", body, headers=headers)


def external(node, name, definition, **meta):
    return {"Node": node, "Address": "127.0.0.1", "NodeMeta": {"external-node": "true", **meta},
            "Service": {"Service": name},
            "Check": {"CheckID": "same", "ServiceID": name, "Status": "passing",
                      "Definition": definition}}


def health(server, name):
    """The status of each check of the service."""
    answer = server.get(f"/v1/health/checks/{name}")
    return [check["Status"] for check in answer.json()] if answer.status == 200 else None


def nodes_of(server, name):
    return [one["Node"] for one in server.get(f"/v1/catalog/service/{name}").json()]


def metric(server, name):
    text = server.get("/metrics").text()
    return float(re.search(rf"(?m)^conclave_agentless_{name}\w* (\S+)$", text)[1])


def problems(server):
    return server.get("/v1/operator/problems").text()


class Case(unittest.TestCase):
    def ok(self, answer):
        self.assertEqual(answer.status, 200, answer.body)
        return answer

    def refused(self, answer, status, text):
        self.assertEqual(answer.status, status, answer.body)
        self.assertIn(text, answer.text())

    def becomes(self, server, name, statuses):
        eventually(lambda: health(server, name) == statuses, f"{name} is not {statuses}")


class ThreeServers(Case):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(3, config=ON)
        for member, threads in zip(cls.cluster.members, (0, 2, 2), strict=True):
            member.extra = {"performance": {"front_threads": threads}}
        cls.addClassCleanup(cls.cluster.start().close)

    def setUp(self):
        self.leader = self.cluster.leader()
        self.one, self.other = self.cluster.followers()

    def test_each_request_can_go_to_another_server(self):
        a, b, c = self.one, self.leader, self.other
        for server in a, b, c:
            self.ok(register(server, "web", {"TTL": "10m"}))
        self.assertEqual(nodes_of(a, "web"), ["agentless"])
        for server, verb, status in (a, "pass", "passing"), (b, "warn", "warning"):
            self.ok(server.put(f"/v1/agent/check/{verb}/service:web"))
            self.becomes(c, "web", [status])
        self.ok(c.put("/v1/agent/check/update/service:web", {"Status": "passing", "Output": "up"}))
        self.becomes(a, "web", ["passing"])
        self.assertEqual(b.get("/v1/agent/checks").json()["service:web"]["Output"], "up")
        self.assertEqual(list(c.get("/v1/agent/services?filter=Service==web").json()), ["web"])

        self.ok(a.put("/v1/agent/service/maintenance/web?enable=true"))
        self.refused(c.get("/v1/agent/health/service/id/web?format=text"), 503, "maintenance")
        self.ok(b.put("/v1/agent/service/maintenance/web?enable=false"))
        self.assertEqual(len(self.ok(a.get("/v1/agent/health/service/name/web")).json()), 1)

        self.ok(c.put("/v1/agent/check/register", {"Name": "more", "ServiceID": "web", "TTL": "1s",
                                                   "Status": "passing"}))
        self.becomes(a, "web", ["critical", "passing"])
        self.ok(a.put("/v1/agent/check/deregister/more"))

        known = self.ok(c.get("/v1/agent/service/web")).json()["ContentHash"]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(c.get, f"/v1/agent/service/web?hash={known}&wait=5m")
            eventually(c.parked_queries, "the query does not wait")
            moved = self.ok(register(a, "web", Address="127.0.0.2"))
            self.assertEqual(waiting.result().json()["Address"], "127.0.0.2")
        self.assertIn("moved", moved.headers["X-Conclave-Warning"])

        self.ok(b.put("/v1/agent/service/deregister/web"))
        for path in ("check/pass/service:web", "service/deregister/web", "service/deregister/",
                     "check/deregister/service:web", "service/maintenance/web?enable=true"):
            self.assertEqual(c.put("/v1/agent/" + path).status, 404, path)

    def test_heartbeats_write_nothing_to_the_log(self):
        self.ok(register(self.one, "quiet", {"TTL": "10m", "Status": "passing"}))

        def last_index():
            return int(self.leader.get("/v1/agent/self").json()["Stats"]["raft"]["last_log_index"])

        def beats_without_entries():
            before = last_index()
            for number, server in enumerate(self.cluster.members * 10):
                self.ok(server.put(f"/v1/agent/check/pass/service:quiet?note={number}"))
            return last_index() == before

        # The servers' own upkeep may write in between.
        eventually(beats_without_entries, "heartbeats are written")

    def test_checks_and_statuses_outlive_the_leader(self):
        backend = Backend(self)
        self.ok(register(self.leader, "shop", backend.check))
        self.ok(register(self.leader, "beat", {"TTL": "10m", "Status": "passing"}))
        self.ok(self.one.put("/v1/catalog/register", external("managed", "db", backend.check)))
        self.becomes(self.one, "shop", ["passing"])
        self.leader.kill()
        self.addCleanup(self.cluster.wait_until_complete)
        self.addCleanup(self.leader.start)
        self.cluster.wait_for_leader()
        self.becomes(self.one, "beat", ["passing"])
        self.ok(self.other.put("/v1/agent/check/pass/service:beat"))
        backend.status = 500
        for name in "shop", "db":
            self.becomes(self.other, name, ["critical"])
        for name in "shop", "beat":
            self.ok(self.one.put(f"/v1/agent/service/deregister/{name}"))
        self.ok(self.one.put("/v1/catalog/deregister", {"Node": "managed"}))


class OneServer(Case):
    def start(self, config=None):
        server = ServerProcess(config=ON if config is None else config).start()
        self.addCleanup(server.close)
        return server

    def test_definitions_are_private_and_come_back_with_a_snapshot(self):
        server, backend = self.start(), Backend(self)
        self.ok(register(server, "shop", {**backend.check, "Body": "hush", "Token": "hush"}))
        self.becomes(server, "shop", ["passing"])
        self.assertEqual(set(backend.secrets), {"hush"})
        for path in ("health/service/shop", "agent/checks", "agent/health/service/id/shop",
                     "stream?on=check&after=1&once&old", "stream?on=check&snapshot&once"):
            text = self.ok(server.get("/v1/" + path)).text()
            self.assertIn("service:shop", text, path)
            self.assertNotIn("hush", text, path)

        saved = self.ok(server.get("/v1/snapshot")).body
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder, "saved")
            path.write_bytes(saved)
            self.assertIn("CheckDefinition", server.run("snapshot", "inspect", path).stdout)
            lines = server.run("snapshot", "decode", path).stdout.splitlines()
            shown, = (line for line in lines if '"CheckDefinition"' in line)
            self.assertIn('{"CheckID":"service:shop","ServiceID":"shop"}', shown)
        for_consul = self.ok(server.get("/v1/snapshot?format=consul")).body

        self.ok(server.put("/v1/catalog/deregister", {"Node": "agentless", "ServiceID": "shop"}))
        eventually(lambda: metric(server, "checks") == 0, "the check still runs")
        backend.status = 500
        self.ok(server.put("/v1/snapshot", saved))
        self.becomes(server, "shop", ["critical"])

        self.ok(server.put("/v1/snapshot", for_consul))
        eventually(lambda: "its definition is missing" in problems(server), "no problem is shown")
        self.ok(register(server, "shop", backend.check))
        self.becomes(server, "shop", ["critical"])
        eventually(lambda: "checks_not_run" not in problems(server), "the problem stays")

    def test_a_late_result_does_not_reach_a_new_definition(self):
        server, slow, failing = self.start(), Backend(self), Backend(self)
        slow.gate.clear()
        failing.status = 500
        self.ok(register(server, "late", slow.check))
        eventually(lambda: slow.secrets, "no probe")
        self.ok(server.put("/v1/agent/service/deregister/late"))
        self.ok(register(server, "late", failing.check))
        slow.gate.set()
        eventually(lambda: len(failing.secrets) > 1, "no probes")
        self.assertNotIn('"passing"', server.get("/v1/stream?on=check:late&after=1&once").text())
        self.assertEqual(len(slow.secrets), 1)

    def test_bad_definitions_change_nothing(self):
        server = self.start()
        self.refused(register(server, "bad", Address=""), 400, "Address")
        self.refused(register(server, "bad", Port=70_000), 400, "Port")
        self.refused(register(server, "bad", {"Args": ["true"], "Interval": "1s"}), 400, "Args")
        for field, value in ("TCP", "no port"), ("OSService", "unit"), ("ScriptArgs", ["true"]):
            body = external("n", "bad", {field: value})
            self.refused(server.put("/v1/catalog/register", body), 400, "Definition." + field)
        node = {"Node": "n", "Address": "127.0.0.1", "Meta": {"external-node": "true"}}
        check = {"Node": "n", "CheckID": "c", "Definition": {"HTTP": "no URL"}}
        txn = [{"Node": {"Verb": "set", "Node": node}}, {"Check": {"Verb": "set", "Check": check}}]
        self.refused(server.put("/v1/txn", txn), 400, "Definition.HTTP")
        self.refused(server.put("/v1/catalog/register", external("agentless", "bad", {})), 400,
                     "reserved")
        self.assertEqual(len(server.get("/v1/catalog/nodes").json()), 1)
        probed = self.ok(server.put("/v1/catalog/register",
                                    external("n", "db", {}, **{"external-probe": "true"})))
        self.assertIn("external-probe", probed.headers["X-Conclave-Warning"])

    def test_no_instance_takes_the_check_of_another(self):
        server, check = self.start(), {"CheckID": "health", "TTL": "10m"}
        self.ok(register(server, "first", check))
        self.refused(register(server, "second", check), 400, "CheckID")
        self.ok(register(server, "third"))
        self.refused(server.put("/v1/agent/check/register",
                                {**check, "Name": "health", "ServiceID": "third"}), 400, "CheckID")
        self.assertEqual((health(server, "first"), nodes_of(server, "second")), (["critical"], []))

    def test_a_repeated_registration_keeps_the_status_and_a_lost_mark_is_announced(self):
        server, backend = self.start(), Backend(self)
        body = external("n", "db", backend.check)
        del body["Check"]["Status"]
        self.ok(server.put("/v1/catalog/register", body))
        self.becomes(server, "db", ["passing"])
        before = server.get("/v1/health/checks/db").json()
        self.ok(server.put("/v1/catalog/register", body))
        self.assertEqual(server.get("/v1/health/checks/db").json(), before)

        bare = self.ok(server.put("/v1/catalog/register", {"Node": "n", "Address": "127.0.0.1"}))
        self.assertIn("external-node", bare.headers["X-Conclave-Warning"])
        eventually(lambda: "is no longer run" in server.log(), "the leader logs nothing")

    def test_a_transaction_keeps_the_status_and_announces_a_lost_mark_too(self):
        server, backend = self.start(), Backend(self)
        body = external("n", "db", backend.check)
        del body["Check"]["Status"]
        self.ok(server.put("/v1/catalog/register", body))
        self.becomes(server, "db", ["passing"])
        check = {"Verb": "set", "Check": {**body["Check"], "Node": "n"}}
        (result,) = self.ok(server.put("/v1/txn", [{"Check": check}])).json()["Results"]
        self.assertEqual(result["Check"]["Status"], "passing")

        node = {"Verb": "set", "Node": {"Node": "n", "Address": "127.0.0.1"}}
        bare = self.ok(server.put("/v1/txn", [{"Node": node}]))
        self.assertIn("external-node", bare.headers["X-Conclave-Warning"])

    def test_the_guard_keeps_instances_that_fail_together(self):
        server = self.start()
        closed = {"TCP": f"127.0.0.1:{free_port()}", "Interval": "1s",
                  "DeregisterCriticalServiceAfter": "1s"}
        self.ok(server.put("/v1/catalog/register", external("alone", "db", closed)))
        eventually(lambda: not nodes_of(server, "db"), "a single failure is not deregistered")

        txn = []
        for number in range(12):
            node = f"n{number}"
            txn += [{"Node": {"Verb": "set", "Node": {"Node": node, "Address": "127.0.0.1",
                                                      "Meta": {"external-node": "true"}}}},
                    {"Service": {"Verb": "set", "Node": node, "Service": {"Service": "db"}}},
                    {"Check": {"Verb": "set", "Check": {"Node": node, "CheckID": "same",
                                                        "ServiceID": "db", "Definition": closed}}}]
        self.ok(server.put("/v1/txn", txn))
        eventually(lambda: metric(server, "deregistrations_held") == 12, "the guard does not hold")
        eventually(lambda: "deregistrations_held" in problems(server), "no problem is shown")
        self.assertEqual(len(nodes_of(server, "db")), 12)

    def test_what_was_there_before_the_setting_goes_on_working(self):
        server = self.start({"services": [{"name": "of-file", "check": {"ttl": "10m"}}]})
        for name in "old", "moves":
            self.ok(register(server, name, {"TTL": "10m"}))
        self.ok(server.put("/v1/catalog/register", {"Node": "agentless", "Address": "127.0.0.9"}))
        server.stop()
        server.config |= ON
        server.start()

        self.ok(register(server, "meanwhile"))
        eventually(lambda: nodes_of(server, "meanwhile") == [server.node], "it is not local")
        eventually(lambda: "agentless_name_taken" in problems(server), "no problem is shown")
        self.ok(server.put("/v1/catalog/deregister", {"Node": "agentless"}))

        self.ok(register(server, "moves", {"TTL": "10m"}))
        self.ok(register(server, "job", ID="_nomad-task-1"))
        for name in "old", "moves", "of-file":
            self.ok(server.put(f"/v1/agent/check/pass/service:{name}"))
            self.becomes(server, name, ["passing"])
        for name, node in {"moves": "agentless", "old": server.node, "job": server.node}.items():
            self.assertEqual(nodes_of(server, name), [node])
        self.assertEqual(sorted(server.get("/v1/agent/services").json()),
                         ["_nomad-task-1", "meanwhile", "moves", "of-file", "old"])
        self.ok(server.put("/v1/agent/service/deregister/old"))
        eventually(lambda: not nodes_of(server, "old"), "the old service stays")


class Secured(Case):
    def test_a_service_needs_only_its_own_permission_and_moves_when_registered_again(self):
        acl = {"enabled": True, "default_policy": "deny",
               "tokens": {"initial_management": MANAGER, "default": MANAGER, "agent": MANAGER}}
        cluster = Cluster(3, config={"acl": acl, **ON})
        a, b, c = cluster.members
        c.extra = {"agentless": {}}
        self.addCleanup(cluster.start().close)

        def token(name):
            self.ok(a.put("/v1/acl/policy", {"Name": name,
                                             "Rules": f'service "{name}" {{ policy = "write" }}'}))
            made = self.ok(a.put("/v1/acl/token", {"Policies": [{"Name": name}]}))
            return {"X-Consul-Token": made.json()["SecretID"]}

        web, other = token("web"), token("other")
        eventually(lambda: "agentless.services" in problems(a), "servers that differ are not shown")
        self.ok(register(c, "web", {"TTL": "10m"}, web))
        self.assertEqual(register(a, "web", headers=other).status, 403)
        self.ok(register(a, "web", {"TTL": "10m"}, web))
        eventually(lambda: len(nodes_of(a, "web")) == 2, "the server without the setting differs")
        c.stop()
        c.extra = {}
        c.start()
        eventually(lambda: nodes_of(a, "web") == ["agentless"], "the local service stays")

        for answer in (register(b, "other", headers=other, ID="web"),
                       register(b, "other", {"CheckID": "service:web", "TTL": "1s"}, other),
                       b.get("/v1/agent/service/web", headers=other),
                       b.get("/v1/agent/health/service/id/web", headers=other),
                       b.put("/v1/agent/check/register", {"Name": "c", "ServiceID": "web",
                                                          "TTL": "1s"}, headers=other)):
            self.assertEqual(answer.status, 403, answer.body)
        for path in "services", "checks":
            hidden = self.ok(b.get("/v1/agent/" + path, headers=other))
            self.assertEqual(hidden.json(), {})
            self.assertEqual(hidden.headers["X-Consul-Results-Filtered-By-ACLs"], "true")
            self.assertEqual(len(c.get("/v1/agent/" + path, headers=web).json()), 1)
        for server, path in ((b, "check/pass/service:web"), (c, "check/fail/service:web"),
                             (a, "service/maintenance/web?enable=true"),
                             (b, "check/deregister/service:web"), (c, "service/deregister/web")):
            self.assertEqual(server.put("/v1/agent/" + path, headers=other).status, 403, path)
            self.ok(server.put("/v1/agent/" + path, headers=web))

        self.ok(register(a, "web", headers=web))
        namesake = cluster.add_agent("agentless")
        namesake.start(wait=False)
        eventually(lambda: "reserved for services" in namesake.log(), "an agent takes the name")
        self.assertEqual(nodes_of(a, "web"), ["agentless"])


if __name__ == "__main__":
    unittest.main()
