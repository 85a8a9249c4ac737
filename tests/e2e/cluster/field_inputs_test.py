"""Real-world inputs from Consul users are either accepted or refused with a reason."""

import pathlib
import subprocess
import tarfile
import tempfile
import unittest
import uuid

from closed_server import MANAGER, ClosedServer
from server_process import ServerProcess, binary, free_port
from waiting import eventually

RELEASED = pathlib.Path(__file__).resolve().parents[2] / "released"


class WithFiles(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def file(self, name, content):
        path = self.folder / name
        path.write_bytes(content if isinstance(content, bytes) else content.encode())
        return str(path)

    def refusal_to_start(self, **options):
        server = ServerProcess(**options)
        self.addCleanup(server.close)
        # Keep stdin open, as a supervisor does, so that a prompt would hang.
        with subprocess.Popen(server.command(), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True) as process:
            try:
                self.assertEqual(process.wait(60), 1)
            finally:
                process.kill()
            return process.stdout.read()


class Certificates(WithFiles):
    def openssl(self, *words):
        subprocess.run(["openssl", *words], cwd=self.folder, check=True, capture_output=True)

    def make(self, name, issuer=None, *extensions):
        signer = ["-CA", f"{issuer}.pem", "-CAkey", f"{issuer}.key"] if issuer else []
        is_ca = "TRUE" if name in ("root", "issuing") else "FALSE"
        added = [f"basicConstraints=CA:{is_ca}", "subjectAltName=IP:127.0.0.1", *extensions]
        self.openssl("req", "-x509", "-config", "/dev/null", "-newkey", "rsa:2048", "-nodes",
                     "-subj", f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.pem",
                     *signer, *(word for one in added for word in ("-addext", one)))
        return {"cert_file": str(self.folder / f"{name}.pem"),
                "key_file": str(self.folder / f"{name}.key")}

    def test_clients_are_verified_as_in_go_and_watches_use_https(self):
        self.make("root")
        self.make("issuing", "root")
        port, watched = free_port(), self.folder / "watched"
        own = {**self.make("node", "issuing"), "ca_file": str(self.folder / "issuing.pem")}
        server = ServerProcess({
            "ports": {"https": port}, "tls": {"https": {**own, "verify_incoming": True}},
            "watches": [{"type": "key", "key": "a", "args": ["touch", str(watched)]}]})
        self.addCleanup(server.close)
        server.http_port = -1
        server.start(wait=False)
        eventually(watched.exists)
        for extension, is_accepted in (("nsCertType=server", True),
                                       ("keyUsage=keyEncipherment", True),
                                       ("extendedKeyUsage=anyExtendedKeyUsage", True),
                                       ("extendedKeyUsage=serverAuth", False)):
            client = self.make("client", "issuing", extension)
            done = server.run("kv", "put", f"-http-addr=https://127.0.0.1:{port}",
                              f"-ca-file={own['ca_file']}", f"-client-cert={client['cert_file']}",
                              f"-client-key={client['key_file']}", "a", "1")
            self.assertEqual(done.returncode == 0, is_accepted, extension + done.stderr)

    def test_unusable_key_is_reported_without_a_prompt(self):
        files = self.make("root")
        self.openssl("pkey", "-in", "root.key", "-aes256", "-passout", "pass:x",
                     "-out", "locked.key")
        self.openssl("pkey", "-in", "root.key", "-outform", "der", "-out", "der.key")
        self.file("empty.key", "")
        for name, why in (("locked.key", "is encrypted"), ("der.key", "is DER"),
                          ("empty.key", "is empty"), ("root.pem", "but no private key")):
            https = {**files, "key_file": str(self.folder / name)}
            said = self.refusal_to_start(config={"ports": {"https": free_port()},
                                                 "tls": {"https": https}})
            self.assertIn(why, said)

    def test_ca_with_an_eddsa_key_can_sign(self):
        self.openssl("req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=ca", "-keyout",
                     "consul-agent-ca-key.pem", "-out", "consul-agent-ca.pem")
        subprocess.run([binary(), "tls", "cert", "create", "-server"], cwd=self.folder, check=True,
                       capture_output=True)
        self.openssl("verify", "-CAfile", "consul-agent-ca.pem", "dc1-server-consul-0.pem")


class Configuration(WithFiles):
    def test_files(self):
        base = self.file("base.hcl", 'data_dir = "/tmp/none"\nbind_addr = "127.0.0.1"\n')
        for text, why in (
                ("disable_kv_key_validation = true performance { enable_xds_load_balancing = true }"
                 'http_config { read_timeout = "15m" idle_timeout = "2m" }', ""),
                ('limits { request_limits { mode = "enforcing", read_rate = "100" } }', ""),
                ("zookeeper { max_session_timeout = 60000 }", 'write "60000ms" for milliseconds'),
                ('ports { etcd = 2379 } addresses { etcd = "http://[::1]" }', "not an IP address"),
                ("# closed\racl { enabled = true }\r", "CR alone")):
            done = subprocess.run([binary(), "validate", base, self.file("a.hcl", text)],
                                  capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 1 if why else 0, text + done.stderr)
            self.assertIn(why, done.stderr)

    def test_server_does_not_bootstrap_in_a_consul_data_directory(self):
        (self.folder / "raft").mkdir()
        self.file("raft/raft.db", "")
        self.assertIn("docs/migrate/consul.md", self.refusal_to_start(data_dir=self.folder))
        self.assertEqual([path.name for path in self.folder.rglob("*")], ["raft", "raft.db"])


class Requests(WithFiles):
    def test_rules_in_utf16_are_called_so(self):
        acl = {"enabled": True, "tokens": {"initial_management": "root"}}
        server = self.enterContext(ServerProcess({"acl": acl}))
        for encoding in ("utf-16", "utf-16-le"):
            rules = self.file("rules.hcl", 'key "a" { policy = "read" }'.encode(encoding))
            words = ("acl", "policy", "create", "-token=root", "-name=a", f"-rules=@{rules}")
            eventually(lambda words=words: "the text is UTF-16" in server.run(*words).stderr)

    def test_browsers_proxies_and_guards(self):
        server = self.enterContext(ServerProcess({"http_config": {"host_names": ["example.com"]}}))
        node = {"Host": "consul.example.org", "Accept-Language": "*"}
        for target, headers, status in (
                ("", {**node, "Sec-Fetch-Mode": "cors"}, 200), ("", node, 403),
                ("", {"Origin": "http://consul.example.com:8081"}, 200),
                ("", {"Origin": "http://example.com.evil.org"}, 403),
                ("", {"Origin": "https://a.example.com", "Sec-Fetch-Site": "same-site"}, 403),
                ("", {"Cookie": "x" * 18_000}, 200),
                ("?Lock=x&Fence=1", {}, 400), ("?dry-run", {}, 400)):
            self.assertEqual(server.put("/v1/kv/a" + target, "1", headers=headers).status, status,
                             (target, str(headers)[:80]))
        self.assertIn("did you mean ?delay", server.put("/v1/queue/q?dealy=1h", "x").text())
        warned = server.put("/v1/queue/q?nonce=7", "x")
        self.assertIn("?nonce", warned.headers["X-Conclave-Warning"])
        for line in (pathlib.Path(__file__).parents[2] / "docs/openapi/parameters.txt").open():
            if " | " in line and line[0].isalpha():
                answer = server.get(f"/v1/queues?{line.split()[0]}=1&wait=1ms")
                self.assertNotIn("X-Conclave-Warning", answer.headers, line)
                self.assertNotIn("did you mean", answer.text(), line)
        for time, status in (("2200-01-01T00:00:00+00:00", 200), ("2200-01-01%2000:00Z", 200),
                             ("2200-01-01T00:00%2B0100", 200), ("2200-01-01T99:99:99Z", 400)):
            self.assertEqual(server.get(f"/v1/kv/a?at={time}").status, status, time)
        self.assertIn("a number is a revision", server.get("/v1/kv/a?at=1798265254").text())
        for more, total in (("%2B5", "5"), ("+2", "7"), ("-1", "6")):
            server.put(f"/v1/kv/count?add={more}")
            self.assertEqual(server.get("/v1/kv/count?raw").text(), total)
        self.assertIn(f"Bytes = {2 << 30}",
                      server.run("operator", "history", "-bytes", "2GiB").stdout)
        server.put("/v1/agent/check/register", {"Name": "a\x1b[2J", "ID": "a", "TTL": "1h"})
        server.put("/v1/agent/check/pass/a")
        self.assertNotIn("\x1b", server.get("/metrics").text())
        self.assertIn("Age = 720h", server.run("operator", "history", "-age", "30d").stdout)
        addresses = server.get("/v1/agent/self").json()["DebugConfig"]["DNSAddrs"]
        self.assertEqual(addresses, [f"{kind}://127.0.0.1:{server.peer_ports[2]}"
                                     for kind in ("tcp", "udp")])

    def test_the_output_of_a_check_has_no_password(self):
        server = self.enterContext(ServerProcess())
        for name, address in (("up", server.address), ("down", f"127.0.0.1:{free_port()}")):
            server.put("/v1/agent/check/register", {
                "Name": name, "HTTP": f"http://me:secret@{address}/v1/status/leader",
                "Interval": "1s"})
            eventually(lambda name=name: server.get("/v1/agent/checks").json()[name]["Output"])
            self.assertIn("me:***@", server.get("/v1/agent/checks").json()[name]["Output"])


class Commands(WithFiles):
    def test_undo_does_not_reveal_unreadable_keys(self):
        server = self.enterContext(ClosedServer())
        token = server.token('key_prefix "shop/" { policy = "write" } '
                             'key_prefix "shop/keys/" { policy = "deny" }')
        server.put("/v1/kv/shop/a", "1")
        then = server.get("/v1/kv/shop/a").json()[0]["ModifyIndex"]
        server.put("/v1/kv/shop/keys/hidden", "1")
        undone = server.put(f"/v1/history/undo/shop/?to={then}&seen={then}", token=token)
        self.assertEqual((undone.status, undone.text()), (200, "0"))
        self.assertEqual(server.get("/v1/kv/shop/keys/hidden").status, 200)

    def test_access_control(self):
        server = ServerProcess({"acl": {"enabled": True}})
        self.enterContext(server)
        secret = str(uuid.uuid4())
        path = self.file("secret", b"\xef\xbb\xbf" + secret.encode() + b"\r\n")
        self.assertIn(secret, server.run("acl", "bootstrap", path).stdout)

        def run(*words):
            return server.run(*words, environment={"CONSUL_HTTP_TOKEN": secret,
                                                   "CONSUL_HTTP_TOKEN_FILE": self.file("none", "")})

        self.assertEqual(server.run("acl", "token", "list", "-token-file", path).returncode, 0)
        made = run("acl", "policy", "create", "-name", "p",
                   "-rules", 'key_prefx "a" { policy = "deny" }')
        self.assertEqual(made.returncode, 0, made.stderr)
        self.assertIn('"key_prefx" is not a known rule type', made.stderr)
        token = ("acl", "token", "create", "-policy-name", "p")
        self.assertIn("Too many arguments", run(*token, "-description", "a", "b", "-local").stderr)
        self.assertEqual(run(*token, "-expires-ttl", "720h").returncode, 0)
        self.assertIn("Usage: conclave members", run("--help", "members").stdout)


class FeatureLevel(WithFiles):
    def test_only_the_operator_raises_the_feature_level_not_reads(self):
        with tarfile.open(RELEASED / "2026-12-18.tar.xz") as files:
            files.extractall(self.folder)
        server = ClosedServer(data_dir=self.folder / "data")
        server.node = "released"
        self.enterContext(server)

        def run(*words):
            return server.run(*words, environment={"CONSUL_HTTP_TOKEN": MANAGER}).stdout

        for token in (MANAGER, "unknown"):
            for target in ("/v1/history/key/x", "/v1/kv/a?at=1", "/v1/stream?once"):
                answer = server.get(target, token=token)
                if token == MANAGER:
                    self.assertIn("feature-level -raise",
                                  answer.text() + answer.headers.get("X-Conclave-Warning", ""))
        self.assertEqual(server.put("/v1/operator/feature-level", token="").status, 403)
        self.assertIn("Level = 2\n", run("operator", "feature-level"))
        self.assertIn("feature-level -raise", run("doctor"))
        self.assertIn("Level = 11\n", run("operator", "feature-level", "-raise"))
        self.assertRegex(run("operator", "autopilot", "state"), "Feature Level: +11")
        eventually(lambda: "conclave_feature_level 11" in server.get("/metrics").text())

    def start_on(self, archive):
        with tarfile.open(RELEASED / f"{archive}.tar.xz") as files:
            files.extractall(self.folder / archive)
        server = ServerProcess(data_dir=self.folder / archive / "data")
        server.node = "released"
        return self.enterContext(server)

    def test_a_restore_raises_the_level_to_9_at_most(self):
        source, target = self.start_on("level-9"), self.start_on("2026-12-18")
        level = "/v1/operator/feature-level"
        self.assertEqual(target.put("/v1/snapshot", source.get("/v1/snapshot").body).status, 200)
        self.assertEqual(target.get(level).json()["Level"], 9)

        self.assertEqual(source.put(level).status, 200)
        newer = source.get("/v1/snapshot").body
        self.assertIn("feature-level -raise", target.put("/v1/snapshot", newer).text())
        self.assertEqual(target.get(level).json()["Level"], 9)
        self.assertEqual(target.put(level).status, 200)
        self.assertEqual(target.put("/v1/snapshot", newer).status, 200)


if __name__ == "__main__":
    unittest.main()
