"""The listener for metrics, the series of locks, queues, jobs and services, and the filters."""

import concurrent.futures
import contextlib
import os
import pathlib
import re
import shutil
import socket
import subprocess
import time
import unittest

from cluster import Cluster
from http_client import request
from server_process import ServerProcess, free_port
from waiting import eventually, eventually_equal

SEMAPHORE = 0xE0F69A2BAA414DE0
# What promtool objects to in an idle server's output, all of which Consul has too.
CONSULS_NAMES = {
    "consul_client_rpc", "consul_client_rpc_exceeded", "consul_client_rpc_failed",
    "consul_dns_stale_queries", "consul_raft_apply", "consul_raft_commitTime",
    "consul_raft_leader_lastContact", "consul_raft_state_candidate", "consul_raft_state_leader",
    "consul_rpc_accept_conn", "consul_rpc_query", "consul_rpc_rate_limit_exceeded",
    "consul_rpc_request", "consul_rpc_request_error", "consul_server_isLeader",
    "consul_session_ttl_invalidate"}


def ask(port, path="/metrics", method="GET"):
    return request(f"127.0.0.1:{port}", method, path)


def samples(text):
    pairs = (line.rsplit(" ", 1) for line in text.splitlines() if not line.startswith("#"))
    return {series: float(value) for series, value in pairs}


def promtool_objections(text):
    if shutil.which("promtool") is None:
        raise unittest.SkipTest("promtool is missing (scripts/deps ci installs prometheus)")
    ran = subprocess.run(["promtool", "check", "metrics"], input=text, text=True, check=False,
                         capture_output=True)
    return {line.split()[0] for line in (ran.stdout + ran.stderr).splitlines() if line}


class MetricsTest(unittest.TestCase):
    def serve(self, config=None):
        self.port = free_port()
        self.server = ServerProcess({"ports": {"metrics": self.port}, **(config or {})})
        self.addCleanup(self.server.close)
        return self.server.start()

    def scrape(self):
        return samples(ask(self.port).text())

    def expect(self, wanted):
        """Waits until the listener shows these values; None stands for no series."""
        shown = {}

        def read():
            nonlocal shown
            shown = self.scrape()
            return {series: shown.get(series) for series in wanted}

        eventually_equal(read, wanted)
        return shown

    def put(self, target, body=None):
        answer = self.server.put(target, body)
        self.assertEqual(answer.status, 200, answer.text())
        return answer

    def test_the_listener_serves_only_metrics_and_probes_and_needs_no_token(self):
        self.port = free_port()
        acl = {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": "root"}}
        server = ServerProcess({"ports": {"metrics": self.port}, "acl": acl})
        self.addCleanup(server.close)
        server.start(wait=False)
        eventually(lambda: "protocol=metrics" in server.log()
                   and ask(self.port, "/v1/agent/ready").status == 200, "not ready")
        self.assertEqual(server.get("/metrics").status, 403)
        self.expect({"consul_server_isLeader": 1})
        live = ask(self.port, "/v1/agent/live")
        self.assertEqual((live.status, live.text()), (200, "ok\n"))
        self.assertEqual(ask(self.port, "/").headers["Location"], "/metrics")
        self.assertIn("conclave_node_info", ask(self.port).text())
        for path in ("/v1/kv/a", "/v1/status/leader", "/v1/agent/self", "/v1/agent/metrics",
                     "/ui/"):
            self.assertEqual(ask(self.port, path + "?token=root").status, 404, path)
        self.assertEqual(ask(self.port, "/v1/agent/leave?token=root", "PUT").status, 404)

    def test_the_listener_answers_a_host_that_has_used_up_its_api_connections(self):
        server = self.serve({"limits": {"http_max_conns_per_client": 40}})
        with contextlib.ExitStack() as held:
            for _ in range(45):
                held.enter_context(socket.create_connection(("127.0.0.1", server.http_port)))
            self.assertEqual(ask(self.port).status, 200)

    def test_promtool_objects_only_to_consuls_names(self):
        server = self.serve()
        self.put("/v1/kv/a", "b")
        self.put("/v1/agent/service/register", {"Name": 'a"b\\c'})
        self.put("/v1/queue/gr%C3%BC%C3%9Fe", "x")
        self.expect({'conclave_queue_tasks{name="grüße",state="ready"}': 1,
                     r'conclave_service_instances{name="a\"b\\c",status="passing"}': 1})
        text = ask(self.port).text()
        self.assertIn("# TYPE consul_kvs_apply_seconds histogram\n", text)
        self.assertNotIn("consul_txn_apply", text)
        self.assertIn("\nconsul_txn_apply_count 0\n", server.get("/metrics").text())
        self.assertEqual(promtool_objections(text) - CONSULS_NAMES, set())

    def test_process_series_agree_with_the_kernel(self):
        before = time.time()
        server = self.serve()
        shown = self.scrape()
        process = pathlib.Path("/proc", str(server.process.pid))
        self.assertAlmostEqual(shown["process_open_fds"], len(os.listdir(process / "fd")), delta=10)
        limit = re.search(r"Max open files +(\d+)", (process / "limits").read_text())[1]
        self.assertEqual(shown["process_max_fds"], int(limit))
        self.assertTrue(before <= shown["process_start_time_seconds"] <= time.time())
        self.assertGreater(shown["process_cpu_seconds_total"], 0)

    def test_fair_locks_show_holders_waiters_and_times(self):
        server = self.serve()
        fence = self.put("/v1/lock/a?ttl=10m").text().strip()
        self.put("/v1/lock/mails?limit=2&refill=10m")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiter = pool.submit(server.put, "/v1/lock/a?ttl=10m&wait=1m")
            self.expect({'conclave_lock_holders{kind="fair"}': 1,
                         'conclave_lock_holders{kind="rate_limit"}': 1,
                         'conclave_lock_waiters{kind="fair"}': 1,
                         'conclave_lock_contended_waiters{name="a"}': 1})
            eventually(lambda: self.scrape()['conclave_lock_contended_wait_seconds{name="a"}'] > 1,
                       "the wait does not grow")
            server.delete(f"/v1/lock/a?fence={fence}")
            self.assertEqual(waiter.result().status, 200)
        shown = self.expect({'conclave_lock_contended_waiters{name="a"}': None,
                             'conclave_lock_wait_seconds_count{kind="fair"}': 2,
                             'conclave_lock_wait_seconds_count{kind="rate_limit"}': 1,
                             'conclave_lock_hold_seconds_count{kind="fair"}': 1})
        self.assertTrue(1 < shown['conclave_lock_wait_seconds_sum{kind="fair"}'] < 120)
        self.assertTrue(1 < shown['conclave_lock_hold_seconds_sum{kind="fair"}'] < 180)

    def test_session_locks_show_holders_and_every_hold(self):
        self.serve()
        one, other = (self.put("/v1/session/create", {"LockDelay": "0s"}).json()["ID"]
                      for _ in range(2))
        for _ in range(20):
            for verb in ("acquire", "acquire", "release"):
                self.put(f"/v1/kv/short?{verb}={one}", verb + str(time.time()))
        self.put(f"/v1/kv/long?acquire={one}")
        for session in (one, other):
            self.put(f"/v1/kv/pool/{session}?acquire={session}&flags={SEMAPHORE}")
        self.put(f"/v1/kv/pool/.lock?flags={SEMAPHORE}", {"Limit": 1, "Holders": {one: True}})
        self.expect({'conclave_lock_holders{kind="session"}': 2,
                     'conclave_lock_waiters{kind="session"}': 1,
                     'conclave_lock_hold_seconds_count{kind="session"}': 20})
        self.put(f"/v1/session/destroy/{one}")
        self.expect({'conclave_lock_holders{kind="session"}': 0,
                     'conclave_lock_hold_seconds_count{kind="session"}': 21})
        self.server.stop()
        self.server.start()
        self.put(f"/v1/kv/long?acquire={other}")
        self.put(f"/v1/kv/long?release={other}")
        self.expect({'conclave_lock_hold_seconds_count{kind="session"}': 1})

    def test_queues_show_their_tasks_until_they_are_empty(self):
        server = self.serve()
        for _ in range(3):
            self.put("/v1/queue/q?attempts=1", "x")
        self.put("/v1/queue/short", "x")
        task = self.put("/v1/queue/q/take").headers["X-Conclave-Task"]
        self.put(f"/v1/queue/q/return?task={task}")
        self.put("/v1/queue/q/take?lease=10m")
        self.expect({f'conclave_queue_tasks{{name="q",state="{state}"}}': 1
                     for state in ("ready", "taken", "dead")})
        eventually(lambda: 1 < self.scrape()['conclave_queue_oldest_age_seconds{name="q"}'] < 120,
                   "the age does not grow")
        task = self.put("/v1/queue/short/take").headers["X-Conclave-Task"]
        server.delete(f"/v1/queue/short?task={task}")
        self.expect({'conclave_queue_tasks{name="short",state="taken"}': None})

    def test_a_failed_job_shows_before_its_period_ends(self):
        self.serve()
        for name, code in (("good", 0), ("bad", 3)):
            fence = self.put(f"/v1/once/{name}?per=24h&ttl=10m").text().strip()
            self.expect({f'conclave_once_running{{name="{name}"}}': 1})
            self.put(f"/v1/once/{name}/end?fence={fence}&exit={code}")
        self.put("/v1/once/lost?per=24h&ttl=1s")
        shown = self.expect({'conclave_once_failed{name="good"}': 0,
                             'conclave_once_failed{name="bad"}': 1,
                             'conclave_once_failed{name="lost"}': 1,
                             'conclave_once_last_success_seconds{name="bad"}': 0})
        self.assertAlmostEqual(shown['conclave_once_last_success_seconds{name="good"}'],
                               time.time(), delta=200)

    def test_beyond_the_limit_failing_services_keep_their_series(self):
        self.serve()
        node = {"Node": "host", "Address": "127.0.0.1"}
        self.put("/v1/catalog/register", {**node, "Service": {"Service": "zebra"}, "Check": {
            "CheckID": "zebra", "Name": "zebra", "ServiceID": "zebra", "Status": "critical"}})
        for batch in range(21):
            self.put("/v1/txn", [{"Service": {"Verb": "set", "Node": "host", "Service": {
                "ID": f"s{batch}-{n}", "Service": f"s{batch}-{n}"}}} for n in range(50)])
        # With the service "consul" there are 1,052.
        shown = self.expect({'conclave_service_instances{name="zebra",status="critical"}': 1,
                             'conclave_service_instances{name="(others)",status="passing"}': 52})
        self.assertEqual(sum(name.startswith("conclave_service_") for name in shown), 3 * 1001)

    def test_filters_apply_to_every_route_and_follow_a_reload(self):
        server = self.serve({"telemetry": {"filter_default": False, "metrics_prefix": "eu",
                                           "prefix_filter": ["+eu.raft.peers", "eu.dns"]}})
        self.assertIn('the rule "eu.dns" is ignored', server.log())
        for text in (ask(self.port, "/metrics?unfiltered").text(), server.get("/metrics").text()):
            names = {series.split("{")[0] for series in samples(text)}
            self.assertEqual({name for name in names if not name.startswith("process_")}
                             - {"conclave_problem"}, {"eu_raft_peers", "conclave_node_info"})
        self.assertEqual(server.get("/v1/agent/metrics").json()["Counters"], [])
        self.assertIn("\nconsul_raft_apply ", server.get("/metrics?unfiltered").text())
        self.assertIn('"consul.raft.apply"', server.get("/v1/agent/metrics?unfiltered").text())
        server.config["telemetry"] = {"prefix_filter": ["-consul.raft.peers"]}
        server.command()  # Writes the file.
        self.put("/v1/agent/reload")
        self.expect({"consul_server_isLeader": 1, "consul_raft_peers": None})

    def test_a_port_that_the_api_has_is_refused(self):
        server = ServerProcess()
        self.addCleanup(server.close)
        server.config = {"ports": {"metrics": server.http_port}}
        ran = subprocess.run(server.command(), capture_output=True, text=True, check=False,
                             timeout=60)
        self.assertNotEqual(ran.returncode, 0)
        self.assertIn("ports.metrics: the HTTP API has this port", ran.stderr)

    def test_all_nodes_name_their_cluster_and_only_the_leader_counts_a_hold(self):
        cluster = Cluster(3)
        agent = cluster.add_agent("agent-1")
        for node in (*cluster.members, agent):
            node.ports["metrics"] = free_port()
        etcd_port = cluster.members[0].ports["etcd"] = free_port()

        def cluster_ids():
            ids = set()
            for node in (*cluster.members, agent):
                role = "agent" if node is agent else "server"
                info = rf'(?m)^conclave_node_info{{dc="dc1",cluster_id="(.*)",node="{node.node}",' \
                       rf'role="{role}"}} 1$'
                ports = [node.ports["metrics"], node.http_port]
                ports += [etcd_port] if node is cluster.members[0] else []
                ids |= {re.search(info, ask(port).text())[1] for port in ports}
            return ids

        def total(series):
            return sum(samples(ask(node.ports["metrics"]).text()).get(series, 0)
                       for node in cluster.members)

        with cluster:
            agent.start(wait=False)
            agent.wait_until_listed()
            eventually(lambda: "" not in cluster_ids(), "a node has no cluster", cluster)
            self.assertEqual(len(cluster_ids()), 1)
            fence = agent.put("/v1/lock/a?ttl=10m").text().strip()
            agent.delete(f"/v1/lock/a?fence={fence}")
            holds = 'conclave_lock_hold_seconds_count{kind="fair"}'
            agent.put("/v1/queue/q", "x")
            eventually(lambda: total('conclave_queue_tasks{name="q",state="ready"}') == 3
                       and total(holds), "not counted", cluster)
            self.assertEqual(total(holds), 1)


if __name__ == "__main__":
    unittest.main()
