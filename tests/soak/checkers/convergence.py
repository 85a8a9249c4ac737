"""When a fault ends, however long it lasted, the cluster returns to full strength without an
operator: voters, agents, services, links, mirrors and backups. Only an operator's removal and
expired credentials keep a node out, and `doctor` then names that node and the reason."""

import time
from collections.abc import Callable, Iterator
from typing import Any

from checkers.checker import Checker
from clients.lookups import in_health
from testbed.datacenter import Datacenter
from testbed.host import Host
from waiting import NotInTime, eventually

WITHIN_S = 30
BACKUP_RETRY_S = 60  # The longest pause between two attempts at a destination.
ALIVE = 1


def read(cluster: Datacenter, path: str) -> Any:
    """Returns the JSON of a report, or {}. Autopilot reports an unhealthy cluster with 429."""
    reply = cluster.console().ask("GET", path)
    return reply.json() if reply.status in (200, 429) and reply.body[:1] in (b"{", b"[") else {}


class Convergence(Checker):
    def start(self) -> None:
        self.run.step.spawn(self.note_returns)

    def note_returns(self) -> None:
        """Counts a server towards the majority again once the leader lists it as a voter."""
        while self.run.step.goes_on(0.5):
            if returning := [one for one in self.run.cluster.healthy() if one.may_lack_vote]:
                voters = self.healthy_voters()
                for server in returning:
                    server.may_lack_vote = server.rpc_address not in voters

    def expect(self, subject: str, missing: Callable[[], Iterator[str]], extra_s: int = 0) -> bool:
        """Returns whether nothing is missing in time."""
        lacks, limit_s = [], WITHIN_S * self.site.patience + extra_s

        def is_complete() -> bool:
            lacks[:] = missing()
            return not lacks
        try:
            eventually(is_complete, deadline_s=limit_s, pause_s=0.3)
        except NotInTime:
            self.report(subject, f"{limit_s} s after the last fault: {'; '.join(lacks)}")
            return False
        self.count()
        return True

    def await_nodes(self) -> bool:
        """Returns whether all nodes are back. The other checks need them."""
        return (self.expect("voters", self.missing_voters)
                and self.expect("members", self.missing_members))

    def check(self) -> None:
        self.expect("services", self.missing_services)
        if self.site.other:
            self.expect("links", self.missing_links)
            self.site.other.must("PUT", "/v1/kv/mirrored/step", self.run.step.name)
            self.expect("mirrors", self.missing_mirrors)
        if "backups" in self.site.traits:
            self.await_backups()

    def await_backups(self) -> None:
        began = time.monotonic()
        self.expect("backups", lambda: self.missing_backups(began), BACKUP_RETRY_S)

    def expect_kept_out(self, server: Host, reason: str) -> None:
        def missing_finding() -> Iterator[str]:
            findings = self.run.diagnosis.findings()
            if not any((one.name, one.object) == ("node_refused", server.node)
                       and reason in one.evidence for one in findings):
                yield f"`doctor` does not say that {server.node} was {reason}: {findings}"
        if server.rpc_address in self.healthy_voters():
            self.report("kept-out", f"{server.node} was {reason}, and votes again")
        else:
            self.expect("kept-out", missing_finding)

    def healthy_voters(self) -> set[str]:
        servers = read(self.run.cluster, "/v1/operator/autopilot/health").get("Servers") or ()
        return {one["Address"] for one in servers if one["Voter"] and one["Healthy"]}

    def missing_voters(self) -> Iterator[str]:
        voters = self.healthy_voters()
        for server in self.run.cluster.servers:
            if server.rpc_address not in voters:
                yield f"{server.node} is not among the {len(voters)} healthy voters"

    def missing_members(self) -> Iterator[str]:
        cluster = self.run.cluster
        alive = {one["Name"] for one in read(cluster, "/v1/agent/members")
                 if one["Status"] == ALIVE}
        passing = {one["Node"] for one in read(cluster, "/v1/health/state/passing")
                   if one["CheckID"] == "serfHealth"}
        for host in cluster.nodes():
            if host.node not in alive:
                yield f"{host.node} is not a live member"
            elif host.node not in passing:
                yield f"{host.node} does not pass in the catalog"

    def missing_services(self) -> Iterator[str]:
        cluster = self.run.cluster
        listed = {one["Node"] for one in read(cluster, "/v1/catalog/service/consul")}
        for server in cluster.servers:
            if server.node not in listed:
                yield f"the service consul lacks {server.node}"
        for name, instance in list(self.run.discovery.instances.items()):
            if instance.is_alive() and not in_health(cluster.console(), name):
                yield f"{name} has no passing instance"

    def missing_links(self) -> Iterator[str]:
        ours, theirs = self.run.cluster, self.site.other
        for near, far in ((ours, theirs), (theirs, ours)):
            for server in near.servers:
                reply = server.ask("PUT", f"/v1/kv/linked?dc={far.name}", token=ours.token)
                if not reply.is_true():
                    yield f"{server.node} passes no write to {far.name}: {reply.text()}"

    def missing_mirrors(self) -> Iterator[str]:
        cluster = self.run.cluster
        mirrors = read(cluster, "/v1/operator/datacenters").get("Mirrors") or ()
        value = cluster.console().ask("GET", "/v1/kv/mirrored/step?raw").text()
        if value != self.run.step.name or [one["Status"] for one in mirrors] != ["following"]:
            yield f"the mirror does not follow: {mirrors}"

    def missing_backups(self, since: float) -> Iterator[str]:
        if not self.run.recoverability.claim_after(since):
            error = read(self.run.cluster, "/v1/operator/backup").get("Error")
            yield f"no new moment is backed up: {error or 'no error is shown'}"
