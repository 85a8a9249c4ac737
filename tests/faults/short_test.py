"""Runs a few fault phases with a fixed seed, and verifies that the checks can fail. scripts/faults
runs the full suite.

Oracle: porcupine for single keys; client observations for sums, fences, lists and indexes.
"""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

from checker_build import CannotBuild, build_checker
from hosts import enter_own_network

SKIPPED = 77
FAULTS = ("stop-leader", "leader-alone", "answers-lost")


def operation(kind, start, end, value=0, expected=0, answer=True, unknown=False, client=0):
    return {"o": kind, "s": start, "t": end, "v": value, "e": expected, "r": answer, "u": unknown,
            "c": client, "w": "test"}


HISTORIES = {
    "fine": ("Ok", [operation("put", 0, 1, 1), operation("get", 2, 3, 1),
                    operation("put", 4, 9, 2), operation("get", 5, 6, 2, client=1),
                    operation("get", 7, 8, 2, client=1)]),
    "stale read": ("Illegal", [operation("put", 0, 1, 1), operation("put", 2, 3, 2),
                               operation("get", 4, 5, 1, client=1)]),
    "lost write": ("Illegal", [operation("put", 0, 1, 1), operation("put", 2, 3, 2),
                               operation("get", 4, 5, 2), operation("get", 6, 7, 1)]),
    "lost key": ("Illegal", [operation("put", 0, 1, 1), operation("get", 2, 3, 0)]),
    "reads go back": ("Illegal", [operation("put", 0, 1, 1), operation("put", 2, 20, 2),
                                  operation("get", 4, 5, 2), operation("get", 6, 7, 1)]),
    "two winners": ("Illegal", [operation("put", 0, 1, 1), operation("cas", 2, 6, 2, 1),
                                operation("cas", 3, 7, 3, 1, client=1)]),
    "unknown, seen late": ("Ok", [operation("put", 0, 1, 1),
                                  operation("put", 2, 3, 2, unknown=True),
                                  operation("get", 4, 5, 1), operation("get", 6, 7, 2)]),
    "unknown, made twice": ("Illegal", [operation("put", 0, 1, 1),
                                        operation("put", 2, 3, 2, unknown=True),
                                        operation("get", 4, 5, 2), operation("put", 6, 7, 3),
                                        operation("get", 8, 9, 2)]),
    "unknown explains a refusal": ("Ok", [operation("put", 0, 1, 1),
                                          operation("put", 2, 3, 2, unknown=True),
                                          operation("cas", 4, 5, 3, 1, answer=False)]),
    "deletion undone": ("Illegal", [operation("put", 0, 1, 1), operation("del", 2, 3),
                                    operation("get", 4, 5, 1)]),
}


class NoMachines:
    servers, agents, patience = [], [], 1


def found(part, check, **records):
    """Returns whether a workload's check reports a violation for synthetic records."""
    from workload import Workload
    run = Workload(NoMachines, "p", 0, None, None)
    one = run.part(part)
    for name, value in records.items():
        setattr(one, name, value)
    check(one)
    return bool(run.violations)


class ChecksCanFail(unittest.TestCase):
    def test_histories(self):
        with tempfile.NamedTemporaryFile("w", suffix=".jsonl") as file:
            for name, (_, operations) in HISTORIES.items():
                file.writelines(json.dumps({**one, "k": name}) + "\n" for one in operations)
            file.flush()
            done = subprocess.run([CHECKER, file.name], capture_output=True, text=True,
                                  check=False)
        verdicts = {result["key"]: result["verdict"]
                    for result in map(json.loads, done.stdout.splitlines())}
        self.assertEqual(verdicts, {name: wanted for name, (wanted, _) in HISTORIES.items()})

    def test_watches_and_fences(self):
        from locks import Locks
        from watches import Watches

        def watch(*indexes):
            seen = {("s", ""): [(index, 0, 1) for index in indexes]}
            return found(Watches, Watches.check_indexes, seen=seen)

        def acquired(*fences):
            entries = [("release", 10 * n, 10 * n + 5, fence) for n, fence in enumerate(fences)]
            return found(Locks, Locks.check_fences, acquired=entries)

        def believed(*entries):
            return found(Locks, Locks.check_fences,
                         believed=[("release", *entry) for entry in entries])
        self.assertFalse(watch(5, 6, 9) or acquired(3, 4, 9) or believed((1, 3), (2, 3), (3, 4)))
        self.assertTrue(watch(5, 9, 6))
        self.assertTrue(acquired(3, 9, 4))
        self.assertTrue(acquired(3, 9, 9))
        self.assertTrue(believed((1, 3), (2, 4), (3, 3)))

    def test_fair_locks(self):
        from fair_locks import FairLocks

        def fences(**records):
            return found(FairLocks, FairLocks.check_fences, **records)
        self.assertFalse(fences(acquired=[(0, 5, 3), (1, 4, 2)], indexes={7: 2, 9: 3},
                                believed=[(1, 2), (2, 3)]))
        self.assertTrue(fences(acquired=[(0, 1, 3), (2, 4, 2)]))
        self.assertTrue(fences(acquired=[(0, 1, 3), (2, 4, 3)]))
        self.assertTrue(fences(writes=[(0, 1, 3)], reads=[(2, 4, 2)]))
        self.assertTrue(fences(indexes={7: 3, 9: 2}))
        self.assertTrue(fences(believed=[(1, 3), (2, 2)]))

    def test_tasks(self):
        from tasks import Attempt, Tasks

        def attempt(task, number, call=0, text=None):
            return Attempt(task, number, call * 1e9, (call + 1) * 1e9, 2e9, text or f"task {task}")

        def tasks(*attempts, done, order=""):
            put = {task: (f"task {task}", order) for task in (1, 2)}
            return found(Tasks, Tasks.check_tasks, put=put, attempts=list(attempts),
                         done={task: [at * 1e9] for task, at in done.items()})
        one, two = attempt(1, 3), attempt(2, 4)
        self.assertFalse(tasks(one, two, done={1: 5, 2: 5}, order="o"))
        self.assertFalse(tasks(one, attempt(1, 5, 4), two, done={1: 6, 2: 6}))
        self.assertTrue(tasks(one, two, done={1: 5}))                          # A task was lost.
        # A task was done twice.
        self.assertTrue(tasks(one, two, attempt(7, 5, 0, "task 1"), done={1: 5, 2: 5}))
        # A finished task was delivered again.
        self.assertTrue(tasks(one, attempt(1, 5, 6), two, done={1: 5, 2: 5}))
        # A task was redelivered within its lease.
        self.assertTrue(tasks(one, attempt(1, 5, 0), two, done={1: 6, 2: 6}))
        self.assertTrue(tasks(*(attempt(1, 3 + 3 * n, 4 * n) for n in range(4)), two,
                              done={1: 60, 2: 60}))                            # Too many attempts.
        self.assertTrue(tasks(two, attempt(1, 5), done={1: 5, 2: 5}, order="o"))

    def test_verifications(self):
        from verifications import alarms
        self.assertFalse(alarms({"a": "[INFO] verify: verification 1 at index 9: All 3 servers"}))
        self.assertTrue(alarms({"a": "[ERROR] verify: verification 1 at index 9: b differed"}))
        self.assertTrue(alarms({"a": "[WARN] server: restarting to replace this server's state"}))

    def test_recoveries(self):
        from workload import Workload
        run = Workload(NoMachines, "p", 0, None, None)
        run.written, run.stopped = [int(second * 1e9) for second in (1, 2, 14, 15)], 16e9

        def slowest(*causes):
            return run.slowest_recovery(0, [second * 1e9 for second in causes])
        self.assertEqual(slowest(), 12)
        self.assertEqual(slowest(3), 11)
        self.assertEqual(slowest(3, 12), 2)
        run.written = run.written[:2]
        self.assertEqual(slowest(3), 13)

    def test_services(self):
        from services import Services

        def missing(*looks):
            def look(one):
                for second, there in looks:
                    one.note(["s"], {"s"} if there else set(), second, {"s": True})
            return found(Services, look)
        self.assertFalse(missing((0, False), (5, False)))
        self.assertFalse(missing((0, True), (1, False), (1.8, False), (2.2, True), (3, False)))
        self.assertTrue(missing((0, True), (1, False), (2.2, False)))


class ShortRun(unittest.TestCase):
    def test_clients_notice_nothing_wrong(self):
        from machines import Machines
        from phases import Options, run_all
        with tempfile.TemporaryDirectory(prefix="conclave-faults-") as out:
            # Timing is not checked here; scripts/faults measures it on an idle machine.
            machines = Machines(3, agents=1, patience=5,
                                config={"performance": {"raft_multiplier": 5}})
            try:
                machines.begin()
                options = Options(CHECKER, out, seed=1, seconds=4, rate=0.5)
                results = run_all(machines, FAULTS, options)
            finally:
                machines.close()
        for result in results:
            self.assertEqual(result["violations"], [], result["fault"])
            self.assertGreater(result["history"], 100)
            self.assertGreater(result["verifications"], 1)
        for kind in ("locks", "fair_locks", "tasks"):
            self.assertGreater(sum(result[kind] for result in results), 2, kind)


if __name__ == "__main__":
    try:
        CHECKER = build_checker(os.environ["CONCLAVE_FAULTS_DIR"])
    except CannotBuild as reason:
        print(f"skipped: {reason}")
        sys.exit(SKIPPED)
    enter_own_network(keep_rights=True, skipped=SKIPPED)
    sys.path.insert(0, str(pathlib.Path(__file__).parent))
    unittest.main()
