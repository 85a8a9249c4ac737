"""Records the profile that guides the optimisation of the release (cmake/Profile.cmake)."""

import io
import os
import subprocess
import tarfile

import bench_dns
import bench_locks
import bench_registry
import bench_zookeeper
from bench_etcd import ConclaveAsEtcd
from bench_measure import say
from bench_servers import ROOT, WORK, Conclave, request
from modes import method

ARCHIVE = ROOT / "cmake" / "profile.tar.xz"
KEYS = 2_000
# A function that is left out is optimised as usual. With a low count, it would be made small.
COUNT_MIN = 1_000


def train_keys(bench, ensemble, workloads):
    bench.load(ensemble, "fill", 32, keys=KEYS)
    for workload in workloads:
        for to in ("leader", "all"):
            bench.load(ensemble, workload, 32, to=to, keys=KEYS)


def train_http(bench, ensemble):
    request(ensemble.leader(), "PUT", "/v1/operator/history", b'{"Bytes": 1048576}')  # To trim it.
    train_keys(bench, ensemble, ["put", "get", "follow"])
    bench.load(ensemble, "put", 32, keys=KEYS, value_bytes=4096)
    for locks in (KEYS, 1):
        bench_locks.measure_rate(bench, [ensemble], 32, locks, "locks")
    bench_registry.register_blocks(ensemble, 0, 1)
    with bench_registry.Changes(ensemble.leader(), bench_registry.BLOCK_INSTANCES):
        for target in [*bench_registry.READS.values(), bench_registry.READ_ANEW]:
            bench.load(ensemble, "ask", 32, target=target, keys=bench_registry.BLOCK_SERVICES)


def train_etcd(bench, ensemble):
    train_keys(bench, ensemble, ["put", "cas", "get", "follow"])
    bench.load(ensemble, "fill-pods", 2, batch=16, keys=KEYS, value_bytes=4096)
    bench.load(ensemble, "kubernetes", 32, to="all", keys=KEYS, value_bytes=4096)


def train_zookeeper(bench, ensemble):
    train_keys(bench, ensemble, ["put", "get", "watch"])


def is_frequent(record):
    return max(map(int, record.partition("# Counter Values:")[2].split()), default=0) >= COUNT_MIN


def merge(*arguments):
    return subprocess.run(["llvm-profdata-19", "merge", *arguments], check=True, text=True,
                          stdout=subprocess.PIPE).stdout


def write_archive():
    records = merge("--text", "--sparse", "--output=-", *WORK.glob("*.profraw")).split("\n\n")
    frequent = [record + "\n\n" for record in records if is_frequent(record)]
    text, indexed = WORK / "conclave.proftext", WORK / "conclave.profdata"
    text.write_text("".join(frequent))
    merge(f"--output={indexed}", text)
    entry = tarfile.TarInfo(indexed.name)
    entry.size = indexed.stat().st_size
    with tarfile.open(ARCHIVE, "w:xz") as archive:
        archive.addfile(entry, io.BytesIO(indexed.read_bytes()))
    say(f"{ARCHIVE} has {len(frequent):,} functions; now run `scripts/bench cost --record`")


def run(arguments):
    for command in (["--preset", "training"], ["--build", "--preset", "training"]):
        subprocess.run(["cmake", *command], cwd=ROOT, check=True)
    arguments.binary = ROOT / "build" / "training" / "conclave"
    os.environ["LLVM_PROFILE_FILE"] = f"{WORK}/%m.profraw"
    bench = method.new_bench(arguments, full_seconds=2)
    bench.rounds = 1
    for ensemble, train in [(Conclave("http", 3, arguments.built), train_http),
                            (ConclaveAsEtcd("etcd", 3, arguments.built), train_etcd),
                            (bench_zookeeper.ConclaveAsZooKeeper(arguments), train_zookeeper)]:
        with method.configured(ensemble, arguments).running():
            train(bench, ensemble)
            ensemble.stop()  # A server writes its counts when it exits.
    bench_dns.compare(method.configured(Conclave("conclave", 1, arguments.built), arguments),
                      bench_dns.WORKLOADS, 1, 1)
    write_archive()
