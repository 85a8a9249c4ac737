"""No index, fence, revision or zxid is issued twice or goes back, in all steps of a run and across
every way of replacing the state."""

import collections

from checkers.checker import Checker
from histories.order import first_decrease


def misissued(entries):
    """`entries` holds (call, end, number). Describes the first wrong number, or returns None."""
    if decrease := first_decrease(entries):
        return f"{decrease[1][2]} was issued after {decrease[0][2]}"
    counts = collections.Counter(number for _, _, number in entries)
    return next((f"{number} was issued twice" for number, n in counts.items() if n > 1), None)


class Monotonicity(Checker):
    def __init__(self, run):
        super().__init__(run)
        self.issued = collections.defaultdict(list)

    def note(self, subject, call, end, number):
        self.issued[subject].append((call, end, number))
        self.count()

    def finish(self):
        for keyspace, beats in self.run.heartbeats.beats.items():
            for beat in beats:
                if beat.counter:
                    self.note(keyspace, beat.call, beat.end, beat.counter)
        for subject, entries in self.issued.items():
            if problem := misissued(entries):
                self.report(subject, problem)
                entries.clear()  # Otherwise the next step would be blamed too.
