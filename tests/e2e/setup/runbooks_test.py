"""Runs the commands of docs/operate as they are printed, on clusters that `cluster init` has made.
After each runbook, a second application must still have its data and locks."""

import base64
import json
import re
import shutil
import subprocess
import time
import unittest
from datetime import UTC, datetime
from pathlib import Path

from application import ETCD_KEY, PORTS
from bare_host import BareHost
from hosts import enter_own_network
from printed import DOCS
from runbook_case import RUNBOOKS, RunbookCase, slow
from waiting import eventually

# These sections need another platform, or a cluster that `cluster init` has not made.
ELSEWHERE = {
    "containers#Containers": "scripts/test-package",
    "kubernetes#Use it": "tests/packaging/kubernetes.sh",
    "joining#Start nodes by hand": "tests/support/cluster.py",
    "joining#Google Cloud": "tests/e2e/platform/cloud_join_test.py",
    "joining#Azure": "tests/e2e/platform/cloud_join_test.py",
    "monitoring#Log in with an identity provider": "tests/e2e/web/secured_test.py",
    "security#Enable access control": "tests/e2e/cluster/switch_on_test.py",
}
MOMENT = "2026-12-27T03:14:00Z"


class Coverage(unittest.TestCase):
    def test_every_section_with_commands_is_followed_by_a_test(self) -> None:
        tests = "".join(file.read_text() for file in Path(__file__).parent.glob("*_test.py"))
        followed = set(re.findall(r'self\.(?:follow|take)\(\s*"([^"]+)"', tests))
        self.assertEqual(followed, set(RUNBOOKS) ^ set(ELSEWHERE))
        for path in ELSEWHERE.values():
            self.assertTrue((DOCS.parent / path).exists(), path)


class Copies(RunbookCase):
    def test_a_copy_of_the_default_backups_passes_the_drill(self) -> None:
        self.found()
        self.server.cli("backup", "now")
        copy = self.server.root / "mnt/copy"
        self.server.stop()
        shutil.copytree(self.server.dir / "backups", copy / "conclave")
        shutil.copy(self.server.data / "seal.key", copy)
        self.server.start()
        self.assertNotIn("outdated", self.follow("backups#Destinations"))

    def test_a_clone_becomes_a_new_agent_beside_its_original(self) -> None:
        self.found()
        original, clone = self.add(), BareHost(self)
        subprocess.run(["cp", "-a", original.dir, clone.dir], check=True)
        node = clone.launch("agent", f"-config-dir={clone.dir}/config", f"-data-dir={clone.data}")
        self.assertEqual(node.exit_code(), 1)
        self.assertIn("two processes run as", node.output())
        self.values["TOKEN"] = self.server.join_token()
        clone.configure(f"data_dir = {json.dumps(str(clone.data))}")
        self.assertIn("This host has a copy of its disk",
                      clone.cli(*clone.words("join"), token=self.values["TOKEN"], code=1))
        self.follow("servers#Clone a host", on=clone)
        for host in (original, clone):
            self.assertRegex(self.server.cli("members"), rf"{host.host} +{host.ip}:8301 +alive")


class Data(RunbookCase):
    def setUp(self) -> None:
        super().setUp()
        self.found()
        self.server.cli("kv", "put", "shop/a", "saved")
        self.shell.variables["DESTINATION"] = str(self.folder / "bucket")
        self.values["s3://acme-backups/conclave"] = '"$DESTINATION"'
        self.follow("backups#Backups")

    def test_a_part_and_then_everything_is_restored(self) -> None:
        self.other.put_etcd("/registry/namespaces/shop", "1")
        self.server.cli("backup", "now")
        self.values[MOMENT], then = datetime.now(UTC).isoformat(), self.other.version
        self.server.cli("kv", "delete", "shop/a")
        self.other.put_etcd("/registry/secrets/shop/later", "1")
        self.other.write()
        self.server.cli("backup", "now")
        report = self.follow("backups#Restore a part")
        self.assertIn("/registry/secrets/shop/later", report)
        self.assertNotIn(ETCD_KEY, report)
        self.await_value("shop/a", "saved")

        self.follow("backups#Snapshot files")
        self.follow("backups#Restore", 1)
        self.other.expect_restore(then)
        self.follow("backups#Restore")

    def test_data_survives_a_drill_a_total_loss_and_a_lost_majority(self) -> None:
        successor, second = self.new_host(), self.new_host()
        self.follow("backups#Encryption")
        self.server.cli("backup", "now")
        self.follow("backups#Watch them")
        self.follow("recovery#The disaster drill")
        self.other.write()
        self.server.cli("backup", "now")

        self.server.stop()
        self.other.host = self.server = successor
        self.other.expect_restore(self.other.version)
        printed = self.follow("recovery#After a total loss")
        self.type(re.findall(r"echo \S+ \| conclave cluster join -server", printed)[0], second)
        self.other.write()
        eventually(lambda: second.run("operator", "raft", "list-peers")[1].count(" true") == 2)
        self.server.cli("kv", "put", "shop/b", "later")
        eventually(lambda: second.run("kv", "get", "-stale", "shop/b")[0] == 0)

        successor.stop()
        self.other.host = self.server = second
        self.other.expect_restore(self.other.version)
        self.follow("recovery#Recover from a lost majority", answer="rebuild")
        self.await_value("shop/a", "saved")
        self.await_value("shop/b", "later")


class Routine(RunbookCase):
    def test_tokens_limits_and_checks_work(self) -> None:
        self.found()
        self.assertIn("leader", self.follow("servers#Servers and agents"))
        self.follow("recovery#Replica verification")
        self.follow("security#A token for an application")
        self.type("conclave kv put -token-file /etc/shop.token shop/a 1")
        reader = re.findall(r"SecretID:\s+(\S+)", self.follow("security#Access control"))[0]
        self.assertEqual(self.type(f"conclave kv get -token {reader} shop/a"), "1\n")
        self.shell.variables["CLIENT"] = "00000000-0000-0000-0000-000000000003"
        self.follow("quotas#Find and limit a client")

        self.server.cli("kv", "put", "app/password", "hunter2")
        self.assertIn("hunter2", self.server.cli("kv", "history", "app/password"))
        self.follow("security#Remove a secret that was stored by mistake")
        self.assertNotIn("hunter2", self.server.run("kv", "history", "app/password")[1])

    @slow
    def test_a_dead_service_is_found(self) -> None:
        self.found()
        self.follow("monitoring#Monitoring")
        eventually(lambda: "drill" in self.server.run("doctor")[1])
        self.assertIn("drill", self.follow("monitoring#Troubleshooting"))
        # This line asks Prometheus. tests/packaging/alerts runs one.
        self.assertIn(":9090", self.take("monitoring#Alerts")[0])
        self.follow("monitoring#Alerts")
        eventually(lambda: "drill" not in self.server.cli("catalog", "services"))

    @slow
    def test_servers_are_restarted_moved_and_replaced(self) -> None:
        self.found()
        old, moved, new = self.add("-server"), self.add("-server"), self.new_host()
        self.await_voters(self.server, old, moved)
        self.follow("servers#Restart a server")
        self.follow("upgrade#Upgrade a cluster", on=old)

        moved.renumber()
        self.follow("servers#Change a server's address", on=moved)

        self.values.update(TOKEN=bare_line(self.follow("servers#Replace a server", 1)),
                           NODE=old.host)
        self.follow("servers#Replace a server", on=new)
        self.await_voters(self.server, old, moved, new)
        self.follow("servers#Remove a server", 1, on=old)
        self.follow("servers#Remove a server")
        self.await_voters(self.server, moved, new)

    def await_voters(self, *hosts: BareHost) -> None:
        eventually(lambda: {host.ip for host in hosts} == set(re.findall(
            r"(\S+):8300 .* true", self.server.run("operator", "raft", "list-peers")[1])))


@slow
class Security(RunbookCase):
    def test_an_opened_cluster_is_secured(self) -> None:
        self.found()
        self.values["TOKEN"] = self.shell.variables["CONSUL_HTTP_TOKEN"] = self.admin_token()
        self.type("conclave cluster open -yes")
        self.server.cli("kv", "put", "-token=", "open")
        self.follow("security#Secure a running cluster", answer="yes\nyes")
        self.server.cli("kv", "put", "-token=", "open", code=1)

    def test_a_job_logs_in(self) -> None:
        def encoded(data: bytes) -> str:
            return base64.urlsafe_b64encode(data).decode().rstrip("=")
        self.found()
        self.type("openssl genrsa -out ci.key")
        (self.folder / "ci.json").write_text(json.dumps({
            "JWTValidationPubKeys": [self.type("openssl pkey -in ci.key -pubout")],
            "ClaimMappings": {"sub": "job"}}))
        now = int(time.time())
        text = ".".join(encoded(json.dumps(part).encode()) for part in (
            {"alg": "RS256"}, {"sub": "build", "iat": now, "exp": now + 3600}))
        self.type(f"printf {text} | openssl dgst -sha256 -sign ci.key -out signature")
        signature = encoded((self.folder / "signature").read_bytes())
        (self.folder / "job.jwt").write_text(f"{text}.{signature}")
        self.follow("security#Logins")
        self.type("conclave services register -token-file token -name build")

    def test_certificates_and_an_encryption_key_are_made(self) -> None:
        key = base64.b64encode(bytes(range(32))).decode()
        self.found(f'{PORTS}\nencrypt = "{key}"')
        self.follow("security#TLS")
        self.type("openssl verify -CAfile consul-agent-ca.pem dc1-server-consul-0.pem")
        self.follow("security#Rotate the encryption key")
        self.assertNotIn(key, self.server.cli("keyring", "-list"))

    def test_a_link_and_its_mirror_outlast_a_new_ca(self) -> None:
        self.found()
        far, stolen = self.new_host(), self.add()
        far.start(far.set_up("init", "-datacenter=dc2"))
        self.values["TOKEN"] = bare_line(self.follow("datacenters#With a link token", 1))
        self.follow("datacenters#With a link token", on=far)
        self.values["TOKEN"] = re.findall(r"SecretID:\s+(\S+)",
                                          self.follow("datacenters#Access control"))[0]
        self.follow("datacenters#Mirrors", on=far)

        shutil.copy(self.server.data / "security/authorities.pem", self.folder / "old.pem")
        self.values["NODE"] = stolen.host
        self.follow("security#Replace the CA", 3)
        self.type("! cmp old.pem /var/lib/conclave/security/authorities.pem")
        token = bare_line(self.server.cli("cluster", "link-token"))
        self.values.update({"cluster link": f"cluster link {token}",
                            "backup schedule": "backup schedule -retain 5"})
        self.follow("security#Replace the CA", 1, on=far)
        self.follow("security#Replace the CA")
        self.server.cli("kv", "put", "config/a", "mirrored")
        self.await_value("config/a", "mirrored", far)


def bare_line(output: str) -> str:
    """Returns the token that a command has printed on a line of its own."""
    return re.findall(r"(?m)^\S+$", output)[0]


class NamespacePattern(unittest.TestCase):
    def test_it_matches_the_namespace_but_no_other_object_of_that_name(self) -> None:
        pattern, = re.findall(r"-match '(.*)'", (DOCS / "operate/backups.md").read_text())
        for key in ("namespaces/shop", "secrets/shop/a", "services/specs/shop/a",
                    "example.com/carts/shop/a"):
            self.assertRegex(f"/registry/{key}", pattern)
        for key in ("namespaces/shopping", "secrets/prod/shop", "services/specs/prod/shop",
                    "clusterroles/shop", "example.com/carts/shop", "example.com/shop/a"):
            self.assertNotRegex(f"/registry/{key}", pattern)


if __name__ == "__main__":
    enter_own_network()
    unittest.main()
