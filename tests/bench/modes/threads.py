"""The leader's CPU time by thread, and what front threads cost in rewrites and bytes to the disk.

A server can have any number of threads named front*, and only one of each other thread. So the
busiest of those others bounds a server with many cores.
"""

import pathlib
import sys

from bench_etcd import ConclaveAsEtcd
from bench_servers import Conclave
from bench_zookeeper import ConclaveAsZooKeeper
from modes import method

# So many that the write that causes the events is a small part of their cost.
WATCHERS = 1_000
# The greatest share of the leader's CPU time on single threads.
SHARE_AIMS = {"read": 0.10, "event": 0.10, "write": 0.35}
REWRITES_AIM = 0.8
BYTES_AIM = 1.1
# Protocol -> the workload of bench_load for events, and its options.
EVENTS = {"http": ("follow", {}), "etcd": ("watch", {}), "zookeeper": ("events", {"depth": 16})}


class ConclaveBehindAgent(Conclave):
    """One server, so that the agent's connection surely ends at the leader, and that agent."""

    def __init__(self, build):
        super().__init__("conclave", 1, build)
        self.agent = self.add()

    def config(self, member):
        config = super().config(member)
        if member is self.agent:
            del config["bootstrap"]
            config |= {"server": False, "performance": {},
                       "retry_join": [f"{member.ip}:{self.leader().ports[2]}"]}
        return config

    def leader(self):
        return self.members[0]

    def load_port(self, _member):
        return self.agent.port


PROTOCOLS = {
    "http": lambda arguments: Conclave("conclave", 3, arguments.built),
    "etcd": lambda arguments: ConclaveAsEtcd("conclave", 3, arguments.built),
    "zookeeper": ConclaveAsZooKeeper,
    "agent": lambda arguments: ConclaveBehindAgent(arguments.built),
}


def add_options(group):
    group.add_argument("--protocol", action="append", choices=PROTOCOLS,
                       help="measure only this one; may be repeated")


def is_front(name):
    return name.startswith("front")


def check_thread_names(ensemble):
    tasks = pathlib.Path(f"/proc/{ensemble.leader().pid}/task")
    names = [path.read_text().strip() for path in tasks.glob("*/comm")]
    count = sum(map(is_front, names))
    if count < ensemble.front_threads:
        sys.exit(f"scripts/bench: {count} threads are named front*, not {ensemble.front_threads}")


def measure(bench, ensemble, protocol, keys):
    check_thread_names(ensemble)
    method.fill(bench, ensemble, keys=keys)
    method.repeat(bench, ensemble, "read", "get", method.CONNECTIONS, keys=keys)
    if protocol in EVENTS:
        workload, options = EVENTS[protocol]
        method.repeat(bench, ensemble, "event", workload, WATCHERS, **options)
        method.measure_rewrites(bench, ensemble, "write", keys=keys)


def add_thread_figures(result):
    """A thread that has ended during the measurement counts as a single one."""
    threads = result["leader_threads"]
    fronts = sum(one["cpu_us_per_op"] for one in threads if is_front(one["name"]))
    busiest = max((one for one in threads if not is_front(one["name"])),
                  key=lambda one: one["cpu_us_per_op"])
    result.update(single_share=1 - fronts / result["leader_cpu_us_per_op"],
                  busiest_us=busiest["cpu_us_per_op"], busiest=busiest["name"])


def name_of(protocol, count):
    return f"{protocol}-{count}"


def print_shares(bench, protocols, count):
    medians = method.figures(bench)
    busiest = {(one["workload"], one["server"]): one["busiest"] for one in bench.results}
    rows = []
    for protocol in protocols:
        for operation, aim in SHARE_AIMS.items():
            for threads in (0, count):
                key = (operation, name_of(protocol, threads))
                if key not in medians:
                    continue
                row = medians[key]
                share = row["single_share"]
                rows.append([
                    protocol, operation, str(threads), f"{row['per_second']:,.0f}/s",
                    f"{row['leader_cpu_us_per_op']:.1f} µs", f"{100 * share:.1f} %",
                    f"{busiest[key]}, {row['busiest_us']:.2f} µs",
                    f"{1e6 / max(row['busiest_us'], 0.001):,.0f}/s",
                    f"under {100 * aim:.0f} %: {method.outcome(share < aim)}" if threads else ""])
    method.print_markdown(["protocol", "operation", "front threads", "rate", "CPU at the leader",
                           "on single threads", "busiest of those", "estimated ceiling", "aim"],
                          rows)


def print_costs(bench, protocols, count):
    medians = method.figures(bench)
    rows = []
    for protocol in protocols:
        pair = [medians.get(("write", name_of(protocol, threads))) for threads in (count, 0)]
        if None in pair:
            continue
        for title, figure, aim, is_met in [
                ("rewrites per second", "per_second", f"at least {REWRITES_AIM}",
                 lambda ratio: ratio >= REWRITES_AIM),
                ("bytes to the disk per rewrite", "device_bytes_per_write", f"at most {BYTES_AIM}",
                 lambda ratio: ratio <= BYTES_AIM)]:
            threaded, plain = (one[figure] for one in pair)
            ratio = threaded / max(plain, 1)
            rows.append([protocol, title, f"{threaded:,.0f}", f"{plain:,.0f}", f"{ratio:.2f}",
                         f"{aim}: {method.outcome(is_met(ratio))}"])
    method.print_markdown(["protocol", "measurement", f"front threads: {count}", "none", "ratio",
                           "aim"], rows)


def run(arguments):
    count = 1 if arguments.front_threads is None else arguments.front_threads
    if count < 1:
        sys.exit("scripts/bench: --front-threads must be positive, because it is compared with 0")
    bench, parts = method.new_bench(arguments), method.Parts()
    protocols = [name for name in PROTOCOLS if name in (arguments.protocol or PROTOCOLS)]
    for protocol in protocols:
        for threads in (count, 0):
            ensemble = method.configured(PROTOCOLS[protocol](arguments), arguments,
                                         name_of(protocol, threads))
            ensemble.front_threads = threads
            with parts.attempt(f"{protocol}, front threads: {threads}"), ensemble.running():
                measure(bench, ensemble, protocol, arguments.keys)
    for result in bench.results:
        add_thread_figures(result)
    print_shares(bench, protocols, count)
    print_costs(bench, protocols, count)
    parts.finish(bench, arguments.json)
