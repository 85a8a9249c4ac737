"""The JSON gateway and the probes, byte by byte. Oracle:
"The gateway" in docs/reference/etcd.md."""

import json
import socket
import struct
import unittest

from etcd_client import DEADLINE_S, Etcd, EtcdServer, base64_of, gateway, prefix
from server_process import free_port
from waiting import eventually

CONTINUATION, TEXT, CLOSE, PING, PONG = 0, 1, 8, 9, 10
# The example of RFC 6455.
UPGRADE = {"Upgrade": "websocket", "Connection": "Upgrade", "Sec-WebSocket-Version": "13",
           "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ=="}
ACCEPT = "s3pPLMBiTxaQ9kYGzzhZRbK+xOo="
CHUNKED = {"Transfer-Encoding": "chunked"}


def watch_of(key, **options):
    return json.dumps({"create_request": {"key": base64_of(key), **options}}).encode()


class Link:
    """A connection on which the head of one request has been sent."""

    def __init__(self, case, line, headers, body=b""):
        host, port = case.server.etcd_address.split(":")
        self.socket = case.enterContext(socket.create_connection((host, int(port)), DEADLINE_S))
        self.input = case.enterContext(self.socket.makefile("rb"))
        fields = "".join(f"{name}: {value}\r\n"
                         for name, value in {"Host": "localhost", **headers}.items())
        self.socket.sendall(f"{line} HTTP/1.1\r\n{fields}\r\n".encode() + body)
        self.headers = {}

    def status(self):
        status = int(self.input.readline().split()[1])
        for line in iter(self.input.readline, b"\r\n"):
            name, value = line.decode().split(":", 1)
            self.headers[name.lower()] = value.strip()
        return status

    def send_chunk(self, data):
        self.socket.sendall(b"%x\r\n%s\r\n" % (len(data), data))

    def chunk(self):
        """One chunk as JSON, as etcd3gw reads it; None at the end."""
        data = self.input.read(int(self.input.readline(), 16) + 2)[:-2]
        return json.loads(data) if data else None

    def send_frame(self, data, kind=TEXT, is_last=True):
        size = (bytes([128 + len(data)]) if len(data) < 126 else
                struct.pack(">BH", 254, len(data)) if len(data) < 65536 else
                struct.pack(">BQ", 255, len(data)))
        self.socket.sendall(bytes([128 * is_last + kind]) + size + bytes(4) + data)

    def frames(self):
        """The kind and the bytes of the next message."""
        kind, data, first = 0, b"", 0
        while first < 128:
            first, size = self.input.read(2)
            if size >= 126:
                size = int.from_bytes(self.input.read(2 if size == 126 else 8), "big")
            kind, data = kind or first & 15, data + self.input.read(size)
        return kind, data

    def message(self):
        kind, data = self.frames()
        assert kind == TEXT and not data.endswith(b"\n"), (kind, data[-100:])
        return json.loads(data)

    def close(self):
        self.socket.shutdown(socket.SHUT_RDWR)


class Case(unittest.TestCase):
    server: EtcdServer

    def websocket(self, path, **headers):
        link = Link(self, f"GET {path}", {**UPGRADE, **headers})
        self.assertEqual((link.status(), link.headers["sec-websocket-accept"]), (101, ACCEPT))
        return link


class Gateway(Case):
    @classmethod
    def setUpClass(cls):
        cls.probe_address = f"127.0.0.1:{free_port()}"
        ports = {"etcd_metrics": int(cls.probe_address.split(":")[1])}
        cls.server = cls.enterClassContext(EtcdServer({"ports": ports}))
        cls.etcd = cls.enterClassContext(Etcd(cls.server.etcd_address))

    def test_each_message_of_a_watch_is_one_chunk_however_large(self):
        values = ["small", "x" * 1_400_000, "last"]
        revisions = [self.etcd.put("chunks", value) for value in values]
        body = watch_of("chunks", start_revision=revisions[0])
        link = Link(self, "POST /v3alpha/watch", {"Content-Length": len(body)}, body)
        self.assertEqual(link.status(), 200)
        self.assertTrue(link.chunk()["result"]["created"])
        seen = []
        while len(seen) < len(values):
            seen += [event["kv"]["value"] for event in link.chunk()["result"]["events"]]
        self.assertTrue(seen == list(map(base64_of, values)))

    def test_a_request_body_may_stay_open(self):
        lease = self.etcd.grant(100)
        link = Link(self, "POST /v3/lease/keepalive", {**CHUNKED, "Expect": "100-continue"})
        self.assertEqual(link.status(), 100)
        request = json.dumps({"ID": lease}).encode()
        link.send_chunk(request)
        self.assertEqual((link.status(), link.chunk()["result"]["TTL"]), (200, "100"))
        for piece in (request[:3], request[3:] + b" " * 200_000 + request, b""):
            link.send_chunk(piece)
        self.assertEqual([link.chunk()["result"]["TTL"] for _ in range(2)], ["100", "100"])
        self.assertIsNone(link.chunk())
        self.assertEqual(link.input.read(), b"")

    def test_an_open_body_with_broken_chunks_or_json_ends(self):
        link = Link(self, "POST /v3/watch", CHUNKED)
        link.send_chunk(b"nonsense")
        self.assertEqual((link.status(), link.chunk()["code"]), (400, 3))
        link = Link(self, "POST /v3/watch", CHUNKED)
        link.send_chunk(watch_of("a"))
        self.assertEqual((link.status(), link.chunk()["result"]["created"]), (200, True))
        link.socket.sendall(b"GET /health HTTP/1.1\r\n\r\n")
        self.assertEqual(link.input.read(), b"")

    def test_a_websocket_carries_a_stream_in_both_directions(self):
        link = self.websocket("/v3/watch", Origin="http://localhost")
        request = watch_of("socket")
        link.send_frame(request[:5], is_last=False)
        link.send_frame(b"here?", PING)
        self.assertEqual(link.frames(), (PONG, b"here?"))
        link.send_frame(request[5:], CONTINUATION)
        self.assertTrue(link.message()["result"]["created"])
        value = "x" * 1_400_000
        self.etcd.put("socket", value)
        self.assertTrue(link.message()["result"]["events"][0]["kv"]["value"] == base64_of(value))
        link.send_frame(b'{"cancel_request": {}}')
        self.assertTrue(link.message()["result"]["canceled"])
        link.send_frame(struct.pack(">H", 1000), CLOSE)
        self.assertEqual(link.frames()[0], CLOSE)
        self.assertEqual(link.input.read(), b"")

    def test_a_websocket_carries_one_call_and_is_then_closed(self):
        link = self.websocket("/v3/kv/put")
        value = "y" * 500_000
        link.send_frame(json.dumps({"key": base64_of("one"), "value": base64_of(value)}).encode())
        self.assertEqual(int(link.message()["header"]["revision"]), self.etcd.revision())
        self.assertEqual(link.frames(), (CLOSE, struct.pack(">H", 1000)))
        self.assertTrue(self.etcd.get("one")["value"] == value)

    def test_a_waiter_whose_websocket_breaks_leaves_the_queue(self):
        self.etcd.call("Lock", name="lock", lease=self.etcd.grant(300))
        link = self.websocket("/v3/lock/lock")
        link.send_frame(json.dumps({"name": base64_of("lock")}).encode())
        eventually(lambda: self.etcd.call("Range", **prefix("lock/"))["count"] == 2, "no waiter")
        link.close()
        eventually(lambda: self.etcd.call("Range", **prefix("lock/"))["count"] == 1, "it stays")

    def test_other_sites_and_bad_handshakes_get_no_websocket(self):
        for headers, status in (({"Origin": "http://example.com"}, 403),
                                ({"Origin": "null"}, 403),
                                ({"Origin": "http://localhost:81"}, 403),
                                ({"Origin": "http://example.com", "Host": "example.com"}, 403),
                                ({"Sec-WebSocket-Version": "8"}, 426),
                                ({"Sec-WebSocket-Key": "k" * 5000}, 400)):
            with self.subTest(headers):
                self.assertEqual(Link(self, "GET /v3/watch", UPGRADE | headers).status(), status)
        self.assertEqual(Link(self, "GET /v3/nothing", UPGRADE).status(), 404)

    def test_haproxy_may_check_with_options(self):
        self.assertEqual(Link(self, "OPTIONS /health", {}).status(), 200)

    def test_the_probe_port_has_probes_and_metrics_but_no_keys(self):
        for path in ("/health", "/livez", "/readyz", "/version"):
            self.assertEqual(gateway(self.probe_address, path)[0], 200, path)
        self.assertIn("etcd_server_has_leader", gateway(self.probe_address, "/metrics")[1])
        self.assertEqual(gateway(self.probe_address, "/v3/kv/range")[0], 404)
        self.assertEqual(gateway(self.probe_address, "/v3/kv/range", {"key": "YQ=="})[0], 413)
        rebound = {"Host": "example.com", "Accept-Language": "en"}
        self.assertEqual(gateway(self.probe_address, "/metrics", None, rebound)[0], 403)

    def test_leases_are_listed_by_their_expiry(self):
        for number, ttl in ((5, 900), (3, 900), (9, 800), (4, 900)):
            self.etcd.call("LeaseGrant", ID=number, TTL=ttl)
        listed = [lease["ID"] for lease in self.etcd.call("LeaseLeases")["leases"]]
        self.assertEqual([number for number in listed if number < 10], [9, 5, 3, 4])

    def test_a_range_stream_with_a_sort_target_and_no_order_ascends(self):
        for number in range(30):
            self.etcd.put(f"sorted/{number:02}", f"{99 - number}")
        parts = self.etcd.collect("RangeStream", sort_target="VALUE", limit=25, **prefix("sorted/"))
        values = [kv["value"] for part in parts for kv in part["range_response"]["kvs"]]
        self.assertEqual(values, [str(number) for number in range(70, 95)])


class OwnServer(Case):
    def test_a_websocket_takes_a_token_as_a_subprotocol_and_ends_at_a_stop(self):
        self.server = self.enterContext(EtcdServer())
        etcd = self.enterContext(Etcd(self.server.etcd_address))
        etcd.add_user("root", "secret", "root")
        etcd.call("AuthEnable")
        token = etcd.log_in("root", "secret")
        nameless = self.websocket("/v3/watch")
        named = self.websocket("/v3/watch", **{"Sec-WebSocket-Protocol": f"Bearer, {token}"})
        self.assertEqual(named.headers["sec-websocket-protocol"], "Bearer")
        for link, is_refused in ((nameless, True), (named, False)):
            link.send_frame(watch_of("a"))
            self.assertEqual(link.message()["result"].get("canceled", False), is_refused)
        nameless.close()
        self.assertGreaterEqual(self.server.stop(), 0)  # A signal gives a negative code.
        self.assertEqual(named.message()["error"]["message"], "etcdserver: server stopped")
        self.assertEqual(named.frames(), (CLOSE, struct.pack(">H", 1001)))


if __name__ == "__main__":
    unittest.main()
