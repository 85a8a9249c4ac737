"""Workload of agent services that only their owner registers and deregisters. A registered service
must stay in the catalog with its node passing, without even a brief gap."""

import time

from waiting import NotInTime, eventually

MISSING_MAX = 1.0
LEASE_LEFT_S = 9  # An agent renews its lease while it has at least this much left.


class Services:
    def __init__(self, run):
        self.run = run
        # Per agent, id -> True (must be present), False (must be absent) or None (unknown).
        self.wanted = {agent.node: {} for agent in run.cluster.agents}
        self.listed, self.missing, self.gone = set(), {}, set()

    def start(self):
        for agent in self.run.cluster.agents:
            self.run.spawn(self.work, agent)
            self.run.spawn(self.look, agent)

    def work(self, agent):
        run, rnd = self.run, self.run.random(agent.node)
        wanted, number = self.wanted[agent.node], 0
        while not run.stopping.is_set():
            there = [name for name, is_there in wanted.items() if is_there]
            if there and rnd.random() < 0.25:
                name = rnd.choice(there)
                wanted[name] = None
                reply = run.ask(agent, "PUT", f"/v1/agent/service/deregister/{name}", timeout=8)
                wanted[name] = False if reply.status == 200 else None
            else:
                number += 1
                name = f"{run.phase}-{agent.node}-{number}"
                reply = run.ask(agent, "PUT", "/v1/agent/service/register",
                                {"ID": name, "Name": f"service-{number % 7}", "Port": number},
                                timeout=8)
                wanted[name] = True if reply.status == 200 else None
            run.pause(rnd, 0.7)

    def catalog(self, agent, server, mode=""):
        """Returns the agent's service ids according to the given server, or None."""
        reply = server.ask("GET", f"/v1/catalog/node/{agent.node}{mode}", timeout=5)
        if reply.status != 200:
            return None
        return set((reply.json() or {}).get("Services") or {})

    def offered(self, agent, server):
        """Returns the result of a query for passing instances, or None if the server does not
        respond."""
        found = self.catalog(agent, server)
        reply = server.ask("GET", f"/v1/health/node/{agent.node}", timeout=5)
        if found is None or reply.status != 200:
            return None
        host = [check["Status"] for check in reply.json() if check["CheckID"] == "serfHealth"]
        return found if host == ["passing"] else set()

    def look(self, agent):
        """Checks the services during a fault, on any server that responds."""
        run, rnd = self.run, self.run.random(f"look {agent.node}")
        while not run.stopping.wait(0.2):
            wanted = [name for name, there in self.wanted[agent.node].items() if there]
            began = time.monotonic()
            found = self.offered(agent, run.any_server(rnd))
            # A brief partition is shorter than an agent's lease, but two events may not be.
            if (not agent.should_run or agent.away_s() > LEASE_LEFT_S
                    or (agent.impairments and not run.step.is_alone)):
                self.gone.add(agent.node)
            if found is not None and agent.node not in self.gone:
                self.note(wanted, found, began, self.wanted[agent.node])

    def note(self, wanted, found, now, present):
        self.listed |= found
        for name in wanted:
            if name in found or name not in self.listed or not present[name]:
                self.missing.pop(name, None)
                continue
            seconds = now - self.missing.setdefault(name, now)
            if seconds > MISSING_MAX * self.run.cluster.patience:
                self.run.violation(f"{name} was in the catalog and is missing for more than a "
                                   "second, though its host lives")

    def check(self, _):
        """An agent runs anti-entropy against the catalog once a minute."""
        server, wrong = self.run.cluster.servers[0], []

        def agrees():
            wrong.clear()
            for agent in self.run.cluster.agents:
                found = self.catalog(agent, server)
                for name, there in self.wanted[agent.node].items():
                    if found is None or (there is not None and (name in found) != there):
                        wrong.append(f"{name} {'is missing' if there else 'is still there'}")
            return not wrong
        try:
            eventually(agrees, deadline_s=100, pause_s=0.3)
        except NotInTime:
            self.run.violation(f"the catalog after 100 s of calm: {wrong[:5]} ({len(wrong)})")
        for agent in self.run.cluster.agents:
            for name in self.wanted[agent.node]:
                agent.ask("PUT", f"/v1/agent/service/deregister/{name}")
