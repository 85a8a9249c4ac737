"""Read replicas and redundancy zones."""

import unittest

from cluster import Cluster
from dns_tools import dig
from waiting import eventually

AUTOPILOT = {"server_stabilization_time": "200ms", "redundancy_zone_tag": "zone"}


class Replicas(unittest.TestCase):
    def test_a_read_replica_serves_without_a_vote(self):
        with Cluster(1, {"autopilot": AUTOPILOT}) as cluster:
            (voter,) = cluster.members
            cluster.expect = 0
            replica = cluster.add("replica", {"read_replica": True}).start()
            cluster.join_addresses = lambda: [replica.join_address]
            agent = cluster.add_agent("agent").start(wait=False).wait_until_listed()
            cluster.write("a", "b", replica)
            self.assertEqual(replica.get("/v1/kv/a?raw&consistent").text(), "b")
            self.assertEqual(replica.run("operator", "wait-healthy").returncode, 0)
            # A server that joins later gets its vote, so the replica has had its time.
            cluster.add("later").start()
            cluster.wait_for_voters(voter.node, "later")
            self.assertEqual(replica.get("/v1/agent/ready").status, 200)

            for server in cluster.members:
                if server is not replica:
                    server.kill()
            eventually(lambda: agent.get("/v1/kv/a?raw&stale").text() == "b", "no read", cluster)
            self.assertEqual(dig(replica.ports["dns"], "agent.node.consul").status, "NOERROR")

    def test_the_spare_of_a_zone_replaces_its_voter(self):
        cluster = Cluster(0, {"autopilot": AUTOPILOT}, expect=3)
        for zone in "abc":
            cluster.add(f"{zone}1", {"node_meta": {"zone": zone}})
        with cluster:
            cluster.add("c2", {"node_meta": {"zone": "c"}}).start()

            def types():
                state = cluster.any_running().get("/v1/operator/autopilot/state").json()
                return {one["Name"]: (one["NodeType"], one["Healthy"])
                        for one in state["Servers"].values()}
            eventually(lambda: types().get("c2") == ("zone-standby", True), "no spare", cluster)
            cluster.members[2].kill()
            cluster.wait_for_voters("a1", "b1", "c2")
            for value in "12":  # By the second, the old voters no longer count.
                cluster.write("a", value)
            cluster.members[1].kill()
            cluster.write("a", "b")


if __name__ == "__main__":
    unittest.main()
