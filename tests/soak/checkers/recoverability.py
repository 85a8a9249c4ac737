"""A moment that `backup status` calls restorable restores to the state of that moment.

After each step, a moment from the time of its events, a later one, and the latest state are
restored into a spare server. Its heartbeats must be those of that moment, in every keyspace."""

import datetime
import time

from checkers.checker import Checker
from clients.heartbeats import KEY
from clients.keyspaces import KEYSPACES, insist
from testbed.datacenter import WAIT_S

STATUS = "/v1/operator/backup"
WALL_OFFSET_S = time.time() - time.monotonic()
TOLERANCE_S = 0.05
CLOCK_TOLERANCE_S = 2  # Servers whose clocks differ by a second agree.


def moment_text(moment):
    """Formats a time of the monotonic clock for `backup restore -to`."""
    return datetime.datetime.fromtimestamp(moment + WALL_OFFSET_S, datetime.UTC).isoformat()


def possible_values(beats, earliest, latest):
    """The values that the key may have had between two times. A failed write may take effect at
    any time after its call."""
    done = [beat.value for beat in beats if beat.counter and beat.end < earliest]
    return {*done[-1:], *(beat.value for beat in beats
                          if beat.call <= latest and (beat.end >= earliest or not beat.counter))}


class Recoverability(Checker):
    needs = frozenset({"backups"})

    def start(self):
        self.claims = []
        if "backups" in self.site.traits and not self.run.step.replaces:
            self.run.step.spawn(self.collect_claims)

    def claim_after(self, earliest):
        """Returns the last restorable moment, as a monotonic time and as text, if it is after
        `earliest`. A claim about the next instant is taken as one about the present."""
        reply = self.run.cluster.console().ask("GET", STATUS, timeout=2)
        text = reply.status == 200 and reply.json()["RestorableUntil"]
        if not text:
            return None
        claim = datetime.datetime.fromisoformat(text).timestamp() - WALL_OFFSET_S
        if claim > time.monotonic() + TOLERANCE_S:
            if claim > time.monotonic() + CLOCK_TOLERANCE_S:
                self.report("future", f"the future {text} is called restorable")
                return None
            claim = time.monotonic()
            text = moment_text(claim)
        return (claim, text) if claim > earliest + TOLERANCE_S else None

    def collect_claims(self):
        began, step = time.monotonic(), self.run.step
        while step.goes_on(1) and step.is_injecting and not step.stops:
            if claim := self.claim_after(began):
                self.claims.append(claim)

    def await_shipment(self):
        now, cluster = time.monotonic(), self.run.cluster
        return cluster.wait(lambda: self.claim_after(now),
                            lambda: "no new moment can be restored: "
                                    + cluster.console().run("backup", "status")[1], self.guarantee,
                            WAIT_S)

    def check(self):
        if "backups" not in self.site.traits:
            return
        last = self.await_shipment()
        earlier = [] if self.run.step.spoils_backups else self.claims
        for moment, text in [*self.run.random("moment").sample(earlier, bool(earlier)), last]:
            self.verify("moment", moment, moment, "-to", text)
        self.verify("latest", last[0], float("inf"))

    def source(self):
        """The arguments with which `restore` finds the backups of the current cluster."""
        cluster_id = self.run.cluster.must("GET", STATUS).json()["ClusterID"]
        keys = [f"-private-key={path}" for path in self.site.scratch.glob("backup-*.key")]
        return ["-cluster", cluster_id, *keys, self.site.destination]

    def source_flags(self) -> list[object]:
        """The arguments of source() for the commands that take the destination with -from."""
        *flags, destination = self.source()
        return [*flags, "-from", destination]

    def verify(self, subject, earliest, latest, *flags):
        spare, file = self.site.spare(), self.site.scratch / "moment.snap"
        file.unlink(missing_ok=True)
        code, output = spare.console().run("backup", "restore", *self.source_flags(), *flags,
                                           "-output", file)
        self.count()
        if code != 0:
            self.report(subject, f"backup restore {' '.join(flags)}: {output}")
            return
        spare.operate("snapshot", "restore", file)
        for keyspace, connect in KEYSPACES.items():
            with connect() as client:
                value = insist(spare, client.get, KEY).value
            possible = possible_values(self.run.heartbeats.beats[keyspace], earliest - TOLERANCE_S,
                                       latest + TOLERANCE_S)
            if value not in possible:
                self.report(subject, f"backup restore {' '.join(flags)} gives the {keyspace} "
                                     f"heartbeat {value}, not one of {sorted(possible)[-5:]}")
