"""Causes problems on a real cluster, and sees them in /v1/operator/problems until they end. The
unit tests of daemon/operations/problems do that for every rule; these show that the facts reach
the rules."""

import contextlib
import json
import pathlib
import signal
import tempfile
import unittest

from cluster import Cluster
from waiting import eventually

# The test machine may really have these.
OF_THE_MACHINE = ("disk_low", "writes_slow", "leader_unstable")


def problems(node, token=""):
    """Returns the problems by "name object"."""
    answer = node.get("/v1/operator/problems", headers={"X-Consul-Token": token})
    if answer.status != 200:
        return {f"status {answer.status}": answer.text()}
    return {f"{one['Name']} {one['Object']}".strip(): one for one in answer.json()["Problems"]
            if one["Name"] not in OF_THE_MACHINE}


class ProblemsTest(unittest.TestCase):
    def expect(self, node, *names, token=""):
        """Waits until the node reports exactly these problems, and returns them."""
        found = {}

        def holds():
            found.clear()
            found.update(problems(node, token))
            return set(found) == set(names)
        eventually(holds, lambda: f"expected {names}, found {json.dumps(found, indent=1)}")
        return found

    def put(self, node, target, body=None, token=""):
        answer = node.put(target, body, headers={"X-Consul-Token": token})
        self.assertEqual(answer.status, 200, answer.text())
        return answer


class Workloads(ProblemsTest):
    def test_services_nodes_jobs_and_queues(self):
        with Cluster(1) as cluster:
            server = cluster.members[0]
            agent = cluster.add_agent("host").start().wait_until_listed()
            self.expect(agent)
            for name in ("web-1", "web-2"):
                self.put(agent, "/v1/agent/service/register", {
                    "Name": "web", "ID": name, "Check": {"CheckID": name, "TTL": "1h"}})
            since = self.expect(agent, "service_down web")["service_down web"]["Since"]
            self.assertEqual(problems(server)["service_down web"]["Since"], since)
            self.assertRegex(server.get("/metrics").text(),
                             r'conclave_problem\{.*name="service_down".*object="web".*\} 1')
            self.assertIn("! service_down since " + since, agent.run("why", "web").stdout)
            self.put(agent, "/v1/agent/check/pass/web-1")
            self.put(agent, "/v1/agent/check/warn/web-2")
            self.expect(agent)
            self.put(agent, "/v1/agent/check/fail/web-2?note=refused")
            eventually(lambda: problems(agent).get("service_degraded web", {}).get(
                "Evidence", "").endswith("on host is critical: refused"), "no output", cluster)
            self.put(agent, "/v1/agent/check/pass/web-2")
            self.put(agent, "/v1/agent/check/register", {"Name": "disk", "TTL": "1h"})
            self.expect(agent, "service_down web", "node_check_failing host")
            self.put(agent, "/v1/agent/check/deregister/disk")
            self.expect(agent)
            self.assertNotIn('name="service_down"', server.get("/metrics").text())

            self.assertEqual(agent.run("once", "-per=2s", "report", "--", "false").returncode, 1)
            self.expect(agent, "job_failed report", "job_missed report")
            self.assertIn("exit code 1", agent.run("why", "report").stdout)
            agent.run("once", "-forget", "report")
            agent.run("queue", "put", "-attempts=1", "mails", "hello")
            agent.run("queue", "take", "mails", "--", "false")
            self.expect(agent, "dead_letters mails")
            agent.run("queue", "retry", "mails")
            self.put(server, "/v1/catalog/register", {
                "Node": "lost", "Address": "192.0.2.1",
                "Check": {"CheckID": "serfHealth", "Name": "Serf", "Status": "passing"}})
            self.expect(agent, "node_without_agent lost")
            self.put(server, "/v1/catalog/deregister", {"Node": "lost"})

            for _ in range(3):
                self.put(agent, "/v1/agent/check/fail/web-1")
                self.put(agent, "/v1/agent/check/pass/web-1")
            self.expect(agent, "check_flapping host")
            agent.kill()
            found = self.expect(server, "node_down host", "service_down web")
            self.assertGreaterEqual(found["node_down host"]["Since"], since)
            self.put(server, "/v1/agent/force-leave/host")
            self.expect(server)

    def test_a_token_sees_what_it_may_read(self):
        acl = {"enabled": True, "default_policy": "deny",
               "tokens": {"initial_management": "root", "agent": "root"}}
        with contextlib.closing(Cluster(1, {"acl": acl})) as cluster:
            server = cluster.members[0]
            server.start(wait=False)
            self.expect(server, token="root")
            for name in ("web", "secret"):
                self.put(server, "/v1/catalog/register", {
                    "Node": "far", "Address": "192.0.2.1", "Service": {"Service": name},
                    "Check": {"Name": name, "ServiceID": name, "Output": "hidden"}}, "root")
            self.expect(server, "service_down web", "service_down secret", token="root")
            self.put(server, "/v1/acl/policy",
                     {"Name": "web", "Rules": 'service "web" { policy = "read" }'}, "root")
            token = self.put(server, "/v1/acl/token", {"Policies": [{"Name": "web"}]},
                             "root").json()["SecretID"]
            found = self.expect(server, "service_down web", "not_checked", token=token)
            self.assertNotRegex(json.dumps(found), "hidden|secret|far")
            self.expect(server, "not_checked")
            unknown = server.get("/v1/operator/problems", headers={"X-Consul-Token": "unknown"})
            self.assertEqual(unknown.status, 403)


class Servers(ProblemsTest):
    def test_every_node_reports_the_facts_of_all_servers(self):
        with tempfile.TemporaryDirectory() as more, Cluster(3) as cluster:
            leader, (sick, other) = cluster.leader(), cluster.followers()
            agent = cluster.add_agent("host").start().wait_until_listed()
            sick.stop()
            sick.arguments = ["-config-dir", more]
            sick.extra = {"max_query_time": "5m", "storage": {"free_space_min_bytes": 1 << 50}}
            sick.start()
            for node in (leader, other, agent):
                self.expect(node, "settings_differ", f"disk_reserve_reached {sick.node}")
            sick.stop()
            sick.extra = {}
            sick.start()
            self.expect(other)

            file = pathlib.Path(more, "extra.json")
            for text, problem in (("{", "config_invalid"),
                                  ('{"ports": {"etcd": 1}}', "restart_needed")):
                file.write_text(text)
                sick.signal(signal.SIGHUP)
                self.expect(other, f"{problem} {sick.node}")
            file.unlink()
            sick.signal(signal.SIGHUP)
            self.expect(other)

    def test_without_a_leader_a_server_names_those_that_it_cannot_reach(self):
        with Cluster(3) as cluster:
            leader, (hung, left) = cluster.leader(), cluster.followers()
            agent = cluster.add_agent("host").start().wait_until_listed()
            hung.signal(signal.SIGSTOP)
            self.addCleanup(hung.kill)
            self.expect(left, f"server_unreachable {hung.node}", "no_failure_tolerance")
            leader.kill()
            self.expect(left, "no_leader", f"server_unreachable {hung.node}",
                        f"server_unreachable {leader.node}")
            why = left.run("why", leader.node)
            self.assertEqual(why.returncode, 1)
            self.assertRegex(why.stderr, r"has no leader(.|\n)*! server_unreachable since")
            hung.kill()
            left.kill()
            self.expect(agent, "agent_cut_off host")
            for server in cluster.members:
                server.start(wait=False)
            self.expect(agent)

    def test_servers_that_founded_clusters_of_their_own(self):
        with Cluster(1) as one, Cluster(1) as two:
            lone = two.members[0]
            lone.stop()
            two.expect = 3
            lone.arguments = ["-retry-join", one.members[0].join_address]
            lone.start()
            self.expect(lone, f"foreign_server {lone.node}", "too_few_servers")
            lone.stop()
            two.expect, lone.arguments = 1, []
            self.expect(lone.start())

    def test_a_server_without_bootstrap_expect_names_the_setting(self):
        cluster = Cluster(1, expect=0)
        self.addCleanup(cluster.close)
        server = cluster.members[0]
        server.start(wait=False)
        eventually(lambda: "bootstrap_expect is not set" in server.run("doctor").stdout,
                   "doctor does not name the setting", cluster)


if __name__ == "__main__":
    unittest.main()
