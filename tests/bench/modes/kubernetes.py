"""Kubernetes' mix of calls (kubernetes_mix.h) over TLS, on Conclave's etcd port and on etcd.

One system runs at a time. A state of more than 1 GB is measured twice: at 1 GB and at its size.
"""

import os
import shutil
import sys

from bench_etcd import ConclaveAsEtcd
from bench_measure import say
from bench_servers import WORK, Etcd
from bench_tls import CERTIFICATE, KEY, make_certificate
from modes import method

POD_BYTES = 4096
BASE_MEGABYTES = 1_000
QUICK_MEGABYTES = 200
PODS_IN_A_TRANSACTION = 128
PODS_IN_A_FILL = 128_000
# A value of 4 KiB takes two pages, and a server has a log too.
DISK_BYTES_PER_BYTE = 2.2
RATE_AIM = 3
P99_AIM = 0.5
LARGE_STATE_AIM = 0.7


def etcd_version():
    return method.version_of("etcd", "--version")


class ConclaveForKubernetes(ConclaveAsEtcd):
    """Conclave has no quota by default."""

    load_flags = ("--tls",)

    def config(self, member):
        files = {"cert_file": str(CERTIFICATE), "key_file": str(KEY)}
        return super().config(member) | {"tls": {"etcd": files}}


class EtcdForKubernetes(Etcd):
    """Serves gRPC over TLS, and the health checks of this script on a port without TLS."""

    load_flags = ("--tls",)

    def load_port(self, member):
        return member.ports[4]

    def command(self, member):
        plain = f"http://{member.ip}:{member.port}"
        secure = f"https://{member.ip}:{self.load_port(member)}"
        # With a port for gRPC alone, etcd serves TLS without Go's slower HTTP server.
        if not etcd_version().startswith("3.4."):
            listeners = [f"--listen-client-urls={secure}", f"--listen-client-http-urls={plain}"]
        else:
            listeners = [f"--listen-client-urls={secure},{plain}"]
        words = [word for word in super().command(member) if "-client-urls" not in word]
        return [*words, *listeners, f"--advertise-client-urls={secure}",
                f"--cert-file={CERTIFICATE}", f"--key-file={KEY}",
                f"--quota-backend-bytes={1 << 36}"]


def add_options(group):
    group.add_argument("--servers", type=int, choices=(1, 3), default=3,
                       help="1 needs a third of the disk")


def megabytes_of(arguments):
    if arguments.megabytes is None:
        return QUICK_MEGABYTES if arguments.quick else BASE_MEGABYTES
    if arguments.megabytes <= 0:
        sys.exit("scripts/bench: --megabytes must be positive")
    return arguments.megabytes


def name_of(megabytes):
    return f"kubernetes-{megabytes}"


def check_disk(megabytes, servers):
    needed, free = megabytes * 1e6 * DISK_BYTES_PER_BYTE * servers, shutil.disk_usage(WORK).free
    if needed > free:
        sys.exit(f"scripts/bench: the state needs about {needed / 1e9:.0f} GB in {WORK}, which has "
                 f"{free / 1e9:.0f} GB; use fewer --megabytes, or --servers 1")


def measure(bench, ensemble, sizes, seconds):
    """Grows the state to each of the sizes, in megabytes of values, and runs the mix there."""
    filled = 0
    for megabytes in sizes:
        pods = megabytes * 1_000_000 // POD_BYTES
        for first in range(filled, pods, PODS_IN_A_FILL):
            say(f"  filling {first * POD_BYTES / 1e6:,.0f} of {megabytes:,} MB")
            bench.load(ensemble, "fill-pods", 2, first_key=first, batch=PODS_IN_A_TRANSACTION,
                       keys=min(PODS_IN_A_FILL, pods - first), value_bytes=POD_BYTES)
        filled = pods
        os.sync()
        bench.canary()
        method.repeat(bench, ensemble, name_of(megabytes), "kubernetes", method.CONNECTIONS,
                      to="all", keys=pods, value_bytes=POD_BYTES, seconds=seconds,
                      warm_up=seconds / 4)


def compare(bench, parts, arguments, sizes, seconds):
    check_disk(sizes[-1], arguments.servers)
    conclave = method.configured(
        ConclaveForKubernetes("conclave", arguments.servers, arguments.built), arguments)
    make_certificate(conclave.binary)
    peers = [] if arguments.no_peers else [EtcdForKubernetes("etcd", arguments.servers)]
    for ensemble in [conclave, *peers]:
        with parts.attempt(f"the Kubernetes mix on {ensemble.name}"), ensemble.running():
            measure(bench, ensemble, sizes, seconds)


def print_results(bench, sizes):
    medians = method.figures(bench)
    method.print_markdown(
        ["state", "server", "calls", "p50", "p99", "CPU per call: all servers, the client"],
        [[f"{megabytes:,} MB", server, f"{row['per_second']:,.0f}/s",
          f"{row['p50_us'] / 1e3:.1f} ms", f"{row['p99_us'] / 1e3:.1f} ms",
          f"{row['cpu_us_per_op']:.0f}, {row['client_cpu_us_per_op']:.0f} µs"]
         for megabytes in sizes for server in ("conclave", "etcd")
         if (row := medians.get((name_of(megabytes), server)))])
    last_rounds = {(one["workload"], one["server"]): one["calls"] for one in bench.results
                   if "calls" in one}
    for (name, server), calls in last_rounds.items():
        print(f"{name}, {server}, p99 in the last round: " + ", ".join(
            f"{call} {one['p99_us'] / 1e3:.1f} ms" for call, one in calls.items()))
    print()


def print_aims(bench, sizes):
    medians = method.figures(bench)
    ours = [medians.get((name_of(megabytes), "conclave")) for megabytes in sizes]
    for megabytes, conclave in zip(sizes, ours):
        etcd = medians.get((name_of(megabytes), "etcd"))
        if conclave and etcd:
            rate, p99 = (conclave[figure] / etcd[figure] for figure in ("per_second", "p99_us"))
            print(f"{megabytes:,} MB: {rate:.2f} times the rate of etcd {etcd_version()}, "
                  f"aim >= {RATE_AIM}: {method.outcome(rate >= RATE_AIM)}")
            print(f"{megabytes:,} MB: {p99:.2f} times its p99, "
                  f"aim <= {P99_AIM}: {method.outcome(p99 <= P99_AIM)}")
    if len(ours) == 2 and all(ours):
        ratio = ours[1]["per_second"] / ours[0]["per_second"]
        print(f"{sizes[1]:,} MB: {ratio:.2f} of the rate on {sizes[0]:,} MB, "
              f"aim >= {LARGE_STATE_AIM}: {method.outcome(ratio >= LARGE_STATE_AIM)}")


def run(arguments):
    megabytes = megabytes_of(arguments)
    sizes = sorted({min(megabytes, BASE_MEGABYTES), megabytes})
    bench, parts = method.new_bench(arguments, quick_seconds=10, full_seconds=20), method.Parts()
    compare(bench, parts, arguments, sizes, bench.seconds)
    print_results(bench, sizes)
    print_aims(bench, sizes)
    parts.finish(bench, arguments.json)
