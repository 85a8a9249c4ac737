"""Hosts of a cluster as network namespaces on one bridge, in the test's own network.

    if __name__ == "__main__":
        enter_own_network()
        unittest.main()

The program restarts itself in new user, network and mount namespaces. So it touches nothing on the
machine, and needs no rights except to create namespaces. Hosts are 10.77.0.<number>.
"""

import os
import shutil
import subprocess
import sys

from cluster import Agent, Cluster, Member

INSIDE = "CONCLAVE_OWN_NETWORK"
BRIDGE = "cb0"


def ip(*words):
    subprocess.run(["ip", *words], check=True, capture_output=True)


def enter_own_network(keep_rights=False, skipped=77):
    """Returns only inside the namespaces. If the machine does not allow them, the program exits
    with the code for a skipped test. With `keep_rights`, root stays root and can mount things."""
    if os.environ.get(INSIDE):
        subprocess.run(["mount", "-t", "tmpfs", "none", "/run"], check=True)
        ip("link", "set", "lo", "up")
        ip("link", "add", BRIDGE, "type", "bridge")
        ip("addr", "add", "10.77.0.254/24", "dev", BRIDGE)
        ip("link", "set", BRIDGE, "up")
        return
    unshare = ["unshare", "--net", "--mount"]
    if not keep_rights or os.geteuid() != 0:
        unshare += ["--user", "--map-root-user"]
    tried = shutil.which("ip") and subprocess.run([*unshare, "true"], check=False).returncode == 0
    if not tried:
        print("skipped: this machine lets nobody make network namespaces, or has no ip(8)")
        sys.exit(skipped)
    os.execvpe(unshare[0], [*unshare, sys.executable, *sys.argv], {**os.environ, INSIDE: "1"})


def add_host(number: int) -> str:
    """Connects a new namespace to the bridge, through the link p<number>. Returns its name."""
    namespace = f"h{number}"
    ip("netns", "add", namespace)
    ip("link", "add", f"p{number}", "master", BRIDGE, "up", "type", "veth", "peer", "name", "eth0",
       "netns", namespace)
    for device in ("eth0", "lo"):
        ip("-n", namespace, "link", "set", device, "up")
    return namespace


def set_address(namespace: str, number: int) -> str:
    """Replaces a host's IPv4 address, and returns the new one."""
    address = f"10.77.0.{number}"
    ip("-4", "-n", namespace, "addr", "flush", "dev", "eth0")
    ip("-n", namespace, "addr", "add", f"{address}/24", "dev", "eth0")
    return address


class OnHost:
    """A mixin for members: the process runs on its own host."""

    def place(self, number):
        self.host = add_host(number)
        self.ip = set_address(self.host, number)
        self.plug = f"p{number}"

    def remove(self):
        # It would go with its namespace, but later, and the next test uses the same names.
        ip("link", "del", self.plug)
        ip("netns", "del", self.host)

    def cut_off(self):
        ip("link", "set", self.plug, "down")

    def reconnect(self):
        ip("link", "set", self.plug, "up")

    def separate_from(self, others):
        """Cuts this host off from these hosts, both ways. Other hosts reach them all."""
        for other in others:
            ip("-n", self.host, "route", "add", "blackhole", other.ip)
            ip("-n", other.host, "route", "add", "blackhole", self.ip)

    def reunite_with(self, others):
        for other in others:
            ip("-n", self.host, "route", "del", "blackhole", other.ip)
            ip("-n", other.host, "route", "del", "blackhole", self.ip)

    @property
    def address(self):
        return f"{self.ip}:{self.http_port}"

    @property
    def rpc_address(self):
        return f"{self.ip}:{self.ports['server']}"

    @property
    def join_address(self):
        return f"{self.ip}:{self.ports['serf_lan']}"

    def command(self):
        words = super().command()
        words[words.index("127.0.0.1")] = self.ip
        return ["ip", "netns", "exec", self.host, *words, "-client", "0.0.0.0"]


class ServerHost(OnHost, Member):
    pass


class AgentHost(OnHost, Agent):
    pass


class HostCluster(Cluster):
    """A cluster whose members each have their own host."""

    def add(self, node, config=None, data_dir=None):
        return self._placed(ServerHost(node, self, config, data_dir), self.members)

    def add_agent(self, node, config=None, data_dir=None):
        return self._placed(AgentHost(node, self, config, data_dir), self.agents)

    def _placed(self, member, group):
        member.place(len(self.members) + len(self.agents) + 1)
        group.append(member)
        return member

    def close(self):
        try:
            super().close()
        finally:
            for member in self.members + self.agents:
                member.remove()
