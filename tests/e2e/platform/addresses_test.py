"""Wildcard addresses, names with several addresses, and long join lists."""

import socket
import subprocess
import unittest

import zookeeper_wire as wire
from cluster import Cluster
from dns_tools import dig
from server_process import free_port
from surroundings import PlatformTest
from waiting import eventually
from zookeeper_client import ZooKeeper

CLIENT_PORTS = {"https": 8501, "etcd": 2379, "zookeeper": 2181, "metrics": 9107}


def accepts(host, port):
    try:
        socket.create_connection((host, port), 30).close()
    except OSError:
        return False
    return True


def families(port):
    return [host for host in ("127.0.0.1", "::1") if accepts(host, port)]


class Wildcards(PlatformTest):
    def every_port(self, wildcard, *flags):
        """Starts a server with all ports on. Returns it and the numbers of its TCP ports."""
        self.certificates("server")
        tls = {"cert_file": f"{self.scratch}/dc1-server-consul-0.pem",
               "key_file": f"{self.scratch}/dc1-server-consul-0-key.pem"}
        server = self.server(
            {"ports": CLIENT_PORTS, "tls": {"https": tls},
             "http_config": {"allow_write_http_from": ["127.0.0.0/8"]}},
            ["-client", wildcard, "-bind", wildcard, "-advertise", "127.0.0.1", *flags])
        return server, [server.http_port, *server.peer_ports, 8302, *CLIENT_PORTS.values()]

    def check_both_families(self, wildcard):
        server, ports = self.every_port(wildcard)
        for port in ports:
            self.assertEqual(families(port), ["127.0.0.1", "::1"], port)
        # dig accepts an answer only from the address that it has asked.
        subprocess.run(["ip", "addr", "replace", "fd00::53/128", "dev", "lo", "nodad"], check=True)
        for source, asked in (("127.0.0.1", "127.0.0.53"), ("::1", "fd00::53")):
            for transport in ("+notcp", "+tcp"):
                answer = dig(server.peer_ports[2], "test-node.node.consul", "A", "-b", source,
                             transport, server=asked)
                self.assertEqual(answer.addresses(), ["127.0.0.1"], answer.text)
        self.assertEqual(server.put("/v1/kv/a", "b").status, 200)
        from_v6 = server.run("kv", "put", f"-http-addr=[::1]:{server.http_port}", "a", "c")
        self.assertIn("403", from_v6.stderr)
        with ZooKeeper("127.0.0.1:2181") as client:
            client.create("/a", b"b", acl=[(wire.ALL, "ip", "127.0.0.1")])
            self.assertEqual(client.get("/a")[0], b"b")
        self.assertNotIn("::ffff:", server.log())

    def test_the_ipv4_wildcard_serves_both_families_on_every_port(self):
        self.check_both_families("0.0.0.0")

    def test_the_ipv6_wildcard_serves_both_families_on_every_port(self):
        self.check_both_families("::")

    def test_without_dual_stack_every_port_serves_only_ipv4(self):
        server, ports = self.every_port("0.0.0.0", "-dual-stack=false")
        for port in ports:
            self.assertEqual(families(port), ["127.0.0.1"], port)
        self.assertEqual(dig(server.peer_ports[2], "consul.", "SOA", server="::1").status, "")

    def test_a_list_may_name_addresses_of_both_families(self):
        for addresses in ("0.0.0.0 ::", "0.0.0.0 ::1", "127.0.0.1 ::"):
            server = self.server(arguments=["-client", addresses])
            self.assertEqual(families(server.http_port), ["127.0.0.1", "::1"])
            self.assertNotIn("serves only", server.log())

    def test_a_wildcard_leaves_a_named_address_to_the_protocol_that_shares_its_port(self):
        server = self.server({"ports": {"etcd": 2379}, "addresses": {"etcd": "0.0.0.0"}},
                             ["-hcl", 'addresses { dns = "::1" }', "-dns-port", "2379"])
        self.assertEqual(dig(2379, "consul.", "SOA", "+tcp", server="::1").status, "NOERROR")
        self.assertNotIn("serves only", server.log())

    def test_a_taken_ipv6_port_causes_only_a_warning(self):
        port = free_port()
        self.enterContext(socket.create_server(("::", port), family=socket.AF_INET6))
        server = self.server({"ports": {"metrics": port}}, ["-client", "0.0.0.0"])
        self.assertIn(f"port {port} serves only IPv4: listen tcp [::]:{port}", server.log())
        self.assertEqual(families(server.http_port), ["127.0.0.1", "::1"])


class SeveralAddresses(PlatformTest):
    def hosts(self, name, *addresses):
        text = "".join(f"{address} {name}\n" for address in addresses)
        self.mount("--bind", self.file("hosts", text), "/etc/hosts")
        self.mount("--bind", self.file("host.conf", "multi on\n"), "/etc/host.conf")

    def black_hole(self, port):
        """A listener at ::1 whose queue is full, so that it drops every SYN."""
        self.enterContext(socket.create_server(("::1", port), family=socket.AF_INET6, backlog=0))
        self.enterContext(socket.create_connection(("::1", port)))

    def cluster(self, count, join):
        cluster = Cluster(count)
        self.addCleanup(cluster.close)
        for member in cluster.members:
            member.formation = lambda: ["-bootstrap-expect", str(count), "-retry-join", join]
        return cluster

    def test_checks_and_commands_pass_over_an_address_that_drops_packets(self):
        self.hosts("two.test", "::1", "127.0.0.1")
        server = self.server()
        self.black_hole(server.http_port)
        target = f"two.test:{server.http_port}"
        server.put("/v1/agent/check/register", {"Name": "c", "TCP": target, "Interval": "1s"})
        eventually(lambda: server.get("/v1/agent/checks").json()["c"]["Status"] == "passing",
                   "the check does not pass")
        self.assertIn("test-node", server.run("members", f"-http-addr={target}").stdout)

    def test_servers_find_each_other_behind_one_name(self):
        addresses = ["127.0.0.2", "127.0.0.3", "127.0.0.4"]
        self.hosts("servers.test", "127.0.0.1", *addresses)
        # The first address accepts connections and says nothing, like a server that hangs.
        self.enterContext(socket.create_server(("127.0.0.1", 8301)))
        cluster = self.cluster(3, "servers.test:8301")
        for member, address in zip(cluster.members, addresses):
            member.ports["serf_lan"] = 8301
            member.arguments += ["-serf-lan-bind", address]
        cluster.start()

    def test_servers_and_agents_reach_the_end_of_a_long_list(self):
        lister = self.file("list", f"#!/bin/sh\ncat {self.scratch}/addresses\n", 0o755)
        cluster = self.cluster(3, f"exec={lister}")
        # These sort before 127.0.0.1, and are more than a node keeps connections to.
        others = [f"127.0.0.1{n % 100:02}:{1 + n // 100}" for n in range(600)]
        self.file("addresses", "\n".join(others + cluster.join_addresses()))
        cluster.start()
        agent = cluster.add_agent("agent")
        agent.formation = lambda: ["-retry-join", f"exec={lister}"]
        agent.start(wait=False)
        agent.wait_until_listed()


if __name__ == "__main__":
    unittest.main()
