"""Locks, wait queue positions, tasks and streams while servers stop or are partitioned, or hosts
disappear."""

import json
import signal
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

from cluster import QUICK_ELECTIONS
from hosts import HostCluster, enter_own_network
from lock_client import LockClient
from waiting import eventually


class ThreeServersAndAnAgent(unittest.TestCase):
    def setUp(self):
        # The locks of connections survive only an election that ends within their lease.
        config = {**QUICK_ELECTIONS, "leave_on_terminate": False}
        self.cluster = self.enterContext(HostCluster(3, config))
        self.agent = self.cluster.add_agent("agent").start().wait_until_listed()
        self.threads = self.enterContext(ThreadPoolExecutor())

    def client(self, node, target):
        client = LockClient(node.address, f"/v1/lock/{target}")
        self.addCleanup(client.close)
        return client

    def waiter(self, node, target):
        name = target.partition("?")[0]
        before = self.look(name)["Waiting"]
        client = self.client(node, target)
        eventually(lambda: self.look(name)["Waiting"] > before, "it does not wait", self.cluster)
        return client

    def look(self, name):
        return self.cluster.leader().get(f"/v1/lock/{name}").json()

    def follow(self, node):
        curl = self.enterContext(subprocess.Popen(
            ["curl", "-fsN", "-m", "120", f"http://{node.address}/v1/stream?on=kv"],
            stdout=subprocess.PIPE))
        self.addCleanup(curl.kill)
        self.assertEqual(json.loads(curl.stdout.readline())["Kind"], "bookmark")
        events = (json.loads(line) for line in curl.stdout)
        return (event for event in events if event["Kind"] != "bookmark")

    def servers_of_the_agent(self):
        """Returns the server that the agent uses, and the other servers."""
        used = next(one for one in self.cluster.members if one.rpc_address == self.agent.server())
        return used, [one for one in self.cluster.members if one is not used]

    def test_agent_clients_keep_locks_and_positions_when_its_server_stops_or_dies(self):
        holder = self.client(self.agent, "a")
        holder.token()
        first, second = (self.waiter(self.agent, f"a?wait=5m{more}") for more in ("&ttl=1h", ""))
        places = [one["Fence"] for one in self.look("a")["Queue"]]
        for end in ("stop", "kill"):
            used, _ = self.servers_of_the_agent()
            getattr(used, end)()
            self.cluster.write("a", "b", self.agent)
            used.start()
            self.cluster.wait_until_complete()
        # The TTL outlasts the lease of any stopped server.
        self.assertEqual(self.agent.put("/v1/lock/a?ttl=1s&wait=12s").status, 409)
        self.assertEqual((holder.is_told, first.status, second.status), (False, None, None))
        holder.close()
        self.agent.delete(f"/v1/lock/a?fence={first.token()}")
        self.assertEqual([first.fence, second.token()], places)

    def test_waiter_that_received_an_error_does_not_get_the_lock(self):
        server, other = self.cluster.followers()
        fence = other.put("/v1/lock/a?ttl=1h").json()
        waiter = self.waiter(server, "a?ttl=1h&wait=5m")
        server.kill()
        self.assertIsNone(waiter.token())
        other.delete(f"/v1/lock/a?fence={fence}")
        self.assertEqual(other.put("/v1/lock/a?ttl=1m&wait=50s").status, 200)

    def test_owner_that_retries_keeps_its_position_and_counts_once(self):
        server, other = self.cluster.followers()
        fence = other.put("/v1/lock/a?ttl=1h").json()
        self.waiter(server, "a?ttl=1h&wait=5m&owner=me")
        server.kill()
        other.delete(f"/v1/lock/a?fence={fence}")
        fence = other.put("/v1/lock/a?ttl=1h&wait=50s&owner=me").json()
        other.delete(f"/v1/lock/a?fence={fence}")
        self.assertEqual(self.look("a")["Holders"], [])

    def test_partitioned_server_reports_it_and_its_agent_fails_over(self):
        used, others = self.servers_of_the_agent()
        direct, carried = self.follow(used), self.follow(self.agent)
        holder = self.client(used, "a")
        holder.token()
        heir = self.waiter(others[0], "a?wait=5m")
        workers = [self.threads.submit(node.put, "/v1/queue/q/take?wait=50s")
                   for node in (used, self.agent)]
        used.separate_from(others)
        self.assertEqual(next(direct)["Kind"], "error")
        self.assertEqual(workers[0].result().status, 500)
        self.cluster.write("news", "1", others[0])
        others[0].put("/v1/queue/q", "work")
        self.assertEqual(next(carried)["Name"], "news")
        self.assertEqual(workers[1].result().text(), "work")
        heir.token()
        self.assertTrue(holder.is_told and holder.ended < heir.began)
        for method, target in (("PUT", "/v1/lock/b?wait=1s"), ("PUT", "/v1/queue/q/take?wait=1s"),
                               ("GET", "/v1/stream?after=1&once")):
            self.assertEqual(used.request(method, target).status, 500, target)
        outage = used.run("lock", "-fair", "-timeout=1s", "b", "--", "true")
        self.assertEqual(outage.returncode, 125)
        used.reunite_with(others)

    def test_event_source_is_not_rejected_during_an_outage(self):
        for server in self.cluster.members:
            server.kill()
        answer = self.agent.get("/v1/stream", headers={"Accept": "text/event-stream"})
        self.assertEqual(answer.status, 200)
        self.assertIn('"Kind":"error"', answer.text())

    def test_locks_of_a_paused_agent_and_of_a_lost_host_expire(self):
        leader = self.cluster.leader()
        self.client(self.agent, "paused").token()
        curl = self.enterContext(subprocess.Popen(
            ["ip", "netns", "exec", self.agent.host, "curl", "-fsN", "-X", "PUT",
             f"http://{leader.address}/v1/lock/vanished"], stdout=subprocess.PIPE))
        self.addCleanup(curl.kill)
        self.assertGreater(int(curl.stdout.readline()), 0)
        self.agent.signal(signal.SIGSTOP)
        self.addCleanup(self.agent.signal, signal.SIGCONT)
        self.assertEqual(leader.put("/v1/lock/paused?ttl=1m&wait=50s").status, 200)
        self.agent.cut_off()
        self.assertEqual(leader.put("/v1/lock/vanished?ttl=1m&wait=50s").status, 200)
        self.agent.reconnect()


if __name__ == "__main__":
    enter_own_network()
    unittest.main()
