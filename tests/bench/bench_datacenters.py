"""Several datacenters on this machine: what forwarding adds to a read, how far a mirror lags under
load, and what links cost while idle. The round trip of loopback is included in every figure."""

import json
import statistics
import subprocess
import time

from bench_measure import Bench, say
from bench_servers import Conclave, request
from bench_watches import cpu_seconds
from http_client import Connection

CHANGES_PER_SECOND = 5000
IDLE_DATACENTERS = 20
IDLE_SERVERS = 3
SETTLE_S = 10


class Site(Conclave):
    def command(self, member):
        return [*super().command(member), "-datacenter", self.name,
                "-serf-wan-port", str(member.ports[4])]

    def join(self, other):
        request(self.leader(), "PUT", f"/v1/agent/join/127.0.0.1:{other.members[0].ports[4]}?wan=1")


def forwarding_us(bench, here, there):
    """The medians of a read at the other datacenter itself, and of one through this one."""
    request(there.leader(), "PUT", "/v1/kv/far", b"x" * 256)
    rounds = [[bench.load(site, "ask", 1, target=f"/v1/kv/far?dc={there.name}")["p50_us"]
               for site in (there, here)] for _ in range(bench.rounds)]
    return [statistics.median(column) for column in zip(*rounds, strict=True)]


def mirror_lags_ms(bench, here, there):
    """From the acknowledgement of a write until a blocking query at the mirror returns it."""
    request(here.leader(), "PUT", f"/v1/operator/mirror/{there.name}",
            json.dumps({"Subjects": ["kv:bench/*"]}).encode())
    source, mirror = (Connection(site.leader().address) for site in (there, here))
    command = bench.command(there, "put", 64, rate=CHANGES_PER_SECOND,
                            seconds=bench.seconds * bench.rounds)
    lags = []
    with subprocess.Popen(command, stdout=subprocess.PIPE) as load:
        time.sleep(1)
        while load.poll() is None:
            key = f"/v1/kv/bench/probe-{len(lags)}"
            index = mirror.request("GET", key).index()
            source.request("PUT", key)
            began = time.monotonic()
            while mirror.request("GET", f"{key}?index={index}").status != 200:
                pass
            lags.append((time.monotonic() - began) * 1000)
            time.sleep(0.01)
        return lags, json.load(load.stdout)["per_second"]


def idle_share(site, seconds):
    """Of a core, for the busiest server."""
    before = [cpu_seconds(member.pid) for member in site.members]
    time.sleep(seconds)
    return max(cpu_seconds(member.pid) - then
               for member, then in zip(site.members, before, strict=True)) / seconds


def measure_pair(bench, sites):
    here, there = sites
    here.join(there)
    direct, forwarded = forwarding_us(bench, here, there)
    print(f"a read: {direct:.0f} µs there, {forwarded:.0f} µs from another datacenter; "
          f"{forwarded - direct:.0f} µs more (goal < 300)")
    lags, rate = mirror_lags_ms(bench, here, there)
    percentiles = statistics.quantiles(lags, n=100)
    print(f"a mirror at {rate:.0f} changes/s: lag p50 {percentiles[49]:.1f} ms, "
          f"p99 {percentiles[98]:.1f} ms (goal < 50)")
    return {"direct_us": direct, "forwarded_us": forwarded, "lags_ms": lags}


def measure_idle(bench, sites):
    first, *others = sites
    seconds = 10 * bench.seconds
    alone = idle_share(first, seconds)
    for other in others:
        other.join(first)
    time.sleep(SETTLE_S)
    linked = idle_share(first, seconds)
    members = json.loads(request(first.leader(), "GET", "/v1/agent/members?wan=1"))
    print(f"an idle server: {alone:.1%} of a core alone, {linked:.1%} among {len(sites)} "
          f"datacenters with {sum(one['Status'] == 1 for one in members)} live servers "
          "(goal < 2 %)")
    return {"idle_alone": alone, "idle_linked": linked}


def run(arguments):
    bench = Bench(arguments)
    idle_count = 4 if arguments.quick else IDLE_DATACENTERS
    for measure, count, size in ((measure_pair, 2, 1), (measure_idle, idle_count, IDLE_SERVERS)):
        sites = [Site(f"dc{number}", size, arguments.built) for number in range(count)]
        say(f"{count} datacenters of {size}")
        try:
            for site in sites:
                site.start()
            bench.results.append({"workload": "datacenters", **measure(bench, sites)})
        finally:
            for site in sites:
                site.stop()
                site.remove_files()
    bench.save(arguments.json)
