"""A dead instance leaves DNS, health results and xDS within its check's time, and a live one stays.

Instances are registered with agents, and with the cluster. Of each kind, one keeps dying and
returning, and another dies at the start of each step. One more is registered then, and so after
every backup. Others are on an external node, in a zone, in panic mode and under `conclave run`."""

import contextlib
import itertools
import time

from checkers.checker import Checker
from clients.instances import (
    AgentInstance,
    BeatingInstance,
    ExternalInstance,
    Instance,
    PanickingInstance,
    WrappedInstance,
    ZonedInstance,
)
from clients.lookups import VIEWS, XdsLookup, look_up
from testbed.host import Host

SILENT_HOST_S = 4.25
SPREAD_S = 1  # From the leader's decision to every node's lookups.


class Discovery(Checker):
    def __init__(self, run):
        super().__init__(run)
        self.instances = {}
        self.flapping = []

    def place(self, role, kind, agent=None):
        """Registers an instance. It replaces the instance of a lost host with the same name."""
        name = f"{role}-{agent.node if agent else kind.kind}"
        instance = self.instances.get(name) or kind(name, self.site)
        if agent:
            instance.agent = agent
        instance.register()
        self.instances[name] = instance
        return instance

    def register(self):
        """Registers all instances, as their programs would on new hosts or with a new token."""
        first, second = self.run.cluster.agents[:2]
        self.place("steady", AgentInstance, first)
        self.place("steady", AgentInstance, second)
        self.flapping = [self.place("flapping", AgentInstance, first)]
        self.dying = [self.place("dying", AgentInstance, second)]
        self.temporary = [self.place("new", AgentInstance, second)]
        self.place("steady", Instance)
        self.dying.append(self.place("dying", Instance))
        self.flapping.append(self.place("flapping", BeatingInstance))
        self.temporary += [self.flapping[-1], self.place("steady", BeatingInstance)]
        self.wrapped = self.place("flapping-wrapped", WrappedInstance, second)
        self.temporary.append(self.wrapped)
        self.flapping += [self.wrapped, self.place("flapping", ExternalInstance),
                          self.place("flapping", ZonedInstance)]
        if "previous" not in self.site.traits:
            self.dying.append(self.place("dying", PanickingInstance))

    def start(self):
        self.register()
        for instance in self.dying:
            instance.set_alive(False)
        self.is_flapping = True
        for position in range(len(self.run.cluster.nodes())):
            self.run.step.spawn(self.observe, position)
        for instance in self.instances.values():
            if isinstance(instance, BeatingInstance):
                self.run.step.spawn(self.beat, instance)
        self.run.step.spawn(self.flap)
        self.run.step.spawn(self.supervise)
        self.await_verdicts()

    def hosts(self):
        return self.run.cluster.agents + self.run.cluster.servers[:self.run.cluster.size]

    def is_confirmed(self, instance):
        return instance.confirmed >= {(host, view) for host in self.hosts()
                                      for view in VIEWS if host.is_healthy()}

    def flap(self):
        while self.run.step.goes_on(0.5) and self.is_flapping:
            for instance in filter(self.is_confirmed, self.flapping):
                instance.set_alive(not instance.listener)

    def beat(self, instance):
        while self.run.step.goes_on(0.5):
            if not instance.beat() and not self.run.step.replaces:
                self.report("heartbeat-lost", f"a heartbeat of {instance.name} got 404")

    def supervise(self) -> None:
        while self.run.step.goes_on(0.5):
            if not self.wrapped.supervise():
                self.report("wrapper", "`conclave run` has ended by itself")

    def observe(self, position):
        with contextlib.closing(XdsLookup()) as in_xds:
            while self.run.step.goes_on(min(self.site.patience, 2)):
                for host, instance in itertools.product(self.hosts()[position:position + 1],
                                                        list(self.instances.values())):
                    for view in VIEWS:
                        if host.is_healthy():
                            self.examine(instance, view, in_xds, host)

    def examine(self, instance, view, in_xds, host):
        """A failed HTTP request is left to the availability checker, but the others must answer."""
        began, own_hosts, is_alive = time.monotonic(), instance.hosts(), instance.is_alive()
        wrong_since, confirmed = instance.wrong_since, instance.confirmed
        due = instance.due_ports(view)
        ports = look_up(view, host, instance.name, instance.zone, in_xds)
        if any(one.impairments for one in own_hosts) or (ports is None and view == "health"):
            return
        self.count()
        if ports == due:
            wrong_since.pop((host, view), None)
            confirmed.add((host, view))
            return
        since = max(wrong_since.setdefault((host, view), began), self.run.cluster.healthy_since(),
                    *(one.changed_at for one in [host, *own_hosts]))
        limit = self.recovery_s + instance.notice_s()
        if began - since > limit:
            subject = "live" if is_alive else "dead" if instance.has_host() else "dead-host"
            answer = "fails" if ports is None else f"gives {sorted(ports)}, not {sorted(due)}"
            self.report(subject, f"{instance.name} is {'alive' if is_alive else 'dead'}, but after "
                                 f"{limit} s a {view} lookup at {host.node} still {answer}")
            confirmed.add((host, view))

    def expect_gone(self, silent: Host) -> None:
        """The host has fallen silent just now, in a healthy cluster."""
        limit = SILENT_HOST_S + SPREAD_S * self.site.patience
        time.sleep(limit)
        name = f"steady-{silent.node}"
        with contextlib.closing(XdsLookup()) as in_xds:
            for view, host in itertools.product(VIEWS, filter(Host.is_healthy, self.hosts())):
                def answer(view: str = view, host: Host = host) -> list[set[int]]:
                    ports = look_up(view, host, name, "", in_xds)
                    return [] if ports is None else [ports]

                self.count()
                if self.run.cluster.wait(answer, f"{view} gives no answer", self.guarantee)[0]:
                    self.report("silent-host", f"{silent.node} has been silent for {limit} s, but "
                                               f"a {view} lookup at {host.node} still gives {name}")

    def await_verdicts(self):
        """Waits until every host shows every instance correctly, or that is reported."""
        pending = [one for one in self.instances.values()
                   if not (self.is_flapping and one in self.flapping)]
        for instance in pending:
            instance.confirmed = set()
        self.run.cluster.wait(lambda: all(map(self.is_confirmed, pending)),
                              "lookups get no answer", self.guarantee, seconds=90)

    def check(self):
        self.is_flapping = False
        self.await_verdicts()

    def finish(self):
        """Leaves every instance passing, for `doctor` and for the next backup. No heartbeats are
        sent between steps."""
        self.instances = {name: one for name, one in self.instances.items() if one.has_host()}
        self.register()
        for instance in self.temporary:
            instance.deregister()
