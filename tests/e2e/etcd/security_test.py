"""Who may do what on the etcd port. Oracle: "Security" in docs/reference/etcd.md."""

import json
import pathlib
import ssl
import subprocess
import tempfile
import time
import unittest
import uuid

import grpc
from closed_server import CLOSED, MANAGER, UNKNOWN_SECRET, ClosedServer
from etcd_client import (Etcd, EtcdCluster, EtcdError, EtcdServer, base64_of, code_of, gateway,
                         prefix, put_op)
from http_client import request
from server_process import binary, free_port
from waiting import eventually

ANONYMOUS = "00000000-0000-0000-0000-000000000002"
DENIED = "PERMISSION_DENIED"
READING = {"read", "watch", "grant"}
EVERYTHING = READING | {"write", "delete", "compact", "users", "roles"}
CLUSTER_RIGHTS = {"Snapshot", "MoveLeader", "MemberRemove"}
# The common name of a certificate from `conclave tls cert create -client`.
CERTIFIED_USER = "client.dc1.consul"


class ClosedEtcdServer(EtcdServer, ClosedServer):
    pass


def is_allowed(call, *arguments, past=(), **request):
    """`past`: the errors of a call that has passed the check of permissions."""
    try:
        call(*arguments, **request)
    except EtcdError as error:
        if error.code in (DENIED, "UNAUTHENTICATED") or "user name is empty" in error.message:
            return False
        if error.code not in past:
            raise
    return True


def may_watch(etcd, key):
    stream = etcd.watch(key=key)
    stream.close()
    return not stream.created.get("canceled")


def rights_of(etcd, key="app/a"):
    name = uuid.uuid4().hex
    tried = {"read": is_allowed(etcd.get, key), "watch": may_watch(etcd, key),
             "grant": is_allowed(etcd.grant, 600), "write": is_allowed(etcd.put, key),
             "delete": is_allowed(etcd.call, "DeleteRange", key=key),
             "compact": is_allowed(etcd.call, "Compact", revision=2**50, past=["OUT_OF_RANGE"]),
             "users": is_allowed(etcd.call, "UserAdd", name=name, options={"no_password": True}),
             "roles": is_allowed(etcd.call, "RoleAdd", name=name)}
    return {right for right, allowed in tried.items() if allowed}


def cluster_rights_of(etcd):
    """It names a server that does not exist."""
    tried = {"Snapshot": is_allowed(etcd.collect, "Snapshot"),
             "MoveLeader": is_allowed(etcd.call, "MoveLeader", targetID=1,
                                      past=["FAILED_PRECONDITION"]),
             "MemberRemove": is_allowed(etcd.call, "MemberRemove", ID=1, past=["NOT_FOUND"])}
    return {right for right, allowed in tried.items() if allowed}


def enable_authentication(etcd, user="ann"):
    """The user may read and write below app/."""
    etcd.add_user("root", "root-password", "root")
    etcd.add_user(user, "user-password", "app", permType="READWRITE", **prefix("app/"))
    etcd.call("AuthEnable")


class Case(unittest.TestCase):
    def serve(self, kind, config=None):
        self.server = kind(config)
        self.addCleanup(self.server.close)
        return self.server.start()

    def client(self, token=None, credentials=None):
        return self.enterContext(Etcd(self.server.etcd_address, token, credentials))

    def user(self, name):
        password = "root-password" if name == "root" else "user-password"
        return self.client(self.client().log_in(name, password))

    def assert_stream_ends(self, stream):
        with self.assertRaises(EtcdError) as ended:
            stream.read()
        self.assertEqual(ended.exception.code, "UNAVAILABLE")


class AccessControl(Case):
    def test_each_conclave_token_has_the_rights_of_its_rules(self):
        server = self.serve(ClosedEtcdServer)
        rows = (('etcd = "write"', EVERYTHING, set()), ('etcd = "read"', READING, set()),
                ('acl = "write"', EVERYTHING, {"Snapshot"}), ('acl = "read"', set(), set()),
                ('operator = "write"', set(), {"MoveLeader", "MemberRemove"}),
                ('key_prefix "" { policy = "write" } key "app/a" { policy = "write" }', set(),
                 set()))
        tokens = [(server.token(rules), *rights) for rules, *rights in rows]
        tokens += [(MANAGER, EVERYTHING, CLUSTER_RIGHTS), (None, set(), set()),
                   (UNKNOWN_SECRET, set(), set())]
        for is_authenticating in (False, True):
            if is_authenticating:
                enable_authentication(self.client(MANAGER))
            for row, (token, rights, cluster_rights) in enumerate(tokens):
                with self.subTest(row=row, is_authenticating=is_authenticating):
                    self.assertEqual(rights_of(self.client(token)), rights)
                    self.assertEqual(cluster_rights_of(self.client(token)), cluster_rights)

    def test_an_etcd_user_has_its_roles_and_root_has_no_rights_on_the_cluster(self):
        self.serve(ClosedEtcdServer)
        enable_authentication(self.client(MANAGER))
        ann, root = self.user("ann"), self.user("root")
        self.assertEqual(rights_of(ann), READING | {"write", "delete"})
        self.assertEqual(rights_of(ann, "other"), {"grant"})
        self.assertEqual(code_of(ann.call, "Range", key="app/", range_end="b"), DENIED)
        self.assertEqual(code_of(ann.call, "Txn", failure=[put_op("other")]), DENIED)
        self.assertEqual(rights_of(root), EVERYTHING)
        self.assertEqual(cluster_rights_of(root), set())
        # Its token must not open the port once authentication is off.
        root.call("AuthDisable")
        self.assertEqual(rights_of(root), set())

    def test_a_client_without_a_token_has_the_anonymous_rule_until_authentication_is_on(self):
        server = self.serve(ClosedEtcdServer)
        nobody = self.client()
        for level, rights in (("read", READING), ("write", EVERYTHING)):
            policy = server.make("policy", Name=level, Rules=f'etcd = "{level}"')
            server.make(f"token/{ANONYMOUS}", Policies=[{"ID": policy["ID"]}])
            self.assertEqual(rights_of(nobody), rights)
        enable_authentication(self.client(MANAGER))
        self.assertEqual(rights_of(nobody), set())

    def test_the_default_policy_allow_opens_the_keys_but_not_the_backups(self):
        self.serve(ClosedEtcdServer, {"acl": {**CLOSED, "default_policy": "allow"}})
        self.assertEqual(rights_of(self.client()), EVERYTHING)
        self.assertNotIn("Snapshot", cluster_rights_of(self.client()))

    def test_the_gateway_takes_a_token_and_only_metrics_need_one_among_the_probes(self):
        server = self.serve(ClosedEtcdServer)
        reader = server.token('etcd = "read"')
        monitor = server.token('agent_prefix "" { policy = "read" }')

        def status(path, token=None, body=None):
            headers = {"Authorization": token} if token else {}
            return gateway(server.etcd_address, path, body, headers)[0]

        key = {"key": base64_of("a")}
        self.assertEqual([status("/v3/kv/range", token, key) for token in (reader, monitor, None)],
                         [200, 403, 403])
        self.assertEqual([status("/v3/kv/put", token, key) for token in (reader, MANAGER)],
                         [403, 200])
        self.assertEqual([status("/metrics", token) for token in (monitor, reader, None)],
                         [200, 403, 403])
        for path in ("/health", "/livez", "/readyz", "/version"):
            self.assertEqual(status(path), 200, path)

    def test_a_watch_gets_no_event_after_its_permission_is_revoked(self):
        server = self.serve(ClosedEtcdServer)
        manager, secret = self.client(MANAGER), server.token('etcd = "read"')
        accessor = server.get("/v1/acl/token/self", token=secret).json()["AccessorID"]
        enable_authentication(manager)
        for etcd, revoke in (
                (self.client(secret), lambda: server.delete(f"/v1/acl/token/{accessor}")),
                (self.user("ann"), lambda: manager.call("UserRevokeRole", name="ann", role="app"))):
            stream = etcd.watch(key="app/a")
            manager.put("app/a", "public")
            self.assertEqual(stream.read()["events"][0]["kv"]["value"], "public")
            revoke()
            manager.put("app/a", "secret")
            self.assert_stream_ends(stream)
            self.assertFalse(may_watch(etcd, "app/a"))

    def test_the_audit_log_has_writes_and_denials_but_no_secrets(self):
        server = self.serve(ClosedEtcdServer, {"audit": {"enabled": True}})
        manager = self.client(MANAGER)
        accessor = server.get("/v1/acl/token/self").json()["AccessorID"]
        manager.put("first", "a value")
        enable_authentication(manager)
        token = self.client().log_in("ann", "user-password")
        self.client(token).put("app/a", "a value")
        self.assertEqual(code_of(self.client(token).get, "first"), DENIED)

        def text():
            files = sorted(pathlib.Path(server.data_dir, "audit").glob("audit-*.json"))
            return "".join(file.read_text() for file in files)

        eventually(lambda: "KV/Range" in text() and text().endswith("\n"))
        payloads = [json.loads(line)["payload"] for line in text().splitlines()]
        logged = [(one["type"], one["auth"]["accessor_id"], one["allowed"], one.get("changes", []))
                  for one in payloads if "etcdserverpb.KV" in one["request"]["endpoint"]]
        self.assertEqual(logged, [
            ("EtcdEvent", accessor, True, [{"action": "etcd.put", "name": "first"}]),
            ("EtcdEvent", "etcd:ann", True, [{"action": "etcd.put", "name": "app/a"}]),
            ("EtcdEvent", "etcd:ann", False, [])])
        for secret in (MANAGER, token, "user-password", "root-password", "a value"):
            self.assertNotIn(secret, text())


class WithoutAccessControl(Case):
    def test_the_port_is_open_until_authentication_is_on(self):
        self.serve(EtcdServer)
        nobody = self.client()
        self.assertEqual(rights_of(nobody) | cluster_rights_of(nobody), EVERYTHING | CLUSTER_RIGHTS)
        enable_authentication(nobody)
        self.assertEqual(rights_of(nobody) | cluster_rights_of(nobody), set())
        self.assertEqual(cluster_rights_of(self.user("ann")), set())
        self.assertEqual(cluster_rights_of(self.user("root")), CLUSTER_RIGHTS)

    def test_a_restricted_http_api_cannot_be_reached_through_the_port(self):
        for restriction in ({"block_endpoints": ["/v1/snapshot"]},
                            {"allow_write_http_from": ["127.0.0.0/8"]}):
            with self.subTest(restriction):
                self.serve(EtcdServer, {"http_config": restriction})
                self.assertEqual(rights_of(self.client()), EVERYTHING)
                self.assertEqual(cluster_rights_of(self.client()), set())

    def test_writes_above_the_rate_are_refused_but_not_reads_and_keep_alives(self):
        limits = {"request_limits": {"mode": "enforcing", "write_rate": 1}}
        self.serve(EtcdServer, {"limits": limits})
        etcd = self.client()
        lease = etcd.grant(300)
        codes = [code_of(etcd.put, "a") for _ in range(300)]
        self.assertEqual(set(codes), {"OK", "RESOURCE_EXHAUSTED"})
        self.assertEqual(etcd.get("a")["version"], codes.count("OK"))
        for _ in range(50):
            self.assertEqual(etcd.call("LeaseKeepAlive", ID=lease)["TTL"], 300)

    def test_pages_of_other_sites_cannot_call_the_gateway(self):
        address = self.serve(EtcdServer).etcd_address
        key = {"key": base64_of("a")}
        for headers in ({"Origin": "https://other.example"}, {"Sec-Fetch-Site": "cross-site"},
                        {"Host": "other.example", "Accept-Language": "en"}):
            for path in ("/v3/kv/put", "/v3/kv/range"):
                self.assertEqual(gateway(address, path, key, headers)[0], 403, headers)
        self.assertIsNone(self.client().get("a"))
        self.assertEqual(gateway(address, "/v3/kv/put", key, {"Origin": f"http://{address}"})[0],
                         200)

    def test_a_users_token_works_on_every_server_until_a_new_password_or_a_restore(self):
        cluster = self.enterContext(EtcdCluster(3))
        self.server = cluster.followers()[0]
        enable_authentication(self.client())

        def codes(token):
            found = set()
            for member in cluster.members:
                with Etcd(member.etcd_address, token) as etcd:
                    found.add(code_of(etcd.get, "app/a"))
            return found

        first = self.client().log_in("ann", "user-password")
        self.assertEqual(codes(first), {"OK"})
        self.user("root").call("UserChangePassword", name="ann", password="new-password")
        self.assertEqual(codes(first), {"UNAUTHENTICATED"})
        second = self.client().log_in("ann", "new-password")
        self.assertEqual(codes(second), {"OK"})
        backup = self.server.get("/v1/snapshot").body
        self.assertEqual(self.server.put("/v1/snapshot", backup).status, 200)
        self.assertEqual(codes(second), {"UNAUTHENTICATED"})
        self.assertEqual(codes(self.client().log_in("ann", "new-password")), {"OK"})


class Authority:
    """A CA with a certificate for a server and one for a client."""

    def __init__(self, test):
        self.folder = pathlib.Path(test.enterContext(tempfile.TemporaryDirectory()))
        for words in ("ca create", "cert create -server", "cert create -client"):
            subprocess.run([binary(), "tls", *words.split()], cwd=self.folder, timeout=60,
                           capture_output=True, check=True)
        self.ca = self.folder / "consul-agent-ca.pem"
        self.identity = {"cert_file": str(self.folder / "dc1-server-consul-0.pem"),
                         "key_file": str(self.folder / "dc1-server-consul-0-key.pem")}
        self.verifying = {**self.identity, "ca_file": str(self.ca), "verify_incoming": True}

    def credentials(self, issuer=None):
        """Trusts this CA, and shows the client certificate of the `issuer`."""
        names = ("dc1-client-consul-0-key.pem", "dc1-client-consul-0.pem") if issuer else ()
        files = [self.ca, *(issuer.folder / name for name in names)]
        return grpc.ssl_channel_credentials(*(file.read_bytes() for file in files))


class Logins(Case):
    def test_a_conclave_token_with_the_rule_is_a_password_for_any_name(self):
        server = self.serve(ClosedEtcdServer)
        reader, other = server.token('etcd = "read"'), server.token('operator = "write"')
        for refusal in ("FAILED_PRECONDITION", "INVALID_ARGUMENT"):
            for name in ("ann", "nobody"):
                token = self.client().log_in(name, reader)
                self.assertEqual(rights_of(self.client(token)), READING)
            for password in (other, UNKNOWN_SECRET, "anonymous", ""):
                self.assertEqual(code_of(self.client().log_in, "ann", password), refusal)
            if refusal == "FAILED_PRECONDITION":
                enable_authentication(self.client(MANAGER))

    def test_a_token_in_use_outlives_one_that_is_not(self):
        self.serve(EtcdServer, {"etcd": {"token_ttl": "5s"}})
        enable_authentication(self.client())
        idle, busy = self.user("root"), self.user("root")
        end = time.monotonic() + 6
        while time.monotonic() < end:
            busy.get("a")
            time.sleep(0.1)
        self.assertEqual(code_of(idle.get, "a"), "UNAUTHENTICATED")


class Certificates(Case):
    def setUp(self):
        self.ca = Authority(self)

    def certified(self, token=None):
        return self.client(token, self.ca.credentials(self.ca))

    def test_a_certificate_may_do_everything_and_then_what_its_user_may(self):
        server = self.serve(ClosedEtcdServer, {"tls": {"etcd": self.ca.verifying}})
        self.assertEqual(rights_of(self.certified()), EVERYTHING)
        self.assertEqual(cluster_rights_of(self.certified()), set())
        # A token comes first.
        self.assertEqual(rights_of(self.certified(server.token('etcd = "read"'))), READING)
        enable_authentication(self.certified(), CERTIFIED_USER)
        self.assertEqual(rights_of(self.certified()), READING | {"write", "delete"})
        self.assertEqual(rights_of(self.certified(), "other"), {"grant"})

    def test_metrics_need_a_certificate_that_may_write_all_keys_or_the_probe_port(self):
        port = free_port()
        self.serve(ClosedEtcdServer,
                   {"tls": {"etcd": self.ca.verifying}, "ports": {"etcd_metrics": port}})
        context = ssl.create_default_context(cafile=self.ca.ca)
        context.load_cert_chain(self.ca.folder / "dc1-client-consul-0.pem",
                                self.ca.folder / "dc1-client-consul-0-key.pem")

        def status():
            return request(self.server.etcd_address, "GET", "/metrics", tls=context).status

        self.assertEqual(status(), 200)
        enable_authentication(self.certified(), CERTIFIED_USER)
        self.assertEqual(status(), 403)
        self.assertEqual(gateway(f"127.0.0.1:{port}", "/metrics")[0], 200)

    def test_doctor_reports_a_ca_that_is_not_enforced(self):
        tls = {**self.ca.verifying, "verify_incoming": False}
        self.serve(EtcdServer, {"ports": {"zookeeper_tls": free_port()},
                                "tls": {"etcd": tls, "zookeeper": tls}})
        said = " ".join(self.server.run("doctor").stdout.split())
        self.assertIn("although a CA is set in tls.etcd and tls.zookeeper", said)

    def test_other_clients_cannot_connect(self):
        self.serve(EtcdServer, {"tls": {"etcd": self.ca.verifying}})
        for credentials in (None, self.ca.credentials(), self.ca.credentials(Authority(self))):
            self.assertEqual(code_of(self.client(None, credentials).put, "a"), "UNAVAILABLE")
        self.assertIsNone(self.certified().get("a"))

    def test_a_certificate_counts_only_if_the_ports_own_ca_verifies_it(self):
        for tls in ({"etcd": {**self.ca.verifying, "verify_incoming": False}},
                    {"defaults": {"ca_file": str(self.ca.ca)},
                     "etcd": {**self.ca.identity, "verify_incoming": True}}):
            with self.subTest(tls):
                self.serve(ClosedEtcdServer, {"tls": tls})
                self.assertEqual(rights_of(self.certified()), set())
                self.assertEqual(rights_of(self.certified(MANAGER)), EVERYTHING)

    def test_the_port_does_not_get_around_the_client_certificates_of_https(self):
        for tls, rights in ((self.ca.identity, set()), (self.ca.verifying, CLUSTER_RIGHTS)):
            self.serve(EtcdServer, {"ports": {"https": free_port()},
                                    "tls": {"https": self.ca.verifying, "etcd": tls}})
            self.assertEqual(cluster_rights_of(self.certified()), rights)

    def test_changed_files_are_reloaded(self):
        self.serve(EtcdServer, {"tls": {"etcd": self.ca.identity}})
        successor = Authority(self)

        def code():
            return code_of(self.client(None, successor.credentials()).put, "a")

        self.assertEqual(code(), "UNAVAILABLE")
        for name, path in successor.identity.items():
            pathlib.Path(path).replace(self.ca.identity[name])
        eventually(lambda: code() == "OK", "the old certificate is served")


if __name__ == "__main__":
    unittest.main()
