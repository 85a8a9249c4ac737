"""etcd's files, users and limits in `conclave import` and `export`.

Oracle: docs/migrate/etcd.md, and what a real etcd said of its own files (data/record_member.py).
"""

import hashlib
import json
import os
import pathlib
import re
import signal
import subprocess
import tarfile
import tempfile
import unittest

from data.record_member import ARCHIVE
from etcd_client import ALL_KEYS, Etcd, EtcdServer, code_of, prefix
from security_test import MANAGER, ClosedEtcdServer, enable_authentication
from server_process import binary
from waiting import eventually

ANONYMOUS = "INVALID_ARGUMENT"  # "user name is empty"
ROOT = "root:root-password"
GUIDE = pathlib.Path(__file__).resolve().parents[3] / "docs/migrate/etcd.md"


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        with tarfile.open(ARCHIVE) as archive:
            archive.extractall(self.folder)
        self.answers = json.loads((self.folder / "answers.json").read_text())
        self.file = str(self.folder / "snapshot.db")

    def serve(self, config=None, kind=EtcdServer):
        server = self.enterContext(kind(config))
        server.url = f"etcd://{server.etcd_address}"
        server.anyone = self.enterContext(Etcd(server.etcd_address))
        return server

    def user(self, server, name="root", password="root-password"):
        return self.enterContext(Etcd(server.etcd_address, server.anyone.log_in(name, password)))

    def imports(self, server, *words, code=0):
        done = server.run("import", *words, server.url, timeout=120)
        self.assertEqual(done.returncode, code, done)
        return done.stdout + done.stderr

    def assert_untouched(self, server):
        self.assertEqual(server.anyone.call("UserList").get("users"), None)
        self.assertEqual(server.anyone.put("first"), 2)

    def assert_as_recorded(self, server):
        self.assertEqual(code_of(server.anyone.get, "large"), ANONYMOUS)
        root = self.user(server)
        for revision, kvs in self.answers["keys"].items():
            self.assertEqual(root.call("Range", revision=int(revision), **ALL_KEYS)["kvs"], kvs)
        compacted = self.answers["compacted"]
        self.assertEqual(code_of(root.get, "large", revision=compacted - 1), "OUT_OF_RANGE")
        stream = root.watch(start_revision=compacted + 1, **ALL_KEYS)
        self.addCleanup(stream.close)
        events = []
        while len(events) < len(self.answers["events"]):
            events += stream.read()["events"]
        self.assertEqual(events, self.answers["events"])
        leases = [root.call("LeaseTimeToLive", ID=lease, keys=True) for lease in (-7, 8)]
        self.assertEqual([(one["grantedTTL"], one.get("keys")) for one in leases],
                         [(3600, ["app/leased"]), (900, None)])
        self.assertEqual(root.call("UserList")["users"], ["ann", "certified", "root"])
        ann = self.user(server, "ann", "user-password")
        self.assertEqual(code_of(ann.get, "large"), "PERMISSION_DENIED")
        self.assertEqual(ann.get("app/counter")["version"], 4)
        self.assertEqual(root.revision(), self.answers["revision"])


class Files(Case):
    def test_a_snapshot_moves_in_and_out_with_its_history_leases_and_users(self):
        first, second, third = self.serve(), self.serve(), self.serve()
        self.assertIn("3 users and 2 roles would be", self.imports(first, "-dry-run", self.file))
        self.assertIn("No differences", self.imports(first, self.file))
        self.assert_as_recorded(first)
        backup, direct, offline = (str(self.folder / name) for name in ("b.snap", "1.db", "2.db"))
        for words in (["snapshot", "save", backup], ["export", "etcd", direct],
                      ["export", "etcd", "-snapshot", backup, offline]):
            done = first.run(*words)
            self.assertEqual(done.returncode, 0, done)
        self.assertEqual(pathlib.Path(direct).read_bytes(), pathlib.Path(offline).read_bytes())
        self.assertEqual(pathlib.Path(direct).stat().st_mode & 0o077, 0)
        self.assertIn("exists already", first.run("export", "etcd", direct).stderr)
        self.imports(second, direct)
        self.assert_as_recorded(second)
        self.assertIn("no checksum", self.imports(third, str(self.folder / "stopped")))
        self.assert_as_recorded(third)

    def test_a_bad_file_is_named_with_its_cause_and_changes_nothing(self):
        server = self.serve()
        whole = pathlib.Path(self.file).read_bytes()
        self.assertEqual(server.run("snapshot", "save", str(self.folder / "own")).returncode, 0)
        for name, content in {"empty": b"", "half": whole[:len(whole) // 2], "short": whole[:-5],
                              "flipped": whole[:9000] + b"?" + whole[9001:], "text": b"a"}.items():
            (self.folder / name).write_bytes(content)
        for name, cause in {"empty": "is empty", "half": "is truncated", "short": "is truncated",
                            "flipped": "checksum is wrong", "text": "not a snapshot of etcd",
                            "own": "conclave restore", "crashed": "1 write that the database may",
                            "stopped/member/wal": "not a data directory",
                            "missing": "No such file"}.items():
            self.assertIn(cause, self.imports(server, str(self.folder / name), code=1))
        self.assertIn("conclave import", server.run("snapshot", "restore", self.file).stderr)
        self.assert_untouched(server)

    def test_root_saves_the_keyspace_in_the_format_of_etcd_by_a_setting(self):
        for form, code in (("conclave", "PERMISSION_DENIED"), ("etcd", "OK")):
            server = self.serve({"etcd": {"snapshot_format": form}}, ClosedEtcdServer)
            self.imports(server, "-token", MANAGER, self.file)
            self.assertEqual(code_of(self.user(server).collect, "Snapshot"), code)
        ann = self.user(server, "ann", "user-password")
        self.assertEqual(code_of(ann.collect, "Snapshot"), "PERMISSION_DENIED")
        parts = self.user(server).collect("Snapshot")
        saved = "".join(part["blob"] for part in parts).encode("latin-1")
        self.assertEqual(saved[-32:], hashlib.sha256(saved[:-32]).digest())
        pathlib.Path(self.file).write_bytes(saved)
        other = self.serve()
        self.imports(other, self.file)
        self.assert_as_recorded(other)

    def test_an_export_has_the_deletes_that_can_still_be_watched(self):
        server = self.serve()
        for key in ("early", "late"):
            server.anyone.put(key)
            revision = server.anyone.call("DeleteRange", key=key)["header"]["revision"]
        server.anyone.call("Compact", revision=revision)
        self.assertEqual(server.run("export", "etcd", self.file + "2").returncode, 0)
        content = pathlib.Path(self.file + "2").read_bytes()
        self.assertIn(revision.to_bytes(8) + b"_" + bytes(8) + b"t\n\4late", content)
        self.assertNotIn(b"early", content)

    def test_a_second_etcd_goes_below_a_prefix(self):
        server = self.serve()
        server.anyone.put("own", "1")
        self.assertIn("-as PREFIX", self.imports(server, self.file, code=1))
        self.assertIn("admits any", self.imports(server, "-below", "/b/", self.file, code=1))
        self.imports(server, "-below", "/b/", "-allow-open", self.file)
        wanted = self.answers["keys"][str(self.answers["revision"])]
        self.assertEqual([(kv["key"], kv.get("value"), kv.get("lease"))
                          for kv in server.anyone.call("Range", **prefix("/b/"))["kvs"]],
                         [("/b/" + kv["key"], kv.get("value"), kv.get("lease")) for kv in wanted])
        self.assertEqual(server.anyone.get("own")["value"], "1")


class Guide(Case):
    def run_block(self, first_words, server=None):
        """Runs the guide's example that begins with these words, in the test's folder."""
        script = re.search(f"(?s)```sh\n({re.escape(first_words)}.*?)```", GUIDE.read_text())[1]
        script = script.replace("/etc/conclave/", "installed-")
        environment = {**os.environ, "BINARY": os.path.abspath(binary())}
        if server:
            environment["CONSUL_HTTP_ADDR"] = server.address
        done = subprocess.run(["sh", "-ec", 'conclave() { "$BINARY" "$@"; }\n' + script],
                              cwd=self.folder, env=environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done)

    def test_the_installed_configuration_does_not_advertise_the_old_etcd(self):
        (self.folder / "etcd.conf.yml").write_text("advertise-client-urls: http://old-etcd:2379\n")
        self.run_block("conclave convert etcd")
        installed = (self.folder / "installed-etcd.hcl").read_text()
        self.assertNotIn("old-etcd", installed)
        self.assertIn("snapshot_format", installed)

    def test_a_watcher_sees_a_key_return_from_a_nightly_snapshot(self):
        cluster = self.serve()
        self.imports(cluster, self.file)
        root = self.user(cluster)
        value = root.get("app/counter")["value"]
        root.call("DeleteRange", key="app/counter")
        stream = root.watch(key="app/counter", start_revision=root.revision() + 1)
        self.addCleanup(stream.close)
        self.run_block("conclave restore", cluster)
        self.assertEqual(stream.read()["events"][0]["kv"]["value"], value)


class Running(Case):
    def follow(self, *words):
        output = self.enterContext(tempfile.TemporaryFile("a+"))
        process = subprocess.Popen([binary(), "import", *words], stdout=output, stderr=output,
                                   stdin=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        process.printed = lambda: output.seek(0) or output.read()
        eventually(lambda: "Ctrl-C" in process.printed(), "no copy")
        return process

    def test_the_destination_is_never_more_open_than_the_source(self):
        old, new = self.serve(), self.serve()
        old.anyone.put("secret", "1")
        old.anyone.add_user("reader", "password", "all", permType="READWRITE", **ALL_KEYS)
        enable_authentication(old.anyone)
        refused = self.imports(new, "-once", "-from-user", "reader:password", old.url, code=1)
        self.assertIn("admits any", refused)
        process = self.follow("-from-user", ROOT, f"http://127.0.0.1:1,{old.url}", new.url)
        self.assertEqual(code_of(new.anyone.get, "secret"), ANONYMOUS)
        self.user(old).call("UserDelete", name="reader")
        self.user(old).call("UserChangePassword", name="ann", password="changed")
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(120), 0)
        self.assertEqual(self.user(new).call("UserList")["users"], ["ann", "root"])
        self.assertEqual(code_of(self.user(new, "ann", "changed").put, "app/a"), "OK")
        self.assertEqual(self.user(new).get("secret")["value"], "1")

    def test_an_import_can_be_aborted_and_made_again(self):
        old, new = self.serve(), self.serve()
        old.anyone.fill("bulk/", 1100)
        enable_authentication(old.anyone)
        process = self.follow("-from-user", ROOT, old.url, new.url)
        process.kill()
        process.wait()
        self.assertIn("-abort", self.imports(new, "-user", ROOT, self.file, code=1))
        self.assertIn("Deleted 1100 keys", self.imports(new, "-abort", "-user", ROOT))
        self.assertEqual(self.user(new).call("Range", **ALL_KEYS).get("kvs"), None)
        self.assertEqual(self.user(new).call("UserList")["users"], ["ann", "root"])
        unread = new.run("import", "-once", "-from-user", ROOT, old.url, new.url,
                         environment={"TMPDIR": str(self.folder / "missing")})
        self.assertIn("cannot read the source's users", unread.stderr)
        self.imports(new, "-once", "-from-user", ROOT, old.url)
        self.assertIn("no unfinished", self.imports(new, "-abort", "-user", ROOT, code=1))
        self.assertEqual(self.user(new).call("Range", count_only=True, **ALL_KEYS)["count"], 1100)
        self.assertEqual(self.user(new).call("UserList")["users"], ["ann", "root"])

    def test_the_later_of_two_imports_does_not_advise_deleting_the_keys(self):
        old, new = self.serve(), self.serve()
        old.anyone.put("key")
        process = self.follow(old.url, new.url)
        self.imports(new, "-once", old.url)
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(120), 1)
        self.assertNotIn("delete", process.printed())
        self.assertIn("as after another import", process.printed())

    def test_limits_are_checked_before_the_first_write(self):
        old = self.serve({"etcd": {"max_request_bytes": 3 << 20}})
        for number in range(28):
            old.anyone.put(f"large/{number}", "x" * 2_500_000)
        new = self.serve({"storage": {"quota_bytes": 64 << 20}})
        for mode in ("-dry-run", "-once"):
            said = self.imports(new, mode, f"http://{old.etcd_address}", code=1)
            self.assertRegex(said, "(?s)large/1.*etcd.max_request_bytes.*storage.quota_bytes")
        self.assert_untouched(new)


if __name__ == "__main__":
    unittest.main()
