"""The clients of leader_faults.py: they write, and hold locks, through the healthy servers."""

import base64
import itertools
import statistics
import threading
import time

from bench_servers import wait_or_exit
from http_client import request

WRITE_PERIOD_S = 0.05
WRITE_TIMEOUT_S = 3
RENEWAL_PERIOD_S = 1
LIFETIME_S = 5  # Of a session or lease that is not renewed.
ANSWER_DEADLINE_S = 30
VALUE = "x" * 1000


def ask(address, method, path, body, timeout):
    """The body of a 200 response, or None."""
    try:
        answer = request(address, method, path, body, timeout=timeout)
        return answer.json() if answer.status == 200 else None
    except (OSError, ValueError):
        return None


def insist(address, method, path, body=""):
    def attempt():
        answer = ask(address, method, path, body, WRITE_TIMEOUT_S)
        return answer is not None and [answer]  # An empty or false answer ends the wait too.
    return wait_or_exit(attempt, f"{address} does not answer {method} {path}", ANSWER_DEADLINE_S)[0]


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class EtcdApi:
    """etcd's JSON gateway. A holder is a lease and the key of its lock."""

    name = "etcd API"

    def write(self, address, key):
        body = {"key": encoded(key), "value": encoded(VALUE)}
        return ask(address, "POST", "/v3/kv/put", body, WRITE_TIMEOUT_S) is not None

    def hold(self, address, name):
        lease = insist(address, "POST", "/v3/lease/grant", {"TTL": LIFETIME_S})["ID"]
        lock = insist(address, "POST", "/v3/lock/lock", {"name": encoded(name), "lease": lease})
        return lease, lock["key"]

    def renew(self, address, lease):
        ask(address, "POST", "/v3/lease/keepalive", {"ID": lease}, RENEWAL_PERIOD_S)

    def has_session(self, address, lease):
        left = insist(address, "POST", "/v3/lease/timetolive", {"ID": lease}).get("TTL", 0)
        return int(left) >= 0

    def has_lock(self, address, _lease, key):
        return "kvs" in insist(address, "POST", "/v3/kv/range", {"key": key})


class ConsulApi:
    """A holder is a session and the key that it has acquired."""

    name = "Consul API"

    def write(self, address, key):
        return ask(address, "PUT", f"/v1/kv/{key}", VALUE, WRITE_TIMEOUT_S) is True

    def hold(self, address, name):
        # A session ends after twice its TTL.
        session = insist(address, "PUT", "/v1/session/create", {"TTL": f"{LIFETIME_S / 2}s"})["ID"]
        assert insist(address, "PUT", f"/v1/kv/{name}?acquire={session}")
        return session, name

    def renew(self, address, session):
        ask(address, "PUT", f"/v1/session/renew/{session}", "", RENEWAL_PERIOD_S)

    def has_session(self, address, session):
        return bool(insist(address, "GET", f"/v1/session/info/{session}"))

    def has_lock(self, address, session, key):
        return insist(address, "GET", f"/v1/kv/{key}")[0].get("Session") == session


class Clients:
    """A context manager for the clients of one API, which use `addresses` in turn."""

    def __init__(self, api, addresses, holders):
        self.api, self.addresses = api, addresses
        self.holders = [(address, *api.hold(address, f"lock-{number}")) for number, address
                        in zip(range(holders), itertools.cycle(addresses), strict=False)]
        self.acknowledged = []  # Pairs of monotonic times: the request, and its response.
        self.is_over = threading.Event()
        self.threads = [threading.Thread(target=self.keep_writing)]
        self.threads += [threading.Thread(target=self.keep_renewing, args=holder[:2])
                         for holder in self.holders]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.is_over.set()
        for thread in self.threads:
            thread.join()

    def keep_writing(self):
        """No write waits for another, so the client's timeout is no part of a gap."""
        def write(address, key):
            sent = time.monotonic()
            if self.api.write(address, key):
                self.acknowledged.append((sent, time.monotonic()))
        for number, address in enumerate(itertools.cycle(self.addresses)):
            if self.is_over.wait(WRITE_PERIOD_S):
                return
            threading.Thread(target=write, args=(address, f"load/{number}"), daemon=True).start()

    def keep_renewing(self, address, session):
        due = time.monotonic()
        while not self.is_over.wait(max(due - time.monotonic(), 0)):
            due = time.monotonic() + RENEWAL_PERIOD_S
            self.api.renew(address, session)

    def longest_gap(self, begin, end):
        """The longest time between `begin` and `end` without an acknowledged write, and whether it
        still lasted at the end."""
        times = [begin, *sorted(at for _, at in self.acknowledged if begin < at < end), end]
        gap = max(later - earlier for earlier, later in itertools.pairwise(times))
        return gap, gap == end - times[-2]

    def median_latency(self, begin, end):
        """Of the writes that were sent and acknowledged in that time; None if there is none."""
        latencies = [at - sent for sent, at in self.acknowledged if begin < sent and at < end]
        return statistics.median(latencies) if latencies else None

    def losses(self):
        """The numbers of lost locks and of lost sessions."""
        return (sum(not self.api.has_lock(*holder) for holder in self.holders),
                sum(not self.api.has_session(*holder[:2]) for holder in self.holders))
