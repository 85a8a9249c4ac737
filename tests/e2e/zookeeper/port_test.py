"""What the recording of one ZooKeeper cannot show: how the port opens and closes, its limits,
backups, and the view over HTTP. Oracle: docs/reference/zookeeper.md and
docs/reference/api/zookeeper.md."""

import base64
import contextlib
import os
import pathlib
import re
import socket
import struct
import time
import types
import unittest

import zookeeper_wire as wire
from cluster import Cluster
from server_process import ServerProcess, free_port
from waiting import eventually
from zookeeper_client import (DEADLINE_S, ZooKeeper, ZooKeeperCluster, ZooKeeperError,
                              ZooKeeperServer, code_of, connect, dial, four_letters, frame,
                              handshake, read_to_end)

MEGABYTE = b"v" * 1_000_000
LISTENING = "0A"
costly = unittest.skipUnless(os.environ.get("CONCLAVE_ZOOKEEPER_LIMITS"),
                             "CONCLAVE_ZOOKEEPER_LIMITS=1 runs it")


def listening_ports(server):
    folder = pathlib.Path(f"/proc/{server.process.pid}")
    sockets = set()
    for descriptor in (folder / "fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            sockets.add(str(descriptor.readlink()))
    rows = [line.split() for table in (folder / "net").glob("tcp*")
            for line in table.read_text().splitlines()[1:]]
    return {int(row[1].rpartition(":")[2], 16) for row in rows
            if row[3] == LISTENING and f"socket:[{row[9]}]" in sockets}


def metric(server, name, label=""):
    pattern = rf"(?m)^conclave_zookeeper_{name}(?:_total)?(?:{{[^}}]*{label}[^}}]*}})? (\S+)$"
    return sum(map(float, re.findall(pattern, server.get("/metrics").text())))


class Idle:
    """A connection that reads only when it is told to."""

    def __init__(self, address):
        self.socket = dial(address)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 18)
        self.file = self.socket.makefile("rb")
        self.socket.sendall(handshake(40_000))
        self.read()

    def send(self, *requests):
        self.socket.sendall(b"".join(frame(one, xid) for xid, one in enumerate(requests, 1)))

    def read(self):
        """The next frame; b"" at the end."""
        with contextlib.suppress(ConnectionResetError):
            return self.file.read(int.from_bytes(self.file.read(4), "big"))
        return b""

    def close(self):
        self.file.close()
        self.socket.close()


class Case(unittest.TestCase):
    def serve(self, config=None):
        self.server = ZooKeeperServer(config)
        self.addCleanup(self.server.close)
        return self.server.start()

    def client(self, server=None, **options):
        client = ZooKeeper((server or self.server).zookeeper_address, **options)
        self.addCleanup(client.drop)
        return client

    def resumed(self, client, server=None):
        successor = client.resume(server and server.zookeeper_address)
        self.addCleanup(successor.drop)
        return successor

    def idle(self):
        return self.enterContext(contextlib.closing(Idle(self.server.zookeeper_address)))


class Defaults(unittest.TestCase):
    def test_the_port_is_off(self):
        for dev in (False, True):
            with (self.subTest(dev=dev),
                  ServerProcess({"ports": {"serf_wan": -1}}, dev=dev) as server):
                self.assertEqual(listening_ports(server) - set(server.peer_ports),
                                 {server.http_port})
                status = server.get("/v1/zookeeper/status").json()
                self.assertEqual((status["Enabled"], status["InUse"]), (False, False))

    def test_the_flag_opens_it_in_development_mode(self):
        port = free_port()
        with ServerProcess(dev=True, arguments=["-zookeeper-port", str(port)]):
            with connect(f"127.0.0.1:{port}") as client:
                self.assertEqual(client.create("/greeting", b"hello"), "/greeting")
            self.assertIn("Mode: standalone", four_letters(f"127.0.0.1:{port}", "srvr"))

    def test_an_agent_refuses_to_start_with_the_port(self):
        cluster = Cluster(1)
        self.addCleanup(cluster.close)
        agent = cluster.add_agent("agent")
        agent.ports["zookeeper"] = free_port()
        self.assertNotEqual(agent.start(wait=False).wait(), 0)
        self.assertIn("ports.zookeeper", agent.log())


class Limits(Case):
    def test_the_settings_for_requests_and_timeouts(self):
        self.serve({"zookeeper": {"max_request_bytes": 2_000_000, "min_session_timeout": "20s",
                                  "max_session_timeout": "2m"}})
        granted = [self.client(timeout_ms=asked).timeout_ms for asked in (1, 60_000, 10**9)]
        self.assertEqual(granted, [20_000, 60_000, 120_000])
        client = self.client()
        client.create("/e", flags=wire.EPHEMERAL)
        most = 2_000_000 + 4 - len(frame(wire.put("/e"), 1))
        client.set("/e", b"v" * most)
        self.assertEqual(code_of(client.set, "/e", b"v" * (most + 1)), "ConnectionLoss")
        self.assertEqual(self.resumed(client).exists("/e").length, most)

    def test_connections_and_sessions_are_counted_for_each_address(self):
        self.serve({"zookeeper": {"max_conns_per_client": 3, "max_sessions_per_client": 4}})

        def one_more():
            with contextlib.suppress(ZooKeeperError):
                return self.client(source="127.0.0.2")

        clients = [self.client(source="127.0.0.2") for _ in range(3)]
        self.assertEqual(code_of(self.client, source="127.0.0.2"), "ConnectionLoss")
        self.client(source="127.0.0.3").ping()
        clients.pop().drop()
        clients.append(eventually(one_more, "a closed connection still counts"))
        clients.pop().drop()
        eventually(lambda: metric(self.server, "connections") == 3, "the connection stays")
        self.assertEqual(code_of(self.client, source="127.0.0.2"), "ConnectionLoss")
        self.assertGreaterEqual(metric(self.server, "dropped", 'reason="limit"'), 2)
        eventually(lambda: "4 ZooKeeper sessions of 127.0.0.2" in
                   self.server.get("/v1/operator/problems").text(), "doctor is silent")
        clients.pop().close()
        eventually(one_more, "a closed session still counts")

    def test_replies_identities_acls_and_handshakes(self):
        self.serve()
        began = time.monotonic()
        silent = self.enterContext(dial(self.server.zookeeper_address))
        silent.sendall(handshake()[:-5])
        client = self.client()

        client.create("/big", MEGABYTE)
        self.assertEqual(len(client.call(wire.multi_read(*[wire.get("/big")] * 33))["results"]), 33)
        self.assertEqual(code_of(client.call, wire.multi_read(*[wire.get("/big")] * 34)),
                         "SystemError")

        acl = [(wire.READ, "ip", f"10.0.{n // 256}.{n % 256}") for n in range(1024)]
        self.assertEqual(code_of(client.create, "/acl", acl=acl + wire.OPEN), "InvalidACL")
        self.assertEqual(code_of(client.create, "/acl", acl=[(1, "digest", "u:" + "x" * 33_000)]),
                         "InvalidACL")
        client.create("/acl", acl=acl[1:] + wire.OPEN)
        self.assertEqual(len(client.get_acl("/acl")[0]), 1024)

        # The address is an identity too.
        codes = [code_of(client.auth, "digest", f"user{n}:password") for n in range(33)]
        self.assertIn(codes.index("AuthFailed"), (31, 32))
        self.assertEqual(code_of(self.client().auth, "digest", "u" * 4100 + ":p"), "AuthFailed")

        self.assertEqual(read_to_end(silent), b"")
        self.assertGreater(time.monotonic() - began, 9)

    def test_a_client_that_does_not_read_holds_up_no_other_and_misses_no_reply(self):
        self.serve()
        client, idle = self.client(), self.idle()
        client.create("/big", MEGABYTE)
        # More than the buffers of both ends hold.
        idle.send(*[wire.get("/big")] * 40, wire.create("/after"))
        eventually(lambda: metric(self.server, "requests", 'kind="read"') > 0, "nothing is read")
        client.sync()
        self.assertIsNone(client.exists("/after"))
        headers = [struct.unpack_from(">iqi", idle.read()) for _ in range(41)]
        self.assertEqual([(xid, error) for xid, _, error in headers],
                         [(xid, 0) for xid in range(1, 42)])
        self.assertTrue(client.exists("/after"))

    def test_more_writes_than_may_be_under_way_all_succeed_in_order(self):
        self.serve()
        client = self.client()
        client.create("/n")
        replies = client.pipeline([wire.put("/n", b"v" * 1000, version) for version in range(3000)])
        self.assertEqual([reply["stat"].version for reply in replies], list(range(1, 3001)))

    @costly
    def test_a_watcher_that_does_not_read_is_closed(self):
        self.serve()
        client, idle = self.client(), self.idle()
        path = client.create("/" + "n" * 900_000)
        idle.send(wire.add_watch("/", recursive=True))
        idle.read()

        def is_dropped():
            idle.send(wire.ping())
            client.set(path, b"")
            return metric(self.server, "dropped", 'reason="output"')

        with contextlib.suppress(ConnectionError):
            eventually(is_dropped, "it is not closed", deadline_s=3 * DEADLINE_S)
        self.assertEqual(metric(self.server, "dropped", 'reason="output"'), 1)
        self.assertGreaterEqual(client.exists(path).version * len(path), 64 << 20)

    @costly
    def test_the_watches_of_a_connection(self):
        self.serve()
        client, size = self.client(), 1_000_000
        fitting = (256 << 20) // (size + 256)
        codes = [code_of(client.exists, f"/{n:03}".ljust(size, "n"), True)
                 for n in range(fitting + 1)]
        # The server's memory budget may be the lower limit.
        granted = codes.index("SystemError")
        self.assertGreater(granted * size, 8 << 20)
        self.assertEqual(set(codes[granted:]), {"SystemError"})
        for n in range(4):
            client.call(wire.remove_watches(f"/{n:03}".ljust(size, "n"), wire.ANY_WATCH))
        self.assertIsNone(client.exists("/new".ljust(size, "n"), True))

    @costly
    def test_a_list_of_children_may_be_longer_than_a_multi_read(self):
        self.serve()
        client, create = self.client(), wire.create("/q/".ljust(350, "n"), flags=wire.SEQUENTIAL)
        client.create("/q")
        for _ in range(50):
            client.multi(*[create] * 2000)
        self.assertEqual(len(client.children("/q")), 100_000)

    @costly
    def test_the_ephemeral_nodes_of_a_session(self):
        self.serve()
        client, create = self.client(), wire.create("/p/", flags=wire.EPHEMERAL_SEQUENTIAL)
        client.create("/p")
        for _ in range(10):
            client.multi(*[create] * 5000)
        self.assertEqual(code_of(client.call, create), "SystemError")
        other = self.client()
        other.call(create)
        client.close()
        self.assertEqual(other.exists("/p").children, 1)

    def test_a_full_quota_refuses_growth_and_allows_deletes(self):
        # Near the quota a refusal can end with the next sample, so the state is put well over it.
        server, paths = self.serve(), [f"/{number}" for number in range(75)]
        filler = self.client()
        for path in paths:
            filler.create(path, MEGABYTE)
        filler.close()
        server.stop()
        server.config["storage"] = {"quota_bytes": 64 << 20}
        server.start()
        client = self.client()
        eventually(lambda: code_of(client.create, "/probe", b"", wire.SEQUENTIAL) != "ok",
                   "the quota refuses nothing")
        replies = client.pipeline([wire.create("/more", MEGABYTE), wire.get(paths[0]),
                                   *map(wire.delete, paths)])
        self.assertEqual([one.code for one in replies],
                         ["SystemError", "ok", *["ok"] * len(paths)])
        eventually(lambda: code_of(client.create, "/again", MEGABYTE) == "ok", "it stays full")


class Restarts(Case):
    def test_sessions_outlive_the_server_and_still_expire(self):
        server = self.serve({"zookeeper": {"min_session_timeout": "1s"}})
        client = self.client()
        client.create("/e", b"mine", wire.EPHEMERAL)
        before = client.get("/e")
        for end in (server.stop, server.kill):
            abandoned = self.client(timeout_ms=6000)
            abandoned.create("/abandoned", flags=wire.EPHEMERAL)
            end()
            self.assertTrue(client.closed.wait(DEADLINE_S))
            server.start()
            client = self.resumed(client)
            self.assertEqual(client.get("/e"), before)
            eventually(lambda: not client.exists("/abandoned"), "a session never expires")
            self.assertEqual(code_of(abandoned.resume), "SessionExpired")

    def test_a_restore_keeps_nodes_raises_the_zxid_and_ends_sessions(self):
        source = self.serve({"zookeeper": {"max_session_timeout": "8s"}})
        source.put("/v1/zookeeper/identity?name=sasl:carol", {"Password": "secret"})
        client = self.client()
        client.multi(wire.create("/app", b"old"), wire.create("/app/", flags=wire.SEQUENTIAL),
                     wire.create("/e", flags=wire.EPHEMERAL))
        saved, backup = client.get("/app"), source.get("/v1/snapshot").body
        client.create("/app/", flags=wire.SEQUENTIAL)
        before = client.set("/app", b"new").mzxid

        for server in (source, self.serve()):
            answer = server.put("/v1/snapshot", backup)
            self.assertEqual(answer.status, 200, answer.text())
            self.assertTrue(client.closed.wait(DEADLINE_S))
            with connect(server.zookeeper_address, last_zxid=before) as later:
                self.assertEqual(later.get("/app"), saved)
                self.assertGreater(later.last_zxid, before)
                if server is source:
                    self.assertEqual(code_of(client.resume), "SessionExpired")
                eventually(lambda: not later.exists("/e"), "the session stays")
                later.sasl("carol", "secret")
                path = later.create("/app/", flags=wire.SEQUENTIAL)
                self.assertEqual(path, "/app/0000000001")
                self.assertGreater(later.exists(path).czxid, before)

    def test_a_recovery_keeps_nodes_raises_the_zxid_and_ends_sessions(self):
        server = self.serve()
        client = self.client()
        client.multi(wire.create("/app", b"old"), wire.create("/e", flags=wire.EPHEMERAL))
        saved = client.get("/app")
        server.stop()
        done = server.run("operator", "recover", "-data-dir", server.data_dir, "-yes")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        server.start()
        self.assertEqual(code_of(client.resume), "SessionExpired")
        # The lost servers may have been far ahead.
        later = self.client(last_zxid=client.last_zxid + 10**6)
        self.assertEqual((later.get("/app"), later.exists("/e")), (saved, None))


class ThreeServers(Case):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(
            ZooKeeperCluster(3, {"performance": {"front_threads": 2}}))
        cls.agent = cls.cluster.add_agent("agent").start(wait=False).wait_until_listed()
        # Each server publishes the address of its port some time after it begins to serve.
        for node in cls.cluster.members:
            eventually(lambda: all(one["Address"] for one in
                                   node.get("/v1/zookeeper/status").json()["Servers"]),
                       "a server has no ZooKeeper address", cls.cluster)

    def view(self, target):
        answer = self.agent.get(f"/v1/zookeeper/{target}")
        self.assertEqual(answer.status, 200, answer.text())
        return answer.json()

    def test_an_agent_shows_the_status_and_nodes(self):
        client = self.client(self.cluster.followers()[0])
        before = self.view("status")
        client.multi(wire.create("/shown", b"\0\xff"), wire.create("/shown/a"),
                     wire.create("/shown/b"), wire.create("/shown/c", flags=wire.EPHEMERAL))
        status = self.view("status")
        self.assertEqual({one["Name"]: one["Address"] for one in status["Servers"]},
                         {one.node: one.zookeeper_address for one in self.cluster.members})
        self.assertEqual([status[name] - before[name] for name in ("Nodes", "Ephemerals")], [4, 1])
        node, stat = self.view("node?path=/shown&limit=2"), client.exists("/shown")
        self.assertEqual((base64.b64decode(node["Data"]), node["Czxid"], node["Mtime"],
                          node["NumChildren"], node["Children"], node["More"]),
                         (b"\0\xff", stat.czxid, stat.mtime, 3, ["a", "b"], True))
        rest = self.view("node?path=/shown&after=b")
        self.assertEqual((rest["Children"], rest["More"]), (["c"], False))
        self.assertEqual(self.view("node?path=/shown/c")["Owner"], client.session_text)
        for query, code in (("path=/none", 404), ("path=/shown&limit=1001", 400)):
            self.assertEqual(self.agent.get(f"/v1/zookeeper/node?{query}").status, code)

    def test_an_agent_shows_sessions_and_the_watches_on_all_servers(self):
        clients = {member.node: self.client(member) for member in self.cluster.members}
        for node, client in clients.items():
            client.create(f"/on-{node}", flags=wire.EPHEMERAL)
            client.exists(f"/watched/{node}", watch=True)
            client.add_watch(f"/watched/{node}", recursive=True)
            session = self.view(f"session/{client.session_text}")
            self.assertEqual((session["Server"], session["Client"], session["Paths"]),
                             (node, "127.0.0.1", [f"/on-{node}"]))
        listed = [one["ID"] for one in self.view("sessions")["Sessions"]]
        self.assertLessEqual({one.session_text for one in clients.values()}, set(listed))
        page = self.view(f"sessions?after={listed[-3]}&limit=1")
        self.assertEqual(([one["ID"] for one in page["Sessions"]], page["More"]),
                         ([listed[-2]], True))

        watches = [{"Path": f"/watched/{node}", "Session": client.session_text, "Server": node,
                    "Kinds": ["data", "recursive"]} for node, client in clients.items()]
        self.assertEqual(self.view("watches?prefix=/watched"),
                         {"Watches": watches, "More": False, "Unreachable": []})
        page = self.view("watches?prefix=/watched&limit=2")
        self.assertEqual((page["Watches"], page["More"]), (watches[:2], True))
        self.assertEqual(self.view(f"watches?session={client.session_text}")["Watches"],
                         watches[2:])
        client.close()
        self.assertEqual(self.agent.get(f"/v1/zookeeper/session/{client.session_text}").status, 404)

    def test_an_identity_set_through_an_agent_works_on_every_server(self):
        answer = self.agent.put("/v1/zookeeper/identity?name=sasl:carol", {"Password": "secret"})
        self.assertEqual(answer.status, 200, answer.text())
        self.assertEqual([one["Name"] for one in self.view("identities")], ["sasl:carol"])
        for member in self.cluster.members:
            self.client(member).sasl("carol", "secret")
        self.assertEqual(self.agent.delete("/v1/zookeeper/identity?name=sasl:carol").status, 200)
        for member in self.cluster.members:
            self.assertEqual(code_of(self.client(member).sasl, "carol", "secret"), "AuthFailed")

    def test_connections_and_watches_outlive_a_change_of_the_leader(self):
        clients = [self.client(member, timeout_ms=40_000) for member in self.cluster.members]
        old = self.cluster.leader()
        for client in clients:
            client.exists("/after-the-change", watch=True)
        moved = old.run("operator", "raft", "transfer-leader")
        self.assertEqual(moved.returncode, 0, moved.stderr)
        eventually(lambda: self.cluster.leader() is not old, "the leader stays")
        clients[0].create("/after-the-change")
        self.assertEqual([client.event().kind for client in clients], ["created"] * 3)
        modes = [re.search(r"Mode: (\w+)", four_letters(member.zookeeper_address, "srvr"))[1]
                 for member in self.cluster.members]
        self.assertEqual(sorted(modes), ["follower", "follower", "leader"])

    def test_watches_that_a_client_brings_along_are_counted(self):
        first, second = self.cluster.followers()
        client = self.client(first)
        client.exists("/moving", watch=True)
        since = types.SimpleNamespace(name="", zxid=client.last_zxid)
        client = self.resumed(client, second)
        client.call(wire.set_watches(since, exist=["/moving"]))
        eventually(lambda: [one["Server"] for one in self.view("watches?prefix=/moving")["Watches"]]
                   == [second.node], "the watch does not move")
        eventually(lambda: (metric(first, "watches"), metric(second, "watches")) == (0, 1),
                   "the gauges differ")


if __name__ == "__main__":
    unittest.main()
