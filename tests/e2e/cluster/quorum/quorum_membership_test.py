"""Servers join, leave, lose their disk, are copied, removed or moved, or come from elsewhere."""

import shutil
import time
import unittest

from cluster import Cluster
from waiting import eventually

# Dead servers stay members until the test removes them.
KEEP_DEAD = {"autopilot": {"cleanup_dead_servers": False}}


class Membership(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(3, config=KEEP_DEAD).start()
        self.addCleanup(self.cluster.close)
        self.cluster.write("there", "all along")
        self.names = [member.node for member in self.cluster.members]

    def test_a_fourth_server_joins_catches_up_and_votes(self):
        for n in range(50):
            self.cluster.write(f"many/{n}", "x" * 1000)
        newcomer = self.cluster.add("server-3")
        newcomer.start(wait=False)
        self.cluster.wait_for_index(newcomer, "many/49", "x" * 1000)
        self.cluster.wait_for_voters(*self.names, "server-3")
        self.assertEqual(newcomer.get("/v1/kv/there?raw").text(), "all along")

    def test_members_says_how_far_a_joining_server_is(self):
        leader = self.cluster.leader()
        settings = "/v1/operator/autopilot/configuration"
        self.assertEqual(leader.put(settings, {"ServerStabilizationTime": "1h"}).text(), "true")
        newcomer = self.cluster.add("server-3")
        newcomer.start(wait=False)
        told = "server-3 is joining: 100% of the data received"
        eventually(lambda: told in newcomer.run("members").stderr, "members does not say so",
                   self.cluster)
        state = leader.run("operator", "autopilot", "state").stdout
        self.assertIn("Received:        100%", state)
        self.assertEqual(leader.put(settings, {"ServerStabilizationTime": "0s"}).text(), "true")
        self.cluster.wait_for_voters(*self.names, "server-3")
        eventually(lambda: leader.run("members").stderr == "", "it is still joining", self.cluster)

    def test_a_server_that_leaves_is_no_peer_any_more_and_may_come_back(self):
        leaver = self.cluster.followers()[0]
        others = [name for name in self.names if name != leaver.node]
        left = leaver.run("leave")
        self.assertEqual(left.returncode, 0, left.stderr)
        self.assertEqual(leaver.wait(), 0)
        self.cluster.wait_for_voters(*others)
        eventually(lambda: self.status_of(leaver.node) in ("", "left"), "it stays", self.cluster)
        leaver.start(wait=False)
        self.cluster.wait_for_voters(*self.names)
        self.cluster.wait_for_index(leaver, "there", "all along")

    def status_of(self, node):
        """The status that the leader's `members` shows; "" = not listed."""
        rows = [line.split() for line in self.cluster.leader().run("members").stdout.splitlines()]
        return next((row[2] for row in rows if row[0] == node), "")

    def test_force_leave_of_nodes_that_have_just_died_is_for_good(self):
        """Servers may return long before they count as failed."""
        agent = self.cluster.add_agent("agent-0")
        agent.start(wait=False)
        agent.wait_until_listed()
        dead = self.cluster.followers()[0]
        for node in (agent, dead):
            node.kill()
            left = self.cluster.leader().run("force-leave", node.node)
            self.assertEqual(left.returncode, 0, left.stderr)
            self.assertEqual(self.status_of(node.node), "left")
        self.assertNotIn(dead.node, self.cluster.voters(self.cluster.leader()))
        # The leader looks at its members once a second.
        time.sleep(3)
        self.assertEqual([self.status_of(node.node) for node in (agent, dead)], ["left", "left"])
        self.assertNotIn(dead.node, self.cluster.voters(self.cluster.leader()))

    def test_the_leader_leaves_and_another_one_takes_over(self):
        leaver = self.cluster.leader()
        left = leaver.run("leave")
        self.assertEqual(left.returncode, 0, left.stderr)
        leaver.wait()
        self.cluster.wait_for_voters(*(name for name in self.names if name != leaver.node))
        self.cluster.write("still", "writable")

    def test_a_wiped_disk_under_a_known_name_is_filled_again(self):
        victim = self.cluster.followers()[0]
        victim.kill()
        self.cluster.write("meanwhile", "written")
        shutil.rmtree(victim.data_dir)
        victim.start(wait=False)
        self.cluster.wait_for_index(victim, "meanwhile", "written")
        # It need not wait until its former instance counts as failed.
        self.assertNotRegex(victim.log(), "is reserved by node .* which is alive")
        # The catalog follows the member list, so it may refuse the first registration.
        eventually(lambda: victim.id() in victim.get(f"/v1/catalog/node/{victim.node}").text(),
                   "the catalog keeps the former id", self.cluster)
        self.cluster.wait_for_voters(*self.names)
        self.cluster.write("again", "three", victim)

    def test_a_copied_directory_started_elsewhere_is_refused_for_good(self):
        """A third server is down, so the original is needed for a majority."""
        original, third = self.cluster.followers()
        copy = self.cluster.add("server-copy")
        original.kill()
        shutil.copytree(original.data_dir, copy.data_dir)
        original.start(wait=False)
        self.cluster.wait_until_complete()
        self.cluster.write("newer", "than the copy")
        third.kill()
        leader = self.cluster.leader()
        copy.start(wait=False)
        self.assertEqual(copy.wait(), 1)
        self.assertIn("two processes run as server", copy.log())
        self.assertIs(self.cluster.leader(), leader)
        self.cluster.write("undisturbed", "yes", original)
        peers = leader.get("/v1/status/peers").json()
        self.assertIn(original.rpc_address, peers)
        self.assertNotIn(copy.rpc_address, peers)
        # It does not get in either while nobody answers at the original's address.
        original.kill()
        copy.start(wait=False)
        self.assertEqual(copy.wait(), 1)
        self.assertIn("detected during an earlier start", copy.log())
        original.start(wait=False)
        self.cluster.write("afterwards", "too")

    def test_a_removed_server_comes_back_only_if_it_is_told_to(self):
        removed = self.cluster.followers()[0]
        identity = removed.id()
        removed.kill()
        leader = self.cluster.leader()
        answer = leader.delete(f"/v1/operator/raft/peer?id={identity}")
        self.assertEqual(answer.status, 200, answer.text())
        self.cluster.wait_for_voters(*(name for name in self.names if name != removed.node))
        self.cluster.write("after-the-removal", "x", leader)
        removed.formation = list
        removed.start(wait=False)
        eventually(lambda: "is not a server of this cluster, or was removed" in removed.log(),
                   "the removed server is not refused", self.cluster)
        self.assertNotIn(removed.node, self.cluster.voters(leader))
        joined = removed.run("join", leader.join_address)
        self.assertEqual(joined.returncode, 0, joined.stderr)
        self.cluster.wait_for_voters(*self.names)
        self.cluster.wait_for_index(removed, "after-the-removal", "x")

    def test_a_removed_leader_that_keeps_running_stays_out(self):
        removed, remaining = self.cluster.leader(), self.cluster.followers()
        answer = removed.delete(f"/v1/operator/raft/peer?id={removed.id()}")
        self.assertEqual(answer.status, 200, answer.text())
        eventually(lambda: "is not a server of this cluster, or was removed" in removed.log(),
                   "the removed leader is not refused", self.cluster)
        self.cluster.write("after-the-removal", "x", remaining[0])
        self.assertEqual(self.cluster.voters(remaining[0]), sorted(one.node for one in remaining))

    def test_a_server_of_another_cluster_is_refused(self):
        with Cluster(1) as other:
            stranger = other.members[0]
            other.write("elsewhere", "x")
            stranger.stop()
            addresses = [member.join_address for member in self.cluster.members]
            stranger.arguments = [word for address in addresses
                                  for word in ("-retry-join", address)]
            stranger.start(wait=False)

            def says_so():
                return "cluster" in stranger.log() and "refuse" in stranger.log()
            eventually(says_so, "the stranger is not refused", other)
            self.cluster.write("ours", "alone")
            self.assertEqual(self.cluster.voters(), self.names)
            self.assertEqual(self.cluster.leader().get("/v1/kv/elsewhere").status, 404)

    def wait_for_addresses(self, *members):
        """Waits until the cluster has recorded their new addresses."""
        def known():
            peers = self.cluster.leader().get("/v1/status/peers").json()
            return len(peers) == 3 and all(member.rpc_address in peers for member in members)
        eventually(known, "the old addresses are still on record", self.cluster)

    def test_one_server_is_down_and_another_comes_back_at_a_new_address(self):
        """docs/operate/servers.md, "Change a server's address": one at a time."""
        mover, down = self.cluster.followers()
        down.kill()
        mover.kill()
        mover.move()
        mover.start(wait=False)
        self.cluster.write("with", "two of three", mover)
        self.wait_for_addresses(mover)
        down.start(wait=False)
        self.cluster.wait_for_index(down, "with", "two of three")
        self.cluster.wait_until_complete()

    def test_all_servers_come_back_at_new_addresses(self):
        """The same page: all at once. One is missing at first."""
        for member in self.cluster.members:
            member.kill()
        for member in self.cluster.members:
            member.move()
        first, second, third = self.cluster.members
        first.start(wait=False)
        eventually(lambda: "1 of 3 servers found (server-0)" in first.log(),
                   "it does not say that it waits for others", self.cluster)
        second.start(wait=False)
        self.cluster.write("with", "two of three")
        self.wait_for_addresses(first, second)
        third.start(wait=False)
        self.cluster.wait_for_index(third, "with", "two of three")
        self.wait_for_addresses(*self.cluster.members)
        self.cluster.wait_until_complete()

    def test_leadership_is_handed_over_on_request(self):
        leader, heir = self.cluster.leader(), self.cluster.followers()[0]
        answer = leader.request("POST", f"/v1/operator/raft/transfer-leader?id={heir.id()}")
        self.assertEqual((answer.status, answer.json()), (200, {"Success": True}))
        eventually(lambda: self.cluster.leader() is heir, "the heir does not lead", self.cluster)
        ran = leader.run("operator", "raft", "transfer-leader")
        self.assertEqual((ran.returncode, ran.stdout), (0, "Success\n"), ran.stderr)
        eventually(lambda: self.cluster.leader() is not heir, "the heir still leads", self.cluster)


if __name__ == "__main__":
    unittest.main()
