"""The cluster under fault injection. Every server and agent runs on its own host (see
tests/support/hosts.py), whose links, process, clock and disk can be disrupted."""

import contextlib
import fcntl
import os
import pathlib
import shutil
import struct
import subprocess
import time
from signal import SIGCONT, SIGKILL, SIGTERM

from asking import ask
from hosts import INSIDE, AgentHost, HostCluster, ServerHost, ip

# EXT4_IOC_SHUTDOWN without flushing the journal: unsynced data is lost.
SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2


def sh(*words, text=None):
    done = subprocess.run(words, input=text, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(map(str, words))}: {done.stderr.strip()}")
    return done.stdout


class Disk:
    """A per-server file system in an image file, which can fill up or lose power."""

    def __init__(self, data_dir, megabytes=1000):
        self.data = pathlib.Path(data_dir)
        self.image = self.data.parent / "disk"
        away = self.data.parent / "away"
        with open(self.image, "wb") as file:
            file.truncate(megabytes << 20)
        sh("mkfs.ext4", "-q", "-m", "0", self.image)
        if self.data.exists():
            self.data.rename(away)
        self.data.mkdir()
        # Each host has a copy of this process's mounts, which would keep the disk alive after
        # unmount().
        assert os.environ.get(INSIDE), "only mounts of our own namespace may be changed"
        sh("mount", "--make-rshared", "/")
        self.mount()
        if away.exists():
            sh("cp", "-a", f"{away}/.", self.data)
            sh("sync", "--file-system", self.data)  # Make the copy as durable as the original.
            shutil.rmtree(away)

    def mount(self):
        sh("mount", "-o", "loop", self.image, self.data)

    def unmount(self):
        sh("umount", self.data)

    def cut_power(self):
        """Stops all further writes and discards unsynced data."""
        directory = os.open(self.data, os.O_RDONLY)
        try:
            fcntl.ioctl(directory, SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
        finally:
            os.close(directory)

    def fill(self):
        """Fills the disk and returns the number of bytes still free."""
        for size in (1 << 20, 1 << 12):
            with open(self.data / "ballast", "ab", buffering=0) as file, \
                    contextlib.suppress(OSError):
                while file.write(bytes(size)):
                    pass
        free = os.statvfs(self.data)
        return free.f_bavail * free.f_frsize

    def make_room(self):
        (self.data / "ballast").unlink(missing_ok=True)


class Machine:
    """Fault operations on a server or agent, mixed into its host. Each operation on a server is
    recorded as a cause; recovery time is measured from the last cause."""

    disk = None
    incarnation = 0
    left_in = -1  # The last incarnation that was told to leave.
    environment = None
    user = 0

    def ask(self, method, path, body=None, timeout=4.0, headers=None):
        return ask(self.address, method, path, body, timeout * self.cluster.patience, headers)

    def command(self):
        words, before = super().command(), []
        if self.environment:
            before += ["env", *(f"{k}={v}" for k, v in self.environment.items())]
        if self.user:
            before += ["setpriv", f"--reuid={self.user}", f"--regid={self.user}", "--clear-groups"]
        at = words.index(self.host) + 1
        return [*words[:at], *before, *words[at:]]

    def cause(self):
        if self in self.cluster.members:
            self.cluster.causes.append(time.monotonic_ns())

    def start(self, wait=False):
        self.incarnation += 1
        super().start(wait)
        self.cause()
        return self

    def leave(self):
        self.left_in = self.incarnation
        return self.ask("PUT", "/v1/agent/leave", timeout=15)

    def signal(self, number):
        if self.is_running():
            super().signal(number)
            self.cause()

    def end(self, number=SIGKILL, wait=20):
        """Stops the process. Returns its exit code, or "hung" if it had to be killed."""
        if self.process is None:
            return None
        self.signal(number)
        if number != SIGKILL:
            self.signal(SIGCONT)
        try:
            return self.process.wait(wait)
        except subprocess.TimeoutExpired:
            self.kill()
            return "hung"

    def own_disk(self):
        """Gives the server its own disk. The first call briefly stops the server."""
        if self.disk is None:
            self.end(SIGTERM)
            self.disk = Disk(self.data_dir)
            self.start()
        return self.disk

    def find_room(self):
        self.disk.make_room()
        self.cause()

    def lose_power(self):
        self.disk.cut_power()
        self.end()
        self.disk.unmount()
        self.disk.mount()

    def give_to(self, user):
        """Hands the files to the given user, and runs as that user from the next start."""
        self.user = user
        sh("chown", "-R", f"{user}:{user}", pathlib.Path(self.data_dir).parent)

    def wipe(self):
        for entry in pathlib.Path(self.data_dir).iterdir():
            if entry.is_dir():
                shutil.rmtree(entry, ignore_errors=entry.name == "lost+found")
            else:
                entry.unlink()

    def move_host(self):
        """Changes the host's address, effective from the next start."""
        number = (int(self.ip.rpartition(".")[2]) + 50) % 250
        self.ip = f"10.77.0.{number}"
        ip("-n", self.host, "addr", "flush", "dev", "eth0")
        ip("-n", self.host, "addr", "add", f"{self.ip}/24", "dev", "eth0")

    def filter(self, rules):
        """Replaces the nftables rules for incoming traffic."""
        if getattr(self, "rules", []) == rules:
            return
        self.rules = list(rules)
        lines = "".join(f"  {rule}\n" for rule in rules)
        table = ("add table ip f\ndelete table ip f\ntable ip f {\n chain i {\n"
                 f"  type filter hook input priority 0;\n{lines} }}\n}}\n")
        sh("ip", "netns", "exec", self.host, "nft", "-f", "-", text=table)
        self.cause()

    def close(self):
        self.signal(SIGCONT)
        self.filter([])
        try:
            super().close()
        finally:
            if self.disk is not None:
                subprocess.run(["umount", "-l", self.data_dir], check=False, capture_output=True)


class ServerMachine(Machine, ServerHost):
    pass


class AgentMachine(Machine, AgentHost):
    pass


class Machines(HostCluster):
    """`servers` are the initial servers; others may join and leave. `patience` multiplies all
    timeouts, for busy machines."""

    run = None  # The workload of the current phase.

    def __init__(self, servers=3, agents=2, config=None, patience=1):
        self.patience = patience
        self.causes = []  # Times at which a fault hit a server, in ns.
        super().__init__(servers, config=config)
        self.servers = list(self.members)
        for number in range(agents):
            self.add_agent(f"agent-{number}")

    def add(self, node, config=None, data_dir=None):
        return self._placed(ServerMachine(node, self, config, data_dir), self.members)

    def add_agent(self, node, config=None, data_dir=None):
        return self._placed(AgentMachine(node, self, config, data_dir), self.agents)

    def dismiss(self, machine):
        """Permanently removes a server that was added."""
        machine.close()
        machine.remove()
        for group in (self.members, self.agents):
            if machine in group:
                group.remove(machine)

    def everybody(self):
        return self.members + self.agents

    def begin(self):
        for machine in self.servers + self.agents:
            machine.start()
        if self.settle(60) is None:
            raise RuntimeError(f"no cluster after 60 s\n{self.logs()}")

    def block(self, pairs):
        """Drops packets for each (from, to) in `pairs`. Replaces earlier blocks."""
        rules = {machine.host: [] for machine in self.everybody()}
        for source, target in pairs:
            rules[target.host].append(f"ip saddr {source.ip} drop")
        for machine in self.everybody():
            machine.filter(rules[machine.host])

    def heal(self):
        self.block([])

    def find_leader(self, of=None, timeout=1.0):
        """Returns the leader according to most servers, or None. Does not wait."""
        of = of or self.servers
        votes = []
        for server in of:
            if server.is_running():
                reply = server.ask("GET", "/v1/status/leader", timeout=timeout)
                votes.append(reply.json() if reply.status == 200 else "")
        for server in self.members:
            if votes.count(server.rpc_address) * 2 > len(of):
                return server
        return None

    def settle(self, seconds=10, servers=None):
        """Waits until the given servers (default: all running) agree on a leader and each completes
        a write. Returns the elapsed time, or None."""
        began = time.monotonic()
        while time.monotonic() - began < seconds * self.patience:
            of = servers or self.running()
            if self.find_leader(of) and all(
                    server.ask("PUT", "/v1/kv/settled", server.node, timeout=5).is_true()
                    for server in of):
                return time.monotonic() - began
            time.sleep(0.05)
        return None

    def first_write(self, seconds):
        """Returns the time until some server is leader and completes a write, or None."""
        began = time.monotonic()
        while time.monotonic() - began < seconds * self.patience:
            leader = self.find_leader(self.running())
            if leader and leader.ask("PUT", "/v1/kv/settled", "x", timeout=2).is_true():
                return time.monotonic() - began
            time.sleep(0.05)
        return None

    def find_voters(self):
        """Returns the names of the voters according to the leader."""
        for server in self.members:
            if server.is_running():
                reply = server.ask("GET", "/v1/operator/raft/configuration", timeout=3)
                if reply.status == 200:
                    return sorted(row["Node"] for row in reply.json()["Servers"] if row["Voter"])
        return []

    def all_vote(self, seconds=60):
        """Returns the time until every running server is a voter, or None."""
        began = time.monotonic()
        while time.monotonic() - began < seconds * self.patience:
            if {server.node for server in self.running()} <= set(self.find_voters()):
                return time.monotonic() - began
            time.sleep(0.2)
        return None
