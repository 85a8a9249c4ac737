"""Three servers and an agent on hosts that have no IPv4 address, not even 127.0.0.1."""

import ipaddress
import json
import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from dns_tools import dig
from hosts import BRIDGE, enter_own_network, ip
from http_client import request
from node_process import NodeProcess
from server_process import binary
from waiting import eventually, eventually_equal
from zookeeper_client import ZooKeeper

SERVERS = (1, 2, 3)
AGENT = 4


def address(number):
    return f"fd77::{number}"


class Ipv6Only(unittest.TestCase):
    def setUp(self):
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = {name: value for name, value in os.environ.items()
                            if not name.startswith("CONSUL_")}
        ip("-4", "addr", "flush", "dev", BRIDGE)
        ip("addr", "add", "fd77::fe/64", "dev", BRIDGE, "nodad")

    def start(self, number, *flags):
        host = f"h{number}"
        ip("netns", "add", host)
        ip("link", "add", f"p{number}", "type", "veth", "peer", "name", "eth0", "netns", host)
        ip("link", "set", f"p{number}", "master", BRIDGE, "up")
        for device in ("eth0", "lo"):
            ip("-n", host, "link", "set", device, "up")
        ip("-n", host, "-4", "addr", "flush", "dev", "lo")
        ip("-n", host, "addr", "add", f"{address(number)}/64", "dev", "eth0", "nodad")
        # A deprecated address, which sorts first and must not be advertised.
        ip("-n", host, "addr", "add", f"fd00::{number}/64", "dev", "eth0", "nodad",
           "preferred_lft", "0")
        process = NodeProcess(
            ["ip", "netns", "exec", host, binary(), "agent", "-node", host, "-data-dir",
             self.scratch / host, "-retry-interval", "1s", *flags],
            self.scratch / f"{host}.log", env=self.environment)
        self.addCleanup(process.crash)

    def logs(self):
        return "\n".join(path.read_text() for path in sorted(self.scratch.glob("*.log")))

    def attempt(self, number, *words):
        """Runs a command on a host, against the default address."""
        return subprocess.run(["ip", "netns", "exec", f"h{number}", binary(), *words], text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=200,
                              env=self.environment, check=False)

    def command(self, number, *words):
        done = self.attempt(number, *words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def http(self, path, body=None, port=8500):
        answer = request(f"[{address(1)}]:{port}", "POST" if body else "GET", path, body)
        if answer.status != 200:
            raise OSError(f"{path}: {answer.status} {answer.text()}")
        return answer.json()

    def wait_for_members(self, number):
        expected = [f"[{address(n)}]:8301" for n in range(1, number + 1)]
        eventually(lambda: re.findall(r"(\S+) +alive", self.attempt(number, "members").stdout)
                   == expected, "not all nodes are alive", self)

    def check_service(self):
        checks = [{"http": f"http://[{address(1)}]:8500/v1/agent/live", "interval": "1s"},
                  {"tcp": ":8500", "interval": "1s"}]
        service = self.scratch / "web.json"
        service.write_text(json.dumps({"service": {"name": "web", "port": 80, "checks": checks}}))
        self.command(AGENT, "services", "register", service)
        eventually(lambda: self.http("/v1/health/service/web?passing"), "no check passes", self)

    def check_dns(self):
        def ask(name, kind):
            return dig(8600, name, kind, server=address(2))
        eventually(lambda: ask("web.service.consul", "AAAA").addresses() == [address(AGENT)],
                   "no AAAA record", self)
        records = ask("web.service.consul", "SRV")
        self.assertEqual(records.data(), ["SRV 1 1 80 h4.node.dc1.consul."])
        self.assertIn(f"AAAA {address(AGENT)}", records.data("additional"))
        reverse = ipaddress.ip_address(address(AGENT)).reverse_pointer
        self.assertEqual(ask(reverse, "PTR").data(), ["PTR h4.node.dc1.consul."])

    def check_member_lists(self):
        """Each server publishes the addresses of its ports some time after it begins to serve."""
        def urls(kind):
            members = self.http("/v3/cluster/member/list", b"{}", 2379)["members"]
            return sorted(url for one in members for url in one.get(kind, ()))
        eventually_equal(lambda: urls("clientURLs"),
                         [f"http://[{address(n)}]:2379" for n in SERVERS], self)
        self.assertEqual(urls("peerURLs"), [f"conclave://[{address(n)}]:8300" for n in SERVERS])
        with ZooKeeper(f"{address(1)}:2181") as client:
            client.create("/a")
        eventually_equal(
            lambda: sorted(one["Address"] for one in self.http("/v1/zookeeper/status")["Servers"]),
            [f"[{address(n)}]:2181" for n in SERVERS], self)

    def test_a_cluster_forms_serves_and_is_secured(self):
        for number in SERVERS:
            self.start(number, "-server", "-bootstrap-expect", "3", "-client", "0.0.0.0",
                       "-etcd-port", "2379", "-zookeeper-port", "2181", "-retry-join", address(1))
        self.start(AGENT, "-retry-join", f"[{address(2)}]:8301")
        self.wait_for_members(AGENT)
        self.check_service()
        self.check_dns()
        self.check_member_lists()
        secured = self.command(1, "cluster", "secure", "-yes")
        self.environment["CONSUL_HTTP_TOKEN"] = re.search(r"[0-9a-f-]{36}", secured)[0]
        self.command(AGENT, "kv", "put", f"-http-addr=https://[{address(2)}]:8501",
                     f"-ca-file={self.scratch}/h4/security/authorities.pem", "a", "b")
        self.assertEqual(self.command(AGENT, "kv", "get", "a"), "b\n")
        token = max(self.command(1, "cluster", "join-token").split(), key=len)
        self.start(5, "-join-token", token)
        self.wait_for_members(5)


if __name__ == "__main__":
    enter_own_network()
    unittest.main()
