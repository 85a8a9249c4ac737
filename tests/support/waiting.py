"""The one way in which tests and benchmarks wait for something that has no event.

    leader = eventually(cluster.find_leader, "there is no leader", cluster)
    eventually_equal(lambda: agent.get("/v1/kv/a?raw").text(), "b")

Wait for a fact that lasts, such as a counter or a line in a log. A busy machine can miss a state
that passes by itself, so keep its cause in place until the test has seen it.
"""

import time
from collections.abc import Callable
from typing import Any, Protocol, TypeVar

# About ten times the usual duration of a change: a busy machine is no failure.
DEADLINE_S = 60
LONGEST_PAUSE_S = 0.1

T = TypeVar("T")


class HasLogs(Protocol):
    def logs(self) -> str: ...


class NotInTime(AssertionError):
    """The condition did not hold before the deadline."""


def eventually(condition: Callable[[], T], complaint: str | Callable[[], str] = "it did not happen",
               nodes: HasLogs | None = None, deadline_s: float = DEADLINE_S,
               pause_s: float = LONGEST_PAUSE_S, must_answer: bool = False) -> T:
    """Calls `condition` until it returns a true value, and returns that value.

    An OSError counts as false, because a node may be starting, unless `must_answer` is set. Other
    exceptions end the wait. The last call begins after the deadline, so a test that was itself
    stalled does not fail. The failure shows the complaint and the logs of `nodes`. The pauses
    between the calls grow from a tenth of `pause_s` to all of it.
    """
    deadline, pause = time.monotonic() + deadline_s, pause_s / 10
    while True:
        is_last, error = time.monotonic() >= deadline, None
        try:
            if result := condition():
                return result
        except OSError as raised:
            if must_answer:
                raise
            error = raised
        if is_last:
            text = complaint() if callable(complaint) else complaint
            logs = "" if nodes is None else f"\n{nodes.logs()}"
            raise NotInTime(f"{text} after {deadline_s} s{logs}") from error
        time.sleep(pause)
        pause = min(pause * 1.25, pause_s)


def eventually_equal(read: Callable[[], Any], expected: Any, nodes: HasLogs | None = None,
                     deadline_s: float = DEADLINE_S, must_answer: bool = False) -> None:
    """Waits until `read` returns `expected`. The failure shows the last value."""
    last = "no answer"

    def is_equal() -> bool:
        nonlocal last
        last = read()
        return last == expected

    eventually(is_equal, lambda: f"expected {expected!r}, but got {last!r}", nodes, deadline_s,
               must_answer=must_answer)
