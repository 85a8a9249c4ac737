"""Conclave's ZooKeeper port beside ZooKeeper 3.9.7: three servers each, and the same client.

Connections are spread over all servers. One system runs at a time, so that ZooKeeper's compiler and
collector take no CPU from Conclave. Memory is measured in new processes.
"""

import json
import pathlib
import statistics
import subprocess
import sys
import time

from bench_measure import Bench, say
from bench_servers import ROOT, Conclave, ZooKeeper, zookeeper_mode

VALUE_BYTES = 100
NODES_IN_USE = 10_000
NODES_PER_MULTI = 100
MEMORY_AIM = 1 / 5
# Name -> workload of bench_load, connections, operations in flight on each, the least ratio.
SCENARIOS = {
    "writes": ("put", 64, 1, 2.5),
    "pipelined": ("put", 12, 64, 2.5),
    "reads": ("get", 64, 1, 3),
    # Persistent watches on one node, whose writer is 16 changes ahead.
    "events": ("events", 100, 16, 3),
    # One-time watches on one node: an event and a read each, then the next write.
    "watches": ("watch", 100, 1, 3),
}


class ConclaveAsZooKeeper(Conclave):
    protocol = "zookeeper"
    # In units of the measured time: before the first scenario, and before each other one.
    warm_ups = (0.5, 0.5)

    def __init__(self, arguments):
        super().__init__("conclave", 3, arguments.built)
        self.binary = (arguments.binary or self.binary).resolve()

    def load_port(self, member):
        return member.ports[4]

    def command(self, member):
        words = super().command(member)
        settings = json.dumps({"ports": {"zookeeper": self.load_port(member)}})
        return [*words[:2], "-hcl", settings, *words[2:]]

    def is_ready(self, member):
        return super().is_ready(member) and zookeeper_mode(self.load_port(member)) != ""


class ReleasedZooKeeper(ZooKeeper):
    """From Maven, because Debian's is older."""

    class_path = ROOT / "build" / "consumers" / "packages" / "zookeeper" / "*"
    java_options = ("-Xmx1000m",)  # As zkServer.sh starts it.
    warm_ups = (8, 2)

    def __init__(self, _arguments):
        super().__init__("zookeeper", 3)
        install = ROOT / "tests" / "compat" / "consumers" / "zookeeper" / "install"
        if subprocess.run([install, "zookeeper"], stdout=sys.stderr, check=False).returncode != 0:
            sys.exit("scripts/bench: ZooKeeper could not be installed")


SYSTEMS = {"conclave": ConclaveAsZooKeeper, "zookeeper": ReleasedZooKeeper}


def add_options(group):
    group.add_argument("--nodes", type=int, default=1_000_000, help="nodes of the memory scenario")
    group.add_argument("--scenario", action="append", choices=[*SCENARIOS, "memory"],
                       help="run only this one; may be repeated")
    group.add_argument("--only", choices=SYSTEMS, help="run only this system")


def measure_rates(bench, ensemble, names, nodes):
    options = {"to": "all", "keys": min(nodes, NODES_IN_USE), "value_bytes": VALUE_BYTES}
    bench.load(ensemble, "fill", 64, **options)
    for name in names:
        workload, connections, depth, _ = SCENARIOS[name]
        options |= {"depth": depth, "warm_up": 0.2}
        warm_up = bench.seconds * ensemble.warm_ups[name != names[0]]
        bench.load(ensemble, workload, connections, name=f"{name}-cold", seconds=warm_up, **options)
        for number in range(bench.rounds):
            bench.canary()
            result = bench.load(ensemble, workload, connections, name=name, seed=number + 2,
                                **options)
            say(f"  {ensemble.name} {name}: {result['per_second']:,} a second")


def status_bytes(member, field):
    lines = pathlib.Path(f"/proc/{member.pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) * 1024 for line in lines if line.startswith(f"{field}:"))


def live_heap_bytes(member):
    """What a full collection leaves: the JVM could not run in less."""
    done = subprocess.run(["jcmd", str(member.pid), "GC.class_histogram"], capture_output=True,
                          text=True, check=True)
    return int(done.stdout.split()[-1])


def measure_memory(bench, ensemble, nodes):
    """The median of the three servers, a measuring time after the last write."""
    bench.canary()
    result = bench.load(ensemble, "fill-many", 6, to="all", name="memory", batch=NODES_PER_MULTI,
                        keys=nodes, value_bytes=VALUE_BYTES)
    time.sleep(bench.seconds)
    for figure, field in [("resident_bytes", "VmRSS"), ("anonymous_bytes", "RssAnon")]:
        result[figure] = statistics.median(status_bytes(one, field) for one in ensemble.members)
    if isinstance(ensemble, ZooKeeper):
        result["live_heap_bytes"] = live_heap_bytes(ensemble.leader())
    say(f"  {ensemble.name} memory: {result['per_second'] * NODES_PER_MULTI:,} nodes a second")


def on_new_servers(ensemble, measure, bench, *arguments):
    try:
        ensemble.start()
        measure(bench, ensemble, *arguments)
    finally:
        ensemble.stop()
        ensemble.remove_files()


def print_row(title, row, figure, unit=1, aim=None, at_most=False):
    cells = [f"{row[name][figure] / unit:,.0f}" if figure in row.get(name, {}) else "-"
             for name in SYSTEMS]
    line = f"{title:<36}{cells[0]:>12}{cells[1]:>12}"
    if "-" not in cells:
        ratio = row["conclave"][figure] / max(row["zookeeper"][figure], 1e-9)
        line += f"{ratio:>8.2f}"
        if aim is not None:
            is_met = ratio <= aim if at_most else ratio >= aim
            line += f"  {'<=' if at_most else '>='} {aim}: {'met' if is_met else 'MISSED'}"
    print(line)


def print_results(bench, nodes):
    rows = {name: row for (name, _, _), row in bench.medians().items()}
    print(f"{'':<36}{'conclave':>12}{'zookeeper':>12}{'ratio':>8}  aim")
    for name, (_, connections, depth, aim) in SCENARIOS.items():
        if name in rows:
            print_row(f"{name} a second, {connections} x {depth}", rows[name], "per_second",
                      aim=aim)
            print_row("  p50, microseconds", rows[name], "p50_us")
            print_row("  p99, microseconds", rows[name], "p99_us")
            print_row("  CPU of all servers, ns for each", rows[name], "cpu_us_per_op", 1e-3)
    if "memory" in rows:
        print(f"a server with {nodes:,} nodes of {VALUE_BYTES} bytes")
        for title, figure in [("resident", "resident_bytes"), ("anonymous", "anonymous_bytes")]:
            print_row(f"  {title}, MB", rows["memory"], figure, 1e6, MEMORY_AIM, at_most=True)
        print_row("  live objects of the JVM, MB", rows["memory"], "live_heap_bytes", 1e6)


def run(arguments):
    if arguments.nodes <= 0 or arguments.nodes % NODES_PER_MULTI != 0:
        sys.exit(f"scripts/bench: --nodes must be a positive multiple of {NODES_PER_MULTI}")
    arguments.rounds = arguments.rounds or 1
    arguments.seconds = arguments.seconds or (1.0 if arguments.quick else 5.0)
    bench = Bench(arguments)
    chosen = arguments.scenario or [*SCENARIOS, "memory"]
    rates = [name for name in SCENARIOS if name in chosen]
    for system in [arguments.only] if arguments.only else SYSTEMS:
        if rates:
            on_new_servers(SYSTEMS[system](arguments), measure_rates, bench, rates, arguments.nodes)
        if "memory" in chosen:
            on_new_servers(SYSTEMS[system](arguments), measure_memory, bench, arguments.nodes)
    print_results(bench, arguments.nodes)
    bench.print_canaries()
    bench.save(arguments.json)
