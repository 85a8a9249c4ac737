"""Runs one workload for each feature, through the site's entrance and with a narrow token."""

import collections
import threading
import time
import traceback

from checkers.checker import RECOVERY_S
from checkers.excuses import harmed, lost_majority
from features.consul import History, Keys, Maintenance, Probes, Services, Sessions, Tokens
from features.coordination import (Connections, Elections, KilledWrappers, Locks, Once, Queues,
                                   Streams)
from features.etcd import EtcdKeyspace
from features.operations import Mirrors, OperatorReports
from features.workload import DEADLINE_S, Client
from features.zookeeper import ZooKeeperTree
from testbed.host import Endpoint
from violations import Violated, require

WORKLOADS = {
    "keys": Keys, "sessions": Sessions, "services": Services, "tokens": Tokens, "history": History,
    "lock-command": Locks, "elect-command": Elections, "once-command": Once,
    "connection-locks": Connections, "queues": Queues, "streams": Streams,
    "etcd-client": EtcdKeyspace, "zookeeper-client": ZooKeeperTree, "probes": Probes,
    "mirrors": Mirrors, "reports": OperatorReports, "maintenance": Maintenance,
    "killed-wrapper": KilledWrappers,
}
CLIENT_RULES = "\n".join(kind.rules for kind in WORKLOADS.values())
PAUSE_S = 0.3


class Features:
    def __init__(self, run):
        self.run, self.site = run, run.site
        self.client = Client(run.site)
        self.workloads = {}  # A workload that fails is removed, and replaced at the next start.
        self.steps = collections.Counter()
        self.threads = {}
        self.has_excused_a_loss = False

    def attempt(self, name, action):
        try:
            action()
        except Exception as error:  # noqa: BLE001 - An unexpected response is a violation too.
            workload = self.workloads.pop(name)
            if isinstance(error, Violated):
                self.run.report(error.guarantee, name, str(error))
            else:
                self.run.report(workload.guarantee, name, traceback.format_exc(limit=-2))
            workload.close()

    def excuse(self, began: float, entrances: list[Endpoint], loss: object) -> None:
        """Fails unless a fault explains why a client of these entrances has lost what it had,
        or asked for, at the time `began`."""
        if began < self.started_at:
            return  # While the workloads rest, waits run out, and states and tokens are replaced.
        step, since = self.run.step, began - RECOVERY_S * self.site.patience
        if "features" not in step.defers:
            since = max(since, self.started_at)
        require(any(harmed(self.site.hosts_behind(one), since) for one in entrances)
                or lost_majority(self.run.cluster.servers, since, step.is_graceful), "isolation",
                f"the majority and {[one.node for one in entrances]} are healthy, but {loss}")
        self.has_excused_a_loss = True

    def repeat(self, name):
        workload = self.workloads[name]
        workload.prepare()
        while True:
            workload.step()
            self.steps[name] += 1
            if self.stopping.wait(PAUSE_S * self.site.patience):
                return

    def fill(self):
        """Creates the workloads that are missing, and returns all."""
        self.workloads = {name: self.workloads.get(name) or kind(self)
                          for name, kind in WORKLOADS.items()}
        return dict(self.workloads)

    def start(self):
        self.stopping, self.started_at = threading.Event(), time.monotonic()
        self.has_excused_a_loss = False
        for name in self.fill():
            self.threads[name] = self.run.spawn(name, self.attempt, name,
                                                lambda name=name: self.repeat(name))
        self.await_progress(steps=1)

    def await_progress(self, steps=2):
        """Waits until every running workload has completed a whole new step."""
        before = self.steps.copy()

        def behind():
            return [name for name, thread in self.threads.items()
                    if thread.is_alive() and self.steps[name] < before[name] + steps]
        self.run.cluster.wait(lambda: not behind(), lambda: f"no progress in {behind()}",
                              seconds=DEADLINE_S + 20)

    def stop(self):
        """Stops the workloads between two of their steps."""
        self.await_progress()
        self.stopping.set()
        for thread in self.threads.values():
            thread.join()

    def finish(self):
        for name, workload in list(self.workloads.items()):
            self.attempt(name, lambda one=workload: (one.finish(), one.close()))

    def save(self):
        return {name: (one, one.state) for name, one in self.workloads.items()}

    def roll_back(self, saved):
        """Follows a restore. A workload that `saved` does not have starts again under new names."""
        for name, workload in list(self.workloads.items()):
            then, workload.state = saved.get(name, (None, None))
            if then is not workload:
                self.workloads.pop(name).close()
