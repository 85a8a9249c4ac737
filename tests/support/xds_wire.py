"""The messages of xDS, and an ADS stream on a bare socket. Standard library only."""

import collections
import socket
import struct

ADS = "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources"
CLUSTER = "type.googleapis.com/envoy.config.cluster.v3.Cluster"
ENDPOINTS = "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment"
LISTENER = "type.googleapis.com/envoy.config.listener.v3.Listener"

Endpoint = collections.namedtuple("Endpoint", "ip port weight priority")
# `resources` maps each name to its encoded resource.
Response = collections.namedtuple("Response", "kind version nonce resources")


def _varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + _varint(number >> 7)


def field(number, value):
    """Encodes a string, bytes or a message. A message is the concatenation of its fields."""
    value = value.encode() if isinstance(value, str) else value
    return _varint(number << 3 | 2) + _varint(len(value)) + value


def parse(data):
    """Maps each field number of a message to its values, which are numbers or bytes."""
    fields, at = collections.defaultdict(list), 0

    def number():
        nonlocal at
        value = shift = 0
        while True:
            value |= (data[at] & 127) << shift
            at, shift = at + 1, shift + 7
            if data[at - 1] < 128:
                return value

    while at < len(data):
        tag, value = number(), number()
        if tag & 7 == 2:
            value, at = data[at:at + value], at + value
        fields[tag >> 3].append(value)
    return fields


def first(data, *path):
    """The first value at a path of field numbers; b"" if there is none."""
    for number in path:
        data = (parse(data)[number] or [b""])[0]
    return data


def node(name="test", token="", zone="", user_agent=""):
    metadata = field(1, field(1, "x-consul-token") + field(2, field(3, token))) if token else b""
    return field(1, name) + field(3, metadata) + field(4, field(2, zone)) + field(6, user_agent)


def request(kind, names, sender=b"", answers=None, error=""):
    """With `answers`, the request is an ACK of that response, or with `error` a NACK."""
    message = field(2, sender) + b"".join(field(3, name) for name in names) + field(4, kind)
    if answers:
        message += field(5, answers.nonce)
        message += field(6, field(2, error)) if error else field(1, answers.version)
    return message


def response(data):
    fields = parse(data)
    resources = [first(packed, 2) for packed in fields[2]]
    return Response(fields[4][0].decode(), fields[1][0], fields[5][0],
                    {first(resource, 1).decode(): resource for resource in resources})


def endpoints_in(assignment):
    """Sorted by address."""
    return sorted(
        Endpoint(first(one, 1, 1, 1, 2).decode(), first(one, 1, 1, 1, 3), first(one, 4, 1),
                 first(group, 5) or 0)
        for group in parse(assignment)[2] for one in parse(group)[2])


class BareStream:
    """One stream on a connection of its own. It reads only when it is told to, and the server may
    send 64 kB ahead of that."""

    DATA, HEADERS, SETTINGS, WINDOW_UPDATE = 0, 1, 4, 8
    END_HEADERS = 4

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=60)
        self._frames = self._messages = b""
        headers = {":method": "POST", ":scheme": "http", ":path": ADS, ":authority": "localhost",
                   "content-type": "application/grpc"}
        block = b"".join(bytes([0, len(name)]) + name.encode() + bytes([len(text)]) + text.encode()
                         for name, text in headers.items())
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + self._frame(self.SETTINGS, 0, b"")
                            + self._frame(self.HEADERS, 1, block, self.END_HEADERS))

    @staticmethod
    def _frame(kind, stream, payload, flags=0):
        return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags,
                                                                 stream) + payload

    def send(self, message):
        prefix = struct.pack(">BI", 0, len(message))
        self.socket.sendall(self._frame(self.DATA, 1, prefix + message))

    def receive(self):
        """Reads from the socket once. Returns the encoded responses that this completes."""
        received = self.socket.recv(1 << 16)
        if not received:
            raise ConnectionError("the server has closed the connection")
        self._frames += received
        reply = b""
        while len(self._frames) >= (end := 9 + int.from_bytes(self._frames[:3], "big")):
            kind, flags, payload = self._frames[3], self._frames[4], self._frames[9:end]
            self._frames = self._frames[end:]
            if kind == self.SETTINGS and not flags:
                reply += self._frame(self.SETTINGS, 0, b"", 1)
            elif kind == self.DATA and payload:
                self._messages += payload
                room = struct.pack(">I", len(payload))
                reply += b"".join(self._frame(self.WINDOW_UPDATE, one, room) for one in (0, 1))
        if reply:
            self.socket.sendall(reply)
        complete = []
        while len(self._messages) >= (end := 5 + int.from_bytes(self._messages[1:5], "big")):
            complete.append(self._messages[5:end])
            self._messages = self._messages[end:]
        return complete

    def close(self):
        self.socket.close()
