"""Runs fixed plans of the soak, and shows that its checkers catch mutants.

The time limits are four times the usual ones, because other tests share the machine."""

import pathlib
import sys
import tempfile
import unittest

import search_path  # noqa: F401 - It must precede the soak's modules.
from campaign import Campaign
from events.catalog import EVENTS
from launcher import Options, build_tools, has_namespaces, launch
from plan import SEQUENCES, named_plans, parse_plan
from server_process import binary
from violations import EXPECTED_FAILURES, GUARANTEES, parse_expectations

SEED, PATIENCE = 1, 4
NAMED = named_plans(SEED, SEQUENCES.read_text())
LOG_LINES = 60


class Soak(unittest.TestCase):
    def setUp(self):
        out = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.options = Options(pathlib.Path(binary()).resolve(), None, PATIENCE, out,
                               *build_tools(out))
        self.campaign = Campaign(self.options,
                                 parse_expectations(EXPECTED_FAILURES.read_text(), EVENTS),
                                 ["--binary", binary(), "--patience", PATIENCE])

    def soak(self, plan):
        result = launch("run", plan, self.options)
        print(self.campaign.describe("run", result))
        for log in sorted(result.out.glob("*.log")):
            print(f"==== {log.name}", *log.read_text().splitlines()[-LOG_LINES:], sep="\n")
        return result

    def check(self, plan):
        result = self.soak(plan)
        self.assertEqual(self.campaign.unexpected(result), [])
        idle = {guarantee for guarantee, trait in (("access", "secured"),
                                                   ("recoverability", "backups"))
                if trait not in plan.traits}
        for evidence in (*set(GUARANTEES) - idle, "history", "protocol_history", "locks",
                         "fair_locks", "tasks"):
            self.assertGreater(result.observations[evidence], 0, evidence)

    def test_secured_restore(self):
        self.check(NAMED["secured-restore"])

    def test_partitions(self):
        self.check(NAMED["partitions"])

    def test_restarts(self):
        self.check(NAMED["restarts"])

    def test_single_server(self):
        self.check(NAMED["single-server"])

    def test_mutants(self):
        result = self.soak(parse_plan(SEED, "single", ["forgetful-disks", "sabotage"]))
        found = {(one.step, one.guarantee, one.subject) for one in self.campaign.unexpected(result)}
        wanted = {(1, "durability", "registers"), (1, "durability", "accounts"),
                  (1, "durability", "lists"), (1, "isolation", "session-lock"),
                  (0, "availability", "process"),
                  *((0, guarantee, keyspace) for guarantee in ("durability", "monotonicity")
                    for keyspace in ("consul", "etcd", "zookeeper"))}
        self.assertEqual(wanted - found, set())


if __name__ == "__main__":
    if not has_namespaces():
        print("skipped: this machine does not allow namespaces")
        sys.exit(77)
    unittest.main()
