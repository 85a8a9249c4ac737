"""Setup takes over a node that was started but never had a cluster, and never one with data."""

import shutil
import unittest

import guide_cluster
from guide_cluster import DIRECTORY, GuideCluster, GuideHost
from waiting import eventually


class Takeover(unittest.TestCase):
    def started(self, *flags: str) -> GuideHost:
        host = GuideHost(self)
        host.launch("agent", f"-data-dir={DIRECTORY}/data", *flags)
        eventually(lambda: host.request("GET", "/v1/agent/self").status == 200)
        return host

    def test_a_blank_node_takes_any_role_and_keeps_its_services(self) -> None:
        token = GuideCluster(self, agents=0).server.join_token("-server")
        for flags, words in [(["-server"], ["init"]),
                             (["-server", "-bootstrap-expect=3"], ["join"]),
                             (["-server"], ["join", "-server"]),
                             ([], ["join", "-server"])]:
            with self.subTest(started=flags, command=words):
                host = self.started(*flags)
                # Without a leader, the response takes seconds, but the file is written first.
                registration = self.enterContext(host.spawn("services", "register", "-name=kept"))
                services = host.data / "agent/services"
                eventually(lambda at=services: list(at.glob("?" * 64)))
                registration.kill()
                self.assertIn("Stop it, and run this command again",
                              host.cli(*host.words(*words), token=token, code=1))
                host.stop()
                summary = host.set_up(*words, token=token)
                self.assertEqual((host.data / "raft").exists(), summary["Server"])
                self.assertEqual(len(list(services.iterdir())), 1)

    def test_any_remains_of_a_cluster_are_refused(self) -> None:
        blank = self.started("-server")
        server = self.started("-server", "-bootstrap")
        agent = self.started(f"-retry-join={server.ip}")
        eventually(lambda: agent.request("PUT", "/v1/kv/a", "1").status == 200)
        for host in (agent, server, blank):
            host.stop()
        hosts = [agent, server]
        for lost in ("raft/wal", "state"):
            hosts.append(GuideHost(self))
            shutil.copytree(server.data, hosts[-1].data)
            shutil.rmtree(hosts[-1].data / lost)
            shutil.copy(blank.data / "raft/bootstrap", hosts[-1].data / "raft")
        (blank.data / "raft/bootstrap").write_text("damaged")
        for host in (*hosts, blank):
            before = set(host.dir.rglob("*"))
            self.assertIn("data of another cluster", host.cli(*host.words("init"), code=1))
            self.assertEqual(set(host.dir.rglob("*")), before)


if __name__ == "__main__":
    guide_cluster.main()
