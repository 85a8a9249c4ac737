"""A cluster heals and keeps its time without an operator. Oracle: docs/start/guarantees.md."""

import os
import signal
import time
import unittest

from cluster import Cluster
from server_process import free_address
from waiting import eventually

os.environ["CONCLAVE_TEST_THRESHOLDS"] = "failed_server=2s,dead_server=2s,member_retention=1s"


def names(node, problem, subject):
    reply = node.get("/v1/operator/problems")
    return reply.status == 200 and any((one["Name"], one["Object"]) == (problem, subject.node)
                                       for one in reply.json()["Problems"])


class Convergence(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(3, {"autopilot": {"min_quorum": 2}})
        for server in self.cluster.members:
            server.extra = {"addresses": {"https": free_address()}}
        self.enterContext(self.cluster)

    def expect(self, holds, complaint):
        eventually(holds, complaint, self.cluster)

    def test_a_server_returns_after_autopilots_removal_but_not_after_an_operators(self):
        victim, other = self.cluster.followers()
        victim.process.send_signal(signal.SIGSTOP)
        try:
            self.expect(lambda: names(other, "server_missing", victim), "it is not missed")
        finally:
            victim.process.send_signal(signal.SIGCONT)
        self.cluster.wait_for_voters(*(one.node for one in self.cluster.members))
        self.expect(lambda: other.get(f"/v1/health/node/{victim.node}").json(), "it is not listed")

        removal = other.run("operator", "raft", "remove-peer", "-id", victim.id())
        self.assertEqual(removal.returncode, 0, removal.stderr)
        self.expect(lambda: all(names(one, "node_refused", victim) for one in (other, victim)),
                    "the removed server is not named")
        self.assertNotIn(victim.node, self.cluster.voters(other))

    def test_a_server_with_a_revoked_certificate_does_not_blame_the_others(self):
        secured = self.cluster.leader().run("cluster", "secure", "-yes", "-until", "enclosed",
                                            timeout=180)
        self.assertEqual(secured.returncode, 0, secured.stderr)
        victim, other = self.cluster.followers()
        self.assertEqual(other.run("force-leave", victim.node).returncode, 0)
        self.expect(lambda: names(victim, "node_refused", victim)
                    and not names(victim, "server_unreachable", other), "it does not say why")

    def test_a_deadline_passes_although_no_leader_lasts_that_long(self):
        server = self.cluster.leader()
        self.assertTrue(server.put("/v1/kv/key?ttl=4s", "x").json())

        def has_ended():
            time.sleep(2)
            server.request("POST", "/v1/operator/raft/transfer-leader")
            return server.get("/v1/kv/key").status == 404
        self.expect(has_ended, "the key stays")


if __name__ == "__main__":
    unittest.main()
