"""A client that leaks pays for it alone, whatever it leaks, at an agent and at a server."""

import os
import resource
import socket
import time
import unittest
from unittest import mock

from leaks import BLOCKS, Bystander, Leaker, Site, http_leak
from waiting import eventually

CONNECTIONS = {"http_max_conns_per_client": 100, "http_max_blocking_conns_per_client": 100}
LEAKED_MAX = 1500  # Connections. Every limit of these tests is far lower.


class Leaks(unittest.TestCase):
    def start(self, calls=4096, **limits):
        self.enterContext(
            mock.patch.dict(os.environ, CONCLAVE_TEST_THRESHOLDS=f"rpc_calls={calls}"))
        self.site = self.enterContext(Site({"memory_budget_bytes": "3MB", **limits}))
        self.queries = http_leak("queries", f"GET /v1/kv/leak#?{BLOCKS}", self.site.careless)
        return self.site

    def fill(self, leaker, bystander):
        deadline = time.monotonic() + 120
        while not leaker.has_paid:
            self.assertLess(time.monotonic(), deadline, "the leak is never refused")
            if leaker.opened < LEAKED_MAX:
                leaker.open(8 if leaker.leak.per_connection == 1 else 1)
            bystander.must("GET", "/v1/kv/quiet")  # It also keeps the leak at the node's pace.
            leaker.read()
        leaker.open(4)
        bystander.check()

    def leak_each(self, node, leaks):
        with Bystander(self.site, node) as bystander:
            for leak in leaks:
                with self.subTest(leak.name), Leaker(node, leak) as leaker:
                    self.fill(leaker, bystander)
                    print(f"{leak.name}: {leaker.opened * leak.per_connection}", flush=True)
                eventually(lambda: self.is_released(node), f"{leak.name} is not released")

    def is_released(self, node):
        clients = self.site.server.get("/v1/operator/clients").json()["Clients"]
        return (self.site.metric(node, "consul_http_connections_open") < 10
                and not any(one["MemoryBytes"] > 20_000 and one["Name"] == self.site.accessor
                            for one in clients))

    def leak_everything(self, node):
        leaks = self.site.leaks(node)
        self.assertLess({"GET /v1/kv/", "GET /v1/stream", "PUT /v1/queue/*/take"},
                        {leak.name for leak in leaks})
        self.leak_each(node, leaks)

    def test_everything_at_a_server(self):
        self.leak_everything(self.start(**CONNECTIONS).server)

    def test_everything_at_an_agent(self):
        self.leak_everything(self.start(calls=48, **CONNECTIONS).agent)

    def test_memory_at_a_server_through_an_agent(self):
        site = self.start()
        self.leak_each(site.agent, [self.queries])

    def test_descriptors(self):
        server = self.start().server
        resource.prlimit(server.process.pid, resource.RLIMIT_NOFILE, (600, 600))
        self.leak_each(server, [self.queries])
        self.assertRegex(server.log(), "descriptors for clients are in use|near its open file")
        self.assertNotIn("cannot accept", server.log())

    def test_hanging_checks_leave_descriptors_for_a_healthy_service(self):
        agent = self.start().agent
        resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE, (300, 300))
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=1000))
        hanging = {"HTTP": f"http://127.0.0.1:{silent.getsockname()[1]}/", "Interval": "1s",
                   "Timeout": "10m"}
        for number in range(10):
            agent.put("/v1/agent/service/register",
                      {"Name": "hangs", "ID": f"hangs-{number}", "Checks": [hanging] * 40})
        eventually(lambda: "service:hangs holds" in agent.get("/v1/operator/problems").text(),
                   "doctor does not name the service")
        agent.put("/v1/agent/service/register",
                  {"Name": "well", "Check": {"TCP": agent.address, "Interval": "1s"}})
        eventually(lambda: agent.get("/v1/agent/health/service/id/well").status == 200,
                   "the healthy service does not pass")

    def test_doctor_names_a_client_of_an_agent_before_the_pool_is_full(self):
        site = self.start(calls=48)
        with Leaker(site.agent, self.queries) as leaker:
            leaker.open(40)
            for node in (site.agent, site.server):
                said = f"At {node.node}, the client {site.accessor} holds 40 of the 48 forwarded"
                eventually(lambda: said in node.get("/v1/operator/problems").text(), said)
            leaker.read()
            self.assertFalse(leaker.has_paid)

    def test_a_client_without_a_token_can_lock_and_renew_beside_its_own_leak(self):
        agent = self.start(calls=48, **CONNECTIONS).agent
        for target in ("/v1/stream?on=kv:leak/#", "/v1/kv/leak"):
            with Leaker(agent, http_leak("", f"GET {target}", "")) as leaker:
                leaker.open(110)
                eventually(lambda: leaker.read(0.1) or leaker.has_paid, "the leak is not refused")
                fence = agent.put("/v1/lock/own?shared&ttl=1m&wait=1m").json()
                self.assertEqual(agent.put(f"/v1/lock/own/renew?fence={fence}").status, 200)

    def test_a_query_that_waits_in_its_handler_is_evicted_too(self):
        site = self.start(**CONNECTIONS)
        careless, quiet = (http_leak("", f"GET /v1/acl/roles?{BLOCKS}", token)
                           for token in (site.careless, site.quiet))
        with Leaker(site.server, careless) as leaker, Leaker(site.server, quiet) as other:
            # Beside 100 connections that the server has not read yet, the poll would evict one.
            for count in (90, 10):
                leaker.open(count)
                eventually(lambda: f"holds {leaker.opened} of"
                           in site.server.get("/v1/operator/problems").text(), "it holds fewer")
            other.open(1)
            eventually(lambda: leaker.read(0.1) or leaker.has_paid, "nothing is evicted")
            other.read()
            self.assertFalse(other.has_paid)
            other.open(5)
            eventually(lambda: site.metric(site.server, "conclave_clients_evicted") >= 6, "too few")
        eventually(lambda: self.is_released(site.server), "the evicted queries go on")

    def test_a_full_pool_of_jobs_refuses_only_its_largest_holder(self):
        site = self.start()
        for number in range(1001):
            answer = site.server.put(f"/v1/once/job-{number}?per=24h&ttl=1h")
        self.assertEqual(answer.headers["X-Conclave-Reason"], "no_space")
        other = site.server.request("PUT", "/v1/once/other?per=24h", b"",
                                    {"X-Consul-Token": site.quiet})
        self.assertEqual(other.status, 200)

    def test_any_name_is_a_valid_label(self):
        server = self.start().server
        fence = server.put("/v1/once/pr%FCfung?per=1h").json()
        server.put(f"/v1/once/pr%FCfung/end?fence={fence}&exit=1")
        eventually(lambda: 'object="pr\ufffdfung"' in server.get("/metrics").text(), "no problem")


if __name__ == "__main__":
    unittest.main()
