"""TLS with certificates from `conclave tls`: HTTPS, the node-to-node port and the CLI."""

import json
import os
import pathlib
import shutil
import socket
import ssl
import subprocess
import tempfile
import time
import unittest

from cluster import Cluster
from http_client import Connection
from server_process import ServerProcess, binary, free_port
from waiting import eventually


class CertFiles:
    """A directory of certificates created by `conclave tls`."""

    def __init__(self, test):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="conclave-tls-"))
        test.addCleanup(shutil.rmtree, self.directory, ignore_errors=True)
        self.run("ca", "create")

    def run(self, *words):
        done = subprocess.run([binary(), "tls", *words], cwd=self.directory, capture_output=True,
                              text=True, timeout=60, check=False)
        if done.returncode != 0:
            raise AssertionError(done.stderr)

    def path(self, name):
        return str(self.directory / name)

    @property
    def ca(self):
        return self.path("consul-agent-ca.pem")

    def make(self, kind, number=0):
        """Creates a certificate and returns the node settings that use it."""
        self.run("cert", "create", f"-{kind}")
        stem = f"dc1-{kind}-consul-{number}"
        return {"ca_file": self.ca, "cert_file": self.path(f"{stem}.pem"),
                "key_file": self.path(f"{stem}-key.pem")}

    def client(self, identity=None):
        context = ssl.create_default_context(cafile=self.ca)
        if identity:
            context.load_cert_chain(identity["cert_file"], identity["key_file"])
        return context


class Https(unittest.TestCase):
    def setUp(self):
        self.certs = CertFiles(self)
        self.files = self.certs.make("server")
        self.port = free_port()

    def start(self, **https):
        server = ServerProcess({"ports": {"https": self.port},
                                "tls": {"https": {**self.files, **https}}})
        self.addCleanup(server.close)
        return server.start()

    def connect(self, identity=None):
        return self.enterContext(
            Connection(f"127.0.0.1:{self.port}", tls=self.certs.client(identity)))

    def test_one_connection_carries_writes_reads_and_a_watch(self):
        server = self.start()
        connection = self.connect()
        large = os.urandom(300_000)
        written = connection.request("PUT", "/v1/kv/a", large)
        self.assertEqual((written.status, written.body), (200, b"true"))
        read = connection.request("GET", "/v1/kv/a?raw")
        self.assertEqual((read.status, read.body), (200, large))
        connection.send("GET", f"/v1/kv/a?raw&index={read.index()}&wait=60s")
        eventually(lambda: server.parked_queries() == 1)
        server.put("/v1/kv/a", "new")
        self.assertEqual(connection.receive().body, b"new")

    def test_client_disconnect_is_detected(self):
        server = self.start()
        connection = self.connect()
        index = connection.request("GET", "/v1/kv/a").index()
        connection.send("GET", f"/v1/kv/a?index={index}&wait=10m")
        eventually(lambda: server.parked_queries() == 1)
        connection.close()
        eventually(lambda: server.parked_queries() == 0)

    def test_certificates_are_replaced_without_closing_connections(self):
        self.start()
        connection = self.connect()
        self.assertEqual(connection.request("PUT", "/v1/kv/a", "1").status, 200)
        old_socket = connection.connect()
        before = old_socket.getpeercert()["serialNumber"]
        later = self.certs.make("server", 1)
        for name in ("cert_file", "key_file"):
            os.replace(later[name], self.files[name])

        def replaced():
            with self.connect() as fresh:
                return fresh.connect().getpeercert()["serialNumber"] != before
        eventually(replaced, must_answer=True)
        read = connection.request("GET", "/v1/kv/a?raw")
        self.assertEqual((read.status, read.body), (200, b"1"))
        self.assertIs(connection.connect(), old_socket)

    def test_verify_incoming_requires_a_certificate(self):
        self.start(verify_incoming=True)
        with self.assertRaises(OSError):
            self.connect().request("GET", "/v1/status/leader")
        cli = self.certs.make("cli")
        self.assertEqual(self.connect(cli).request("GET", "/v1/status/leader").status, 200)
        environment = {
            "CONSUL_HTTP_ADDR": f"127.0.0.1:{self.port}", "CONSUL_HTTP_SSL": "true",
            "CONSUL_CACERT": self.certs.ca, "CONSUL_CLIENT_CERT": cli["cert_file"],
            "CONSUL_CLIENT_KEY": cli["key_file"]}
        self.assertEqual(self.run_members(environment).returncode, 0)
        del environment["CONSUL_CLIENT_KEY"], environment["CONSUL_CLIENT_CERT"]
        self.assertIn("certificate required", self.run_members(environment).stderr)
        flags = [f"-http-addr=https://127.0.0.1:{self.port}", f"-ca-file={self.certs.ca}",
                 f"-client-cert={cli['cert_file']}", f"-client-key={cli['key_file']}",
                 "-tls-server-name=server.dc1.consul"]
        self.assertEqual(self.run_members({}, *flags).returncode, 0)

    @staticmethod
    def run_members(environment, *flags):
        return subprocess.run([binary(), "members", *flags], capture_output=True, text=True,
                              timeout=60, env={**os.environ, **environment}, check=False)


class Nodes(unittest.TestCase):
    def test_servers_and_agents_with_certificates_form_a_cluster(self):
        certs = CertFiles(self)
        strict = {"verify_incoming": True, "verify_outgoing": True, "verify_server_hostname": True}
        server = {**certs.make("server"), **strict}
        client = {**certs.make("client"), **strict}
        key = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="
        with Cluster(3, config={"tls": {"internal_rpc": server}, "encrypt": key}) as cluster:
            agent = cluster.add_agent("agent", config={"tls": {"internal_rpc": client}})
            agent.start(wait=False)
            agent.wait_until_listed()
            self.assertEqual(agent.put("/v1/kv/a", "b").text(), "true")
            # A host with an agent certificate cannot become a server.
            names = [member.node for member in cluster.members]
            liar = cluster.add("liar", config={"tls": {"internal_rpc": client}})
            liar.start(wait=False)
            eventually(lambda: "certificate" in liar.log(), "nobody minds its certificate", cluster)
            liar.kill()
            self.assertEqual(cluster.voters(cluster.members[0]), names)
            # Plaintext connections are refused.
            plain = cluster.add_agent("plain", config={"tls": {}, "encrypt": ""})
            plain.start(wait=False)
            eventually(lambda: "encrypt" in plain.log(), "a plain connection is taken", cluster)
            plain.kill()
            cluster.members.remove(liar)

    def test_agents_get_their_certificates_from_the_servers(self):
        certs = CertFiles(self)
        strict = {"verify_incoming": True, "verify_outgoing": True, "verify_server_hostname": True}
        with Cluster(3, config={
                "encrypt": "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=",
                "tls": {"internal_rpc": {**certs.make("server"), **strict}},
                "auto_encrypt": {"allow_tls": True}}) as cluster:
            # The agent has only the CA certificate.
            agent = cluster.add_agent("agent", config={
                "tls": {"internal_rpc": {"ca_file": certs.ca, **strict}},
                "auto_encrypt": {"tls": True, "dns_san": ["web.example.com", "server.dc1.consul"],
                                 "ip_san": ["192.0.2.7"]}})
            agent.ports["https"] = free_port()
            agent.start(wait=False)
            agent.wait_until_listed()
            self.assertEqual(agent.put("/v1/kv/a", "b").text(), "true")
            certificate = self.certificate_of(agent)
            names = {name for _, name in certificate["subjectAltName"]}
            self.assertLessEqual({"agent.node.dc1.consul", "web.example.com", "192.0.2.7"}, names)
            self.assertNotIn("server.dc1.consul", names)
            self.assertIn('"server.dc1.consul" is left out of the certificate', agent.log())
            with open(f"{agent.data_dir}/security/authorities.pem") as trusted:
                self.assertIn(agent.get("/v1/connect/ca/roots").json()["Roots"][0]["RootCert"],
                              trusted.read())
            # The certificate is renewed while the agent runs, and after a long downtime.
            cluster.leader().put("/v1/operator/security", {"CertificateTTL": "5s"})
            for _ in range(2):
                before = certificate
                eventually(lambda: self.certificate_of(agent) != before)
                certificate = self.certificate_of(agent)
            agent.stop()
            time.sleep(6)
            agent.start(wait=False)
            eventually(lambda: agent.put("/v1/kv/a", "c").text() == "true", "it does not come back",
                       cluster)

    def test_agents_with_external_certificates_interoperate_with_cluster_certificates(self):
        certs = CertFiles(self)
        strict = {"verify_outgoing": True, "verify_server_hostname": True}
        with Cluster(1, config={"tls": {"internal_rpc": {**certs.make("server"), **strict}}}) \
                as cluster:
            server = cluster.members[0]
            agent = cluster.add_agent(
                "agent", config={"tls": {"internal_rpc": {**certs.make("client"), **strict}}})
            agent.start(wait=False)
            agent.wait_until_listed()
            eventually(lambda: server.put("/v1/operator/security",
                                          {"Step": "certified"}).status == 200,
                       "the cluster does not begin to be closed", cluster)
            authorities = pathlib.Path(agent.data_dir, "security", "authorities.pem")
            eventually(authorities.exists, "the agent does not hear of it", cluster)
            # From here on the server uses a certificate issued by the cluster.
            server.stop()
            cluster.config = {}
            server.start()
            eventually(lambda: agent.put("/v1/kv/a", "b").text() == "true",
                       "the agent does not trust the cluster", cluster)

    @staticmethod
    def certificate_of(agent):
        """Returns the HTTPS certificate, verified against the cluster CA."""
        context = ssl.create_default_context(cafile=f"{agent.data_dir}/security/authorities.pem")
        with socket.create_connection(("127.0.0.1", agent.ports["https"]), timeout=60) as plain:
            with context.wrap_socket(plain, server_hostname="localhost") as connection:
                return connection.getpeercert()

    def test_running_cluster_enables_tls_one_server_at_a_time(self):
        certs = CertFiles(self)
        files = certs.make("server")
        with Cluster(3) as cluster:
            cluster.write("a", "0")
            for demands in ({}, {"verify_outgoing": True},
                            {"verify_outgoing": True, "verify_incoming": True}):
                for member in cluster.members:
                    member.stop()
                    member.extra = {"tls": {"internal_rpc": {**files, **demands}}}
                    member.start()
                    cluster.wait_until_complete()
                    cluster.write("a", json.dumps(demands))
            # A plaintext request gets an explanatory error and no data.
            member = cluster.members[0]
            with socket.create_connection(("127.0.0.1", member.ports["server"])) as untrusted:
                untrusted.sendall(b"GET / HTTP/1.1\r\n\r\n")
                self.assertIn(b"verify_incoming", untrusted.recv(4096))


if __name__ == "__main__":
    unittest.main()
