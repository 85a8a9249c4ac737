"""The operations that are counted, and the state that they find."""

import json
import random

import zookeeper_wire
from bench_servers import request

from cost.clients import Etcd, Http, ZooKeeper

CLIENTS, KEYS, INSTANCES = 32, 2048, 512
VALUE_BYTES = 256
RANDOM = random.Random(1)


def key(number=None):
    return f"bench-{RANDOM.randrange(KEYS) if number is None else number % KEYS:08}"


def value():
    return RANDOM.randbytes(VALUE_BYTES)


def register(client, number, status, **fields):
    check = {"CheckID": f"check-{number}", "Name": "alive", "ServiceID": f"web-{number}",
             "Status": status}
    client.send("PUT /v1/catalog/register", json.dumps(
        {"Node": f"host-{number // 8}", "Address": "127.0.0.9", "Check": check, **fields}).encode())


def add_instance(client, number):
    register(client, number, "passing", Service={
        "ID": f"web-{number}", "Service": f"web-{number % 100}", "Port": 80, "Tags": ["a", "b"]})


def change_check(client, number):
    """It strides through the instances, so that one batch changes many nodes."""
    register(client, number * 37 % INSTANCES, ("critical", "passing")[number // INSTANCES % 2],
             SkipNodeUpdate=True)


def lock_or_release(client, number):
    turn, own = divmod(number, CLIENTS)
    client.send(f"DELETE /v1/lock/job-{own}?fence={int(client.body)}" if turn % 2
                else f"PUT /v1/lock/job-{own}?ttl=1h")


def put_key(client, number=None):
    client.send(f"PUT /v1/kv/{key(number)}", value())


def watch_key(client, _):
    client.send(f"GET /v1/kv/{key(0)}?index={client.index}")


# The kind of client, how it sends the request with a number, and the requests of one operation.
WORKLOADS = {
    "key update": (Http, lambda client, _: put_key(client), 1),
    "key read": (Http, lambda client, _: client.send(f"GET /v1/kv/{key()}"), 1),
    "watch event": (Http, watch_key, 1),
    "etcd put": (Etcd, lambda client, _: client.put(key(), value()), 1),
    "setData": (ZooKeeper, lambda client, _: client.write(key(), value()), 1),
    "lock and release": (Http, lock_or_release, 2),
    "check change": (Http, change_check, 1),
}


def fill(leader):
    """It also fills the history, so that later writes have to trim it."""
    request(leader, "PUT", "/v1/operator/history", json.dumps({"Bytes": 1 << 20}).encode())
    for kind, count, send in (
            (Http, INSTANCES, add_instance),
            (Http, 3 * KEYS, put_key),
            (Etcd, KEYS, lambda client, number: client.put(key(number), value())),
            (ZooKeeper, KEYS,
             lambda client, number: client.write(key(number), value(), zookeeper_wire.create))):
        clients = [kind(leader) for _ in range(CLIENTS)]
        for first in range(0, count, CLIENTS):
            for number, client in enumerate(clients, first):
                send(client, number)
            for client in clients:
                client.receive()
