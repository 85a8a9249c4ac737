"""A server whose log is damaged finds its cluster again, wherever the damage is."""

import os
import pathlib
import shutil
import unittest

from cluster import Cluster
from waiting import eventually

FIRST_RECORD_AT = 4096


def segment_of(member):
    return min(pathlib.Path(member.data_dir, "raft", "wal").glob("*.wal"))


def damage_log(member, offset, length):
    with open(segment_of(member), "r+b") as file:
        file.seek(offset)
        file.write(bytes(length))


def write_much(cluster, value):
    """Makes the log so long that no interrupted write can explain damage near its start."""
    for number in range(20):
        cluster.write(f"bulk/{number}", value * 2000)
    for member in cluster.running():
        cluster.wait_for_index(member, "bulk/19", value * 2000)


class DamagedLog(unittest.TestCase):
    def start(self, cluster):
        cluster.start()
        self.addCleanup(cluster.close)
        write_much(cluster, "x")
        return cluster

    def check_repair(self, cluster, victim, offset, length):
        victim.kill()
        damage_log(victim, offset, length)
        cluster.write("meanwhile", "written")
        victim.start(wait=False)
        eventually(lambda: "is restarting with empty state" in victim.log()
                   or not victim.is_running(), "the damage is not noticed", cluster)
        self.assertTrue(victim.is_running(), victim.log()[-1000:])
        cluster.wait_for_index(victim, "meanwhile", "written")
        cluster.wait_for_voters(*(member.node for member in cluster.members))
        kept = list(pathlib.Path(victim.data_dir).glob("damaged-*/raft/wal/*.wal"))
        self.assertEqual(len(kept), 1, kept)
        self.assertFalse(pathlib.Path(victim.data_dir, "rejoin").exists())

    def test_damage_in_the_middle(self):
        cluster = self.start(Cluster(3))
        self.check_repair(cluster, cluster.followers()[0], 8_000, 100)

    def test_damage_in_the_first_batch_of_a_server_that_joined_later(self):
        """It has no join list at its last start, so only the log can name the other servers."""
        cluster = self.start(Cluster(3))
        victim = cluster.followers()[0]
        victim.kill()
        shutil.rmtree(victim.data_dir)
        victim.start(wait=False)
        write_much(cluster, "y")
        cluster.wait_until_complete()
        victim.formation = list
        self.check_repair(cluster, victim, FIRST_RECORD_AT, 4096)

    def test_damage_in_every_configuration(self):
        """Its join list names only the other follower, which has to lead it to the leader."""
        cluster = self.start(Cluster(3))
        victim, other = cluster.followers()
        victim.formation = lambda: ["-retry-join", other.join_address]
        self.check_repair(cluster, victim, FIRST_RECORD_AT, 16_384)

    def test_a_truncated_log_elects_no_leader_that_lacks_acknowledged_writes(self):
        cluster = self.start(Cluster(3))
        leader, (victim, behind) = cluster.leader(), cluster.followers()
        behind.stop()
        cluster.write("late", "acknowledged", leader)
        victim.kill()
        leader.kill()
        segment = segment_of(victim)
        os.truncate(segment, segment.read_bytes().index(b"acknowledged"))
        for member in (victim, behind):
            member.start(wait=False)
        eventually(lambda: "keeps the data and waits" in victim.log() or behind.known_leader(),
                   "the truncation is not noticed", cluster)
        self.assertIn("the file ends inside batch", victim.log())
        leader.start(wait=False)
        for member in cluster.members:
            cluster.wait_for_index(member, "late", "acknowledged")

    def test_a_single_server_exits_although_its_join_list_names_it(self):
        server = self.start(Cluster(1)).members[0]
        server.kill()
        damage_log(server, FIRST_RECORD_AT, 16_384)
        server.start(wait=False)
        self.assertEqual(server.wait(), 1)
        self.assertIn("is damaged at byte 4096", server.log())
        self.assertEqual(list(pathlib.Path(server.data_dir).glob("damaged-*")), [])


if __name__ == "__main__":
    unittest.main()
