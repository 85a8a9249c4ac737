"""Completion offers the names that the user's token may read, on the guide's cluster."""

import unittest

import guide_cluster
from guide_cluster import GuideCluster, GuideHost, User
from waiting import eventually_equal


class Names(unittest.TestCase):
    def expect(self, user: User | GuideHost, line: str, *names: str) -> None:
        # On a busy machine, a request can miss the deadline of a completion.
        eventually_equal(lambda: user.cli("__complete", *line.split(" ")).splitlines(),
                         sorted(names))

    def test_each_command_gets_its_kind_of_name(self) -> None:
        cluster = GuideCluster(self)
        web, root, agent = cluster.application("web"), cluster.server, cluster.agent.host
        web.cli("services", "register", "-name=web", "-id=web-1")
        for lock in ("web/deploy", "web/two%20words", "web/$HOME", "bank/close"):
            taken = root.request("PUT", f"/v1/lock/{lock}?ttl=1h", b"", cluster.admin_token)
            self.assertEqual(taken.status, 200, taken.text())

        for line in ("services list ", "catalog nodes -service ", "run -service "):
            self.expect(web, line, "consul", "web")
        for line in ("force-leave -prune ", "rtt ", "rtt a ", "catalog services -node ",
                     "catalog nodes -near "):
            self.expect(web, line, root.host, agent)
        for line in ("lock -fair -ttl 5s ", "lock -with ", "elect ", "locks list ",
                     "locks release ", "kv put -lock "):
            self.expect(web, line, "web/deploy")
        for line in ("maint -enable -service ", "services deregister -id "):
            self.expect(web, line, "web-1")
        self.expect(web, "why ", "consul", "web", "web/deploy", root.host, agent)
        self.expect(root, "locks release ", "bank/close", "web/deploy")
        self.expect(root, f"maint -node {agent} -service ", "web-1")
        self.expect(User(cluster.agent, "guest"), "locks release ")
        self.expect(web, "locks release -token=unknown ")


if __name__ == "__main__":
    guide_cluster.main()
