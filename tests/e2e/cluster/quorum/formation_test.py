"""How servers become one cluster, and what they report when they do not."""

import re
import unittest

from cluster import Cluster, Member
from waiting import eventually

ALIVE, FAILED = 1, 4


def statuses(node):
    return {one["Name"]: one["Status"] for one in node.get("/v1/agent/members").json()}


def foreign_servers(server):
    text = server.get("/metrics").text()
    return float(re.search(r"(?m)^conclave_members_foreign_servers (\S+)$", text)[1])


class Server(Member):
    """A server whose flags for founding and joining are only those in `arguments`."""

    def formation(self):
        return []


class Formation(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(0)
        self.addCleanup(self.cluster.close)

    def add(self, name, *arguments, dev=False):
        server = Server(name, self.cluster)
        server.dev = dev
        server.arguments = list(arguments)
        self.cluster.members.append(server)
        return server

    def becomes(self, condition, complaint):
        return eventually(condition, complaint, self.cluster)

    def test_one_bootstrap_expect_forms_the_cluster_and_dead_servers_fail_without_a_leader(self):
        first = self.add("a", "-bootstrap-expect", "3")
        others = [self.add(name, "-retry-join", first.join_address) for name in "bc"]
        self.cluster.start()
        agent = self.cluster.add_agent("agent").start()
        self.becomes(lambda: statuses(agent) == dict.fromkeys(["a", "b", "c", "agent"], ALIVE),
                     "not all are alive")
        self.assertEqual([foreign_servers(server) for server in self.cluster.members], [0, 0, 0])
        for server in others:
            server.kill()
        expected = {"a": ALIVE, "b": FAILED, "c": FAILED, "agent": ALIVE}
        for node in (first, agent):
            self.becomes(lambda node=node: statuses(node) == expected, "the dead are alive")
        first.kill()
        self.becomes(lambda: statuses(agent)["a"] == FAILED, "the last server is alive")

    def test_a_server_of_another_cluster_is_reported_on_both_sides_until_it_joins(self):
        listed = self.add("listed", "-bootstrap").start()
        caller = self.add("caller", "-bootstrap", "-allow-split-brain", "-retry-join",
                          listed.join_address).start()
        self.becomes(lambda: (foreign_servers(listed), foreign_servers(caller)) == (1, 1),
                     "no foreign server is reported")
        listed.kill()
        listed.data_dir += "-new"
        listed.arguments = ["-retry-join", caller.join_address]
        listed.start()
        self.becomes(lambda: foreign_servers(caller) == 0, "the report does not end")

    def test_dev_servers_join_each_other(self):
        first = self.add("a", dev=True)
        first.arguments = ["-retry-join", first.join_address]
        first.start()
        self.add("b", "-join", first.join_address, dev=True).start()
        self.add("c", "-retry-join", first.join_address, dev=True).start()
        self.assertEqual(statuses(first), dict.fromkeys("abc", ALIVE))


if __name__ == "__main__":
    unittest.main()
