"""Keeps a fault until the cluster has shown that it works in spite of it."""

from __future__ import annotations

import math
import time
from typing import TYPE_CHECKING

from clients.keyspaces import KEYSPACES
from waiting import eventually

if TYPE_CHECKING:
    from run import Run


def hold(run: Run, seconds: float) -> None:
    """Waits for this long, and then until every protocol has completed a write that began during
    the fault. Without a healthy majority no write is due."""
    def is_silent(keyspace: str) -> bool:
        last = run.heartbeats.last_acknowledged(keyspace)
        return not (run.step.has_stopped(keyspace) or (last and last.call > began))

    def is_decided() -> bool:
        silent = run.cluster.has_healthy_majority() and list(filter(is_silent, KEYSPACES))
        if silent and time.monotonic() > max(began, run.cluster.healthy_since()) + limit_s:
            for keyspace in silent:
                run.report("availability", keyspace,
                           f"the healthy majority has not written in {limit_s} s of a fault")
            return True
        return not silent
    began, limit_s = time.monotonic(), run.availability.recovery_s
    time.sleep(seconds)
    eventually(is_decided, deadline_s=math.inf)  # The limit begins again when the majority changes.
