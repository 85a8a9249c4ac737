"""Many agents in a few processes (bench_fleet) with a cluster of real servers; tells whether the
servers ever declared one of them dead."""

import contextlib
import json
import subprocess
import time

from waiting import eventually

ANSWER_DEADLINE_S = 600
# An agent may have a connection to each server, and a process may be limited to 20,000 files.
AGENTS_PER_PROCESS = 5_000
# The next change is made only when all effects of the previous one are over.
BETWEEN_CHANGES_S = 1
ALARM_LINES = ("member failed, marking health critical", "taking its instances out of traffic")

# All agents of a fleet connect from one address.
SERVER_CONFIG = {"limits": {"rpc_max_conns_per_client": 0, "http_max_conns_per_client": 1000}}


class Fleet:
    """The processes; use as a context manager. `cluster` is started."""

    def __init__(self, program, cluster, agents, services=20, instances=10,
                 per_process=AGENTS_PER_PROCESS):
        self.cluster, self.agents, self.services = cluster, agents, services
        command = [str(program), "--agents", str(agents), "--services", str(services),
                   "--instances", str(instances)]
        for member in cluster.members:
            command += ["--server", member.rpc_address]
        self.firsts = range(0, agents, per_process)
        self.processes = [
            subprocess.Popen([*command, "--first", str(first),
                              "--count", str(min(per_process, agents - first))],
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
            for first in self.firsts]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        try:
            for process in self.processes:
                process.stdin.close()
            for process in self.processes:
                process.wait(60)
        finally:
            for process in self.processes:
                process.kill()

    def ask(self, commands):
        """Sends each process its command, and returns their answers; raises if one is too late."""
        for process, command in commands.items():
            with contextlib.suppress(BrokenPipeError):  # The read below reports the end.
                process.stdin.write(command + "\n")
                process.stdin.flush()
        answers = []
        for process, command in commands.items():
            line = process.stdout.readline()
            if not line:
                raise AssertionError(f"bench_fleet ended at '{command}'\n{self.cluster.logs()}")
            answers.append(json.loads(line))
            if not answers[-1].get("done", True) or "error" in answers[-1]:
                raise AssertionError(f"{command}: {line[:200]}\n{self.cluster.logs()}")
        return answers

    def ask_all(self, command):
        return self.ask(dict.fromkeys(self.processes, command))

    def link(self):
        """All agents become members, one process after the other; returns the seconds."""
        return sum(self.ask({process: "link"})[0]["seconds"] for process in self.processes)

    def register(self):
        """All agents register their services; returns the seconds."""
        return max(answer["seconds"] for answer in self.ask_all("register"))

    def watch(self, watchers):
        """That many agents watch one service; returns the bytes of a response."""
        commands = {process: f"watch {max(0, watchers - first)}"
                    for process, first in zip(self.processes, self.firsts)}
        return self.ask(commands)[0]["body_bytes"]

    def change(self):
        """Changes the watched service; returns each watcher's delay in milliseconds, ascending."""
        time.sleep(BETWEEN_CHANGES_S)
        began = self.ask({self.processes[0]: "turn"})[0]["at"]
        return sorted((at - began) / 1e3
                      for answer in self.ask_all(f"told {began}") for at in answer["at"])

    def silence_one(self):
        """The last agent stops renewing its lease."""
        self.ask({self.processes[-1]: "end 1"})

    def count(self):
        answers = self.ask_all("count")
        return {name: sum(answer[name] for answer in answers)
                for name in ("listed", "unsynced", "failed_queries")}

    def lease_s(self):
        """The lease in force, from the leader's metrics."""
        for line in self.cluster.wait_for_leader().get("/metrics").text().splitlines():
            if line.startswith("conclave_members_lease_seconds "):
                return float(line.split()[1])
        raise AssertionError("the leader has no metric conclave_members_lease_seconds")

    def wait_until_listed(self):
        """Waits until every agent has a server and has reported everything; returns the seconds."""
        def are_listed():
            now = self.count()
            return now["listed"] == self.agents and now["unsynced"] == 0

        began = time.monotonic()
        eventually(are_listed, lambda: f"agents are without a server: {self.count()}", self.cluster,
                   ANSWER_DEADLINE_S)
        return time.monotonic() - began


class Alarms:
    """Every time a member was declared dead or came back, since the fleet was created: from the
    leaders' logs, and from the indexes of `serfHealth`, which show every change."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.said = self.count_said()
        self.indexes = self.read_indexes()

    def count_said(self):
        return sum(member.log().count(line)
                   for member in self.cluster.members for line in ALARM_LINES)

    def read_indexes(self):
        query = '/v1/health/state/any?filter=CheckID+==+"serfHealth"'.replace('"', "%22")
        checks = self.cluster.any_running().get(query, timeout=60).json()
        return {check["Node"]: (check["ModifyIndex"], check["Status"]) for check in checks}

    def find(self):
        """(members that were declared failed or silent, nodes whose serfHealth changed)"""
        now = self.read_indexes()
        changed = [node for node, before in self.indexes.items() if now.get(node) != before]
        return self.count_said() - self.said, sorted(changed)


def restart_all(fleet, pause_s):
    """Restarts the servers one after the other, the leader first. Returns for how many seconds each
    restart left agents without a server. `pause_s` exceeds the lease, to notice lost agents."""
    cluster = fleet.cluster
    left, spans = list(cluster.members), []
    while left:
        leader = cluster.wait_for_leader()
        member = leader if leader in left else left[0]
        left.remove(member)
        began = time.monotonic()
        member.stop()
        member.start(wait=False)
        fleet.wait_until_listed()
        spans.append(time.monotonic() - began)
        cluster.wait_until_complete()
        time.sleep(max(0, pause_s - (time.monotonic() - began)))
    return spans
