"""The quiet client of isolation.py. In each protocol it holds something that expires after 5 s
without a renewal, and times a write every 20 ms. It has a source address of its own."""

import contextlib
import math
import pathlib
import threading
import time

import zookeeper_wire as wire
from etcd_client import base64_of
from http_client import Connection
from zookeeper_client import ZooKeeper, ZooKeeperError, connect

SOURCE = "127.0.0.2"
LIFETIME_S = 5
WRITE_PERIOD_S = 0.02
RENEWAL_PERIOD_S = 1
PATIENCE_S = 60
FAILURES = (OSError, ZooKeeperError)


class Refused(OSError):
    """The server has answered with an error."""


class Link:
    """One HTTP connection, which is opened again after an error."""

    def __init__(self, address):
        self.link = Connection(address, source=SOURCE, timeout=PATIENCE_S)

    def __call__(self, method, path, body=""):
        """The response's JSON; None for a 404."""
        answer = self.link.request(method, path, body)
        if answer.status not in (200, 404):
            raise Refused(answer.status)
        return answer.json() if answer.status == 200 else None


class QuietConsul:
    def __init__(self, address):
        self.writes, self.renewals, self.questions = (Link(address) for _ in range(3))
        # A session ends after twice its TTL.
        self.session = self.writes("PUT", "/v1/session/create", {"TTL": f"{LIFETIME_S / 2}s"})["ID"]
        assert self.writes("PUT", f"/v1/kv/quiet-lock?acquire={self.session}")
        self.fence = self.writes("PUT", f"/v1/lock/quiet?ttl={LIFETIME_S}s")

    def write(self):
        self.writes("PUT", "/v1/kv/quiet", "x")

    def renew(self):
        self.renewals("PUT", f"/v1/session/renew/{self.session}")
        self.renewals("PUT", f"/v1/lock/quiet/renew?fence={self.fence}")

    def losses(self):
        lost = []
        if self.questions("GET", "/v1/kv/quiet-lock")[0].get("Session") != self.session:
            lost.append("session")
        try:
            self.questions("PUT", f"/v1/kv/quiet?lock=quiet&fence={self.fence}", "x")
        except Refused:
            lost.append("lock")
        return lost


class QuietEtcd:
    """Uses the JSON gateway, because gRPC's library cannot choose its source address."""

    def __init__(self, address):
        self.writes, self.renewals, self.questions = (Link(address) for _ in range(3))
        self.lease = self.writes("POST", "/v3/lease/grant", {"TTL": LIFETIME_S})["ID"]
        self.key = self.writes("POST", "/v3/lock/lock",
                               {"name": base64_of("quiet-lock"), "lease": self.lease})["key"]

    def write(self):
        self.writes("POST", "/v3/kv/put", {"key": base64_of("quiet"), "value": base64_of("x")})

    def renew(self):
        self.renewals("POST", "/v3/lease/keepalive", {"ID": self.lease})

    def losses(self):
        found = self.questions("POST", "/v3/kv/range", {"key": self.key})
        return [] if "kvs" in found else ["lease"]


class QuietZooKeeper:
    def __init__(self, address):
        self.client = connect(address, timeout_ms=LIFETIME_S * 1000, source=SOURCE)
        self.client.create("/quiet", flags=wire.EPHEMERAL)

    def write(self):
        if self.client.closed.is_set():
            old = self.client
            self.client = ZooKeeper(old.address, old.timeout_ms, old.session, old.password,
                                    old.last_zxid, source=SOURCE)
        self.client.set("/quiet", b"x")

    def renew(self):
        """The client pings by itself."""

    def losses(self):
        with connect(self.client.address, source=SOURCE) as other:
            return [] if other.exists("/quiet") else ["ZooKeeper session"]


QUIET = {"consul": QuietConsul, "etcd": QuietEtcd, "zookeeper": QuietZooKeeper}


class Bystanders:
    """A context manager that runs quiet clients. `addresses`: by protocol."""

    def __init__(self, addresses):
        self.is_over = threading.Event()
        self.threads, self.clients = [], []
        self.latencies = {protocol: [] for protocol in addresses}
        self.failed_writes = 0
        self.stall_s = None
        for protocol, address in addresses.items():
            client = QUIET[protocol](address)
            self.clients.append(client)
            self.every(RENEWAL_PERIOD_S, client.renew)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.is_over.set()
        for thread in self.threads:
            thread.join()

    def every(self, seconds, work):
        def repeat():
            while not self.is_over.wait(seconds):
                with contextlib.suppress(*FAILURES):
                    work()
        self.threads.append(threading.Thread(target=repeat, daemon=True))
        self.threads[-1].start()

    def begin_writes(self):
        def timed(client, latencies):
            began = time.monotonic()
            try:
                client.write()
            except FAILURES:
                self.failed_writes += 1
            latencies.append(time.monotonic() - began)
        for client, latencies in zip(self.clients, self.latencies.values(), strict=True):
            self.every(WRITE_PERIOD_S, lambda of=client, into=latencies: timed(of, into))

    def measure_stalls(self, address, pid):
        """A stall is the CPU time that a server's first thread uses while a trivial request waits.
        Unlike the wait itself, it does not grow much with the machine's load."""
        link, statistics = Link(address), pathlib.Path(f"/proc/{pid}/task/{pid}/schedstat")

        def cpu_s():
            return int(statistics.read_text().split()[0]) / 1e9

        def probe():
            before = cpu_s()
            link("GET", "/v1/status/leader")
            self.stall_s = max(self.stall_s or 0, cpu_s() - before)
        self.every(0.005, probe)

    def p99_s(self):
        """Of the protocol that fares worst."""
        return max(sorted(times)[math.ceil(0.99 * len(times)) - 1] if times else math.inf
                   for times in self.latencies.values())

    def losses(self):
        return [what for client in self.clients for what in client.losses()]
