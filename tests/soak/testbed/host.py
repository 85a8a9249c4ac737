"""A host is a network namespace with a clock, a data directory and one Conclave process, which
listens on the default ports."""

import json
import os
import shutil
import struct
import subprocess
import time
from signal import SIGCONT, SIGKILL, SIGSTOP, SIGTERM

from clients.asking import ask
from hosts import add_host, set_address
from node_process import HUNG_SHUTDOWN, STOP_SIGNALS
from testbed.disk import Disk
from thresholds import storage_settings_of
from violations import require

CLIENT_IP = "10.77.0.254"  # The bridge's address, from which all clients connect.
STOP_WITHIN_S = 30
RECONNECT_S = 2  # The leader may miss a server for this much longer than its fault lasts.


class Endpoint:
    """An HTTP port of a cluster: that of a node, or of a proxy."""

    def __init__(self, cluster, node, address):
        self.cluster, self.node, self.address = cluster, node, address

    def ask(self, method, path, body=None, timeout=4.0, headers=None, token=None):
        """Sends the cluster's management token, unless `token` is another one or empty."""
        token = self.cluster.token if token is None else token
        headers = {**(headers or {}), **({"X-Consul-Token": token} if token else {})}
        return ask(self.address, method, path, body, timeout * self.cluster.patience, headers)


class Host(Endpoint):
    def __init__(self, cluster, node, is_server):
        super().__init__(cluster, node, None)
        self.site, self.is_server = cluster.site, is_server
        self.program = self.site.program
        self.config = {}  # Settings of this host only.
        self.cluster_config = {}  # The cluster's settings at this host's last start.
        self.process = self.disk = None
        self.should_run = False  # False if the soak has ended the process or expects its end.
        self.impairments = []  # One entry for each event that currently harms this host.
        self.changed_at = 0.0
        self.away_since = None  # The start of the current faults.
        self.absences = []  # The start and end of earlier faults.
        self.may_lack_vote = False  # True from a long absence until it is seen to vote again.
        self.incarnation = 0
        self.left_in = -1  # The last incarnation that was removed from the cluster.
        self.user = 0
        self.rules = []

        number = next(self.site.host_numbers)
        self.namespace = add_host(number)
        self.home = self.site.scratch / self.namespace
        self.data_dir = self.home / "data"
        self.config_dir = self.home / "setup/config"
        for directory in (self.data_dir, self.config_dir):
            directory.mkdir(parents=True)
        self.log_path = self.site.out / f"{number:02}-{node}.log"
        (self.home / "hardware").write_bytes(bytes(16))
        if is_server and self.site.has_disks:
            self.disk = Disk(self.data_dir)
        self.renumber(number)
        self.site.hosts.append(self)

    def renumber(self, number=None):
        """Gives the stopped host an address that no host has had."""
        self.ip = set_address(self.namespace, number or next(self.site.host_numbers))
        self.address, self.rpc_address = f"{self.ip}:8500", f"{self.ip}:8300"
        self.etcd_address, self.zookeeper_address = f"{self.ip}:2379", f"{self.ip}:2181"

    def inside(self, *words):
        return ["nsenter", f"--net=/run/netns/{self.namespace}", *words]

    def write_config(self):
        own = {key: value for key, value in self.config.items() if value is not None}
        config = {**self.cluster_config, **own}
        if self.is_server:
            config["storage"] = config["storage"] | storage_settings_of(self.site.thresholds)
        (self.config_dir / "soak.json").write_text(json.dumps(config))

    def set_up(self, command: str, *flags: str, token: str = "") -> None:
        """Runs `cluster init` or `cluster join`, which add cluster.hcl to the configuration."""
        self.cluster_config = self.cluster.config_of(self)
        self.write_config()
        done = subprocess.run(
            self.inside(self.program, "cluster", command, "-dir", self.config_dir.parent,
                        f"-timeout={self.cluster.patience}m", *flags),
            input=token, capture_output=True, text=True, check=False)
        require(done.returncode == 0, "availability", f"cluster {command}: {done.stderr}")

    def start(self, *flags, may_exit=False):
        self.cluster_config = self.cluster.config_of(self)
        self.write_config()
        user = ["setpriv", f"--reuid={self.user}", f"--regid={self.user}", "--clear-groups"]
        command = self.inside(*(user if self.user else ()), "env",
                              f"LD_PRELOAD={self.site.faulty_hardware}",
                              f"FAULTY_HARDWARE_FILE={self.home / 'hardware'}",
                              self.program, "agent", "-config-dir", self.config_dir, *flags)
        self.incarnation += 1
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log, cwd=self.home)
        self.should_run = not may_exit
        self.note_change()
        return self

    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def has_crashed(self):
        process = self.process
        return (self.is_healthy() and process.poll() is not None
                and self.is_healthy() and process is self.process)  # No event came in between.

    def last_words(self):
        return "\n".join([f"{self.node} ended by itself with {self.process.returncode}:",
                          *self.log().splitlines()[-3:]])

    def is_healthy(self):
        """Whether no event harms this host. A process that has crashed by itself still counts."""
        return self.should_run and not self.impairments

    def note_change(self):
        """Restarts the time that the cluster has to recover."""
        self.changed_at = now = time.monotonic()
        since = self.away_since
        if not self.is_healthy():
            self.away_since = since or now
        elif since:
            if self.absences and since < self.absences[-1][1] + RECONNECT_S:
                since = self.absences[-1][0]
            self.absences.append((since, now))
            self.may_lack_vote |= (now - since > self.site.seconds["dead_server"]
                                   and self.cluster.may_remove_dead_voters())
            self.away_since = None

    def away_s(self) -> float:
        now = time.monotonic()
        return now - (self.away_since or now)

    def may_have_failed(self, since: float) -> bool:
        """Whether the leader has had reason to mark this server as failed since that time."""
        now, slack_s = time.monotonic(), RECONNECT_S * self.cluster.patience
        current = [(now - self.away_s(), now)] if self.away_since else []
        return any(end + slack_s > max(since, begin + self.site.seconds["failed_server"])
                   for begin, end in self.absences + current)

    def signal(self, number):
        if self.is_running():
            self.process.send_signal(number)
        self.note_change()

    def stop(self, number=SIGTERM):
        """Ends the process. Returns its exit code, or None if it ignored the signal. A shutdown
        may hang only while an event harms the host."""
        if number != SIGKILL and self.is_running():
            self.site.before_shutdown(self)
        has_crashed, self.should_run = self.has_crashed(), False
        hangs_before = self.log().count(HUNG_SHUTDOWN)
        self.signal(number)
        signalled_at = self.changed_at
        try:
            code = self.process.wait(STOP_WITHIN_S * self.cluster.patience)
            if has_crashed or (code < 0 and -code not in STOP_SIGNALS):
                self.site.crashes.append(self.last_words())
        except subprocess.TimeoutExpired:
            code = None
        is_harmed = self.impairments or self.changed_at != signalled_at
        if not is_harmed and (code is None or self.log().count(HUNG_SHUTDOWN) > hangs_before):
            self.site.crashes.append(f"the shutdown of {self.node} hung:\n{self.log()[-1000:]}")
        if code is None:
            self.kill()
        self.note_change()
        return code

    def kill(self):
        self.stop(SIGKILL)

    def leave(self):
        """Leaves the cluster, which ends the process."""
        self.left_in, self.should_run = self.incarnation, False
        reply = self.ask("PUT", "/v1/agent/leave", timeout=15)
        self.stop(0 if reply.status == 200 else SIGTERM)

    def run(self, *words, timeout=60, token=None):
        """Runs a command against this node. Returns its exit code, or None after the timeout, and
        its output."""
        environment = {**os.environ, "CONSUL_HTTP_ADDR": self.address,
                       "CONSUL_HTTP_TOKEN": self.cluster.token if token is None else token}
        try:
            done = subprocess.run([self.program, *words], stdin=subprocess.DEVNULL, text=True,
                                  capture_output=True, env=environment, check=False,
                                  timeout=timeout * self.cluster.patience, errors="replace")
        except subprocess.TimeoutExpired as expired:
            return None, f"no end after {expired.timeout:g} s"
        return done.returncode, done.stdout + done.stderr

    def log(self):
        return self.log_path.read_text(errors="replace") if self.process else ""

    def set_hardware(self, offset, value):
        with open(self.home / "hardware", "r+b") as file:
            os.pwrite(file.fileno(), struct.pack("q", value), offset)

    def shift_clock(self, seconds):
        self.set_hardware(0, seconds)

    def delay_syncs(self, seconds):
        self.set_hardware(8, int(seconds * 1000))

    def filter(self, rules):
        """Replaces the nftables rules for incoming packets."""
        if rules != self.rules:
            self.rules = rules
            table = ("add table ip f\ndelete table ip f\ntable ip f {\nchain i {\n"
                     "type filter hook input priority 0\n" + "\n".join(rules) + "\n}\n}\n")
            subprocess.run(self.inside("nft", "-f", "-"), input=table, text=True, check=True)

    def give_to(self, user):
        """Hands the files to a user, as which the process runs from its next start."""
        self.user = user
        subprocess.run(["chown", "-R", f"{user}:{user}", self.home], check=True)

    def wipe(self):
        self.left_in = self.incarnation
        for entry in self.data_dir.iterdir():
            if entry.is_dir():
                shutil.rmtree(entry)
            else:
                entry.unlink()

    def copy_data_to(self, directory):
        """Copies the directory of one instant, as a volume snapshot does."""
        self.signal(SIGSTOP)
        try:
            subprocess.run(["cp", "-a", "--sparse=always", f"{self.data_dir}/.", directory],
                           check=True)
        finally:
            self.signal(SIGCONT)
