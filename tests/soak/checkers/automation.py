"""Nothing automatic makes the cluster tolerate fewer failures. The checkers of durability and
monotonicity cover the guarantee's other two parts, since no fault excuses anything there."""

from checkers.checker import Checker
from checkers.convergence import read
from events.event import Event


def tolerance(voters: set[str]) -> int:
    return (len(voters) - 1) // 2


def may_cost_votes(event: Event) -> bool:
    """An operator may remove a server, and one that has lost its data is a learner at first."""
    if event.family in ("clocks", "mutants", "outages"):
        return event.name == "removed-server-stays-out"
    return "operator" in event.controls or event.family in ("members", "forgetting")


class Automation(Checker):
    def start(self) -> None:
        voters = self.run.cluster.wait(self.voters, "the leader lists no voters")
        self.count()
        if not any(may_cost_votes(event) for event in self.run.step.events):
            self.run.step.spawn(self.watch, voters)

    def voters(self) -> set[str]:
        """The addresses according to the leader; none if there is no leader."""
        servers = read(self.run.cluster, "/v1/operator/raft/configuration").get("Servers") or ()
        return {one["Address"] for one in servers if one["Voter"]}

    def watch(self, before: set[str]) -> None:
        while self.run.step.goes_on(1):
            if not self.run.cluster.may_remove_dead_voters() and (voters := self.voters()):
                self.count()
                if tolerance(voters) < tolerance(before):
                    self.report("voters", f"of {sorted(before)}, only {sorted(voters)} still vote")
