"""The twelve guarantees, their violations, and the list of those that are expected."""

import dataclasses
import pathlib

from thresholds import Thresholds, parse_thresholds

GUARANTEES = ("durability", "exclusion", "monotonicity", "availability", "readiness", "discovery",
              "isolation", "access", "recoverability", "diagnosis", "convergence", "automation")
# A defect of the soak itself is reported under this name. It cannot be listed as expected.
HARNESS = "harness"
# These subjects are expected only where an entry names them.
CRASHES = ("process", "sanitizer")
EXPECTED_FAILURES = pathlib.Path(__file__).with_name("expected_failures.txt")


@dataclasses.dataclass(frozen=True)
class Violation:
    guarantee: str
    subject: str  # The protocol, kind of lock or workload in which the violation showed.
    text: str
    step: int  # The index of the step in its plan, or -1 before the first step.


class Violated(AssertionError):
    """Ends a client or an event that has seen a violation."""

    def __init__(self, guarantee, text):
        super().__init__(text)
        self.guarantee = guarantee


def require(holds, guarantee, text):
    if not holds:
        raise Violated(guarantee, str(text))


@dataclasses.dataclass(frozen=True)
class Expectation:
    """One line of expected_failures.txt, whose first lines describe the format."""

    guarantee: str
    events: frozenset
    thresholds: Thresholds
    is_lasting: bool
    subjects: frozenset

    def covers(self, violation, steps, thresholds=frozenset()):
        so_far = steps[:violation.step + 1]
        suspects = so_far if self.is_lasting else so_far[-1:]
        is_listed = (violation.subject in self.subjects if self.subjects
                     else violation.subject not in CRASHES)
        return (violation.guarantee == self.guarantee and is_listed
                and self.thresholds <= thresholds
                and (not self.events or any(self.events <= set(step) for step in suspects)))


def parse_expectations(text, events):
    """Raises ValueError for a line that is malformed or names an unknown guarantee or cause."""
    expectations = []
    for number, line in enumerate(text.splitlines(), 1):
        words = line.partition("#")[0].split()
        if not words:
            continue
        where = f"{EXPECTED_FAILURES.name}:{number}"
        if len(words) < 2:
            raise ValueError(f"{where}: expected GUARANTEE CAUSE [SUBJECT...]")
        guarantee, causes = words[0], frozenset(words[1].removesuffix("...").split("+"))
        if guarantee not in GUARANTEES:
            raise ValueError(f"{where}: unknown guarantee '{guarantee}'")
        names = frozenset(cause for cause in causes if "=" not in cause)
        if unknown := names.difference(events):
            raise ValueError(f"{where}: unknown event '{min(unknown)}'")
        try:
            thresholds = parse_thresholds(",".join(causes - names))
        except ValueError as problem:
            raise ValueError(f"{where}: {problem}") from None
        expectations.append(Expectation(guarantee, names, thresholds, words[1].endswith("..."),
                                        frozenset(words[2:])))
    return expectations
