"""Benchmarks fair locks on three servers: handover latency, cost of waiters, and lock/unlock
throughput compared with etcd's Lock service."""

import json
import pathlib
import resource
import selectors
import socket
import statistics
import subprocess
import sys
import time

from bench_join import anonymous_bytes
from bench_measure import Bench, print_table, say
from bench_servers import Conclave, Etcd, fetch, wait_or_exit

HAND_OVERS = 100
WAITERS = 10_000
RELEASES = 200
QUEUE_DEADLINE_S = 600
# How long to check that the last release wakes no other waiter.
QUIET_S = 1.0
GOAL_HAND_OVER_MS = 2.0
GOAL_RATE = 3.0
# Maximum CPU relative to the run with ten waiters; allows for noise.
GOAL_CPU = 1.5


class LockClients:
    """A set of connections on one selector, each with one request in flight."""

    def __init__(self, members):
        self.selector = selectors.DefaultSelector()
        self.sockets, self.received = [], {}
        for number, member in enumerate(members):
            opened = socket.create_connection(("127.0.0.1", member.port))
            opened.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.selector.register(opened, selectors.EVENT_READ, number)
            self.sockets.append(opened)

    def send(self, number, method, target):
        self.sockets[number].sendall(
            f"{method} {target} HTTP/1.1\r\nHost: b\r\nContent-Length: 0\r\n\r\n".encode())

    def collect(self, count, seconds=60.0):
        """Returns (connection, time, body) for up to `count` responses; fewer on timeout."""
        answers, deadline = [], time.monotonic() + seconds
        while len(answers) < count and time.monotonic() < deadline:
            for key, _ in self.selector.select(max(deadline - time.monotonic(), 0)):
                now = time.monotonic()
                body = self._receive(key.data)
                if body is not None:
                    answers.append((key.data, now, body))
        return answers

    def _receive(self, number):
        text = self.received.pop(number, b"") + self.sockets[number].recv(65536)
        head, gap, body = text.partition(b"\r\n\r\n")
        if not gap or len(body) < int(head.lower().partition(b"content-length: ")[2].split()[0]):
            self.received[number] = text
            return None
        if not head.startswith(b"HTTP/1.1 200"):
            sys.exit(f"scripts/bench: {text.decode()}")
        return body.decode().strip()

    def close(self):
        self.selector.close()
        for opened in self.sockets:
            opened.close()


def wait_for_queue(member, lock, count):
    def is_queued():
        return json.loads(fetch(member, f"/v1/lock/{lock}") or "{}").get("Waiting") == count
    wait_or_exit(is_queued, f"{lock} does not have {count} waiters", QUEUE_DEADLINE_S, 0.002)


def hand_over(members, leader, lock, count):
    """Measures milliseconds from a release until the waiter's response, for two clients that
    alternate."""
    clients = LockClients(members)
    take = f"/v1/lock/{lock}?ttl=1h&wait=1h"
    clients.send(0, "PUT", take)
    fence, spans = clients.collect(1)[0][2], []
    for turn in range(count):
        holder, waiter = turn % 2, 1 - turn % 2
        clients.send(waiter, "PUT", take)
        wait_for_queue(leader, lock, 1)
        began = time.monotonic()
        clients.send(holder, "DELETE", f"/v1/lock/{lock}?fence={fence}")
        for number, at, body in clients.collect(2):
            if number == waiter:
                fence = body
                spans.append(1e3 * (at - began))
    clients.send(0, "DELETE", f"/v1/lock/{lock}?fence={fence}")
    clients.collect(1)
    clients.close()
    return spans


def measure_hand_overs(ensemble, count):
    leader = ensemble.leader()
    one, other = (member for member in ensemble.members if member is not leader)
    places = {"both at the leader": (leader, leader), "leader and follower": (leader, one),
              "both at one follower": (one, one), "two followers": (one, other)}
    spans = {name: [] for name in places}
    for number in range(4):
        for name, members in places.items():
            lock = f"hand-over/{number}/{name.replace(' ', '-')}"
            spans[name] += hand_over(members, leader, lock, count // 4)
    return {name: statistics.median(found) for name, found in spans.items()}


def cpu_seconds(members):
    """Returns the CPU time of all threads of the servers, at nanosecond resolution."""
    threads = [thread for member in members
               for thread in pathlib.Path(f"/proc/{member.pid}/task").glob("*/schedstat")]
    return sum(int(thread.read_text().split()[0]) for thread in threads) / 1e9


def log_entries(member):
    text = fetch(member, "/metrics")
    return next(float(line.split()[1]) for line in text.splitlines()
                if line.startswith("conclave_raft_commit_index"))


def measure_queue(ensemble, waiters, releases):
    """Measures the cost of a release with many waiters across three servers. Each client queues
    again after releasing, which adds one log entry."""
    leader, members = ensemble.leader(), ensemble.members
    memory = sum(anonymous_bytes(member.pid) for member in members)
    clients = LockClients([members[number % 3] for number in range(waiters + 1)])
    lock = f"queue/{waiters}"
    take = f"/v1/lock/{lock}?ttl=1h&wait=1h"
    for number in range(waiters + 1):
        clients.send(number, "PUT", take)
        if number == 0:
            (holder, _, fence), = clients.collect(1)
    wait_for_queue(leader, lock, waiters)
    time.sleep(QUIET_S)
    memory = sum(anonymous_bytes(member.pid) for member in members) - memory
    cpu, entries, woken, spans = cpu_seconds(members), log_entries(leader), 0, []
    for _ in range(releases):
        began = time.monotonic()
        clients.send(holder, "DELETE", f"/v1/lock/{lock}?fence={fence}")
        for number, at, body in clients.collect(2):
            if number != holder:
                woken, next_holder, fence = woken + 1, number, body
                spans.append(1e3 * (at - began))
        clients.send(holder, "PUT", take)
        holder = next_holder
    cpu, entries = cpu_seconds(members) - cpu, log_entries(leader) - entries
    woken += len(clients.collect(1, QUIET_S))
    clients.close()
    return {"waiting": waiters, "woken": woken / releases, "entries": entries / releases,
            "cpu_us": 1e6 * cpu / releases, "ms": statistics.median(spans),
            "bytes": memory / waiters}


def measure_rate(bench, ensembles, connections, locks, name):
    for _ in range(bench.rounds):
        bench.canary()
        for ensemble in ensembles:
            leader = ensemble.leader()
            command = [bench.program.replace("bench_load", "bench_locks"),
                       "--server", ensemble.protocol, "--port", str(leader.port),
                       "--connections", str(connections), "--locks", str(locks),
                       "--seconds", str(bench.seconds),
                       "--pid", *(str(member.pid) for member in ensemble.members)]
            done = subprocess.run(command, capture_output=True, text=True, check=False)
            if done.returncode != 0:
                sys.exit(f"scripts/bench: {ensemble.name} {name}: {done.stderr.strip()}")
            bench.results.append({**json.loads(done.stdout), "server": ensemble.name,
                                  "workload": name, "to": "leader"})
    say(f"  {name} at {connections} connections")


def show(hand_overs, queues, table):
    verdict = lambda met: "met" if met else "MISSED"
    for name, median in hand_overs.items():
        print(f"hand-over, {name}: {median:.2f} ms, goal <= {GOAL_HAND_OVER_MS:.0f}: "
              f"{verdict(median <= GOAL_HAND_OVER_MS)}")
    for queue in queues:
        print(f"a release while {queue['waiting']} wait: {queue['woken']:.2f} woken, "
              f"{queue['entries']:.2f} log entries with the next arrival, "
              f"{queue['cpu_us']:.0f} us of CPU at all servers, "
              f"{queue['ms']:.2f} ms, {queue['bytes']:.0f} bytes of memory for each")
    few, many = queues
    print(f"one wake-up however many wait: {verdict(many['woken'] == 1)}; CPU "
          f"{many['cpu_us'] / few['cpu_us']:.2f} times, goal <= {GOAL_CPU}: "
          f"{verdict(many['cpu_us'] <= GOAL_CPU * few['cpu_us'])}")
    print_table(table, ["conclave", "etcd"])
    for (workload, _, connections), row in table.items():
        ratio = row["conclave"]["per_second"] / row["etcd"]["per_second"]
        print(f"{workload} at {connections}: {ratio:.2f} x etcd, goal >= {GOAL_RATE:.0f}: "
              f"{verdict(ratio >= GOAL_RATE)}")


def run(arguments):
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    bench = Bench(arguments)
    conclave, etcd = Conclave("conclave", 3, arguments.built), Etcd("etcd", 3)
    waiters = WAITERS // (10 if bench.quick else 1)
    try:
        conclave.start()
        say("hand-overs")
        hand_overs = measure_hand_overs(conclave, HAND_OVERS)
        say(f"10 who wait, and {waiters}")
        queues = [measure_queue(conclave, count, RELEASES) for count in (10, waiters)]
        etcd.start()
        say("locks taken and released, each wanted by one, and one wanted by all")
        for connections in [64] if bench.quick else [1, 64, 256]:
            measure_rate(bench, [conclave, etcd], connections, 100_000, "lock and unlock")
        measure_rate(bench, [conclave, etcd], 64, 1, "one lock for all")
    finally:
        for ensemble in (conclave, etcd):
            ensemble.stop()
            ensemble.remove_files()
    show(hand_overs, queues, bench.medians())
    bench.print_canaries()
    bench.results.append({"workload": "hand-overs", **hand_overs})
    bench.results += [{"workload": "queue", **queue} for queue in queues]
    bench.save(arguments.json)
