"""The columns of the test matrix: events that hit a cluster while all workloads run. Each is a
function that takes a Run."""

import contextlib
import functools
import os
import shutil
import signal
import socket
import subprocess
import unittest

from cluster import eventually
from datacenters import Datacenter
from server_process import free_address, free_port
from site_under_test import PATIENT

NGINX = """daemon off; master_process off; pid {scratch}/nginx.pid; error_log stderr;
user root;  # Otherwise a root hands the folders to nobody; others are only warned.
events {{}}
http {{
  access_log off; client_body_temp_path {scratch}; proxy_temp_path {scratch};
  fastcgi_temp_path {scratch}; uwsgi_temp_path {scratch}; scgi_temp_path {scratch};
  server {{ listen 127.0.0.1:{port}; location / {{ {rewrite} proxy_pass http://{agent}; }} }}
}}
"""
# The timeouts come from Debian's haproxy.cfg.
HAPROXY = """defaults
  mode http
  timeout connect 5s
  timeout client 50s
  timeout server 50s
listen conclave
  bind 127.0.0.1:{port}
  server agent {agent}
"""


def directly_at_the_servers(run):
    run.site.enter_by(*run.site.cluster.members)
    run.work()


def through_an_agent(run):
    run.work()


def behind(run, name, template, *flags, agent=None, rewrite=""):
    site, port = run.site, free_port()
    path = site.scratch / f"{name}.conf"
    path.write_text(template.format(scratch=site.scratch, port=port, rewrite=rewrite,
                                    agent=(agent or site.agent).address))
    program = shutil.which(name) or shutil.which(name, path="/usr/sbin")
    site.proxies.append(subprocess.Popen([program, *flags, path]))
    eventually(lambda: socket.create_connection(("127.0.0.1", port)).close() is None, "no proxy")
    site.enter_by(site.at_port(port))
    run.work()


def behind_nginx(run):
    behind(run, "nginx", NGINX, "-e", "stderr", "-c")


def behind_haproxy(run):
    behind(run, "haproxy", HAPROXY, "-db", "-f")


def restart(run, node):
    """Restarts a node with the binary under test."""
    site = run.site
    may_cost = node is site.agent or site.has_earlier_release()
    with site.disturbance() if may_cost else contextlib.nullcontext():
        node.stop()
        site.install(node)
        node.start(wait=False)
        eventually(node.known_leader, f"{node.node} does not come back", site.cluster)
        site.wait_until_healthy()
    run.wait_for_progress()


def restart_one_by_one(run):
    with run.working():
        for node in run.site.nodes():
            restart(run, node)


def servers_restart(run):
    """Server restarts are invisible to an agent's clients: no request needs a retry."""
    with run.working():
        for _ in range(int(os.environ.get("CONCLAVE_CROSSINGS_ROUNDS", "2"))):
            for server in run.site.cluster.members:
                restart(run, server)
    assert not run.site.client.failures, run.site.client.failures


def another_datacenter(run):
    """Clients ask an agent of a second secured datacenter, with ?dc, while servers restart."""
    site = run.site
    run.secure()
    other = site.cleanups.enter_context(Datacenter("elsewhere", config=PATIENT))
    agent = other.add_agent("far-agent", {"addresses": {"https": free_address()}})
    agent.start(wait=False).wait_until_listed()
    other.secure()
    other.operate("cluster", "link", site.operate("cluster", "link-token").strip())
    behind(run, "nginx", NGINX, "-e", "stderr", "-c", agent=agent,
           rewrite='set $args "dc=dc1&$args";')
    with run.working():
        for server in site.cluster.members:
            restart(run, server)
    site.enter_by(site.agent)  # The recipes use the agent's own node.


def rolling_restart(run):
    restart_one_by_one(run)


def secured_rolling_restart(run):
    run.secure()
    restart_one_by_one(run)


def leader_cut_off(run):
    """Suspends the leader: it neither sends nor receives, and resumes believing it still leads."""
    leader = run.site.leader()
    with run.working(), run.site.disturbance():
        leader.signal(signal.SIGSTOP)
        try:
            run.wait_for_progress()
        finally:
            leader.signal(signal.SIGCONT)
        run.wait_for_progress()


def restore(run):
    run.work()
    backup = run.back_up()
    run.work()
    run.restore(backup)
    run.work()


def secured_restore(run):
    run.secure()
    restore(run)


def lose_and_restore(run, secure):
    """Restores one backup twice; the second cluster knows nothing of the first."""
    run.work()
    backup = run.back_up()
    for _ in range(2):
        run.site.lose_everything()
        run.site.build()
        if secure:
            run.site.secure()
        run.restore(backup)
        run.work()


def total_loss(run):
    lose_and_restore(run, secure=False)


def secured_total_loss(run):
    run.secure()
    lose_and_restore(run, secure=True)


def total_loss_with_scheduled_backups(run):
    """Nearly all of the state comes from shipped changes: the snapshot is of the first moments."""
    run.secure()
    run.work()
    destination, client_token = run.ship_everything(), run.site.client_token
    run.site.lose_everything()
    run.site.build()
    run.site.secure()
    run.site.operate("backup", "restore", "-from", destination)
    run.site.client_token = client_token
    run.work()


def open_backup_into_a_secured_cluster(run):
    run.work()
    backup = run.back_up()
    run.secure()
    run.restore(backup)
    run.work()


def narrow_token_withdrawn(run):
    token = run.secure()
    run.work()
    run.site.operate("acl", "token", "delete", "-id", token["AccessorID"])
    for workload in run.workloads:
        workload.soon(lambda one=workload: one.probe(token["SecretID"]) == 403,
                      f"{type(workload).__name__} works with a deleted token")
    run.give_narrow_token()
    run.work()


def ca_rotation(run):
    run.secure()
    with run.working():
        run.site.operate("cluster", "rotate-ca")
        run.wait_for_progress()
    restart_one_by_one(run)


def crash_during_ca_rotation(run):
    """The server replays its log, and so passes through states that have the old CA."""
    run.secure()
    restart_one_by_one(run)  # Restart so that the state on disk has the old CA.
    run.site.operate("cluster", "rotate-ca", "-pause")
    leader = run.site.leader()
    security = functools.partial(run.site.client.must, target="/v1/operator/security",
                                 token=run.site.manager)
    security("PUT", body={"Rotation": "signing"})
    eventually(lambda: "RotationWaitsFor" not in security("GET").json(), "the nodes do not follow")
    leader.kill()
    leader.start(wait=False)
    run.site.wait_until_healthy()
    run.site.operate("cluster", "rotate-ca", "-timeout", "40s")
    run.work()


def all_servers_move(run):
    """A secured cluster comes back with new addresses, which its nodes must look up."""
    site, cluster = run.site, run.site.cluster
    run.secure()
    listing = site.scratch / "servers"
    cluster.join_addresses = lambda: [f"exec=cat {listing}"]
    listing.write_text("")
    with run.working():
        run.wait_for_progress()
        restart(run, site.agent)
    with run.working(), site.disturbance():
        for server in cluster.members:
            server.kill()
        for server in cluster.members:
            server.ports.update(server=free_port(), serf_lan=free_port())
            server.start(wait=False)
        listing.write_text(" ".join(server.join_address for server in cluster.members))
        run.wait_for_progress()
    site.wait_until_healthy()


def upgrade(run):
    """Rolling upgrade of a secured cluster from the release in CONCLAVE_OLD_BINARY."""
    run.secure()
    follower = next(one for one in run.site.cluster.members if one is not run.site.leader())
    follower.stop()
    run.site.install(follower)
    follower.start(wait=False)
    eventually(follower.known_leader, f"{follower.node} does not come back", run.site.cluster)
    run.site.wait_until_healthy()
    too_early = follower.run("operator", "feature-level", "-raise",
                             environment={"CONSUL_HTTP_TOKEN": run.site.manager})
    assert "cannot raise the feature level" in too_early.stderr, too_early
    restart_one_by_one(run)
    with run.working():
        run.site.operate("operator", "feature-level", "-raise")
        run.wait_for_progress()


def first_program(circumstance):
    """Returns the binary the cluster starts with, or None for the one under test."""
    if circumstance is not upgrade:
        return None
    if not os.environ.get("CONCLAVE_OLD_BINARY"):
        raise unittest.SkipTest("CONCLAVE_OLD_BINARY names no earlier release")
    return os.environ["CONCLAVE_OLD_BINARY"]


CIRCUMSTANCES = (
    directly_at_the_servers, through_an_agent, behind_nginx, behind_haproxy, rolling_restart,
    leader_cut_off, restore, total_loss, secured_rolling_restart, secured_restore,
    secured_total_loss, open_backup_into_a_secured_cluster, narrow_token_withdrawn, ca_rotation,
    crash_during_ca_rotation, all_servers_move, another_datacenter, servers_restart, upgrade,
    total_loss_with_scheduled_backups)
