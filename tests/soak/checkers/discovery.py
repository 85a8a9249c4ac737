"""A dead instance leaves DNS and health results within its check's time, and a live one stays.

Each instance is a real listener with a TCP check. One keeps dying and returning. Another dies, and
a third is registered, at the start of each step, and so after every backup."""

import contextlib
import itertools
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
        self.wrong_since = {}  # For each host and view, the time of its first wrong answer.
        self.confirmed = set()  # The hosts and views that were right since the last change.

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
        for position in range(len(self.run.cluster.nodes())):
            self.run.step.spawn(self.observe, position)
        self.run.step.spawn(self.flap)
        self.await_verdicts()

    def hosts(self):
        return self.run.cluster.agents + self.run.cluster.servers[:self.run.cluster.size]

    def is_confirmed(self, instance):
        return instance.confirmed >= {(host, view) for host in self.hosts() for view in VIEWS
                                      if host.is_healthy()}

    def flap(self):
        while self.run.step.goes_on(0.5) and self.is_flapping:
            if self.is_confirmed(self.flapping):
                self.flapping.set_alive(not self.flapping.listener)

    def observe(self, position):
        while self.run.step.goes_on(min(self.site.patience, 2)):
            for host, instance, view in itertools.product(self.hosts()[position:position + 1],
                                                          list(self.instances.values()), VIEWS):
                if host.is_healthy():
                    self.examine(instance, view, host)

    def examine(self, instance, view, host):
        """A failed HTTP request is left to the availability checker, but DNS must answer."""
        began, agent, is_alive = time.monotonic(), instance.agent, instance.is_alive()
        wrong_since, confirmed = instance.wrong_since, instance.confirmed
        is_listed = VIEWS[view](host, instance.name)
        if agent.impairments or (is_listed is None and view != "DNS"):
            return
        self.count()
        if is_listed == is_alive:
            wrong_since.pop((host, view), None)
            confirmed.add((host, view))
            return
        since = max(wrong_since.setdefault((host, view), began), agent.changed_at, host.changed_at,
                    self.run.cluster.healthy_since())
        limit = self.recovery_s + (INTERVAL_S if agent.should_run else AGENT_LEASE_S)
        if began - since > limit:
            subject = "live" if is_alive else "dead" if agent.should_run else "dead-host"
            answer = {True: "lists it", False: "does not list it", None: "fails"}[is_listed]
            self.report(subject, f"{instance.name} is {'alive' if is_alive else 'dead'}, but after "
                                 f"{limit} s a {view} lookup at {host.node} still {answer}")
            confirmed.add((host, view))

    def await_verdicts(self):
        """Waits until every host shows every instance correctly, or that is reported."""
        pending = [one for one in self.instances.values()
                   if not (self.is_flapping and one is self.flapping)]
        for instance in pending:
            instance.confirmed = set()
        self.run.cluster.wait(lambda: all(map(self.is_confirmed, pending)),
                              "lookups get no answer", self.guarantee, seconds=90)

    def check(self):
        self.is_flapping = False
        self.await_verdicts()

    def finish(self):
        """Leaves every instance passing, for `doctor` and for the next backup."""
        self.instances = {name: one for name, one in self.instances.items() if one.agent.should_run}
        self.register()
        self.new.tell(f"deregister/{self.new.name}")
