"""Workload for a fair lock, held with a TTL or for the life of a connection. Guarded writes carry
the lock name and fencing token, and the servers must refuse former holders."""

import contextlib
import time

from histories.order import check_holders, check_rising
from histories.registers import decoded
from http_client import Connection, as_os_error
from waiting import NotInTime, eventually

TTL_NS = 3e9


class FairLocks:
    def __init__(self, run):
        self.run = run
        self.lock = f"{run.phase}/fair"
        self.guarded = f"{run.phase}/fenced"
        # Each entry has (call, end, fence).
        self.acquired, self.writes, self.reads = [], [], []
        self.indexes = {}   # Maps the guarded key's ModifyIndex to a fence.
        self.believed = []  # (time, fence) of writes made by a holder within its TTL.

    def start(self):
        for number in range(4):
            self.run.spawn(self.contend, number)

    def contend(self, number):
        run, rnd = self.run, self.run.random(f"fair{number}")
        while not run.stopping.is_set():
            if rnd.random() < 0.3:
                self.hold_by_connection(rnd)
            else:
                self.hold_for_a_time(rnd)
            run.pause(rnd, 0.1)

    def hold_for_a_time(self, rnd):
        run = self.run
        reply = run.ask(run.any_server(rnd), "PUT", f"/v1/lock/{self.lock}?wait=2s&ttl=3s",
                        write=True)
        if reply.status != 200:
            return
        fence = reply.json()
        self.acquired.append((reply.call, reply.end, fence))
        # After this request the client knows when its TTL started.
        reply = run.ask(run.any_server(rnd), "PUT", f"/v1/lock/{self.lock}/renew?fence={fence}",
                        write=True)
        renewed = reply.call if reply.status == 200 else 0
        for _ in range(rnd.randint(1, 5)):
            if time.monotonic_ns() - renewed < 0.9 * TTL_NS:
                with run.lock:
                    self.believed.append((time.monotonic_ns(), fence))
            if run.stopping.is_set() or not self.use(rnd, fence):
                break
            run.pause(rnd, 0.1)
        # Otherwise the client lets the TTL expire and then writes again.
        if rnd.random() < 0.8:
            run.ask(run.any_server(rnd), "DELETE", f"/v1/lock/{self.lock}?fence={fence}",
                    write=True)
        else:
            run.stopping.wait(1.2 * TTL_NS / 1e9)
            self.use(rnd, fence)

    def hold_by_connection(self, rnd):
        run, host = self.run, self.run.any_server(rnd)
        connection = Connection(host.address, token=run.cluster.token,
                                timeout=4 * run.cluster.patience)
        with connection, contextlib.suppress(OSError, ValueError), as_os_error():
            call = time.monotonic_ns()
            connection.send("PUT", f"/v1/lock/{self.lock}?wait=2s")
            response = connection.stream()
            if response.status != 200:
                return
            fence = int(response.readline())
            self.acquired.append((call, time.monotonic_ns(), fence))
            for _ in range(rnd.randint(1, 5)):
                if run.stopping.is_set() or not self.use(rnd, fence):
                    return
                run.pause(rnd, 0.1)

    def use(self, rnd, fence):
        """Writes and reads the guarded key. Returns False if the lock was lost."""
        run = self.run
        reply = run.ask(run.any_server(rnd), "PUT",
                        f"/v1/kv/{self.guarded}?lock={self.lock}&fence={fence}", str(fence),
                        write=True)
        if reply.status == 409:
            return False
        if reply.is_true():
            self.writes.append((reply.call, reply.end, fence))
        self.look(run.ask(run.any_server(rnd), "GET", f"/v1/kv/{self.guarded}"))
        return True

    def look(self, reply):
        if reply.status == 200:
            row = reply.json()[0]
            fence = int(decoded(row["Value"]))
            self.reads.append((reply.call, reply.end, fence))
            self.indexes[row["ModifyIndex"]] = fence

    def check(self, facts):
        facts["fair_locks"] = len(self.acquired)
        server = self.run.cluster.servers[0]
        self.look(server.ask("GET", f"/v1/kv/{self.guarded}?consistent", timeout=10))
        self.check_free(server)
        self.check_fences()

    def check_free(self, server):
        """Checks that no holder or waiter has leaked."""
        reply = None

        def is_free():
            nonlocal reply
            reply = server.ask("GET", f"/v1/lock/{self.lock}?consistent", timeout=10)
            return reply.status == 200 and not (reply.json()["Holders"] or reply.json()["Waiting"])
        try:
            eventually(is_free, deadline_s=20 * self.run.cluster.patience, pause_s=0.2)
        except NotInTime:
            self.run.violation("a lock that nobody wants any more is not free: "
                               f"{reply.text()[:500]}", "availability")

    def check_fences(self):
        fences = [fence for _, _, fence in self.acquired]
        if len(set(fences)) != len(fences):
            self.run.violation("a lock with a queue: a fence was given out twice", "monotonicity")
        check_rising(self.run, "the fence of a lock with a queue", self.acquired, "monotonicity")
        check_rising(self.run, "what a lock with a queue guards", self.writes + self.reads)
        check_holders(self.run, "lock with a queue", self.believed)
        in_order = [fence for _, fence in sorted(self.indexes.items())]
        if in_order != sorted(in_order):
            self.run.violation(f"a write of a former holder was accepted: {self.indexes}")
