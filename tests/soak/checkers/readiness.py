"""No server presents an empty, partial or stalled state as current.

A server's own state may lack an old heartbeat only while its readiness probe fails. A server that
lacks the heartbeat's key altogether must not answer at all."""

import contextlib
import time

from checkers.checker import Checker
from clients.heartbeats import KEY
from clients.keyspaces import KEYSPACES, Failed


class Readiness(Checker):
    def start(self):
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
