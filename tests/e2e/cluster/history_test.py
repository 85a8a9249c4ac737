"""History on a new three-server cluster: every server has it, and the CLI can undo changes to a
prefix."""

import unittest

from cluster import Cluster
from waiting import eventually


class History(unittest.TestCase):
    def test_new_cluster_has_history_and_can_undo_keys(self):
        with Cluster(3) as cluster:
            first, *others = cluster.members

            def knows():
                return first.get("/v1/kv/app/?keys&at=-0s").status != 410

            eventually(knows, "no history is kept", cluster)
            for value in "1", "2":
                first.put("/v1/kv/app/limit", value)
            then = first.get("/v1/kv/app/limit").index()
            others[0].put("/v1/kv/app/limit", "3")
            others[1].delete("/v1/kv/app/?recurse")
            now = first.get("/v1/kv/app/?keys&consistent").index()

            for server in cluster.members:
                eventually(lambda at=server: at.get("/v1/kv/app/?keys&stale").index() >= now,
                           "a server lags behind", cluster)
                self.assertEqual(server.get(f"/v1/kv/app/limit?raw&at={then}&stale").text(), "2")

            history = first.run("kv", "history", "app/limit").stdout
            self.assertEqual([line.split()[3] for line in history.splitlines()[1:]],
                             ["delete", "put", "put", "put"])
            self.assertEqual([line.split()[2] for line in history.splitlines()[1:]],
                             [others[1].node, others[0].node, first.node, first.node])

            undo = (f"-to={then}", "app/")
            self.assertEqual(first.run("kv", "undo", "-dry-run", *undo).stdout, "+ app/limit=2\n")
            self.assertEqual(first.get("/v1/kv/app/limit").status, 404)
            self.assertEqual(first.run("kv", "undo", *undo).stdout,
                             "+ app/limit=2\nSuccess! Keys reverted: 1\n")
            self.assertEqual(first.get("/v1/kv/app/limit?raw").text(), "2")
            self.assertEqual(first.run("kv", "diff", f"-from={then}", "app/").stdout, "")
            shown = first.run("operator", "history", "-bytes=2097152").stdout
            self.assertIn("Bytes = 2097152\n", shown)
            longer = first.run("operator", "history", "-prefix=app/", "-age=48h").stdout
            self.assertEqual(longer, shown + "Prefix app/: Bytes = 33554432, Age = 48h0m0s\n")
            self.assertEqual(others[0].run("operator", "history").stdout, longer)
            forget = ("operator", "history", "-prefix=app/", "-forget")
            self.assertEqual(first.run(*forget).stdout, shown)
            self.assertEqual(first.run(*forget).returncode, 1)


if __name__ == "__main__":
    unittest.main()
