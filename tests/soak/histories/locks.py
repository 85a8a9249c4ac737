"""Workload for two session locks: one key is released and the other deleted when the session ends.
Guarded writes carry fencing tokens."""

import collections
import time

from histories.order import check_holders, check_rising
from histories.registers import decoded, encoded

KINDS = ("release", "delete")
TTL_NS = 10e9


class Session(collections.namedtuple("Session", "id host incarnation created")):
    def may_have_left(self):
        """A session ends with its node, before its TTL, if that leaves or is marked as failed.
        Only the fence protects the lock then."""
        return self.host.left_in >= self.incarnation or self.host.may_have_failed(self.created)

    def explains(self, reply):
        return "invalid session" in reply.text() and self.may_have_left()


class Locks:
    def __init__(self, run):
        self.run = run
        # Each entry has (kind, call, end, fence).
        self.acquired, self.writes, self.reads = [], [], []
        self.believed = []  # (kind, time, fence) of writes made by a holder within its lease.

    def key(self, kind):
        return f"{self.run.phase}/lock-{kind}"

    def guarded(self, kind):
        return f"{self.run.phase}/guarded-{kind}"

    def start(self):
        for kind in KINDS:
            for number in range(2):
                self.run.spawn(self.contend, kind, number)

    def contend(self, kind, number):
        run, rnd = self.run, self.run.random(f"lock-{kind}{number}")
        options = {"TTL": "10s", "Behavior": kind, "LockDelay": "200ms"}
        while not run.stopping.is_set():
            host = run.any_server(rnd)
            incarnation = host.incarnation
            reply = run.ask(host, "PUT", "/v1/session/create", options, write=True)
            if reply.status != 200:
                run.pause(rnd, 0.3)
                continue
            renewed = reply.call
            session = Session(reply.json()["ID"], host, incarnation, renewed / 1e9)
            while not run.stopping.is_set() and time.monotonic_ns() - renewed < 0.8 * TTL_NS:
                reply = run.ask(run.any_server(rnd), "PUT",
                                f"/v1/kv/{self.key(kind)}?acquire={session.id}", kind, write=True,
                                is_expected=session.explains)
                if reply.is_true():
                    fence = int(reply.headers["X-Conclave-Fence"])
                    self.acquired.append((kind, reply.call, reply.end, fence))
                    self.hold(rnd, kind, session, fence, renewed)
                    break
                run.pause(rnd, 0.25)
            if rnd.random() < 0.9:
                run.ask(run.any_server(rnd), "PUT", f"/v1/session/destroy/{session.id}", write=True)

    def hold(self, rnd, kind, session, fence, renewed):
        """Holds the lock for a second, and occasionally across a renewal."""
        run = self.run
        until = time.monotonic_ns() + rnd.uniform(0.2, 1.5) * 1e9
        if rnd.random() < 0.1:
            until += 1.2 * TTL_NS
        while time.monotonic_ns() < until and not run.stopping.is_set():
            if time.monotonic_ns() - renewed > 0.3 * TTL_NS:
                reply = run.ask(run.any_server(rnd), "PUT", f"/v1/session/renew/{session.id}",
                                timeout=2)
                if reply.status == 404:
                    return
                if reply.status == 200:
                    renewed = reply.call
            if not self.use(rnd, kind, session, fence, renewed):
                return
            run.pause(rnd, 0.2)
        if rnd.random() < 0.7:
            run.ask(run.any_server(rnd), "PUT", f"/v1/kv/{self.key(kind)}?release={session.id}",
                    write=True)

    def use(self, rnd, kind, session, fence, renewed):
        """Writes and reads the guarded key. Returns False if the lock was lost."""
        run, now = self.run, time.monotonic_ns()
        if now - renewed < TTL_NS and not session.may_have_left():
            with run.lock:
                self.believed.append((kind, now, fence))
        reply = run.ask(run.any_server(rnd), "PUT", "/v1/txn", [
            {"KV": {"Verb": "check-session", "Key": self.key(kind), "Session": session.id}},
            {"KV": {"Verb": "set", "Key": self.guarded(kind), "Value": encoded(fence)}},
        ], write=True)
        if reply.status == 409:
            return False
        if reply.status == 200:
            self.writes.append((kind, reply.call, reply.end, fence))
        self.look(kind, run.ask(run.any_server(rnd), "GET", f"/v1/kv/{self.guarded(kind)}"))
        return True

    def look(self, kind, reply):
        if reply.status == 200:
            fence = int(decoded(reply.json()[0]["Value"]))
            self.reads.append((kind, reply.call, reply.end, fence))

    def check(self, facts):
        facts["locks"] = len(self.acquired)
        for kind in KINDS:
            self.look(kind, self.run.cluster.servers[0].ask(
                "GET", f"/v1/kv/{self.guarded(kind)}?consistent", timeout=10))
        self.check_fences()

    def check_fences(self):
        def of(kind, entries):
            return [entry[1:] for entry in entries if entry[0] == kind]
        for kind in KINDS:
            acquired = of(kind, self.acquired)
            if len({fence for _, _, fence in acquired}) != len(acquired):
                self.run.violation(f"lock {kind}: a fence was given out twice", "monotonicity")
            check_rising(self.run, f"the fence of lock {kind}", acquired, "monotonicity")
            check_rising(self.run, f"what lock {kind} guards",
                         of(kind, self.writes) + of(kind, self.reads))
            check_holders(self.run, f"lock {kind}", of(kind, self.believed))
