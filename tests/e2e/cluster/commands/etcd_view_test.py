"""/v1/etcd, and what `doctor`, `top` and `snapshot` say about the etcd keyspace."""

import base64
import json
import subprocess
import tempfile
import unittest
import urllib.parse

from cluster import Cluster
from http_client import request
from server_process import ServerProcess, binary, free_port
from waiting import eventually

MANAGER = "6ae0405b-9e34-4665-b481-08e1d7a6addc"
READS = ("keys", "key?key=a", "changes", "leases", "lease/ff")


def encoded(data):
    return base64.b64encode(data).decode()


def call(port, path, token="", **body):
    """Calls the JSON gateway of an etcd port."""
    answer = request(f"127.0.0.1:{port}", "POST", f"/v3/{path}", json.dumps(body, default=encoded),
                     {"Authorization": token} if token else {})
    assert answer.status == 200, answer.text()
    return answer.json()


def view(node, target, token=""):
    return node.get(f"/v1/etcd/{target}", headers={"X-Consul-Token": token} if token else {})


def statuses(node, token=""):
    return [view(node, target, token).status for target in READS]


def fill(port, token=""):
    call(port, "lease/grant", token, ID=255, TTL=600)
    call(port, "kv/put", token, key=b"a", value=b"1", lease=255)


class EtcdView(unittest.TestCase):
    def test_an_agent_pages_through_keys_and_leases(self):
        cluster = Cluster(2)
        port = cluster.members[0].ports["etcd"] = free_port()
        with cluster:
            agent = cluster.add_agent("agent-1").start().wait_until_listed()
            eventually(lambda: view(agent, "status").json()["Enabled"], "no port", cluster)
            fill(port)
            call(port, "lease/grant", ID=-1, TTL=600)
            names = [b"b\0", b"b+ &;", b"b\xff\xff", b"c"]
            large = bytes(range(256)) * 5000
            for name in names:
                call(port, "kv/put", key=name, value=large if name == b"c" else name, lease=-1)
            for node in (agent, cluster.members[1]):
                self.assertEqual(self.pages(node, "keys?prefix=b&limit=2", "Key"), names[:3])
                self.assertEqual(self.pages(node, "lease/ffffffffffffffff?limit=1"), names)
                self.assertEqual(view(node, "key?key=c").json()["Value"], encoded(large))
            self.assertEqual(view(agent, "keys?limit=1").json(), {"More": True, "Keys": [
                {"Key": "YQ==", "CreateRevision": 2, "ModRevision": 2, "Version": 1,
                 "Lease": "00000000000000ff"}]})
            self.assertEqual(view(agent, "key?key=b%FF%FF").json()["Value"], encoded(names[2]))
            self.assertEqual(view(agent, "keys?prefix=b&after=z").json()["Keys"], [])
            self.assertTrue(view(agent, "leases?limit=1").json()["More"])
            self.assertEqual(view(agent, "leases?after=ff").json(), {
                "More": False, "Leases": [{"ID": "ffffffffffffffff", "GrantedTTL": 600}]})
            self.assertIn(view(agent, "lease/ff").json()["TTL"], range(1, 601))
            for target, status in (("key?key=b", 404), ("lease/1", 404), ("lease/0", 404),
                                   ("key", 400), ("lease/x", 400), ("leases?after=-1", 400),
                                   ("keys?limit=0", 400), ("keys?limit=1001", 400)):
                self.assertEqual(view(agent, target).status, status, target)

            call(port, "maintenance/alarm", action="ACTIVATE", alarm="NOSPACE", memberID=1)
            found = agent.run("doctor", "-config=/nowhere").stdout
            self.assertIn("because of the alarm NOSPACE", found)
            self.assertIn("cannot fail over to server-1.", found)
            self.assertIn("etcd: 0 calls per second, 0 watchers, 5 keys, 2 leases, revision 6",
                          cluster.members[0].run("top", "-interval=100ms").stdout)

    def pages(self, node, target, member=None):
        keys = []
        while True:
            after = urllib.parse.quote(keys[-1]) if keys else ""
            page = view(node, f"{target}&after={after}").json()
            keys += [base64.b64decode(one[member] if member else one) for one in page["Keys"]]
            if not page["More"]:
                return keys

    def test_a_separator_lists_each_folder_once(self):
        port = free_port()
        with ServerProcess({"ports": {"etcd": port}}, dev=True) as server:
            for key in (b"/a", b"/a/", b"/a/1", b"/a/2/x", b"/a0", b"/b//c", b"z", b"\xff\xff"):
                call(port, "kv/put", key=key)
            for query, expected in (("separator=/", [b"/", b"z", b"\xff\xff"]),
                                    ("separator=/&prefix=/", [b"/a", b"/a/", b"/a0", b"/b/"]),
                                    ("separator=/&prefix=/a/", [b"/a/", b"/a/1", b"/a/2/"]),
                                    ("separator=/&prefix=/b/", [b"/b//"]),
                                    ("separator=%FF&prefix=%FF", [b"\xff\xff"])):
                for limit in (1, 100):
                    self.assertEqual(self.pages(server, f"keys?{query}&limit={limit}", "Key"),
                                     expected, query)

    def test_changes_are_listed_back_to_the_compaction(self):
        port = free_port()
        with ServerProcess({"ports": {"etcd": port}}, dev=True) as server:
            def changes(query):
                page = view(server, f"changes?{query}").json()
                listed = [f"{one['ModRevision']} {base64.b64decode(one['Key']).decode()} "
                          f"v{one['Version']}" for one in page["Changes"]]
                return listed, page["Truncated"], page["Next"]
            for key in (b"a1", b"a2", b"b", b"b"):
                call(port, "kv/put", key=key)
            call(port, "kv/deleterange", key=b"a", range_end=b"b")
            history = ["6 a1 v0", "6 a2 v0", "5 b v2", "4 b v1", "3 a2 v1", "2 a1 v1"]
            for query, expected in (("", (history, False, 0)),
                                    ("before=99", (history, False, 0)),
                                    ("limit=2", (history[:2], False, 6)),
                                    ("limit=1", (history[:1], True, 6)),
                                    ("limit=2&before=6", (history[2:4], False, 4)),
                                    ("prefix=b", (history[2:4], False, 0))):
                self.assertEqual(changes(query), expected, query)
            call(port, "kv/compaction", revision=5)
            self.assertEqual(changes(""), (history[:3], False, 0))
            for before in ("x", -1, 2**63):
                self.assertEqual(view(server, f"changes?before={before}").status, 400)

            # A page ends after 16 MiB of history, although nothing has matched.
            for _ in range(17):
                call(port, "kv/put", key=b"large", value=bytes(1 << 20))
            self.assertEqual(changes("prefix=b"), ([], False, 8))
            self.assertEqual(changes("prefix=b&before=8"), (["5 b v2"], False, 0))

    def test_access_control_needs_the_etcd_rule(self):
        port = free_port()
        access = {"enabled": True, "default_policy": "deny",
                  "tokens": {"initial_management": MANAGER}}
        server = ServerProcess({"acl": access, "ports": {"etcd": port}})
        self.addCleanup(server.close)
        server.start(wait=False)
        eventually(lambda: view(server, "status", MANAGER).status == 200)
        fill(port, MANAGER)

        def token(name, rules):
            manager = {"X-Consul-Token": MANAGER}
            server.put("/v1/acl/policy", {"Name": name, "Rules": rules}, headers=manager)
            return server.put("/v1/acl/token", {"Policies": [{"Name": name}]},
                              headers=manager).json()["SecretID"]
        reader = token("reader", 'etcd = "read"')
        other = token("other", 'operator = "read"\nkey_prefix "" { policy = "write" }')
        self.assertEqual(statuses(server, reader), [200] * len(READS))
        for secret in ("", "wrong", other):
            self.assertEqual(statuses(server, secret), [403] * len(READS))
        self.assertIn('etcd = "read"', view(server, "keys", other).text())
        self.assertEqual([view(server, "status", one).status for one in (reader, other)],
                         [403, 200])

    def test_a_user_of_etcd_sees_what_its_roles_allow(self):
        port = free_port()
        with ServerProcess({"ports": {"etcd": port}}) as server:
            fill(port)
            for name in ("root", "ann"):
                call(port, "auth/user/add", name=name, password="secret")
                call(port, "auth/role/add", name=name)
                call(port, "auth/user/grant", user=name, role=name)
            call(port, "auth/role/grant", name="ann", perm={"key": b"b", "range_end": b"c"})
            call(port, "auth/enable")
            root, ann = (call(port, "auth/authenticate", name=name, password="secret")["token"]
                         for name in ("root", "ann"))
            self.assertEqual(statuses(server), [403] * len(READS))
            self.assertIn("etcd's authentication is on", view(server, "keys").text())
            self.assertEqual(statuses(server, ann), [403] * len(READS))
            for target in ("keys?prefix=b", "changes?prefix=b"):
                self.assertEqual(view(server, target, ann).status, 200)
            self.assertEqual(statuses(server, root), [200] * len(READS))

    def test_http_does_not_bypass_the_certificates_of_the_etcd_port(self):
        with tempfile.TemporaryDirectory() as papers:
            for words in (("ca", "create"), ("cert", "create", "-server")):
                subprocess.run([binary(), "tls", *words], cwd=papers, check=True,
                               capture_output=True)
            tls = {"cert_file": f"{papers}/dc1-server-consul-0.pem", "verify_incoming": True,
                   "key_file": f"{papers}/dc1-server-consul-0-key.pem",
                   "ca_file": f"{papers}/consul-agent-ca.pem"}
            with ServerProcess({"ports": {"etcd": free_port()}, "tls": {"etcd": tls}}) as server:
                self.assertEqual(statuses(server), [403] * len(READS))
                self.assertIn("only clients with a certificate", view(server, "keys").text())

    def test_a_restore_says_what_becomes_of_the_keys(self):
        port = free_port()
        with (ServerProcess({"ports": {"etcd": port}}) as server,
              tempfile.NamedTemporaryFile() as file):
            def notes(snapshot):
                return server.request("POST", "/v1/operator/restore-plan", snapshot).json()["Notes"]
            empty = server.get("/v1/snapshot").body
            self.assertEqual(notes(empty), [])
            fill(port)
            filled = server.get("/v1/snapshot").body
            self.assertIn("Also restored: etcd keys (1) and leases (1).", notes(filled))
            self.assertIn("The snapshot has no etcd keys, so the restore deletes this "
                          "cluster's (1).", notes(empty))
            file.write(filled)
            file.flush()
            shown = server.run("snapshot", "inspect", file.name).stdout
            for kind in ("EtcdKey", "EtcdLease", "EtcdVersion"):
                self.assertRegex(shown, rf"{kind} +1 ")
            self.assertEqual(server.put("/v1/snapshot", empty).status, 200)
            self.assertEqual(view(server, "keys").json()["Keys"], [])


if __name__ == "__main__":
    unittest.main()
