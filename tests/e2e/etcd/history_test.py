"""Clients on three servers record histories while leaders fail, the history is compacted, followers
install snapshots and backups are restored. history_checks.py says what must hold.

CONCLAVE_ETCD_ROUNDS=20 adds a test with that many random crossings of these faults.
"""

import contextlib
import copy
import os
import pathlib
import re
import signal
import tempfile
import time
import unittest

from cluster import QUICK_ELECTIONS, SHORT_LOG
from etcd_client import ALL_KEYS, EtcdCluster, gateway, put_op
from history_checks import Checker
from history_clients import MANY, REGISTERS, Clients
from seeded import dice
from waiting import eventually

ROUNDS = int(os.environ.get("CONCLAVE_ETCD_ROUNDS", "0"))
MANY_KEYS = 4000
BALLAST = "v" * 500_000
# A leader queues up to 4 MiB of entries for an absent follower, and delivers them on its return.
QUEUED_BALLAST_MAX = 11


def log_segments(member):
    return sorted(path.name for path in pathlib.Path(member.data_dir, "raft", "wal").glob("*.wal"))


def snapshots_made(member):
    """Returns the indexes of the snapshots that the server has made for followers."""
    return set(re.findall(r"bytes created at index (\d+)\n", member.log()))


def snapshots_received(member):
    """Returns the indexes of the snapshots that the server has installed from a leader. A restore
    logs the same line, but no server has made a snapshot at its index."""
    installed = re.findall(r"snapshot installed at index (\d+)\n", member.log())
    return set(installed) & set().union(*map(snapshots_made, member.cluster.members))


class Histories(unittest.TestCase):
    def setUp(self):
        self.cluster = EtcdCluster(3, {"etcd": {"progress_notify_interval": "200ms"},
                                       **QUICK_ELECTIONS, **SHORT_LOG})
        self.addCleanup(self.cluster.close)
        self.cluster.start()
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.clients = Clients(self.cluster)
        self.history = self.clients.history
        self.clients.start()
        self.addCleanup(self.clients.close)
        self.work()

    def soon(self, condition, complaint, deadline_s=120):
        result = eventually(lambda: self.clients.failures or condition(), complaint, self.cluster,
                            deadline_s)
        if self.clients.failures:
            raise self.clients.failures[0]
        return result

    def revision(self):
        """The current revision, once the chronicle has it."""
        revision = self.clients.insist("Range", key="none")["header"]["revision"]
        self.soon(lambda: self.history.eras[-1].last >= revision, "the chronicle is stuck")
        return revision

    def work(self):
        """Waits until the writers and the watcher of each present server have made progress."""
        clients, revision = self.clients, self.revision()
        goals = {member: count + 3 for member, count in clients.writes.items()
                 if member not in clients.absent}
        self.soon(lambda: all(clients.writes[member] >= goal and clients.watched[member] > revision
                              for member, goal in goals.items()), "the clients are stuck")
        self.soon(lambda: not clients.compacts or clients.compacted > revision, "no compaction")

    def leader(self):
        def leaders():
            return [one for one in self.cluster.members
                    if one not in self.clients.absent and one.known_leader() == one.rpc_address]
        return self.soon(leaders, "no leader")[0]

    def follower(self):
        leader = self.leader()
        return dice.choice([one for one in self.cluster.members if one is not leader])

    @contextlib.contextmanager
    def killed(self, member):
        self.clients.absent.add(member)
        member.kill()
        yield
        member.start(wait=False)
        self.soon(lambda: gateway(member.etcd_address, "/version"), "the port stays closed")
        self.clients.reconnect(member)
        self.clients.absent.remove(member)

    @contextlib.contextmanager
    def paused(self, member):
        self.clients.absent.add(member)
        member.signal(signal.SIGSTOP)
        try:
            yield
            # The first thing that it finds is a read, which its own state cannot answer.
            self.clients.spawn(lambda: self.clients.call(member, "Range", **REGISTERS))
            time.sleep(0.1)
        finally:
            member.signal(signal.SIGCONT)
        self.clients.absent.remove(member)

    def add_ballast(self):
        self.cluster.write("ballast", BALLAST, self.leader())

    @contextlib.contextmanager
    def far_behind(self, away):
        """A follower misses the block, and then catches up by a snapshot."""
        member = self.follower()
        received = snapshots_received(member)
        made = {one: snapshots_made(one) for one in self.cluster.members}
        with away(member):
            yield
            with self.clients.lull():
                for _ in range(QUEUED_BALLAST_MAX):
                    self.add_ballast()
                needed = {one: log_segments(one)[-1] for one in self.cluster.members
                          if one is not member}

                def is_discarded():
                    self.add_ballast()
                    # A leader that has made the snapshot keeps its segments for another GiB.
                    return all(segment not in log_segments(one) or snapshots_made(one) > made[one]
                               for one, segment in needed.items())

                self.soon(is_discarded, "the log keeps what the follower has missed")
        self.soon(lambda: snapshots_received(member) > received, "no snapshot")

    @contextlib.contextmanager
    def large_delete(self):
        """The block begins while thousands of keys are being deleted."""
        clients = self.clients
        for first in range(0, MANY_KEYS, 125):
            clients.insist("Txn", success=[put_op(f"many/{first + n}") for n in range(125)])
        self.revision()
        deleter = clients.spawn(lambda: clients.insist("DeleteRange", **MANY))
        for _ in range(dice.randrange(1, 4)):
            clients.call(clients.present(), "Range", count_only=True, serializable=True, **MANY)
        yield
        deleter.join()

    def operate(self, *words):
        return self.clients.present().run(*words, timeout=120)

    def back_up(self):
        first, path = self.revision(), str(self.scratch / "backup.snap")
        self.soon(lambda: self.operate("snapshot", "save", path).returncode == 0, "no backup")
        return path, (first, self.revision())

    def restore(self, backup):
        path, revisions = backup
        restored = self.operate("snapshot", "restore", path)
        self.assertEqual(restored.returncode, 0, restored.stderr)
        self.history.restores.append(revisions)
        self.revision()

    def check(self):
        clients = self.clients
        self.work()
        since = len(self.history.calls)
        self.soon(lambda: any(call.method == "Put" and call.response
                              for call in self.history.calls[since:]), "no key gets a lease")
        clients.stop()
        self.soon(lambda: "leases" not in clients.insist("LeaseLeases"), "a lease does not end")
        revision = self.revision()
        for member in self.cluster.members:
            kvs = self.soon(lambda: clients.call(member, "Range", **ALL_KEYS), "no read")["kvs"]
            self.assertEqual([kv for kv in kvs if "lease" in kv], [])
        self.soon(lambda: len({etcd.call("HashKV", revision=revision)["hash"]
                               for etcd in clients.etcds.values()}) == 1, "the hashes differ")
        counts = Checker(self.history).check()
        print(dict(counts))
        for kind in ("transactions", "reads", "events", "progress", "renewals"):
            self.assertGreater(counts[kind], 0, kind)
        return counts

    def assert_faults_are_noticed(self):
        def lose_event(history):
            events = next(response["events"] for _, responses in history.watches
                          for response in responses if len(response.get("events", [])) > 1)
            del events[0]

        def read_stale(history):
            read = next(call for call in history.calls
                        if call.request == REGISTERS and call.response)
            read.began = read.ended = time.monotonic()

        def end_leases_early(history):
            history.seen_at = dict.fromkeys(history.seen_at, history.calls[0].began)

        for spoil in (lose_event, read_stale, end_leases_early):
            history = copy.deepcopy(self.history)
            spoil(history)
            with self.subTest(spoil.__name__), self.assertRaises(AssertionError):
                Checker(history).check()

    def test_leaders_fail_during_compactions_and_large_deletes(self):
        self.clients.compacts = True
        for away in (self.killed, self.paused):
            leader = self.leader()
            with self.large_delete(), away(leader):
                self.work()
            self.work()
        counts = self.check()
        self.assertEqual(counts["deleted at once"], MANY_KEYS)
        self.assertGreater(counts["cancellations"], 0)

    def test_watches_lose_nothing_when_their_server_installs_a_snapshot(self):
        with self.far_behind(self.paused):
            self.work()
            with self.killed(self.leader()):
                pass
            self.work()
        self.assertEqual(self.check()["cancellations"], 0)
        self.assert_faults_are_noticed()

    def test_backups_are_restored_while_servers_are_away(self):
        self.clients.compacts = True
        with self.large_delete():
            backup = self.back_up()
        with self.paused(self.leader()):
            self.work()
            self.restore(backup)
        self.work()
        backup = self.back_up()
        with self.far_behind(self.killed):
            self.restore(backup)
            self.work()
        with self.killed(self.leader()):
            self.work()
        self.assertGreater(self.check()["cancellations"], 0)

    @unittest.skipUnless(ROUNDS, "CONCLAVE_ETCD_ROUNDS is not set")
    def test_random_crossings(self):
        for _ in range(ROUNDS):
            self.clients.compacts = dice.random() < 0.7
            away = dice.choice([self.killed, self.paused])
            is_behind, deletes, restores = (dice.random() < 0.4 for _ in range(3))
            print(f"{away.__name__} {is_behind=} {deletes=} {restores=} {self.clients.compacts=}")
            backup = self.back_up() if restores else None
            with self.large_delete() if deletes else contextlib.nullcontext():
                with self.far_behind(away) if is_behind else away(self.leader()):
                    self.work()
                    if backup:
                        self.restore(backup)
            self.work()
        self.check()


if __name__ == "__main__":
    unittest.main()
