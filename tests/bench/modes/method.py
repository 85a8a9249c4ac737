"""How the modes summary, threads and kubernetes fill their servers, measure and report."""

import argparse
import contextlib
import re
import subprocess
import sys

from bench_disk import device_bytes
from bench_measure import KEYS, Bench, say

CONNECTIONS = 64
# Rewrites are measured this many times as long as reads, so that they span several checkpoints.
LONG_RUN = 5


def positive(text):
    if int(text) <= 0:
        raise argparse.ArgumentTypeError("must be positive")
    return int(text)


def add_options(group):
    group.add_argument("--keys", type=positive, default=KEYS, help="keys of 256 bytes")
    group.add_argument("--front-threads", type=int, default=None,
                       help="Conclave's performance.front_threads; threads mode compares it with 0")


def new_bench(arguments, quick_seconds=2, full_seconds=4):
    bench = Bench(arguments)
    bench.seconds = arguments.seconds or (quick_seconds if arguments.quick else full_seconds)
    return bench


def configured(conclave, arguments, name=None):
    """Applies --binary and --front-threads to an ensemble, and gives it a name in the results."""
    conclave.binary = (arguments.binary or conclave.binary).resolve()
    conclave.front_threads = arguments.front_threads
    conclave.name = name or conclave.name
    return conclave


def fill(bench, ensemble, **state):
    if ensemble.protocol == "etcd":
        bench.load(ensemble, "fill-txn", 4, name="fill", **state)
    else:
        bench.load(ensemble, "fill", 4 * CONNECTIONS, **state)


def repeat(bench, ensemble, name, workload, connections, **options):
    for number in range(bench.rounds):
        bench.load(ensemble, workload, connections, name=name, seed=number + 1, **options)


def measure_rewrites(bench, ensemble, name, **state):
    """Adds the bytes that reach the disk, per rewrite and server. No other server may be running.

    The servers are under the same load before the measurement, so what they have buffered at its
    start makes up for what they have buffered at its end.
    """
    bench.canary()
    bench.load(ensemble, "put", CONNECTIONS, name="warm-up", seconds=2 * bench.seconds, warm_up=0,
               **state)
    for number in range(bench.rounds):
        before = device_bytes()
        result = bench.load(ensemble, "put", CONNECTIONS, name=name, seed=number + 2, warm_up=0,
                            seconds=LONG_RUN * bench.seconds, **state)
        writes = max(result["operations"], 1) * len(ensemble.members)
        result["device_bytes_per_write"] = (device_bytes() - before) / writes


def add_result(bench, server, workload, figures):
    bench.results.append({"server": server, **figures, "workload": workload, "to": "all",
                          "connections": 0})


def figures(bench):
    """(name of the measurement, server) -> figure -> median over the rounds."""
    return {(name, server): medians for (name, _, _), row in bench.medians().items()
            for server, medians in row.items()}


def version_of(*command, after=""):
    try:
        output = subprocess.run(command, capture_output=True, text=True, check=False).stdout
    except OSError:
        return "(missing)"
    found = re.search(after + r"(\d+\.\d+\.\d+)", output)
    return found.group(1) if found else "(unknown)"


def outcome(is_met):
    return "met" if is_met else "MISSED"


def markdown(head: list[str], rows: list[list[str]]) -> str:
    return "".join(f"| {' | '.join(cells)} |\n" for cells in [head, ["---"] * len(head), *rows])


def print_markdown(head, rows):
    print(markdown(head, rows), flush=True)


class Parts:
    """Lets a run go on after one of its parts has failed, so that the other figures are printed."""

    def __init__(self):
        self.failures = []

    @contextlib.contextmanager
    def attempt(self, title):
        say(title)
        try:
            yield
        except (SystemExit, OSError, subprocess.CalledProcessError) as failure:
            self.failures.append(f"{title}: {failure}")
            say(f"  FAILED: {failure}")

    def finish(self, bench, path):
        if bench.canaries and any("lost_cpu_share" in result for result in bench.results):
            bench.print_canaries()
        bench.save(path)
        if self.failures:
            sys.exit("scripts/bench: these parts failed:\n" + "\n".join(self.failures))
