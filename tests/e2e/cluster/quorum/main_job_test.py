"""The main job on three servers and an agent, with all three protocols: before and after the loss
of the leader, of all servers, and of the data. No case depends on how fast the machine is."""

import concurrent.futures
import pathlib
import re
import tempfile
import unittest

from dns_tools import dig
from etcd_client import Etcd, EtcdCluster, gateway
from waiting import eventually
from zookeeper_client import ZooKeeperCluster, connect

CONFIG = {"performance": {"node_lease_ttl": "5m"}}
PASSING = "/v1/health/service/web?passing"
BACKUP = "/v1/operator/backup"


class AllProtocols(EtcdCluster, ZooKeeperCluster):
    def wait_until_ready(self):
        self.wait_for_leader()
        for server in self.running():
            eventually(lambda one=server: gateway(one.etcd_address, "/readyz")[0] == 200,
                       f"{server.node} is not ready", self)


class MainJob(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.cluster = self.enterContext(AllProtocols(3, CONFIG))
        self.cluster.wait_until_ready()

    def put(self, node, target, body=None):
        answer = node.put(target, body)
        self.assertEqual(answer.status, 200, answer.text())
        return answer

    def command(self, node, *words):
        done = node.run(*words, timeout=None)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def write(self, name):
        """Writes a key with each protocol, and returns the index, the revision and the zxid."""
        server = self.cluster.followers()[0]
        self.put(server, f"/v1/kv/{name}", "consul")
        with Etcd(server.etcd_address) as etcd, connect(server.zookeeper_address) as zookeeper:
            zookeeper.create(f"/{name}", b"zookeeper")
            return server.get(f"/v1/kv/{name}").index(), etcd.put(name, "etcd"), zookeeper.last_zxid

    def assert_keys(self, *names):
        for server in self.cluster.running():
            with Etcd(server.etcd_address) as etcd, connect(server.zookeeper_address) as zookeeper:
                zookeeper.sync()
                self.assertCountEqual(server.get("/v1/kv/?keys").json(), names)
                self.assertCountEqual(zookeeper.children("/"), [*names, "zookeeper"])
                self.assertEqual(etcd.call("Range", key="a", range_end="z")["count"], len(names))
                for name in names:
                    self.assertEqual(server.get(f"/v1/kv/{name}?raw").text(), "consul")
                    self.assertEqual(etcd.get(name)["value"], "etcd")
                    self.assertEqual(zookeeper.get(f"/{name}")[0], b"zookeeper")

    def assert_rising(self, before, after):
        for earlier, later in zip(before, after, strict=True):
            self.assertLess(earlier, later)

    def register_at_an_agent(self):
        agent = self.cluster.add_agent("host").start()
        self.put(agent, "/v1/agent/service/register", {
            "Name": "web", "Address": "127.0.0.7", "Port": 8080,
            "Check": {"TTL": "1h", "Status": "passing"}})
        self.await_addresses(agent, ["127.0.0.7"])
        return agent

    def await_addresses(self, node, addresses):
        def are_listed():
            answer, dns = node.get(PASSING), dig(node.ports["dns"], "web.service.consul")
            return (answer.status == 200 and dns.status and dns.addresses() == addresses
                    and [one["Service"]["Address"] for one in answer.json()] == addresses)
        eventually(are_listed, f"{node.node} does not list {addresses}", self.cluster)

    def test_a_failed_check_wakes_a_watcher_and_leaves_dns(self):
        agent, server = self.register_at_an_agent(), self.cluster.followers()[0]
        self.await_addresses(server, ["127.0.0.7"])

        def watch():
            answer = server.get(PASSING)
            while answer.json():
                answer = server.get(f"{PASSING}&index={answer.index()}&wait=10m", timeout=300)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            watcher = pool.submit(watch)
            eventually(server.parked_queries, "the watcher does not wait")
            self.put(agent, "/v1/agent/check/fail/service:web")
            watcher.result()
        self.await_addresses(agent, [])

    def test_scripts_hold_a_lock_one_at_a_time(self):
        nodes = [*self.cluster.members, self.cluster.add_agent("host").start()]
        log = self.folder / "holders"
        note = f"echo $CONCLAVE_LOCK_FENCE >>'{log}'"

        def hold(node):
            self.command(node, "lock", "-fair", "-ttl", "10m", "job", "--",
                         "sh", "-c", f"{note}; sleep 0.2; {note}")

        with concurrent.futures.ThreadPoolExecutor(len(nodes)) as pool:
            list(pool.map(hold, nodes))
        fences = [int(line) for line in log.read_text().split()]
        self.assertEqual(fences, sorted(fences))
        self.assertEqual(len(set(fences)), len(nodes))

    def test_keys_services_and_locks_survive_the_leader(self):
        agent, before = self.register_at_an_agent(), self.write("before")
        fence = self.put(agent, "/v1/lock/job?ttl=1h").json()
        lost = self.cluster.leader()
        lost.kill()
        self.cluster.wait_until_ready()

        self.assert_rising(before, self.write("after"))
        self.await_addresses(agent, ["127.0.0.7"])
        leader = self.cluster.leader()
        self.assertEqual(leader.put("/v1/lock/job?ttl=1h").status, 409)
        self.assertEqual(leader.delete(f"/v1/lock/job?fence={fence}").status, 200)
        self.assertGreater(self.put(leader, "/v1/lock/job?ttl=1h").json(), fence)
        eventually(lambda: re.search(r"(?m)^consul_server_isLeader 1$",
                                     leader.get("/metrics").text()), "the metrics show no leader")
        lost.start()
        self.cluster.wait_until_ready()
        self.assert_keys("before", "after")

    def test_keys_survive_a_crash_of_all_servers(self):
        before = self.write("before")
        for server in self.cluster.members:
            server.kill()
        self.cluster.start().wait_until_ready()
        self.assert_rising(before, self.write("after"))
        self.assert_keys("before", "after")

    def test_a_new_cluster_restores_the_backups_of_a_lost_one(self):
        before, leader = self.write("before"), self.cluster.leader()
        self.put(leader, BACKUP, {"Destination": str(self.folder)})
        eventually(lambda: leader.get(BACKUP).json()["Last"], "no backup", self.cluster)
        for server in self.cluster.members:
            server.kill()

        self.cluster = self.enterContext(AllProtocols(3, CONFIG))
        self.command(self.cluster.leader(), "backup", "restore", "-from", self.folder)
        for server in self.cluster.members:
            self.cluster.wait_for_index(server, "before", "consul")
        self.cluster.wait_until_ready()
        self.assert_rising(before, self.write("after"))
        self.assert_keys("before", "after")


if __name__ == "__main__":
    unittest.main()
