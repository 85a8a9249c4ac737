"""A secured cluster over the years: its CA is renewed, and its nodes' tokens and keys end."""

import json
import pathlib
import re
import struct
import subprocess
import unittest
from typing import Any

from cluster import Agent
from datacenters import Datacenter
from faulty_disk import FaultyMember
from server_process import binary, free_address
from waiting import eventually

CA_DAYS = 3650
NO_PORTS = {"ports": {"https": -1, "dns": -1}}


class AgeingAgent(FaultyMember, Agent):
    pass


def authorities(node: FaultyMember) -> pathlib.Path:
    return pathlib.Path(node.data_dir, "security/authorities.pem")


class Ageing(unittest.TestCase):
    def start(self, count: int, **config: Any) -> FaultyMember:
        self.site = Datacenter("dc1", 0, config)
        self.addCleanup(self.site.close)
        self.site.expect, self.day = count, 0
        for number in range(count):
            self.site.members.append(FaultyMember(f"server-{number}", self.site))
            self.site.members[-1].extra = {"addresses": {"https": free_address()}}
        self.site.start()
        return self.site.members[0]

    def wake(self, node: FaultyMember) -> None:
        node.hardware.write_bytes(struct.pack("qq", self.day * 86400, 0))
        node.start(wait=False)

    def add_agent(self, name: str, **config: Any) -> AgeingAgent:
        agent = AgeingAgent(name, self.site)
        agent.extra = {**NO_PORTS, **config}
        self.site.agents.append(agent)
        self.wake(agent)
        return agent

    def await_write(self, node: FaultyMember) -> None:
        token = {"X-Consul-Token": self.site.token}
        eventually(lambda: node.put("/v1/kv/a", "b", headers=token).status == 200,
                   f"{node.node} is locked out", self.site)

    def skip_to(self, day: int) -> None:
        """Switches all nodes off, and starts the servers on that day."""
        self.day = day
        for node in self.site.agents + self.site.members:
            if node.is_running():
                node.kill()
        for server in self.site.members:
            self.wake(server)
        for server in self.site.members:
            self.await_write(server)

    def await_issued(self, server: FaultyMember, cas: int) -> None:
        """Waits until the server presents a new certificate with that many CAs."""
        file = authorities(server).with_name("node.pem")
        eventually(lambda: file.read_text() != self.certificate
                   and file.read_text().count("BEGIN") == 1 + cas, "no new certificate", self.site)
        self.certificate = file.read_text()
        self.await_write(server)  # The loop that writes the file also loads it.

    def test_a_renewed_ca_keeps_absent_agents_join_tokens_and_clients(self) -> None:
        server = self.start(1)
        self.site.secure()
        self.certificate = authorities(server).with_name("node.pem").read_text()
        self.skip_to(CA_DAYS // 2 - 5)
        self.await_issued(server, 1)
        token = self.site.must("POST", "/v1/operator/security/pass", {"TTL": "720h"}).json()
        absent = self.add_agent("absent", join_token=token["Token"])
        self.await_write(absent)

        self.skip_to(CA_DAYS // 2 + 5)
        self.await_issued(server, 2)
        self.assertNotEqual(authorities(absent).read_text(), authorities(server).read_text())
        clock = server.command()[:4]
        subprocess.run([*clock, binary(), "kv", "get", f"-token={self.site.token}",
                        f"-http-addr=https://{server.extra['addresses']['https']}:8501",
                        "-tls-server-name=localhost", f"-ca-file={authorities(absent)}", "a"],
                       check=True, stdout=subprocess.DEVNULL)
        del absent.extra["join_token"]
        self.wake(absent)
        self.await_write(absent)
        self.await_write(self.add_agent("new", join_token=token["Token"]))

        self.skip_to(self.day + 41)
        self.wake(absent)
        environment = {"CONSUL_HTTP_TOKEN": self.site.token}
        eventually(lambda: "echo TOKEN | conclave cluster join"
                   in absent.run("doctor", environment=environment).stdout, "no advice", self.site)
        eventually(lambda: re.search("Refusal: .* called server-0",
                                     server.run("doctor", environment=environment).stdout),
                   "the server does not show its refusal", self.site)

    def test_servers_elect_a_leader_after_their_ca_has_expired(self) -> None:
        self.start(2)
        self.site.secure()
        for server in self.site.members:
            server.stop()
        self.skip_to(CA_DAYS + 100)
        eventually(lambda: len({authorities(one).read_text() for one in self.site.members}) == 1,
                   "the servers have different CAs", self.site)

    def test_a_node_that_left_returns_with_a_new_secret_and_its_services(self) -> None:
        server = self.start(1)
        agent = self.add_agent("host", services=[{"name": "web"}])
        eventually(lambda: server.get("/v1/catalog/service/web").json(), "no service", self.site)
        self.site.secure()
        (secret,) = (one["SecretID"] for one in self.site.must("GET", "/v1/acl/tokens").json()
                     if "node host" in one["Description"])
        agent.put("/v1/agent/leave", headers={"X-Consul-Token": self.site.token})
        agent.wait()
        self.site.wait_for("/v1/acl/token/self", status=403, token=secret)
        self.assertEqual(server.get("/v1/catalog/service/web").json(), [])
        self.wake(agent)
        eventually(lambda: server.get("/v1/catalog/service/web").json(), "no service", self.site)
        self.assertEqual(self.site.call("GET", "/v1/acl/token/self", token=secret).status, 403)
        self.assertNotIn("ExpirationTime", self.site.must("GET", "/v1/acl/tokens").text())

    def test_one_command_rotates_the_key_and_both_sides_show_a_refusal(self) -> None:
        server = self.start(1, encrypt="pUqJrVyVRj5jsiYEkM/tFQ==")
        self.assertIn("cut off", self.site.run("keyring", "-rotate", "-local-only").stderr)
        for step in ("-install", "-use"):  # What an interrupted rotation has done.
            self.site.operate("keyring", step, "AAAAAAAAAAAAAAAAAAAAAA==")
        keys = re.findall('encrypt = "(.*)"', self.site.run("keyring", "-rotate").stdout)
        stored = json.loads(pathlib.Path(server.data_dir, "keyring").read_text())
        self.assertEqual(stored["Keys"], keys)
        late = self.add_agent("late")
        eventually(lambda: re.search("Refusal: late called .*key", late.run("doctor").stdout)
                   and re.search("Refusal: .* called server-0: .*key", server.run("doctor").stdout),
                   "a side does not show the refusal", self.site)


if __name__ == "__main__":
    unittest.main()
