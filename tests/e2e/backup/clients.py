"""A client for each protocol, with one interface. Each writes numbered keys, goes to the next
server when one fails, and remembers what was acknowledged and when."""

import base64
import contextlib
import itertools
import threading
import time

import zookeeper_wire as wire
from etcd_client import Etcd, EtcdError, prefix
from waiting import eventually
from zookeeper_client import ZooKeeper, ZooKeeperError

RULES = """key_prefix "" { policy = "write" } session_prefix "" { policy = "write" }
service_prefix "" { policy = "write" } node_prefix "" { policy = "read" }
etcd = "write" znode_prefix "/" { policy = "write" }"""
CALL_TIMEOUT_S = 10
PAUSE_S = 0.1
BATCH = 100


class Refused(Exception):
    pass


class ClusterLost(Exception):
    pass


class Client:
    """`position` is the highest index, revision or zxid that a server has given it. `tree_size` is
    more than one command deletes."""

    tree_size = 0

    def __init__(self, site, token):
        self.site, self.token = site, token
        self.turns = itertools.count()
        self.connection = self.error = None
        self.position = 0
        self.acknowledged = {}  # Name: Unix time.
        self.numbers = itertools.count()

    def retry(self, call, *arguments):
        """Returns the result of a call that may be repeated."""
        def attempt():
            if not self.site.cluster.running():
                raise ClusterLost
            try:
                if not self.connection:
                    servers = self.site.cluster.members
                    self.connection = self.connect(servers[next(self.turns) % len(servers)])
                return [call(*arguments)]
            except (OSError, EtcdError, ZooKeeperError, Refused) as error:
                self.error = error
                self.close()
                return None
        try:
            return eventually(attempt, f"{type(self).__name__}.{call.__name__} fails")[0]
        except AssertionError as failure:
            raise failure from self.error

    def write_next(self):
        """Returns the position of the write."""
        name = f"{next(self.numbers):05}"
        position = self.retry(self.put, name)
        self.acknowledged[name] = time.time()
        self.position = max(self.position, position)
        return position

    def write_until(self, ended):
        with contextlib.suppress(ClusterLost):
            while not ended.wait(PAUSE_S):
                self.write_next()

    def close(self):
        self.connection = None


class HttpClient(Client):
    tree_size = 4200

    def connect(self, server):
        return server

    def ask(self, method, target, body=None):
        answer = self.connection.request(method, target, body, {"X-Consul-Token": self.token},
                                         CALL_TIMEOUT_S)
        if answer.status not in (200, 404):
            raise Refused(answer.text())
        return answer

    def transact(self, names):
        operations = [{"KV": {"Verb": "set", "Key": name,
                              "Value": base64.b64encode(name.encode()).decode()}} for name in names]
        return self.ask("PUT", "/v1/txn", operations).json()["Results"][0]["KV"]["ModifyIndex"]

    def put(self, name):
        return self.transact([f"load/{name}"])

    def names(self, folder):
        answer = self.ask("GET", f"/v1/kv/{folder}/?keys")
        return {key.partition("/")[2] for key in answer.json()} if answer.status == 200 else set()

    def fill_tree(self):
        for first in range(0, self.tree_size, BATCH):
            self.transact(f"tree/{number:05}" for number in range(first, first + BATCH))

    def delete_tree(self):
        self.ask("DELETE", "/v1/kv/tree/?recurse")

    def fence(self):
        """Takes a new lock and returns its fencing token."""
        session = self.ask("PUT", "/v1/session/create", {"NodeChecks": [], "Checks": []}).json()
        taken = self.ask("PUT", f"/v1/kv/locks/{session['ID']}?acquire={session['ID']}", b"")
        if not taken.json():
            raise Refused("locks are withheld after a restore")
        return int(taken.headers["X-Conclave-Fence"])


class EtcdClient(Client):
    tree_size = 1100

    def connect(self, server):
        return Etcd(server.etcd_address, self.token)

    def put(self, name):
        return self.connection.put(f"load/{name}", name, timeout=CALL_TIMEOUT_S)

    def names(self, folder):
        found = self.connection.call("Range", **prefix(f"{folder}/"), keys_only=True)
        return {kv["key"].partition("/")[2] for kv in found.get("kvs", [])}

    def fill_tree(self):
        self.connection.fill("tree/", self.tree_size)

    def delete_tree(self):
        self.connection.call("DeleteRange", **prefix("tree/"))

    def close(self):
        if self.connection:
            self.connection.close()
        super().close()


class ZooKeeperClient(Client):
    tree_size = 2 * BATCH  # The protocol has no recursive delete: clients send batches.

    def connect(self, server):
        """A server refuses a client that has seen a higher zxid than its own."""
        connection = ZooKeeper(server.zookeeper_address, last_zxid=self.position,
                               patience_s=CALL_TIMEOUT_S)
        connection.send(wire.auth("token", self.token), wire.create("/load"), wire.create("/tree"))
        return connection

    def put(self, name):
        reply = self.connection.send(wire.create(f"/load/{name}"))[0].result(CALL_TIMEOUT_S)
        if reply.code not in ("ok", "NodeExists"):
            raise Refused(reply.code)
        return reply.zxid

    def names(self, folder):
        self.connection.sync()
        return set(self.connection.children(f"/{folder}"))

    def change_tree(self, request):
        for first in range(0, self.tree_size, BATCH):
            self.connection.multi(*(request(f"/tree/{number:05}")
                                    for number in range(first, first + BATCH)))

    def fill_tree(self):
        self.change_tree(wire.create)

    def delete_tree(self):
        self.change_tree(wire.delete)

    def close(self):
        if self.connection:
            self.connection.drop()
        super().close()


@contextlib.contextmanager
def writing(clients):
    """All clients write within the block, until no server is left."""
    ended, failures = threading.Event(), []

    def work(client):
        try:
            client.write_until(ended)
        except Exception as error:  # noqa: BLE001 - The test's own thread raises it.
            failures.append(error)

    threads = [threading.Thread(target=work, args=(one,), daemon=True) for one in clients]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        ended.set()
        for thread in threads:
            thread.join()
    if failures:
        raise failures[0]
