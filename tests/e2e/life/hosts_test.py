"""Hosts whose networks or files are not the usual ones, and clones that start at a bad time."""

import unittest

import guide_cluster
from guide_cluster import GuideCluster, GuideHost
from hosts import ip
from waiting import eventually, eventually_equal


def set_address(host: GuideHost, address: str) -> None:
    """With "", the host has only loopback."""
    host.ip = address or "127.0.0.1"
    ip("-n", host.host, "addr", "flush", "dev", "eth0", "scope", "global")
    if address:
        network = [f"{address}/64", "nodad"] if ":" in address else [f"{address}/24"]
        ip("-n", host.host, "addr", "add", *network, "dev", "eth0")


def install_docker(host: GuideHost) -> None:
    ip("-n", host.host, "link", "add", "docker0", "up", "type", "bridge")
    ip("-n", host.host, "addr", "add", "172.17.0.1/16", "dev", "docker0")


def pin_address(host: GuideHost) -> None:
    """Stops the node, and leaves its files as release 0.5.0 wrote them."""
    host.stop()
    (host.data / "last-address").unlink(missing_ok=True)
    with open(host.dir / "config/cluster.hcl", "a", encoding="utf-8") as file:
        file.write(f'advertise_addr = "{host.ip}"\n')


def await_listing(host: GuideHost, name: str = "") -> None:
    """Waits until the host reaches a leader, whose catalog has the host's address."""
    def read() -> str | None:
        answer = host.request("GET", f"/v1/catalog/node/{name or host.host}")
        return answer.json()["Node"]["Address"] if b'"Address"' in answer.body else None
    eventually_equal(read, host.ip, host)


def await_raft_address(host: GuideHost) -> None:
    """Until Raft has a server's new address, a process at the old one takes its place back."""
    eventually(lambda: f"{host.ip}:8300" in host.run("operator", "raft", "list-peers")[1],
               "the configuration lacks the new address", host)


def await_doctor(host: GuideHost, words: str, is_said: bool = True) -> None:
    eventually(lambda: (words in " ".join(host.run("doctor")[1].split())) == is_said,
               lambda: host.run("doctor")[1], host, pause_s=2)


class Hosts(unittest.TestCase):
    def test_a_single_server_and_its_agent_move_beside_a_bridge(self) -> None:
        for prefix in ("192.0.2.", "fd00::"):
            with self.subTest(prefix):
                server, agent = GuideHost(self), GuideHost(self)
                set_address(server, f"{prefix}1")
                set_address(agent, f"{prefix}2")
                server.start(server.set_up("init"))
                agent.start(agent.set_up("join", token=server.join_token()))
                for number, host in enumerate((agent, server), 3):
                    host.stop()
                    install_docker(host)
                    set_address(host, f"{prefix}{number}")
                    host.start()
                    await_listing(server)
                    await_listing(agent)
                agent.stop()
                set_address(agent, "")
                self.assertEqual(agent.launch().exit_code(), 1)
                self.assertIn("wait for the network", agent.logs())
                server.stop()

    def test_a_server_with_only_loopback_stays_there(self) -> None:
        server = GuideHost(self)
        set_address(server, "")
        summary = server.set_up("init")
        install_docker(server)
        server.start(summary)
        self.assertIn("Cluster Addr: 127.0.0.1 ", server.node.output())

    def test_pinned_addresses(self) -> None:
        cluster = GuideCluster(self)
        for host in (cluster.server, cluster.agent):
            pin_address(host)
            clone = host.clone()
            host.start()
            self.assertEqual(clone.launch().exit_code(), 1)
            await_doctor(cluster.server, f"On {clone.ip}, empty")

        agent, pinned = cluster.agent, f'advertise_addr = "{cluster.agent.ip}"\n'
        agent.stop()
        early = agent.clone()
        early.start()
        agent.start()
        self.assertEqual(early.node.exit_code(), 1)

        finding = f"{agent.host} sends clients and nodes to an address"
        agent.stop()
        agent.renumber()
        agent.start()
        await_doctor(cluster.server, finding)
        self.assertIn("Delete advertise_addr", agent.node.output())
        file = agent.dir / "config/cluster.hcl"
        file.write_text(file.read_text().replace(pinned, ""))
        agent.configure(pinned, "nat.hcl")
        agent.restart()
        await_doctor(cluster.server, finding, False)
        agent.configure("", "nat.hcl")
        agent.restart()
        await_listing(agent)

    def test_an_agent_keeps_its_identity(self) -> None:
        cluster = GuideCluster(self)
        agent = cluster.agent
        agent.stop()
        early, unaware = agent.clone(), agent.clone()
        early.start()
        await_listing(early, agent.host)
        agent.start()
        self.assertEqual(early.node.exit_code(), 1)
        await_listing(agent)
        await_doctor(cluster.server, f"On {early.ip}, empty")
        # `doctor` names one copy of each node, and the agent remembers this one until it restarts.
        agent.restart()
        await_listing(agent)

        # Only the leader can tell this one.
        unaware.separate_from([agent])
        self.assertEqual(unaware.launch().exit_code(), 1)
        self.assertTrue((unaware.data / "agent/copy").exists())
        await_doctor(cluster.server, f"On {unaware.ip}, empty")

        agent.stop()
        node_id = (agent.data / "node-id").read_text()
        for name in ("node-id", "agent/servers"):
            (agent.data / name).write_text("")
        agent.start()
        self.assertEqual((agent.data / "node-id").read_text(), node_id)

    def test_a_server_returns_after_its_clone_has_taken_writes(self) -> None:
        for servers in (1, 3):
            with self.subTest(servers=servers):
                cluster = GuideCluster(self, servers=servers, agents=0)
                original = cluster.servers[-1]
                original.stop()
                early = original.clone()
                early.start()
                await_listing(early, original.host)
                await_raft_address(early)
                early.cli("kv", "put", "written", "at the clone")
                original.launch()
                await_doctor(early, f"On {original.ip}, empty")
                if servers == 1:
                    await_doctor(original, "save a snapshot on both")
                else:
                    eventually(lambda host=original: "two processes run" in host.logs(),
                               "the original is not refused", cluster)
                self.assertEqual(early.cli("kv", "get", "written").strip(), "at the clone")

    def test_an_agent_follows_a_restarted_dev_server(self) -> None:
        server, agent = GuideHost(self), GuideHost(self)
        for restarts_agent in (True, False, True):
            if restarts_agent:
                agent.stop()
            server.stop()
            server.launch("agent", "-dev", "-bind", server.ip)
            if restarts_agent:
                agent.launch("agent", "-data-dir=/srv/data", "-retry-join", server.ip,
                             "-retry-interval=1s")
            await_listing(agent)


if __name__ == "__main__":
    guide_cluster.main()
