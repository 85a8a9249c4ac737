"""Clients that ask much of the etcd port are served, within bounded memory.

Oracle: "Limits" in docs/reference/etcd.md."""

import pathlib
import re
import socket
import struct
import unittest

import etcd_wire
from cluster import Cluster
from etcd_client import (DEADLINE_S, Etcd, EtcdServer, base64_of, code_of, gateway, open_etcd_port,
                         prefix)
from faulty_disk import FOREVER_MS, FaultyMember
from waiting import eventually

DATA, HEADERS, RESET, SETTINGS, WINDOW_UPDATE = 0, 1, 3, 4, 8
END_STREAM, END_HEADERS = 1, 4
CANCEL = struct.pack(">I", 8)


def frame(kind, flags, stream, payload):
    return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload


def call_frames(stream, method, request):
    path, asked, _ = etcd_wire.METHODS[method]
    fields = {":method": "POST", ":scheme": "http", ":path": path, ":authority": "localhost",
              "content-type": "application/grpc"}
    head = b"".join(bytes([0, len(name)]) + name.encode() + bytes([len(value)]) + value.encode()
                    for name, value in fields.items())
    message = etcd_wire.encode(asked, request)
    return (frame(HEADERS, END_HEADERS, stream, head)
            + frame(DATA, END_STREAM, stream, len(message).to_bytes(5, "big") + message))


def burst(method, request, count, first_call=b""):
    """The bytes of a connection with wide windows that makes the same call many times, after the
    frames of another call on stream 1, if there is one."""
    window, first = struct.pack(">I", 1 << 30), 3 if first_call else 1
    calls = (call_frames(first + 2 * number, method, request) for number in range(count))
    return (b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, b"\0\4" + window)
            + frame(WINDOW_UPDATE, 0, 0, window) + first_call + b"".join(calls))


class OneServer(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(EtcdServer())
        self.etcd = self.enterContext(Etcd(self.server.etcd_address))

    def memory_mib(self):
        status = pathlib.Path(f"/proc/{self.server.process.pid}/status").read_text()
        return int(status.split("RssAnon:")[1].split()[0]) >> 10

    def test_a_burst_of_large_reads_waits_for_its_client_and_is_answered(self):
        count, size = 320, 900_000
        self.etcd.put("big", "v" * size)
        before = self.memory_mib()
        host, port = self.server.etcd_address.split(":")
        link = self.enterContext(socket.create_connection((host, int(port)), DEADLINE_S))
        link.sendall(burst("Range", {"key": "big"}, count))
        for _ in range(20):
            self.etcd.put("quiet")
        self.assertLess(self.memory_mib() - before, 150)
        source, received, ended = self.enterContext(link.makefile("rb")), 0, 0
        while ended < count:
            head = source.read(9)
            self.assertEqual(len(head), 9, "the connection was closed")
            payload = source.read(int.from_bytes(head[:3], "big"))
            self.assertNotEqual(head[3], RESET)
            received += len(payload) if head[3] == DATA else 0
            ended += head[3] == HEADERS and head[4] & END_STREAM
        self.assertGreater(received, count * size)

    def test_reads_that_have_waited_need_the_permission_of_that_time(self):
        count, size = 100, 900_000
        self.etcd.put("big", "v" * size)
        host, port = self.server.etcd_address.split(":")
        link = self.enterContext(socket.create_connection((host, int(port)), DEADLINE_S))
        link.sendall(burst("Range", {"key": "big"}, count))
        self.etcd.add_user("root", "secret", "root")
        self.etcd.call("AuthEnable")
        source, received, ended = self.enterContext(link.makefile("rb")), 0, 0
        while ended < count:
            head = source.read(9)
            payload = source.read(int.from_bytes(head[:3], "big"))
            received += len(payload) if head[3] == DATA else 0
            ended += head[3] == HEADERS and head[4] & END_STREAM
        self.assertLess(received, count * size / 2)

    def test_a_server_stops_cleanly_while_the_calls_of_a_limited_client_wait(self):
        self.etcd.fill("k/", 1000)
        limited = self.server.put("/v1/operator/clients/limit?client=127.0.0.1&cpu=0.001")
        self.assertEqual(limited.status, 200)
        host, port = self.server.etcd_address.split(":")
        link = self.enterContext(socket.create_connection((host, int(port)), DEADLINE_S))
        link.sendall(burst("Range", prefix("k/"), 200))
        self.assertTrue(link.recv(9))
        self.assertGreaterEqual(self.server.stop(), 0)  # A signal gives a negative code.

    def test_a_lock_that_is_cancelled_while_it_waits_for_its_turn_is_released(self):
        def has_key():
            return self.etcd.call("Range", **prefix("lock/")).get("count", 0) == 1
        self.etcd.fill("k/", 3000)
        lock = call_frames(1, "Lock", {"name": "lock", "lease": self.etcd.grant(3600)})
        newest = {**prefix("k/"), "limit": 1, "sort_order": "DESCEND", "sort_target": "CREATE"}
        host, port = self.server.etcd_address.split(":")
        link = self.enterContext(
            socket.create_connection((host, int(port)), DEADLINE_S, ("127.0.0.7", 0)))
        limit = "/v1/operator/clients/limit?client=127.0.0.7"
        eventually(lambda: self.server.put(f"{limit}&cpu=0.005").status == 200, "no such client")
        # The Lock writes its key, and its next step then waits behind the costly reads.
        link.sendall(burst("Range", newest, 60, lock))
        eventually(has_key, "the Lock has not begun")
        link.sendall(frame(RESET, 0, 1, CANCEL))
        self.assertEqual(self.server.delete(limit).status, 200)
        eventually(lambda: not has_key(), "the lock is held for a client that has given up")

    def test_more_large_writes_at_once_than_a_connection_has_room_for_all_succeed(self):
        put = self.etcd.stub("Put", "unary_unary")
        calls = [put.future({"key": "big", "value": "v" * 1_000_000}, DEADLINE_S)
                 for _ in range(24)]
        self.assertEqual(len({call.result()["header"]["revision"] for call in calls}), 24)

    def test_resumed_watches_get_exactly_their_events_and_then_progress(self):
        first = self.etcd.put("w/3")
        self.etcd.fill("other/", 2500)
        second = self.etcd.put("w/3")
        stream = self.etcd.stream("Watch")
        self.addCleanup(stream.close)
        watched = [{"key": f"w/{number}"} for number in range(300)] + [prefix("w/")]
        for keys in watched:
            stream.send(create_request={**keys, "start_revision": first})
        stream.send(progress_request={})
        events = {}
        while (response := stream.read()).get("watch_id") != -1:
            for event in response.get("events", []):
                events.setdefault(response["watch_id"], []).append(event["kv"]["mod_revision"])
        self.assertEqual(events, {3: [first, second], 300: [first, second]})
        self.assertEqual(response["header"]["revision"], second)

    def test_watches_that_are_created_beside_writes_begin_right_after_their_header(self):
        server = self.enterContext(EtcdServer({"performance": {"front_threads": 2}}))
        etcd = self.enterContext(Etcd(server.etcd_address))
        stream, created, first = etcd.stream("Watch"), {}, {}
        self.addCleanup(stream.close)
        for number in range(300):
            stream.send(create_request={"key": "k"})
            if number % 20 == 0:
                etcd.put("k", "v")
        while len(first) < 300:
            response = stream.read()
            watch = response.get("watch_id", 0)
            if not response.get("created"):
                first.setdefault(watch, response["events"][0]["kv"]["mod_revision"])
                continue
            created[watch] = response["header"]["revision"]
            if len(created) == 300:
                etcd.put("k", "v")
        self.assertEqual(first, {watch: revision + 1 for watch, revision in created.items()})

    def test_long_leases_of_a_stream_share_log_entries(self):
        """The disk holds the first entry back, so all other renewals wait for the second."""
        cluster = Cluster(0, expect=1)
        server = FaultyMember("server", cluster)
        open_etcd_port(server)
        cluster.members.append(server)
        self.enterContext(cluster)
        etcd = self.enterContext(Etcd(server.etcd_address))
        long, short = etcd.grant(3600), etcd.grant(300)
        requests = [etcd_wire.encode("Lease", {"ID": lease}) for lease in [long] * 200 + [short]]
        body = b"".join(len(one).to_bytes(5, "big") + one for one in requests)
        opening = burst("LeaseKeepAlive", {}, 1)[:-len(frame(DATA, 0, 1, bytes(5)))]
        host, port = server.etcd_address.split(":")
        link = self.enterContext(socket.create_connection((host, int(port)), DEADLINE_S))
        server.delay_syncs(FOREVER_MS)
        link.sendall(opening + frame(DATA, END_STREAM, 1, body))
        eventually(lambda: re.search(r"conclave_replica_proposals 2\d\d",
                                     server.get("/metrics").text()), "they are not all proposed")
        index = etcd.call("Status")["raftIndex"]
        server.delay_syncs(0)
        source, data, head = self.enterContext(link.makefile("rb")), b"", bytes(9)
        while not (head[3] == HEADERS and head[4] & END_STREAM):
            head = source.read(9)
            payload = source.read(int.from_bytes(head[:3], "big"))
            data += payload if head[3] == DATA else b""
        ttls = []
        while data:
            end = 5 + int.from_bytes(data[:5], "big")
            ttls.append(etcd_wire.decode("LeaseReply", data[5:end])["TTL"])
            data = data[end:]
        self.assertCountEqual(ttls, [3600] * 200 + [300])
        self.assertLess(etcd.call("Status")["raftIndex"] - index, 50)

    def test_a_lock_at_the_gateway_ends_at_its_deadline_and_leaves_the_queue(self):
        self.etcd.call("Lock", name="lock", lease=self.etcd.grant(300))
        status, text = gateway(self.server.etcd_address, "/v3/lock/lock",
                               {"name": base64_of("lock"), "lease": self.etcd.grant(300)},
                               {"Grpc-Timeout": "300m"})
        self.assertEqual(status, 504, text)
        self.assertEqual(self.etcd.call("Range", **prefix("lock/"))["count"], 1)

    def test_a_restricted_user_lists_leases_only_if_it_may_read_all_their_keys(self):
        self.etcd.put("app/a", lease=self.etcd.grant(300))
        self.etcd.add_user("root", "secret", "root")
        self.etcd.add_user("ann", "secret", "app", permType="READWRITE", **prefix("app/"))
        self.etcd.call("AuthEnable")
        root, ann = (self.enterContext(Etcd(self.server.etcd_address,
                                            self.etcd.log_in(name, "secret")))
                     for name in ("root", "ann"))
        self.assertEqual(len(ann.call("LeaseLeases")["leases"]), 1)
        root.put("other", lease=root.grant(300))
        self.assertEqual(code_of(ann.call, "LeaseLeases"), "PERMISSION_DENIED")


if __name__ == "__main__":
    unittest.main()
