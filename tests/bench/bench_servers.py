"""The servers that are compared: one or three processes of Conclave, etcd or ZooKeeper.

All are durable, on 127.0.0.1, with their data below build/bench; each is ended by its process id.
Importing this module makes the modules of tests/support importable.
"""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
sys.path.insert(0, str(ROOT / "tests" / "support"))

import http_client
from waiting import LONGEST_PAUSE_S, NotInTime, eventually

# In /dev/shm, for instance, the disk is left out of all figures.
WORK = pathlib.Path(os.environ.get("CONCLAVE_BENCH_DIR", ROOT / "build")) / "bench"
START_DEADLINE_S = 90
STOP_DEADLINE_S = 20
ZOOKEEPER_JAR = "/usr/share/java/zookeeper.jar"
GIVEN_PORTS = set()
# Election timeouts of 0.5 to 1 s. The tests' clusters have longer ones.
SHORT_ELECTIONS = {"performance": {"raft_multiplier": 1}}


def free_ports(count):
    """None of them twice: who has got a port may not listen there yet."""
    ports = []
    while len(ports) < count:
        with socket.socket() as opened:
            opened.bind(("127.0.0.1", 0))
            port = opened.getsockname()[1]
        if port not in GIVEN_PORTS:
            GIVEN_PORTS.add(port)
            ports.append(port)
    return ports


def fetch(member, target, method="GET", body=None, token=None):
    """Body of a 200 answer; "" for anything else."""
    try:
        answer = http_client.request(member.address, method, target, body, token=token, timeout=2)
    except OSError:
        return ""
    return answer.text() if answer.status == 200 else ""


def request(member, method, target, body=None):
    """Body of the answer; ends the bench if that is not a 200."""
    answer = http_client.request(member.address, method, target, body)
    if answer.status != 200:
        raise OSError(f"{method} {target}: {answer.status} {answer.body[:200]}")
    return answer.body


def wait_or_exit(condition, complaint, deadline_s, pause_s=LONGEST_PAUSE_S):
    """Returns the first true value of the condition; ends the bench if that takes too long."""
    try:
        return eventually(condition, complaint, deadline_s=deadline_s, pause_s=pause_s)
    except NotInTime as error:
        sys.exit(f"scripts/bench: {error}")


class Member:
    """One process of an ensemble; keeps its ports over restarts, as its peers know it by them."""

    def __init__(self, ensemble, number):
        self.ensemble = ensemble
        self.number = number
        self.name = f"{ensemble.name}-{number}"
        self.data = WORK / self.name
        self.ip = "127.0.0.1"
        self.ports = free_ports(5)
        self.process = None

    @property
    def port(self):
        """Where clients go."""
        return self.ports[0]

    @property
    def address(self):
        return f"{self.ip}:{self.port}"

    @property
    def pid(self):
        return self.process.pid

    def launch(self):
        self.data.mkdir(parents=True, exist_ok=True)
        command = self.ensemble.command(self)
        with open(WORK / f"{self.name}.log", "ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, cwd=self.data)

    def wait_until_ready(self):
        complaint = f"{self.name} did not start (see {WORK}/{self.name}.log)"

        def is_ready():
            if self.process.poll() is not None:
                sys.exit(f"scripts/bench: {complaint}")
            return self.ensemble.is_ready(self)
        wait_or_exit(is_ready, complaint, START_DEADLINE_S, pause_s=0.05)

    def stop(self):
        if self.process is None:
            return
        self.process.send_signal(signal.SIGTERM)
        try:
            self.process.wait(STOP_DEADLINE_S)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        self.process = None


class Ensemble:
    """All processes of one kind. What differs by kind is how a member is started and asked."""

    # Further flags of bench_load.
    load_flags = ()

    def load_port(self, member):
        """Where bench_load goes."""
        return member.port

    def __init__(self, name, size):
        self.name = name
        self.members = [Member(self, number) for number in range(size)]

    def start(self):
        for member in self.members:
            member.launch()
        for member in self.members:
            member.wait_until_ready()

    def stop(self):
        for member in self.members:
            member.stop()

    def kill(self):
        """Ends all members at once with SIGKILL."""
        running = [member for member in self.members if member.process is not None]
        for member in running:
            member.process.kill()
        for member in running:
            member.process.wait()
            member.process = None

    @contextlib.contextmanager
    def running(self):
        """Starts the members, and afterwards kills them and removes their files."""
        try:
            self.start()
            yield self
        finally:
            self.kill()
            self.remove_files()

    def restart(self):
        self.stop()
        self.start()

    def remove_files(self):
        for member in self.members:
            shutil.rmtree(member.data, ignore_errors=True)

    def leader(self):
        """The member that leads now."""
        def find():
            return next((member for member in self.members
                         if len(self.members) == 1 or self.leads(member)), None)
        return wait_or_exit(find, f"{self.name} has no leader (see {WORK}/{self.name}-0.log)",
                            START_DEADLINE_S)


class Conclave(Ensemble):
    protocol = "http"
    front_threads = None  # The server's default.

    def __init__(self, name, size, build):
        super().__init__(name, size)
        self.expect = size
        self.binary = build / "conclave"

    def config(self, member):
        http, server, serf, dns = member.ports[:4]
        config = {
            "node_name": member.name,
            "server": True,
            "data_dir": str(member.data / "data"),
            "bind_addr": member.ip,
            "client_addr": member.ip,
            "ports": {"http": http, "server": server, "serf_lan": serf, "dns": dns},
            "limits": {"http_max_conns_per_client": 100_000},
            "performance": dict(SHORT_ELECTIONS["performance"]),
            "log_level": "warn",
        }
        if self.front_threads is not None:
            config["performance"]["front_threads"] = self.front_threads
        if self.expect == 1:
            config["bootstrap"] = True
        else:
            config["bootstrap_expect"] = self.expect
            config["retry_join"] = [f"{other.ip}:{other.ports[2]}" for other in self.members
                                    if other is not member]
        return config

    def command(self, member):
        path = member.data / "config.json"
        path.write_text(json.dumps(self.config(member)))
        return [str(self.binary), "agent", "-config-file", str(path)]

    def is_ready(self, member):
        return fetch(member, "/v1/kv/bench-is-ready", "PUT", "x") == "true"

    def leads(self, member):
        return fetch(member, "/v1/status/leader") == f'"{member.ip}:{member.ports[1]}"'

    def add(self):
        """One more server, not started, that will join the others."""
        self.members.append(Member(self, len(self.members)))
        return self.members[-1]

    def votes(self, member):
        """Whether the leader counts that server among the voters."""
        configuration = fetch(self.leader(), "/v1/operator/raft/configuration")
        servers = json.loads(configuration)["Servers"] if configuration else []
        return any(server["Node"] == member.name and server["Voter"] for server in servers)


class Etcd(Ensemble):
    protocol = "etcd"

    def command(self, member):
        client, peer = (f"http://{member.ip}:{port}" for port in member.ports[:2])
        everybody = ",".join(f"{other.name}=http://{other.ip}:{other.ports[1]}"
                             for other in self.members)
        return [
            "etcd", f"--name={member.name}", f"--data-dir={member.data / 'data'}",
            f"--listen-client-urls={client}", f"--advertise-client-urls={client}",
            f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}",
            f"--initial-cluster={everybody}", "--log-level=warn",
        ]

    def is_ready(self, member):
        return '"true"' in fetch(member, "/health")

    def leads(self, member):
        status = fetch(member, "/v3/maintenance/status", "POST", "{}")
        if not status:
            return False
        status = json.loads(status)
        return status["header"]["member_id"] == status.get("leader")


def zookeeper_mode(port):
    """leader, follower or standalone; "" while it serves nobody."""
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=2) as asked:
            asked.sendall(b"srvr")
            answer = b"".join(iter(lambda: asked.recv(4096), b"")).decode()
    except OSError:
        return ""
    modes = [line.split()[1] for line in answer.splitlines() if line.startswith("Mode:")]
    return modes[0] if modes else ""


class ZooKeeper(Ensemble):
    protocol = "zookeeper"
    class_path = ZOOKEEPER_JAR
    java_options = ()

    def command(self, member):
        lines = [
            "tickTime=2000", "initLimit=10", "syncLimit=5", f"dataDir={member.data / 'data'}",
            f"clientPort={member.port}", "clientPortAddress=127.0.0.1", "maxClientCnxns=0",
            "4lw.commands.whitelist=srvr", "admin.enableServer=false",
        ]
        if len(self.members) > 1:
            lines += [f"server.{other.number + 1}=127.0.0.1:{other.ports[1]}:{other.ports[2]}"
                      for other in self.members]
        (member.data / "data").mkdir(exist_ok=True)
        (member.data / "data" / "myid").write_text(f"{member.number + 1}\n")
        (member.data / "zoo.cfg").write_text("\n".join(lines) + "\n")
        (member.data / "log4j.properties").write_text(
            "log4j.rootLogger=WARN, CONSOLE\n"
            "log4j.appender.CONSOLE=org.apache.log4j.ConsoleAppender\n"
            "log4j.appender.CONSOLE.layout=org.apache.log4j.SimpleLayout\n")
        return ["java", *self.java_options, "-cp", f"{member.data}:{self.class_path}",
                "org.apache.zookeeper.server.quorum.QuorumPeerMain", str(member.data / "zoo.cfg")]

    def is_ready(self, member):
        return zookeeper_mode(member.port) != ""

    def leads(self, member):
        return zookeeper_mode(member.port) == "leader"
