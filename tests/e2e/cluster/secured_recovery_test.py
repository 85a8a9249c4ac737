"""Failure recovery in a secured cluster: restores, copied disks, revoked nodes, CA rotation."""

import os
import pathlib
import re
import shutil
import ssl
import subprocess
import tempfile
import unittest

from cluster import Cluster
from dns_tools import dig
from http_client import request
from server_process import binary, free_address
from waiting import eventually

WEB = {"Name": "web", "Check": {"CheckID": "ttl", "TTL": "1h", "Status": "passing"}}
CONFIG = {"leave_on_terminate": False, "performance": {"node_lease_ttl": "5s"}}


class SecuredRecovery(unittest.TestCase):
    """One server and one agent with the service web."""

    def setUp(self):
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.backup = str(self.scratch / "backup.snap")
        self.build()

    def build(self):
        self.token = ""
        self.cluster = Cluster(1, CONFIG)
        self.addCleanup(self.cluster.close)
        self.server = self.cluster.members[0]
        self.server.extra = {"addresses": {"https": free_address()}}
        self.cluster.start()
        self.agent = self.add_agent()
        self.agent.start(wait=False)
        self.agent.wait_until_listed()
        self.agent.put("/v1/agent/service/register", WEB)
        self.soon(self.addresses, "web is not in DNS")

    def build_again(self):
        self.cluster.close()
        self.cluster.members.clear()
        self.cluster.agents.clear()
        self.build()

    def add_agent(self, data_dir=None):
        config = {"addresses": {"https": free_address()}, "advertise_addr": "127.0.0.1"}
        return self.cluster.add_agent("agent", config, data_dir)

    def soon(self, condition, complaint):
        return eventually(condition, complaint, self.cluster)

    def run_command(self, *words, code=0):
        done = self.server.run(*words, environment={"CONSUL_HTTP_TOKEN": self.token}, timeout=180)
        if code is not None:
            self.assertEqual(done.returncode, code, done.stdout + done.stderr + self.cluster.logs())
        return done.stdout + done.stderr

    def secure(self, *flags):
        printed = self.run_command("cluster", "secure", "-yes", *flags)
        self.token = self.token or re.search(r"CONSUL_HTTP_TOKEN=(\S+)", printed)[1]
        return printed

    def ask(self, node, method, target, body=None, token=None):
        headers = {"X-Consul-Token": self.token if token is None else token}
        return node.request(method, target, body, headers)

    def addresses(self):
        return dig(self.server.ports["dns"], "web.service.consul").addresses()

    def expect_that_dns_follows_the_check(self):
        for word, is_found in (("fail", False), ("pass", True)):
            self.soon(lambda word=word: self.ask(
                self.agent, "PUT", f"/v1/agent/check/{word}/ttl").status == 200, "no agent")
            self.soon(lambda is_found=is_found: bool(self.addresses()) == is_found,
                      f"DNS does not show '{word}'")

    def join_token(self):
        return re.search(r"\S{60,}", self.run_command("cluster", "join-token"))[0]


class Restores(SecuredRecovery):
    def test_operator_and_node_tokens_work_after_a_total_loss(self):
        self.secure()
        former = self.token
        node_secret = re.search(r'"Token": ?"([^"]+)"', pathlib.Path(
            self.agent.data_dir, "security", "node.json").read_text())[1]
        self.run_command("snapshot", "save", self.backup)
        self.build_again()
        self.secure()
        self.assertEqual(self.ask(self.server, "PUT", "/v1/kv/later", b"1").status, 200)
        plan = self.run_command("snapshot", "restore", "-dry-run", self.backup)
        self.assertIn("Nothing was changed", plan)
        self.assertIn("The token of this request remains valid.", plan)
        self.assertEqual(self.ask(self.server, "GET", "/v1/kv/later").status, 200)
        self.assertIn("Management tokens kept from this cluster",
                      self.run_command("snapshot", "restore", self.backup))
        self.assertEqual(self.ask(self.server, "GET", "/v1/kv/later").status, 404)
        for token, status in ((former, 200), (self.token, 200), (node_secret, 403)):
            self.assertEqual(self.ask(self.server, "GET", "/v1/acl/token/self", None, token).status,
                             status)
        self.expect_that_dns_follows_the_check()

    def test_a_new_secured_cluster_takes_the_snapshot_of_a_lost_one(self):
        self.secure()
        self.ask(self.server, "PUT", "/v1/kv/a", b"saved")
        self.run_command("snapshot", "save", self.backup)
        former = self.token
        self.build_again()
        script = """
            conclave operator wait-healthy
            conclave cluster secure -yes -token-sink-file new-token
            export CONSUL_HTTP_TOKEN=$(cat new-token)
            conclave snapshot restore -dry-run backup.snap
            conclave snapshot restore backup.snap
        """
        (self.scratch / "conclave").symlink_to(os.path.abspath(binary()))
        environment = {"PATH": f"{self.scratch}:{os.environ['PATH']}",
                       "CONSUL_HTTP_ADDR": self.agent.address}
        done = subprocess.run(["bash", "-ec", script], cwd=self.scratch, env=environment, text=True,
                              capture_output=True, timeout=180, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.token = former
        self.assertEqual(self.ask(self.agent, "GET", "/v1/kv/a?raw").body, b"saved")
        self.expect_that_dns_follows_the_check()

    def test_restoring_a_snapshot_from_before_securing_keeps_the_cluster_secured(self):
        self.run_command("snapshot", "save", self.backup)
        self.secure()
        self.assertIn("this cluster keeps its tokens",
                      self.run_command("snapshot", "restore", self.backup))
        self.assertEqual(self.ask(self.server, "PUT", "/v1/acl/bootstrap", None, "").status, 403)
        self.run_command("acl", "token", "list")
        self.expect_that_dns_follows_the_check()

    def test_member_reclaims_its_name_and_doctor_lists_nodes_without_an_agent(self):
        self.server.put("/v1/catalog/register", {
            "Node": "lost", "Address": "192.0.2.1",
            "Check": {"CheckID": "serfHealth", "Name": "Serf", "Status": "passing"}})
        self.run_command("snapshot", "save", self.backup)
        self.build_again()
        self.run_command("snapshot", "restore", self.backup)
        self.soon(lambda: self.server.get("/v1/catalog/node/agent").json()["Node"]["ID"]
                  == self.agent.id(), "the catalog has the former id")
        self.expect_that_dns_follows_the_check()
        self.soon(lambda: "The catalog shows lost as alive"
                  in self.run_command("doctor", code=None), "doctor is silent")

    def test_a_pipe_is_restored_and_a_dry_run_parameter_is_refused(self):
        self.server.put("/v1/kv/a", "1")
        snapshot = self.server.get("/v1/snapshot").body
        self.server.put("/v1/kv/a", "2")
        self.assertEqual(self.server.put("/v1/snapshot?dry-run", snapshot).status, 400)
        self.assertEqual(self.server.get("/v1/kv/a?raw").body, b"2")
        done = subprocess.run([binary(), "snapshot", "restore", f"-http-addr={self.agent.address}",
                               "-"], input=snapshot, capture_output=True, timeout=60, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.server.get("/v1/kv/a?raw").body, b"1")


class Identities(SecuredRecovery):
    def copy_of_the_agent(self):
        shutil.copytree(self.agent.data_dir, self.scratch / "copy",
                        ignore=shutil.ignore_patterns("host.sock"))
        copy = self.add_agent(self.scratch / "copy")
        copy.extra.update(advertise_addr="127.0.0.12", leave_on_terminate=True)
        return copy

    def test_copy_of_a_running_agent_changes_nothing(self):
        before = self.server.get("/v1/health/service/web")
        copy = self.copy_of_the_agent().start(wait=False)
        self.assertEqual(copy.wait(), 1)
        self.assertIn("two processes run as node", copy.log())
        after = self.server.get("/v1/health/service/web")
        self.assertEqual((after.index(), after.body), (before.index(), before.body))

    def test_a_copy_with_a_join_token_revokes_nothing(self):
        self.secure()
        copy = self.copy_of_the_agent()
        copy.arguments = ["-join-token", self.join_token()]
        copy.start(wait=False)
        self.assertEqual(copy.wait(), 1)
        self.assertIn("two processes run as node", copy.log())
        self.assertFalse(self.ask(self.server, "GET", "/v1/operator/security").json()["Revoked"])
        self.expect_that_dns_follows_the_check()

    def test_members_start_whatever_join_token_is_configured(self):
        self.secure()
        valid, deleted = (self.ask(self.server, "POST", "/v1/operator/security/pass",
                                   {"ForServers": True}).json() for _ in range(2))
        self.ask(self.server, "DELETE", f"/v1/operator/security/pass/{deleted['ID']}")
        key = pathlib.Path(self.agent.data_dir, "security", "node-key.pem")
        before = key.read_bytes()
        for token, nodes in ((valid["Token"], [self.agent]), (deleted["Token"], [self.agent]),
                             ("no token", [self.agent]),
                             (valid["Token"], [self.agent, self.server])):
            for node in nodes:
                node.kill()
            for node in nodes:
                node.arguments = ["-join-token", token]
                node.start(wait=False)
            self.soon(lambda: self.ask(self.agent, "PUT", "/v1/kv/a", b"1").status == 200,
                      "a member stays down")
        self.assertEqual(key.read_bytes(), before)
        self.assertFalse(self.ask(self.server, "GET", "/v1/operator/security").json()["Revoked"])

    def test_node_with_a_new_disk_waits_for_the_old_node_to_fail(self):
        self.secure()
        join_token = self.join_token()
        self.agent.kill()
        shutil.rmtree(self.agent.data_dir)
        self.agent.arguments = ["-join-token", join_token]
        self.agent.start(wait=False)
        self.soon(lambda: self.ask(self.agent, "GET", "/v1/kv/a").status == 404, "it stays out")

    def test_agent_offline_during_securing_keeps_its_services_up_to_date(self):
        self.agent.stop()
        self.soon(lambda: "failed" in self.run_command("members"), "it does not fail")
        self.secure()
        self.agent.arguments = ["-join-token", self.join_token()]
        self.agent.start(wait=False)
        self.soon(lambda: re.search(r"agent .*alive +closed", self.run_command(
            "cluster", "status", code=None)), "it does not come back")
        self.expect_that_dns_follows_the_check()

    def test_running_agent_that_is_forced_to_leave_gets_no_new_certificate(self):
        self.secure()
        certificate = pathlib.Path(self.agent.data_dir, "security")
        before = {path.name: path.read_bytes() for path in certificate.glob("*.pem")}
        self.assertIn("are revoked", self.run_command("force-leave", "agent"))
        self.soon(lambda: self.agent.get("/v1/catalog/nodes").status != 200, "it is still served")
        self.assertRegex(self.run_command("members"), r"agent .* left", self.cluster.logs())
        self.soon(lambda: re.search(r"(?s)agent is running, but the cluster refuses it.*revoked",
                                    self.run_command("doctor", code=None)), "it is not named")
        self.assertEqual({path.name: path.read_bytes() for path in certificate.glob("*.pem")},
                         before)

    def test_revocation_holds_when_the_command_returns(self):
        self.secure()
        self.assertEqual(self.ask(self.agent, "PUT", "/v1/kv/a", b"before").status, 200)
        self.assertIn("are revoked", self.run_command("force-leave", "agent"))
        self.assertNotEqual(self.ask(self.agent, "PUT", "/v1/kv/a", b"after").status, 200)
        self.assertEqual(self.ask(self.server, "GET", "/v1/kv/a?raw").body, b"before")

    def test_server_that_cannot_store_a_revocation_enforces_it(self):
        self.secure()
        # A directory in the place of the temporary file makes the write fail, as a full disk does.
        pathlib.Path(self.server.data_dir, "security/node.json.tmp").mkdir()
        self.assertIn("are revoked", self.run_command("force-leave", "agent"))
        self.soon(lambda: "cannot store its" in self.run_command("doctor", code=None),
                  "the server has stored the revocation")
        self.soon(lambda: self.agent.get("/v1/catalog/nodes").status != 200, "it is still served")

    def test_unusable_https_certificate_does_not_delay_a_revocation(self):
        self.secure()
        self.server.stop()
        own = shutil.copytree(pathlib.Path(self.server.data_dir, "security"), self.scratch / "own")
        self.server.extra["tls"] = {"https": {"cert_file": str(own / "node.pem"),
                                              "key_file": str(own / "node-key.pem")}}
        self.server.start(wait=False)
        self.soon(lambda: self.agent.get("/v1/catalog/nodes").status == 200, "it is not served")
        (own / "node.pem").unlink()
        self.assertIn("are revoked", self.run_command("force-leave", "agent"))
        self.soon(lambda: self.agent.get("/v1/catalog/nodes").status != 200, "it is still served")

    def test_leader_is_not_reported_as_locked_out(self):
        self.secure()
        self.assertIn("transfer-leader", self.run_command("force-leave", "server-0", code=1))

    def test_certificate_metric_shows_expiry_and_doctor_leaves_renewal_to_the_cluster(self):
        self.secure()
        for _ in range(3):
            self.run_command("reload")

        def expiries():
            shown = self.agent.get("/metrics", headers={"X-Consul-Token": self.token}).text()
            return re.findall(r"(?m)^consul_agent_tls_cert_expiry\S* (\S+)$", shown)

        seconds = eventually(expiries, "the next check of the certificates sets no gauge")
        self.assertLessEqual(max(map(float, seconds)), 72 * 3600)
        result = self.agent.run("doctor", environment={"CONSUL_HTTP_TOKEN": self.token})
        self.assertNotIn("certificate", result.stdout)

    def test_a_join_token_is_enough_for_an_agent_that_was_forced_to_leave(self):
        self.secure()
        self.agent.stop()
        self.run_command("force-leave", "agent")
        self.agent.arguments = ["-join-token", self.join_token()]
        # The leader registers the node itself, but this check needs the node's new token.
        self.agent.extra["checks"] = [{"id": "rejoined", "name": "rejoined", "ttl": "1h"}]
        self.agent.start(wait=False)
        self.soon(lambda: "rejoined" in self.server.get("/v1/health/node/agent").text(),
                  "it cannot write its node")

    def test_server_reports_a_lost_seal_key(self):
        self.assertIn("will be trusted: agent and server-0", self.secure())
        self.server.stop()
        next(pathlib.Path(self.server.data_dir).rglob("seal.key")).unlink()
        self.server.start(wait=False)
        self.soon(lambda: "seal.key cannot decrypt" in self.server.log(), "it is silent")

    def test_state_of_a_later_version_is_not_reported_as_damaged(self):
        self.secure()
        self.agent.stop()
        state = pathlib.Path(self.agent.data_dir, "security", "node.json")
        state.write_text(state.read_text().replace('"closed"', '"sealed"'))
        self.agent.start(wait=False)
        self.soon(lambda: "written by a newer version" in self.agent.log(), "it is not refused")
        self.assertEqual(self.agent.wait(), 1)

    def test_the_cluster_can_be_opened_after_its_server_restarted(self):
        self.secure()
        self.server.stop()
        self.server.start()
        self.run_command("cluster", "open", "-until", "known", "-yes", "-timeout", "50s")

    def test_opening_until_known_lets_programs_without_a_token_register_again(self):
        self.secure()
        self.run_command("cluster", "open", "-until", "known", "-yes")
        for host in (self.agent, self.server):
            self.soon(lambda: host.put("/v1/agent/service/register", {"Name": "new"}).status == 200,
                      f"{host.node} refuses the service")
        self.soon(lambda: len(self.server.get("/v1/catalog/service/new").json()) == 2,
                  "the service does not reach the catalog")

    def test_a_blocked_service_that_fails_leaves_dns_and_doctor_says_why(self):
        self.secure()
        policy = self.ask(self.server, "PUT", "/v1/acl/policy", {
            "Name": "db", "Rules": 'service "db" { policy = "write" }'}).json()
        token = self.ask(self.server, "PUT", "/v1/acl/token",
                         {"Policies": [{"ID": policy["ID"]}]}).json()
        body = {"Name": "db", "Check": {"CheckID": "db", "TTL": "1h", "Status": "passing"}}
        self.ask(self.agent, "PUT", "/v1/agent/service/register", body, token["SecretID"])
        passing = "/v1/health/service/db?passing"
        self.soon(lambda: self.server.get(passing).json(), "db is not registered")
        self.run_command("acl", "token", "delete", "-id", token["AccessorID"])
        self.ask(self.agent, "PUT", "/v1/agent/check/fail/db")
        self.soon(lambda: not self.server.get(passing).json(), "db still passes")
        self.soon(lambda: re.search(r"(?s)! agent cannot update the catalog.*blocks\s+check=db",
                                    self.run_command("doctor", code=None)), "doctor is silent")

    def test_request_ids_are_scoped_to_their_token(self):
        self.secure()
        other = self.ask(self.server, "PUT", "/v1/acl/token",
                         {"Policies": [{"Name": "global-management"}]}).json()["SecretID"]
        for token, value, stored in ((self.token, b"a", b"a"), (self.token, b"again", b"a"),
                                     (other, b"b", b"b")):
            self.agent.put("/v1/kv/k", value,
                           headers={"X-Consul-Token": token, "X-Conclave-Request-Id": "worker/1"})
            self.assertEqual(self.ask(self.server, "GET", "/v1/kv/k?raw").body, stored)

    def test_the_anonymous_token_keeps_its_policy_and_finds_services(self):
        self.secure("-until", "known")
        self.run_command("acl", "policy", "create", "-name", "metrics", "-rules",
                         'agent_prefix "" { policy = "read" }')
        self.run_command("acl", "token", "update", "-id", "anonymous", "-policy-name", "metrics")
        self.secure()
        self.assertTrue(self.addresses())
        self.assertEqual(self.server.get("/metrics").status, 200)


class Rotation(SecuredRecovery):
    def serves_https_under(self, ca):
        context = ssl.create_default_context(cadata=ca)
        context.check_hostname = False
        try:
            address = self.agent.extra["addresses"]["https"]
            return request(f"{address}:8501", "GET", "/v1/status/leader", tls=context).status == 200
        except OSError:
            return False

    def test_ca_seal_and_node_tokens_are_replaced(self):
        self.secure()
        files = (pathlib.Path(self.agent.data_dir, "security", "authorities.pem"),
                 pathlib.Path(self.agent.data_dir, "security", "node.json"),
                 next(pathlib.Path(self.server.data_dir).rglob("seal.key")))
        old_ca, old_state, old_seal = (path.read_text() for path in files)
        self.run_command("cluster", "rotate-ca", "-pause")
        for command in (["cluster", "status"], ["doctor"]):
            self.assertIn("old CA is still trusted", self.run_command(*command, code=None))
        both = files[0].read_text()
        self.assertEqual(both.count("BEGIN CERTIFICATE"), 2)
        self.assertTrue(self.serves_https_under(old_ca))
        self.run_command("cluster", "rotate-ca")
        self.assertEqual(files[0].read_text(), both.replace(old_ca, ""))
        self.assertEqual((self.serves_https_under(both), self.serves_https_under(old_ca)),
                         (True, False))
        self.assertNotIn(files[2].read_text().splitlines()[0], old_seal)
        old_secret = re.search(r'"Token": ?"([^"]+)"', old_state)[1]
        old = self.ask(self.server, "GET", "/v1/acl/token/self", None, old_secret)
        self.assertEqual(old.status, 403)
        self.agent.stop()
        self.agent.start(wait=False)
        self.expect_that_dns_follows_the_check()


if __name__ == "__main__":
    unittest.main()
