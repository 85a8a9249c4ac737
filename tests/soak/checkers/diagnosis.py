"""/v1/operator/problems names each lasting fault that was injected, and reports no problem when
there is none."""

import collections
import contextlib
import re
import time

from checkers.checker import Checker
from checkers.excuses import harmed, lost_majority
from clients.keyspaces import ZooKeeperClient
from waiting import NotInTime, eventually

NAMES_WITHIN_S = 20
# A rotation may pause for a minute, which servers measure every 10 s.
GRACE_S = {"key-rotation": 70}
ANSWERS_WITHIN_S = 30
# Agents correct the catalog about once a minute.
CLEAN_WITHIN_S = 90
# The problems by which `doctor` may name each fault.
PROBLEMS = {
    "agent": {"node_down"},
    "audit": {"audit_log_failing"},
    "clock": {"clock_skew"},
    "damaged-backups": {"backup_test_failed", "backup_failing"},
    "datacenter": {"datacenter_unreachable"},
    "definitions": {"checks_not_run"},
    "deleted-log": {"log_deleted"},
    "destination": {"backup_failing"},
    "etcd-import": {"etcd_import_unfinished"},
    "full-disk": {"disk_reserve_reached"},
    "half-secured": {"security_unfinished"},
    "kept-out": {"cluster_exists", "foreign_server", "node_refused"},
    "key-quota": {"key_quota_nearly_reached"},
    "key-rotation": {"key_rotation_unfinished"},
    "leader-route": {"probes_moved"},
    "leak": {"client_fills_pool"},
    "limit": {"client_limited"},
    "lost-host": {"node_down", "node_without_agent", "server_unreachable"},
    "mass-failure": {"statuses_held"},
    "quorum": {"no_leader"},
    "quota": {"quota_reached", "quota_nearly_reached"},
    "replicas": {"replicas_disagree"},
    "rival": {"cluster_exists"},
    "rotation": {"ca_rotation_unfinished"},
    "server": {"server_unreachable", "server_missing"},
    "slow-disk": {"disk_slow"},
    "zookeeper-import": {"zookeeper_import_unfinished"},
}
# These background jobs run at least once a second: on every server, and on the leader.
SERVER_JOBS = ("discovery", "federation", "server_gauges")
LEADER_JOBS = ("session_expiry", "etcd_lease_expiry", "zookeeper_session_expiry",
               "member_reconciliation")
LAST_SUCCESS = re.compile(r'(?m)^conclave_background_last_success_seconds\{name="(.+)"\} (\S+)')

Finding = collections.namedtuple("Finding", "name object evidence")


def is_intended(finding: Finding, unclosed_sessions: int) -> bool:
    """Whether the testbed or a workload causes this very finding on purpose."""
    match finding.name:
        case "etcd_port_cleartext" | "zookeeper_port_cleartext":
            return True
        case "check_flapping":
            meant = re.findall(r"'(?:web|(?:flapping|dying|new)-\S+)' check|conclave run",
                               finding.evidence)
            return len(meant) == finding.evidence.count(" times)")
        case "job_missed":  # Its workload rests between steps.
            return finding.object == "commands/job"
        case "dead_letters":
            return bool(re.fullmatch(r"step\d+-tasks", finding.object))
        case "zookeeper_sessions_expiring":
            return int(finding.evidence.split()[0]) <= unclosed_sessions
    return False


class Diagnosis(Checker):
    def __init__(self, run):
        super().__init__(run)
        self.lasting = set()  # Problems that an event has caused, and whose windows outlast a run.

    def start(self):
        self.began, self.leader = time.monotonic(), self.run.cluster.leader()

    def aftereffects(self) -> set[str]:
        """The problems that the events so far explain, although their faults have ended."""
        step, servers, passing = self.run.step, self.run.cluster.servers, set()
        self.lasting.update(*(event.causes for event in step.events))
        if harmed([self.leader], self.began) or lost_majority(servers, self.began, False):
            self.lasting.add("leader_unstable")
        if harmed(servers, self.began) or "zookeeper" in step.replaces:
            # A restore, or a handshake without a response, leaves sessions that no client knows.
            self.lasting.add("zookeeper_sessions_expiring")
            passing.add("writes_slow")
        if self.run.features.has_excused_a_loss:
            passing.add("job_failed")
        return self.lasting | passing

    def findings(self, at=None):
        """Returns the findings that are not intended."""
        console = at or self.run.cluster.console()
        reply = console.ask("GET", "/v1/operator/problems", timeout=ANSWERS_WITHIN_S)
        if reply.status != 200:
            return [Finding("no-report", console.node, f"{reply.status} {reply.text()}")]
        self.count()
        found = [Finding(one["Name"], one.get("Object", ""), one["Evidence"])
                 for one in reply.json()["Problems"]]
        return [one for one in found if not is_intended(one, len(ZooKeeperClient.unclosed))]

    def poll(self, seconds, is_right, at=None):
        """Returns None once the report is right, or its last findings if that takes too long."""
        limit_s, wrong, noted = seconds * self.site.patience, [], []
        # A report that has itself taken this long gets no further attempt.
        overdue_at = time.monotonic() + limit_s + self.recovery_s

        def is_decided():
            nonlocal wrong, noted
            findings = self.findings(at)
            wrong = None if is_right(findings) else findings
            if wrong is not None and (names := sorted({one.name for one in wrong})) != noted:
                self.site.note(f"the report still has {names}")
                noted = names
            return wrong is None or time.monotonic() > overdue_at
        with contextlib.suppress(NotInTime):
            eventually(is_decided, deadline_s=limit_s, pause_s=1)
        return wrong

    def expect(self, subject, *patterns, unless=lambda: False, at=None):
        """Waits for one of the subject's PROBLEMS, with evidence that matches all patterns, unless
        the fault repairs itself. `at` is the node to ask, if not the operator's."""
        def names_it(finding):
            # A server cannot report its fault if it has exited, or a second event has hit it.
            is_mute = finding.name in PROBLEMS["server"] and any(
                not server.is_running() or len(server.impairments) > 1
                for server in self.run.cluster.servers
                if server.node == finding.object and server.node in patterns)
            return is_mute or (finding.name in PROBLEMS[subject]
                               and all(re.search(one, finding.evidence) for one in patterns))

        def is_named(findings):
            return unless() or any(map(names_it, findings))
        began = time.monotonic()
        findings = self.poll(GRACE_S.get(subject, 0) + NAMES_WITHIN_S, is_named, at)
        # A second event that harms the servers meanwhile may hide this fault behind a worse one.
        is_hidden = not self.run.step.is_alone and self.run.cluster.healthy_since() > began
        if findings is not None and not is_hidden:
            self.report(subject, f"no {' or '.join(sorted(PROBLEMS[subject]))} has {patterns}; the "
                                 f"report has {findings or 'no problem'}")

    def check_jobs(self):
        """No election, restore or error has left a frequent background job standing still."""
        cluster, seen, stalled = self.run.cluster, {}, []

        def stalled_jobs():
            leader = cluster.find_leader()
            for server in cluster.healthy():
                reply = server.ask("GET", "/metrics")
                times = dict(LAST_SUCCESS.findall(reply.text()))
                # An earlier release has no such metrics.
                for job in SERVER_JOBS + LEADER_JOBS * (server is leader) if times else ():
                    self.count()
                    if seen.setdefault((server.node, job), times[job]) == times[job]:
                        yield f"{job} on {server.node}"

        def all_succeed():
            stalled[:] = stalled_jobs()
            return not stalled
        try:
            eventually(all_succeed, deadline_s=self.recovery_s, pause_s=0.5)
        except NotInTime:
            self.report("jobs", f"all faults have ended, but these do not succeed: {stalled}")

    def finish(self):
        self.check_jobs()
        excused = self.aftereffects()
        findings = self.poll(CLEAN_WITHIN_S, lambda found: {one.name for one in found} <= excused)
        for one in findings or ():
            if one.name not in excused:
                self.report(one.name, f"all faults have ended, but the report has: {one.evidence}")
