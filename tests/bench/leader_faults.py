"""Gaps in writes and lost locks while the leader of three servers is sick, beside etcd.

bench_failover.py runs this file as a program, because it needs network and mount namespaces of its
own. tests/bench/README.md describes the method.
"""

import argparse
import contextlib
import json
import pathlib
import shutil
import signal
import sys
import time

from bench_measure import say
from bench_servers import Conclave, Etcd
from faults.failover_clients import Clients, ConsulApi, EtcdApi
from faults.faulty_disk import ENDS_WITH_PARENT, FaultyDisk

import hosts

HOLDERS = 10
WARM_UP_S = 1.5
GOAL_GAP_S = 1.5
FAULTS = {
    "killed": lambda leader: leader.process.kill(),
    "paused": lambda leader: leader.process.send_signal(signal.SIGSTOP),
    "cut-off": lambda leader: leader.network.cut_off(),
    "hung-disk": lambda leader: leader.disk.hang(),
    "slow-disk": lambda leader: leader.disk.slow_down(),
    "full-disk": lambda leader: leader.disk.fill(),
}


class OnHosts:
    """A mixin for ensembles: every member runs on its own host."""

    def command(self, member):
        return [*ENDS_WITH_PARENT, "ip", "netns", "exec", member.network.host,
                *super().command(member)]


class HostedConclave(OnHosts, Conclave):
    # The number is that of the API's port among a member's ports.
    apis = ((ConsulApi(), 0), (EtcdApi(), 4))

    def config(self, member):
        config = super().config(member)
        del config["performance"]  # Both systems run with their default timeouts.
        config["ports"]["etcd"] = member.ports[4]
        return {**config, "session_ttl_min": "1s", "log_level": "info"}


class HostedEtcd(OnHosts, Etcd):
    apis = ((EtcdApi(), 0),)


def kill(member):
    member.disk.heal()  # A process that waits for its disk cannot end.
    if member.process is not None:
        member.process.kill()
        member.process.wait()


def measure(ensemble, fault, seconds):
    """Runs a new cluster through one fault. Returns a result for each API."""
    with contextlib.ExitStack() as stack:
        for member in ensemble.members:
            member.network = hosts.OnHost()
            member.network.place(member.number + 1)
            stack.callback(member.network.remove)
            member.ip = member.network.ip
            disk = FaultyDisk(member.data)
            for directory in (disk.home, disk.path):
                stack.callback(shutil.rmtree, directory, ignore_errors=True)
            member.disk = stack.enter_context(disk)
            stack.callback(kill, member)
        ensemble.start()
        leader = ensemble.leader()
        healthy = [member for member in ensemble.members if member is not leader]
        groups = [stack.enter_context(
            Clients(api, [f"{member.ip}:{member.ports[port]}" for member in healthy], HOLDERS))
            for api, port in ensemble.apis]
        time.sleep(WARM_UP_S)
        if not ensemble.leads(leader) or not all(group.acknowledged for group in groups):
            sys.exit(f"scripts/bench: {ensemble.name} is not stable before the fault")
        begin = time.monotonic()
        FAULTS[fault](leader)
        time.sleep(seconds)
        end = time.monotonic()
        # A leader that still blocks the cluster has to go before the locks can be counted.
        kill(leader)
        results = []
        for group in groups:
            gap, has_lasted = group.longest_gap(begin, end)
            locks, sessions = group.losses()
            results.append({"fault": fault, "system": ensemble.name, "api": group.api.name,
                            "gap_s": gap, "has_lasted": has_lasted, "lost_locks": locks,
                            "lost_sessions": sessions,
                            "median_write_s": group.median_latency(begin, end)})
        return results


def print_table(results):
    """Prints the round with the worst gap, and the sum of the losses over all rounds."""
    rows = {}
    for result in results:
        rows.setdefault((result["fault"], result["system"], result["api"]), []).append(result)
    print(f"{'leader':<11}{'system':<22}{'longest gap':>12}{'median write':>14}{'locks lost':>12}"
          f"{'sessions lost':>15}")
    for (fault, system, api), rounds in rows.items():
        worst = max(rounds, key=lambda result: result["gap_s"])
        gap = f"{'> ' if worst['has_lasted'] else ''}{worst['gap_s']:.2f} s"
        median = f"{worst['median_write_s'] * 1000:.0f} ms" if worst["median_write_s"] else "none"
        locks, sessions = (sum(result[name] for result in rounds)
                           for name in ("lost_locks", "lost_sessions"))
        is_met = worst["gap_s"] <= GOAL_GAP_S and not locks and not sessions
        goal = "" if system == "etcd" else "  goal met" if is_met else "  goal MISSED"
        held = HOLDERS * len(rounds)
        print(f"{fault:<11}{f'{system}, {api}':<22}{gap:>12}{median:>14}{f'{locks} of {held}':>12}"
              f"{f'{sessions} of {held}':>15}{goal}")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--binary", type=pathlib.Path, required=True)
    parser.add_argument("--json", type=pathlib.Path, required=True)
    parser.add_argument("--rounds", type=int, required=True)
    parser.add_argument("--seconds", type=float, required=True)
    parser.add_argument("faults", nargs="+", choices=FAULTS)
    arguments = parser.parse_args()
    hosts.enter_own_network(keep_rights=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    results = []
    for fault in arguments.faults * arguments.rounds:
        conclave = HostedConclave("conclave", 3, arguments.binary.parent)
        conclave.binary = arguments.binary
        for ensemble in (conclave, HostedEtcd("etcd", 3)):
            say(f"{ensemble.name}: {fault} for {arguments.seconds:.0f} s")
            results += measure(ensemble, fault, arguments.seconds)
    print_table(results)
    arguments.json.write_text(json.dumps(results, indent=1))


if __name__ == "__main__":
    main()
