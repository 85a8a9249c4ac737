"""Servers that are absent or stalled. Oracle: "Readiness" in docs/internals/failures.md."""

import concurrent.futures
import socket
import unittest

from cluster import Cluster
from dns_tools import dig
from etcd_client import Etcd, code_of, gateway, open_etcd_port
from faulty_disk import FOREVER_MS, FaultyMember
from waiting import eventually
from zookeeper_client import (ZooKeeper, ZooKeeperError, connect, four_letters,
                              open_zookeeper_port, wait_for_port)


class Server(FaultyMember):
    """A server with all ports, and with a disk that the test controls."""

    def __init__(self, node, cluster):
        super().__init__(node, cluster)
        open_etcd_port(self)
        open_zookeeper_port(self)

    def verdicts(self):
        """Whether each probe passes."""
        with Etcd(self.etcd_address) as etcd:
            return {"ready": self.get("/v1/agent/ready").status == 200,
                    "readyz": gateway(self.etcd_address, "/readyz")[0] == 200,
                    "health": gateway(self.etcd_address, "/health")[0] == 200,
                    "grpc": etcd.call("Check")["status"] in (1, "SERVING"),
                    "isro": four_letters(self.zookeeper_address, "isro") == "rw",
                    "srvr": "Mode:" in four_letters(self.zookeeper_address, "srvr")}


class Readiness(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(0, {"leave_on_terminate": False}, expect=3)
        self.cluster.members += [Server(f"server-{n}", self.cluster) for n in range(3)]
        self.addCleanup(self.cluster.close)

    def expect(self, holds, complaint):
        return eventually(holds, complaint, self.cluster)

    def start_with_agent_on_follower(self):
        self.cluster.start()
        agent = self.cluster.add_agent("agent").start(wait=False).wait_until_listed()
        used = next(one for one in self.cluster.members if one.rpc_address == agent.server())

        def follows():
            if self.cluster.leader() is not used:
                return True
            used.request("POST", "/v1/operator/raft/transfer-leader")
            return False
        self.expect(follows, "the agent's server keeps the lead")
        return agent, used

    def test_a_follower_whose_disk_hangs_sends_its_clients_away_until_it_has_caught_up(self):
        agent, sick = self.start_with_agent_on_follower()
        leader = self.cluster.leader()
        wait_for_port(sick)
        session = agent.put("/v1/session/create", {"TTL": "60s"}).json()["ID"]
        self.assertTrue(agent.put(f"/v1/kv/lock?acquire={session}").json())
        leader.put("/v1/kv/primary", "old")
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=1024))
        check = {"TCP": f"127.0.0.1:{listener.getsockname()[1]}", "Interval": "1s"}
        sick.put("/v1/agent/service/register", {"Name": "own", "Check": check})
        self.expect(lambda: leader.get("/v1/health/service/own?passing").json(), "it does not pass")
        zookeeper = connect(sick.zookeeper_address)
        self.addCleanup(zookeeper.drop)
        etcd = self.enterContext(Etcd(sick.etcd_address))
        watch = etcd.watch(key="primary")
        self.addCleanup(watch.close)
        self.assertEqual(dig(sick.ports["dns"], "web.service.consul").addresses(), [])
        blocking = f"/v1/kv/primary?raw&stale&index={sick.get('/v1/kv/primary').index()}"
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        direct, through_agent = (pool.submit(node.get, blocking) for node in (sick, agent))
        self.expect(lambda: sick.parked_queries() >= 2, "the queries do not wait")

        sick.delay_syncs(FOREVER_MS)
        self.addCleanup(sick.delay_syncs, 0)
        leader.put("/v1/catalog/register",
                   {"Node": "db", "Address": "10.0.0.7", "Service": {"Service": "web"}})
        leader.put("/v1/kv/primary", "new")
        self.assertEqual(code_of(watch.read), "UNAVAILABLE")
        self.assertIn(direct.result().text(), ("No cluster leader", "new"))
        self.assertEqual(through_agent.result().text(), "new")
        self.assertNotEqual(agent.server(), sick.rpc_address)
        self.assertEqual(agent.get("/v1/kv/lock").json()[0]["Session"], session)
        self.assertEqual(set(sick.verdicts().values()), {False})
        self.assertEqual(code_of(etcd.get, "primary", serializable=True), "UNAVAILABLE")
        self.assertRaises(ZooKeeperError, ZooKeeper, sick.zookeeper_address)
        self.assertRaises(ZooKeeperError, zookeeper.sync)
        zookeeper.resume(leader.zookeeper_address).close()

        # The server's own host gets current answers, through the leader.
        self.assertEqual(sick.get("/v1/kv/primary?raw&stale").text(), "new")
        self.assertEqual(sick.put(f"/v1/session/renew/{session}").json()[0]["ID"], session)
        self.assertEqual(dig(sick.ports["dns"], "web.service.consul").addresses(), ["10.0.0.7"])
        listener.close()
        self.expect(lambda: not leader.get("/v1/health/service/own?passing").json(),
                    "its agent's check results do not arrive")

        self.expect(lambda: "zk_synced_followers\t1" in
                    four_letters(leader.zookeeper_address, "mntr"), "it counts as synced")
        health = leader.get("/v1/operator/autopilot/health").json()["Servers"]
        self.assertFalse(next(one["Healthy"] for one in health if one["Name"] == sick.node))
        self.expect(lambda: f"Server {sick.node} is not ready" in leader.run("doctor").stdout,
                    "doctor does not name it")

        sick.delay_syncs(0)
        self.expect(lambda: all(sick.verdicts().values()), "it does not serve again")
        self.assertEqual(code_of(etcd.get, "primary", serializable=True), "OK")

    def test_only_a_server_that_has_the_state_answers_stale_reads_without_a_quorum(self):
        first, second, third = self.cluster.members
        first.start(wait=False)
        self.expect(lambda: "1 of 3 servers" in first.log(), "it does not start")
        self.assertEqual(first.get("/v1/kv/a?stale").status, 500)
        self.assertIn("SERVFAIL", dig(first.ports["dns"], "consul.service.consul").text)
        self.assertEqual(set(first.verdicts().values()), {False})
        self.assertEqual(gateway(first.etcd_address, "/livez")[0], 200)
        with Etcd(first.etcd_address) as etcd:
            self.assertEqual(code_of(etcd.get, "a", serializable=True), "UNAVAILABLE")
            self.assertEqual(code_of(etcd.call, "MemberList"), "UNAVAILABLE")

        for server in (second, third):
            server.start(wait=False)
        self.cluster.wait_until_complete()
        # The log records that an entry is committed together with a later one.
        for key in ("a", "b", "c"):
            self.cluster.write(key, "1")
            self.cluster.wait_for_index(first, key, "1")
        for server in self.cluster.members:
            server.kill()
        first.start(wait=False)
        self.cluster.wait_for_index(first, "a", "1")
        self.assertTrue(dig(first.ports["dns"], "consul.service.consul").addresses())
        with Etcd(first.etcd_address) as etcd:
            self.assertEqual(code_of(etcd.get, "a", serializable=True), "OK")
        self.assertEqual([probe for probe, passes in first.verdicts().items() if passes], ["grpc"])


if __name__ == "__main__":
    unittest.main()
