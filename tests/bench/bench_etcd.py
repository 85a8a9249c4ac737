"""Conclave's etcd API beside etcd, both asked by the same gRPC client."""

import json
import time

from bench_join import MemoryPeak
from bench_measure import Bench, print_memory, print_table, say
from bench_servers import Conclave, Etcd

LISTED_KEYS = 1_000_000
PAGE_KEYS = 10_000


class ConclaveAsEtcd(Conclave):
    protocol = "etcd"

    def load_port(self, member):
        return member.ports[4]

    def command(self, member):
        words = super().command(member)
        settings = json.dumps({"ports": {"etcd": self.load_port(member)}})
        return [*words[:2], "-hcl", settings, *words[2:]]


def compare_calls(bench, ensembles):
    for ensemble in ensembles:
        bench.load(ensemble, "fill", 64)
        ensemble.restart()
    bench.interleave(ensembles, "get", 64)
    bench.interleave(ensembles, "get", 64, to="all")
    for workload in ["put", "cas"]:
        bench.interleave(ensembles, workload, 64)
    bench.interleave(ensembles, "watch", 100)


def compare_lists(bench, servers):
    for server in servers:
        say(f"{server.name}: {LISTED_KEYS:,} keys")
        bench.load(server, "fill-many", 8, keys=LISTED_KEYS)
        peak = MemoryPeak(server.members[0].pid)
        peak.start()
        began = time.monotonic()
        result = bench.load(server, "list", 1, keys=LISTED_KEYS, batch=PAGE_KEYS)
        result.update(seconds=time.monotonic() - began, peak_bytes=peak.stop())
        print(f"{server.name}: {LISTED_KEYS:,} keys in pages of {PAGE_KEYS:,}: "
              f"{result['seconds']:.1f} s, at most {result['peak_bytes'] / 1e6:.0f} MB anonymous")


def run(arguments):
    bench = Bench(arguments)
    for size, compare in [(3, compare_calls), (1, compare_lists)]:
        ensembles = [ConclaveAsEtcd("conclave", size, arguments.built), Etcd("etcd", size)]
        try:
            for ensemble in ensembles:
                ensemble.start()
            compare(bench, ensembles)
        finally:
            for ensemble in ensembles:
                ensemble.stop()
                ensemble.remove_files()
    table = bench.medians()
    print_table(table, ["conclave", "etcd"])
    print_memory(table)
    bench.print_canaries()
    bench.save(arguments.json)
