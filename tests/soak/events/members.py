"""Servers and agents that join, leave, move, lose their disks or impersonate others."""

import re
import signal
import time

from clients.lookups import in_health
from events.event import BRIEF_S, event, follower, for_seconds, impaired, killed, roles
from events.network import around, blocked
from testbed.host import Host
from violations import HARNESS, require

changes_servers = event("processes operator", unless="single")


def join(run, host: Host, flags: list[str] | None = None) -> None:
    """Starts a node that is no member. Join tokens and certificates expire, so a node may refuse
    to start while a clock is wrong, or start with its old certificate and stay out. It must say so,
    and join at a later attempt."""
    def has_started():
        nonlocal logged
        is_live = host.ask("GET", "/v1/agent/live", timeout=1).status == 200
        if host.is_running() and "does not rejoin by itself" not in host.log()[logged:]:
            return is_live
        require(re.search(r"cannot join with the join token.*(clock|expired)", host.log()[logged:]),
                "availability", host.last_words())
        host.kill()
        time.sleep(1)
        logged = len(host.log())
        host.start(*run.cluster.join_flags())
        return False
    flags = flags or run.cluster.join_flags()
    logged = len(host.log())
    with impaired(host):
        host.start(*flags)
        if flags and any(one.family == "clocks" for one in run.step.events):
            run.cluster.wait(has_started, lambda: f"{host.node} does not join: {host.log()[-500:]}")


def await_end_of_outage(run) -> None:
    """A node uses its join token only while it starts, so it must reach a leader then."""
    if run.cluster.token and any(one.family == "outages" for one in run.step.events):
        time.sleep(2)  # The outage may begin a second later.
        run.cluster.wait(lambda: not any(host.rules for host in run.site.hosts),
                         "the outage does not end", HARNESS, seconds=120)


def add_server(run, **config):
    """Starts a new server, and adds it to the clients' list at once."""
    server = Host(run.cluster, f"server-h{len(run.site.hosts) + 1}", is_server=True)
    server.config = config
    join(run, server)
    run.cluster.servers.append(server)
    return server


def force_out(run, host):
    host.left_in = host.incarnation
    host.kill()
    run.cluster.operate("force-leave", host.node)
    if host in run.cluster.servers:
        run.cluster.servers.remove(host)


def leave_and_rejoin(run, server):
    server.leave()
    time.sleep(2)
    with impaired(server):
        join(run, server)
        run.cluster.settle()


def replace_disk(run, server, meanwhile=lambda: None):
    flags = run.cluster.join_flags()
    with impaired(server):
        server.kill()
        server.wipe()
        await_end_of_outage(run)
        join(run, server, flags)
        meanwhile()
        run.cluster.settle()


@changes_servers
def leader_leaves(run, rnd):
    """The leader leaves the cluster, and rejoins as a new member."""
    leave_and_rejoin(run, roles(run, rnd)[0])


@changes_servers
def membership(run, rnd):
    """A further server joins, another leaves and rejoins, and the new one leaves."""
    leaver, new = rnd.choice(run.cluster.servers), add_server(run)
    with impaired(new):
        run.cluster.settle()
    leave_and_rejoin(run, leaver)
    new.leave()
    force_out(run, new)


@event("processes operator disks clocks network")
def replace_server(run, rnd):
    """A new server joins and an old one leaves, by the runbook."""
    old, new = rnd.choice(run.cluster.servers), add_server(run, bootstrap_expect=0)
    with impaired(new):
        run.cluster.settle()
    old.leave()
    run.cluster.servers.remove(old)


@event("processes operator")
def read_replica(run, rnd):
    """A read replica joins, serves clients, and is removed."""
    replica = add_server(run, read_replica=True, bootstrap_expect=0)
    with impaired(replica):
        run.cluster.settle()
        time.sleep(BRIEF_S / 2)
        force_out(run, replica)


@changes_servers
def remove_peer(run, rnd):
    """A running follower is removed with `remove-peer`, and restarted with its join list."""
    victim = follower(run, rnd)
    with impaired(victim):
        victim.left_in = victim.incarnation
        run.cluster.console().run("operator", "raft", "remove-peer",
                                  f"-address={victim.rpc_address}")
        time.sleep(BRIEF_S / 2)
        victim.stop()
        victim.start()
        run.cluster.settle()


@changes_servers
def wiped_follower(run, rnd):
    """A follower's disk is replaced, by the runbook."""
    replace_disk(run, follower(run, rnd))


@changes_servers
def wiped_leader(run, rnd):
    """The leader's disk is replaced, by the runbook."""
    replace_disk(run, roles(run, rnd)[0])


@event("processes operator network", unless="single secured")
def empty_server_cannot_join(run, rnd):
    """A server with a new disk can reach no other node for a while, but clients can reach it."""
    victim = follower(run, rnd)
    with impaired(victim):
        with blocked([], around(run, victim)):
            with killed(victim):
                victim.wipe()
            time.sleep(BRIEF_S)
        run.cluster.settle()


@changes_servers
def wiped_and_another_killed(run, rnd):
    """A follower dies while another rejoins with an empty disk, and so must not vote yet."""
    def kill_another():
        time.sleep(rnd.uniform(0, 1))
        with killed(others[1]):
            time.sleep(BRIEF_S)
    _, others = roles(run, rnd)
    replace_disk(run, others[0], kill_another)


@event("processes clients", unless="single")
def far_behind(run, rnd):
    """A follower misses 60 MB of writes."""
    with killed(follower(run, rnd)):
        for number in range(120):
            run.cluster.must("PUT", f"/v1/kv/bulk/{number % 6}", rnd.randbytes(500_000))
    run.cluster.settle()
    run.cluster.must("DELETE", "/v1/kv/bulk/?recurse")


@event("processes network", unless="single")
def new_addresses(run, rnd):
    """A server comes back at another address while a second one is down."""
    _, others = roles(run, rnd)
    with killed(others[1]):
        with killed(others[0]):
            others[0].renumber()
        run.cluster.must("PUT", "/v1/kv/settled")


@event("processes network")
def all_servers_move(run, rnd):
    """All servers come back at new addresses, which the agents must look up."""
    if "retry_join" in run.cluster.omitted_settings:
        run.cluster.omitted_settings.remove("retry_join")
        with killed(*run.cluster.agents):
            pass
    with impaired(*run.cluster.agents):
        with killed(*run.cluster.servers):
            for server in run.cluster.servers:
                server.renumber()
        run.cluster.settle()


@event("processes network disks", unless="single", causes="node_copied")
def copied_data(run, rnd):
    """A copy of a server's disk is started while another server is down. It is refused."""
    leader, others = roles(run, rnd)
    copy = Host(run.cluster, "server-copy", is_server=True)
    others[0].copy_data_to(copy.data_dir)
    with killed(others[1]):
        copy.start(may_exit=True)
        failures = 0
        for _ in for_seconds(BRIEF_S):
            failures += not leader.ask("PUT", "/v1/kv/settled", timeout=2).is_true()
            time.sleep(0.1)
        copy.kill()
    require(failures <= 3 or not run.step.is_alone, "availability",
            f"{failures} writes failed beside a copy of {others[0].node}")


@event("operator", graceful=True)
def second_host_of_a_name(run, rnd):
    """An agent is started with the name of a running agent."""
    second = Host(run.cluster, rnd.choice(run.cluster.agents).node, is_server=False)
    second.start(*run.cluster.join_flags(), may_exit=True)
    time.sleep(BRIEF_S)
    second.stop()


@event("processes operator")
def forced_out(run, rnd):
    """An agent dies and is forced out. It stays away until it is started again."""
    victim = run.cluster.agents[1]
    force_out(run, victim)
    time.sleep(15)
    require(not run.cluster.must("GET", f"/v1/catalog/node/{victim.node}").json(), "discovery",
            f"{victim.node} was forced out and is back")
    await_end_of_outage(run)
    join(run, victim)


@event("processes operator", unless="single")
def late_copy_of_a_write(run, rnd):
    """A paused server holds a registration that the agent has since repeated and withdrawn."""
    agent, name = rnd.choice(run.cluster.agents), f"ghost-{run.step.name}"
    address = agent.log().rpartition("using server: address=")[2].split()[0]
    used, witness, *_ = sorted(run.cluster.servers, key=lambda one: one.rpc_address != address)
    with impaired(used):
        used.signal(signal.SIGSTOP)
        for action, ports in (("register", {0}), (f"deregister/{name}", set())):
            run.cluster.wait(lambda: agent.ask("PUT", f"/v1/agent/service/{action}", {"Name": name},
                                               timeout=15).status in (200, 404), f"no {action}")
            run.cluster.wait(lambda: in_health(witness, name) == ports,
                             f"the catalog does not follow {action}", "discovery")
        used.signal(signal.SIGCONT)
    for _ in for_seconds(BRIEF_S):
        require(not in_health(witness, name), "discovery", f"{name} was deregistered and is back")
        time.sleep(0.1)
