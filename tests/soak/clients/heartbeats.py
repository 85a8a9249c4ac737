"""One writer for each keyspace counts upwards in one key, at the healthy servers. Several checkers
read its record."""

import collections
import itertools
import time

from clients.keyspaces import KEYSPACES, Failed

KEY = "heartbeat"
PERIOD_S = 0.2

# `counter` is the write's index, revision or zxid. It is None if the write failed with `error`.
Beat = collections.namedtuple("Beat", "call end value counter error")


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
        step, rnd = self.run.step, self.run.random(f"heartbeat {keyspace}")
        with KEYSPACES[keyspace]() as client:
            while step.goes_on(PERIOD_S):
                if step.has_stopped(keyspace):
                    continue
                call, value, counter, error = time.monotonic(), next(self.values), None, ""
                server = rnd.choice(self.run.cluster.healthy() or self.run.cluster.servers)
                try:
                    counter = client.put(server, KEY, value)
                except Failed as failure:
                    error = f"{server.node}: {failure}"
                self.beats[keyspace].append(Beat(call, time.monotonic(), value, counter, error))

    def last_acknowledged(self, keyspace, before=float("inf")):
        return next((beat for beat in reversed(self.beats[keyspace])
                     if beat.counter and beat.end < before), None)
