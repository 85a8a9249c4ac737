"""Clients that keep their sessions across faults, and record all that they send and receive.

Every write also creates a sequential node below /ledger that describes it. So the final tree shows
which writes took effect, how often and in which order, also of those that were never answered.
"""

import collections
import concurrent.futures
import itertools
import json
import random
import threading
import time
import types

import zookeeper_wire as wire
from zookeeper_client import Event, ZooKeeper, ZooKeeperError

REGISTERS = [f"/registers/{number}" for number in range(4)]
FOLDERS = ["/ledger", "/registers", "/pairs", "/lock"]
PAUSE_S = 0.08

# `connection` counts those of the client. `arrived` is when the kernel got the connection's latest
# byte, and `seen` when the client read the message.
Received = collections.namedtuple("Received", "connection message arrived seen")
Holding = collections.namedtuple("Holding", "session fence acquired released")


def labelled(request, kind, **facts):
    request.kind = kind
    vars(request).update(facts)
    return request


class Lost(Exception):
    """The connection has ended."""


class Session:
    def __init__(self, name, timeout_ms):
        self.name, self.timeout_ms = name, timeout_ms
        self.sent = []  # Requests, with `connection` and `sent`.
        self.received = []
        self.watches = set()
        self.credentials = {}


class Client(threading.Thread):
    """Repeats step(). Like ZooKeeper's libraries, it moves to the next server when a connection
    ends or is silent for two thirds of the timeout, and opens a new session when one expires."""

    timeout_ms = 6000

    def __init__(self, name, addresses):
        super().__init__(name=name, daemon=True)
        self.addresses = itertools.cycle(addresses)
        self.dice = random.Random(name)
        self.sessions = []
        self.session = self.connection = self.failure = None
        self.connections = self.steps = self.last_zxid = 0
        self.ended = threading.Event()

    def run(self):
        try:
            while not self.ended.wait(PAUSE_S):
                try:
                    if not self.connection:
                        self.connect()
                    self.step()
                    self.steps += 1
                except Lost:
                    self.disconnect()
        except Exception as error:  # noqa: BLE001 - The test's own thread raises it.
            self.failure = error
        finally:
            self.disconnect()

    def disconnect(self):
        if connection := self.connection:
            connection.drop()
            self.connection, self.last_zxid = None, connection.last_zxid
            assert not connection.fault, connection.fault

    def connect(self):
        if not self.session:
            self.session = Session(f"{self.name}.{len(self.sessions)}", self.timeout_ms)
            self.sessions.append(self.session)
        session = self.session
        try:
            self.connection = ZooKeeper(
                next(self.addresses), self.timeout_ms, **session.credentials, pings=False,
                last_zxid=self.last_zxid, observer=self.observe, patience_s=1.5)
        except (OSError, ZooKeeperError) as error:
            if getattr(error, "code", "") == "SessionExpired":
                self.session = None
            raise Lost from None
        self.connections += 1
        session.credentials = {"session": self.connection.session,
                               "password": self.connection.password}
        since = types.SimpleNamespace(name="", zxid=self.last_zxid)
        self.ask(labelled(wire.set_watches(since, data=sorted(session.watches)), "resume"))
        self.connection.pings = True
        self.connected()

    def observe(self, message):
        if isinstance(message, Event):
            self.session.watches.discard(message.path)
        elif message.code == "ok" and getattr(message.request, "watch", False):
            self.session.watches.add(message.request.path)
        arrived = self.connection.last_received if self.connection else time.monotonic()
        self.session.received.append(Received(self.connections, message, arrived, time.monotonic()))

    def ask(self, *requests):
        for request in requests:
            request.connection, request.sent = self.connections, time.monotonic()
        self.session.sent += requests
        futures = self.connection.send(*requests)
        while concurrent.futures.wait(futures, 0.1).not_done:
            if time.monotonic() > self.connection.last_received + self.timeout_ms / 1500:
                raise Lost
        replies = [future.result() for future in futures]
        if any(one.code in ("ConnectionLoss", "SessionExpired", "SessionMoved") for one in replies):
            raise Lost
        return replies

    def connected(self):
        """Called for each new connection."""

    def step(self):
        raise NotImplementedError


class Writer(Client):
    """Pipelines of writes, reads with one-time watches, and syncs. Now and then it ends its
    session, which has pairs of ephemeral nodes."""

    sets_watches = True

    def __init__(self, name, addresses):
        super().__init__(name, addresses)
        self.numbers = itertools.count()
        self.versions = {}

    def write(self, registers=(), version=-1, has_pair=False):
        number = next(self.numbers)
        tag = json.dumps([self.session.name, number, registers]).encode()
        parts = [wire.create("/ledger/", tag, wire.SEQUENTIAL)]
        parts += [wire.put(path, tag, version) for path in registers]
        if has_pair:
            parts += [wire.create(f"/pairs/{self.name}-{number}-{half}", flags=wire.EPHEMERAL)
                      for half in "ab"]
        return labelled(wire.multi(*parts) if parts[1:] else parts[0], "write", tag=tag,
                        registers=registers, version=version)

    def any_requests(self):
        path = self.dice.choice(REGISTERS)
        watch = self.sets_watches and self.dice.random() < 0.7
        read = labelled(wire.get(path, watch), "read", path=path, watch=watch)
        return self.dice.choice([
            lambda: [self.write(), self.write()],
            lambda: [self.write(self.dice.sample(REGISTERS, 2))],
            lambda: [self.write([path]), read],
            lambda: [self.write([path], self.versions.get(path, 0))],
            lambda: [read],
            lambda: [read],
            lambda: [labelled(wire.sync("/"), "sync"), read],
            lambda: [self.write(has_pair=self.dice.random() < 0.3),
                     labelled(wire.children("/pairs"), "pairs")],
        ])()

    def step(self):
        requests = [one for _ in range(self.dice.randint(1, 4)) for one in self.any_requests()]
        for reply in self.ask(*requests):
            assert reply.code == "ok", f"{reply.request.text}: {reply.code}"
            if reply.request.kind == "read":
                self.versions[reply.request.path] = reply["stat"].version
        if self.name.endswith("0") and self.dice.random() < 0.05:
            self.ask(labelled(wire.close_session(), "close"))
            self.disconnect()
            self.session = None


class Subscriber(Writer):
    """Has recursive watches instead of one-time ones."""

    sets_watches = False

    def connected(self):
        self.ask(labelled(wire.add_watch("/registers", True), "subscribe"),
                 labelled(wire.add_watch("/pairs", True), "other"))


class Locker(Client):
    """The lock recipe. It keeps the lock over a few steps, and so across reconnects."""

    timeout_ms = 3000

    def __init__(self, name, addresses):
        super().__init__(name, addresses)
        self.holdings = []
        self.held_steps = 0

    def call(self, request):
        return self.ask(labelled(request, "other"))[0]

    def step(self):
        last = self.holdings[-1] if self.holdings else None
        if last and last.session is self.session and last.released == float("inf"):
            self.held_steps += 1
            self.call(wire.exists("/lock"))
            if self.held_steps % 3 == 0:
                self.holdings[-1] = last._replace(released=time.monotonic())
            return
        # The name shows whether a create without a reply took effect.
        prefix = f"{self.session.name}-{len(self.holdings)}-"
        queue = sorted(self.call(wire.children("/lock"))["children"], key=lambda name: name[-10:])
        own = [name for name in queue if name.startswith(f"{self.session.name}-")]
        assert len(own) <= 1, f"a session waits twice: {own}"
        if not own:
            self.call(wire.create(f"/lock/{prefix}", flags=wire.EPHEMERAL_SEQUENTIAL))
        elif not own[0].startswith(prefix):
            self.call(wire.delete(f"/lock/{own[0]}"))
        elif queue[0] == own[0]:
            stat = self.call(wire.exists(f"/lock/{own[0]}"))["stat"]
            self.holdings.append(Holding(self.session, stat.czxid, time.monotonic(), float("inf")))
        else:
            self.wait_for(f"/lock/{queue[queue.index(own[0]) - 1]}")

    def wait_for(self, path):
        reply = self.ask(labelled(wire.get(path, True), "other", path=path, watch=True))[0]
        while reply.code == "ok" and path in self.session.watches and not self.ended.wait(PAUSE_S):
            self.call(wire.sync("/"))
