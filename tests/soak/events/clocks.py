"""Wall clocks that jump, and suspended hosts. A server with a wrong clock counts as faulty."""

from __future__ import annotations

import contextlib
import ssl
import subprocess
import time
from email.utils import parsedate_to_datetime
from random import Random
from typing import TYPE_CHECKING

from events.event import EVERYTHING, event, follower, impaired, killed, last, roles
from events.holding import hold
from events.processes import paused
from violations import require

if TYPE_CHECKING:
    from run import Run
    from testbed.host import Host

HOUR_S = 3600
JOB = "/v1/once/clocks/job"
SHORT_CERTIFICATE_S = 10


@contextlib.contextmanager
def shifted(server, hours):
    with impaired(server):
        server.shift_clock(hours * HOUR_S)
        yield
        reply = server.ask("GET", "/v1/agent/live")
        server.shift_clock(0)
    if reply.status == 200:
        shown = parsedate_to_datetime(reply.headers["Date"]).timestamp()
        assert round((shown - time.time()) / HOUR_S) == hours, "the clock has not jumped"


def jump_about(run, server):
    for hours in (1, -1, 720):
        with shifted(server, hours):
            hold(run, 3)


@event("clocks")
def leader_clock_jumps(run, rnd):
    """The leader's clock is an hour ahead, an hour behind and 30 days ahead, for 3 s each."""
    jump_about(run, roles(run, rnd)[0])


@event("clocks", unless="single")
def follower_clock_jumps(run, rnd):
    """Each follower's clock is an hour ahead, an hour behind and 30 days ahead, for 3 s each."""
    for server in roles(run, rnd)[1]:
        jump_about(run, server)


@event("clocks processes", unless="single")
def clock_behind(run, rnd):
    """A follower's clock is an hour behind until `doctor` must have named it."""
    victim = follower(run, rnd)
    with shifted(victim, -1):
        last(run, "clock", victim.node)


def restart_with_clock(run, rnd, hours):
    victim = roles(run, rnd)[0]
    with shifted(victim, hours):
        with killed(victim):
            pass
        time.sleep(3)


@event("clocks processes", needs="single")
def starts_with_clock_behind(run, rnd):
    """The only server is killed, and its clock is an hour behind for the first 3 s of its start."""
    restart_with_clock(run, rnd, -1)


@event("clocks processes", needs="single")
def starts_with_clock_ahead(run, rnd):
    """The only server is killed, and its clock is an hour ahead for the first 3 s of its start."""
    restart_with_clock(run, rnd, 1)


def run_job(run: Run, host: Host, days: int = 0) -> None:
    """A timer whose clock is `days` ahead must get a run through `host`, and only one."""
    def begin() -> tuple[str, int] | None:
        now = time.strftime("%FT%TZ", time.gmtime(time.time() + 24 * days * HOUR_S))
        target = f"{JOB}?per=1s&ttl=2s&now={now}"
        reply = host.ask("PUT", target)
        return (target, reply.json()) if reply.status == 200 else None
    target, fence = run.cluster.wait(begin, f"{host.node} runs no job that is {days} days ahead")
    run.cluster.eventually("PUT", f"{JOB}/end?fence={fence}&exit=0")
    require(host.ask("PUT", target).status != 200, "exclusion", f"{target} has run twice")


def step_by_days(run: Run, rnd: Random, hosts: list[Host]) -> None:
    """A node restarts meanwhile, if one has the right time, so that certificates are verified."""
    others = [host for host in run.cluster.nodes() if host not in hosts]
    for days in rnd.sample([rnd.randint(4, 60), -rnd.randint(4, 60)], 2):
        with contextlib.ExitStack() as faults:
            for host in hosts:
                faults.enter_context(shifted(host, 24 * days))
            with killed(*rnd.sample(others, min(len(others), 1))):
                hold(run, 2)
            run.cluster.settle()
            run_job(run, hosts[0])
            if not others:
                run_job(run, hosts[0], days)
        for host in run.cluster.nodes():
            run_job(run, host)
    run.cluster.must("DELETE", JOB)


@event(EVERYTHING, unless="previous")
def one_clock_steps(run: Run, rnd: Random) -> None:
    """A server's clock is days ahead and days behind. Nodes connect, and a cron job goes on."""
    step_by_days(run, rnd, [rnd.choice(run.cluster.servers)])


@event(EVERYTHING, unless="previous")
def all_clocks_step(run: Run, rnd: Random) -> None:
    """All clocks are days ahead and days behind. A cron job goes on, also after each correction."""
    step_by_days(run, rnd, run.cluster.nodes())


def certificate_left_s(host: Host) -> float:
    line = subprocess.check_output(
        ["openssl", "x509", "-noout", "-enddate", "-in", host.data_dir / "security/node.pem"],
        text=True)
    return ssl.cert_time_to_seconds(line.strip().partition("=")[2]) - time.time()


def await_certificates(run: Run, least_s: float) -> None:
    def overdue() -> list[str]:
        return [host.node for host in run.cluster.nodes() if certificate_left_s(host) < least_s]
    run.cluster.wait(lambda: not overdue(), lambda: f"{overdue()} do not renew", "convergence")


@event(EVERYTHING, needs="secured", unless="previous")
def suspend_host(run: Run, rnd: Random) -> None:
    """Certificates are short, and a host is suspended until its own has expired."""
    cluster, path = run.cluster, "/v1/operator/security"
    host, usual = rnd.choice(cluster.nodes()), cluster.must("GET", path).json()["CertificateTTL"]
    cluster.must("PUT", path, {"CertificateTTL": f"{SHORT_CERTIFICATE_S}s"})
    cluster.wait(lambda: certificate_left_s(host) <= SHORT_CERTIFICATE_S, "it keeps a long one")
    with paused(host):
        hold(run, SHORT_CERTIFICATE_S + 2)
    await_certificates(run, 1)
    cluster.eventually("PUT", path, {"CertificateTTL": usual})
    await_certificates(run, SHORT_CERTIFICATE_S)


@event(EVERYTHING, needs="secured", unless="previous")
def suspend_all(run: Run, rnd: Random) -> None:
    """All hosts are suspended, and resume a week later by their clocks. An agent restarts."""
    hosts, hours = run.cluster.nodes(), 7 * 24
    with contextlib.ExitStack() as clocks:
        with contextlib.ExitStack() as pauses:
            for host in hosts:
                pauses.enter_context(paused(host))
                clocks.enter_context(shifted(host, hours))
            time.sleep(3)
        with killed(*rnd.sample(run.cluster.agents, min(len(run.cluster.agents), 1))):
            pass
        await_certificates(run, hours * HOUR_S)
        run.cluster.settle()
