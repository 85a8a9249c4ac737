"""The clients of one phase. Each part runs one kind of client, records its observations, and checks
its invariants. Every phase uses its own keys, so that histories stay small."""

import collections
import itertools
import random
import threading
import time
import traceback

from fair_locks import FairLocks
from lists import Accounts, Lists
from locks import Locks
from registers import Registers
from services import Services
from tasks import Tasks
from watches import Watches

Failure = collections.namedtuple("Failure", "node end text")
KINDS = (Registers, Lists, Accounts, Locks, FairLocks, Tasks, Watches, Services)


class Workload:
    def __init__(self, cluster, phase, seed, checker, out, rate=1.0):
        self.cluster, self.phase, self.seed = cluster, phase, seed
        self.checker, self.out, self.rate = checker, out, rate
        self.stopping = threading.Event()  # Once set, clients start no new work.
        self.ending = threading.Event()    # Once set, read-only observers stop too.
        self.threads, self.lock, self.counter = [], threading.Lock(), 0
        self.written = []                  # Completion times of successful writes, in ns.
        self.tally, self.errors = collections.Counter(), collections.Counter()
        self.failures = []                 # Writes that got an error.
        self.violations = []
        self.lost = 0                      # Number of acknowledged writes known to be lost.
        self.stopped = 0                   # Stop time, in ns.
        self.era = 0                       # Quorum recovery gives all keys new indexes.
        self.parts = [kind(self) for kind in KINDS]

    def ask(self, host, method, path, body=None, *, write=False, timeout=4.0, headers=None):
        """Sends and counts a request. All requests go through this method."""
        reply = host.ask(method, path, body, timeout, headers)
        self.tally["requests"] += 1
        if reply.status in (200, 404, 409):
            if write and reply.status == 200:
                self.written.append(reply.end)
            return reply
        self.tally["unknown" if reply.is_unknown() else "failed"] += 1
        text = f"{reply.status or ('' if reply.sent else 'not connected:')} {reply.text()[:110]}"
        self.errors[("write " if write else "read ") + text] += 1
        if write:
            self.failures.append(Failure(host.node, reply.end, text))
        return reply

    def part(self, kind):
        return next(part for part in self.parts if isinstance(part, kind))

    def any_server(self, rnd):
        return rnd.choice(self.cluster.servers)

    def random(self, name):
        return random.Random(f"{self.seed}/{self.phase}/{name}")

    def next_value(self):
        """Returns a value that is unique within this phase."""
        with self.lock:
            self.counter += 1
            return self.counter

    def violation(self, text):
        with self.lock:
            self.violations.append(text)

    def pause(self, rnd, seconds):
        self.stopping.wait(rnd.uniform(0.5, 1.5) * seconds / self.rate)

    def spawn(self, function, *arguments, into=None):
        def guarded():
            try:
                function(*arguments)
            except Exception:  # noqa: BLE001  An unexpected shape is a finding too.
                self.violation("a client of the test: " + traceback.format_exc())
        thread = threading.Thread(target=guarded, daemon=True)
        (self.threads if into is None else into).append(thread)
        thread.start()

    def start(self):
        for part in self.parts:
            part.start()
        self.spawn(self.pulse)

    def pulse(self):
        """Starts ten writes per second regardless of earlier outcomes, so that the longest gap
        measures the servers and not stuck clients."""
        number, threads = 0, []
        while not self.stopping.wait(0.1):
            number += 1
            host = self.cluster.servers[number % len(self.cluster.servers)]
            self.spawn(self.write_once, host, into=threads)
        for thread in threads:
            thread.join(10)

    def write_once(self, host):
        self.ask(host, "PUT", f"/v1/kv/{self.phase}/pulse", "x", write=True, timeout=8)

    def silences(self, since_ns):
        """Returns the gaps between successful writes, including the final gap, in ns."""
        ends = sorted(end for end in self.written if end >= since_ns)
        return itertools.pairwise([since_ns, *ends, self.stopped])

    def longest_silence(self, since_ns):
        """Returns the longest gap between successful writes, in seconds."""
        return max(end - begin for begin, end in self.silences(since_ns)) / 1e9

    def slowest_recovery(self, since_ns, causes):
        """Returns the longest time in seconds from a fault to the next successful write."""
        return max(end - max((cause for cause in causes if begin < cause < end), default=begin)
                   for begin, end in self.silences(since_ns)) / 1e9

    def stop(self):
        self.stopped = time.monotonic_ns()
        self.stopping.set()
        for thread in self.threads:
            thread.join(40)

    def check(self):
        """Checks the invariants after recovery. Returns statistics for the report."""
        facts = {}
        self.compare_servers(facts)
        for part in self.parts:
            part.check(facts)
        self.ending.set()
        return facts

    def compare_servers(self, facts):
        began = time.monotonic()
        while True:
            replies = {server.node: server.ask("GET", "/v1/kv/?recurse&stale", timeout=10)
                       for server in self.cluster.servers}
            bodies = {reply.body for reply in replies.values() if reply.status == 200}
            equal = len(bodies) == 1 and all(r.status == 200 for r in replies.values())
            if equal or time.monotonic() - began > 15 * self.cluster.patience:
                break
            time.sleep(0.2)
        facts["equal_after"] = round(time.monotonic() - began, 2)
        if not equal:
            told = ", ".join(f"{node}: {r.status}, {len(r.body)} bytes"
                             for node, r in replies.items())
            self.violation(f"the servers differ after 15 s of calm: {told}")
            for node, reply in replies.items():
                (self.out / f"kv-{node}.json").write_bytes(reply.body)

