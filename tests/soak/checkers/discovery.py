"""A dead instance leaves DNS and health results within its check's time, and a live one stays.

Each instance is a real listener with a TCP check. One keeps dying and returning. Another dies, and
a third is registered, at the start of each step, and so after every backup."""

import contextlib
import socket
import struct
import time

from checkers.checker import Checker
from server_process import free_port
from testbed.host import CLIENT_IP

INTERVAL_S = 1
AGENT_LEASE_S = 13


class Instance:
    def __init__(self, role, agent):
        self.agent, self.name = agent, f"{role}-{agent.node}"
        self.port, self.listener = free_port(), None
        self.wrong_since = {}  # For each view that is wrong, the time of its first wrong answer.
        self.confirmed = set()  # The views that were right since the last change.

    def register(self):
        self.set_alive(True)
        check = {"TCP": f"{CLIENT_IP}:{self.port}", "Interval": f"{INTERVAL_S}s"}
        self.tell("register", {"Name": self.name, "Port": self.port, "Check": check})

    def tell(self, action, body=None):
        self.agent.cluster.wait(
            lambda: self.agent.ask("PUT", f"/v1/agent/service/{action}", body).status in (200, 404),
            f"{self.agent.node} refuses to {action} {self.name}")

    def set_alive(self, is_alive):
        if is_alive and not self.listener:
            self.listener = socket.create_server((CLIENT_IP, self.port), backlog=4096)
        elif self.listener and not is_alive:
            self.listener = self.listener.close()
        self.wrong_since, self.confirmed = {}, set()

    def is_alive(self):
        return bool(self.listener) and self.agent.should_run


def in_health(host, name):
    reply = host.ask("GET", f"/v1/health/service/{name}?passing", timeout=1)
    return bool(reply.json()) if reply.status == 200 else None


def in_dns(host, name):
    labels = b"".join(bytes([len(one)]) + one.encode() for one in (name, "service", "consul", ""))
    with socket.socket(type=socket.SOCK_DGRAM) as udp, contextlib.suppress(OSError):
        udp.settimeout(host.cluster.patience)
        udp.connect((host.ip, 8600))
        udp.send(struct.pack(">6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack(">2H", 1, 1))
        _, flags, _, answers = struct.unpack_from(">4H", udp.recv(512))
        if flags & 0xF in (0, 3):  # NOERROR or NXDOMAIN
            return answers > 0
    return None


VIEWS = {"health": in_health, "DNS": in_dns}


class Discovery(Checker):
    def __init__(self, run):
        super().__init__(run)
        self.instances = {}

    def place(self, role, agent):
        """Registers an instance. It replaces the instance of a lost host with the same name."""
        instance = self.instances.get(f"{role}-{agent.node}") or Instance(role, agent)
        instance.agent = agent
        instance.register()
        self.instances[instance.name] = instance
        return instance

    def register(self):
        """Registers all instances, as their programs would on new hosts or with a new token."""
        first, second = self.run.cluster.agents[:2]
        self.place("steady", first)
        self.place("steady", second)
        self.flapping = self.place("flapping", first)
        self.dying, self.new = self.place("dying", second), self.place("new", second)

    def start(self):
        self.register()
        self.dying.set_alive(False)
        self.is_flapping = True
        self.run.step.spawn(self.observe)
        self.await_verdicts()

    def observe(self):
        rnd = self.run.random("discovery")
        while self.run.step.goes_on(0.5):
            hosts = [host for host in self.run.cluster.nodes() if host.is_healthy()]
            for instance in list(self.instances.values()) if hosts else ():
                for view in VIEWS:
                    self.examine(instance, view, rnd.choice(hosts))
            if self.is_flapping and self.flapping.confirmed == set(VIEWS):
                self.flapping.set_alive(not self.flapping.listener)

    def examine(self, instance, view, host):
        began, agent, is_alive = time.monotonic(), instance.agent, instance.is_alive()
        wrong_since, confirmed = instance.wrong_since, instance.confirmed
        is_listed = VIEWS[view](host, instance.name)
        if is_listed is None or agent.impairments:
            return
        self.count()
        if is_listed == is_alive:
            wrong_since.pop(view, None)
            confirmed.add(view)
            return
        since = max(wrong_since.setdefault(view, began), agent.changed_at,
                    self.run.cluster.healthy_since())
        limit = self.recovery_s + (INTERVAL_S if agent.should_run else AGENT_LEASE_S)
        if began - since > limit:
            subject = "live" if is_alive else "dead" if agent.should_run else "dead-host"
            state = "alive but missing from" if is_alive else "dead but still in"
            self.report(subject, f"{instance.name} is {state} {view} results after {limit} s")
            confirmed.add(view)

    def await_verdicts(self):
        """Waits until every instance is shown correctly, or its violation is reported."""
        pending = [one for one in self.instances.values()
                   if not (self.is_flapping and one is self.flapping)]
        for instance in pending:
            instance.confirmed = set()
        self.run.cluster.wait(lambda: all(one.confirmed == set(VIEWS) for one in pending),
                              "lookups get no answer", self.guarantee, seconds=90)

    def check(self):
        self.is_flapping = False
        self.await_verdicts()

    def finish(self):
        """Leaves every instance passing, for `doctor` and for the next backup."""
        self.instances = {name: one for name, one in self.instances.items() if one.agent.should_run}
        self.register()
        self.new.tell(f"deregister/{self.new.name}")
