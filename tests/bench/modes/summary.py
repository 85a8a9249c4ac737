"""The tables of docs/start/performance.md: Conclave beside one version of each peer.

main_job/table.py makes the first, and this file the second. A round of the second measures each
system in turn, on new servers: three, or one for lookups and DNS.
"""

import statistics
import time
import typing

import bench_dns
import bench_locks
import bench_registry
import bench_zookeeper
from bench_disk import allocated_bytes, restart_after_kill
from bench_etcd import ConclaveAsEtcd
from bench_measure import say
from bench_servers import Conclave, Etcd
from main_job import table as main_job
from modes import etcd_tools, kubernetes, method, pages
from modes.method import add_result

SMALL, LARGE = 256, 4096
SIZE_NAMES = {SMALL: "256 bytes", LARGE: "4 KiB"}
ROUNDS = 5
IDLE_S = 2
LOCK_ROWS = {"locks taken and released": 100_000, "the same, all on one lock": 1}
LARGE_KEYS_SHARE = 0.3  # Of --keys.
WATCHERS = 100
# Name of Conclave's ensemble -> the API that its clients use.
APIS = {"kv": "`/v1/kv`", "etcd-port": "etcd port"}
ZOOKEEPER_ROWS = {"writes": "ZooKeeper's setData", "reads": "ZooKeeper's getData",
                  "watches": "ZooKeeper's one-time watches"}
# Figure -> divisor, format, and whether more is better.
UNITS = {
    "per_second": (1, "{:,.0f}/s", True),
    "per_core_second": (1, "{:,.0f}/s", True),
    "device_bytes_per_write": (1, "{:,.0f}", False),
    "p99_us": (1e3, "{:,.1f} ms", False),
    "resident_bytes": (1e6, "{:,.0f} MB", False),
    "anonymous_bytes": (1e6, "{:,.0f} MB", False),
    "disk_bytes": (1e6, "{:,.0f} MB", False),
    "cpu_share": (0.01, "{:.2f} %", False),
    "restart_s": (1, "{:.1f} s", False),
}


class Row(typing.NamedTuple):
    title: str
    measurement: str
    figure: str
    ours: str
    peer: str = "etcd"


class IdleAgent(Conclave):
    def __init__(self, servers):
        super().__init__("agent", 1, servers.binary.parent)
        self.binary, self.join = servers.binary, f"127.0.0.1:{servers.members[0].ports[2]}"

    def config(self, member):
        return super().config(member) | {"server": False, "bootstrap": False,
                                         "retry_join": [self.join]}


def measure_idle(bench, *ensembles):
    leaders = [ensemble.leader() for ensemble in ensembles]
    time.sleep(IDLE_S)
    before = [bench_locks.cpu_seconds([leader]) for leader in leaders]
    time.sleep(IDLE_S)
    for leader, used in zip(leaders, before):
        add_result(bench, leader.ensemble.name, "idle",
                   {"cpu_share": (bench_locks.cpu_seconds([leader]) - used) / IDLE_S,
                    "resident_bytes": bench_zookeeper.status_bytes(leader, "VmRSS")})


def measure_keys(bench, ensemble, size, keys):
    state = {"keys": keys, "value_bytes": size}
    method.fill(bench, ensemble, **state)
    if size == SMALL:
        ensemble.restart()
        method.repeat(bench, ensemble, "gets", "get", method.CONNECTIONS, **state)
    method.measure_rewrites(bench, ensemble, f"rewrites-{size}", **state)
    if size == SMALL:
        method.repeat(bench, ensemble, "one-client", "put", 1, **state)
        method.repeat(bench, ensemble, "events", "follow", WATCHERS)
        disk = statistics.median(allocated_bytes(member.data) for member in ensemble.members)
        restart = restart_after_kill(bench, ensemble, kills=1, **state)
        add_result(bench, ensemble.name, "storage", {"disk_bytes": disk, "restart_s": restart})


def compare_keys(bench, parts, arguments):
    for size, keys in [(SMALL, arguments.keys),
                       (LARGE, max(int(arguments.keys * LARGE_KEYS_SHARE), 1))]:
        # etcd runs between the two, so that both are measured close to it in time.
        for ensemble in [method.configured(Conclave("kv", 3, arguments.built), arguments),
                         Etcd("etcd", 3),
                         method.configured(ConclaveAsEtcd("etcd-port", 3, arguments.built),
                                           arguments)]:
            with parts.attempt(f"{ensemble.name}, {SIZE_NAMES[size]}"), ensemble.running():
                measure_keys(bench, ensemble, size, keys)


def compare_on_empty_servers(bench, parts, arguments, etcd_commands):
    conclave = method.configured(ConclaveAsEtcd("conclave", 3, arguments.built), arguments)
    conclave.protocol = "http"  # For its own locks.
    for ensemble in [conclave, Etcd("etcd", 3)]:
        with parts.attempt(f"empty servers of {ensemble.name}"), ensemble.running():
            if ensemble is conclave:
                with IdleAgent(conclave).running() as agent:
                    measure_idle(bench, conclave, agent)
            else:
                measure_idle(bench, ensemble)
            for command in etcd_commands:
                add_result(bench, ensemble.name, f"benchmark {command}",
                           {"per_second": etcd_tools.rate_of(command, ensemble)})
            for title, locks in LOCK_ROWS.items():
                bench_locks.measure_rate(bench, [ensemble], method.CONNECTIONS, locks, title)


def compare_lookups(bench, parts, arguments):
    conclave = method.configured(Conclave("conclave", 1, arguments.built), arguments)
    nginx = bench_registry.Nginx("nginx", 1)
    with parts.attempt("lookups"), conclave.running(), nginx.running():
        bench_registry.register_blocks(conclave, 0, bench_registry.BLOCKS)
        files = bench_registry.copy_answers(conclave, nginx)
        for ensemble, targets in [(conclave, bench_registry.READS), (nginx, files)]:
            bench.load(ensemble, "ask", method.CONNECTIONS, name="health", target=targets["health"],
                       keys=bench_registry.BLOCKS * bench_registry.BLOCK_SERVICES)


def compare_zookeeper(bench, parts, arguments):
    for name, system in bench_zookeeper.SYSTEMS.items():
        with parts.attempt(f"ZooKeeper's protocol on {name}"):
            ensemble = system(arguments)
            if name == "conclave":
                method.configured(ensemble, arguments)
            with ensemble.running():
                bench_zookeeper.measure_rates(bench, ensemble, list(ZOOKEEPER_ROWS), arguments.keys)


def compare_dns(bench, parts, arguments):
    with parts.attempt("DNS"):
        conclave = method.configured(Conclave("conclave", 1, arguments.built), arguments)
        results, _ = bench_dns.compare(conclave, ["a"], bench.rounds, bench.seconds)
        for one in results:
            add_result(bench, one["server"], "dns", one)


def rows_of(megabytes, etcd_commands):
    for size, size_name in SIZE_NAMES.items():
        for ours, api in APIS.items():
            yield Row(f"updates of {size_name}, {api}", f"rewrites-{size}", "per_second", ours)
            yield Row("disk bytes for each", f"rewrites-{size}", "device_bytes_per_write", ours)
    for title, measurement in [("reads", "gets"), ("one client's writes", "one-client"),
                               ("watch events", "events")]:
        for ours, api in APIS.items():
            yield Row(f"{title}, {api}", measurement, "per_second", ours)
    for title in LOCK_ROWS:
        yield Row(title, title, "per_second", "conclave")
    for command in etcd_commands:
        yield Row(f"etcd's `benchmark {command}`", f"benchmark {command}", "per_second", "conclave")
    mix = kubernetes.name_of(megabytes)
    yield Row(f"the Kubernetes mix on {megabytes:,} MB", mix, "per_second", "conclave")
    yield Row("its p99 latency", mix, "p99_us", "conclave")
    for measurement, title in ZOOKEEPER_ROWS.items():
        yield Row(title, measurement, "per_second", "conclave", "zookeeper")
    yield Row("DNS answers per core", "dns", "per_core_second", "conclave", "unbound")
    yield Row("health lookups", "health", "per_second", "conclave", "nginx")
    for title, figure in [("resident memory", "resident_bytes"), ("CPU", "cpu_share")]:
        yield Row(f"an idle server's {title}", "idle", figure, "conclave")
        yield Row(f"an idle agent's {title}", "idle", figure, "agent", "")
    for title, measurement, figure in [
            ("resident memory", f"rewrites-{SMALL}", "resident_bytes"),
            ("anonymous memory", f"rewrites-{SMALL}", "anonymous_bytes"),
            ("files on the disk", "storage", "disk_bytes"),
            ("ready after `kill -9` of all servers", "storage", "restart_s")]:
        for ours, api in APIS.items():
            yield Row(f"{title}, {api}", measurement, figure, ours)


def cells_of(row, medians):
    """The ratio is bold where Conclave is worse than the peer."""
    divisor, pattern, more_is_better = UNITS[row.figure]
    values = [medians.get((row.measurement, server), {}).get(row.figure)
              for server in (row.ours, row.peer)]
    ours, theirs = ("failed" if one is None else pattern.format(one / divisor) for one in values)
    cells = [row.title, ours, row.peer and theirs, row.peer.replace("zookeeper", "ZooKeeper")]
    if not all(values):
        return [*cells, ""]
    ratio = values[0] / values[1]
    is_worse = ratio < 1 if more_is_better else ratio > 1
    return [*cells, f"**{ratio:.2f}**" if is_worse else f"{ratio:.2f}"]


def peer_versions():
    jars = bench_zookeeper.ReleasedZooKeeper.class_path.parent.glob("zookeeper-[0-9]*.jar")
    zookeeper = next((jar.stem.removeprefix("zookeeper-") for jar in jars), "(missing)")
    return (f"etcd {kubernetes.etcd_version()}, ZooKeeper {zookeeper}, "
            f"unbound {method.version_of(bench_dns.UNBOUND, '-V')}")


def compare_servers(bench, parts, arguments, rounds):
    megabytes = (kubernetes.QUICK_MEGABYTES if arguments.megabytes is None
                 else kubernetes.megabytes_of(arguments))
    etcd_commands = list(etcd_tools.COMMANDS) if etcd_tools.install() else []
    for number in range(rounds):
        say(f"==== round {number + 1} of {rounds}")
        compare_on_empty_servers(bench, parts, arguments, etcd_commands)
        compare_lookups(bench, parts, arguments)
        compare_dns(bench, parts, arguments)
        compare_keys(bench, parts, arguments)
        with parts.attempt("the Kubernetes mix"):
            kubernetes.compare(bench, parts, arguments, [megabytes],
                               method.LONG_RUN * bench.seconds)
        compare_zookeeper(bench, parts, arguments)
        bench.save(arguments.json)
    medians = method.figures(bench)
    ours = method.version_of(arguments.binary or arguments.built / "conclave", "version",
                             after="Conclave v")
    print(f"Conclave {ours}, {peer_versions()}; "
          f"{rounds} x {bench.seconds:g} s; {arguments.keys:,} keys\n")
    head = [f"at the servers, median of {rounds}", "Conclave", "peer", "which", "ratio"]
    cells = [cells_of(row, medians) for row in rows_of(megabytes, etcd_commands)]
    method.print_markdown(head, cells)
    if arguments.record and etcd_commands and not parts.failures:
        pages.record(pages.PERFORMANCE, head, cells)
    elif arguments.record:
        say("The run is incomplete, so the table is not recorded.")


TABLES = {"main-job": main_job.compare, "servers": compare_servers}


def run(arguments):
    bench, parts = method.new_bench(arguments, full_seconds=2), method.Parts()
    rounds, bench.rounds = arguments.rounds or (1 if arguments.quick else ROUNDS), 1
    for name in [arguments.table] if arguments.table else TABLES:
        with parts.attempt(f"the table {name}"):
            TABLES[name](bench, parts, arguments, rounds)
    parts.finish(bench, arguments.json)
