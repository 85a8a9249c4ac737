"""Clients that record what they ask and see, for history_checks.py."""

import contextlib
import dataclasses
import itertools
import queue
import threading
import time

from etcd_client import ALL_KEYS, Etcd, EtcdError, prefix, put_op
from seeded import dice
from waiting import eventually

REGISTERS = prefix("register/")
MANY = prefix("many/")
LEASE_TTL_S = 2
LULL_S = 3
# A restore raises the revision by the microseconds since the last one, less the writes since.
RESTORE_JUMP = 10_000
# After these, a write may or may not have happened.
UNKNOWN_OUTCOMES = ("UNAVAILABLE", "DEADLINE_EXCEEDED")


@dataclasses.dataclass
class Call:
    method: str
    request: dict
    began: float
    ended: float
    response: dict | None  # None: the outcome is unknown.

    @property
    def revision(self):
        return self.response["header"]["revision"]


@dataclasses.dataclass
class Era:
    """The changes between two restores: `changes[n]` has the events of revision `base + 1 + n`."""

    base: int
    kvs: list
    changes: list = dataclasses.field(default_factory=list)

    @property
    def last(self):
        return self.base + len(self.changes)


@dataclasses.dataclass
class History:
    eras: list = dataclasses.field(default_factory=lambda: [Era(1, [])])
    seen_at: dict = dataclasses.field(default_factory=dict)  # revision: when its events came
    calls: list = dataclasses.field(default_factory=list)
    watches: list = dataclasses.field(default_factory=list)  # (request, responses)
    renewals: list = dataclasses.field(default_factory=list)  # (lease, when sent, revision)
    compactions: set = dataclasses.field(default_factory=set)  # also those that may have failed
    restores: list = dataclasses.field(default_factory=list)  # revisions around each backup


def by_revision(events):
    groups = itertools.groupby(events, lambda event: event["kv"]["mod_revision"])
    return [(revision, list(group)) for revision, group in groups]


class Clients:
    """Runs all clients from start() to stop(). Each server has its own writers, reader and watcher,
    which wait while it is away. The others move between the servers that are not in `absent`."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.etcds = {member: Etcd(member.etcd_address) for member in cluster.members}
        self.history = History()
        self.absent = set()
        self.failures = []
        self.writes = dict.fromkeys(cluster.members, 0)
        self.watched = dict.fromkeys(cluster.members, 0)
        self.compacted = 0
        self.compacts = False
        self._numbers = itertools.count()
        self._threads = []
        self._connections = list(self.etcds.values())
        self._stopping = threading.Event()
        self._closing = threading.Event()
        self._at_full_speed = threading.Event()
        self._at_full_speed.set()

    def start(self):
        self._chronicler = self._spawn(self._chronicle)
        for member in self.cluster.members:
            self.spawn(self._write, member)
            self.spawn(self._write, member)
            self.spawn(self._read, member)
            self.spawn(self._watch, REGISTERS, member)
        self.spawn(self._watch, ALL_KEYS, None)
        self.spawn(self._watch, {"key": "register/0"}, None)
        self.spawn(self._hold_leases)
        self.spawn(self._compact)

    def stop(self):
        """Stops all but the chronicle."""
        self._stopping.set()
        for thread in self._threads:
            thread.join()

    def close(self):
        self._closing.set()
        self.stop()
        self._chronicler.join()
        for etcd in self._connections:
            etcd.close()

    def reconnect(self, member):
        """grpcio can take many seconds to notice that a server is back."""
        self.etcds[member] = Etcd(member.etcd_address)
        self._connections.append(self.etcds[member])

    @contextlib.contextmanager
    def lull(self):
        """The clients make only a call every few seconds, while the test prepares a fault."""
        self._at_full_speed.clear()
        try:
            yield
        finally:
            self._at_full_speed.set()

    def _goes_on_after(self, seconds):
        self._at_full_speed.wait(LULL_S)
        return not self._stopping.wait(seconds)

    def _spawn(self, function, *arguments):
        def run():
            try:
                function(*arguments)
            except Exception as error:  # noqa: BLE001 - The test's own thread raises it.
                self.failures.append(error)
        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        return thread

    def spawn(self, function, *arguments):
        self._threads.append(self._spawn(function, *arguments))
        return self._threads[-1]

    def present(self):
        return dice.choice([one for one in self.cluster.members if one not in self.absent])

    def call(self, member, method, timeout=60, allowed=(), **request):
        """Makes and records a call. Returns None if it failed."""
        began, response = time.monotonic(), None
        try:
            response = self.etcds[member].call(method, timeout, **request)
        except EtcdError as error:
            if error.code not in (*UNKNOWN_OUTCOMES, *allowed) and not error.is_lost_response:
                error.add_note(f"{method} {request} at {member.node}"[:500])
                raise
        self.history.calls.append(Call(method, request, began, time.monotonic(), response))
        return response

    def insist(self, method, **request):
        """Repeats a call until a server answers it."""
        return eventually(lambda: self.call(self.present(), method, 20, **request),
                          f"no server answers {method}", self.cluster, deadline_s=120)

    def _write(self, member):
        known = {}
        while self._goes_on_after(dice.uniform(0, 0.2)):
            first, second = (f"register/{number}" for number in dice.sample(range(6), 2))
            value = str(next(self._numbers))
            other = dice.choice([put_op(second, value),
                                   {"request_delete_range": {"key": second}}])
            read = {"request_range": REGISTERS}
            process = member.process
            response = self.call(
                member, "Txn", success=[put_op(first, value), other, read], failure=[read],
                compare=[{"key": first, "target": "MOD", "mod_revision": known.get(first, 0)}])
            if response is None:
                continue
            kvs = response["responses"][-1]["response_range"].get("kvs", [])
            known = {kv["key"]: kv["mod_revision"] for kv in kvs}
            if response.get("succeeded"):
                revision = response["header"]["revision"]
                seen = self._local_revision(member)
                assert seen is None or seen >= revision or member.process is not process, (
                    f"{member.node} answered the write {revision}, and then is at {seen}")
                self.writes[member] += 1

    def _local_revision(self, member):
        """The revision of a serializable read or of a new watch."""
        if dice.random() < 0.7:
            response = self.call(member, "Range", serializable=True, **REGISTERS)
            return response and response["header"]["revision"]
        stream = self.etcds[member].stream("Watch")
        try:
            stream.send(create_request=REGISTERS)
            return stream.read(300)["header"]["revision"]
        except EtcdError as error:
            assert error.code == "UNAVAILABLE", error
            return None
        finally:
            stream.close()

    def _read(self, member):
        while self._goes_on_after(dice.uniform(0, 0.3)):
            self.call(member, "Range", count_only=True, serializable=dice.random() < 0.5, **MANY)
            now = self.call(member, "Range", **REGISTERS)
            if now and dice.random() < 0.3:
                past = max(1, now["header"]["revision"] - dice.randrange(40))
                self.call(member, "Range", allowed=["OUT_OF_RANGE"], revision=past, **REGISTERS)

    def _responses(self, member, request, goes_on):
        """Yields the responses of one watch, until its stream breaks or goes_on() is false."""
        stream = self.etcds[member].stream("Watch")
        stream.send(create_request=request)
        try:
            while goes_on():
                if dice.random() < 0.15:
                    stream.send(progress_request={})
                try:
                    response = stream.read(0.1)
                except queue.Empty:
                    continue
                yield response
                if response.get("canceled"):
                    return
        except EtcdError as error:
            assert error.code == "UNAVAILABLE", error
            time.sleep(0.05)
        finally:
            stream.close()

    def _chronicle(self):
        """Watches all keys. Compactions wait for it, so only a restore makes it miss a revision."""
        eras = self.history.eras
        while not self._closing.is_set():
            member, era = self.present(), eras[-1]
            request = {**ALL_KEYS, "start_revision": era.last + 1}
            for response in self._responses(member, request, lambda: not (
                    member in self.absent or self._closing.is_set())):
                for revision, events in by_revision(response.get("events", [])):
                    assert revision == era.last + 1, f"revision {revision} follows {era.last}"
                    self.history.seen_at[revision] = time.monotonic()
                    era.changes.append(events)
                if response.get("canceled"):
                    base = response["compact_revision"] - 1
                    assert base >= era.last + RESTORE_JUMP, f"{response} after {era.last}"
                    # A delete that was under way in the backup moves the start of the history
                    # once more. A write waits for it.
                    self.insist("DeleteRange", key="none")
                    if state := self.call(self.present(), "Range", 20, ["OUT_OF_RANGE"],
                                          revision=base, **ALL_KEYS):
                        eras.append(Era(base, state.get("kvs", [])))

    def _watch(self, keys, home):
        """Resumes as etcd's client does. Without a `home`, it moves on and lags now and then."""
        position = 1
        while not self._stopping.is_set():
            end = time.monotonic() + (10**6 if home else dice.random())
            request = {**keys, "start_revision": position + 1, "prev_kv": True,
                       "progress_notify": True}
            responses = []
            self.history.watches.append((request, responses))
            for response in self._responses(home or self.present(), request, lambda: (
                    time.monotonic() < end and not self._stopping.is_set())):
                responses.append(response)
                if "events" in response:
                    position = response["events"][-1]["kv"]["mod_revision"]
                elif response.get("canceled"):
                    position = response["compact_revision"] - 1
                elif not response.get("created"):
                    position = max(position, response["header"]["revision"])
                self.watched[home] = position
            if not home:
                self._goes_on_after(dice.choice([0, 0, 1]))

    def _hold_leases(self):
        """Renews each lease for longer than its TTL, then abandons it."""
        while self._goes_on_after(0.05):
            began = time.monotonic()
            granted = self.call(self.present(), "LeaseGrant", 5, TTL=LEASE_TTL_S)
            if not granted:
                continue
            lease = granted["ID"]
            self.history.renewals.append((lease, began, granted["header"]["revision"]))
            self.call(self.present(), "Put", 5, ["NOT_FOUND"], key=f"lease/{lease}", lease=lease)
            for _ in range(dice.choice([0, 8])):
                if self._stopping.wait(0.4):
                    return
                began = time.monotonic()
                renewed = self.call(self.present(), "LeaseKeepAlive", 2, ID=lease)
                if renewed and renewed.get("TTL"):
                    self.history.renewals.append((lease, began, renewed["header"]["revision"]))

    def _compact(self):
        while self._goes_on_after(0.7):
            revision = self.history.eras[-1].last
            if self.compacts:
                self.history.compactions.add(revision)
                if self.call(self.present(), "Compact", 5, ["OUT_OF_RANGE"], revision=revision):
                    self.compacted = revision
