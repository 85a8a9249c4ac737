"""Nothing automatic makes the cluster tolerate fewer failures. The checkers of durability and
monotonicity cover the guarantee's other two parts, since no fault excuses anything there."""

from checkers.checker import Checker
from checkers.convergence import read

VOTERS_MIN = 3


class Automation(Checker):
    def start(self) -> None:
        voters = self.run.cluster.wait(self.voters, "the leader lists no voters")
        self.count()
        has_operator = any("operator" in event.controls and event.family != "mutants"
                           for event in self.run.step.events)
        if not has_operator and "previous" not in self.site.traits:
            self.run.step.spawn(self.watch, voters)

    def voters(self) -> set[str]:
        """The addresses according to the leader; none if there is no leader."""
        servers = read(self.run.cluster, "/v1/operator/raft/configuration").get("Servers") or ()
        return {one["Address"] for one in servers if one["Voter"]}

    def watch(self, before: set[str]) -> None:
        while self.run.step.goes_on(1):
            if voters := self.voters():
                self.count()
                if len(voters) < min(len(before), VOTERS_MIN):
                    self.report("voters", f"of {sorted(before)}, only {sorted(voters)} still vote")
