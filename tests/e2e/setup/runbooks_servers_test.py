"""Follows the manual's procedures for servers, hosts, monitoring and upgrades.

CONCLAVE_OLD_BINARY names the release that is upgraded. Without it, this build stands in for it.
"""

import json
import os
import re
import shutil
import subprocess
import unittest
from unittest import mock

from application import PORTS
from bare_host import QUICK_VOTES, BareHost
from hosts import enter_own_network
from printed import bare_line
from runbook_case import RunbookCase, slow
from server_process import binary
from waiting import eventually


class Hosts(RunbookCase):
    def test_an_agent_is_maintained_reconfigured_and_removed(self) -> None:
        self.found()
        agent = self.add()
        self.follow("hosts#Take the host out of traffic", on=agent)
        self.assertEqual(self.take("hosts#Reboot"), ["systemctl reboot"])
        agent.restart()
        self.assertIn("new kernel", agent.cli("maint"))
        self.follow("hosts#Put the host back into traffic", 1, on=agent)
        self.await_shown("hosts#Put the host back into traffic", on=agent)
        self.follow("hosts#Change a setting", on=agent)
        self.follow("hosts#Restart an agent", 1, on=agent)
        self.await_shown("hosts#Restart an agent", on=agent)

        journal, monitor = self.take("hosts#Read the log", 2)
        self.assertRegex(journal, "^journalctl ")  # These hosts have no journal.
        log = self.folder / "monitor.log"
        process = self.shell.spawn(agent, f"exec {monitor} >{log}")
        eventually(lambda: agent.cli("reload") and log.read_text(), "monitor prints nothing")
        process.terminate()
        process.communicate()

        self.values["app-1"] = agent.host
        self.follow("servers#Remove an agent", 1, on=agent)
        self.await_shown("servers#Agents")
        self.follow("servers#Remove an agent")

    def test_a_clone_becomes_a_new_agent_beside_its_original(self) -> None:
        self.found()
        original, clone = self.add(), BareHost(self)
        subprocess.run(["cp", "-a", original.dir, clone.dir], check=True)
        node = clone.launch("agent", f"-config-dir={clone.dir}/config", f"-data-dir={clone.data}")
        self.assertEqual(node.exit_code(), 1)
        self.assertIn("two processes run as", node.output())
        self.values["TOKEN"] = self.server.join_token()
        clone.configure(f"data_dir = {json.dumps(str(clone.data))}")
        self.assertIn("This host has a copy of its disk",
                      clone.cli(*clone.words("join"), token=self.values["TOKEN"], code=1))
        self.follow("servers#Clone a host", on=clone)
        for host in (original, clone):
            self.assertRegex(self.server.cli("members"), rf"{host.host} +{host.ip}:8301 +alive")

    @slow
    def test_a_dead_service_is_found(self) -> None:
        self.found()
        self.follow("monitoring#Monitoring")
        self.await_shown("monitoring#Troubleshooting")
        self.follow("monitoring#Troubleshooting")
        self.await_shown("monitoring#The cluster is slow")
        # This line asks Prometheus. tests/packaging/alerts runs one.
        self.assertIn(":9090", self.take("monitoring#Alerts")[0])
        self.follow("monitoring#Alerts")
        eventually(lambda: "drill" not in self.server.cli("catalog", "services"))
        self.follow("monitoring#Support bundles")
        self.await_shown("sizing#Hardware")


@slow
class Servers(RunbookCase):
    def found_three(self) -> list[BareHost]:
        self.found()
        servers = [self.server, self.add("-server"), self.add("-server")]
        self.await_voters(*servers)
        return servers

    def await_voters(self, *hosts: BareHost) -> None:
        eventually(lambda: {host.ip for host in hosts} == set(re.findall(
            r"(\S+):8300 .* true", self.server.run("operator", "raft", "list-peers")[1])))

    def test_running_servers_are_restarted_moved_and_replaced(self) -> None:
        first, old, moved = self.found_three()
        self.await_shown("servers#Check the cluster")
        self.follow("servers#Check the cluster")
        self.follow("servers#Restart a server")
        moved.renumber()
        self.follow("servers#Change a server's address", on=moved)

        new = self.new_host()
        self.values["TOKEN"] = bare_line(self.follow("servers#Replace a server", 1))
        self.values["server-3"] = old.host
        self.follow("servers#Replace a server", on=new)
        self.await_voters(first, old, moved, new)
        self.follow("servers#Remove a server", 1, on=old)
        self.follow("servers#Remove a server")
        self.await_voters(first, moved, new)
        self.follow("servers#Replace servers automatically")

    def test_dead_servers_are_replaced_under_a_new_name_and_under_the_old_one(self) -> None:
        dead, survivor, emptied = self.found_three()
        self.server = self.other.host = survivor
        dead.node.crash()
        # With QUICK_VOTES, a server that joined sooner would become a fourth voter.
        eventually(lambda: re.search(rf"{dead.host} .* failed", survivor.run("members")[1]))
        self.await_shown("servers#A dead server")
        self.values["TOKEN"] = bare_line(self.follow("servers#A dead server", 1))
        self.values["server-3"] = dead.host
        new = self.new_host()
        self.assertRegex(self.take("servers#A dead server")[0], "^apt-get install ")
        self.follow("servers#A dead server", 1, on=new)
        reminder = f"revoke its certificate with `conclave force-leave {dead.host}`"
        eventually(lambda: reminder in survivor.run("doctor")[1])
        self.follow("servers#A dead server", 2, on=new)
        eventually(lambda: reminder not in survivor.run("doctor")[1])
        self.await_shown("servers#A dead server")
        self.await_voters(survivor, emptied, new)

        emptied.node.crash()
        shutil.rmtree(emptied.dir)
        emptied.renumber()
        emptied.configure(f"{QUICK_VOTES}\n{PORTS}")
        eventually(lambda: re.search(rf"{emptied.host} .* failed", survivor.run("members")[1]))
        self.values["TOKEN"] = bare_line(self.follow("servers#Reinstall a server", 1))
        self.follow("servers#Reinstall a server", 2, on=emptied)
        self.await_shown("servers#Reinstall a server", on=emptied)
        self.await_voters(survivor, emptied, new)

    def test_a_cluster_is_upgraded_after_one_server_has_gone_back(self) -> None:
        old_release = mock.patch.object(
            BareHost, "program", return_value=os.environ.get("CONCLAVE_OLD_BINARY", binary()))
        with old_release:
            servers, agent = self.found_three(), self.add()
        self.await_shown("upgrade#Prepare")
        self.follow("upgrade#Prepare")
        self.follow("upgrade#Upgrade the servers")
        with old_release:
            self.follow("upgrade#Downgrading")

        for server in servers:
            self.follow("upgrade#Upgrade the servers", on=server)
        self.follow("upgrade#Upgrade the agents", 2, on=agent)
        self.await_shown("upgrade#Upgrade the agents")
        self.follow("upgrade#Finish the upgrade", 1)
        self.await_shown("upgrade#Finish the upgrade")

        agent.cli("services", "register", "-name=web", f"-token={self.admin_token()}")
        agent.cli("maint", "-enable", "-service=web")
        self.follow("upgrade#Old maintenance returns", on=agent)
        self.follow("upgrade#After the upgrade", on=agent)
        agent.renumber()
        agent.restart()
        eventually(lambda: re.search(rf"{agent.ip}:8301 +alive", self.server.cli("members")))


if __name__ == "__main__":
    enter_own_network()
    unittest.main()
