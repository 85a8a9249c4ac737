"""When a server is partitioned, its in-flight requests continue on servers that have a leader. A
server with an unresponsive DNS resolver still shuts down on request."""

import concurrent.futures
import socket
import subprocess
import tempfile
import unittest

from cluster import QUICK_ELECTIONS
from hosts import HostCluster, enter_own_network
from server_process import ServerProcess
from waiting import eventually


class LeaderCutOff(unittest.TestCase):
    def test_in_flight_follower_writes_are_applied_by_the_next_leader(self):
        cluster = HostCluster(3, QUICK_ELECTIONS)  # A write waits only for rpc_hold_timeout.
        self.addCleanup(cluster.close)
        cluster.start()
        leader, followers = cluster.leader(), cluster.followers()
        with concurrent.futures.ThreadPoolExecutor(16) as clients:
            leader.cut_off()
            # These writes are forwarded before the loss of the leader is detected.
            writes = [clients.submit(followers[n % 2].put, f"/v1/kv/under-way/{n}", str(n),
                                     timeout=60) for n in range(16)]
            answers = [write.result() for write in writes]
        self.assertEqual({(answer.status, answer.text()) for answer in answers}, {(200, "true")})
        found = followers[0].get("/v1/kv/under-way/?keys").json()
        self.assertEqual(len(found), 16)
        leader.reconnect()
        cluster.wait_until_complete()


class AgentOfAServerWithoutQuorum(unittest.TestCase):
    def test_writes_move_to_servers_that_have_a_leader(self):
        cluster = HostCluster(3, QUICK_ELECTIONS)  # A write waits only for rpc_hold_timeout.
        self.addCleanup(cluster.close)
        cluster.start()
        agent = cluster.add_agent("agent")
        agent.start(wait=False)
        agent.wait_until_listed()
        used = next(one for one in cluster.members if one.rpc_address == agent.server())
        others = [one for one in cluster.members if one is not used]
        used.separate_from(others)
        eventually(lambda: not used.known_leader(), "it keeps its leader", cluster)
        answer = agent.put("/v1/kv/made", "elsewhere")
        self.assertEqual((answer.status, answer.text()), (200, "true"))
        self.assertNotEqual(agent.server(), used.rpc_address)
        used.reunite_with(others)
        cluster.wait_until_complete()


class SilentNameServer(unittest.TestCase):
    def test_shutdown_does_not_wait_for_the_resolver(self):
        with tempfile.NamedTemporaryFile("w") as file, \
                socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as names:
            # The resolver timeout exceeds the test's shutdown timeout.
            file.write("nameserver 127.0.0.1\noptions timeout:30 attempts:5\n")
            file.flush()
            subprocess.run(["mount", "--bind", file.name, "/etc/resolv.conf"], check=True)
            self.addCleanup(subprocess.run, ["umount", "/etc/resolv.conf"], check=True)
            names.bind(("127.0.0.1", 53))
            with ServerProcess(arguments=["-retry-join", "silent.example"]) as server:
                self.assertIn(b"silent", names.recv(512))
                self.assertEqual(server.stop(), 1)


if __name__ == "__main__":
    enter_own_network()
    unittest.main()
