"""Kerberos logins, with MIT's KDC on loopback. Oracles: RFC 4752, and "Kerberos" in
docs/reference/zookeeper.md."""

import hashlib
import os
import pathlib
import socket
import subprocess
import tempfile
import unittest

import gssapi
import zookeeper_wire as wire
from closed_server import MANAGER
from server_process import free_port
from waiting import eventually
from zookeeper_client import ClosedZooKeeperServer, ZooKeeper, ZooKeeperServer, code_of

SERVICE, KAFKA, FOREIGNER = "zookeeper/zk@OWN.TEST", "kafka/host@OWN.TEST", "kafka@FAR.TEST"
REALMS = {"OWN.TEST": (SERVICE, KAFKA, "HTTP/zk@OWN.TEST"), "FAR.TEST": (FOREIGNER,)}


def md5(text):
    return hashlib.md5(text.encode()).hexdigest()


def send(client, token):
    return client.call(wire.Request("sasl", 102, [wire.buffer(token)],
                                    lambda reader: {"token": reader.buffer()}))["token"]


class Kerberos(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        """One KDC serves two realms. OWN.TEST trusts FAR.TEST."""
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        port, cls.keytab, config = free_port(), str(folder / "keytab"), folder / "krb5.conf"
        address = f"127.0.0.1:{port}"
        config.write_text(
            "[libdefaults]\ndefault_realm = OWN.TEST\ndns_lookup_kdc = false\nrdns = false\n"
            "dns_canonicalize_hostname = false\nudp_preference_limit = 1\n"
            f"[kdcdefaults]\nkdc_listen = {address}\nkdc_tcp_listen = {address}\n"
            f"[logging]\ndefault = FILE:{folder}/log\n[realms]\n" + "".join(
                f"{realm} = {{\nkdc = {address}\ndatabase_name = {folder}/{realm}\n"
                f"key_stash_file = {folder}/{realm}.stash\n}}\n" for realm in REALMS))
        os.environ.update(KRB5_CONFIG=str(config), KRB5_KDC_PROFILE=str(config),
                          PATH=os.environ["PATH"] + ":/usr/sbin")
        for realm, principals in REALMS.items():
            subprocess.run(["kdb5_util", "-r", realm, "create", "-s", "-P", "test-only"],
                           capture_output=True, check=True)
            commands = "addprinc -pw test-only krbtgt/OWN.TEST@FAR.TEST\n" + "".join(
                f"addprinc -randkey {one}\nktadd -k {cls.keytab} {one}\n" for one in principals)
            subprocess.run(["kadmin.local", "-r", realm, "-p", "admin"], input=commands, text=True,
                           capture_output=True, check=True)
        kdc = cls.enterClassContext(subprocess.Popen(
            ["krb5kdc", "-n", *(word for realm in REALMS for word in ("-r", realm))]))
        cls.addClassCleanup(kdc.kill)
        eventually(lambda: socket.create_connection(("127.0.0.1", port)).close() is None,
                   "the KDC does not listen")

    def serve(self, kind=ZooKeeperServer, **settings):
        self.server = kind({"zookeeper": {"kerberos": {"keytab": self.keytab, **settings}}})
        self.addCleanup(self.server.close)
        return self.server.start()

    def client(self):
        client = ZooKeeper(self.server.zookeeper_address)
        self.addCleanup(client.drop)
        return client

    def context(self, principal=KAFKA, service=SERVICE, is_mutual=False):
        kind = gssapi.NameType.kerberos_principal
        keys = gssapi.Credentials(name=gssapi.Name(principal, kind), usage="initiate", store={
            "client_keytab": self.keytab, "ccache": f"MEMORY:{principal}"})
        flags = gssapi.RequirementFlag
        return gssapi.SecurityContext(
            name=gssapi.Name(service, kind), creds=keys, usage="initiate",
            flags=[flags.integrity] + [flags.mutual_authentication] * is_mutual)

    def log_in(self, choice=b"\1\0\0\0", **options):
        client, context = self.client(), self.context(**options)
        token = send(client, context.step())
        if not context.complete:
            token = send(client, context.step(token) or b"")
        self.assertEqual(context.unwrap(token).message, b"\1\0\0\0")
        self.assertIsNone(send(client, context.wrap(choice, False).message))
        return client

    def test_a_principal_is_an_identity_for_acls_and_bad_logins_fail(self):
        self.serve(principal=SERVICE)
        client = self.log_in(b"\1\0\0\0" + KAFKA.encode())
        client.create("/mine", b"data", acl=[(wire.ALL, "auth", "")])
        self.assertEqual(client.get_acl("/mine")[0], [(wire.ALL, "sasl", KAFKA)])
        self.assertEqual(self.log_in(is_mutual=True).get("/mine")[0], b"data")
        self.assertEqual(code_of(self.log_in(principal=FOREIGNER).get, "/mine"), "NoAuth")

        unfinished, ticket = self.client(), self.context().step()
        send(unfinished, ticket)
        self.assertEqual(code_of(unfinished.get, "/mine"), "NoAuth")
        self.assertEqual(code_of(send, unfinished, b"\1\0\0\0"), "AuthFailed")
        fresh = self.context().step()
        for bad in (ticket, fresh[:-1], fresh[:-9] + bytes(9), b"\x60", b"\x60" * 100_000):
            self.assertEqual(code_of(send, self.client(), bad), "AuthFailed")
        eventually(lambda: "replay" in self.server.log(), "the replay is not logged", self.server)
        for options in ({"service": "HTTP/zk@OWN.TEST"}, {"choice": b"\4\0\1\0"},
                        {"choice": b"\1"}, {"choice": b"\1\0\0\0super@OWN.TEST"}):
            self.assertEqual(code_of(self.log_in, **options), "AuthFailed", options)

    def test_a_short_name_gets_a_token_but_no_password_and_no_foreign_realm(self):
        server = self.serve(ClosedZooKeeperServer, remove_host=True, remove_realm=True)
        client = self.log_in()
        self.assertIn("sasl:kafka", client.who_am_i())
        self.assertEqual(code_of(client.create, "/app"), "NoAuth")
        token = server.token('znode "/app" { policy = "write" }')
        accessor = server.get("/v1/acl/token/self", token=token).json()["AccessorID"]
        ran = server.run("zookeeper", "identity", "set", "-accessor-id", accessor, "sasl:kafka",
                         environment={"CONSUL_HTTP_TOKEN": MANAGER})
        self.assertEqual((ran.returncode, ran.stderr), (0, ""))
        client.create("/app")
        foreigner = self.log_in(principal=FOREIGNER)
        self.assertIn(f"sasl:{FOREIGNER}", foreigner.who_am_i())
        self.assertEqual(code_of(foreigner.get, "/app"), "NoAuth")

        # DIGEST-MD5 with the empty secret that the identity stores.
        guesser = self.client()
        nonce = wire.sasl_fields(send(guesser, b"").decode())["nonce"]
        proof = md5(f"{md5(f':{nonce}:c')}:{nonce}:00000001:c:auth:{md5('AUTHENTICATE:z')}")
        self.assertEqual(code_of(send, guesser, 'username="kafka",cnonce="c",digest-uri="z",'
                                 f"response={proof}"), "AuthFailed")

    def test_a_keytab_that_hangs_stops_only_kerberos_logins(self):
        pipe = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "keytab")
        os.mkfifo(pipe)
        server = self.serve(keytab=str(pipe))
        self.assertEqual(code_of(self.log_in), "AuthFailed")
        self.client().create("/works")
        eventually(lambda: "zookeeper.kerberos.keytab" in server.log(), "there is no warning")
        server.stop()
        self.assertIn("shutdown complete", server.log())


if __name__ == "__main__":
    unittest.main()
