"""An acknowledged write survives. Only a restore takes writes back.

This checker follows writes through all steps of a run. The workloads in histories/ check that each
protocol is linearizable within a step."""

from checkers.checker import Checker
from clients.keyspaces import KEYSPACES, insist


class Durability(Checker):
    def __init__(self, run):
        super().__init__(run)
        self.written = 0
        self.kept = dict.fromkeys(KEYSPACES, frozenset())  # The entries that must exist.
        self.kept["histories"] = {}  # The final values of each earlier step's workloads.

    def start(self):
        self.written += 1
        for keyspace, connect in KEYSPACES.items():
            with connect() as client:
                insist(self.run.cluster, client.put, f"ledger-{self.written}", self.written)
            self.kept[keyspace] |= {self.written}

    def check(self):
        for keyspace, connect in KEYSPACES.items():
            with connect() as client:
                found = frozenset(
                    number for number in range(1, self.written + 1)
                    if insist(self.run.cluster, client.get, f"ledger-{number}").value == number)
            self.count(self.written)
            if found != self.kept[keyspace]:
                self.run.report(self.blame(keyspace), keyspace,
                                f"the acknowledged entries are {sorted(self.kept[keyspace])}, but "
                                f"the keyspace has {sorted(found)}")
                self.kept[keyspace] = found
        for step, values in self.kept["histories"].items():
            if self.final_values(step) != values:
                self.run.report(self.blame("consul"), "consul", f"the keys of {step} have changed")
                self.kept["histories"] = {}

    def finish(self):
        step = self.run.step.name
        self.kept["histories"] = {**self.kept["histories"], step: self.final_values(step)}

    def final_values(self, step):
        reads = [{"KV": {"Verb": "get-tree", "Key": f"{step}/{prefix}"}}
                 for prefix in ("k", "list", "bank/")]
        rows = self.run.cluster.must("PUT", "/v1/txn", reads).json()["Results"] or []
        return {row["KV"]["Key"]: row["KV"]["Value"] for row in rows}

    def blame(self, keyspace):
        """Returns the guarantee that wrong data in this keyspace violates."""
        replaced = self.run.step.replaces
        return "recoverability" if keyspace in replaced else "isolation" if replaced else \
            self.guarantee
