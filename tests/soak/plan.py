"""A plan says which cluster a run starts and which events hit it. This module parses, draws and
shrinks plans, and starts no process."""

import dataclasses
import pathlib
import random
from collections.abc import Callable

from events.catalog import EVENTS
from thresholds import (DEFAULT_SECONDS, STEP_SIZES, Thresholds, draw_thresholds, parse_thresholds,
                        thresholds_text)

TRAITS = {
    "single": "one server instead of three",
    "five": "five servers instead of three",
    "secured": "TLS and access control are on, and clients have narrow tokens",
    "guide": "`cluster init` and `cluster join` have set the hosts up, not `cluster secure`",
    "encrypted": "the nodes share an `encrypt` key",
    "threads": "the servers have four front threads instead of none",
    "one-thread": "the servers have one front thread",
    "backups": "scheduled backups go to a directory",
    "federated": "a second datacenter is linked, and a prefix of it is mirrored",
    "direct": "clients use the servers instead of an agent",
    "nginx": "clients reach the agent through nginx",
    "haproxy": "clients reach the agent through HAProxy",
    "remote": "clients use an agent of the second datacenter, with ?dc",
    "recipes": "the manual's recipes run after the last step",
    "quiet": "only the checkers have clients, so a step is short",
    "previous": "all nodes begin with the previous release (--old-binary)",
}
ALTERNATIVES = ({"single", "five"}, {"secured", "encrypted"}, {"threads", "one-thread"},
                {"direct", "nginx", "haproxy", "remote"})
NEEDED_TRAITS = {"guide": {"secured", "backups"}, "remote": {"federated"}}
SEQUENCES = pathlib.Path(__file__).with_name("sequences.txt")

STEPS_DRAWN = 4
GUIDE_CHANCE = 0.6
REPEAT_CHANCE, PAIR_CHANCE = 0.2, 0.5
FULL_OUTAGE_CHANCE = 0.1  # An outage by itself may keep the default times.


@dataclasses.dataclass(frozen=True)
class Plan:
    seed: int  # The seed decides the victims of events and the clients' requests.
    traits: frozenset
    steps: tuple  # Each step is a tuple of one or two event names, which happen at once.
    thresholds: Thresholds = frozenset()

    def cluster_text(self):
        return ",".join(sorted(self.traits)) or "plain"

    def events_text(self):
        return " ".join("+".join(step) for step in self.steps)

    def arguments(self):
        thresholds = ["--thresholds", thresholds_text(self.thresholds)] if self.thresholds else []
        return ["--seed", str(self.seed), "--cluster", self.cluster_text(), *thresholds, "--events",
                *self.events_text().split()]

    def events(self):
        return [EVENTS[name] for step in self.steps for name in step]

    def problem(self):
        """Returns the reason why this plan cannot run, or None."""
        return self.events_problem() or self.thresholds_problem()

    def outages(self) -> list[tuple[str, ...]]:
        return [step for step in self.steps
                if any(EVENTS[name].family == "outages" for name in step)]

    def thresholds_problem(self) -> str | None:
        names = dict(self.thresholds).keys()
        if "previous" in self.traits and (sizes := names & STEP_SIZES):
            return f"the previous release has only the default {min(sizes)}"
        for step in self.outages():
            # The other event would give up waiting for the cluster.
            if len(step) == 2 and (missing := DEFAULT_SECONDS.keys() - names):
                return f"{'+'.join(step)} needs the thresholds {', '.join(sorted(missing))}"
        return None

    def events_problem(self) -> str | None:
        if unknown := sorted(self.traits - set(TRAITS)):
            return f"unknown trait '{unknown[0]}'"
        for group in ALTERNATIVES:
            if len(group & self.traits) > 1:
                return f"the traits {' and '.join(sorted(group & self.traits))} exclude each other"
        for trait, needed in NEEDED_TRAITS.items():
            if trait in self.traits and (missing := needed - self.traits):
                return f"the trait {trait} needs the trait {min(missing)}"
        if not self.steps:
            return "there is no event"
        traits = self.traits
        for step in self.steps:
            if problem := step_problem(step, traits):
                return problem
            traits = traits.union(*(EVENTS[name].adds for name in step))
        return None


def step_problem(step, traits):
    if len(step) > 2:
        return f"{'+'.join(step)}: at most two events can happen at once"
    for name in step:
        if name not in EVENTS:
            return f"unknown event '{name}'"
        if missing := EVENTS[name].needs - traits:
            return f"{name} needs a cluster with the trait {min(missing)}"
        if present := EVENTS[name].unless & traits:
            return f"{name} needs a cluster without the trait {min(present)}"
    if len(step) == 2 and (shared := EVENTS[step[0]].controls & EVENTS[step[1]].controls):
        return f"{' and '.join(step)} cannot happen at once, since both control the {min(shared)}"
    return None


def parse_plan(seed, cluster, steps, thresholds=""):
    """Raises ValueError if the plan cannot run."""
    plan = Plan(seed, frozenset(cluster.split(",")) - {"plain"},
                tuple(tuple(step.split("+")) for step in steps), parse_thresholds(thresholds))
    if problem := plan.problem():
        raise ValueError(problem)
    return plan


def named_plans(seed, text):
    """Returns a plan for each event by itself, and for each line of sequences.txt, by name."""
    plans = {name: Plan(seed, event.needs, ((name,),)) for name, event in EVENTS.items()
             if event.is_drawn}
    for number, line in enumerate(text.splitlines(), 1):
        words = line.partition("#")[0].split()
        try:
            if len(words) == 1:
                raise ValueError("expected NAME CLUSTER EVENT...")
            if words and words[0] in plans:
                raise ValueError(f"the name '{words[0]}' is taken")
            if words:
                steps = [word for word in words[2:] if "=" not in word]
                thresholds = ",".join(word for word in words[2:] if "=" in word)
                plans[words[0]] = parse_plan(seed, words[1], steps, thresholds)
        except ValueError as problem:
            raise ValueError(f"{SEQUENCES.name}:{number}: {problem}") from None
    return plans


def mistake_plans(seed: int, runbooks: list[str]) -> dict[str, Plan]:
    """Returns plans for all cells of these rows. Rows share a cluster if they need the same one,
    unless they replace data."""
    groups: dict[object, list[str]] = {}
    for name in (f"{runbook}-mistakes" for runbook in runbooks):
        if name not in EVENTS:
            raise ValueError(f"unknown event '{name}'")
        groups.setdefault(name if EVENTS[name].replaces else EVENTS[name].needs, []).append(name)
    return {names[0]: Plan(seed, EVENTS[names[0]].needs | {"quiet"}, tuple(zip(names)))
            for names in groups.values()}


def draw_traits(rnd, seed):
    chances = {"threads": 0.5, "backups": 0.6, "federated": 0.35, "recipes": 0.3}
    traits = {trait for trait, chance in chances.items() if rnd.random() < chance}
    if "threads" in traits and seed % 2:
        traits ^= {"threads", "one-thread"}
    traits.add(rnd.choice(("single", "", "", "", "five")))
    if rnd.random() < GUIDE_CHANCE:
        traits |= {"guide", *NEEDED_TRAITS["guide"]}
    else:
        traits.add(rnd.choice(("", "", "", "secured", "encrypted")))
    remote = "remote" if "federated" in traits else ""
    traits.add(rnd.choice(("", "", "direct", "nginx", "haproxy", remote)))
    return frozenset(traits - {""})


def draw_event(rnd, plan, beside=()):
    """Returns `beside` with one more event, if one fits. The family is drawn first, so that a
    family with many similar events does not crowd out the others."""
    families = {}
    for name, event in sorted(EVENTS.items()):
        if event.is_drawn and not with_step(plan, (*beside, name)).events_problem():
            families.setdefault(event.family, []).append(name)
    return (*beside, rnd.choice(families[rnd.choice(sorted(families))])) if families else beside


def with_step(plan, step):
    return dataclasses.replace(plan, steps=(*plan.steps, step))


def draw_candidate(rnd: random.Random, seed: int) -> Plan:
    plan = Plan(seed, draw_traits(rnd, seed), ())
    while len(plan.steps) < STEPS_DRAWN:
        is_repeat = plan.steps and rnd.random() < REPEAT_CHANCE
        step = plan.steps[-1][:1] if is_repeat else draw_event(rnd, plan)
        if rnd.random() < PAIR_CHANCE:
            step = draw_event(rnd, plan, step)
        if not with_step(plan, step).events_problem():
            plan = with_step(plan, step)
    is_hurried = any(len(step) == 2 or rnd.random() > FULL_OUTAGE_CHANCE for step in plan.outages())
    return dataclasses.replace(plan, thresholds=draw_thresholds(
        rnd, plan.steps, DEFAULT_SECONDS if is_hurried else ()))


def draw_plan(seed):
    """Draws again if one step needs a threshold that another rules out."""
    rnd = random.Random(seed)
    while (plan := draw_candidate(rnd, seed)).problem():
        pass
    return plan


def smaller_plans(plan):
    """Yields parts of the plan, beginning with those that would save the most."""
    for steps in (plan.steps[-1:], *(plan.steps[:at] + plan.steps[at + 1:]
                                     for at in range(len(plan.steps)))):
        yield dataclasses.replace(plan, steps=steps)
    for at, step in enumerate(plan.steps):
        for name in step:
            yield dataclasses.replace(plan, steps=(*plan.steps[:at], (name,), *plan.steps[at + 1:]))
    for traits in (frozenset(), *(plan.traits - {trait} for trait in sorted(plan.traits))):
        yield dataclasses.replace(plan, traits=traits)


def without_needless(plan: Plan, suspects: list[tuple[str, str]],
                     fails: Callable[[Plan], bool]) -> Plan:
    """Most thresholds do not matter, so they are dropped together, or else in halves."""
    smaller = dataclasses.replace(plan, thresholds=plan.thresholds.difference(suspects))
    if fails(smaller):
        return smaller
    if half := len(suspects) // 2:
        for part in (suspects[:half], suspects[half:]):
            plan = without_needless(plan, part, fails)
    return plan


def shrink(plan, fails):
    """Returns a part of the plan that still fails, without the events, traits and thresholds that
    it does not need for that. `fails` runs a plan, and is called at most once for each."""
    def fails_too(smaller: Plan) -> bool:
        is_new = smaller not in tried
        tried.add(smaller)
        return is_new and not smaller.problem() and fails(smaller)
    tried = {plan}
    while smaller := next(filter(fails_too, smaller_plans(plan)), None):
        plan = smaller
    return without_needless(plan, sorted(plan.thresholds), fails_too)
