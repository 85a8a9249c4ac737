"""The workloads that record what their clients saw, errors included, and check it after the step.
Every step uses its own keys, so that histories stay small."""

import collections
import itertools
import threading
import time

from histories.fair_locks import FairLocks
from histories.lists import Accounts, Lists
from histories.locks import Locks
from histories.protocol_registers import ProtocolRegisters
from histories.registers import Registers
from histories.replicas import Replicas
from histories.services import Services
from histories.stock_clients import StockClients
from histories.tasks import Tasks
from histories.trees import Trees
from histories.watches import Watches

# Each workload, with the guarantee that its violations concern unless they name another.
WORKLOADS = {
    "registers": (Registers, "durability"),
    "protocol-registers": (ProtocolRegisters, "durability"),
    "stock-clients": (StockClients, "durability"),
    "trees": (Trees, "durability"),
    "lists": (Lists, "durability"),
    "accounts": (Accounts, "durability"),
    "fenced-sessions": (Locks, "exclusion"),
    "fenced-locks": (FairLocks, "exclusion"),
    "tasks": (Tasks, "durability"),
    "watches": (Watches, "readiness"),
    "registrations": (Services, "discovery"),
    "replicas": (Replicas, "durability"),
}
WARM_UP_S = 1

Failure = collections.namedtuple("Failure", "node end text")


class Histories:
    def __init__(self, run):
        self.run = run
        self.workloads = {}
        self.era = 0  # A recovery of the quorum gives all keys new indexes, and begins a new era.

    def start(self):
        self.stopping = threading.Event()  # Once set, clients start no new work.
        self.ending = threading.Event()  # Once set, watchers stop too.
        self.threads, self.failed_writes = [], []
        self.workloads = {name: kind(Context(self, name, guarantee))
                          for name, (kind, guarantee) in WORKLOADS.items()}
        for workload in self.workloads.values():
            workload.start()
        time.sleep(WARM_UP_S)

    def stop(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join()

    def check(self):
        counts = {}
        for thread in [self.run.spawn(name, workload.check, counts)
                       for name, workload in self.workloads.items()]:
            thread.join()
        self.ending.set()
        self.run.observations.update(counts)


class Context:
    """What one workload uses of its run."""

    def __init__(self, histories, name, guarantee):
        self.histories, self.name, self.guarantee = histories, name, guarantee
        run = histories.run
        self.site, self.cluster, self.step = run.site, run.cluster, run.step
        self.phase, self.seed, self.random = run.step.name, run.plan.seed, run.random
        self.checker, self.out = run.options.checker, run.options.out
        self.stopping, self.ending = histories.stopping, histories.ending
        self.lock = threading.Lock()
        self.next_value = itertools.count(1).__next__

    def ask(self, host, method, path, body=None, *, write=False, timeout=4.0, headers=None,
            is_expected=lambda reply: False):
        reply = host.ask(method, path, body, timeout, headers)
        if write and reply.status not in (200, 404, 409) and not is_expected(reply):
            self.histories.failed_writes.append(Failure(host.node, reply.end, reply.text()))
        return reply

    def any_server(self, rnd):
        return rnd.choice(list(self.cluster.servers))

    def violation(self, text, guarantee=None):
        self.histories.run.report(guarantee or self.guarantee, self.name, text)

    def pause(self, rnd, seconds):
        self.stopping.wait(rnd.uniform(0.5, 1.5) * seconds * self.cluster.patience)

    def spawn(self, function, *arguments, into=None):
        """stop() waits for the thread, unless `into` is another list to keep it in."""
        thread = self.histories.run.spawn(self.name, function, *arguments)
        (self.histories.threads if into is None else into).append(thread)
