"""The ways to look a service up at a host. Each returns whether the service has a healthy instance,
or None if there is no answer."""

import contextlib
import socket
import struct

from xds_client import AdsClient
from xds_wire import ENDPOINTS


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


class XdsLookup:
    """Keeps one stream open, so that it sees only what is pushed. For one thread."""

    def __init__(self):
        self.client = self.opened_for = None
        self.names = set()

    def __call__(self, host, name):
        target = (f"{host.ip}:8502", host.cluster.token)
        if self.opened_for != target or self.client.status is not None:
            self.close()
            self.client, self.opened_for = AdsClient(*target), target
            self.client.subscribe(ENDPOINTS, self.names | {name})
        elif name not in self.names:
            self.client.subscribe(ENDPOINTS, self.names | {name})
        self.names.add(name)
        endpoints = self.client.endpoints(name)
        return None if endpoints is None else bool(endpoints)

    def close(self):
        if self.client:
            self.client.close()
