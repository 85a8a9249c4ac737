"""Servers that start from the converted files of etcd and ZooKeeper.

Oracle: docs/migrate/etcd.md and docs/migrate/zookeeper.md.
"""

import os
import ssl
import subprocess
import unittest

from closed_server import MANAGER, UNKNOWN_SECRET
from http_client import request
from server_process import ServerProcess, binary, free_port
from surroundings import PlatformTest
from waiting import eventually
from zookeeper_client import ClosedZooKeeperServer, ZooKeeper, ZooKeeperError, connect, four_letters

JAAS = """Server {
  org.apache.zookeeper.server.auth.DigestLoginModule required
  user_kafka="s3cret 1" user_solr="s3cret 2";
};"""


def conclave(*words):
    return subprocess.run([binary(), *words], capture_output=True, text=True, check=False)


class Convert(PlatformTest):
    def convert(self, source, *words):
        """Writes the output to the directory `conf`, and returns the report."""
        done = conclave("convert", source, *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotIn("s3cret", done.stdout + done.stderr)
        self.file(f"conf/{source}.hcl", done.stdout)
        return done.stderr

    def tls(self, with_certificate):
        context = ssl.create_default_context(cafile=self.scratch / "consul-agent-ca.pem")
        if with_certificate:
            context.load_cert_chain(self.scratch / "dc1-cli-consul-0.pem",
                                    self.scratch / "dc1-cli-consul-0-key.pem")
        return context

    def etcd_status(self, address, with_certificate):
        tls = self.tls(with_certificate)
        try:
            return request(address, "GET", "/version", tls=tls, server_name="localhost").status
        except OSError:
            return None

    def test_one_server_has_both_ports_and_they_are_as_closed_as_their_sources(self):
        self.certificates("server", "cli")
        authority = self.scratch / "consul-agent-ca.pem"
        certificate = self.scratch / "dc1-server-consul-0.pem"
        key = self.scratch / "dc1-server-consul-0-key.pem"
        etcd, plain, secure = free_port(), free_port(), free_port()
        self.convert("etcd", self.file("etcd.conf.yml", f"""
listen-client-urls: https://127.0.0.1:{etcd},unixs://{self.scratch}/etcd.sock
client-transport-security: {{cert-file: {certificate}, key-file: {key},
                             trusted-ca-file: {authority}}}"""))
        store = self.scratch / "keys.p12"
        subprocess.run(["openssl", "pkcs12", "-export", "-in", certificate, "-inkey", key,
                        "-out", store, "-passout", "pass:s3cret"], check=True)
        files = (self.file("zoo.cfg", f"clientPort={plain}\nsecureClientPort={secure}\n"
                           f"ssl.keyStore.location={store}\nssl.keyStore.password=s3cret\n"),
                 "-jaas", self.file("jaas.conf", JAAS))
        flags = ("--", f"-Dzookeeper.ssl.trustStore.location={authority}")
        report = self.convert("zookeeper", *files, *flags)
        [command] = [line.split() for line in report.splitlines() if "openssl pkcs12" in line]
        subprocess.run([*command, "-passin", "pass:s3cret"], check=True)

        os.environ.update(ETCD_LISTEN_CLIENT_URLS="http://0.0.0.0:1", ETCD_SERVICE_HOST="a")
        server = self.enterContext(
            ServerProcess(arguments=["-config-dir", str(self.scratch / "conf")]))
        self.assertIn("etcd's variables (ETCD_LISTEN_CLIENT_URLS)", server.log())
        for address in (f"127.0.0.1:{etcd}", f"{self.scratch}/etcd.sock"):
            self.assertEqual(self.etcd_status(address, True), 200)
            self.assertIsNone(self.etcd_status(address, False))

        eventually(lambda: four_letters(f"127.0.0.1:{plain}", "isro") == "rw")
        done = server.run("convert", "zookeeper", *files, "-set-users", *flags)
        self.assertEqual(done.stdout + done.stderr,
                         "Set the identity sasl:kafka.\nSet the identity sasl:solr.\n")
        with connect(f"127.0.0.1:{secure}", tls=self.tls(True)) as client:
            client.sasl("solr", "s3cret 2")
            self.assertIn("sasl:solr", client.who_am_i())
        with self.assertRaises((OSError, ZooKeeperError)):
            ZooKeeper(f"127.0.0.1:{secure}", tls=self.tls(False))

    def test_users_keep_their_tokens_when_they_are_set_again(self):
        server = self.enterContext(ClosedZooKeeperServer())
        accessor = server.get("/v1/acl/token/self", token=MANAGER).json()["AccessorID"]
        server.put("/v1/zookeeper/identity?name=sasl:kafka",
                   {"Password": "old", "AccessorID": accessor}, token=MANAGER)
        words = ("convert", "zookeeper", self.file("zoo.cfg", "clientPort=2181"), "-set-users",
                 "-jaas", self.file("jaas.conf", JAAS))
        self.assertEqual(server.run(*words, "-token", UNKNOWN_SECRET).returncode, 1)
        self.assertEqual(server.run(*words, "-token", MANAGER).returncode, 0)
        identities = server.get("/v1/zookeeper/identities", token=MANAGER).json()
        self.assertEqual([one["AccessorID"] for one in identities], [accessor, ""])

    def test_the_exit_code_tells_a_more_open_result_from_an_error(self):
        done = conclave("convert", "etcd", "--", "--client-crl-file", "revoked.pem")
        self.assertEqual(done.returncode, 2)
        self.assertIn("MORE OPEN", done.stdout)
        self.assertIn("--client-crl-file\n      revoked certificates", done.stderr)
        done = conclave("convert", "zookeeper", self.file("zoo.cfg", "\nclientPort=x"))
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn("zoo.cfg:2: clientPort", done.stderr)

    def test_validate_and_agent_name_the_converter(self):
        path = self.file("zoo.cfg", "dataDir=/var/lib/zookeeper\n")
        for words in (("validate", path), ("agent", "-config-file", path)):
            done = conclave(*words)
            self.assertEqual(done.returncode, 1)
            self.assertIn(f"`conclave convert zookeeper {path}`", done.stderr)


if __name__ == "__main__":
    unittest.main()
