"""A healthy majority serves writes on every protocol, whatever is wrong with the minority. No
process ends by itself."""

import time

from checkers.checker import Checker
from clients.keyspaces import KEYSPACES
from server_process import SANITIZER_WORDS


class Availability(Checker):
    def start(self):
        self.await_writes()
        self.run.step.spawn(self.watch)

    def watch(self):
        step, heartbeats = self.run.step, self.run.heartbeats
        due_since = dict.fromkeys(KEYSPACES, time.monotonic())
        while step.goes_on(0.1):
            for keyspace in KEYSPACES:
                now, last = time.monotonic(), heartbeats.last_acknowledged(keyspace)
                since = now if step.has_stopped(keyspace) else self.run.cluster.healthy_since()
                due_since[keyspace] = max(due_since[keyspace], since, last.end if last else 0)
                self.count()
                if now - due_since[keyspace] > self.recovery_s:
                    healthy = ", ".join(server.node for server in self.run.cluster.healthy())
                    self.report(keyspace, f"no write for {self.recovery_s} s at the healthy "
                                          f"{healthy}: {self.last_error(keyspace)}")

    def last_error(self, keyspace):
        return "".join(beat.error for beat in self.run.heartbeats.beats[keyspace][-1:])

    def await_writes(self):
        now = time.monotonic()
        for keyspace in KEYSPACES:
            def has_written():
                last = self.run.heartbeats.last_acknowledged(keyspace)
                return self.run.step.has_stopped(keyspace) or (last and last.call > now)
            self.run.cluster.wait(has_written,
                                  lambda: f"no {keyspace} write: {self.last_error(keyspace)}")

    def check(self):
        self.await_writes()

    def check_processes(self):
        """Returns whether all processes that should run do."""
        dead = [host for host in self.site.hosts if host.has_crashed()]
        for host in dead:
            self.report("process", host.last_words())
        for host in self.site.hosts:
            log = host.log()
            for words in SANITIZER_WORDS:
                if words in log:
                    self.report("sanitizer", f"{host.node}: {log[log.index(words):][:4000]}")
        return not dead
