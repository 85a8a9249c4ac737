"""Events that act behind the checkers' backs, as a defective release would. They are never drawn.
run_mutants.py runs them to show that every checker can fail."""

import collections
import contextlib
import signal
import socket
import subprocess
import time
from random import Random
from typing import TYPE_CHECKING
from unittest import mock

from checkers.access import RULES
from checkers.exclusion import excess_holders
from clients.heartbeats import KEY
from clients.instances import AGENT_LEASE_S
from clients.keyspaces import KEYSPACES, insist
from clients.lock_kinds import LOCK_KINDS, Claim, SessionLock
from events.event import EVERYTHING, event, impaired, killed, roles
from events.neighbours import holders_die
from events.services import running_fleet
from histories.trees import EtcdTree
from testbed.datacenter import Datacenter
from testbed.host import CLIENT_IP
from violations import HARNESS
from waiting import NotInTime, eventually
from zookeeper_client import connect

if TYPE_CHECKING:
    from run import Run

# `violations` holds the pairs of a guarantee and a subject that a run must report.
Mutant = collections.namedtuple("Mutant", "cluster violations")
MUTANTS = {}
ANONYMOUS_TOKEN = "00000000-0000-0000-0000-000000000002"
CATCH_WITHIN_S = 40


def mutant(cluster: str, defers: str = "features histories", **subjects: str):
    """Registers a mutant, with the traits of its cluster and the subjects for each guarantee."""
    def register(function):
        MUTANTS[function.__name__.replace("_", "-")] = Mutant(
            cluster, {(guarantee, subject) for guarantee, words in subjects.items()
                      for subject in words.split()})
        return event(EVERYTHING, is_drawn=False, defers=defers)(function)
    return register


def await_reports(run, guarantee: str, count: int) -> None:
    """Lets the defect last until this many subjects are reported, or should have been."""
    def are_reported() -> bool:
        return sum(one.guarantee == guarantee for one in list(run.violations.values())) >= count
    with contextlib.suppress(NotInTime):
        eventually(are_reported, deadline_s=CATCH_WITHIN_S * run.site.patience)


@mutant("single", "features", availability="process", durability="consul etcd zookeeper",
        monotonicity="consul etcd zookeeper")
def forgetful_disks(run, rnd):
    """All servers silently lose the last seconds of acknowledged writes, and one crashes."""
    run.cluster.servers[0].process.kill()
    run.cluster.servers[0].process.wait()
    with killed(*run.cluster.servers):
        for server in run.cluster.servers:
            server.copy_data_to(server.home / "earlier")
    run.cluster.settle()
    run.durability.start()
    time.sleep(3 * run.site.patience)
    with killed(*run.cluster.servers):
        for server in run.cluster.servers:
            server.wipe()
            subprocess.run(["cp", "-a", f"{server.home}/earlier/.", server.data_dir], check=True)


@mutant("single", "features", durability="registers accounts lists", isolation="session-lock")
def sabotage(run, rnd):
    """Keys change without a recorded write, and all sessions end early."""
    prefix, cluster = f"/v1/kv/{run.step.name}", run.cluster
    cluster.wait(lambda: cluster.console().ask("GET", f"{prefix}/list0").status == 200, "no append")
    run.histories.stop()  # No client can now overwrite the damage before it is read.
    for key, value in (("k0", "999999"), ("bank/2", "1000 0"), ("list0", "9.9 ")):
        cluster.must("PUT", f"{prefix}/{key}", value)
    for session in cluster.must("GET", "/v1/session/list").json():
        cluster.must("PUT", f"/v1/session/destroy/{session['ID']}")


def halved_leases(run):
    """Returns a context in which each new lease lasts half as long as its client believes."""
    def granted_s(claim):
        return claim.ttl_s / 4 if isinstance(claim, SessionLock) else claim.ttl_s // 2
    with killed(*run.cluster.servers):  # A session lasts twice its TTL, so that must be tiny.
        for server in run.cluster.servers:
            server.config["session_ttl_min"] = "1s"
    run.cluster.settle()
    return mock.patch.object(Claim, "requested_s", granted_s)


@mutant("single", exclusion=" ".join(LOCK_KINDS))
def short_leases(run, rnd):
    """Every kind of lease is half as long as its holder believes."""
    def all_overlap():
        return all(excess_holders(tenures, LOCK_KINDS[kind].limit)
                   for kind, tenures in run.exclusion.tenures.items())
    with halved_leases(run), contextlib.suppress(NotInTime):
        eventually(all_overlap, deadline_s=3 * CATCH_WITHIN_S * run.site.patience, pause_s=1)


@mutant("single", exclusion=" ".join(f"abandoned-{kind}" for kind in LOCK_KINDS))
def short_leases_of_the_dead(run, rnd):
    """The holders of every kind of lock die, and their leases end after half their time."""
    with halved_leases(run):
        holders_die(run, rnd)


@mutant("plain", "histories", availability="consul etcd zookeeper",
        isolation=" ".join([*LOCK_KINDS, "connection-locks"]))
def leader_waits_for_the_dead(run, rnd):
    """The leader stands still for as long as a follower is down."""
    leader, others = roles(run, rnd)
    with killed(others[0]):
        leader.process.send_signal(signal.SIGSTOP)
        await_reports(run, "availability", len(KEYSPACES))
        await_reports(run, "isolation", len(LOCK_KINDS))
        leader.process.send_signal(signal.SIGCONT)


@mutant("single", availability="operator")
def second_attempt(run, rnd):
    """An operator's command works only when it is repeated."""
    time.sleep(run.availability.recovery_s)
    command = run.spawn("procedure", run.cluster.operate, "kv", "get", "late")
    run.cluster.wait(lambda: run.site.operator_errors, "the command does not fail", HARNESS)
    run.cluster.must("PUT", "/v1/kv/late")
    command.join()


@mutant("single", readiness="xds-stalled " + " ".join(
    f"{keyspace}-{state}" for keyspace in KEYSPACES for state in ("empty", "stalled")))
def ready_without_the_state(run, rnd):
    """A new server passes its probes with an empty state, and then with one that stands still."""
    stranger = Datacenter(run.site, "dc1", 1, prefix="stranger-").start()
    with impaired(*stranger.servers):
        run.cluster.servers += stranger.servers
        await_reports(run, "readiness", len(KEYSPACES))
        for kind in KEYSPACES.values():
            with kind() as client:
                insist(stranger, client.put, KEY, 1)
        await_reports(run, "readiness", 2 * len(KEYSPACES) + 1)
        run.cluster.servers.pop()
    stranger.destroy()


@mutant("single", discovery="dead live heartbeat-lost")
def wrong_instances(run, rnd):
    """A dead instance passes its check, and live ones are forgotten."""
    for name in ("steady-agentless", "steady-heartbeat"):
        run.discovery.instances[name].deregister()
    with socket.create_server((CLIENT_IP, run.discovery.dying[0].port), backlog=4096):
        await_reports(run, "discovery", 3)


@mutant("single", discovery="unreached wrapper")
def instances_blink(run: "Run", rnd: Random) -> None:
    """One of many instances is missing for a moment, and `conclave run` crashes."""
    with running_fleet(run) as fleet:
        fleet.instances[0].deregister()
        await_reports(run, "discovery", 1)
        fleet.instances[0].register()
    run.discovery.wrapped.wrapper.kill()
    await_reports(run, "discovery", 2)
    run.discovery.wrapped.started_for = None


@mutant("single,secured", access="token consul-port etcd-port zookeeper-port")
def permissions_return(run, rnd):
    """A deleted token works again, and so does no token."""
    body = {"Policies": run.cluster.new_token(RULES)["Policies"]}
    for secret in list(run.access.revoked.values()):
        run.cluster.must("PUT", "/v1/acl/token", {**body, "SecretID": secret})
    run.cluster.must("PUT", f"/v1/acl/token/{ANONYMOUS_TOKEN}", body)


@mutant("single,backups", recoverability="moment")
def misdated_backups(run, rnd):
    """Backups date every write a second early, so a moment restores to a later state."""
    with killed(*run.cluster.servers):
        run.cluster.servers[0].set_hardware(0, -1)
    time.sleep(5 * run.site.patience)


@mutant("plain", diagnosis="slow-disk leader_unstable zookeeper_sessions_expiring")
def wrong_findings(run, rnd):
    """Leaders change and sessions expire without a fault, and a server gets a wrong diagnosis."""
    for _ in range(4):
        run.cluster.operate("operator", "raft", "transfer-leader")
        run.cluster.settle()
    server = run.cluster.leader()
    for _ in range(100):
        connect(server.zookeeper_address, timeout_ms=4000).drop()
    server.set_hardware(0, 10)
    run.diagnosis.expect("slow-disk", server.node)
    server.set_hardware(0, 0)


@mutant("plain", convergence="voters", automation="voters")
def voter_stays_out(run: "Run", rnd: Random) -> None:
    """A running follower has lost its vote, and does not get it back."""
    address = roles(run, rnd)[1][0].rpc_address
    run.cluster.operate("operator", "raft", "remove-peer", f"-address={address}")


@mutant("single", convergence="members")
def agent_stays_out(run: "Run", rnd: Random) -> None:
    """An agent does not reconnect after its lease has ended."""
    run.cluster.agents[1].filter([f"ip saddr {run.cluster.servers[0].ip} drop"])
    time.sleep(2 * AGENT_LEASE_S)


@mutant("single,backups,federated", convergence="services links mirrors backups")
def duties_do_not_resume(run: "Run", rnd: Random) -> None:
    """A service, the link with its mirror, and the backups stay away."""
    run.discovery.instances["steady-agentless"].deregister()
    run.cluster.must("DELETE", "/v1/operator/backup")
    run.site.other.servers[0].filter([f"ip saddr {run.cluster.servers[0].ip} drop"])


@mutant("single", "features", durability="stock-clients trees")
def writes_repeat_and_vanish(run: "Run", rnd: Random) -> None:
    """A put to etcd is applied a second time, and a recursive delete takes a later put along."""
    with mock.patch.object(EtcdTree, "put"):
        run.cluster.wait(lambda: "lost" in run.histories.workloads["trees"].complaints, "no race",
                         seconds=3 * CATCH_WITHIN_S)
    run.histories.stop()
    key = f"{run.step.name}/stock/steady0"
    with KEYSPACES["etcd"]() as client:
        insist(run.cluster, client.put, key, insist(run.cluster, client.get, key).value)
