"""Counts the instructions of each operation with callgrind, and compares them with recorded.json.
tests/bench/README.md has the method."""

import contextlib
import json
import pathlib
import re
import socket
import subprocess
import sys

from bench_servers import WORK, Conclave, free_ports, request
from waiting import eventually

from cost.clients import TIMEOUT_S, Http
from cost.workloads import CLIENTS, WORKLOADS, fill, put_key, watch_key

HERE = pathlib.Path(__file__).parent
RECORDED = HERE / "recorded.json"
TOLERANCE, TOLERANCE_MIN = 0.03, 500
WARM_UP_TURNS, TURNS = 2, 24
CHECKPOINT_MS = 100
MAIN_LOOP, ALL_LOOPS = 1, 3
# Callgrind only numbers the threads, so each is known by a function that it runs.
THREADS = {"front": "conclave::api::Readiness::", "flush": "conclave::daemon::Flush::"}


class CountedServers(Conclave):
    front_threads = 1

    def __init__(self):
        super().__init__("cost", 3, WORK)
        self.controls = {}
        for member in self.members:
            member.ports += free_ports(1)

    def config(self, member):
        config = super().config(member)
        config["ports"] |= {"etcd": member.ports[4], "zookeeper": member.ports[5]}
        config["performance"]["raft_multiplier"] = 5
        # While the clocks run, checkpoints would give LMDB's pages another layout in each run.
        interval = f"{CHECKPOINT_MS}ms" if self.controls else "1m"
        return config | {"storage": {"checkpoint_interval": interval}}

    def restart_under_callgrind(self, puppet):
        """The periodic jobs are left out, because they fall into a workload by chance."""
        self.stop()
        for member in self.members:
            self.controls[member], theirs = socket.socketpair()
            self.controls[member].settimeout(TIMEOUT_S)
            with theirs, open(WORK / f"{member.name}.log", "ab") as log:
                member.process = subprocess.Popen(
                    ["env", f"LD_PRELOAD={puppet}", "valgrind", "--tool=callgrind",
                     "--instr-atstart=no", "--separate-threads=yes", "--vgdb=no",
                     "--toggle-collect=conclave::JobRunner::run_due()", "--collect-atstart=yes",
                     f"--callgrind-out-file={member.data}/profile", *self.command(member)],
                    stdin=theirs, stdout=log, stderr=log)
        for member in self.members:
            member.wait_until_ready()

    def tell(self, command, *members):
        for member in members:
            self.controls[member].sendall(command.encode())
            assert self.controls[member].recv(1), f"{member.name} has ended"

    def is_quiet(self):
        with contextlib.suppress(OSError):  # A thread has just ended.
            return all(stat.read_text().rpartition(") ")[2][0] == "S" for member in self.members
                       for stat in pathlib.Path(f"/proc/{member.pid}/task").glob("*/stat"))

    def wait_until_quiet(self):
        eventually(lambda: all(self.is_quiet() for _ in range(3)), "the servers stay busy",
                   deadline_s=TIMEOUT_S, pause_s=0.02)

    def checkpoint(self):
        """The first step lets the followers learn of the last commit."""
        for milliseconds in (10, CHECKPOINT_MS + 5):
            self.wait_until_quiet()
            self.tell(f"time {milliseconds}", *self.members)
        self.wait_until_quiet()

    def take_profiles(self, member):
        """Returns one for each thread, the main thread first."""
        self.tell("dump", member)
        paths = sorted(member.data.glob("profile.*-*"))
        profiles = [path.read_text() for path in paths]
        for path in paths:
            path.unlink()
        return profiles


def count(servers, leader, follower, name):
    kind, send, requests = WORKLOADS[name]
    clients, writer = [kind(leader) for _ in range(CLIENTS)], Http(leader)
    for turn in range(WARM_UP_TURNS + TURNS):
        if turn == WARM_UP_TURNS:
            servers.checkpoint()
            servers.tell("zero", leader, follower)
        # Each loop finds all requests at once, so they always make one log entry.
        servers.wait_until_quiet()
        servers.tell(f"hold {ALL_LOOPS}", leader)
        for number, client in enumerate(clients, turn * CLIENTS):
            send(client, number)
        for held in (MAIN_LOOP, 0):
            servers.tell(f"hold {held}", leader)
            servers.wait_until_quiet()
        if send is watch_key and turn > 0:
            put_key(writer, 0)
            writer.receive()
        for client in clients:
            client.receive()
    servers.checkpoint()
    main, *others = servers.take_profiles(leader)
    profiles = {"leader": main, "follower": servers.take_profiles(follower)[0]}
    profiles |= {thread: "".join(one for one in others if sign in one)
                 for thread, sign in THREADS.items()}
    for thread, profile in profiles.items():
        (WORK / f"{name.replace(' ', '-')}.{thread}.callgrind").write_text(profile)
    return {thread: sum(map(int, re.findall(r"(?m)^totals: (\d+)", profile))) * requests
            // (TURNS * CLIENTS) for thread, profile in profiles.items()}


def measure(binary, puppet):
    # Debian's valgrind cannot read Clang's debug information.
    subprocess.run(["objcopy", "--strip-debug", binary, WORK / "conclave"], check=True)
    with CountedServers().running() as servers:
        fill(servers.leader())
        servers.restart_under_callgrind(puppet)
        leader = servers.leader()
        follower = servers.members[leader.number - 1]
        servers.checkpoint()
        for member in servers.members:  # The next search for problems is then after the last count.
            request(member, "GET", "/v1/operator/problems")
        servers.tell("instrumentation on", leader, follower)
        counts = {name: count(servers, leader, follower, name) for name in WORKLOADS}
        assert servers.leads(leader), "the leader has changed"
    return counts


def add_options(group):
    group.add_argument("--record", action="store_true",
                       help="replace the recorded counts; in summary mode, the tables in the docs")


def run(arguments):
    counts = measure(arguments.binary or arguments.built / "conclave",
                     arguments.built / "tests" / "bench" / "libbench_puppet.so")
    (RECORDED if arguments.record else arguments.json).write_text(
        json.dumps(counts, indent=1) + "\n")
    recorded, worse = json.loads(RECORDED.read_text()), 0
    print(f"{'operation':18}{'thread':10}{'instructions':>13}{'recorded':>10}")
    for name, threads in counts.items():
        for thread, now in threads.items():
            then = recorded[name][thread]
            is_worse = now - then > max(TOLERANCE * then, TOLERANCE_MIN)
            worse += is_worse
            print(f"{name:18}{thread:10}{now:13,}{then:10,}{'  WORSE' * is_worse}")
    if worse:
        sys.exit(f"scripts/bench: {worse} counts have grown; the profiles are in {WORK}")
