"""The advice about tokens, certificates and secured clusters."""

import base64
import json
import re
import shlex
import socket
import unittest

from following import AdviceCase, follows, full_run, set_clock
from node_process import NodeProcess
from server_process import binary, free_port
from waiting import eventually


class Security(AdviceCase):
    @follows("not_checked", "ca_rotation_unfinished", "security_unfinished")
    def test_a_secured_server(self) -> None:
        self.start()
        self.site.secure()
        secret = self.site.token
        for token in ("", "unknown"):
            self.site.token = token
            self.find("not_checked", says="token")
            line = self.command_of("not_checked", SECRET=secret)
            self.site.token = self.shell(f"{line}; printenv CONCLAVE_HTTP_TOKEN").strip()
            self.ends("not_checked")

        self.shell("conclave cluster rotate-ca -pause")
        self.follow("ca_rotation_unfinished")
        self.ends("ca_rotation_unfinished")

        self.shell("conclave cluster open -until known")
        self.follow("security_unfinished")
        self.ends("security_unfinished")

    @full_run
    @follows("key_rotation_unfinished")
    def test_a_rotation_of_the_encryption_key_is_finished(self) -> None:
        old, new = (base64.b64encode(letter * 32).decode() for letter in (b"o", b"n"))
        self.start(encrypt=old)
        self.shell(f"conclave keyring -install={new}")
        printed = re.findall('encrypt = "(.*)"', self.follow("key_rotation_unfinished"))
        self.ends("key_rotation_unfinished")
        installed = re.findall(r"(\S+) \[1/1]", self.shell("conclave keyring -list"))
        self.assertEqual(list(set(installed)), printed)

    def join(self, line: str, name: str) -> NodeProcess:
        """Runs a `cluster join` with a directory and ports of its own, and starts that node."""
        config = self.folder / name / "config" / "own.json"
        if not config.exists():
            config.parent.mkdir(parents=True)
            ports = {port: free_port() for port in ("http", "https", "dns", "server", "serf_lan")}
            config.write_text(json.dumps({"bind_addr": "127.0.0.1", "ports": ports}))
        self.shell(f"{line} -dir {name} -node {name} -advertise 127.0.0.1 -format=json >joined")
        start = json.loads((self.folder / "joined").read_text())["StartCommand"]
        node = NodeProcess([binary(), *shlex.split(start)[1:]], self.folder / f"{name}.log")
        self.addCleanup(node.stop)
        return node

    @full_run
    @follows("two_servers", "node_refused")
    def test_join_tokens_add_a_server_and_bring_an_agent_back(self) -> None:
        self.start(2)
        self.site.secure()
        self.shell("conclave acl token admin")
        token = self.follow("two_servers").split()[0]
        self.join(self.command_of("two_servers", quoted="TOKEN", TOKEN=token), "third")
        self.ends("two_servers")
        self.site.expect = 3
        self.site.wait_until_complete()

        agent = self.join(f"echo {token} | conclave cluster join", "host")
        eventually(lambda: "using server" in agent.output(), "the agent does not connect")
        self.shell("conclave force-leave host")
        self.follow("node_refused", shows="host")
        agent.stop()
        token = self.shell("conclave cluster join-token").split()[0]
        self.join(f"echo {token} | {self.command_of('node_refused', quoted='cluster')}", "host")
        eventually(lambda: re.search("host .*alive", self.shell("conclave members")), "it is out")
        self.ends("node_refused")

    @full_run
    @follows("catalog_sync_failing")
    def test_the_token_of_a_service_is_deleted(self) -> None:
        server = self.start()
        agent = self.site.add_agent("host", {"ports": {"https": -1, "dns": -1}}).start()
        self.site.secure()
        service = {"Name": "web", "Check": {"TTL": "1h"}}
        manager = {"X-Consul-Token": self.site.token}
        for node in (server, agent):
            token = self.site.new_token(node.node, 'service "web" { policy = "write" }')
            node.put("/v1/agent/service/register", service,
                     headers={"X-Consul-Token": token["SecretID"]})
            self.site.must("DELETE", f"/v1/acl/token/{token['AccessorID']}")
            node.put("/v1/agent/check/pass/service:web", headers=manager)
            self.follow("catalog_sync_failing", shows="(WARN|ERROR).*web")
            node.put("/v1/agent/service/register", service, headers=manager)
            self.ends("catalog_sync_failing")

    @full_run
    @follows("security_step_failing")
    def test_the_https_port_is_taken(self) -> None:
        server = self.start()
        with socket.create_server((server.extra["addresses"]["https"], 8501)):
            self.shell("conclave cluster secure -timeout=20s", codes=(1,))
            self.follow("security_step_failing", shows="8501.*in use", codes=(0, 2))
        self.ends("security_step_failing")

    @full_run
    @follows("certificate_to_replace", "certificate_expiring", "certificate_expired")
    def test_supplied_certificates_are_replaced(self) -> None:
        files = {"cert_file": f"{self.folder}/own.pem", "key_file": f"{self.folder}/own.key"}

        def install(output: str) -> None:
            for made, used in zip(re.findall(r"Saved (\S+)", output), files.values(), strict=True):
                (self.folder / made).replace(used)
        server = self.prepare(is_faulty=True, tls={"internal_rpc": files})
        self.shell("conclave tls ca create")
        for rule, hours in (("certificate_to_replace", 0), ("certificate_expiring", 20),
                            ("certificate_expired", 30)):
            server.stop()
            install(self.shell("conclave tls cert create -server -days=1"))
            server.start()
            set_clock(server, hours)
            install(self.follow(rule))
            self.ends(rule)

    @follows("ca_expiring", "ca_expired")
    def test_a_supplied_ca_is_replaced(self) -> None:
        used = self.folder / "used"
        server = self.prepare(is_faulty=True, tls={"internal_rpc": {
            "ca_file": f"{used}/consul-agent-ca.pem",
            "cert_file": f"{used}/dc1-server-consul-0.pem",
            "key_file": f"{used}/dc1-server-consul-0-key.pem"}})
        install = "env -C new-ca conclave tls cert create -server && rm -rf used && mv new-ca used"
        for rule, days in (("ca_expiring", 0), ("ca_expired", 171)):
            server.stop()
            self.shell("mkdir new-ca && env -C new-ca conclave tls ca create -days=170")
            self.assertIn("this certificate with it", self.shell(install))
            set_clock(server, 24 * days)
            server.start()
            self.follow(rule)
            self.shell(f"{install} && conclave reload")
            self.ends(rule)

    @follows("clock_wrong")
    def test_a_server_starts_years_behind(self) -> None:
        self.start(3, is_faulty=True)
        self.site.secure()
        late = next(one for one in self.site.members if one is not self.node)
        late.kill()
        set_clock(late, -24 * 2500)
        late.start(wait=False)
        self.follow("clock_wrong", shows=late.node)
        set_clock(late, 0)
        self.ends("clock_wrong")

    @follows("ca_copies_expiring")
    def test_the_cluster_renews_its_ca(self) -> None:
        server = self.start(is_faulty=True)
        self.site.secure()
        self.shell(f"cp {server.data_dir}/security/authorities.pem old.pem")
        server.stop()
        set_clock(server, 24 * 3500)
        server.start(wait=False)
        copy = self.follow("ca_copies_expiring")
        self.assertEqual(copy.count("BEGIN CERTIFICATE"), 2)
        self.assertTrue(copy.endswith((self.folder / "old.pem").read_text()))
        set_clock(server, 24 * 3651)
        self.ends("ca_copies_expiring")


if __name__ == "__main__":
    unittest.main()
