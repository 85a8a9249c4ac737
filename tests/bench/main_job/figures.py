"""The rows of the main job's table, and how samples become its cells."""

import re
import statistics
from typing import NamedTuple


class Sample(NamedTuple):
    """One round's figure: seconds, bytes, or successful responses per second."""

    value: float
    # The wait was given up, or the load generator was saturated: the true figure is higher.
    is_limited: bool = False
    failed_share: float = 0


class Row(NamedTuple):
    title: str
    pattern: str
    unit: float = 1
    # The figure depends on when a fault hits the timers, so the cell has the range of the rounds.
    is_random: bool = False


ROWS = {
    "dead-instances": Row("a dead host's instances are gone", "{:.1f} s", is_random=True),
    "dead-lock": Row("a dead host's lock is free", "{:.1f} s", is_random=True),
    "killed-lock": Row("a killed script's lock is free", "{:.2f} s", is_random=True),
    "election": Row("writes pause when the leader is killed", "{:.1f} s", is_random=True),
    "registration": Row("a registration reaches a watcher", "{:,.1f} ms", 1e-3),
    "check": Row("a failed check reaches a watcher", "{:,.1f} ms", 1e-3),
    "burst": Row("500 registrations at one agent", "{:.2f} s"),
    "lookups": Row("lookups of 40 instances", "{:,.0f}/s"),
    "cached": Row("the same with `?cached`", "{:,.0f}/s"),
    "dns": Row("DNS answers", "{:,.0f}/s"),
    "lock": Row("a script takes and releases a lock", "{:,.0f} ms", 1e-3),
    "queue": Row("20 scripts wait for one lock", "{:.2f} s"),
    "memory": Row("an agent's resident memory", "{:,.0f} MB", 1e6),
}


def median_of(samples: list[Sample]) -> Sample:
    """The median is limited if higher values of the limited samples would raise it."""
    value = statistics.median(one.value for one in samples)
    highest = statistics.median(float("inf") if one.is_limited else one.value for one in samples)
    return Sample(value, highest > value, max(one.failed_share for one in samples))


def cell_of(row: Row, samples: list[Sample], rounds: int) -> str:
    def text(sample: Sample) -> str:
        return ("≥ " if sample.is_limited else "") + row.pattern.format(sample.value / row.unit)

    if not samples:
        return "failed"
    median, notes = median_of(samples), []
    if row.is_random and len(samples) > 1:
        notes.append(" to ".join(text(end(samples)).removesuffix(" s") for end in (min, max)))
    if median.failed_share:
        notes.append(f"up to {100 * median.failed_share:.3g} % failed")
    if len(samples) < rounds:
        notes.append(f"{len(samples)} of {rounds} rounds")
    return text(median) + (f" ({'; '.join(notes)})" if notes else "")


def total(pattern: str, report: str) -> float:
    """The sum of all matches. The load generators leave out counts of zero."""
    return sum(map(float, re.findall(pattern, report)))


def successful_rate(per_second: float, responses: float, good: float, lost: float) -> Sample:
    if not good:
        raise OSError("the load generator got no successful response")
    return Sample(per_second * good / responses, failed_share=1 - good / (responses + lost))


def parse_wrk(report: str) -> Sample:
    responses = total(r"(\d+) requests in", report)
    return successful_rate(total(r"Requests/sec:\s+([\d.]+)", report), responses,
                           good=responses - total(r"Non-2xx or 3xx responses: (\d+)", report),
                           lost=total(r"(?:connect|read|write) (\d+),", report))


def parse_dnsperf(report: str) -> Sample:
    return successful_rate(total(r"Queries per second:\s+([\d.]+)", report),
                           total(r"Queries completed:\s+(\d+)", report),
                           good=total(r"NOERROR (\d+)", report),
                           lost=total(r"Queries lost:\s+(\d+)", report))
