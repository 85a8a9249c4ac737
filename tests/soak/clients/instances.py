"""Service instances that die and return on request. Each is the only one of its service."""

import itertools
import socket

from server_process import free_port
from testbed.host import CLIENT_IP

INTERVAL_S = 1
TTL_S = 4
AGENT_LEASE_S = 13


class Instance:
    """A real listener with a TCP check, which any server takes and the cluster runs."""

    kind = "agentless"

    def __init__(self, name, site):
        self.name, self.site = name, site
        self.port, self.listener = free_port(), None
        self.wrong_since = {}  # For each host and view, the time of its first wrong answer.
        self.confirmed = set()  # The hosts and views that were right since the last change.
        self._turns = itertools.count()

    def registry(self):
        """The host for the next request: another healthy server each time."""
        servers = self.site.cluster.healthy() or self.site.cluster.servers
        return servers[next(self._turns) % len(servers)]

    def definition(self):
        return {"Name": self.name, "Address": CLIENT_IP, "Port": self.port,
                "Check": {"TCP": f"{CLIENT_IP}:{self.port}", "Interval": f"{INTERVAL_S}s"}}

    def register(self):
        self.set_alive(True)
        self.tell("register", self.definition())

    def deregister(self):
        self.tell(f"deregister/{self.name}")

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
        path = f"/v1/agent/check/pass/service:{self.name}"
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
