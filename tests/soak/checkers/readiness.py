"""No server presents an empty, partial or stalled state as current.

A server's own state may lack an old heartbeat only while its readiness probe fails. A server that
lacks the heartbeat's key altogether must not answer at all. An xDS stream follows a moving
instance, or ends."""

import contextlib
import itertools
import time

from checkers.checker import Checker
from clients.heartbeats import KEY
from clients.keyspaces import KEYSPACES, Failed
from clients.lookups import XdsLookup
from testbed.host import CLIENT_IP

BEACON = "beacon"  # A service whose port counts upwards.
STREAM_ENDS_S = 15  # A server that is not ready ends each stream within this time.


class Readiness(Checker):
    beacon_port = 0  # The last one that was acknowledged.

    def start(self):
        self.run.step.spawn(self.move_beacon)
        for position in range(self.run.cluster.size + 1):
            self.run.step.spawn(self.observe_stream, position)
        for keyspace, connect in KEYSPACES.items():
            if self.run.step.has_stopped(keyspace):
                continue
            with connect() as client:
                for server in self.run.cluster.servers:
                    self.run.cluster.wait(lambda: self.has_key(client, server),
                                          f"{server.node} does not get a {keyspace} write")
            # One more observer than servers covers a server that joins.
            for position in range(self.run.cluster.size + 1):
                self.run.step.spawn(self.observe, keyspace, position)

    @staticmethod
    def has_key(client, server):
        with contextlib.suppress(Failed):
            return client.peek(server, KEY).value
        return False

    def observe(self, keyspace, position):
        with KEYSPACES[keyspace]() as client:
            while self.run.step.goes_on(0.5):
                for server in self.run.cluster.servers[position:position + 1]:
                    with contextlib.suppress(Failed):
                        self.examine(keyspace, client, server)

    def move_beacon(self) -> None:
        ports = itertools.count(self.beacon_port + 1)
        while self.run.step.goes_on(1):
            if self.run.step.has_stopped("consul") or not (servers := self.run.cluster.healthy()):
                continue
            port = next(ports)
            body = {"Node": BEACON, "Address": CLIENT_IP,
                    "Service": {"Service": BEACON, "Port": port}}
            if servers[port % len(servers)].ask("PUT", "/v1/catalog/register", body, 1).is_true():
                self.beacon_port = port

    def observe_stream(self, position: int) -> None:
        """A suspended server cannot end a stream, and an earlier release does not."""
        limit_s, last_state, since = STREAM_ENDS_S + self.recovery_s, None, 0.0
        with contextlib.closing(XdsLookup()) as in_xds:
            while self.run.step.goes_on(1):
                for server in self.run.cluster.servers[position:position + 1]:
                    port = max(in_xds(server, BEACON) or {0})
                    self.count()
                    if ((in_xds.client, port) != last_state or port >= self.beacon_port
                            or self.run.step.replaces or server.program != self.site.binary
                            or server.ask("GET", "/v1/agent/live", timeout=1).status != 200):
                        last_state, since = (in_xds.client, port), time.monotonic()
                    elif time.monotonic() - since > limit_s:
                        self.report("xds-stalled", f"{server.node} keeps a stream open that has "
                                                   f"lacked a change for {limit_s} s")

    def examine(self, keyspace, client, server):
        incarnation = server.incarnation
        old = self.run.heartbeats.last_acknowledged(keyspace, time.monotonic() - self.recovery_s)
        is_ready = client.is_ready(server)
        reading = client.peek(server, KEY)
        self.count()
        latest = self.run.heartbeats.last_acknowledged(keyspace)
        # A restore may remove the key, but then it raises the counter.
        if not reading.value and reading.counter < latest.counter:
            self.report(f"{keyspace}-empty", f"{server.node} answers that a key does not exist, "
                                             f"at {reading.counter} of {latest.counter}")
        elif (is_ready and old and incarnation == server.incarnation
              and reading.counter < old.counter and not self.run.step.replaces):
            self.report(f"{keyspace}-stalled", f"{server.node} passes its probe, but lacks a write "
                                               f"that is more than {self.recovery_s} s old")
