"""An operator finds, limits and disconnects one client. No other client may notice."""

import contextlib
import threading
import time

import zookeeper_wire as wire
from clients.keyspaces import ConsulClient, insist
from events.event import EVERYTHING, event, last
from hosts import BRIDGE, ip
from http_client import Connection
from violations import Violated, require
from zookeeper_client import ZooKeeper, ZooKeeperError

NOISY_IP = "10.77.0.253"  # Without a token, an address of its own sets the client apart.
RULES = 'key_prefix "noisy/" { policy = "read" } znode_prefix "/" { policy = "read" }'
KEY_COUNT, LIST_PATH = 2000, "/v1/kv/noisy/?recurse&stale"
CPU_SHARE = 0.01
# A server cannot interrupt a step, and a busy machine prolongs it.
LAST_STEP_S = 0.1


class NoisyClient:
    """Has an HTTP connection and a ZooKeeper session at each server."""

    def __init__(self, run, stack):
        self.run, self.cluster = run, run.cluster
        self.name, self.secret = NOISY_IP, ""
        if run.cluster.token:
            token = run.cluster.new_token(RULES)
            self.name, self.secret = token["AccessorID"], token["SecretID"]
        ip("addr", "replace", f"{NOISY_IP}/24", "dev", BRIDGE)
        self.timeout_s = 30 * run.site.patience
        self.connections, self.sessions = {}, {}
        self.lists = dict.fromkeys(run.cluster.servers, 0)
        for server in run.cluster.servers:
            self.connections[server] = stack.enter_context(Connection(
                server.address, token=self.secret, source=NOISY_IP, timeout=self.timeout_s))
            run.cluster.wait(lambda: self.list_keys(server) == 200, f"{server.node} lists no keys")
            self.sessions[server] = stack.enter_context(self.open_session(server))

    def open_session(self, server, **known):
        try:
            session = ZooKeeper(server.zookeeper_address, self.timeout_s * 1000, source=NOISY_IP,
                                **known)
            if self.secret:
                session.call(wire.auth("token", self.secret))
            session.call(wire.sync("/"))
        except ZooKeeperError as error:
            raise Violated("availability", f"no session at {server.node}: {error}") from None
        return session

    def list_keys(self, server):
        try:
            return self.connections[server].request("GET", LIST_PATH).status
        except OSError as error:
            raise Violated("availability", f"{server.node} lists no keys: {error!r}") from None

    @contextlib.contextmanager
    def reading(self):
        """Within this block the client lists its keys without a pause, and must get every list."""
        def read(server):
            while not ended.is_set():
                status = self.list_keys(server)
                require(status == 200, "availability", f"{server.node} answers with {status}")
                self.lists[server] += 1
        ended = threading.Event()
        threads = [self.run.spawn("limited-client", read, server) for server in self.lists]
        try:
            yield
        finally:
            ended.set()
            for thread in threads:
                thread.join()

    def await_lists(self, count):
        before = dict(self.lists)
        self.cluster.wait(lambda: all(self.lists[one] >= before[one] + count for one in before),
                          lambda: f"the client has got only {list(self.lists.values())} lists")

    def listed(self):
        """Returns the operator's view of this client, once all servers have answered."""
        def find():
            report = self.cluster.must("GET", "/v1/operator/clients?limit=250").json()
            return not report["Unanswered"] and next(
                (one for one in report["Clients"] if one["Name"] == self.name), None)
        return self.cluster.wait(find, f"the list of clients lacks {self.name}", "diagnosis")

    def await_limit(self, share):
        self.cluster.wait(lambda: self.listed()["CPULimit"] == share,
                          f"the limit of {self.name} is not {share}", "isolation")

    def is_disconnected(self):
        def is_closed(connection):
            link = connection.connect()
            link.setblocking(False)
            try:
                return link.recv(1) == b""
            except OSError as error:
                return not isinstance(error, BlockingIOError)
        return (all(map(is_closed, self.connections.values()))
                and all(session.closed.is_set() for session in self.sessions.values()))


def check_share(run, noisy):
    """While the limit lasts, `doctor` names the client, which gets no more than its share."""
    began, before = time.monotonic(), noisy.listed()["Total"]["CPUSeconds"]
    last(run, "limit", noisy.name)
    used = noisy.listed()["Total"]["CPUSeconds"] - before
    allowed = len(run.cluster.servers) * (CPU_SHARE * (time.monotonic() - began)
                                          + LAST_STEP_S * run.site.patience)
    run.site.note(f"{noisy.name} has used {used:.2f} s of CPU time, and may use {allowed:.2f} s")
    require(used <= allowed, "isolation",
            f"a limited client has used {used:.2f} s of CPU time, not at most {allowed:.2f} s")


@event(EVERYTHING, graceful=True, unless="previous")
def client_limited(run, rnd):
    """An operator limits, unlimits and disconnects a client that lists keys without a pause."""
    def operate(*words):
        node = rnd.choice(run.cluster.nodes())
        return run.cluster.operate("operator", "clients", *words, at=node)
    with ConsulClient() as client, contextlib.ExitStack() as stack:
        for first in range(0, KEY_COUNT, 100):
            insist(run.cluster, client.call, "PUT", "/v1/txn",
                   [{"KV": {"Verb": "set", "Key": f"noisy/{number}"}}
                    for number in range(first, first + 100)])
        noisy = NoisyClient(run, stack)
        with noisy.reading():
            run.cluster.wait(lambda: noisy.name in operate("list"),
                             f"the operator does not find {noisy.name}", "diagnosis")
            operate("limit", f"-cpu={CPU_SHARE}", noisy.name)
            noisy.await_limit(CPU_SHARE)
            check_share(run, noisy)
            operate("unlimit", noisy.name)
            noisy.await_limit(0)
            noisy.await_lists(20)

        require(not any(session.closed.is_set() for session in noisy.sessions.values()),
                "isolation", "a limited client has lost a ZooKeeper connection")
        operate("disconnect", noisy.name)
        run.cluster.wait(noisy.is_disconnected, "a disconnected client keeps a connection",
                         "isolation")
        # The client may come back at once, and still has its sessions.
        for server, lost in noisy.sessions.items():
            noisy.open_session(server, session=lost.session, password=lost.password).close()
        insist(run.cluster, client.call, "DELETE", "/v1/kv/noisy/?recurse")
