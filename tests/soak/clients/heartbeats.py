"""One writer for each keyspace counts upwards in one key, at each healthy server in turn. Several
checkers read its record."""

import collections
import itertools
import time

from clients.keyspaces import KEYSPACES, Failed

KEY = "heartbeat"
PERIOD_S = 0.2

# `counter` is the write's index, revision or zxid. It is None if the write failed with `error`.
Beat = collections.namedtuple("Beat", "call end value counter error server", defaults=[None])


class Heartbeats:
    def __init__(self, run):
        self.run = run
        self.values = itertools.count(1)
        self.beats = {}  # The beats of the current step, by keyspace.

    def start(self):
        self.beats = {keyspace: [] for keyspace in KEYSPACES}
        for keyspace in KEYSPACES:
            self.run.step.spawn(self.write, keyspace)

    def write(self, keyspace):
        step, beats = self.run.step, self.beats[keyspace]
        with KEYSPACES[keyspace]() as client:
            while step.goes_on(PERIOD_S):
                if step.has_stopped(keyspace):
                    continue
                call, value, counter, error = time.monotonic(), next(self.values), None, ""
                servers = self.run.cluster.healthy() or list(self.run.cluster.servers)
                server = servers[len(beats) % len(servers)]
                try:
                    counter = client.put(server, KEY, value)
                except Failed as failure:
                    error = f"{server.node}: {failure}"
                beats.append(Beat(call, time.monotonic(), value, counter, error, server))

    def last_acknowledged(self, keyspace, before=float("inf")):
        return next((beat for beat in reversed(self.beats[keyspace])
                     if beat.counter and beat.end < before), None)
