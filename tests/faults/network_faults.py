"""Network faults: partitions and packet loss."""

import random
import time

from harm import between, blocked, both, fault, parts


@fault
def nothing(machines, rnd, seconds):
    time.sleep(seconds)


@fault
def leader_alone(machines, rnd, seconds):
    """Isolates the leader from all other servers and agents."""
    leader, others = parts(machines, rnd)
    with blocked(machines, both(leader, others + machines.agents), seconds):
        return leader.node


@fault
def leader_among_agents(machines, rnd, seconds):
    """The leader can reach the agents but no server."""
    leader, others = parts(machines, rnd)
    with blocked(machines, both(leader, others), seconds):
        return leader.node


@fault
def follower_alone(machines, rnd, seconds):
    _, others = parts(machines, rnd)
    rest = [one for one in machines.servers + machines.agents if one is not others[0]]
    with blocked(machines, both(others[0], rest), seconds):
        return others[0].node


@fault
def halves(machines, rnd, seconds):
    """Partitions the leader, a minority and one agent from the rest."""
    leader, others = parts(machines, rnd)
    few = [leader, *others[:max(0, len(machines.servers) // 2 - 1)]]
    many = [server for server in machines.servers if server not in few]
    sides = few + machines.agents[:1], many + machines.agents[1:]
    with blocked(machines, between(*sides), seconds):
        return " ".join(server.node for server in few)


@fault
def nobody_hears_anybody(machines, rnd, seconds):
    pairs = [(a, b) for a in machines.servers for b in machines.servers if a is not b]
    with blocked(machines, pairs, seconds):
        return


@fault
def leader_is_not_heard(machines, rnd, seconds):
    leader, others = parts(machines, rnd)
    with blocked(machines, [(leader, other) for other in others], seconds):
        return leader.node


@fault
def leader_hears_nothing(machines, rnd, seconds):
    leader, others = parts(machines, rnd)
    with blocked(machines, [(other, leader) for other in others], seconds):
        return leader.node


@fault
def answers_lost(machines, rnd, seconds):
    """One follower can forward writes to the leader but receives nothing from it."""
    leader, others = parts(machines, rnd)
    with blocked(machines, [(leader, others[0])], seconds):
        return f"{leader.node} to {others[0].node}"


@fault
def bridge(machines, rnd, seconds):
    """The leader and one follower can reach a third server, but not each other."""
    leader, others = parts(machines, rnd)
    with blocked(machines, both(leader, others[1:]), seconds):
        return f"{leader.node} {others[0].node}"


@fault
def loss(machines, rnd, seconds):
    """Drops 20% of all packets."""
    addresses = ", ".join(server.ip for server in machines.servers)
    for server in machines.servers:
        server.filter([f"ip saddr {{ {addresses} }} numgen random mod 100 < 20 drop"])
    time.sleep(seconds)
    machines.heal()


@fault
def one_after_the_other(machines, rnd, seconds):
    """Network faults in quick succession, with no time to recover between them."""
    notes, end = [], time.monotonic() + 2 * seconds
    kinds = (leader_alone, halves, leader_is_not_heard, leader_hears_nothing, bridge)
    while time.monotonic() < end:
        kind, length = rnd.choice(kinds), random.Random(rnd.random()).uniform(0.3, 3)
        kind(machines, rnd, length)
        notes.append(f"{kind.__name__} {length:.1f}")
    return ", ".join(notes)
