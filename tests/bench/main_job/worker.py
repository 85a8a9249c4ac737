"""Measures one cluster for one round. table.py runs this program in new namespaces.

It reads the name of a phase from each line of its input, and answers with a line of JSON. The
processes that it leaves behind end with its PID namespace.
"""

import json
import os
import pathlib
import random
import resource
import select
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from bench_servers import Member, request
from bench_zookeeper import status_bytes
from main_job.cluster import DNS_PORT, Cluster, cut_power
from main_job.figures import Sample, median_of, parse_dnsperf, parse_wrk

import http_client
from waiting import NotInTime, eventually

Figures = Iterator[tuple[str, Sample]]

INSTANCES, CHECK_FAILURES = 40, 10
BURST, BURST_CLIENTS = 500, 8
LONE_SCRIPTS, QUEUED_SCRIPTS = 9, 20
IN_FLIGHT, LOAD_S = 32, 3
HEALTHY = "/v1/health/service/web?passing"
LIMIT_S = 90
SETTLE_S = 5
# Time for a blocking query to reach a server before the change that it waits for.
WATCH_SETUP_S = 0.05
# Longer than the intervals of both systems' heartbeats and renewals.
FAULT_WINDOW_S = 10
WRITE_TIMEOUT_S = 1
# A load generator has one busy thread. Above this share of a core, it may be the bottleneck.
SATURATED = 0.9


def time_until(condition: Callable[[], bool], began: float) -> Sample:
    try:
        eventually(condition, deadline_s=LIMIT_S, pause_s=0.01)
    except NotInTime:
        return Sample(LIMIT_S, is_limited=True)
    return Sample(time.monotonic() - began)


def time_to_watcher(cluster: Cluster, change: Callable[[], object], entries: int,
                    target: str = HEALTHY) -> Sample:
    """From the start of `change` until a blocking query at the consumer has that many entries."""
    def make_change() -> float:
        time.sleep(WATCH_SETUP_S)
        began = time.monotonic()
        change()
        return began

    def read(query: str) -> http_client.Answer:
        answer = watcher.request("GET", f"{target}{'&' if '?' in target else '?'}{query}")
        if answer.status != 200:
            raise OSError(f"{target}: {answer.status} {answer.text()}")
        return answer

    with http_client.Connection(cluster.consumer.address) as watcher, ThreadPoolExecutor() as pool:
        answer = read("index=0")
        if len(answer.json()) == entries:
            raise OSError(f"{target} has {entries} entries before the change")
        changed, deadline = pool.submit(make_change), time.monotonic() + WATCH_SETUP_S + LIMIT_S
        while time.monotonic() < deadline:
            answer = read(f"index={answer.index()}&wait=5s")
            arrived = time.monotonic()
            if len(answer.json()) == entries:
                return Sample(arrived - changed.result())
        changed.result()  # Raises if the change has failed.
        return Sample(LIMIT_S, is_limited=True)


def time_of_scripts(cluster: Cluster, lock: str, agents: list[Member]) -> Sample:
    """Starts a script at each agent, and waits until all have taken and released the lock."""
    began = time.monotonic()
    scripts = [subprocess.Popen(cluster.lock_command(agent, lock, "true"), stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
               for agent in agents]
    for script in scripts:
        # With a timeout, Popen.wait() polls, which would add milliseconds.
        with open(os.pidfd_open(script.pid), "rb") as ended:
            if not select.select([ended], [], [], max(began + LIMIT_S - time.monotonic(), 0))[0]:
                return Sample(LIMIT_S, is_limited=True)
        if script.wait() != 0:
            raise OSError(f"the lock {lock} failed: {script.communicate()[0]}")
    return Sample(time.monotonic() - began)


def rate_of(command: list[str], parse: Callable[[str], Sample]) -> Sample:
    def cpu_seconds() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    before = cpu_seconds()
    report = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True)
    return parse(report.stdout)._replace(is_limited=cpu_seconds() - before > SATURATED * LOAD_S)


def register(cluster: Cluster, service: str, number: int) -> None:
    request(cluster.provider, "PUT", "/v1/agent/service/register",
            {"Name": service, "ID": f"{service}-{number}", "Port": 1024 + number,
             "Check": {"TTL": "1h", "Status": "passing"}})


def register_burst(cluster: Cluster) -> None:
    with ThreadPoolExecutor(BURST_CLIENTS) as pool:
        list(pool.map(lambda number: register(cluster, f"burst{number}", number), range(BURST)))


def time_of_failed_check(cluster: Cluster) -> Sample:
    def report(status: str) -> None:
        request(cluster.provider, "PUT", f"/v1/agent/check/{status}/service:web-0")

    sample = time_to_watcher(cluster, partial(report, "fail"), INSTANCES - 1)
    time_to_watcher(cluster, partial(report, "pass"), INSTANCES)
    return sample


def hold_for_random_time(cluster: Cluster, agent: Member, lock: str) -> int:
    """Returns the process group of a script that still holds the lock."""
    holder = subprocess.Popen(
        cluster.lock_command(agent, lock, "sh", "-c", "echo held; exec sleep 600"),
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
        start_new_session=True)
    assert holder.stdout
    if holder.stdout.readline() != b"held\n":
        raise OSError(f"a script did not get the free lock {lock}")
    time.sleep(random.uniform(0, FAULT_WINDOW_S))
    return holder.pid


def kill_script(cluster: Cluster) -> Sample:
    os.killpg(hold_for_random_time(cluster, cluster.consumer, "killed"), signal.SIGKILL)
    return time_of_scripts(cluster, "killed", [cluster.consumer])


def kill_host(cluster: Cluster) -> Figures:
    holder = hold_for_random_time(cluster, cluster.provider, "dead")
    lock: list[Sample] = []

    def die_and_take_over() -> None:
        cut_power(cluster.provider)
        os.killpg(holder, signal.SIGSTOP)
        lock.append(time_of_scripts(cluster, "dead", [cluster.consumer]))

    yield "dead-instances", time_to_watcher(cluster, die_and_take_over, 0)
    yield "dead-lock", lock[0]


def kill_leader(cluster: Cluster) -> Sample:
    def write() -> bool:
        return http_client.request(cluster.consumer.address, "PUT", "/v1/kv/key", "value",
                                   timeout=WRITE_TIMEOUT_S).status == 200

    leader = cluster.leader()
    eventually(write, "writes fail before the leader is killed")
    time.sleep(random.random())
    began = time.monotonic()
    leader.process.kill()
    leader.process.wait()
    return time_until(write, began)


def start(cluster: Cluster) -> Figures:
    cluster.start()
    time.sleep(SETTLE_S)
    yield from ()


def measure_speed(cluster: Cluster) -> Figures:
    provider, consumer = cluster.provider, cluster.consumer
    yield "registration", median_of([
        time_to_watcher(cluster, partial(register, cluster, "web", number), number + 1)
        for number in range(INSTANCES)])
    yield "check", median_of([time_of_failed_check(cluster) for _ in range(CHECK_FAILURES)])
    for row, target in [("lookups", HEALTHY), ("cached", f"{HEALTHY}&cached")]:
        yield row, rate_of(["wrk", "-t1", f"-c{IN_FLIGHT}", f"-d{LOAD_S}s",
                            f"http://{consumer.address}{target}"], parse_wrk)
    questions = consumer.data / "questions"
    questions.write_text("web.service.consul A\n")
    yield "dns", rate_of(["dnsperf", "-s", consumer.ip, "-p", str(DNS_PORT), "-d", str(questions),
                          "-l", str(LOAD_S), "-q", str(IN_FLIGHT)], parse_dnsperf)
    services = len(json.loads(request(consumer, "GET", "/v1/catalog/services")))
    yield "burst", time_to_watcher(cluster, partial(register_burst, cluster), services + BURST,
                                   "/v1/catalog/services")
    yield "lock", median_of([time_of_scripts(cluster, "lone", [provider])
                             for _ in range(LONE_SCRIPTS)])
    yield "queue", time_of_scripts(cluster, "queue", [provider, consumer] * (QUEUED_SCRIPTS // 2))
    yield "memory", Sample(status_bytes(consumer, "VmRSS"))


def measure_faults(cluster: Cluster) -> Figures:
    # The script runs on the host that survives, so the two faults can overlap.
    with ThreadPoolExecutor() as pool:
        killed = pool.submit(kill_script, cluster)
        yield from kill_host(cluster)
        yield "killed-lock", killed.result()
    yield "election", kill_leader(cluster)


PHASES = {"start": start, "speed": measure_speed, "faults": measure_faults}


def main() -> None:
    if os.getppid() != 1:
        sys.exit("This program changes the firewall. Run it through scripts/bench summary.")
    name, binary, settings = sys.argv[1:]
    cluster = Cluster(name, pathlib.Path(binary), json.loads(settings))
    try:
        for line in sys.stdin:
            print(json.dumps(dict(PHASES[line.strip()](cluster))), flush=True)
    except (OSError, NotInTime, subprocess.CalledProcessError) as error:
        sys.exit(f"scripts/bench: {name}: {error}")
    finally:
        cluster.kill()
        cluster.remove_files()


if __name__ == "__main__":
    main()
