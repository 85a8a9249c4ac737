"""The ways to look a service up at a host. Each gives the ports of the instances that get traffic,
or None if there is no answer."""

import xds_wire
from dns_tools import srv_weights
from testbed.host import Host
from xds_client import AdsClient
from xds_wire import ENDPOINTS

CLIENT_ZONE = "near"
VIEWS = ("health", "DNS", "xDS")


def in_health(host: Host, name: str) -> set[int] | None:
    reply = host.ask("GET", f"/v1/health/service/{name}?passing", timeout=1)
    return {one["Service"]["Port"] for one in reply.json()} if reply.status == 200 else None


def in_dns(host: Host, name: str, zone: str = "") -> set[int] | None:
    found = srv_weights((host.ip, 8600), f"{name}.service{zone and f'.{zone}.zone'}.consul",
                        host.cluster.patience)
    return None if found is None else set(found)


class XdsLookup:
    """Keeps one stream open, so that it sees only what is pushed. For one thread."""

    def __init__(self):
        self.client = self.opened_for = None
        self.names = set()

    def __call__(self, host, name):
        target = (f"{host.ip}:8502", host.cluster.token)
        if self.opened_for != target or self.client.status is not None:
            self.close()
            self.client = AdsClient(*target, xds_wire.node(zone=CLIENT_ZONE))
            self.opened_for = target
            self.client.subscribe(ENDPOINTS, self.names | {name})
        elif name not in self.names:
            self.client.subscribe(ENDPOINTS, self.names | {name})
        self.names.add(name)
        endpoints = self.client.endpoints(name)
        return None if endpoints is None else {one.port for one in endpoints if not one.priority}

    def close(self):
        if self.client:
            self.client.close()


def look_up(view: str, host: Host, name: str, zone: str, in_xds: XdsLookup) -> set[int] | None:
    if view == "DNS":
        return in_dns(host, name, zone)
    return in_xds(host, name) if view == "xDS" else in_health(host, name)
