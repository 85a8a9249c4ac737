"""A client that leaks whatever can stay open, and a quiet client beside it.

Routes and gRPC methods come from the tables in the program's source, so a new one is covered.
"""

import contextlib
import dataclasses
import pathlib
import re
import resource
import selectors
import socket
import struct
import time
from collections.abc import Callable

import etcd_wire
import xds_wire
import zookeeper_wire
from closed_server import CLOSED, MANAGER
from cluster import Cluster
from etcd_client import Etcd
from lock_client import LockClient
from server_process import free_port
from waiting import eventually
from zookeeper_client import connect, frame, handshake

ROOT = pathlib.Path(__file__).resolve().parents[2]
BLOCKS = f"index={2**62}&wait=10m"
# The queries that are tried on each route. "#" is the number of the request.
QUERIES = {"GET": ("on=kv:leak/#", BLOCKS, "seconds=2"),
           "PUT": ("wait=10m",)}
# A method without an entry is opened without a request.
GRPC_REQUESTS = {"Watch": {"create_request": {"key": "leak"}}, "Lock": {"name": "leak"},
                 "Campaign": {"name": "leak"}, "Observe": {"name": "unled"}}
PER_CONNECTION = 100  # Streams of HTTP/2, or watches of ZooKeeper.
IP_BIND_ADDRESS_NO_PORT = 24
DATA, HEADERS, RST_STREAM, SETTINGS, WINDOW_UPDATE, END_STREAM, END_HEADERS = 0, 1, 3, 4, 8, 1, 4


@dataclasses.dataclass
class Leak:
    name: str
    port: str
    opening: Callable[[int], bytes]  # What the connection with this number sends.
    is_refusal: Callable[[bytes], bool] = lambda received: received.startswith(b"HTTP/1.1 429")
    per_connection: int = 1


def http_leak(name, request, token, port="http", headers=""):
    text = (f"{request} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n"
            f"{headers}\r\n")
    return Leak(name, port, lambda number: text.replace("#", str(number)).encode())


def http2_frame(kind, flags, stream, payload):
    return len(payload).to_bytes(3) + struct.pack(">BBI", kind, flags, stream) + payload


def has_ended_stream(received):
    at = 0
    while at + 9 <= len(received):
        kind, flags = received[at + 3:at + 5]
        if kind == RST_STREAM or (kind == HEADERS and flags & END_STREAM):
            return True
        at += 9 + int.from_bytes(received[at:at + 3])
    return False


def grpc_leak(path, port, token, message):
    fields = {":method": "POST", ":scheme": "http", ":path": path, ":authority": "localhost",
              "content-type": "application/grpc", "authorization": f"Bearer {token}"}
    head = b"".join(bytes([0, len(name), *name.encode(), len(value), *value.encode()])
                    for name, value in fields.items())

    def opening(number):
        frames = [b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", http2_frame(SETTINGS, 0, 0, b""),
                  http2_frame(WINDOW_UPDATE, 0, 0, (1 << 30).to_bytes(4))]
        for stream in range(1, 2 * PER_CONNECTION, 2):
            frames.append(http2_frame(HEADERS, END_HEADERS, stream, head))
            if body := message(f"leak-{number}-{stream}"):
                frames.append(http2_frame(DATA, 0, stream, len(body).to_bytes(5) + body))
        return b"".join(frames)
    return Leak(path.rpartition(".")[2], port, opening, has_ended_stream, PER_CONNECTION)


def etcd_leaks(token):
    table = (ROOT / "daemon/ports/etcd/server/methods.cc").read_text()
    bodies = {path: etcd_wire.encode(kind, GRPC_REQUESTS[name])
              for name, (path, kind, _) in etcd_wire.METHODS.items() if name in GRPC_REQUESTS}
    # A row names its shape only if the method streams or waits.
    for path in re.findall(r'\{"(/[\w./]+)",[^{}]*Shape::', table):
        yield grpc_leak(path, "etcd", token, lambda _, path=path: bodies.get(path))
    yield http_leak("WebSocket", "GET /v3/watch", token, "etcd",
                    "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
                    "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n")


def xds_leaks(token):
    for path in re.findall(r'\{"(/[\w./]+)",\s+true', (ROOT / "agent/xds/port.cc").read_text()):
        yield grpc_leak(path, "grpc", token,
                        lambda name: xds_wire.request(xds_wire.ENDPOINTS, [name], xds_wire.node()))


def zookeeper_leak(token):
    def opening(number):
        requests = [zookeeper_wire.auth("token", token), *(
            zookeeper_wire.add_watch(f"/leak/{number}/{one}") for one in range(PER_CONNECTION))]
        return handshake() + b"".join(frame(one, one.xid or xid)
                                      for xid, one in enumerate(requests, 1))

    def has_error(received):
        at = 4 + int.from_bytes(received[:4])
        while at + 20 <= len(received) and not any(received[at + 16:at + 20]):
            at += 4 + int.from_bytes(received[at:at + 4])
        return at + 20 <= len(received)
    return Leak("ZooKeeper watches", "zookeeper", opening, has_error, PER_CONNECTION)


def route_leaks(node, token):
    """Tries every route, and yields those that stay open."""
    table = (ROOT / "api/rest/routes.h").read_text()
    rows = re.findall(r'\{(get|put), "(/[^"]+)",([^}]*)\}', table)
    for verb, pattern, columns in rows:
        method, traits = verb.upper(), set(re.findall(r"\w+", columns))
        must_stay = bool(traits & {"waits", "endless", "lasting"})
        if traits & {"internal", "archive"} or (method != "GET" and not must_stay):
            continue
        path = re.sub(r"\*|(?<=/)$", "leak#" if method == "GET" else "leak", pattern)
        targets = [f"{path}?{query}" for query in QUERIES[method] if must_stay or "wait" in query]
        if not must_stay:
            targets += current_watches(node, path.replace("#", ""))
        for target in targets:
            leak = http_leak(f"{method} {pattern}", f"{method} {target}", token)
            if stays_open(node, leak):
                yield leak
                break
        else:
            assert not must_stay, f"no query keeps {method} {pattern} open"


def current_watches(node, path):
    """Some routes block only on an object that exists, and at its current index or hash."""
    target = f"{path}?key=leak&path=/" if node.get(path).status == 400 else f"{path}?"
    headers = node.get(target).headers
    return [f"{target}&wait=10m&{name}={headers[header]}" for name, header in
            (("index", "X-Consul-Index"), ("hash", "X-Consul-ContentHash")) if header in headers]


def stays_open(node, leak):
    """A busy node may seem to keep a request open. Its connection is then leaked instead."""
    with socket.create_connection(("127.0.0.1", node.http_port)) as link:
        link.sendall(leak.opening(0))
        link.settimeout(0.2)
        try:
            head = link.recv(4096)
        except TimeoutError:
            return True
    return head.startswith(b"HTTP/1.1 200") and b"chunked" in head


class Leaker(contextlib.AbstractContextManager):
    """Reads all that it gets, and closes only the connections that the node has closed."""

    def __init__(self, node, leak):
        self.leak, self.port = leak, {**node.ports, "http": node.http_port}[leak.port]
        self.links = selectors.DefaultSelector()
        self.opened = 0
        self.has_paid = False  # It was refused or evicted.

    def open(self, count, source="127.0.0.1"):
        for _ in range(count):
            link = socket.socket()
            # Otherwise bind() searches a free port among those of all leaked connections.
            link.setsockopt(socket.IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1)
            link.bind((source, 0))
            link.connect(("127.0.0.1", self.port))
            self.opened += 1
            with contextlib.suppress(ConnectionError):
                link.sendall(self.leak.opening(self.opened))
            self.links.register(link, selectors.EVENT_READ, bytearray())

    def read(self, timeout=0):
        for key, _ in self.links.select(timeout):
            piece = b""
            with contextlib.suppress(ConnectionError):
                piece = key.fileobj.recv(1 << 16)
            if not self.has_paid:
                key.data.extend(piece)
                self.has_paid = not piece or self.leak.is_refusal(key.data)
            if not piece:
                self.links.unregister(key.fileobj).fileobj.close()

    def __exit__(self, *_):
        for key in self.links.get_map().values():
            key.fileobj.close()
        self.links.close()


class Site(Cluster):
    """A server and an agent with all ports, and the tokens of two applications."""

    def __init__(self, limits):
        super().__init__(1, {"acl": {**CLOSED, "tokens": {**CLOSED["tokens"], "default": MANAGER}},
                             "limits": limits, "enable_debug": True})
        _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
        self.server, self.agent = self.members[0], self.add_agent("agent")
        self.server.ports |= {name: free_port() for name in ("etcd", "zookeeper", "grpc")}
        self.agent.ports["grpc"] = free_port()
        self.careless, self.quiet = (f"{digit * 8}-1111-4222-8333-444444444444" for digit in "ab")

    def start(self):
        super().start()
        self.agent.start(wait=False).wait_until_listed()
        self.accessor, _ = (self.server.put("/v1/acl/token", {
            "SecretID": secret, "Policies": [{"Name": "global-management"}]}).json()["AccessorID"]
            for secret in (self.careless, self.quiet))
        for node in (self.server, self.agent):
            node.put("/v1/agent/service/register", {"Name": "leak", "Port": 80})
        return self

    def leaks(self, node):
        own = [*etcd_leaks(self.careless), zookeeper_leak(self.careless)]
        return [*route_leaks(node, self.careless), *xds_leaks(self.careless),
                http_leak("held locks", "PUT /v1/lock/leak#", self.careless),
                http_leak("idle connections", "GET /v1/kv/leak", self.careless),
                *(own if node is self.server else [])]

    def metric(self, node, name):
        text = node.get("/metrics", headers={"X-Consul-Token": self.quiet}).text()
        return float(re.search(rf"(?m)^{name} (\S+)$", text)[1])


class Bystander(contextlib.ExitStack):
    """Holds locks of each kind and a stream, at the leaking client's address."""

    def __init__(self, site, node):
        super().__init__()
        self.site, self.node, self.headers = site, node, {"X-Consul-Token": site.quiet}
        self.holder = LockClient(node.address, "/v1/lock/quiet/held", self.headers)
        self.callback(self.holder.close)
        assert self.holder.token(), self.holder.refusal
        self.fence = self.must("PUT", "/v1/lock/quiet/leased?ttl=1h").json()
        self.session = self.must("PUT", "/v1/session/create", {"TTL": "1h"}).json()["ID"]
        assert self.must("PUT", f"/v1/kv/quiet?acquire={self.session}").json()
        self.stream = self.enter_context(
            Leaker(node, http_leak("", "GET /v1/stream?on=kv:news/*&after=1", site.quiet)))
        self.stream.open(1)
        self.zookeeper = connect(f"127.0.0.1:{site.server.ports['zookeeper']}")
        self.callback(self.zookeeper.drop)
        self.zookeeper.call(zookeeper_wire.auth("token", site.quiet))
        self.zookeeper.call(zookeeper_wire.create("/quiet", flags=zookeeper_wire.EPHEMERAL))

    def must(self, method, target, body=b""):
        answer = self.node.request(method, target, body, self.headers)
        assert answer.status == 200, f"{method} {target}: {answer.status} {answer.text()}"
        return answer

    def check(self):
        """Fails unless it still has everything, and can connect, read, write, watch and lock."""
        self.must("PUT", f"/v1/lock/quiet/leased/renew?fence={self.fence}")
        self.must("PUT", f"/v1/session/renew/{self.session}")
        self.must("PUT", f"/v1/lock/quiet/{time.monotonic()}?ttl=1s&wait=1m")
        watched = self.must("GET", f"/v1/kv/quiet?index={2**62}&wait=1ms")
        assert watched.json()[0]["Session"] == self.session
        self.zookeeper.call(zookeeper_wire.exists("/quiet", watch=True))
        with Etcd(f"127.0.0.1:{self.site.server.ports['etcd']}", self.site.quiet) as etcd:
            watch = etcd.stream("Watch")
            watch.send(create_request={"key": "quiet"})
            assert not watch.read().get("canceled")
            watch.close()
        news = f"news/{time.monotonic()}"
        self.must("PUT", f"/v1/kv/{news}")

        def has_news():
            self.stream.read(0.1)
            assert not self.stream.has_paid, "the stream has ended"
            return any(news.encode() in key.data for key in self.stream.links.get_map().values())
        eventually(has_news, "the stream is silent")
        assert not self.holder.ended, f"the lock was lost: {self.holder.refusal}"
