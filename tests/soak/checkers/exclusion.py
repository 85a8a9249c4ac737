"""No lock has more holders than it allows.

A client holds a lock from its first confirmed renewal until it begins to release the lock, is told
of the loss, or its lease runs out by its own clock."""

import collections
import contextlib
import time

from checkers.checker import Checker
from clients.keyspaces import Failed
from clients.lock_kinds import LOCK_KINDS, Lost

RENEWAL_S = 3
Tenure = collections.namedtuple("Tenure", "begin end ending")


def excess_holders(tenures, limit):
    """Returns the first tenures of which more than `limit` overlap, or an empty list."""
    holders = []
    for tenure in sorted(one for one in tenures if one.begin < one.end):
        holders = [*(one for one in holders if one.end > tenure.begin), tenure]
        if len(holders) > limit:
            return holders
    return []


class Exclusion(Checker):
    def start(self):
        step = self.run.step
        self.tenures = {kind: [] for kind, claim in LOCK_KINDS.items()
                        if not step.has_stopped(claim.keyspace)}
        self.taken = set()
        for kind in self.tenures:
            for number in range(LOCK_KINDS[kind].limit + 1):
                step.spawn(self.contend, kind, self.run.random(f"{kind} {number}"))
        self.run.cluster.wait(lambda: self.taken == set(self.tenures),
                              lambda: f"no client gets {set(self.tenures) - self.taken}")

    def contend(self, kind, rnd):
        step = self.run.step
        while step.goes_on(0.3):
            with LOCK_KINDS[kind](f"{step.name}/contended/{kind}", self.site.patience) as claim:
                with contextlib.suppress(Failed, Lost):
                    if self.acquire(kind, claim, rnd):
                        self.tenures[kind].append(self.hold(kind, claim, rnd))
                with contextlib.suppress(Failed, Lost):
                    claim.release(rnd.choice(self.run.cluster.servers))

    def acquire(self, kind, claim, rnd):
        while True:
            call = time.monotonic()
            if claim.acquire(rnd.choice(self.run.cluster.servers)):
                if claim.fence:
                    self.run.monotonicity.note(kind, call, time.monotonic(), claim.fence)
                return True
            if not self.run.step.goes_on(0.3):
                return False

    def hold(self, kind, claim, rnd):
        def renew():
            call = time.monotonic()
            claim.renew(rnd.choice(self.run.cluster.servers))
            return call + claim.lease_s
        expiry, begin, ending = renew(), time.monotonic(), "released"
        self.taken.add(kind)
        # One holder in five keeps the lock for longer than its TTL.
        for _ in range(rnd.choice((1, 1, 1, 2, 5))):
            if not self.run.step.goes_on(RENEWAL_S) or time.monotonic() > expiry:
                break
            try:
                expiry = renew()
            except Failed:
                continue
            except Lost as loss:
                ending = str(loss)
                break
        return Tenure(begin, min(time.monotonic(), expiry), ending)

    def finish(self):
        for kind, tenures in self.tenures.items():
            self.count(len(tenures))
            if holders := excess_holders(tenures, LOCK_KINDS[kind].limit):
                overlap = min(one.end for one in holders) - holders[-1].begin
                self.report(kind, f"{len(holders)} holders for {overlap:.2f} s; their tenures "
                                  f"ended with: {[one.ending for one in holders]}")
