"""A leader whose disk hangs or is full hands over, and loses nothing."""

import os
import pathlib
import unittest

from cluster import Cluster
from faulty_disk import FOREVER_MS, FaultyMember
from waiting import eventually


class SickDisk(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(0, {"storage": {"checkpoint_interval": "1s"}}, expect=3)
        self.cluster.members = [FaultyMember(f"server-{n}", self.cluster) for n in range(3)]
        self.enterContext(self.cluster)
        for member in self.cluster.members:
            self.addCleanup(member.delay_syncs, 0)

    def expect_problem(self, asked, name, sick):
        def is_named():
            problems = asked.get("/v1/operator/problems").json()["Problems"]
            return (name, sick.node) in {(one["Name"], one["Object"]) for one in problems}
        eventually(is_named, f"no {name} for {sick.node}", self.cluster)

    def test_a_leader_whose_disk_hangs_hands_over_and_restarts_from_its_own_files(self):
        sick = self.cluster.leader()
        healthy = next(one for one in self.cluster.members if one is not sick)
        sick.delay_syncs(FOREVER_MS)
        self.cluster.write("first", "1", healthy)
        eventually(lambda: healthy.known_leader() not in (None, "", sick.rpc_address),
                   "the leader stays", self.cluster)
        self.cluster.write("second", "2", healthy)
        self.expect_problem(healthy, "disk_slow", sick)

        sick.kill()
        sick.delay_syncs(0)
        sick.start()
        self.cluster.wait_for_index(sick, "first", "1")
        self.cluster.wait_for_index(sick, "second", "2")
        self.assertEqual(list(pathlib.Path(sick.data_dir).glob("damaged-*")), [])

    def test_a_server_without_space_gives_leadership_back(self):
        full, other = self.cluster.followers()
        full.stop()
        full.extra = {"storage": {"free_space_min_bytes": 1 << 49}}
        full.start()
        self.cluster.wait_until_complete()

        def has_handed_over():
            other.request("POST", f"/v1/operator/raft/transfer-leader?id={full.id()}")
            return "this server's disk is nearly full" in full.log()
        eventually(has_handed_over, "it does not hand over", self.cluster)
        self.cluster.write("key", "value", other)

    def test_deleted_log_files_are_reported(self):
        sick, other = self.cluster.followers()
        for segment in pathlib.Path(sick.data_dir).glob("raft/wal/*.wal"):
            segment.unlink()

        def is_noticed():
            self.cluster.write("key", os.urandom(4).hex(), other)
            return "was deleted" in sick.log()
        eventually(is_noticed, "the server does not notice", self.cluster)
        self.expect_problem(other, "log_deleted", sick)


if __name__ == "__main__":
    unittest.main()
