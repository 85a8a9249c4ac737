"""Both libraries read options and variables alike, and report the same kinds of errors."""

import contextlib
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from closed_server import UNKNOWN_SECRET, ClosedServer
from faulty_proxy import FaultyProxy, reply
from holders import COMMAND, SOURCES, Holder, build
from server_process import binary, free_port
from waiting import eventually


class Options(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.clients = [build(language, str(folder)) for language in SOURCES]
        for place, words in ((".", "ca create"), (".", "cert create -server"),
                             (".", "cert create -client"), ("other", "ca create")):
            (folder / place).mkdir(exist_ok=True)
            subprocess.run([binary(), "tls", *words.split()], cwd=folder / place, check=True,
                           capture_output=True)
        cls.ca = f"{folder}/consul-agent-ca.pem"
        cls.tls_port = free_port()
        cls.server = cls.enterClassContext(ClosedServer({
            "ports": {"https": cls.tls_port},
            "addresses": {"http": f"127.0.0.1 unix://{folder}/socket"},
            "tls": {"https": {"ca_file": cls.ca, "verify_incoming": True,
                              "cert_file": f"{folder}/dc1-server-consul-0.pem",
                              "key_file": f"{folder}/dc1-server-consul-0-key.pem"}}}, dev=True))
        cls.token = cls.server.token('key_prefix "shop/" { policy = "write" }')

    def expect(self, outcome: str, message: str = "", **settings: object) -> None:
        """Settings in capitals are variables, and the others are options."""
        settings = {"CONSUL_HTTP_ADDR": self.server.address, "CONSUL_HTTP_TOKEN": self.token,
                    "name": "shop/a", "wait": 0, "ttl": 80, **settings}
        variables = {name: str(value) for name, value in settings.items() if name.isupper()}
        job = {name: value for name, value in settings.items() if name.islower()}
        for client in self.clients:
            log = self.folder / "log"
            log.write_text("")
            with self.subTest(client.name), Holder(client, log, variables, **job) as holder:
                holder.finish()
                holder.expect(outcome)
                self.assertIn(message, holder.errors())
                self.assertNotIn(self.token, holder.errors())
                self.assertEqual("work" in log.read_text(), outcome == "done")
                self.assertEqual(self.server.get("/v1/lock/shop/a").json()["Holders"], [])

    def test_a_token_without_permission_is_denied_without_waiting(self) -> None:
        self.expect("denied", "Permission denied", CONSUL_HTTP_TOKEN="", wait=None)
        self.expect("denied", "ACL not found", token=UNKNOWN_SECRET, wait=None)
        self.expect("denied", "bank/a", name="bank/a", wait=None)

    def test_the_option_precedes_the_token_file_which_precedes_the_variable(self) -> None:
        file = self.folder / "token"
        self.expect("done", token=self.token, CONSUL_HTTP_TOKEN_FILE=file, CONSUL_HTTP_TOKEN="")
        self.expect("error", str(file), CONSUL_HTTP_TOKEN_FILE=file)
        file.write_text("\n")
        self.expect("done", CONSUL_HTTP_TOKEN_FILE=file)
        file.write_text(f"\ufeff{self.token}\r\n", encoding="utf-8")
        self.expect("done", CONSUL_HTTP_TOKEN_FILE=file, CONSUL_HTTP_TOKEN=UNKNOWN_SECRET)
        self.expect("done", CONCLAVE_HTTP_TOKEN=self.token, CONSUL_HTTP_TOKEN=UNKNOWN_SECRET)
        self.expect("done", CONCLAVE_HTTP_TOKEN="", CONSUL_HTTP_TOKEN=self.token)
        self.expect("done", CONCLAVE_HTTP_TOKEN=UNKNOWN_SECRET, CONSUL_HTTP_TOKEN_FILE=file)

    def test_a_holder_follows_its_token_file(self) -> None:
        file, log = self.folder / "rotated", self.folder / "log"
        file.write_text(self.server.token('key "rotated" { policy = "write" }'))
        variables = {"CONSUL_HTTP_ADDR": self.server.address, "CONSUL_HTTP_TOKEN_FILE": str(file)}
        for client in self.clients:
            log.write_text("")
            with Holder(client, log, variables, name="rotated", wait=0, ttl=80) as holder:
                eventually(lambda: "work" in log.read_text())
                self.server.rotate(file)
                holder.finish()
                holder.expect("done")
                self.assertEqual(self.server.get("/v1/lock/rotated").json()["Holders"], [])

    def test_a_denied_renewal_waits_for_the_token_file(self) -> None:
        file = self.folder / "late"
        file.write_text(self.server.token('key_prefix "late-" { policy = "write" }'))
        variables = {"CONSUL_HTTP_ADDR": self.server.address, "CONSUL_HTTP_TOKEN_FILE": str(file)}
        clients = {self.folder / f"late-{one.name}": one for one in (*self.clients, COMMAND)}
        holders = [self.enterContext(Holder(client, log, variables, name=log.name, ttl=45))
                   for log, client in clients.items()]
        eventually(lambda: all("work" in log.read_text() for log in clients))
        self.server.rotate(file, gap_s=16)  # Each renews within a third of the TTL.
        for holder in holders:
            holder.finish()
            holder.expect("done")

    def test_addresses_have_the_forms_of_the_command(self) -> None:
        dead = f"127.0.0.1:{free_port()}"
        for address in (f":{self.server.http_port}", f"http://{self.server.address}/",
                        f"unix://{self.folder}/socket"):
            self.expect("done", CONSUL_HTTP_ADDR=address)
        self.expect("done", addresses=[dead, self.server.address], CONSUL_HTTP_ADDR=dead)
        self.expect("unavailable", dead, addresses=[dead], wait=0.5)

    def test_tls_verifies_the_server_and_presents_a_certificate(self) -> None:
        other, trusted = f"{self.folder}/other/consul-agent-ca.pem", self.folder / "trusted"
        trusted.mkdir()
        shutil.copy(self.ca, trusted)
        tls = {"CONSUL_HTTP_ADDR": f"https://127.0.0.1:{self.tls_port}", "CONSUL_CACERT": self.ca,
               "CONSUL_CLIENT_CERT": f"{self.folder}/dc1-client-consul-0.pem",
               "CONSUL_CLIENT_KEY": f"{self.folder}/dc1-client-consul-0-key.pem"}
        for outcome, message, change in (
            ("done", "", {}),
            ("done", "", {"CONSUL_CACERT": other, "ca_file": self.ca}),
            ("done", "", {"CONSUL_CACERT": "", "CONSUL_CAPATH": trusted}),
            ("done", "", {"CONSUL_CACERT": other, "CONSUL_HTTP_SSL_VERIFY": "false"}),
            ("done", "", {"CONSUL_TLS_SERVER_NAME": "server.dc1.consul"}),
            ("done", "", {"CONSUL_HTTP_ADDR": f"http://127.0.0.1:{self.tls_port}",
                          "CONSUL_HTTP_SSL": "true"}),
            ("unavailable", "certificate", {"CONSUL_CACERT": other}),
            ("unavailable", "certificate", {"CONSUL_CACERT": ""}),
            ("unavailable", "server.dc2.consul", {"CONSUL_TLS_SERVER_NAME": "server.dc2.consul"}),
            ("unavailable", "", {"CONSUL_CLIENT_CERT": ""}),
            ("error", "missing.pem", {"ca_file": "missing.pem"}),
            ("error", "cannot load", {"ca_file": tls["CONSUL_CLIENT_KEY"]}),
        ):
            with self.subTest(change):
                self.expect(outcome, message, **tls | change)

    def test_a_held_lock_is_busy_whatever_its_name(self) -> None:
        self.server.put("/v1/lock/shop/%C3%A4%20%3F%23%25+?ttl=1h&label=web-1")
        for wait in (0, 0.3):
            self.expect("busy", "web-1", name="/shop/ä ?#%+/", wait=wait)

    def test_failed_work_keeps_its_error_and_releases_the_lock(self) -> None:
        self.expect("error", "the work failed", habit="fails")

    def test_bad_input_is_an_error_without_waiting(self) -> None:
        for message, settings in (
            ("at least 1 second", {"ttl": 0.5}),
            ("cannot take lock", {"name": ""}),
            ("cannot take lock", {"name": "shop/../a"}),
            ("must not end in /renew", {"name": "shop/renew"}),
            ("bad address", {"addresses": [f"ftp://{self.server.address}"]}),
            ("bad address", {"addresses": ["127.0.0.1:70000"]}),
            ("CONCLAVE_HTTP_AUTH", {"addresses": [f"me:{self.token}@{self.server.address}"]}),
            ('CONSUL_HTTP_SSL is "ture"; use true or false', {"CONSUL_HTTP_SSL": "ture"}),
            ("CONCLAVE_HTTP_SSL is", {"CONCLAVE_HTTP_SSL": "ture", "CONSUL_HTTP_SSL": "no"}),
            ("one line", {"token": f"{self.token}\nsecond"}),
        ):
            with self.subTest(settings):
                self.expect("error", message, wait=None, **settings)

    def test_a_reverse_proxy_gets_its_login_and_cannot_fake_a_grant(self) -> None:
        with contextlib.closing(FaultyProxy(self.server.http_port)) as proxy:
            for proxy.fault in (reply(200, "<html>"), reply(200, "1234")[:-2]):
                self.expect("unavailable", CONSUL_HTTP_ADDR=f"{proxy.address}/conclave",
                            CONSUL_HTTP_AUTH="me:pw")
            self.assertTrue(proxy.requests)
            for request in proxy.requests:
                self.assertRegex(request, rb"(?s)^PUT /conclave/v1/lock/.*: Basic bWU6cHc=\r")


if __name__ == "__main__":
    unittest.main()
