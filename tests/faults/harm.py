"""The faults by their names, and what they share. A fault is a function of the machines, a
generator of random numbers and a length in seconds; it does harm, ends it, and returns what it did.
"""

import contextlib
import time

FAULTS = {}


def fault(function):
    FAULTS[function.__name__.replace("_", "-")] = function
    return function


def needs_all(function):
    """Takes a majority away for a while by itself: it is not done while another server is down."""
    function.needs_all = True
    return function


def parts(machines, rnd):
    """The leader and the others that run, in random order."""
    running = [server for server in machines.servers if server.is_running()]
    # In a mixed phase the other thread may have killed them all, for a moment.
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
    """For so long, or for as long as what is done inside."""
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
