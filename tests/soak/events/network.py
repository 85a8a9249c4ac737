"""Partitions and packet loss, made with nftables. Clients can still reach every host."""

from __future__ import annotations

import contextlib
import itertools
import time
from random import Random
from typing import TYPE_CHECKING

from events.event import (
    BRIEF_S,
    EVERYTHING,
    event,
    follower,
    for_seconds,
    impaired,
    last,
    roles,
)
from events.holding import hold

if TYPE_CHECKING:
    from run import Run

partition = event("network", unless="single")


def between(left, right):
    return [pair for one in left for other in right for pair in ((one, other), (other, one))]


def around(run, *hosts):
    return between(hosts, [host for host in run.site.hosts if host not in hosts])


@contextlib.contextmanager
def blocked(victims, pairs, condition=""):
    """Drops the packets of each (source, target). `victims` are the hosts that count as faulty."""
    targets = {target for _, target in pairs}
    with impaired(*victims):
        for host in targets:
            host.filter([f"ip saddr {source.ip} {condition} drop"
                         for source, target in pairs if target is host])
        yield
        for host in targets:
            host.filter([])


def briefly(run):
    hold(run, BRIEF_S)


def block(run, victims, pairs, wait=briefly, condition=""):
    with blocked(victims, pairs, condition):
        wait(run)


@event("network", graceful=True)
def nothing(run, rnd):
    """Only the clients run."""
    time.sleep(BRIEF_S)


@event(EVERYTHING, unless="previous")
def silent_host(run: Run, rnd: Random) -> None:
    """An agent's host sends and receives nothing, until its instances must have left traffic."""
    victim = run.cluster.agents[1]
    time.sleep(BRIEF_S)  # After an earlier fault, the leader must first reach the host again.
    with blocked([victim], around(run, victim)):
        run.discovery.expect_gone(victim)


@partition
def leader_alone(run, rnd, wait=briefly):
    """The leader is cut off from all other nodes."""
    leader, _ = roles(run, rnd)
    block(run, [leader], around(run, leader), wait)


@partition
def leader_among_agents(run, rnd):
    """The leader can reach the agents, but no server."""
    leader, others = roles(run, rnd)
    block(run, [leader], between([leader], others))


@partition
def follower_alone(run, rnd):
    """A follower is cut off from all other nodes."""
    victim = follower(run, rnd)
    block(run, [victim], around(run, victim))


@partition
def lasting_partition(run, rnd):
    """The leader is cut off until `doctor` must have named it."""
    leader, _ = roles(run, rnd)
    with blocked([leader], around(run, leader)):
        last(run, "server", leader.node)


@partition
def halves(run, rnd, wait=briefly):
    """The leader, a minority and one agent are cut off from the rest."""
    leader, others = roles(run, rnd)
    few = [leader, *others[:len(others) // 2 - 1], run.site.agent]
    block(run, few, around(run, *few), wait)


@partition
def nobody_hears_anybody(run, rnd):
    """No server can reach another."""
    servers = list(run.cluster.servers)
    block(run, servers, list(itertools.permutations(servers, 2)))


@partition
def leader_is_not_heard(run, rnd, wait=briefly):
    """The leader's packets to the other servers are lost."""
    leader, others = roles(run, rnd)
    block(run, [leader], [(leader, other) for other in others], wait)


@partition
def leader_hears_nothing(run, rnd, wait=briefly):
    """The other servers' packets to the leader are lost."""
    leader, others = roles(run, rnd)
    block(run, [leader], [(other, leader) for other in others], wait)


@partition
def answers_lost(run, rnd):
    """One follower can forward writes to the leader, but receives nothing from it."""
    leader, others = roles(run, rnd)
    block(run, others[:1], [(leader, others[0])])


@partition
def bridge(run, rnd, wait=briefly):
    """The leader can reach only one follower, which can reach all servers."""
    leader, others = roles(run, rnd)
    victims = others[1:] if len(others) == 2 else [leader]  # The rest is a connected majority.
    block(run, victims, between([leader], others[1:]), wait)


@partition
def loss(run, rnd):
    """A fifth of the packets between servers is lost."""
    servers = list(run.cluster.servers)
    block(run, servers, [(one, other) for one in servers for other in servers],
          condition="numgen random mod 100 < 20")


@partition
def one_after_the_other(run, rnd):
    """Partitions follow each other, with no time to recover between them."""
    kinds = (leader_alone, halves, leader_is_not_heard, leader_hears_nothing, bridge)
    for _ in for_seconds(2 * BRIEF_S):
        rnd.choice(kinds)(run, rnd, lambda _: time.sleep(rnd.uniform(0.3, 3)))
    rnd.choice(kinds)(run, rnd, lambda _: hold(run, 0))
