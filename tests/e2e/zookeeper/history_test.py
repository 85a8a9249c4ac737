"""Clients on three servers record histories while servers are killed, paused and cut off from the
others. history_checks.py says what must hold.

CONCLAVE_ZOOKEEPER_ROUNDS=20 adds that many random faults.
"""

import contextlib
import copy
import os
import signal
import time
import unittest

import zookeeper_wire as wire
from cluster import QUICK_ELECTIONS
from history_checks import Checker, Entry
from history_clients import FOLDERS, REGISTERS, Locker, Subscriber, Writer
from hosts import HostCluster, enter_own_network
from seeded import dice
from waiting import eventually
from zookeeper_client import (DEADLINE_S, Event, ZooKeeperError, code_of, connect,
                              open_zookeeper_port, wait_for_port)

ROUNDS = int(os.environ.get("CONCLAVE_ZOOKEEPER_ROUNDS", "0"))
HOLDER_TIMEOUT_MS = 3000


class Histories(unittest.TestCase):
    def setUp(self):
        self.cluster = HostCluster(3, {"zookeeper": {"min_session_timeout": "1s",
                                                     "max_session_timeout": "2m"},
                                       "autopilot": {"cleanup_dead_servers": False},
                                       **QUICK_ELECTIONS})
        self.addCleanup(self.cluster.close)
        for member in self.cluster.members:
            open_zookeeper_port(member)
            member.zookeeper_address = f"{member.ip}:{member.ports['zookeeper']}"
        self.cluster.start()
        with self.patient_client(self.cluster.leader()) as client:
            client.multi(*map(wire.create, FOLDERS + REGISTERS))
        for member in self.cluster.members:
            wait_for_port(member)
        addresses = [member.zookeeper_address for member in self.cluster.members] * 2
        self.clients = [kind(f"{kind.__name__}{first}", addresses[first:first + 3])
                        for kind in (Writer, Subscriber, Locker) for first in range(3)]
        for client in self.clients:
            client.start()
        self.addCleanup(self.stop_clients)
        self.work()

    def patient_client(self, member):
        return connect(member.zookeeper_address, timeout_ms=120_000)

    def stop_clients(self):
        for client in self.clients:
            client.ended.set()
        for client in self.clients:
            client.join()
        self.raise_failures()

    def raise_failures(self):
        for client in self.clients:
            if client.failure:
                raise client.failure

    def holdings(self):
        return [holding for client in self.clients for holding in getattr(client, "holdings", [])]

    def work(self):
        """Waits until every client has made progress, and the lock has changed hands."""
        goals, holdings = {one: one.steps + 2 for one in self.clients}, len(self.holdings())

        def is_done():
            self.raise_failures()
            return (all(client.steps >= goal for client, goal in goals.items())
                    and len(self.holdings()) > holdings)

        eventually(is_done, "the clients are stuck", self.cluster, 2 * DEADLINE_S)

    def others(self, member):
        return [one for one in self.cluster.members if one is not member]

    @contextlib.contextmanager
    def killed(self, member):
        member.kill()
        yield
        member.start(wait=False)

    @contextlib.contextmanager
    def paused(self, member):
        member.signal(signal.SIGSTOP)
        try:
            yield
        finally:
            member.signal(signal.SIGCONT)

    @contextlib.contextmanager
    def cut_off(self, member):
        """Its clients still reach it."""
        member.separate_from(self.others(member))
        yield
        member.reunite_with(self.others(member))

    def stubborn_holder(self, member):
        """A client with an ephemeral node, and the path. It will not move to another server."""
        def attempt():
            holder = connect(member.zookeeper_address, timeout_ms=HOLDER_TIMEOUT_MS)
            self.addCleanup(holder.drop)
            with contextlib.suppress(ZooKeeperError):
                return holder, holder.create("/held-", flags=wire.EPHEMERAL_SEQUENTIAL)
        return eventually(attempt, "no holder", self.cluster)

    def suffer(self, fault, member):
        """The server must fall silent so early that its client gives up before its session ends."""
        def has_expired():
            if not waiter.events.empty():
                return True
            holder.send(wire.exists(path))
            return False

        with self.patient_client(self.others(member)[0]) as waiter:
            holder, path = self.stubborn_holder(member)
            waiter.sync()
            with fault(member):
                if waiter.exists(path, watch=True):
                    eventually(has_expired, "the session does not expire", self.cluster,
                               pause_s=0.05)
                taken = time.monotonic()
                if fault != self.paused:
                    self.assertTrue(holder.closed.wait(DEADLINE_S), "the connection stays open")
                self.work()
            self.assertTrue(holder.closed.wait(DEADLINE_S), "the connection stays open")
            self.assertLess(holder.last_received + HOLDER_TIMEOUT_MS / 1500, taken)
            self.assertIsNone(waiter.exists(path))
            self.assertEqual(code_of(holder.resume), "SessionExpired")
        self.work()

    def ledger(self):
        with self.patient_client(self.cluster.leader()) as client:
            # An end of a session comes after all its writes, so none is under way afterwards.
            for session in (one for each in self.clients for one in each.sessions[-1:]):
                with contextlib.suppress(ZooKeeperError):
                    connect(client.address, **session.credentials).close()
            client.sync()
            names = client.children("/ledger")
            replies = client.pipeline([wire.get(f"/ledger/{name}") for name in names])
        return [Entry(name, reply["data"], reply["stat"].czxid)
                for name, reply in zip(names, replies)]

    def assert_checks_notice_faults(self, sessions, holdings, ledger):
        def changed(change):
            copies = [copy.copy(session) for session in sessions]
            for session in copies:
                session.received = change(session.received)
            return copies

        def without_events(received):
            return [one for one in received if not isinstance(one.message, Event)]

        def events_last(received):
            return sorted(received, key=lambda one: isinstance(one.message, Event))

        def backwards(received):
            return received[::-1]

        kept = [holding._replace(released=float("inf")) for holding in holdings]
        for complaint, history in (("twice", (sessions, holdings, ledger + ledger[-1:])),
                                   ("overtook", (changed(without_events), holdings, ledger)),
                                   ("overtook", (changed(events_last), holdings, ledger)),
                                   ("goes back", (changed(backwards), holdings, ledger)),
                                   ("both hold", (sessions, kept, ledger))):
            with self.assertRaisesRegex(AssertionError, complaint):
                Checker(*history).check()

    def test_the_guarantees_hold_while_servers_are_killed_paused_and_cut_off(self):
        faults = [(self.killed, True), (self.cut_off, False), (self.paused, True),
                  (self.cut_off, True)]
        faults += [(dice.choice([self.killed, self.paused, self.cut_off]), dice.random() < 0.6)
                   for _ in range(ROUNDS)]
        for fault, hits_leader in faults:
            leader = self.cluster.wait_until_complete()
            member = leader if hits_leader else dice.choice(self.others(leader))
            print(fault.__name__, "leader" if hits_leader else "follower", member.node, flush=True)
            self.suffer(fault, member)
        self.stop_clients()
        sessions = [session for client in self.clients for session in client.sessions]
        history = (sessions, self.holdings(), self.ledger())
        counts = Checker(*history).check()
        print(dict(counts))
        for name in ("writes", "reads", "syncs", "events", "resumes", "holdings"):
            self.assertGreater(counts[name], 0, name)
        self.assert_checks_notice_faults(*history)


if __name__ == "__main__":
    enter_own_network(skipped=77)
    unittest.main()
