"""Carries out one plan. Each step starts the clients, injects its events, waits for the cluster to
recover, and then runs every check."""

import collections
import random
import threading
import time
import traceback
from collections.abc import Callable

from checkers.access import Access
from checkers.automation import Automation
from checkers.availability import Availability
from checkers.convergence import Convergence
from checkers.diagnosis import Diagnosis
from checkers.discovery import Discovery
from checkers.durability import Durability
from checkers.exclusion import Exclusion
from checkers.isolation import Isolation
from checkers.monotonicity import Monotonicity
from checkers.readiness import Readiness
from checkers.recoverability import Recoverability
from clients.heartbeats import Heartbeats
from events.restores import back_up
from features.driver import CLIENT_RULES, Features
from features.recipes import run_recipes
from histories.driver import Histories
from step import Step
from testbed.site import Site
from violations import HARNESS, Violation

SLOW_S = 3


class Run:
    def __init__(self, plan, options):
        self.plan, self.options = plan, options
        self.site = Site(plan, options, CLIENT_RULES)
        self.step = Step(self, -1, ())
        self.violations = {}  # The first violation of each step, guarantee and subject.
        self.observations = collections.Counter()
        self.occurrences = collections.Counter()
        self.backups = []  # One backup from before each step, if the plan restores any.
        self.is_broken = False  # True once the site is in a state from which no step can begin.
        self.progressed_at = time.monotonic()

        self.heartbeats = Heartbeats(self)
        self.features, self.histories = Features(self), Histories(self)
        self.availability, self.durability = Availability(self), Durability(self)
        self.monotonicity, self.discovery = Monotonicity(self), Discovery(self)
        self.access, self.recoverability = Access(self), Recoverability(self)
        self.exclusion = Exclusion(self)
        self.diagnosis, self.convergence = Diagnosis(self), Convergence(self)
        self.checkers = (self.availability, self.durability, Readiness(self), self.access,
                         self.discovery, Isolation(self), self.exclusion, self.monotonicity,
                         self.convergence, self.recoverability, self.diagnosis, Automation(self))

    @property
    def cluster(self):
        return self.site.cluster

    def random(self, name):
        return random.Random(f"{self.plan.seed}/{self.step.index}/{name}")

    def report(self, guarantee, subject, text):
        violation = Violation(guarantee, subject, text, self.step.index)
        if self.violations.setdefault((violation.step, guarantee, subject), violation) is violation:
            self.site.note(f"VIOLATION of {guarantee} ({subject}): {text}")

    def guarded(self, subject, function, *arguments):
        """Calls the function. If it fails, that is reported, and the run ends after this step."""
        try:
            function(*arguments)
        except Exception as error:  # noqa: BLE001 - Every failure becomes a report.
            guarantee = getattr(error, "guarantee", HARNESS)
            self.report(guarantee, subject,
                        traceback.format_exc() if guarantee == HARNESS else str(error))
            self.is_broken = True

    def spawn(self, subject, function, *arguments):
        thread = threading.Thread(target=self.guarded, args=(subject, function, *arguments),
                                  daemon=True)
        thread.start()
        return thread

    def at_once(self, subject: str, *functions: Callable[[], None]) -> None:
        """Calls the functions side by side, since they mostly wait. The log names slow ones."""
        def timed(function: Callable[[], None]) -> None:
            began = time.monotonic()
            function()
            if (seconds := time.monotonic() - began) > SLOW_S:
                self.site.note(f"{function.__qualname__} took {seconds:.0f} s")
        for thread in [self.spawn(subject, timed, function) for function in functions]:
            thread.join()

    def note_progress(self, text):
        self.progressed_at = time.monotonic()
        self.site.note(f"== {self.step.name}: {text}")

    def carry_out(self):
        self.guarded("setup", lambda: self.site.adopt(self.site.new_cluster()))
        steps = list(enumerate(self.plan.steps))
        if Step(self, *steps[0]).replaces:
            steps.insert(0, (-1, ()))  # A step without events gives the first backup its data.
        for index, names in steps:
            step = Step(self, index, names)
            if self.is_broken or self.restores_from_bad_backups(step):
                return
            self.step = step
            self.guarded("recovery", self.take_step)
            self.is_broken |= not self.availability.check_processes()
        if not self.is_broken:
            self.note_progress("final checks")
            self.features.finish()
            for checker in self.checkers:
                checker.require_evidence()
            if "recipes" in self.plan.traits:
                self.guarded("recipes", run_recipes, self.site)
            self.note_progress("stopping")
            for thread in [self.spawn("process", host.stop) for host in self.site.hosts
                           if host.should_run]:
                thread.join()
            self.availability.check_processes()  # A sanitizer may report a faulty shutdown.

    def restores_from_bad_backups(self, step):
        """Such a step would only report a known violation again, in every workload."""
        return (any(event.replaces and "backups" in event.needs for event in step.events)
                and any(one.guarantee == "recoverability" for one in self.violations.values()))

    def take_step(self):
        step, workloads = self.step, {"features": self.features, "histories": self.histories}
        if "quiet" in self.plan.traits:
            workloads = {}
        self.note_progress("starting clients")
        self.heartbeats.start()
        self.availability.start()  # The other checkers need a first heartbeat.
        self.at_once("recovery",
                     *(one.start for one in self.checkers if one is not self.availability),
                     *(workloads[name].start for name in workloads.keys() - step.defers))
        if self.is_broken:
            return

        self.inject()
        self.note_progress("recovering")
        if self.is_broken or not self.availability.check_processes():
            return
        if not self.convergence.await_nodes():
            self.is_broken = True
            return
        self.cluster.settle()
        step.is_injecting = self.site.has_two_events = False
        for name in step.defers & workloads.keys():
            workloads[name].start()

        self.note_progress("checking")
        self.at_once("stalled", self.check_workloads, *(one.check for one in self.checkers))
        step.end()
        self.note_progress("clients have stopped")
        for checker in self.checkers:
            checker.finish()
        if any(event.replaces for event in self.plan.events()):
            self.backups.append(back_up(self))

    def check_workloads(self) -> None:
        if "quiet" in self.plan.traits:
            return
        self.features.stop()
        self.histories.stop()
        self.histories.check()

    def inject(self):
        """An event's choices depend on how often it has occurred, and not on its position, so that
        they stay the same when a plan is shrunk."""
        self.site.has_two_events = len(self.step.events) > 1
        threads = []
        for event in self.step.events:
            self.note_progress(event.name)
            self.occurrences[event.name] += 1
            rnd = random.Random(f"{self.plan.seed}/{event.name}/{self.occurrences[event.name]}")
            threads.append(self.spawn("procedure", event.inject, self, rnd))
            time.sleep(rnd.uniform(0, 1))
        for thread in threads:
            thread.join()
