"""The fault registry and shared helpers. A fault is a function of the machines, a random number
generator and a duration in seconds. It injects the fault, heals it, and returns a description."""

import contextlib
import time

FAULTS = {}


def fault(function):
    FAULTS[function.__name__.replace("_", "-")] = function
    return function


def needs_all(function):
    """Marks a fault that causes quorum loss by itself; it is not run while another server is
    down."""
    function.needs_all = True
    return function


def parts(machines, rnd):
    """Returns the leader, and the other running servers in random order."""
    running = [server for server in machines.servers if server.is_running()]
    # In a mixed phase the other thread may briefly have killed all servers.
    running = running or list(machines.servers)
    leader = machines.find_leader() or rnd.choice(running)
    others = [server for server in running if server is not leader]
    rnd.shuffle(others)
    return leader, others


def both(one, many):
    return [pair for other in many for pair in ((one, other), (other, one))]


def between(left, right):
    return [pair for one in left for pair in both(one, right)]


@contextlib.contextmanager
def blocked(machines, pairs, seconds=0):
    """Blocks links for the given time, or for the duration of the block."""
    machines.block(pairs)
    try:
        yield
        time.sleep(seconds)
    finally:
        machines.heal()


def hand_leadership_to(machines, target):
    leader = machines.find_leader()
    if leader not in (None, target):
        leader.ask("POST", f"/v1/operator/raft/transfer-leader?id={target.id()}")
        time.sleep(0.5)
