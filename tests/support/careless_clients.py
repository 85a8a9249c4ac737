"""Careless clients of each protocol, for `scripts/bench isolation` and `scripts/test-consumers`.

    careless_clients.py NAME ADDRESS [--scale FACTOR] [--seconds S]

The program prepares its data, prints "ready" and waits for a line on its standard input. Then it
misbehaves for at most that long, prints what became of its requests, and exits without cleaning up.
ADDRESS is a server's port for the client's protocol; `--list` prints the names and protocols.
"""

import argparse
import collections
import contextlib
import os
import resource
import struct
import sys
import threading
import time

import etcd_wire
import zookeeper_wire as wire
from etcd_client import Etcd, base64_of, prefix, put_op
from http_client import Connection, as_os_error
from zookeeper_client import ZooKeeper, dial, frame, handshake

SOURCE = "127.0.0.99"  # gRPC's library cannot choose its source address.
CLIENTS = {}  # Name -> protocol, function.


def careless(protocol):
    """The function gets the address, a function that scales a number, and the seconds. It yields
    once when its data is written, and returns a text."""
    def register(function):
        CLIENTS[function.__name__.replace("_", "-")] = protocol, function
        return function
    return register


def fill_etcd(etcd, start, count, value=""):
    """In transactions of 100 keys, which etcd's default limit allows."""
    stub = etcd.stub("Txn", "unary_unary")
    waiting = collections.deque()
    for first in range(0, count, 100):
        puts = [put_op(f"{start}{number:07}", value) for number in range(first, first + 100)]
        waiting.append(stub.future({"success": puts}, 120))
        if len(waiting) > 4:
            waiting.popleft().result()
    for call in waiting:
        call.result()


def burst(address, connections, method, count, seconds, **request):
    """Sends all calls at once, and does not decode the responses."""
    path, asked, _ = etcd_wire.METHODS[method]
    body = etcd_wire.encode(asked, request)
    links = [Etcd(address) for _ in range(connections)]
    stubs = [link.channel.unary_unary(path, response_deserializer=len) for link in links]
    calls = [stubs[number % connections].future(body, seconds) for number in range(count)]
    return dict(collections.Counter(call.code().name for call in calls))


@careless("etcd")
def watches_resume(address, scaled, seconds):
    """10,000 watches of quiet keys resume from 20,000 changes ago."""
    etcd = Etcd(address)
    revision = etcd.put("careless/first")
    fill_etcd(etcd, "careless/changed/", scaled(20_000))
    yield
    streams = [Etcd(address).stream("Watch") for _ in range(10)]
    for number in range(scaled(10_000)):
        streams[number % 10].send(create_request={"key": f"w/{number}", "start_revision": revision})
    time.sleep(seconds)
    return f"{scaled(10_000)} watches"


@careless("etcd")
def costly_transactions(address, scaled, seconds):
    """200 transactions each compare 100,000 keys."""
    fill_etcd(Etcd(address), "careless/compared/", scaled(100_000))
    yield
    compare = {**prefix("careless/compared/"), "target": "MOD", "result": "LESS",
               "mod_revision": 2**40}
    return burst(address, 1, "Txn", 200, seconds, compare=[compare], success=[put_op("careless/t")])


@careless("etcd")
def burst_of_reads(address, scaled, seconds):
    """20 connections ask 10,000 times for the newest of 4,000 keys."""
    fill_etcd(Etcd(address), "careless/mutex/", 4000)
    yield
    return burst(address, 20, "Range", scaled(10_000), seconds, **prefix("careless/mutex/"),
                 limit=1, sort_order="DESCEND", sort_target="CREATE")


@careless("etcd")
def abandoned_counts(address, scaled, seconds):
    """300 counts of 100,000 keys, which the client gives up after a second."""
    fill_etcd(Etcd(address), "careless/counted/", scaled(100_000))
    yield
    results = burst(address, 1, "Range", 300, 1, **prefix("careless/counted/"), count_only=True)
    time.sleep(seconds / 2)
    return results


@careless("etcd")
def large_puts(address, scaled, seconds):
    """400 puts of 1 MB at once."""
    yield
    return burst(address, 4, "Put", scaled(400), seconds, key="careless/large", value="x" * 10**6)


def http2_frame(kind, flags, stream, payload):
    return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags, stream) + payload


@careless("etcd")
def unread_lists(address, scaled, seconds):
    """20 connections each ask for 200 lists of 0.8 MB, and read nothing."""
    fill_etcd(Etcd(address), "careless/listed/", 800, "x" * 1000)
    yield
    path, asked, _ = etcd_wire.METHODS["Range"]
    message = etcd_wire.encode(asked, prefix("careless/listed/"))
    headers = b"".join(
        bytes([0, len(name)]) + name.encode() + bytes([len(value)]) + value.encode()
        for name, value in [(":method", "POST"), (":scheme", "http"), (":path", path),
                            (":authority", address), ("content-type", "application/grpc"),
                            ("te", "trailers")])
    calls = b"".join(http2_frame(1, 4, stream, headers)
                     + http2_frame(0, 1, stream, struct.pack(">BI", 0, len(message)) + message)
                     for stream in range(1, 400, 2))
    with contextlib.ExitStack() as connections:
        for _ in range(scaled(20)):
            connections.enter_context(dial(address, source=SOURCE)).sendall(
                b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + http2_frame(4, 0, 0, b"") + calls)
        time.sleep(seconds)
    return f"{scaled(20) * 200} lists"


def fill_zookeeper(client, parent, count, flags=wire.PERSISTENT, start=0):
    for first in range(start, start + count, 500):
        client.multi(*[wire.create(f"{parent}/task-{number:010}", b"", flags)
                       for number in range(first, first + 500)])


def unread_session(address, *requests):
    """A connection that has sent these requests, and reads nothing."""
    connection = dial(address, source=SOURCE)
    connection.sendall(handshake(40_000))
    connection.recv(100)  # ZooKeeper drops what comes before its answer.
    connection.sendall(b"".join(frame(one, xid) for xid, one in enumerate(requests, 1)))
    return connection


@careless("zookeeper")
def session_ends(address, scaled, seconds):
    """A session ends with 50,000 ephemeral nodes, whose parent's ACL names 300 hosts."""
    client = ZooKeeper(address, source=SOURCE)
    hosts = [(wire.READ, "ip", f"127.1.{number // 250}.{number % 250}") for number in range(300)]
    client.create("/careless-workers", acl=wire.OPEN + hosts)
    starts = range(0, scaled(50_000), 50_000)  # A session may own no more nodes.
    sessions = [ZooKeeper(address, source=SOURCE) for _ in starts]
    for session, start in zip(sessions, starts, strict=True):
        count = min(scaled(50_000) - start, 50_000)
        fill_zookeeper(session, "/careless-workers", count, wire.EPHEMERAL, start)
    yield
    for session in sessions:
        session.send(wire.close_session())
    time.sleep(seconds)
    return f"{scaled(50_000)} nodes"


@careless("zookeeper")
def children_herd(address, scaled, seconds):
    """1,000 connections list 100,000 children, and read the replies one after another."""
    client = ZooKeeper(address, source=SOURCE)
    client.create("/careless-queue")
    fill_zookeeper(client, "/careless-queue", scaled(100_000))
    herd = [unread_session(address) for _ in range(min(scaled(1000), 1000))]
    yield
    end, answered = time.monotonic() + seconds, 0
    for connection in herd:
        with contextlib.suppress(OSError):
            connection.sendall(frame(wire.children("/careless-queue"), 1))
    for connection in herd:
        with contextlib.suppress(OSError), connection, connection.makefile("rb") as replies:
            connection.settimeout(max(end - time.monotonic(), 0.001))
            size = int.from_bytes(replies.read(4), "big")
            answered += size > 0 and len(replies.read(size)) == size
    return f"{answered} of {len(herd)} answered"


@careless("zookeeper")
def unread_events(address, scaled, seconds):
    """40 connections watch a node that changes all the time, and read nothing."""
    client, path = ZooKeeper(address, source=SOURCE), "/careless-" + "p" * 200
    client.create(path)
    watchers = [unread_session(address, wire.add_watch(path)) for _ in range(scaled(40))]
    yield
    end, changes = time.monotonic() + seconds, wire.multi(*[wire.put(path)] * 500)
    count = 0
    while time.monotonic() < end and client.pipeline([changes])[0].code == "ok":
        count += 500
    return f"{count} changes for {len(watchers)} watchers"


def consul(address):
    return Connection(address, source=SOURCE, timeout=120)


@careless("consul")
def recursive_reads(address, scaled, seconds):
    """100 connections read a prefix of 50,000 keys, again and again."""
    link = consul(address)
    for first in range(0, scaled(50_000), 64):
        answer = link.request("PUT", "/v1/txn", [
            {"KV": {"Verb": "set", "Key": f"careless/{number}", "Value": base64_of("x" * 100)}}
            for number in range(first, first + 64)])
        assert answer.status == 200, answer.body
    yield
    end, statuses = time.monotonic() + seconds, []

    def keep_reading(own):
        with contextlib.suppress(OSError), as_os_error():
            while time.monotonic() < end:
                own.send("GET", "/v1/kv/careless/?recurse")
                response = own.stream()
                while response.read(1 << 20):
                    pass
                statuses.append(response.status)
    for _ in range(100):
        threading.Thread(target=keep_reading, args=(consul(address),), daemon=True).start()
    time.sleep(seconds)
    return dict(collections.Counter(list(statuses)))


@careless("consul")
def write_flood(address, scaled, seconds):
    """100 connections write values of 100 KB as fast as they can."""
    yield
    end, statuses, value = time.monotonic() + seconds, [], bytes(min(scaled(100_000), 500_000))

    def keep_writing(own, key):
        with contextlib.suppress(OSError):
            while time.monotonic() < end:
                statuses.append(own.request("PUT", f"/v1/kv/careless-flood/{key}", value).status)
    for key in range(100):
        threading.Thread(target=keep_writing, args=(consul(address), key), daemon=True).start()
    time.sleep(seconds)
    return dict(collections.Counter(list(statuses)))


def main():
    if sys.argv[1:] == ["--list"]:
        print("\n".join(f"{name} {protocol}" for name, (protocol, _) in CLIENTS.items()))
        return
    parser = argparse.ArgumentParser()
    parser.add_argument("name", choices=CLIENTS)
    parser.add_argument("address")
    parser.add_argument("--scale", type=float, default=1)
    parser.add_argument("--seconds", type=float, default=10)
    arguments = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    steps = CLIENTS[arguments.name][1](
        arguments.address, lambda number: max(int(number * arguments.scale), 1), arguments.seconds)
    next(steps)
    print("ready", flush=True)
    sys.stdin.readline()
    try:
        next(steps)
    except StopIteration as end:
        print(end.value, flush=True)
    os._exit(0)  # Threads and calls may still wait.


if __name__ == "__main__":
    main()
