#!/usr/bin/python3
"""docs/reference/api agrees with the program: examples produce the printed output, every route is
described, and every route, parameter, header and error text in the pages exists.

    CONCLAVE_BINARY=build/trial/conclave tests/docs/manual/manual_test.py --rewrite [api/kv.md ...]

updates the outputs that differ. Review them with `git diff`.
"""

import contextlib
import http.server
import pathlib
import sys
import tempfile
import threading
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / part) for part in ("../support", "openapi", "compatibility")]

import described
import openapi
import zookeeper_wire
from cluster import Cluster
from examples import EXAMPLE, Page
from server_process import ServerProcess, free_port
from waiting import eventually
from zookeeper_client import connect

# Encryption key for the servers of operator.md, whose examples remove it.
KEY = "8rVZ6RUErVo7WMY69PLLvCg7F3xFdR9yIcwYSLOwPN8="
NODE_IDS = ("1f0c4c2e-8a57-4d0e-9b6a-52c1e07d3a91", "6b2d9f13-05c4-4e7a-8f21-b9d36a5e4c08",
            "c41a7e5b-3d98-4126-a0f7-0e8b2c6d9f54")

# Pages whose examples run, besides the reference: the guides, and demonstrations kept here.
GUIDES = sorted([*described.ROOT.glob("docs/use/*.md"), *HERE.glob("*.md")])


class Server(ServerProcess):
    node = "node-1"


class Healthy(http.server.BaseHTTPRequestHandler):
    """The web server on port 8080 that the examples check."""

    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Length", "2")
        self.end_headers()
        self.wfile.write(b"ok")

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def web_server():
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Healthy)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        yield ("127.0.0.1:8080", f"127.0.0.1:{server.server_port}")
    finally:
        server.shutdown()
        server.server_close()


@contextlib.contextmanager
def single_server():
    """`conclave agent -dev`."""
    with Server(dev=True) as server:
        lan = ("8301", str(server.peer_ports[1]))
        yield [("127.0.0.1:8500", server.address), ("8300", str(server.peer_ports[0])), lan]


@contextlib.contextmanager
def closed_server():
    """A dev server with access control enabled and no tokens yet."""
    with Server(dev=True, config={"acl": {"enabled": True, "default_policy": "allow"}}) as server:
        yield [("127.0.0.1:8500", server.address)]


@contextlib.contextmanager
def etcd_server():
    """`conclave agent -dev -etcd-port 2379`."""
    port = free_port()
    with Server(dev=True, arguments=["-etcd-port", str(port)]) as server:
        yield [("127.0.0.1:8500", server.address), ("127.0.0.1:2379", f"127.0.0.1:{port}")]


@contextlib.contextmanager
def zookeeper_server():
    """`conclave agent -dev -zookeeper-port 2181`, and the client that the page describes."""
    port = free_port()
    address = f"127.0.0.1:{port}"
    with Server(dev=True, arguments=["-zookeeper-port", str(port)]) as server:
        with connect(address) as client:
            client.create("/app", b"hello")
            client.create("/app/leader", b"host-1", zookeeper_wire.EPHEMERAL)
            client.children("/app", watch=True)
            yield [("127.0.0.1:8500", server.address), ("127.0.0.1:2181", address),
                   ("0x2a", client.session_text)]


@contextlib.contextmanager
def three_servers():
    """Three servers, led by server-1. Their ids are fixed because lists are sorted by id."""
    cluster = Cluster(0, config={"encrypt": KEY}, expect=3)
    for number, node_id in enumerate(NODE_IDS, 1):
        waits = {"max_query_time": "5m"} if number == 2 else {}
        cluster.add(f"server-{number}", config={"node_id": node_id, **waits})
    first = cluster.members[0]

    def leads():
        if cluster.leader() is first:
            return True
        first.request("POST", f"/v1/operator/raft/transfer-leader?id={NODE_IDS[0]}")
        return False

    with tempfile.TemporaryDirectory() as backups, cluster:
        eventually(leads, "server-1 does not lead", cluster)
        eventually(lambda: first.get("/v1/operator/autopilot/health").status == 200,
                   "the new leader has not heard from all servers", cluster)
        yield [("127.0.0.1:8500", first.address), ("/mnt/backups", backups),
               *((f"10.0.0.{number}:8300", member.rpc_address)
                 for number, member in enumerate(cluster.members, 1))]


@contextlib.contextmanager
def agent():
    """An agent, which forwards most requests to a server."""
    with Cluster(1) as cluster:
        asked = cluster.add_agent("node-1").start().wait_until_listed()
        server = ("8300", str(cluster.members[0].ports["server"]))
        yield [("127.0.0.1:8500", asked.address), server]


@contextlib.contextmanager
def two_datacenters():
    config = {"ports": {"serf_wan": -1}}
    with Server(config) as first, Server({**config, "datacenter": "dc2"}) as second:
        yield [("127.0.0.1:8500", first.address), ("127.0.0.2:8500", second.address)]


SERVERS = {"acl.md": closed_server, "datacenters.md": two_datacenters, "etcd.md": etcd_server,
           "operator.md": three_servers, "zookeeper.md": zookeeper_server}


def with_examples(*paths):
    return [path for path in paths if EXAMPLE.search(path.read_text(encoding="utf-8"))]


def run(path, asked=None):
    """Runs the examples of a page; returns the corrected page and the differences."""
    with ((asked or SERVERS.get(path.name, single_server))() as places, web_server() as web,
          tempfile.TemporaryDirectory() as directory):
        page = Page(path, [*places, web], directory)
        return page.run(), page.complaints


class ManualTest(unittest.TestCase):
    maxDiff = None

    def test_every_example_produces_the_printed_output(self):
        for path in with_examples(*described.PAGES, *GUIDES):
            with self.subTest(page=f"{path.parent.name}/{path.name}"):
                self.assertEqual(run(path)[1], [])

    def test_agents_give_the_same_responses(self):
        for path in with_examples(*described.PAGES, *HERE.glob("*.md")):
            if path.name not in ("agent.md", *SERVERS):
                with self.subTest(page=path.name):
                    self.assertEqual(run(path, agent)[1], [])

    def test_every_call_is_described_once_with_its_parameters(self):
        """tests/docs/openapi has the list of calls and compares it with the running program."""
        known, groups = openapi.parameters()
        expected = {}
        for method, path, fields in openapi.operations():
            names = set(openapi.expanded(fields[1].split(), groups))
            expected[method, described.openapi_path(path)] = names - described.COMMON
        found = set()
        for page, heading, calls, silent, names in described.sections():
            self.assertFalse(calls & found, f"{page}, {heading}: described twice")
            found |= calls
            with self.subTest(page=page, heading=heading):
                self.assertEqual(silent, set(), "without an example")
                self.assertLessEqual(calls, expected.keys())
                if calls:
                    parameters = set().union(*(expected[call] for call in calls))
                    self.assertEqual(names - described.COMMON, parameters)
        self.assertEqual(expected.keys() - found, set())
        self.assertLessEqual(described.COMMON, known.keys())

    def test_every_blocking_read_documents_what_wakes_it(self):
        _, groups = openapi.parameters()
        waiting = {described.openapi_path(path) for _, path, fields in openapi.operations()
                   if "wait" in openapi.expanded(fields[1].split(), groups)}
        self.assertEqual(described.reads_that_wait(), waiting)

    def test_recipes_are_short_and_survive_a_kill(self):
        text = (HERE / "recipes.md").read_text(encoding="utf-8")
        scripts = [found["command"] for found in EXAMPLE.finditer(text.partition("## Guard")[0])]
        self.assertGreater(len(scripts), 10)
        for script in scripts:
            self.assertLessEqual(script.count("\n"), 10, script)
            self.assertIn("kill -9", script)

    def test_every_path_that_is_named_exists(self):
        known = {described.openapi_path(path) for _, path, _ in openapi.operations()}
        named = {described.openapi_path(path) for _, path in described.words(described.CALL)}
        self.assertEqual(named - known, set())

    def test_the_program_knows_every_parameter_and_header(self):
        known = described.words_of_the_program()
        self.assertEqual(described.parameters_with_effect() - known, set())
        headers = {header.lower() for header in described.words(r"\bX-[A-Z][\w-]+")}
        self.assertEqual(headers - known, set())

    def test_the_program_has_every_error_text(self):
        source = described.texts_of_the_program()
        unknown = [text for text in described.error_texts()
                   if not all(part in source for part in described.fixed_parts(text))]
        self.assertEqual(unknown, [])


if __name__ == "__main__":
    if "--rewrite" in sys.argv:
        for page in (*described.PAGES, *GUIDES):
            if len(sys.argv) == 2 or any(map(page.match, sys.argv[1:])):
                text, complaints = run(page)
                page.write_text(text, encoding="utf-8")
                print("\n".join(complaints))
    else:
        unittest.main()
