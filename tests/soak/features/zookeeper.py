"""The workload of the ZooKeeper protocol. Agents and proxies do not have its port, so its clients
always use the servers."""

import contextlib
import itertools
import types

import zookeeper_wire as wire
from clients.keyspaces import ZooKeeperClient
from features.workload import DEADLINE_S, Workload
from violations import Violated, require
from waiting import NotInTime, eventually
from zookeeper_client import ZooKeeper, ZooKeeperError

CALL_TIMEOUT_S = 5
TIMEOUT_MS = 40_000


class ZooKeeperTree(Workload):
    """A compare-and-set counter loses no write, and zxids only increase. One session moves from
    server to server with its ephemeral node and its watch, and never expires while it works."""

    rules = 'znode_prefix "/feature" { policy = "write" }'
    state = 0  # The counter's version.
    connection = cluster = None

    def __init__(self, features):
        super().__init__(features)
        self.turns = itertools.count()
        self.path = f"/feature/{self.id}"
        self.credentials = {}
        self.last_zxid = 0

    def address(self):
        servers = list(self.site.cluster.servers)
        return servers[next(self.turns) % len(servers)].zookeeper_address

    def ask(self, *requests):
        """Returns the replies. Repeats all requests at the next server until one answers."""
        def attempt():
            try:
                self.connection = self.connection or self.connect()
                replies = [one.result(CALL_TIMEOUT_S) for one in self.connection.send(*requests)]
                if all(reply.code != "ConnectionLoss" for reply in replies):
                    require(replies[0].zxid >= self.last_zxid, "monotonicity", "the zxid fell")
                    self.last_zxid = replies[-1].zxid
                    return replies
            except OSError:
                pass
            except ZooKeeperError as error:
                if error.code != "ConnectionLoss":
                    raise
            self.close()
            return None
        try:
            return eventually(attempt, deadline_s=DEADLINE_S)
        except NotInTime:
            raise Violated("availability", f"no server answers {requests[0].text}") from None

    def connect(self):
        connection = ZooKeeper(self.address(), TIMEOUT_MS, **self.credentials,
                               last_zxid=self.last_zxid, patience_s=CALL_TIMEOUT_S)
        self.credentials = {"session": connection.session, "password": connection.password}
        ZooKeeperClient.unclosed.add(connection.session)
        if self.site.client_token:
            connection.send(wire.auth("token", self.site.client_token))
        return connection

    def prepare(self):
        """Between series of steps the session gets no pings, and a restore ends it."""
        self.close()
        self.credentials = {}
        if self.cluster is not self.site.cluster:
            self.cluster, self.last_zxid = self.site.cluster, 0

    def step(self):
        self.count()
        self.move()

    def count(self):
        *_, read = self.ask(wire.create("/feature"), wire.create(self.path), wire.get(self.path))
        assert read.code == "ok", read.code
        assert read["stat"].version == self.state, f"the counter is {read}, not {self.state}"
        # After a retry the write may fail, so its result is read.
        _, read = self.ask(wire.put(self.path, str(self.state + 1), self.state),
                           wire.get(self.path))
        self.state += 1
        assert (read["data"], read["stat"].version) == (str(self.state).encode(), self.state), read

    def move(self):
        path = f"{self.path}/{self.credentials['session']}"
        *_, seen = self.ask(wire.create(path, flags=wire.EPHEMERAL), wire.exists(path))
        assert seen["stat"].owner == self.credentials["session"], seen
        self.ask(wire.put(path, b"changed"))
        self.close()
        since = types.SimpleNamespace(name="", zxid=seen.zxid)
        _, found = self.ask(wire.set_watches(since, data=[path]), wire.exists(path))
        assert found.code == "ok" and found["stat"].czxid == seen["stat"].czxid, found
        event = self.connection.event(0)
        assert (event.kind, event.path) == ("changed", path), event

    def probe(self, token):
        with contextlib.suppress(OSError, ZooKeeperError):
            connection = ZooKeeper(self.address(), patience_s=CALL_TIMEOUT_S)
            ZooKeeperClient.unclosed.add(connection.session)
            try:
                if token:
                    connection.send(wire.auth("token", token))
                write, _ = connection.send(wire.delete("/feature/probe"), wire.close_session())
                code = write.result(CALL_TIMEOUT_S).code
                return 403 if code == "NoAuth" else code
            finally:
                connection.drop()
        return None

    def close(self):
        if self.connection:
            self.connection.drop()
        self.connection = None
