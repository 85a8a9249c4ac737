"""Servers lose their route to the instances that they probe. They still reach each other, the
agents and all clients, so no server counts as faulty."""

from __future__ import annotations

import contextlib
import itertools
import threading
from collections.abc import Iterator
from random import Random
from typing import TYPE_CHECKING

from checkers.checker import RECOVERY_S
from clients.instances import INTERVAL_S, PROBE_TIMEOUT_S, ExternalInstance, Instance
from clients.lookups import VIEWS, XdsLookup, look_up
from events.event import EVERYTHING, event, follower, last
from testbed.host import CLIENT_IP, Host

if TYPE_CHECKING:
    from run import Run

HOLD_S = 120  # Without a second opinion, the leader keeps the statuses for at most this long.
FLEET = [Instance] * 8 + [ExternalInstance] * 4  # Enough for a mass failure.


class Fleet:
    """A service with many probed instances. No lookup may ever lack one that is `protected`."""

    def __init__(self, run: Run) -> None:
        self.run, self.name = run, f"fleet-{run.step.name}"
        self.instances = [kind(self.name, run.site, f"-{n}") for n, kind in enumerate(FLEET)]
        self.protected: set[int] = set()
        self.seen: dict[tuple[str, str], set[int] | None] = dict.fromkeys(
            itertools.product([host.node for host in run.cluster.nodes()], VIEWS))
        self.ended = threading.Event()

    def observe(self, host: Host) -> None:
        with contextlib.closing(XdsLookup()) as in_xds:
            while not self.ended.wait(0.3):
                for view in VIEWS:
                    protected = self.protected
                    ports = self.seen[host.node, view] = look_up(view, host, self.name, "", in_xds)
                    self.run.discovery.count()
                    if ports is not None and (lost := (protected & self.protected) - ports):
                        self.run.discovery.report(
                            "unreached", f"a {view} lookup at {host.node} lacks {len(lost)} of "
                                         f"{len(protected)} live instances")

    def expect(self, instances: list[Instance], extra_s: int = 0) -> None:
        """Waits until all lookups give exactly these instances, which are then protected."""
        due = {one.port for one in instances}
        self.run.cluster.wait(
            lambda: all(ports == due for ports in self.seen.values()),
            lambda: f"{self.name} should have {due}, but has " + str(
                {where: ports for where, ports in self.seen.items() if ports != due}),
            "discovery", seconds=RECOVERY_S + INTERVAL_S + 3 * PROBE_TIMEOUT_S + extra_s)
        self.protected = due

    def give_up(self, instances: list[Instance]) -> None:
        self.protected = self.protected - {one.port for one in instances}


@contextlib.contextmanager
def running_fleet(run: Run) -> Iterator[Fleet]:
    fleet = Fleet(run)
    observers = [run.spawn("client", fleet.observe, host) for host in run.cluster.nodes()]
    try:
        for instance in fleet.instances:
            instance.register()
        fleet.expect(fleet.instances)
        yield fleet
        fleet.expect([one for one in fleet.instances if one.is_alive()])
    finally:
        fleet.ended.set()
        for observer in observers:
            observer.join()
    for instance in fleet.instances:
        instance.deregister()
        instance.set_alive(False)


@contextlib.contextmanager
def unreachable(instances: list[Instance], *servers: Host) -> Iterator[None]:
    """These servers get no packet from these instances."""
    ports = ", ".join(str(one.port) for one in instances)
    for server in servers:
        server.filter([f"ip saddr {CLIENT_IP} tcp sport {{ {ports} }} drop"])
    yield
    for server in servers:
        server.filter([])


def lead_without_route(run: Run, rnd: Random, leader: Host) -> None:
    """Meanwhile one instance crashes and the host of another falls silent, and both return."""
    others = [server for server in run.cluster.servers if server is not leader]
    with running_fleet(run) as fleet, \
            unreachable([*fleet.instances, *run.discovery.instances.values()], leader):
        if run.cluster.leader() is not leader:
            node_id = leader.ask("GET", "/v1/agent/self").json()["Config"]["NodeID"]
            run.cluster.operate("operator", "raft", "transfer-leader", f"-id={node_id}")
        last(run, "leader-route", unless=lambda: run.cluster.leader() is not leader)
        crashed, silent, *rest = rnd.sample(fleet.instances, len(fleet.instances))
        fleet.give_up([crashed, silent])
        crashed.set_alive(False)
        with unreachable([silent], *others):
            fleet.expect(rest)
        crashed.set_alive(True)
        fleet.expect(fleet.instances)


@event(EVERYTHING, graceful=True, unless="single previous")
def leader_loses_services(run: Run, rnd: Random) -> None:
    """Only the leader cannot reach the instances. Live ones stay, and dead ones leave."""
    lead_without_route(run, rnd, run.cluster.leader())


@event(EVERYTHING, unless="single previous", causes="leader_unstable")
def new_leader_lacks_services(run: Run, rnd: Random) -> None:
    """A follower that cannot reach the instances becomes the leader."""
    lead_without_route(run, rnd, follower(run, rnd))


@event(EVERYTHING, graceful=True, needs="single", unless="previous")
def only_server_loses_services(run: Run, rnd: Random) -> None:
    """The only server cannot reach most instances for a while, and keeps their statuses."""
    with running_fleet(run) as fleet, unreachable(fleet.instances, *run.cluster.servers):
        last(run, "mass-failure")


@event(EVERYTHING, graceful=True, unless="previous")
def all_servers_lose_services(run: Run, rnd: Random) -> None:
    """No server reaches any instance for a while, and the leader keeps all statuses."""
    # No server could notice that an instance dies or returns meanwhile.
    flapping, run.discovery.flapping = run.discovery.flapping, []
    with running_fleet(run) as fleet:
        run.discovery.await_verdicts()
        with unreachable([*fleet.instances, *run.discovery.instances.values()],
                         *run.cluster.servers):
            last(run, "mass-failure")
        run.cluster.wait(lambda: "statuses_held" not in str(
            run.cluster.must("GET", "/v1/operator/problems").json()["Problems"]),
            "the statuses stay held", "discovery")
    run.discovery.flapping = flapping


@event(EVERYTHING, graceful=True)
def services_vanish(run: Run, rnd: Random) -> None:
    """The hosts of most instances fall silent for all servers. These instances must leave."""
    with running_fleet(run) as fleet:
        fleet.give_up(fleet.instances)
        with unreachable(fleet.instances, *run.cluster.servers):
            fleet.expect([], HOLD_S if run.cluster.size == 1 else 0)
