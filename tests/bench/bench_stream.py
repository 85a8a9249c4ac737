"""Measures write-to-client latency for 1,000 watchers of /v1/stream on three servers, at 20,000
events per second in total: first on a stable cluster, then across ten server kills. Each watcher
must receive exactly the changes to its keys, in order, once."""

import json
import os
import subprocess
import sys

from bench_measure import Bench, say
from bench_servers import SHORT_ELECTIONS, WORK, Conclave

WATCHERS = 1000
EVENTS_PER_SECOND = 20_000
KILLS = 10
GOAL_P99_MS = 20
# The goal applies only if CPU steal time is at most this fraction.
QUIET_LOST_SHARE = 0.02
# Number of distinct key sets that are watched.
SHAPES = {"each change concerns one": WATCHERS, "each change concerns all": 1}


def measure(ensemble, program, groups, seconds):
    command = [program, "--groups", str(groups), "--followers", str(WATCHERS),
               "--events", str(EVENTS_PER_SECOND), "--seconds", str(seconds)]
    for member in ensemble.members:
        command += ["--port", str(member.port), "--pid", str(member.pid)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"scripts/bench: {done.stderr}{done.stdout}")
    return json.loads(done.stdout.splitlines()[-1])


def measure_kills(arguments, program, kills):
    # Point the test servers at the binary, and put their files on the benchmark disk.
    os.environ["CONCLAVE_BINARY"] = str(arguments.built / "conclave")
    os.environ["TMPDIR"] = str(WORK)
    from cluster import Cluster
    from stream_kills import StreamKills
    limits = {"http_max_conns_per_client": 100_000}
    with Cluster(3, config={"log_level": "warn", "limits": limits, **SHORT_ELECTIONS}) as cluster:
        run = StreamKills(cluster, program, followers=WATCHERS, groups=WATCHERS,
                          events=EVENTS_PER_SECOND)
        return run.run(kills)


def describe(figures):
    return (f"{figures['events_per_second']:.0f} events a second, "
            f"{figures['cpu_us_per_event']:.1f} us of all servers' CPU for each; from write to "
            f"client p50 {figures['p50_ms']:.1f} ms, p99 {figures['p99_ms']:.1f} ms; "
            f"lost CPU {100 * figures['lost_cpu_share']:.1f} %")


def judge(rounds):
    quiet = [one for one in rounds if one["lost_cpu_share"] <= QUIET_LOST_SHARE]
    if not quiet:
        return "the machine was never quiet: ask for more --rounds"
    # Writers wait for responses, so a slow cluster receives less load.
    met = sum(one["events_per_second"] >= 0.99 * EVENTS_PER_SECOND and one["p99_ms"] <= GOAL_P99_MS
              for one in quiet)
    verdict = "met in all" if met == len(quiet) else f"MISSED in {len(quiet) - met}"
    return f"{verdict} of {len(quiet)} quiet rounds"


def run(arguments):
    bench = Bench(arguments)
    program = str(arguments.built / "tests" / "bench" / "bench_stream")
    seconds = arguments.seconds or (5 if arguments.quick else 20)
    ensemble = Conclave("conclave", 3, arguments.built)
    bench.canary()
    try:
        ensemble.start()
        say(f"{WATCHERS} followers")
        for _ in range(bench.rounds):
            for name, groups in SHAPES.items():
                figures = measure(ensemble, program, groups, seconds)
                bench.results.append({"workload": "stream", "shape": name, **figures})
                print(f"{name}: {describe(figures)}", flush=True)
    finally:
        ensemble.stop()
        ensemble.remove_files()
    for name in SHAPES:
        rounds = [one for one in bench.results if one["shape"] == name]
        print(f"{name}, goal p99 <= {GOAL_P99_MS} ms at full rate: {judge(rounds)}")
    kills = 3 if arguments.quick else KILLS
    say(f"the same while servers are killed {kills} times")
    figures = measure_kills(arguments, program, kills)
    bench.results.append({"workload": "stream-kills", **figures})
    print(f"{kills} kills: {figures['events']} events over {figures['connections']} connections, "
          f"each follower got exactly its changes, in order, each once")
    bench.print_canaries()
    bench.save(arguments.json)
