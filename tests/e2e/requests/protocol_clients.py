"""One client for each protocol, all with the same methods. Each keeps one connection, and returns
the status of a request in its protocol's terms."""

import socket

import etcd_client
import zookeeper_client
import zookeeper_wire as wire
from http_client import Connection

TIMEOUT_S = 120


class Http:
    audit_type, audit_action = "HTTPEvent", "kv.set"

    def __init__(self, server):
        self.connection = Connection(server.address, timeout=TIMEOUT_S)

    def use(self, token):
        self.connection.token = token

    def request(self, method, target, body=None):
        try:
            answer = self.connection.request(method, target, body)
        except OSError:
            return "closed"
        return f"{answer.status} {answer.headers.get('X-Conclave-Reason', '')}".strip()

    def write(self, name):
        return self.request("PUT", f"/v1/kv/{name}", "a value")

    def read(self, name):
        return self.request("GET", f"/v1/kv/{name}")

    def delete(self, name):
        return self.request("DELETE", f"/v1/kv/{name}")

    def heartbeat(self):
        return self.request("GET", "/v1/status/leader")

    def give_up(self):
        self.connection.connect().shutdown(socket.SHUT_RDWR)

    def close(self):
        self.connection.close()


class Etcd:
    audit_type, audit_action = "EtcdEvent", "etcd.put"

    def __init__(self, server):
        self.client = etcd_client.Etcd(f"{server.ip}:{server.ports['etcd']}")

    def use(self, token):
        self.client.metadata = [("token", token)]

    def call(self, method, timeout=TIMEOUT_S, **request):
        try:
            response = self.client.call(method, timeout, **request)
        except etcd_client.EtcdError as error:
            return f"{error.code} {error.message.removeprefix('etcdserver: ')}"
        return "no keys" if method == "Range" and "kvs" not in response else "OK"

    def write(self, name):
        return self.call("Put", key=name, value="a value")

    def read(self, name):
        return self.call("Range", key=name)

    def delete(self, name):
        return self.call("DeleteRange", key=name)

    def heartbeat(self):
        return self.call("Status")

    def member_id(self, name):
        members = self.client.call("MemberList", TIMEOUT_S)["members"]
        return next(one["ID"] for one in members if one["name"] == name)

    def close(self):
        self.client.close()

    give_up = close


class ZooKeeper:
    audit_type, audit_action = "ZooKeeperEvent", "znode.create"

    def __init__(self, server):
        self.client = zookeeper_client.connect(f"{server.ip}:{server.ports['zookeeper']}",
                                               timeout_ms=TIMEOUT_S * 1000)

    def call(self, request):
        return self.client.send(request)[0].result(TIMEOUT_S).code

    def use(self, token):
        self.client.auth("token", token)

    def write(self, name):
        return self.call(wire.create(f"/{name}", b"a value", wire.PERSISTENT, wire.OPEN))

    def read(self, name):
        return self.call(wire.get(f"/{name}", False))

    def delete(self, name):
        return self.call(wire.delete(f"/{name}", -1))

    def heartbeat(self):
        return self.call(wire.ping())

    def close(self):
        self.client.drop()

    give_up = close


PROTOCOLS = (Http, Etcd, ZooKeeper)
