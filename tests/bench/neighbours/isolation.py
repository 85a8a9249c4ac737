"""A quiet client beside each careless one, on three servers of Conclave, and of etcd or ZooKeeper.

docs/internals/isolation.md describes the method.
"""

import contextlib
import json
import pathlib
import statistics
import subprocess
import sys
import threading
import time

from bench_measure import Bench, say
from bench_servers import Conclave, Etcd, Member, free_ports
from bench_zookeeper import ReleasedZooKeeper

import careless_clients
from etcd_client import gateway
from neighbours import leaking
from neighbours.quiet_clients import FAILURES, Bystanders
from zookeeper_client import four_letters

CLIENTS = careless_clients.CLIENTS
MEMORY_CAP = 1 << 30
STALL_AIM_S = P99_AIM_S = 0.05
THROUGHPUT_AIM = 0.95
AFTERMATH_S = 6  # Longer than what the quiet client holds would last without a renewal.


class SharedConclave(Conclave):
    def __init__(self, binary):
        super().__init__("conclave", 3, binary.parent)
        self.binary = binary
        for member in self.members:
            member.ports += free_ports(1)

    def config(self, member):
        config = super().config(member)
        del config["performance"]  # All systems run with their default timeouts.
        config["ports"] |= {"etcd": member.ports[4], "zookeeper": member.ports[5]}
        # What a server derives from a cgroup of that size.
        config["limits"]["memory_budget_bytes"] = MEMORY_CAP // 8
        return {**config, "session_ttl_min": "1s", "log_level": "info"}

    def addresses(self, member):
        return {protocol: f"127.0.0.1:{member.ports[number]}"
                for protocol, number in {"consul": 0, "etcd": 4, "zookeeper": 5}.items()}


class SharedEtcd(Etcd):
    def __init__(self):
        super().__init__("etcd", 3)

    def command(self, member):
        return ["env", f"GOMEMLIMIT={MEMORY_CAP * 3 // 4}", *super().command(member)]

    def addresses(self, member):
        return {"etcd": f"127.0.0.1:{member.port}"}


class SharedZooKeeper(ReleasedZooKeeper):
    java_options = (f"-Xmx{MEMORY_CAP * 3 // 4}", "-XX:+ExitOnOutOfMemoryError")

    def __init__(self):
        super().__init__(None)

    def addresses(self, member):
        return {"zookeeper": f"127.0.0.1:{member.port}"}


PEERS = {"etcd": SharedEtcd, "zookeeper": SharedZooKeeper}


def add_options(group):
    group.add_argument("--careless", action="append", help="only this client; may be repeated")
    group.add_argument("--leaks", nargs="*", metavar="TEXT",
                       help="leak all that can stay open, or what has such a text in its name")
    group.add_argument("--scale", action="append", type=float, help="in place of 1 and 10")
    group.add_argument("--no-peers", action="store_true", help="measure only Conclave")
    group.add_argument("--baseline", type=pathlib.Path,
                       help="an earlier Conclave, to compare the throughput of one client with")


class MemoryCap:
    """A context manager that kills each server whose anonymous memory exceeds the cap."""

    def __init__(self, members):
        self.peak = 0
        self.is_over = threading.Event()
        self.thread = threading.Thread(target=self.watch, args=(members,))

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.is_over.set()
        self.thread.join()

    def watch(self, members: list[Member]):
        while not self.is_over.wait(0.05):
            for member in members:
                with contextlib.suppress(OSError, IndexError):
                    status = pathlib.Path(f"/proc/{member.pid}/status").read_text()
                    used = int(status.split("RssAnon:")[1].split()[0]) << 10
                    self.peak = max(self.peak, used)
                    if used > MEMORY_CAP:
                        member.process.kill()


def term_of(addresses):
    """Raft's term, or ZooKeeper's epoch."""
    if "etcd" in addresses:
        _, status = gateway(addresses["etcd"], "/v3/maintenance/status", {})
        return int(json.loads(status)["raftTerm"])
    return int(four_letters(addresses["zookeeper"], "srvr").split("Zxid: ")[1].split()[0], 16) >> 32


def measure(ensemble, name, protocol, scale, seconds):
    """Both clients use the leader of a new cluster."""
    result = {"careless": name, "scale": scale, "system": ensemble.name}
    with contextlib.ExitStack() as stack:
        stack.callback(ensemble.remove_files)
        stack.callback(ensemble.stop)
        ensemble.start()
        cap = stack.enter_context(MemoryCap(ensemble.members))
        leader = ensemble.leader()
        addresses = ensemble.addresses(leader)
        quiet = stack.enter_context(Bystanders(addresses))
        term = term_of(addresses)
        careless = stack.enter_context(subprocess.Popen(
            [sys.executable, careless_clients.__file__, name, addresses[protocol],
             f"--scale={scale}", f"--seconds={seconds}"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        stack.callback(careless.kill)
        is_ready = careless.stdout.readline() == "ready\n"
        quiet.begin_writes()
        if "consul" in addresses:
            quiet.measure_stalls(addresses["consul"], leader.pid)
        result["its_requests"] = careless.communicate("\n")[0].strip() if is_ready else ""
        time.sleep(0.5)
        result |= {"p99_s": quiet.p99_s(), "stall_s": quiet.stall_s}
        time.sleep(AFTERMATH_S)
        result |= {"killed": sum(member.process.poll() is not None for member in ensemble.members),
                   "peak_bytes": cap.peak, "failed_writes": quiet.failed_writes}
        try:
            result |= {"elections": term_of(addresses) - term, "lost": quiet.losses()}
        except (*FAILURES, AssertionError, LookupError) as error:
            result |= {"elections": None, "lost": [f"its server: {error!r}"]}
    return result


def is_harmless(result):
    return result["elections"] == 0 and not result["lost"] and not result["killed"]


def print_row(result):
    stall = "" if result["stall_s"] is None else f"{result['stall_s'] * 1000:.0f} ms"
    verdict = "HARMED" if not is_harmless(result) else ""
    if not verdict and not result["its_requests"]:
        verdict = "NOT RUN"  # The careless client has failed.
    if result["system"] == "conclave" and not verdict:
        is_met = result["p99_s"] <= P99_AIM_S and (result["stall_s"] or 0) <= STALL_AIM_S
        verdict = "aims met" if is_met else "aim MISSED"
    lost = ", ".join(result["lost"]) or "-"
    print(f"{result['careless']:<20}{result['scale']:>5g} {result['system']:<10}"
          f"{result['p99_s'] * 1000:>7.0f} ms{stall:>9}{result['peak_bytes'] >> 20:>6} MiB"
          f"{result['elections']!s:>10}{result['killed']:>7}  {lost:<12} "
          f"{verdict:<11}{result['its_requests']}", flush=True)


def compare_throughput(arguments, binary):
    """One client with 64 connections, on one server of each version."""
    bench = Bench(arguments)
    ours, baseline = (Conclave(name, 1, arguments.built) for name in ("conclave", "baseline"))
    ours.binary, baseline.binary = binary, arguments.baseline.resolve()
    with contextlib.ExitStack() as stack:
        for ensemble in (ours, baseline):
            stack.callback(ensemble.stop)
            ensemble.start()
            bench.load(ensemble, "fill", 64)
        for workload in ("get", "put"):
            ratio = statistics.median(
                bench.load(ours, workload, 64)["per_second"]
                / bench.load(baseline, workload, 64)["per_second"] for _ in range(bench.rounds))
            print(f"one client, {workload}: {ratio:.2f} of the baseline's rate; aim "
                  f"{'met' if ratio >= THROUGHPUT_AIM else 'MISSED'}")


def run_leaks(arguments, binary):
    results = leaking.run(binary, arguments.leaks or [""],
                          max(arguments.scale or [1 if arguments.quick else 10]))
    arguments.json.write_text(json.dumps(results, indent=1) + "\n")
    if not results:
        sys.exit("scripts/bench: no leak has such a name")
    if any("harm" in result for result in results):
        sys.exit("scripts/bench: a leak has harmed a node or the quiet client")


def run(arguments):
    binary = (arguments.binary or arguments.built / "conclave").resolve()
    if arguments.leaks is not None:
        run_leaks(arguments, binary)
        return
    if unknown := set(arguments.careless or []) - set(CLIENTS):
        sys.exit(f"scripts/bench: no careless client {unknown.pop()}: use {', '.join(CLIENTS)}")
    print(f"{'careless client':<20}{'size':>5} {'system':<10}{'quiet p99':>10}{'stall':>9}"
          f"{'memory':>10}{'elections':>10}{'killed':>7}  {'lost':<24}its requests")
    results = []
    for name in arguments.careless or CLIENTS:
        protocol = CLIENTS[name][0]
        for scale in arguments.scale or ([1] if arguments.quick else [1, 10]):
            has_peer = protocol in PEERS and not arguments.no_peers
            for ensemble in [SharedConclave(binary), *([PEERS[protocol]()] if has_peer else [])]:
                results.append(measure(ensemble, name, protocol, scale, arguments.seconds or 10))
                print_row(results[-1])
    if arguments.baseline:
        compare_throughput(arguments, binary)
    arguments.json.write_text(json.dumps(results, indent=1) + "\n")
    say(f"all figures: {arguments.json}")
    ours = [result for result in results if result["system"] == "conclave"]
    if not all(is_harmless(result) for result in ours):
        sys.exit("scripts/bench: a careless client has harmed the quiet one")
    if not all(result["its_requests"] for result in ours):
        sys.exit("scripts/bench: a careless client could not run")
