"""Who may do what on the ZooKeeper port. Oracle: "Security" in docs/reference/zookeeper.md."""

import json
import pathlib
import re
import ssl
import subprocess
import tempfile
import time
import unittest
import urllib.parse

import zookeeper_wire as wire
from closed_server import CLOSED, MANAGER, UNKNOWN_SECRET, ClosedServer
from server_process import free_address, free_port
from waiting import eventually
from zookeeper_client import (DEADLINE_S, ClosedZooKeeperServer, ZooKeeper, ZooKeeperError,
                              ZooKeeperServer, code_of, connect, four_letters)

ANONYMOUS = "00000000-0000-0000-0000-000000000002"
READ_APP = 'znode_prefix "/app" { policy = "read" }'
WRITE_APP = 'znode_prefix "/app" { policy = "write" }'
READING = {"get", "exists", "children", "acl", "watch", "recursive", "count", "check"}
EVERYTHING = READING | {"create", "set", "set_acl", "multi", "delete"}
PRIVATE = [(wire.ALL, *wire.digest_id("alice:secret"))]
WORDS = ("srvr", "stat", "mntr", "conf", "cons", "wchs", "dump")


def rights_of(client, path="/app"):
    """The node must exist."""
    tried = {"get": wire.get(path), "exists": wire.exists(path), "children": wire.children(path),
             "acl": wire.get_acl(path), "count": wire.count_below(path),
             "check": wire.multi(wire.check(path)), "create": wire.create(f"{path}/new"),
             "set": wire.put(path), "set_acl": wire.set_acl(path, wire.OPEN),
             "multi": wire.multi(wire.put(path)), "delete": wire.delete(f"{path}/new"),
             "watch": wire.add_watch(path), "recursive": wire.add_watch(path, recursive=True)}
    *replies, _ = client.pipeline([*tried.values(), wire.remove_watches(path, wire.ANY_WATCH)])
    codes = {name: wire.ERRORS[reply.get("results", [{}])[0].get("error", 0)]
             if reply.code == "ok" else reply.code for name, reply in zip(tried, replies)}
    assert set(codes.values()) <= {"ok", "NoAuth"}, codes
    return {name for name, code in codes.items() if code == "ok"}


class Case(unittest.TestCase):
    def serve(self, kind=ClosedZooKeeperServer, config=None):
        self.server = kind(config)
        self.addCleanup(self.server.close)
        self.server.start()
        self.manager = self.client(MANAGER if isinstance(self.server, ClosedServer) else None)
        self.manager.multi(wire.create("/app"), wire.create("/other"))
        return self.server

    def client(self, token=None, address=None, **options):
        client = ZooKeeper(address or self.server.zookeeper_address, **options)
        self.addCleanup(client.drop)
        if token:
            client.auth("token", token)
        return client

    def accessor_of(self, token):
        return self.server.get("/v1/acl/token/self", token=token).json()["AccessorID"]

    def identify(self, name, rules=None, password=""):
        """Returns the accessor of the identity's token."""
        accessor = self.accessor_of(self.server.token(f"{rules} # {name}")) if rules else ""
        answer = self.server.put(f"/v1/zookeeper/identity?name={urllib.parse.quote(name)}",
                                 {"Password": password, "AccessorID": accessor})
        self.assertEqual(answer.status, 200, answer.text())
        return accessor

    def allow_anonymous(self, rules):
        policy = self.server.make("policy", Name="anonymous", Rules=rules)
        self.server.make(f"token/{ANONYMOUS}", Policies=[{"ID": policy["ID"]}])

    def logged_in(self, user="kafka", password="kafka-password", **options):
        client = self.client(**options)
        client.sasl(user, password)
        return client

    def problems(self):
        return {one["Name"]: bool(one["Problem"])
                for one in self.server.get("/v1/zookeeper/identities").json()}

    def files(self):
        return [path for path in pathlib.Path(self.server.data_dir).rglob("*") if path.is_file()]


class Rules(Case):
    """They share a server, and leave the anonymous token alone."""

    @classmethod
    def setUpClass(cls):
        cls.server = ClosedZooKeeperServer()
        cls.addClassCleanup(cls.server.close)
        cls.server.start()
        cls.manager = cls.enterClassContext(ZooKeeper(cls.server.zookeeper_address))
        cls.manager.auth("token", MANAGER)
        cls.manager.multi(wire.create("/app"), wire.create("/other"))

    def with_rules(self, rules):
        return self.client(self.server.token(rules))

    def test_each_token_has_the_rights_of_its_rules(self):
        for rules, rights in (
                (WRITE_APP, EVERYTHING), (READ_APP, READING), ('acl = "write"', EVERYTHING),
                ('acl = "read" operator = "write" etcd = "write"', set()),
                ('key_prefix "" { policy = "write" }', set()),
                ('znode "/app" { policy = "write" }',
                 EVERYTHING - {"create", "delete", "recursive"}),
                ('znode "/app/new" { policy = "write" }', {"create", "delete"}),
                (WRITE_APP + ' znode "/app/new" { policy = "deny" }',
                 EVERYTHING - {"create", "delete", "recursive"}),
                ('acl = "write" znode_prefix "/app" { policy = "deny" }', set())):
            with self.subTest(rules):
                # The count tells of the whole subtree, for which no rule is documented.
                self.assertEqual(rights_of(self.with_rules(rules)) - {"count"}, rights - {"count"})
        self.assertEqual(rights_of(self.client()), set())
        self.assertEqual(rights_of(self.with_rules(WRITE_APP + " "), "/other"), set())
        self.assertEqual(rights_of(self.client(UNKNOWN_SECRET)), set())

    def test_a_multi_is_refused_as_a_whole(self):
        client = self.with_rules('znode_prefix "/app/multi" { policy = "write" }')
        self.assertEqual(code_of(client.multi, wire.create("/app/multi"), wire.put("/other")),
                         "NoAuth")
        self.assertIsNone(client.exists("/app/multi"))
        reply = client.pipeline([wire.multi_read(wire.get("/other"))])[0]
        self.assertTrue(reply.code == "NoAuth" or reply["results"][0]["error"] == -102, reply)

    def test_restored_watches_tell_no_more_than_a_read(self):
        client = self.with_rules('znode "/app" { policy = "read" }')
        start = type("Start", (), {"name": "", "zxid": 0})
        client.pipeline([wire.set_watches2(start, data=["/other", "/none"], exist=["/other"],
                                           child=["/other"], recursive=["/"]), wire.sync("/app")])
        self.manager.set("/other", b"")
        client.pipeline([wire.sync("/app")])
        self.assertTrue(client.events.empty())

    def test_a_connection_has_the_rights_of_all_its_identities(self):
        self.identify("sasl:kafka", WRITE_APP, "kafka-password")
        self.identify("digest:solr", 'znode_prefix "/other" { policy = "read" }', "solr-password")
        self.identify("ip:127.0.9.0/24", READ_APP)
        client = self.logged_in()
        self.assertEqual((rights_of(client), rights_of(client, "/other")), (EVERYTHING, set()))
        client.auth("digest", "solr:wrong")
        self.assertEqual(rights_of(client, "/other"), set())
        client.auth("digest", "solr:solr-password")
        self.assertEqual((rights_of(client), rights_of(client, "/other")), (EVERYTHING, READING))
        self.assertEqual(rights_of(self.client(source="127.0.9.7")), READING)
        self.assertEqual(rights_of(self.client(source="127.0.10.7")), set())
        for user, password in (("kafka", "wrong"), ("solr", "solr-password"), ("none", "")):
            self.assertEqual(code_of(self.logged_in, user, password), "AuthFailed")
        pretender = self.client()
        pretender.auth("digest", "kafka:kafka-password")
        pretender.auth("ip", "127.0.9.7")
        self.assertEqual(rights_of(pretender), set())
        resumed = client.resume()
        self.addCleanup(resumed.drop)
        self.assertEqual(rights_of(resumed), set())

    def test_acls_apply_too_except_to_a_token_that_manages_acls(self):
        self.manager.create("/app/private", b"secret", acl=PRIVATE)
        token = self.server.token('znode_prefix "/app/private" { policy = "write" }')
        client = self.client(token)
        self.assertEqual(code_of(client.get, "/app/private"), "NoAuth")
        client.auth("digest", "alice:secret")
        self.assertEqual(client.get("/app/private")[0], b"secret")
        stranger = self.client()
        stranger.auth("digest", "alice:secret")
        self.assertEqual(code_of(stranger.get, "/app/private"), "NoAuth")
        self.manager.set("/app/private", b"changed")
        self.assertEqual([self.server.get("/v1/zookeeper/node?path=/app/private", token=one).status
                          for one in (MANAGER, token, "")], [200, 403, 403])

    def test_a_token_is_no_identity_of_an_acl(self):
        self.assertEqual(code_of(self.manager.create, "/app/a", acl=[(wire.ALL, "auth", "")]),
                         "InvalidACL")
        self.assertNotIn(MANAGER, str(self.manager.who_am_i()))

    def test_a_list_of_children_is_whole(self):
        self.manager.multi(wire.create("/list"), wire.create("/list/hidden"))
        client = self.with_rules('znode "/list" { policy = "read" }')
        self.assertEqual(client.children("/list"), ["hidden"])
        self.assertEqual(code_of(client.get, "/list/hidden"), "NoAuth")

    def test_a_watch_gets_no_event_after_its_permission_is_revoked(self):
        for name, revoke in (
                ("one", lambda accessor: self.server.delete(f"/v1/acl/token/{accessor}")),
                ("two", lambda _: self.server.delete("/v1/zookeeper/identity?name=sasl:two"))):
            accessor = self.identify(f"sasl:{name}", READ_APP, "password")
            client = self.logged_in(name, "password")
            client.add_watch("/app")
            self.manager.set("/app", b"public")
            self.assertEqual(client.event().kind, "changed")
            self.assertEqual(revoke(accessor).status, 200)
            self.manager.set("/app", b"secret")
            self.assertTrue(client.closed.wait(DEADLINE_S))
            self.assertTrue(client.events.empty())
        self.assertTrue(self.problems()["sasl:one"])

    def test_four_letter_words_need_a_permission(self):
        self.identify("ip:127.0.8.1", 'operator = "read"')
        address = self.server.zookeeper_address
        self.assertEqual([four_letters(address, word) for word in ("ruok", "isro")], ["imok", "rw"])
        self.assertIn("zookeeper.version=3.9.", four_letters(address, "envi"))
        self.manager.create("/app/ephemeral", flags=wire.EPHEMERAL)
        self.addCleanup(self.manager.delete, "/app/ephemeral")
        self.assertNotIn("/app", four_letters(address, "dump", source="127.0.8.1"))
        for word in WORDS:
            self.assertNotRegex(four_letters(address, word), r"\d", word)
            self.assertRegex(four_letters(address, word, source="127.0.8.1"), r"\d", word)

    def test_the_view_over_http_needs_permissions(self):
        session = self.manager.session_text
        operator, reader = 'operator = "read"', 'znode_prefix "" { policy = "read" }'
        targets = ("status", "sessions", "node?path=/other", f"session/{session}", "watches",
                   "identities")
        for rules, allowed in ((operator, targets[:2]), (reader, targets[2:3]),
                               (f"{operator} {reader}", targets[:5]),
                               (f"{operator} {READ_APP}", targets[:2]),
                               ('acl = "read"', targets[5:])):
            token = self.server.token(f"{rules} # view")
            self.assertEqual({one: self.server.get(f"/v1/zookeeper/{one}", token=token).status
                              for one in targets},
                             {one: 200 if one in allowed else 403 for one in targets}, rules)
            self.assertEqual(self.server.put("/v1/zookeeper/identity?name=ip:10.0.0.1", {},
                                             token=token).status, 403)


class AccessControl(Case):
    def test_a_connection_without_a_token_gets_the_anonymous_one(self):
        self.serve()
        self.allow_anonymous(READ_APP + ' operator = "read"')
        self.identify("sasl:kafka", 'znode "/other" { policy = "read" }', "kafka-password")
        self.identify("sasl:plain", password="kafka-password")
        self.assertEqual(rights_of(self.client()), READING)
        self.assertEqual(rights_of(self.logged_in("plain")), READING)
        self.assertEqual(rights_of(self.logged_in()), set())
        self.assertIn("Mode:", four_letters(self.server.zookeeper_address, "srvr"))

    def test_the_default_policy_allow_opens_the_nodes_but_not_their_acls(self):
        self.serve(config={"acl": {**CLOSED, "default_policy": "allow"}})
        self.manager.create("/private", acl=PRIVATE)
        self.assertEqual(rights_of(self.client()), EVERYTHING)
        self.assertEqual(rights_of(self.client(), "/private") - {"watch", "recursive", "delete"},
                         set())

    def test_passwords_are_sealed_for_one_cluster(self):
        first = self.serve()
        self.identify("sasl:kafka", WRITE_APP, "kafka-password")
        backup = first.get("/v1/snapshot").body
        self.assertEqual(first.put("/v1/snapshot", backup).status, 200)
        self.assertEqual(rights_of(self.logged_in()), EVERYTHING)
        self.assertEqual(self.serve().put("/v1/snapshot", backup).status, 200)
        self.assertEqual(self.problems(), {"sasl:kafka": True})
        self.assertEqual(code_of(self.logged_in), "AuthFailed")
        self.identify("sasl:kafka", READ_APP, "kafka-password")
        self.assertEqual(rights_of(self.logged_in()), READING)

    def test_the_audit_log_has_sessions_writes_and_refusals_and_no_file_has_a_secret(self):
        server = self.serve(config={"audit": {"enabled": True}})
        accessor = self.identify("sasl:kafka", WRITE_APP, "kafka-password")
        self.identify("digest:solr", 'znode "/solr" { policy = "read" }', "solr-password")
        client = self.logged_in()
        client.auth("digest", "solr:solr-password")
        client.create("/app/written", b"a value")
        client.get("/app")
        self.assertEqual(code_of(client.set, "/other/unwritten", b"a value"), "NoAuth")
        self.assertEqual(code_of(client.get, "/other/unread"), "NoAuth")
        client.close()
        server.stop()

        text = "".join(path.read_text() for path in self.files() if path.match("audit-*.json"))
        payloads = [json.loads(line)["payload"] for line in text.splitlines()]
        events = [one for one in payloads if one["type"] == "ZooKeeperEvent"]
        for path, is_allowed in (("/app/written", True), ("/other/unwritten", False),
                                 ("/other/unread", False)):
            found = [one for one in events if path in json.dumps(one)]
            self.assertEqual([(one["allowed"], one["auth"]["accessor_id"]) for one in found],
                             [(is_allowed, accessor)], path)
        operations = [one["request"]["operation"] for one in events]
        self.assertEqual(operations.count("createSession"), 2)
        self.assertIn("zookeeper.identity.write", text)
        for secret in (MANAGER, "a value"):
            self.assertNotIn(secret, text + server.log())
        for path in [*self.files(), server.log_path]:
            found = subprocess.run(["grep", "-qaF", "-e", "kafka-password", "-e", "solr-password",
                                    path], check=False)
            self.assertEqual(found.returncode, 1, path)


class WithoutAccessControl(Case):
    def test_the_port_is_open_until_the_cluster_is_secured(self):
        server = self.serve(ZooKeeperServer, {"addresses": {"https": free_address()}})
        self.identify("sasl:kafka", password="kafka-password")
        self.manager.create("/private", acl=PRIVATE)
        self.assertEqual(code_of(self.manager.get, "/private"), "NoAuth")
        self.assertEqual(server.get("/v1/zookeeper/node?path=/private").status, 403)
        self.assertEqual(rights_of(self.manager), EVERYTHING)
        self.manager.sync()

        done = server.run("cluster", "secure", "-yes", timeout=2 * DEADLINE_S)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        token = re.search(r"CONSUL_HTTP_TOKEN=(\S+)", done.stdout)[1]
        self.assertIn(code_of(self.manager.get, "/app"), ("NoAuth", "ConnectionLoss"))
        self.assertEqual(rights_of(self.client()), set())
        self.assertEqual(rights_of(self.logged_in()), set())
        self.assertEqual(rights_of(self.client(token)), EVERYTHING)

    def test_requests_above_the_rate_are_delayed_and_do_not_fail(self):
        rate = 20
        limits = {"mode": "enforcing", "write_rate": rate, "read_rate": rate}
        self.serve(ZooKeeperServer, {"limits": {"request_limits": limits}})
        began, clients = time.monotonic(), [self.client(), self.client()]
        ends = []
        for client, request in zip(clients, (wire.put("/app"), wire.get("/app"))):
            futures = client.send(*[request] * (13 * rate))
            futures[-1].add_done_callback(lambda _: ends.append(time.monotonic()))
            client.futures = futures
        for client in clients:
            self.assertEqual({one.result(DEADLINE_S).code for one in client.futures}, {"ok"})
        # A burst may use the rate of ten seconds.
        eventually(lambda: len(ends) == 2)
        self.assertGreater(min(ends) - began, 2)


class Authority:
    """A CA with a certificate for a server and one for a client."""

    def __init__(self, test):
        self.folder = pathlib.Path(test.enterContext(tempfile.TemporaryDirectory()))
        self.issue("ca", "/CN=ca")
        signed = ["-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE"]
        self.issue("server", "/CN=server", *signed, "-addext", "subjectAltName=IP:127.0.0.1")
        self.issue("client", "/O=shop/CN=app", *signed)
        self.identity = {"cert_file": str(self.folder / "server.crt"),
                         "key_file": str(self.folder / "server.key")}
        self.verifying = {**self.identity, "ca_file": str(self.folder / "ca.crt"),
                          "verify_incoming": True}

    def issue(self, name, subject, *options):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:P-256", "-nodes", "-subj", subject, "-keyout",
                        f"{name}.key", "-out", f"{name}.crt", *options],
                       cwd=self.folder, capture_output=True, check=True)

    def context(self, issuer=None):
        """Trusts this CA, and shows the client certificate of the `issuer`."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.folder / "ca.crt")
        if issuer:
            context.load_cert_chain(issuer.folder / "client.crt", issuer.folder / "client.key")
        return context


class Certificates(Case):
    def setUp(self):
        self.ca = Authority(self)

    def serve_tls(self, kind, tls):
        port = free_port()
        self.address = f"127.0.0.1:{port}"
        self.serve(kind, {"ports": {"zookeeper_tls": port}, "tls": {"zookeeper": tls}})

    def certified(self):
        return self.client(address=self.address, tls=self.ca.context(self.ca))

    def is_accepted(self, context):
        try:
            return self.client(address=self.address, tls=context)
        except (OSError, ZooKeeperError):
            return False

    def test_the_subject_is_an_identity_for_acls_and_for_rules(self):
        self.serve_tls(ClosedZooKeeperServer, self.ca.verifying)
        self.assertEqual(rights_of(self.certified()), set())
        self.identify("x509:CN=app,O=shop", WRITE_APP + ' operator = "read"')
        client = self.certified()
        self.assertEqual(rights_of(client), EVERYTHING)
        self.assertIn("x509:CN=app,O=shop", client.who_am_i())
        client.create("/app/mine", b"v" * 900_000, acl=[(wire.ALL, "auth", "")])
        self.assertEqual(client.get_acl("/app/mine")[0], [(wire.ALL, "x509", "CN=app,O=shop")])
        self.assertTrue(client.get("/app/mine")[0] == b"v" * 900_000)
        plain = self.client(self.server.token(WRITE_APP))
        self.assertEqual(code_of(plain.get, "/app/mine"), "NoAuth")
        code_of(plain.auth, "x509", "CN=app,O=shop")
        self.assertNotEqual(code_of(plain.get, "/app/mine"), "ok")
        self.assertIn("Mode:", four_letters(self.address, "srvr", tls=self.ca.context(self.ca)))
        for context in (None, self.ca.context(), self.ca.context(Authority(self))):
            self.assertFalse(self.is_accepted(context))

    def test_an_unverified_certificate_is_no_identity_and_changed_files_are_reloaded(self):
        self.serve_tls(ZooKeeperServer, {**self.ca.verifying, "verify_incoming": False})
        client = self.certified()
        self.assertEqual(client.who_am_i(), ["ip:127.0.0.1"])
        successor = Authority(self)
        self.assertIn("tls.zookeeper has a CA, but", self.server.log())
        self.assertFalse(self.is_accepted(successor.context()))
        for name, path in successor.identity.items():
            pathlib.Path(path).replace(self.ca.identity[name])
        eventually(lambda: self.is_accepted(successor.context()), "the old certificate is served")
        client.ping()
        with connect(self.server.zookeeper_address, session=client.session,
                     password=client.password) as moved:
            self.assertEqual(moved.session, client.session)


if __name__ == "__main__":
    unittest.main()
