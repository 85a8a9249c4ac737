"""Two histories of a cluster meet."""

from __future__ import annotations

from random import Random
from typing import TYPE_CHECKING

from events.event import EVERYTHING, event
from mistakes.retirement import Retirement

if TYPE_CHECKING:
    from run import Run


@event(EVERYTHING, unless="previous")
def healed_unused(run: Run, rnd: Random) -> None:
    """A partition heals after a rebuild. The old servers had no clients, and stop by themselves."""
    operator = Retirement(run, rnd, "healed-unused")
    with operator.cleanup:
        operator.split(is_old_side_used=False)
        operator.verify()


@event(EVERYTHING, unless="previous")
def healed_used(run: Run, rnd: Random) -> None:
    """A partition heals after a rebuild. Both sides had clients, and go on until one is retired."""
    operator = Retirement(run, rnd, "healed-used")
    with operator.cleanup:
        operator.prepare()
        operator.succeed(operator.host, operator.command(operator.host))
        operator.verify()
