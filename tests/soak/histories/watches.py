"""Blocking queries on every server and agent: the index never decreases, and the last value is
always delivered."""

import contextlib
import itertools

from waiting import NotInTime, eventually


class Watches:
    def __init__(self, run):
        self.run = run
        self.seen = {}  # (host, mode) -> [(index, ModifyIndex of the key, incarnation)]
        self.watchers = []

    def start(self):
        cluster = self.run.cluster
        self.run.spawn(self.write)
        for host in cluster.servers + cluster.agents:
            for mode in ("", "&stale"):
                self.run.spawn(self.watch, host, mode, into=self.watchers)

    def write(self):
        run, rnd = self.run, self.run.random("watched")
        while not run.stopping.is_set():
            run.ask(run.any_server(rnd), "PUT", f"/v1/kv/{run.phase}/watched",
                    str(run.next_value()), write=True)
            run.pause(rnd, 0.4)

    def watch(self, host, mode):
        run, index = self.run, 0
        seen = self.seen[host.node, mode] = []
        while not run.ending.is_set():
            incarnation = host.incarnation
            reply = host.ask("GET", f"/v1/kv/{run.phase}/watched?index={index}&wait=15s{mode}",
                             timeout=25)
            if reply.status not in (200, 404):
                run.ending.wait(0.1)
                continue
            if reply.index() == 0:
                run.violation(f"the watch at {host.node}{mode} got index 0")
            row = reply.json()[0]["ModifyIndex"] if reply.status == 200 else 0
            same = incarnation == host.incarnation
            seen.append((reply.index(), row, incarnation if same else None))
            index = reply.index() if reply.index() >= index else 0

    def check(self, _):
        last = self.last_index()
        nodes = {host.node for host in self.run.cluster.nodes()}
        late = [who for who in self.seen if who[0] in nodes]

        def all_know():
            late[:] = [who for who in late
                       if not any(row == last for _, row, _ in self.seen[who][-3:])]
            return not late
        with contextlib.suppress(NotInTime):
            eventually(all_know, deadline_s=10 * self.run.cluster.patience)
        for node, mode in late:
            self.run.violation(f"the watch at {node}{mode} does not learn of index {last} in 10 s "
                               f"of calm; its last: {self.seen[node, mode][-1:]}")
        self.check_indexes()

    def last_index(self):
        def read():
            reply = self.run.cluster.servers[0].ask(
                "GET", f"/v1/kv/{self.run.phase}/watched?consistent", timeout=10)
            return reply.status == 200 and reply.json()[0]["ModifyIndex"]
        try:
            return eventually(read, deadline_s=10 * self.run.cluster.patience, pause_s=0.5)
        except NotInTime:
            return None

    def check_indexes(self):
        """Checks that indexes never decrease. A restarted server serves stale reads from its
        on-disk state, and an agent may have switched to a lagging server."""
        servers = {server.node for server in self.run.cluster.servers}
        for (node, mode), seen in self.seen.items():
            if mode and node not in servers:
                continue
            for (before, _, of), (index, _, now) in itertools.pairwise(seen):
                if index < before and (not mode or (of == now and of is not None)):
                    self.run.violation(f"the index of the watch at {node}{mode} goes back from "
                                       f"{before} to {index}", "monotonicity")
                    break
