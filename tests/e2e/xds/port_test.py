"""Opening the gRPC port, its TLS, its readiness, and the bootstrap files."""

import json
import os
import pathlib
import re
import socket
import subprocess
import tempfile
import unittest

import grpc
import xds_wire
from cluster import Cluster
from server_process import ServerProcess, binary, free_address, free_port
from waiting import eventually
from xds_client import AdsClient
from xds_wire import ENDPOINTS, LISTENER


def outcome(port, **options):
    """The endpoints of the service `consul`, or the status with which the stream ends."""
    with AdsClient(f"127.0.0.1:{port}", **options) as client:
        client.subscribe(ENDPOINTS, ["consul"])
        eventually(lambda: client.status or client.responses, "the stream is silent")
        return client.status or eventually(lambda: client.endpoints("consul"), "no endpoints")


def is_served(port, **options):
    return outcome(port, **options) != grpc.StatusCode.UNAVAILABLE


class Port(unittest.TestCase):
    def expect_problem(self, server, text):
        eventually(lambda: text in " ".join(server.run("doctor").stdout.split()),
                   f"doctor does not say {text}")

    def test_a_port_that_is_taken_is_a_problem_until_it_can_be_opened(self):
        port, server = free_port(), ServerProcess()
        server.arguments = [f"-grpc-port={port}", f"-grpc-tls-port={server.peer_ports[0]}"]
        with socket.create_server(("127.0.0.1", port)) as other, server:
            self.expect_problem(server, f"127.0.0.1:{server.peer_ports[0]} (in use) and "
                                        f"127.0.0.1:{port} (in use)")
            other.close()
            eventually(lambda: is_served(port), "the port stays closed")
            self.assertEqual(server.log().count("Cannot open the gRPC port"), 2)
            self.expect_problem(server, f"at 127.0.0.1:{server.peer_ports[0]} (in use).")

    def test_the_tls_port_serves_no_client_until_its_certificate_is_there(self):
        papers = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        port = free_port()
        tls = {"cert_file": f"{papers}/dc1-server-consul-0.pem", "verify_incoming": True,
               "key_file": f"{papers}/dc1-server-consul-0-key.pem",
               "ca_file": f"{papers}/consul-agent-ca.pem"}
        with ServerProcess({"ports": {"grpc": port, "grpc_tls": port},
                            "tls": {"grpc": tls}}) as server:
            self.expect_problem(server, f"{port} (no usable certificate)")
            self.assertFalse(is_served(port))
            self.assertEqual(server.run("reload").returncode, 0)
            for words in (("ca", "create"), ("cert", "create", "-server")):
                subprocess.run([binary(), "tls", *words], cwd=papers, check=True,
                               capture_output=True)
            ca, key, certificate = (pathlib.Path(tls[name]).read_bytes()
                                    for name in ("ca_file", "key_file", "cert_file"))
            eventually(lambda: is_served(port, ca=ca, identity=(key, certificate)), "no TLS")
            self.assertFalse(is_served(port, ca=ca))
            self.assertFalse(is_served(port))

    def test_a_secured_cluster_s_nodes_use_their_issued_certificates(self):
        cluster = Cluster(1)
        nodes = (cluster.members[0], cluster.add_agent("agent"))
        for node in nodes:
            node.ports["grpc_tls"] = free_port()
            node.extra = {"addresses": {"https": free_address()}}
        with cluster:
            nodes[1].start(wait=False).wait_until_listed()
            secured = nodes[0].run("cluster", "secure", "-yes", timeout=200)
            self.assertEqual(secured.returncode, 0, secured.stdout + secured.stderr)
            token = re.search(r"CONSUL_HTTP_TOKEN=(\S+)", secured.stdout)[1]
            ca = pathlib.Path(nodes[0].data_dir, "security", "authorities.pem").read_bytes()
            for node in nodes:
                port = node.ports["grpc_tls"]
                self.assertEqual(len(outcome(port, ca=ca, token=token)), 1)
                self.assertEqual(outcome(port, ca=ca, token="wrong"),
                                 grpc.StatusCode.UNAUTHENTICATED)
                self.assertFalse(is_served(port))


class Readiness(unittest.TestCase):
    def client(self, node):
        client = self.enterContext(AdsClient(f"127.0.0.1:{node.ports['grpc']}"))
        client.subscribe(ENDPOINTS, ["web"]).subscribe(LISTENER, ["web"])
        eventually(lambda: client.resume().endpoints("web"), f"{node.node} sends no endpoints")
        return client

    def test_a_node_without_a_leader_answers_new_clients_and_sends_all_away(self):
        cluster = Cluster(2)
        server, other = cluster.members
        agent = cluster.add_agent("agent")
        for node in (server, agent):
            node.ports["grpc"] = free_port()
        self.enterContext(cluster)
        agent.start(wait=False).wait_until_listed()
        instance = {"Node": "host", "Address": "127.0.0.1",
                    "Service": {"Service": "web", "Port": 1, "Tags": ["v2"]}}
        eventually(lambda: server.put("/v1/catalog/register", instance).status == 200, "no write")
        clients = [self.client(server), self.client(agent)]
        bare = xds_wire.BareStream(server.ports["grpc"])
        self.addCleanup(bare.close)
        bare.send(xds_wire.request(ENDPOINTS, ["web"]))

        other.kill()
        with self.assertRaises(ConnectionError):  # A load balancer needs a new connection.
            while True:
                bare.receive()
        for client in clients:
            eventually(lambda one=client: one.status, "the stream stays open")
            self.assertEqual((client.status, client.details),
                             (grpc.StatusCode.UNAVAILABLE, "this node is not ready: try another"))
            # Its endpoints could be newer than this node's.
            seen = len(client.responses)
            news = eventually(lambda one=client, n=seen: one.resume().responses[n:], "no response")
            self.assertEqual(news[0].kind, LISTENER)
            client.close()
        for node in (server, agent):
            with AdsClient(f"127.0.0.1:{node.ports['grpc']}") as late:
                late.subscribe(ENDPOINTS, ["v2.web"])
                eventually(lambda: late.resume().endpoints("v2.web"), "no stale endpoints")

        server.kill()
        client = self.client(agent)  # The agent has kept the result of streams that ended.
        for node in (server, other):
            node.start(wait=False)
        cluster.wait_for_leader()
        instance["Service"]["Port"] = 2
        eventually(lambda: server.put("/v1/catalog/register", instance).status == 200, "no write")
        eventually(lambda: client.resume().endpoints("web")[0].port == 2, "no update")


class Bootstrap(unittest.TestCase):
    def run_with(self, *flags):
        return subprocess.run([binary(), "xds", "bootstrap", *flags], capture_output=True,
                              text=True, check=False,
                              env={**os.environ, "CONSUL_HTTP_TOKEN": "the-secret"})

    def test_the_token_is_printed_only_on_request(self):
        for client in ("-for=grpc", "-for=envoy"):
            self.assertNotIn("the-secret", json.dumps(json.loads(self.run_with(client).stdout)))
            self.assertIn("the-secret", self.run_with(client, "-include-token").stdout)

    def test_the_node_has_a_locality_without_a_zone(self):
        self.assertEqual(json.loads(self.run_with("-for=grpc").stdout)["node"]["locality"],
                         {"zone": ""})

    def test_an_https_address_turns_tls_on(self):
        flags = ("-grpc-addr=https://[::1]:8503", "-ca-file=/ca.pem")
        server, = json.loads(self.run_with("-for=grpc", *flags).stdout)["xds_servers"]
        self.assertEqual(server["server_uri"], "[::1]:8503")
        self.assertEqual(server["channel_creds"],
                         [{"type": "tls", "config": {"ca_certificate_file": "/ca.pem"}}])
        static = json.loads(self.run_with("-for=envoy", *flags).stdout)["static_resources"]
        context = static["clusters"][0]["transport_socket"]["typed_config"]["common_tls_context"]
        self.assertEqual(context["validation_context"], {
            "trusted_ca": {"filename": "/ca.pem"},
            "match_typed_subject_alt_names": [{"san_type": "IP_ADDRESS",
                                               "matcher": {"exact": "::1"}}]})

    def test_a_mistake_is_named_and_nothing_is_printed(self):
        for flags, error in (((), "-for grpc or -for envoy"),
                             (("-for=nginx",), "nginx"),
                             (("-for=grpc", "-grpc-addr=8502"), "-grpc-addr"),
                             (("-for=grpc", "-token=t"), "-include-token"),
                             (("-for=grpc", "-ca-file=ca.pem"), "https://"),
                             (("-for=envoy", "-grpc-addr=https://a:1"), "-ca-file")):
            done = self.run_with(*flags)
            self.assertEqual((done.returncode, done.stdout), (1, ""))
            self.assertIn(error, done.stderr)


if __name__ == "__main__":
    unittest.main()
