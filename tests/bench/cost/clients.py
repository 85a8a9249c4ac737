"""Clients that send a request and read its response in separate calls, and never ping."""

import http.client
import socket

import etcd_wire
import zookeeper_wire
from leaks import DATA, END_HEADERS, END_STREAM, HEADERS, SETTINGS, WINDOW_UPDATE, http2_frame
from zookeeper_client import frame, handshake

TIMEOUT_S = 120


class Http:
    """It writes the bytes whose cost is recorded, in one piece. The tests' client adds a header."""

    def __init__(self, member):
        self.link = socket.create_connection(("127.0.0.1", member.port), TIMEOUT_S)
        self.body, self.index = b"", 0

    def send(self, request, body=b""):
        head = f"{request} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n"
        self.link.sendall(head.encode() + body)

    def receive(self):
        response = http.client.HTTPResponse(self.link)
        response.begin()
        self.body, self.index = response.read().strip(), response.getheader("X-Consul-Index")
        assert response.status == 200 and self.body != b"false", self.body


class Etcd:
    def __init__(self, member):
        self.link = socket.create_connection(("127.0.0.1", member.ports[4]), TIMEOUT_S)
        self.link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input, self.stream = self.link.makefile("rb"), -1
        self.link.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + http2_frame(SETTINGS, 0, 0, b"")
                          + http2_frame(WINDOW_UPDATE, 0, 0, (1 << 30).to_bytes(4)))

    def put(self, key, value):
        path, kind, _ = etcd_wire.METHODS["Put"]
        fields = {":method": "POST", ":scheme": "http", ":path": path, ":authority": "localhost",
                  "content-type": "application/grpc", "te": "trailers"}
        self.stream += 2
        if self.stream == 1:  # It adds the fields to HPACK's table, whose newest entry is 62.
            head = b"".join(bytes([0x40, len(name), *name.encode(), len(text), *text.encode()])
                            for name, text in fields.items())
        else:
            head = bytes(0x80 + 62 + age for age in reversed(range(len(fields))))
        body = etcd_wire.encode(kind, {"key": key, "value": value.decode("latin-1")})
        self.link.sendall(
            http2_frame(HEADERS, END_HEADERS, self.stream, head)
            + http2_frame(DATA, END_STREAM, self.stream, len(body).to_bytes(5) + body))

    def receive(self):
        kinds = []
        while True:
            head = self.input.read(9)
            self.input.read(int.from_bytes(head[:3]))
            kinds.append(head[3])
            if head[3] == HEADERS and head[4] & END_STREAM:
                assert DATA in kinds, "the put has failed"
                return


class ZooKeeper:
    def __init__(self, member):
        self.link = socket.create_connection(("127.0.0.1", member.ports[5]), TIMEOUT_S)
        self.input, self.xid = self.link.makefile("rb"), 0
        self.link.sendall(handshake())
        self.next_frame()

    def next_frame(self):
        return self.input.read(int.from_bytes(self.input.read(4)))

    def write(self, key, value, verb=zookeeper_wire.put):
        self.xid += 1
        self.link.sendall(frame(verb(f"/{key}", value), self.xid))

    def receive(self):
        assert self.next_frame()[12:16] == bytes(4), "the write has failed"
