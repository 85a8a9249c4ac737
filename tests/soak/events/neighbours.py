"""Careless clients. They may be slowed down or refused, but no other client may suffer. Their load
is bounded, so that it cannot take the machine's memory."""

import contextlib
import resource
import socket
import threading
import time

import zookeeper_wire as wire
from checkers.exclusion import Tenure, excess_holders
from clients.keyspaces import EtcdClient, Failed, ZooKeeperClient, insist
from clients.lock_kinds import LOCK_KINDS, TTL_S, Claim
from etcd_client import Etcd, prefix, put_op
from events.event import BRIEF_S, EVERYTHING, LASTING_S, event, last
from events.limits import NOISY_IP
from hosts import BRIDGE, ip
from violations import require
from zookeeper_client import dial, frame, handshake

careless = event("clients operator", graceful=True)
KEYS = prefix("careless/")


@contextlib.contextmanager
def etcd_keys(run, count):
    """Yields a connection to the leader, and the revision before the keys were written."""
    with EtcdClient() as client:
        revision = insist(run.cluster, client.put, "careless/", 1)
        for first in range(0, count, 100):
            puts = [put_op(f"careless/{number}") for number in range(first, first + 100)]
            insist(run.cluster, lambda server: client.call(server, "Txn", success=puts))
        with Etcd(run.cluster.leader().etcd_address, run.cluster.token) as etcd:
            yield etcd, revision
        insist(run.cluster, lambda server: client.call(server, "DeleteRange", **KEYS))


def burst(etcd, method, count, **request):
    """Sends all calls at once, and gives up on those that take too long."""
    stub = etcd.stub(method, "unary_unary")
    for call in [stub.future(request, LASTING_S, etcd.metadata) for _ in range(count)]:
        call.exception()


@careless
def watches_resume(run, rnd):
    """10,000 etcd watches of quiet keys resume from 20,000 changes ago."""
    with etcd_keys(run, 20_000) as (etcd, revision):
        stream = etcd.stream("Watch")
        for number in range(10_000):
            stream.send(create_request={"key": f"quiet/{number}", "start_revision": revision})
        time.sleep(LASTING_S)
        stream.close()


@careless
def costly_transactions(run, rnd):
    """A client sends 16 transactions that each compare 20,000 keys 128 times."""
    compare = {**KEYS, "target": "VERSION", "result": "GREATER", "version": 0}
    with etcd_keys(run, 20_000) as (etcd, _):
        burst(etcd, "Txn", 16, compare=[compare] * 128, success=[put_op("careless/done")])


@careless
def burst_of_reads(run, rnd):
    """A client asks 5,000 times at once for the newest of 4,000 keys."""
    with etcd_keys(run, 4000) as (etcd, _):
        burst(etcd, "Range", 5000, **KEYS, limit=1, sort_order="DESCEND", sort_target="CREATE")


@event("clients operator", graceful=True, causes="zookeeper_sessions_expiring")
def clients_stop_reading(run, rnd):
    """20 ZooKeeper connections each ask for 20 MB, and read nothing."""
    requests = [wire.auth("token", run.cluster.token)] * bool(run.cluster.token)
    requests += [wire.get("/large")] * 40
    data = b"".join(frame(one, one.xid or xid) for xid, one in enumerate(requests, 1))
    with ZooKeeperClient() as client, contextlib.ExitStack() as connections:
        insist(run.cluster, client.call, wire.create("/large", bytes(500_000)))
        for _ in range(20):
            with contextlib.suppress(OSError):
                address = rnd.choice(run.cluster.servers).zookeeper_address
                connections.enter_context(dial(address)).sendall(handshake() + data)
        time.sleep(BRIEF_S)
        insist(run.cluster, client.call, wire.delete("/large"))


@event(EVERYTHING, graceful=True)
def holders_die(run, rnd):
    """The holders of every kind of lock die silently. Each lock lasts for its TTL, and ends."""
    def take(kind):
        server, call = rnd.choice(run.cluster.servers), time.monotonic()
        with LOCK_KINDS[kind](f"{run.step.name}/abandoned/{kind}", run.site.patience) as claim:
            with contextlib.suppress(Failed):
                if claim.acquire(server):
                    return Tenure(time.monotonic(), call + Claim.lease_share * claim.ttl_s, "death")
            with contextlib.suppress(Failed):
                claim.release(server)
        return None

    def exhaust(kind):
        limit = LOCK_KINDS[kind].limit
        tenures = [run.cluster.wait(lambda: take(kind), "a dead holder keeps its lock",
                                    seconds=3 * TTL_S)  # A Consul session lasts twice its TTL.
                   for _ in range(limit + 1)]
        require(not excess_holders(tenures, limit), "exclusion", f"a lease ended early: {tenures}")
    for thread in [run.spawn(f"abandoned-{kind}", exhaust, kind) for kind in LOCK_KINDS]:
        thread.join()


@contextlib.contextmanager
def blocking_queries(run, count):
    """Keeps queries open at the agent, from an address that no other client has."""
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    ip("addr", "replace", f"{NOISY_IP}/24", "dev", BRIDGE)
    with contextlib.ExitStack() as connections:
        for number in range(count):
            connection = socket.create_connection((run.site.agent.ip, 8500), 60, (NOISY_IP, 0))
            with contextlib.suppress(ConnectionError):
                connections.enter_context(connection).sendall(
                    f"GET /v1/health/service/s{number}?index={2**62}&wait=10m HTTP/1.1\r\n"
                    f"Host: {run.site.agent.ip}\r\n\r\n".encode())
            time.sleep(0.005)
        yield


@event("clients operator processes disks clocks", graceful=True)
def many_blocking_queries(run, rnd):
    """A Prometheus watches 230 services through the agent that the other clients use."""
    with blocking_queries(run, 230):
        time.sleep(LASTING_S)


@event(EVERYTHING, graceful=True)
def queries_leak(run, rnd):
    """A client leaves as many queries open as the agent forwards for all clients together."""
    with blocking_queries(run, 4096):
        last(run, "leak", "forwarded watches")


@event("clients operator processes disks network", graceful=True, stops="zookeeper")
def quota_filled(run, rnd):
    """A ZooKeeper client fills the storage quota, and takes all space that becomes free."""
    def keep_filling():
        while not ended.wait(0.05):
            for size in (500_000, 20_000, 1000, 10):
                with contextlib.suppress(Failed):
                    while len(paths) < 10_000:
                        create = wire.create("/filler", bytes(size), wire.SEQUENTIAL)
                        paths.append(client.call(run.cluster.servers[0], create)["path"])
            is_full.set()
    paths, is_full, ended = [], threading.Event(), threading.Event()
    with ZooKeeperClient() as client:
        filler = run.spawn("procedure", keep_filling)
        is_full.wait()
        time.sleep(BRIEF_S)  # The servers first give up their history.
        last(run, "quota")
        ended.set()
        filler.join()
        for path in paths:
            insist(run.cluster, client.call, wire.delete(path))
