"""On the guide's cluster, a node that starts on a terminal names a page and commands that work."""

import os
import re
import shlex
import threading
import unittest

import guide_cluster
from guide_cluster import GuideCluster, GuideHost
from node_process import NodeProcess
from waiting import eventually


def read_screen(screen: int, lines: list[str]) -> None:
    try:
        with open(screen, encoding="utf-8") as file:
            while line := file.readline():
                lines.append(line)
    except OSError:  # The end of a terminal's output is an error.
        return


def restart_on_a_terminal(host: GuideHost) -> str:
    host.stop()
    screen, terminal = os.openpty()
    words = shlex.split(host.summary["StartCommand"])[1:]
    host.node = NodeProcess(host.inside("conclave", *words), host.log_path, stdout=terminal)
    os.close(terminal)
    lines: list[str] = []
    threading.Thread(target=read_screen, args=(screen, lines), daemon=True).start()
    eventually(lambda: "    conclave doctor\n" in lines, lambda: "".join(lines))
    eventually(lambda: host.request("GET", "/v1/agent/ready").status == 200, nodes=host)
    return "".join(lines)


class SecuredBanner(unittest.TestCase):
    def test_a_server_and_an_agent(self) -> None:
        cluster = GuideCluster(self)
        for role, host in (("agent", cluster.agent), ("server", cluster.server)):
            shown = restart_on_a_terminal(host)
            self.assertRegex(shown, f"Conclave \\S+ is running: {role} {host.host} ")
            self.assertRegex(shown, f"Cluster: +{host.ip}:")
            self.assertNotRegex(shown, f"Starting Consul|1\\.20\\.0|{cluster.admin_token}")
            self.assertRegex(shown, "Web interface: https?://.*/ui/")
            self.assertEqual(host.request("GET", "/ui/").status, 200)
            self.assertEqual(re.findall(r"(?m)^    conclave (.*)", shown), ["members", "doctor"])
            self.assertIn(cluster.agent.host, host.cli("members"))
            self.assertNotRegex(host.run("doctor")[1], "403|denied")


if __name__ == "__main__":
    guide_cluster.main()
