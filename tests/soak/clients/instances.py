"""Service instances that die and return on request."""

import itertools
import socket
import subprocess
import threading

from clients.lookups import CLIENT_ZONE
from server_process import free_port
from testbed.host import CLIENT_IP
from testbed.site import Site

INTERVAL_S = 1
PROBE_TIMEOUT_S = 2
TTL_S = 4
AGENT_LEASE_S = 13
WRAPPER_FAILURES = 3  # The default of `run -check-failures`.
STANDBY_PORT = 9


class Instance:
    """A real listener with a TCP check, which any server takes and the cluster runs."""

    kind = "agentless"
    zone = ""

    def __init__(self, name, site, suffix=""):
        self.name, self.site, self.id = name, site, name + suffix
        self.port, self.listener = free_port(), None
        self.wrong_since = {}  # For each host and view, the time of its first wrong answer.
        self.confirmed = set()  # The hosts and views that were right since the last change.
        self._turns = itertools.count()

    def registry(self):
        """The host for the next request: another healthy server each time."""
        servers = self.site.cluster.healthy() or self.site.cluster.servers
        return servers[next(self._turns) % len(servers)]

    def definition(self):
        return {"ID": self.id, "Name": self.name, "Address": CLIENT_IP, "Port": self.port,
                "Check": {"TCP": f"{CLIENT_IP}:{self.port}", "Interval": f"{INTERVAL_S}s",
                          "Timeout": f"{PROBE_TIMEOUT_S * self.site.patience}s"}}

    def register(self):
        self.set_alive(True)
        self.tell("register", self.definition())

    def deregister(self):
        self.tell(f"deregister/{self.id}")

    def tell(self, action, body=None):
        path = f"/v1/agent/service/{action}"
        self.site.cluster.wait(lambda: self.registry().ask("PUT", path, body).status in (200, 404),
                               f"{self.name}: the request to {action} is refused")

    def set_alive(self, is_alive):
        if is_alive and not self.listener:
            self.listener = socket.create_server((CLIENT_IP, self.port), backlog=4096)
        elif self.listener and not is_alive:
            self.listener = self.listener.close()
        self.wrong_since, self.confirmed = {}, set()

    def hosts(self):
        """The hosts on which the instance depends."""
        return []

    def has_host(self):
        return all(host.should_run for host in self.hosts())

    def is_alive(self):
        return bool(self.listener) and self.has_host()

    def due_ports(self, view: str) -> set[int]:
        """What a lookup should give, if the service has no other instance."""
        return {self.port} if self.is_alive() else set()

    def notice_s(self):
        """The time that a change may take to be noticed."""
        return INTERVAL_S


class BeatingInstance(Instance):
    """It has a TTL check, and sends each heartbeat to another server."""

    kind = "heartbeat"

    def definition(self):
        return {**super().definition(), "Check": {"TTL": f"{self.notice_s()}s"}}

    def beat(self):
        """Returns False if the cluster does not know the check. It then registers again."""
        path = f"/v1/agent/check/pass/service:{self.id}"
        if not self.listener or self.registry().ask("PUT", path, timeout=1).status != 404:
            return True
        self.registry().ask("PUT", "/v1/agent/service/register", self.definition(), timeout=1)
        return False

    def notice_s(self):
        return TTL_S * self.site.patience


class AgentInstance(Instance):
    """An agent has the registration and runs the check."""

    kind = "agent"
    agent = None

    def registry(self):
        return self.agent

    def definition(self):
        return {**super().definition(), "Address": ""}

    def hosts(self):
        return [self.agent]

    def notice_s(self):
        return INTERVAL_S if self.has_host() else AGENT_LEASE_S


class ExternalInstance(Instance):
    """It is on an external node of the catalog, and the cluster runs its check."""

    kind = "external"

    def definition(self) -> dict:
        return {"Node": self.id, "Address": CLIENT_IP, "NodeMeta": {"external-node": "true"},
                "Service": {"ID": self.id, "Service": self.name, "Port": self.port},
                "Check": {"CheckID": self.id, "Name": f"Service '{self.name}' check",
                          "ServiceID": self.id, "Definition": super().definition()["Check"]}}

    def deregister(self) -> None:
        self.tell("deregister", {"Node": self.id})

    def tell(self, action: str, body: dict | None = None) -> None:
        self.site.cluster.eventually("PUT", f"/v1/catalog/{action}", body)


class ZonedInstance(Instance):
    """It is in the clients' zone. A standby in another zone gets their traffic while it is dead."""

    kind, zone = "zoned", CLIENT_ZONE

    def definition(self) -> dict:
        return {**super().definition(), "Locality": {"Region": "soak", "Zone": self.zone}}

    def register(self) -> None:
        self.tell("register", {"ID": f"{self.id}-standby", "Name": self.name, "Address": CLIENT_IP,
                               "Port": STANDBY_PORT, "Locality": {"Region": "soak", "Zone": "far"}})
        super().register()

    def due_ports(self, view: str) -> set[int]:
        own = super().due_ports(view)
        return own if own and view != "health" else own | {STANDBY_PORT}


class PanickingInstance(Instance):
    """It asks for panic mode, so its death shows only in health results."""

    kind = "panicking"

    def definition(self) -> dict:
        return {**super().definition(), "Meta": {"panic-mode": "true"}}

    def due_ports(self, view: str) -> set[int]:
        return super().due_ports(view) if view == "health" else {self.port}


class WrappedInstance(AgentInstance):
    """`conclave run` registers it with an agent, and checks the listener."""

    kind = "wrapped"

    def __init__(self, name: str, site: Site) -> None:
        super().__init__(name, site)
        self.wrapper = self.started_for = None
        self._lock = threading.Lock()

    def register(self) -> None:
        self.set_alive(True)
        self.supervise()

    def supervise(self) -> bool:
        """Starts the wrapper, and replaces it for a new agent or token. Returns whether it runs."""
        with self._lock:
            target = (self.agent.address, self.agent.cluster.token)
            if self.started_for != target:
                if self.wrapper:
                    self.wrapper.kill()
                    self.wrapper.wait()
                self.wrapper, self.started_for = self.start(*target), target
                self.wrong_since = {}
            return self.wrapper.poll() is None

    def start(self, address: str, token: str) -> subprocess.Popen:
        with open(self.site.out / f"{self.name}.log", "ab") as log:
            return subprocess.Popen(
                [self.site.binary, "run", f"-http-addr={address}", f"-token={token}",
                 f"-service={self.name}", f"-id={self.id}", f"-address={CLIENT_IP}",
                 f"-port={self.port}", f"-check-address={CLIENT_IP}:{self.port}",
                 f"-check-interval={INTERVAL_S}s", f"-ttl={TTL_S * self.site.patience}s",
                 "-drain=0s", "--", "sleep", "infinity"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def deregister(self) -> None:
        def is_gone() -> bool:
            return (self.wrapper.poll() is not None
                    and self.agent.ask("GET", f"/v1/agent/service/{self.id}").status == 404)
        self.wrapper.terminate()
        self.site.cluster.wait(is_gone, f"{self.name} stays after SIGTERM", "discovery")
        self.started_for = None

    def notice_s(self) -> int:
        return max(super().notice_s(), WRAPPER_FAILURES * INTERVAL_S)
