"""The rows of what a cluster does for its operator: backups, verification and recent metrics. None
is in 0.2.0."""

import datetime
import gzip
import time
import uuid

from workloads import Workload

BACKUP = "/v1/operator/backup"
VERIFICATION = "/v1/operator/verification"
RECENT_METRICS = "/v1/operator/recent-metrics"
PAUSE_S = 0.3
VERIFICATION_PAUSE_S = 3


class Backups(Workload):
    """Every write is shipped, and the destination restores the last one."""

    rules = 'key "backed-up" { policy = "write" } operator = "read"'

    @property
    def destination(self):
        return str(self.site.scratch / "backups")

    def report(self):
        return self.client.must("GET", BACKUP).json()

    def step(self):
        if self.site.has_earlier_release():
            return
        if not self.report()["Enabled"]:
            (self.site.scratch / "backups").mkdir(exist_ok=True)
            schedule = {"Destination": self.destination, "Interval": "1h", "ShipInterval": "500ms"}
            self.client.must("PUT", BACKUP, schedule, token=self.site.manager)
        self.state = uuid.uuid4().hex
        self.client.must("PUT", "/v1/kv/backed-up", self.state)
        self.wait_for_shipment()

    def wait_for_shipment(self):
        """Waits until all writes so far are in the destination."""
        now = datetime.datetime.now(datetime.UTC)

        def is_shipped():
            self.client.must("PUT", "/v1/kv/backed-up", self.state)  # An idle cluster ships rarely.
            time.sleep(PAUSE_S)
            until = self.report()["RestorableUntil"]
            return until and datetime.datetime.fromisoformat(until) > now
        self.soon(is_shipped, "the changes are not shipped")

    def finish(self):
        path = self.site.scratch / "latest.snap"
        self.site.operate("backup", "restore", "-cluster", self.report()["ClusterID"], "-output",
                          str(path))
        assert self.state.encode() in gzip.decompress(path.read_bytes()), "the last write is lost"

    def probe(self, token):
        return self.client.call("GET", BACKUP, token=token).status


class Verification(Workload):
    """Verifications run all the time, and never find a difference."""

    rules = 'operator = "read"'
    next_at = 0

    def step(self):
        if self.site.has_earlier_release():
            return
        report = self.client.must("GET", VERIFICATION).json()
        assert not report["Last"] or report["Last"]["Result"] in ("passed", "incomplete"), report
        if report["Available"] and not report["Running"] and time.monotonic() > self.next_at:
            self.client.must("PUT", VERIFICATION, b"", token=self.site.manager)
            self.next_at = time.monotonic() + VERIFICATION_PAUSE_S
        time.sleep(PAUSE_S)

    def finish(self):
        self.soon(lambda: not self.client.must("GET", VERIFICATION).json()["Running"],
                  "a verification does not end")
        self.next_at = float("inf")
        self.step()
        self.site.operate("operator", "verify")

    def probe(self, token):
        return self.client.call("GET", VERIFICATION, token=token).status


class RecentMetrics(Workload):
    """The points are in order, within the last hour and plausible, and they show the writes."""

    rules = 'operator = "read"'

    def points(self):
        recent = self.client.must("GET", RECENT_METRICS).json()
        times = [point["UnixTime"] for point in recent["Points"]]
        assert times == sorted(set(times)), times
        assert all(0 <= recent["UnixTime"] - one <= 3600 for one in times), recent
        for point in recent["Points"]:
            assert 1 <= point["Servers"] <= len(self.site.cluster.members), point
            # A counter that restarts with its server must not show as a leap.
            assert 0 <= point["WritesPerSecond"] < 100_000, point
        return recent["Points"]

    def step(self):
        if not self.site.has_earlier_release():
            self.points()
            time.sleep(PAUSE_S)

    def finish(self):
        self.soon(lambda: any(one["HasLeader"] and one["WritesPerSecond"] for one in self.points()),
                  "no point shows the writes")

    def probe(self, token):
        return self.client.call("GET", RECENT_METRICS, token=token).status
