"""A small fleet in two processes (bench_fleet), as scripts/bench fleet runs it with many agents."""

import os
import unittest

from cluster import Cluster
from fleet import SERVER_CONFIG, Alarms, Fleet
from waiting import eventually

PROGRAM = os.environ["CONCLAVE_FLEET"]
AGENTS, WATCHERS, SERVICES, INSTANCES = 12, 10, 4, 6


class SmallFleet(unittest.TestCase):
    def test_everybody_hears_of_a_change_and_nobody_of_a_restart(self):
        with (Cluster(3, config=SERVER_CONFIG) as cluster,
              Fleet(PROGRAM, cluster, AGENTS, SERVICES, INSTANCES, per_process=7) as fleet):
            fleet.link()
            fleet.register()
            self.assertEqual(fleet.count(), {"listed": AGENTS, "unsynced": 0, "failed_queries": 0})
            self.assertEqual(fleet.lease_s(), 13)
            entries = cluster.any_running().get("/v1/health/service/service-03-00001").json()
            self.assertEqual(len(entries), INSTANCES)
            self.assertGreater(fleet.watch(WATCHERS), 0)
            for _ in range(2):
                self.assertEqual(len(fleet.change()), WATCHERS)
            alarms = Alarms(cluster)
            self.assertEqual(len(alarms.indexes), AGENTS + len(cluster.members))
            leader = cluster.wait_for_leader()
            leader.stop()
            leader.start(wait=False)
            fleet.wait_until_listed()
            cluster.wait_until_complete()
            self.assertEqual(alarms.find(), (0, []))
            self.assertEqual(fleet.count()["failed_queries"], 0)
            self.assertEqual(len(fleet.change()), WATCHERS)

    def test_an_agent_that_dies_is_an_alarm(self):
        config = {**SERVER_CONFIG, "performance": {"node_lease_ttl": "5s"}}
        with (Cluster(1, config=config) as cluster, Fleet(PROGRAM, cluster, 2, 1) as fleet):
            fleet.link()
            alarms = Alarms(cluster)
            fleet.silence_one()
            eventually(lambda: alarms.find() == (1, ["agent-000001"]), "nobody notices", cluster)
            self.assertEqual(fleet.lease_s(), 5)


if __name__ == "__main__":
    unittest.main()
