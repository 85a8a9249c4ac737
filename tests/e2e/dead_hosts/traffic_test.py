"""A dead host's instances leave traffic before its lease ends, and a live host's never do.

The faults are nftables rules on the hosts of the guide's cluster. The assertions compare indexes,
which show every change and its order. The times are only printed; the soak has a limit for them.
"""

import contextlib
import signal
import subprocess
import time
import unittest
from collections.abc import Iterator
from typing import Any

import guide_cluster
from guide_cluster import GuideCluster, GuideHost
from waiting import eventually

MARK = "_node_unsynced"
DETECTION_S = 5  # A dead host would have left traffic by then.
# A server on which an agent has hung up suspects a restart, until a renewal that is 5 s later.
MOVE_S = 10
PROBE = "tcp dport { 8300, 8301 } tcp flags == syn"


def nft(host: GuideHost, command: str) -> str:
    return subprocess.check_output(host.inside("nft", command), text=True)


@contextlib.contextmanager
def filtered(host: GuideHost, incoming: str, outgoing: str = "accept") -> Iterator[None]:
    nft(host, f"""table ip fault {{
        set peers {{ type ipv4_addr; flags timeout; }}
        chain i {{ type filter hook input priority 0; iifname eth0 {incoming}; }}
        chain o {{ type filter hook output priority 0; oifname eth0 {outgoing}; }}
        }}""")
    try:
        yield
    finally:
        nft(host, "delete table ip fault")


def silent(host: GuideHost) -> contextlib.AbstractContextManager[None]:
    return filtered(host, "drop", "drop")


@contextlib.contextmanager
def paused(host: GuideHost) -> Iterator[None]:
    host.node.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        host.node.send_signal(signal.SIGCONT)


class TrafficCase(unittest.TestCase):
    def begin(self, cluster: GuideCluster) -> None:
        self.cluster, self.host, self.viewer = cluster, cluster.agent, cluster.server
        self.add_instance(self.host)

    def add_instance(self, host: GuideHost) -> None:
        host.configure(f'service {{ name = "web", token = "{self.cluster.admin_token}" }}')
        host.node.send_signal(signal.SIGHUP)
        eventually(lambda: self.is_served(host), "the instance is not listed", self.cluster)

    def get(self, target: str) -> Any:
        def ask() -> Any:
            answer = self.viewer.request("GET", target, token=self.cluster.admin_token)
            return answer.status == 200 and answer
        return eventually(ask, f"no answer to {target}", self.cluster)

    def is_served(self, host: GuideHost) -> bool:
        passing = self.get("/v1/health/service/web?passing").json()
        return host.host in [one["Node"]["Node"] for one in passing]

    def checks(self, host: GuideHost) -> dict[str, Any]:
        return {one["CheckID"]: one for one in self.get(f"/v1/health/node/{host.host}").json()}

    def leader(self) -> GuideHost:
        address = eventually(lambda: self.get("/v1/status/leader").json(), "there is no leader")
        return next(host for host in self.cluster.servers if address == f"{host.ip}:8300")

    def await_probes(self, host: GuideHost) -> None:
        """The second probe shows that the leader has the answer to the first."""
        with filtered(host, f"{PROBE} counter"):
            eventually(
                lambda: int(nft(host, "list ruleset").split("packets")[1].split()[0]) >= 2,
                "the leader does not probe", self.cluster, pause_s=0.5)

    @contextlib.contextmanager
    def stays(self, fault: str) -> Iterator[None]:
        def index() -> str:
            return self.get("/v1/health/service/web").headers["X-Consul-Index"]

        with self.subTest(fault):
            self.await_probes(self.host)
            before = index()
            yield
            self.assertTrue(self.is_served(self.host), self.cluster.logs())
            self.assertEqual(index(), before, self.cluster.logs())

    @contextlib.contextmanager
    def dead(self, host: GuideHost) -> Iterator[None]:
        """Within this block the host is out of traffic. Afterwards it must return."""
        self.await_probes(host)
        with silent(host):
            began = time.monotonic()
            eventually(lambda: not self.is_served(host), "a dead host stays", self.cluster)
            print(f"{host.host} left traffic after {time.monotonic() - began:.1f} s")
            checks = self.checks(host)
            self.assertIn(MARK, checks, self.cluster.logs())
            if checks["serfHealth"]["Status"] == "critical":
                self.assertLess(checks[MARK]["ModifyIndex"], checks["serfHealth"]["ModifyIndex"])
            yield
        began = time.monotonic()
        eventually(lambda: self.is_served(host), "the host does not return", self.cluster)
        print(f"{host.host} returned after {time.monotonic() - began:.1f} s")

    def lose_network_briefly(self) -> None:
        """The kernel ends the fault, so a busy machine cannot make it longer."""
        with filtered(self.host, "ip saddr @peers drop", "ip daddr @peers drop"):
            peers = ", ".join(f"{server.ip} timeout 2s" for server in self.cluster.servers)
            nft(self.host, f"add element ip fault peers {{ {peers} }}")
            time.sleep(DETECTION_S)


class OneServer(TrafficCase):
    def test_a_live_host_stays_and_a_dead_one_leaves_but_keeps_its_session(self) -> None:
        self.begin(GuideCluster(self))
        with self.stays("a pause"), paused(self.host):
            time.sleep(DETECTION_S)
        with self.stays("2 s without a network"):
            self.lose_network_briefly()

        session = self.host.request("PUT", "/v1/session/create",
                                    token=self.cluster.admin_token).json()["ID"]
        with self.dead(self.host):
            has_session = bool(self.get(f"/v1/session/info/{session}").json())
            if self.checks(self.host)["serfHealth"]["Status"] == "passing":
                self.assertTrue(has_session)
            for command in (("why", "web"), ("services", "list")):
                self.assertIn("has stopped answering the servers", self.viewer.run(*command)[1])
            self.assertIn("taking its instances out of traffic", self.viewer.logs())


class ThreeServers(TrafficCase):
    def setUp(self) -> None:
        self.begin(GuideCluster(self, servers=3, agents=2, server_settings=""))
        self.await_voters()

    def await_voters(self) -> None:
        eventually(lambda: self.get("/v1/operator/autopilot/health").json()["FailureTolerance"],
                   "the servers are not healthy", self.cluster)

    def other_than(self, server: GuideHost) -> GuideHost:
        return next(one for one in self.cluster.servers if one is not server)

    def test_faults_of_an_agent_take_nothing_out_of_traffic(self) -> None:
        host = self.host
        with self.stays("a restart, then a pause of ten seconds"):
            host.restart()  # It has just renewed, which leaves a margin for a busy machine.
            with paused(host):
                time.sleep(10)
            time.sleep(2)
        with self.stays("kill -9"):
            host.node.crash()
            time.sleep(DETECTION_S)
            host.start()
        with self.stays("the address vanishes with the agent, as in a container"):
            host.node.crash()
            with silent(host):
                time.sleep(DETECTION_S)
            host.start()

    def test_faults_of_the_network_take_nothing_out_of_traffic(self) -> None:
        host = self.host
        for _ in range(3):
            with self.stays("2 s without a network"):
                self.lose_network_briefly()
        loss = "numgen random mod 100 < 5 drop"
        with self.stays("5 % loss"), filtered(host, loss, loss):
            time.sleep(20)
        with (self.stays("a paused agent that only followers reach"),
              filtered(host, f"ip saddr {self.leader().ip} drop"), paused(host)):
            time.sleep(DETECTION_S)
        with self.stays("a new firewall, then a pause"), filtered(host, f"{PROBE} drop"):
            time.sleep(DETECTION_S)
            with paused(host):
                time.sleep(DETECTION_S)
        with self.stays("all agents fall silent"), silent(self.cluster.agents[1]), silent(host):
            time.sleep(DETECTION_S)

    def test_faults_of_servers_take_nothing_out_of_traffic(self) -> None:
        with self.stays("a paused leader"):
            with paused(self.leader()):
                time.sleep(DETECTION_S)
            time.sleep(DETECTION_S)
        for server in self.cluster.servers:  # One is the agent's, and at least one leads.
            self.viewer = self.other_than(server)
            with self.stays(f"{server.host} is lost"):
                with silent(server):
                    time.sleep(DETECTION_S + 2)
                self.await_voters()

    def test_dead_hosts_leave_and_return(self) -> None:
        time.sleep(MOVE_S)  # `cluster join` may have used another server than the agent does.
        with self.dead(self.host):
            time.sleep(2)

        time.sleep(MOVE_S)
        with self.dead(self.host):
            mark = self.checks(self.host)[MARK]
            self.leader().cli("operator", "raft", "transfer-leader")
            eventually(lambda: self.checks(self.host)["serfHealth"]["Status"] == "critical",
                       "the lease does not end", self.cluster)
            self.assertEqual(self.checks(self.host)[MARK], mark)

        self.viewer = self.leader()
        follower = self.other_than(self.viewer)
        self.add_instance(follower)
        with self.dead(follower):
            self.assertTrue(self.is_served(self.host))


if __name__ == "__main__":
    guide_cluster.main()
