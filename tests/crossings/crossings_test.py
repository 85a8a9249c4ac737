"""Runs every feature (workloads.py, coordination.py, *_workload*.py) in every circumstance
(circumstances.py), followed each time by the manual's recipes (recipes.py).

CONCLAVE_CROSSINGS=all runs all circumstances; CONCLAVE_CROSSINGS=restore,upgrade runs those listed.
By default a sample runs, chosen by CONCLAVE_CROSSINGS_SEED.
"""

import contextlib
import os
import random
import threading
import unittest

from circumstances import CIRCUMSTANCES, first_program, servers_restart, upgrade
from cluster import eventually
from coordination import Connections, Elections, Locks, Once, Queues, Streams
from etcd_workload import EtcdKeyspace
from mirror_workload import Mirrors
from operator_workloads import Backups, RecentMetrics, Verification
from recipes import run_recipes
from site_under_test import DEADLINE_S, Site
from workloads import History, Keys, Probes, Services, Sessions, Tokens
from zookeeper_workload import ZooKeeperTree

WORKLOADS = (Keys, Sessions, Services, Tokens, History, Locks, Elections, Once, Connections, Queues,
             Streams, EtcdKeyspace, ZooKeeperTree, Probes, Mirrors, Backups, Verification,
             RecentMetrics)
SAMPLE_SIZE = 2
STEP_PAUSE_S = 0.05


class Run:
    """All workloads on one site, controlled by a circumstance."""

    def __init__(self, site):
        self.site = site
        self.workloads = [kind(site) for kind in WORKLOADS]
        self.steps = dict.fromkeys(self.workloads, 0)
        self.failures = []

    def _repeat(self, workload, ended):
        try:
            while not ended.wait(STEP_PAUSE_S):
                workload.step()
                self.steps[workload] += 1
        except Exception as error:  # noqa: BLE001 - The test's own thread raises it.
            error.add_note(f"in the workload {type(workload).__name__}")
            self.failures.append(error)

    @contextlib.contextmanager
    def working(self):
        """Runs all workloads within the block, and stops them between steps."""
        for workload in self.workloads:
            workload.prepare()
        ended = threading.Event()
        threads = [threading.Thread(target=self._repeat, args=(one, ended), daemon=True)
                   for one in self.workloads]
        with self.site.calm():
            for thread in threads:
                thread.start()
            try:
                yield
            finally:
                ended.set()
                for thread in threads:
                    thread.join()
                if self.failures:
                    raise self.failures[0]

    def wait_for_progress(self):
        """Waits until every workload has completed a full new step."""
        goal = {one: count + 2 for one, count in self.steps.items()}

        def behind():
            return [type(one).__name__ for one in goal if self.steps[one] < goal[one]]
        try:
            eventually(lambda: self.failures or not behind(), "a workload makes no progress",
                       self.site.cluster, 2 * DEADLINE_S)
        except AssertionError as error:
            error.add_note(f"without progress: {behind()}")
            raise

    def work(self):
        with self.working():
            self.wait_for_progress()

    def give_narrow_token(self):
        token = self.site.new_token("\n".join(one.rules for one in self.workloads))
        self.site.client_token = token["SecretID"]
        return token

    def secure(self):
        self.site.secure()
        return self.give_narrow_token()

    def back_up(self):
        path = self.site.scratch / "backup.snap"
        self.site.operate("snapshot", "save", str(path))
        return path, self.site.client_token, [one.state for one in self.workloads]

    def restore(self, backup):
        path, client_token, states = backup
        self.site.operate("snapshot", "restore", str(path))
        self.site.client_token = client_token or self.site.client_token
        for workload, state in zip(self.workloads, states, strict=True):
            workload.state = state

    def ship_everything(self):
        """Returns the destination of the scheduled backups, once it has every write."""
        backups = next(one for one in self.workloads if isinstance(one, Backups))
        backups.wait_for_shipment()
        return backups.destination


def chosen():
    wanted = os.environ.get("CONCLAVE_CROSSINGS", "")
    if wanted == "all":
        return CIRCUMSTANCES
    if wanted:
        by_name = {one.__name__: one for one in CIRCUMSTANCES}
        return [by_name[name] for name in wanted.split(",")]
    chance = random.Random(int(os.environ.get("CONCLAVE_CROSSINGS_SEED", "1")))
    others = [one for one in CIRCUMSTANCES if one not in (servers_restart, upgrade)]
    return [servers_restart, *chance.sample(others, SAMPLE_SIZE)]


class Crossings(unittest.TestCase):
    def cross(self, circumstance):
        site = Site(first_program(circumstance))
        self.addCleanup(site.close)
        site.build()
        run = Run(site)
        for workload in run.workloads:
            self.addCleanup(workload.close)
        circumstance(run)
        for workload in run.workloads:
            workload.finish()
            workload.close()
        run_recipes(site)


for each in chosen():
    setattr(Crossings, f"test_{each.__name__}", lambda self, one=each: self.cross(one))

if __name__ == "__main__":
    unittest.main()
