"""The first table of docs/start/performance.md: discovery and locks through agents, beside Consul.

Each system has a worker in a network namespace with only loopback. The workers take turns where
the processor decides, and run together where they only wait for timers.
"""

import argparse
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
from typing import Any, NamedTuple

from bench_measure import Bench, say
from bench_servers import ROOT, SHORT_ELECTIONS, WORK
from main_job.figures import ROWS, Sample, cell_of
from modes import method, pages

PROGRAMS = ("dnsperf", "ip", "nft", "setpriv", "unshare", "wrk")
TUNED: dict[str, Any] = {**SHORT_ELECTIONS, "dns_config": {"use_cache": True}}
README_ROWS = ("dead-instances", "killed-lock", "registration", "dns")
# The shell stays as process 1, to reap the children of killed scripts.
IN_NAMESPACES = ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--pid", "--mount-proc",
                 "--kill-child", "sh", "-c", 'ip link set lo up && "$@"; exit $?', "sh"]


class System(NamedTuple):
    name: str
    title: str
    binary: pathlib.Path
    settings: dict[str, Any]
    samples: dict[str, list[Sample]]


class Worker:
    def __init__(self, system: System) -> None:
        self.system, self.has_failed = system, False
        self.process = subprocess.Popen(
            [*IN_NAMESPACES, sys.executable, "-m", "main_job.worker", system.name,
             system.binary.resolve(), json.dumps(system.settings)],
            env={**os.environ, "PYTHONPATH": str(ROOT / "tests" / "bench")},
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)

    def begin(self, phase: str) -> None:
        assert self.process.stdin
        with contextlib.suppress(BrokenPipeError):  # collect() reports it.
            self.process.stdin.write(f"{phase}\n".encode())

    def collect(self) -> None:
        assert self.process.stdout
        if not (line := self.process.stdout.readline()):
            self.has_failed = True
            raise OSError(f"the measurement ended early (see {WORK}/{self.system.name}-*.log)")
        for row, sample in json.loads(line).items():
            self.system.samples.setdefault(row, []).append(Sample(*sample))


def systems_of(arguments: argparse.Namespace) -> list[System]:
    """Exits if something that the table needs is missing."""
    if os.geteuid() != 0:
        sys.exit("the main job needs root, to cut a host off with the firewall")
    if missing := [program for program in PROGRAMS if not shutil.which(program)]:
        sys.exit(f"the main job needs {', '.join(missing)}: run scripts/deps bench")
    ours = System("conclave", "Conclave", arguments.binary or arguments.built / "conclave", {}, {})
    for binary in filter(None, (ours.binary, arguments.consul)):
        if not shutil.which(binary.resolve()):
            sys.exit(f"{binary} is not a program")
    if arguments.consul is None:
        say("Consul is not measured: name its program with --consul PATH")
        return [ours]
    version = method.version_of("unshare", "--net", arguments.consul.resolve(), "version",
                                after="Consul v")
    return [ours, System("consul", f"Consul {version}", arguments.consul, {}, {}),
            System("consul-tuned", "Consul, tuned", arguments.consul, TUNED, {})]


def run_phase(phase: str, workers: list[Worker], parts: method.Parts) -> None:
    workers = [worker for worker in workers if not worker.has_failed]
    for worker in workers:
        worker.begin(phase)
    for worker in workers:
        with parts.attempt(f"{worker.system.title}: {phase}"):
            worker.collect()


def run_round(systems: list[System], parts: method.Parts) -> None:
    with contextlib.ExitStack() as stack:
        workers = [Worker(system) for system in systems]
        for worker in workers:
            stack.enter_context(worker.process)
        run_phase("start", workers, parts)
        for worker in workers:
            run_phase("speed", [worker], parts)
        run_phase("faults", workers, parts)


def compare(bench: Bench, parts: method.Parts, arguments: argparse.Namespace, rounds: int) -> None:
    systems = systems_of(arguments)
    for number in range(rounds):
        say(f"==== the main job, round {number + 1} of {rounds}")
        first = number % len(systems)
        run_round(systems[first:] + systems[:first], parts)
    for system in systems:
        for row, samples in system.samples.items():
            for sample in samples:
                method.add_result(bench, system.name, f"main job: {row}", sample._asdict())
    head = [f"through agents, median of {rounds}", *(system.title for system in systems)]
    cells = {name: [row.title, *(cell_of(row, one.samples.get(name, []), rounds)
                                 for one in systems)] for name, row in ROWS.items()}
    method.print_markdown(head, cells.values())
    if arguments.record and arguments.consul and not parts.failures:
        pages.record(pages.PERFORMANCE, head, list(cells.values()))
        pages.record(pages.README, head, [cells[name] for name in README_ROWS])
    elif arguments.record:
        say("The table is incomplete, so it is not recorded.")
