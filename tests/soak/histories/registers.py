"""Workload of ten keys, read and written in every mode. Each key's history must be linearizable."""

import base64
import collections

from histories.linearizable import check_linearizable
from histories.order import check_rising

KEYS = 10
WRITERS = 6


def encoded(text):
    return base64.b64encode(str(text).encode()).decode()


def decoded(text):
    return base64.b64decode(text or "").decode()


class Registers:
    def __init__(self, run):
        self.run = run
        self.history, self.stale_reads = [], []
        self.refused = {}  # Values whose write definitely failed.

    def start(self):
        servers = self.run.cluster.servers
        for number in range(WRITERS):
            # Pin two clients to each server; the rest use any server.
            own = servers[number % len(servers)] if number < 2 * len(servers) else None
            self.run.spawn(self.work, number, own)

    def work(self, number, own):
        run, rnd = self.run, self.run.random(f"register{number}")
        known = {}  # Key -> (value, index) as last read.
        client, era = number, run.histories.era
        while not run.stopping.is_set():
            if era != run.histories.era:
                known, era = {}, run.histories.era
            key = f"{run.phase}/k{rnd.randrange(KEYS)}"
            host = own or run.any_server(rnd)
            entry = {"k": key, "c": client, "w": host.node}
            if rnd.random() < 0.5:
                mode = rnd.choice(("", "", "?consistent", "?stale"))
                read = self.read(host, key, mode, entry, run.ask)
                if read and mode != "?stale":
                    known[key] = read
            elif self.write(rnd, host, key, known.get(key, (0, 0)), entry):
                # The last write may still be applied at any time, so continue under a new client
                # id.
                client += 100
            run.pause(rnd, 0.07)

    def read(self, host, key, mode, entry, ask):
        reply = ask(host, "GET", f"/v1/kv/{key}{mode}")
        if reply.status not in (200, 404):
            return None
        row = reply.json()[0] if reply.status == 200 else None
        value, index = (int(decoded(row["Value"])), row["ModifyIndex"]) if row else (0, 0)
        if mode == "?stale":
            self.stale_reads.append((key, (host, host.incarnation), value, index, reply.call,
                                     reply.end))
        else:
            self.history.append({**entry, "o": "get", "v": value, "s": reply.call,
                                 "t": reply.end, "i": index})
        return value, index

    def write(self, rnd, host, key, known, entry):
        """Returns True if the outcome of the write is unknown."""
        chance, (expected, index) = rnd.random(), known
        value = self.run.next_value()
        method, path = "PUT", f"/v1/kv/{key}"
        if chance < 0.5:
            entry.update(o="put", v=value)
        elif chance < 0.8:
            entry.update(o="cas", v=value, e=expected)
            path += f"?cas={index}"
        elif chance < 0.9 or not expected:
            entry.update(o="del", v=0)
            method = "DELETE"
        else:
            entry.update(o="dcas", v=0, e=expected)
            method, path = "DELETE", f"{path}?cas={index}"
        body = str(value) if method == "PUT" else None
        reply = self.run.ask(host, method, path, body, write=True)
        entry.update(s=reply.call, t=reply.end)
        if reply.status == 200:
            self.history.append({**entry, "r": reply.is_true()})
            return False
        if reply.sent and (reply.status == 0 or reply.status >= 500):
            self.history.append({**entry, "u": True})
            if reply.status and not reply.is_unknown() and method == "PUT":
                self.refused[value] = f"{key} at {host.node}: {reply.status} {reply.text()}"
            return True
        return False

    def check(self, facts):
        for server in self.run.cluster.servers:
            for mode in ("", "?consistent"):
                for number in range(KEYS):
                    self.read_finally(server, f"{self.run.phase}/k{number}", mode)
        check_linearizable(self.run, self.history)
        facts["history"] = len(self.history)
        self.check_refused()
        self.check_indexes()

    def read_finally(self, server, key, mode):
        entry = {"k": key, "c": 9999, "w": server.node}
        if self.read(server, key, mode, entry, lambda host, *what: host.ask(*what, timeout=10)):
            return
        self.run.violation(f"{key}{mode} cannot be read at {server.node} after all was healed",
                           "availability")

    def reads(self):
        """Returns (key, value, index, call, end) for all reads, including stale ones."""
        for entry in self.history:
            if entry["o"] == "get":
                yield entry["k"], entry["v"], entry["i"], entry["s"], entry["t"]
        for key, _, value, index, call, end in self.stale_reads:
            yield key, value, index, call, end

    def check_refused(self):
        for _, value, _, _, _ in self.reads():
            if value in self.refused:
                self.run.violation(f"{value} is there, but its write was answered with an error "
                                   f"that does not call it unknown: {self.refused.pop(value)}")

    def check_indexes(self):
        """Each index has one value, and indexes increase over time (per server for stale reads)."""
        values, rising = {}, collections.defaultdict(list)
        for key, value, index, _, _ in self.reads():
            if value and values.setdefault((key, index), value) != value:
                self.run.violation(f"{key}: index {index} is {value} and {values[key, index]}")
        for entry in self.history:
            if entry["o"] == "get" and entry["i"]:
                rising[entry["k"]].append((entry["s"], entry["t"], entry["i"]))
        for key, server, _, index, call, end in self.stale_reads:
            if index:
                rising[key, server].append((call, end, index))
        for key, entries in rising.items():
            check_rising(self.run, f"the index of {key}", entries, "monotonicity")
