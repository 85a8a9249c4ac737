"""Looks for violations of Conclave's twelve guarantees, with real processes and workloads.

    scripts/soak                             run one new seed
    scripts/soak --seed 7                    run the cluster, thresholds and events of seed 7
    scripts/soak --minutes 30                run seeds for half an hour, untried pairs first
    scripts/soak --seed 7 --shrink           after a failure, drop all that does not matter
    scripts/soak --named secured-restore     run named sequences, or `all` of them
    scripts/soak --mistakes                  make every mistake with every runbook
    scripts/soak --cluster secured,backups --events restore leader-alone+hung-disk-follower
    scripts/soak --thresholds step_rows=2,dead_server=5s --events follower-outage

A seed repeats the events and requests, but not their timing. The exit code is 1 after a violation
that tests/soak/expected_failures.txt does not list. tests/soak/README.md has the details.
"""

import argparse
import itertools
import os
import pathlib
import random
import signal
import subprocess
import sys
import tempfile
import time
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait

import search_path
import process_tree
from campaign import Campaign
from events.catalog import EVENTS
from events.mistakes import cell_name
from launcher import Options, build_tools, has_namespaces
from mistakes.table import TABLE, SameAs
from plan import SEQUENCES, TRAITS, draw_plan, mistake_plans, named_plans, parse_plan
from thresholds import CHOICES
from tried_steps import TriedSteps
from violations import EXPECTED_FAILURES, parse_expectations

ROOT = search_path.TESTS.parent
JOBS = min(8, len(os.sched_getaffinity(0)) * 3 // 2)  # More runs would wait for one disk.


def positive(text):
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"'{text}' is not a positive whole number")
    return int(text)


def program(text):
    if not (os.path.isfile(text) and os.access(text, os.X_OK)):
        raise argparse.ArgumentTypeError(f"'{text}' is not an executable file")
    return pathlib.Path(text).resolve()


def make_parser():
    parser = argparse.ArgumentParser("scripts/soak", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add, add_mode = parser.add_argument, parser.add_mutually_exclusive_group().add_argument
    add_mode("--minutes", type=positive, help="start new seeds for this long")
    add_mode("--named", nargs="+", metavar="NAME", help="run these sequences")
    add_mode("--events", nargs="+", metavar="EVENT[+EVENT]", help="run these steps")
    add_mode("--mistakes", nargs="*", metavar="RUNBOOK", help="make their mistakes [all]")
    add_mode("--list", action="store_true", help="list traits, thresholds, events, sequences")
    add("--cluster", metavar="TRAIT,...", help="the cluster for --events [plain]")
    add("--thresholds", metavar="NAME=VALUE,...", default="", help="for --events [defaults]")
    add("--seed", type=int, default=random.randrange(10**6), help="the first seed [random]")
    add("--shrink", action="store_true", help="reduce each failing run")
    add("--strict", action="store_true", help="fail for the expected failures too")
    add("--jobs", type=positive, default=JOBS, help=f"runs at once, 3 for 2 cores [{JOBS}]")
    add("--patience", type=positive, default=1, help="factor for all time limits [1]")
    add("--binary", type=program, help="test this binary instead of building the release")
    add("--old-binary", type=program, help="the previous release, for upgrades")
    add("--out", type=pathlib.Path, default=ROOT / "build" / "soak", help="the directory for logs")
    return parser


def print_list(named):
    print("Traits of clusters:")
    for trait, meaning in TRAITS.items():
        print(f"  {trait:29} {meaning}")
    print("\nThresholds and storage settings, with the values that seeds draw:")
    for name, values in CHOICES.items():
        print(f"  {name:29}", *dict.fromkeys(values.split()))
    for family in sorted({event.family for event in EVENTS.values()}):
        print(f"\nEvents ({family}):")
        for event in EVENTS.values():
            if event.family == family:
                print(f"  {event.name:29} {event.inject.__doc__}")
    print("\nMistakes without an event of their own:")
    for runbook, row in TABLE.items():
        for mistake, reason in row.exceptions.items():
            text = f"see {reason}" if isinstance(reason, SameAs) else reason
            print(f"  {cell_name(runbook, mistake):29} {text}")
    print("\nSequences, besides each event by itself:")
    for name, plan in named.items():
        if name not in EVENTS:
            print(f"  {name:36} {plan.cluster_text()}: {plan.events_text()}")


def obstacle(plan, arguments):
    """Returns why a valid plan cannot run here, or None."""
    if "previous" in plan.traits and not arguments.old_binary:
        return "it needs --old-binary"
    if os.geteuid() != 0 and any(event.needs_root for event in plan.events()):
        return "it needs root, to mount disks"
    return None


def chosen_plans(arguments, named):
    """Returns pairs of a name and a plan. Raises ValueError if a requested one cannot run."""
    if (arguments.cluster or arguments.thresholds) and not arguments.events:
        raise ValueError("--cluster and --thresholds need --events")
    if arguments.minutes:
        tried = TriedSteps(arguments.out / "tried-steps.txt")
        return ((f"seed-{plan.seed}", plan) for plan in tried.fresh_plans(arguments.seed))
    if arguments.mistakes is not None:
        runbooks = arguments.mistakes or [name for name, row in TABLE.items() if row.cells()]
        return mistake_plans(arguments.seed, runbooks).items()
    if "all" in (arguments.named or ()):
        return named.items()
    if arguments.named:
        if unknown := set(arguments.named) - set(named):
            raise ValueError(f"unknown sequence '{min(unknown)}'")
        plans = [(name, named[name]) for name in arguments.named]
    elif arguments.events:
        cluster = arguments.cluster or "plain"
        plans = [("run", parse_plan(arguments.seed, cluster, arguments.events,
                                    arguments.thresholds))]
    else:
        plans = [(f"seed-{arguments.seed}", draw_plan(arguments.seed))]
    for name, plan in plans:
        if reason := obstacle(plan, arguments):
            raise ValueError(f"{name}: {reason}")
    return plans


def build_release():
    for command in (["cmake", "--preset", "release"],
                    ["cmake", "--build", "--preset", "release", "--target", "conclave"]):
        subprocess.run(command, cwd=ROOT, check=True)
    return ROOT / "build" / "release" / "conclave"


def repeating_flags(arguments):
    values = {"--binary": arguments.binary, "--old-binary": arguments.old_binary,
              "--patience": arguments.patience > 1 and arguments.patience}
    return [*(word for flag, value in values.items() if value for word in (flag, value)),
            *["--strict"] * arguments.strict]


def run_all(campaign, plans, arguments):
    end = time.monotonic() + 60 * (arguments.minutes or float("inf"))
    with ThreadPoolExecutor(arguments.jobs) as pool:
        try:
            running = set()
            for name, plan in itertools.takewhile(lambda _: time.monotonic() < end, plans):
                if reason := obstacle(plan, arguments):
                    campaign.say(f"{name}: not run, since {reason}")
                    continue
                running.add(pool.submit(campaign.run, name, plan))
                if len(running) == arguments.jobs:
                    done, running = wait(running, return_when=FIRST_COMPLETED)
                    for future in done:
                        future.result()
            for future in running:
                future.result()
        except KeyboardInterrupt:
            campaign.is_interrupted = True
            process_tree.kill_descendants()


def main():
    parser = make_parser()
    arguments = parser.parse_args()
    try:
        named = named_plans(arguments.seed, SEQUENCES.read_text("utf-8-sig"))
        expectations = parse_expectations(EXPECTED_FAILURES.read_text("utf-8-sig"), EVENTS)
        if arguments.list:
            print_list(named)
            return 0
        plans = chosen_plans(arguments, named)
    except ValueError as problem:
        parser.exit(2, f"scripts/soak: {problem}; see --list and --help\n")
    if not has_namespaces():
        parser.exit(2, "scripts/soak: this machine does not allow namespaces\n")
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    with tempfile.TemporaryDirectory(prefix="conclave-soak-") as tools:
        try:
            arguments.out.mkdir(parents=True, exist_ok=True)
            options = Options(arguments.binary or build_release(), arguments.old_binary,
                              arguments.patience, arguments.out.resolve(),
                              *build_tools(pathlib.Path(tools)))
        except (OSError, subprocess.CalledProcessError) as problem:
            parser.exit(2, f"scripts/soak: {problem}\n")
        campaign = Campaign(options, [] if arguments.strict else expectations,
                            repeating_flags(arguments), arguments.shrink)
        print(f"seed {arguments.seed}; logs in {options.out}", flush=True)
        run_all(campaign, plans, arguments)
    print(campaign.summary())
    return 130 if campaign.is_interrupted else 1 if campaign.failures() else 0


if __name__ == "__main__":
    sys.exit(main())
