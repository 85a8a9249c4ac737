"""Faults that outlast every timeout and lease."""

from __future__ import annotations

import subprocess
from random import Random
from typing import TYPE_CHECKING

from clients.instances import AGENT_LEASE_S
from clients.lock_kinds import TTL_S
from events.event import EVERYTHING, event, follower, impaired, killed, roles
from events.holding import hold
from events.network import around, blocked
from events.processes import paused

if TYPE_CHECKING:
    from run import Run
    from testbed.host import Host

MARGIN_S = 4  # For an election, and for the leader to act on a timeout.
BACKUP_HANDOVER_S = 30  # After failing for this long, a server hands the backups to another.


def outlast(run: Run, *other_timeouts_s: int) -> None:
    """A failed member is forgotten too, if its retention was drawn."""
    times = run.site.seconds
    given_up_s = max(AGENT_LEASE_S, times["failed_server"] + times["dead_server"])
    session_s = 2 * TTL_S  # A Consul session lasts for twice its TTL.
    hold(run, MARGIN_S + max(given_up_s + times.get("member_retention", 0), session_s,
                             times["idle_connection"], *other_timeouts_s))


def cut_off(run: Run, *hosts: Host) -> None:
    with blocked(hosts, around(run, *hosts)):
        outlast(run)


@event("network", unless="single")
def follower_outage(run: Run, rnd: Random) -> None:
    """A running follower is cut off until autopilot counts it as dead."""
    cut_off(run, follower(run, rnd))


@event("network", unless="single")
def minority_outage(run: Run, rnd: Random) -> None:
    """The leader, a minority and an agent are cut off until the rest has given them up."""
    leader, others = roles(run, rnd)
    cut_off(run, leader, *others[:len(others) // 2 - 1], run.cluster.agents[1])


@event(EVERYTHING, unless="single")
def removed_minority_returns(run: Run, rnd: Random) -> None:
    """The operator lets autopilot remove a minority that is cut off. It rejoins by itself."""
    set_config = ("operator", "autopilot", "set-config")
    run.cluster.has_min_quorum = True
    run.cluster.operate(*set_config, f"-min-quorum={len(run.cluster.servers) // 2 + 1}")
    minority_outage(run, rnd)
    run.cluster.settle()
    run.cluster.operate(*set_config, "-min-quorum=0")
    run.cluster.has_min_quorum = False


@event(EVERYTHING, unless="single previous")
def minorities_take_turns(run: Run, rnd: Random) -> None:
    """A minority stays dead for long. Another dies before it returns, and the rest must serve."""
    servers = rnd.sample(run.cluster.servers, len(run.cluster.servers))
    minority = len(servers) // 2
    with killed(*servers[:minority]):
        outlast(run)
        for server in servers[-minority:]:
            server.kill()
    hold(run, MARGIN_S)
    for server in servers[-minority:]:
        server.start()


@event("processes", unless="single")
def paused_server_outage(run: Run, rnd: Random) -> None:
    """A server is suspended until autopilot counts it as dead."""
    with paused(rnd.choice(run.cluster.servers)):
        outlast(run)


@event("processes", unless="single")
def dead_nodes_outage(run: Run, rnd: Random) -> None:
    """A server and an agent stay dead until the rest has given them up."""
    with killed(rnd.choice(run.cluster.servers), run.cluster.agents[1]):
        outlast(run)


@event("network")
def agent_outage(run: Run, rnd: Random) -> None:
    """A running agent is cut off until its lease and those of its clients have ended."""
    cut_off(run, rnd.choice(run.cluster.agents))


@event("network operator", needs="federated", unless="remote")
def link_outage(run: Run, rnd: Random) -> None:
    """The link between the datacenters is cut until all of its connections have timed out."""
    cut_off(run, *run.site.other.nodes())


@event("operator", graceful=True, needs="backups")
def destination_outage(run: Run, rnd: Random) -> None:
    """The backup directory is read-only until the server that makes backups has given up."""
    destination = run.site.destination
    subprocess.run(["mount", "-o", "bind,ro", destination, destination], check=True)
    outlast(run, BACKUP_HANDOVER_S)
    subprocess.run(["umount", "--lazy", destination], check=True)
    run.convergence.await_backups()


@event(EVERYTHING, unless="single previous")
def removed_server_stays_out(run: Run, rnd: Random) -> None:
    """An operator removes a running follower. It stays out, and `doctor` says why."""
    victim = follower(run, rnd)
    with impaired(victim):
        victim.left_in = victim.incarnation
        run.cluster.operate("operator", "raft", "remove-peer", f"-address={victim.rpc_address}")
        outlast(run)
        run.convergence.expect_kept_out(victim, "removed")
        victim.stop()
        victim.start()
        run.cluster.settle()
