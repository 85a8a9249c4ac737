"""Runs the steps of docs/migrate/consul.md, with a second Conclave cluster as the source."""

import os
import pathlib
import shutil
import signal
import subprocess
import unittest

from cluster import Cluster
from server_process import binary
from waiting import eventually


class Migration(unittest.TestCase):
    def setUp(self):
        self.old_cluster, self.old = self.start("old-server")
        self.new_cluster, self.new = self.start("new-server")

    def start(self, node):
        cluster = Cluster(0, expect=1)
        self.addCleanup(cluster.close)
        server = cluster.add(node)
        cluster.start()
        return cluster, server

    def instances(self, service):
        return [(entry["Node"]["Node"], entry["Service"]["Port"]) for entry in
                self.new.get(f"/v1/health/service/{service}?passing").json()]

    def test_keys_services_and_agents_move_and_nothing_differs(self):
        web = {"services": [{"name": "web", "port": 80, "check": {"ttl": "1h",
                                                                  "status": "passing"}}]}
        agent = self.old_cluster.add_agent("host-1", web)
        agent.start(wait=False)
        agent.wait_until_listed()
        eventually(lambda: self.old.get("/v1/catalog/service/web").json())
        self.old.put("/v1/kv/app/config", "1")

        # 2. State.
        saved = str(pathlib.Path(self.old.data_dir).parent / "consul.snap")
        for server, words in ((self.old, ("save", "-format=consul")), (self.new, ("restore",))):
            done = server.run("snapshot", *words, saved)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.instances("web"), [("host-1", 80)], "found before its agent comes")

        # 3. Keep keys in sync.
        importer = subprocess.Popen(
            [binary(), "import", f"-http-addr={self.new.address}", f"http://{self.old.address}"],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(importer.kill)
        self.assertIn("in sync with http://", importer.stdout.readline())
        self.old.put("/v1/kv/app/config", "2")
        eventually(lambda: self.new.get("/v1/kv/app/config?raw").body == b"2")
        once = self.new.run("import", "-once", f"http://{self.old.address}")
        self.assertEqual(once.returncode, 2, once.stderr)
        self.assertIn("node host-1: its agent has not joined the new cluster yet\n", once.stdout)

        # 4. Agents, with their ids.
        agent.stop()
        moved = self.new_cluster.add_agent("host-1", {"services": [{"name": "web", "port": 81}]})
        os.makedirs(moved.data_dir)
        shutil.copy(pathlib.Path(agent.data_dir, "node-id"), moved.data_dir)
        moved.start(wait=False)
        eventually(lambda: self.instances("web") == [("host-1", 81)])

        # 5. The snapshot also brought the old server's own node.
        once = self.new.run("import", "-once", f"http://{self.old.address}")
        self.assertIn("node old-server: restored from a snapshot, but no agent has joined; "
                      "deregister it\nCompared 1 key, 1 node and 0 prepared queries.\n"
                      "1 difference.\n", once.stdout)
        self.new.put("/v1/catalog/deregister", {"Node": "old-server"})

        # 6. Switch.
        importer.send_signal(signal.SIGINT)
        out, err = importer.communicate(timeout=60)
        self.assertEqual((importer.returncode, err), (0, ""), out)
        self.assertIn("No differences.\n", out)


if __name__ == "__main__":
    unittest.main()
