"""A move from ZooKeeper and back: the checks before an import, -abort, -follow, -below, and
`conclave export zookeeper`. data/move_real_ensemble.py does a move with real servers."""

import pathlib
import queue
import signal
import stat
import subprocess
import sys
import threading
import unittest

import zookeeper_wire as wire
from server_process import binary
from waiting import eventually
from zookeeper_client import DEADLINE_S, ZooKeeperServer, connect, four_letters
from zookeeper_files import (CONFIG, Files, check_tree, creation, cut, deletion, read_tree,
                             records, scratch_directory, session_start, write_log)

sys.path.append(str(pathlib.Path(__file__).parent / "data"))
from record_ensemble import CREDENTIAL, HOUR_MS

EPOCH = 1 << 32


class WithServer(unittest.TestCase):
    maxDiff = 2000

    @classmethod
    def setUpClass(cls):
        cls.server = ZooKeeperServer({"zookeeper": {"max_session_timeout": "1h"},
                                      "storage": {"quota_bytes": 64 << 20}})
        cls.addClassCleanup(cls.server.close)
        cls.server.start()

    def conclave(self, *words, code=0):
        ran = self.server.run(*map(str, words), timeout=240)
        self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
        return ran.stdout + ran.stderr

    def run_import(self, *words, code=0):
        return self.conclave("import", "zookeeper", *words, code=code)

    def client(self, **options):
        client = connect(self.server.zookeeper_address, timeout_ms=HOUR_MS, **options)
        self.addCleanup(client.drop)
        client.auth("digest", CREDENTIAL)
        return client

    def ensemble(self, *transactions, time_ms=0):
        """The directory of a server that has logged these."""
        folder = scratch_directory(self)
        write_log(folder, EPOCH + 1, transactions, time_ms)
        return folder

    def is_open(self):
        return four_letters(self.server.zookeeper_address, "isro") == "rw"

    def names(self):
        return [name for name in self.server.get("/v1/zookeeper/node?path=/").json()["Children"]
                if name != "zookeeper"]


class Checks(WithServer):
    def test_both_runs_name_what_will_not_work(self):
        def guarded(path, scheme, name):
            return creation(path, acl=[(wire.ALL, scheme, name)])

        self.server.run("zookeeper", "identity", "set", "-password-file", "-", "sasl:known",
                        input_text="secret")
        folder = self.ensemble(
            session_start(1, 2 * HOUR_MS), session_start(2, 2000),
            creation("/large", bytes(1 << 20)), guarded("/a", "sasl", "broker7"),
            guarded("/b", "sasl", "known"), guarded("/c", "sasl", "hbase/host@REALM"),
            guarded("/d", "digest", f"solr:{'A' * 43}="), guarded("/e", "x509", "CN=app"),
            guarded("/f", "custom", "x"), creation("/zookeeper/quota/a"),
            creation("/zookeeper/quota/a/zookeeper_limits", b"count=5,bytes=-1"))
        for flags in (["-dry-run"], []):
            said = self.run_import(*flags, "-overwrite", folder)
            for warning in (
                    "/large, .*zookeeper.max_request_bytes", 'max_session_timeout = "7200000ms"',
                    'min_session_timeout = "2000ms"', "sasl:broker7, .*identity set",
                    "sasl:hbase/host@REALM, which needs Kerberos", "digest:solr, .*SHA-256",
                    "x509:CN=app, .*ports.zookeeper_tls", "custom:x, in a scheme",
                    "/a and 3 other nodes.*zookeeper.super_users", "cluster secure",
                    "quotas on /a .*storage.zookeeper_quotas"):
                self.assertRegex(said, f"(?m)^Warning: .*{warning}")
            self.assertNotIn("sasl:known", said)
            self.assertEqual("large" in self.names(), not flags)

    def test_a_tree_that_will_work_gets_no_warning(self):
        folder = self.ensemble(session_start(1, 30_000), creation("/a", b"1"))
        self.assertNotIn("Warning", self.run_import("-overwrite", folder))

    def test_an_obstacle_leaves_the_port_and_its_sessions_alone(self):
        self.run_import("-overwrite", self.ensemble(creation("/a")))
        client = self.client()
        live = client.create("/live-", flags=wire.EPHEMERAL_SEQUENTIAL)
        too_much = self.ensemble(*(creation(f"/{n}", bytes(1_000_000)) for n in range(70)))
        config = scratch_directory(self) / "zoo.cfg"
        config.write_text(f"dataDir={self.ensemble(creation('/a'))}\n"
                          "sessionRequireClientSASLAuth=true\n")
        would_open = self.ensemble(creation("/a", acl=[(wire.ALL, "world", "staff")]))
        self.assertIn("storage.quota_bytes", self.run_import("-overwrite", too_much, code=1))
        for source, advice in ((config, "cluster secure"), (would_open, "other than `anyone`")):
            for flags in (["-dry-run"], []):
                self.assertIn(advice, self.run_import(*flags, "-overwrite", source, code=1))
        self.assertIsNotNone(client.exists(live))

    def test_a_second_ensemble_does_not_replace_the_first(self):
        self.run_import("-overwrite", self.ensemble(creation("/a"), creation("/first")))
        second = self.ensemble(creation("/a"), creation("/second"), time_ms=5)
        self.assertRegex(self.run_import(second, code=1), "another ensemble.*-as.*-overwrite")
        self.assertEqual(self.names(), ["a", "first"])

    def test_an_abort_leaves_an_empty_tree_with_the_acl_of_its_root(self):
        self.run_import("-overwrite", self.ensemble(*(creation(f"/{n}") for n in range(2100))))
        self.assertIn("Nothing was changed", self.run_import("-abort"))
        acl = [(wire.READ, "world", "anyone")]
        client = self.client()
        self.assertEqual(client.set_acl("/", acl).children, 2101)
        for request in ({"Begin": True, "Overwrite": True},
                        {"Sessions": [{"ID": 7, "Timeout": HOUR_MS}]}):
            self.assertEqual(self.server.put("/v1/zookeeper/import", request).status, 200)
        self.assertFalse(self.is_open())
        self.assertIn("Deleted 2100 nodes", self.run_import("-abort"))
        self.assertEqual(self.server.get("/v1/zookeeper/status").json()["Sessions"], 0)
        client = self.client()
        self.assertEqual(client.children("/"), ["zookeeper"])
        self.assertEqual((client.get_acl("/")[0], client.exists("/").children), (acl, 1))


class Follower:
    """A running `conclave import zookeeper -follow`."""

    def __init__(self, test, folder):
        self.process = subprocess.Popen(
            [binary(), "import", "zookeeper", "-http-addr", test.server.address, "-follow",
             "-overwrite", folder], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.lines, self.said = queue.Queue(), ""
        reader = threading.Thread(target=self._read)
        reader.start()
        test.addCleanup(self.process.wait)
        test.addCleanup(reader.join)
        test.addCleanup(self.process.kill)
        self.wait_for("Following the log")

    def _read(self):
        with self.process.stdout as output:
            for line in output:
                self.lines.put(line)
        self.lines.put("")

    def wait_for(self, text):
        while line := self.lines.get(timeout=DEADLINE_S):
            self.said += line
            if text in line:
                return
        raise AssertionError(f"no {text!r} in {self.said}")

    def finish(self):
        self.process.send_signal(signal.SIGTERM)
        self.wait_for("The next zxid")
        assert self.process.wait(DEADLINE_S) == 0, self.said


def write_at(file, offset, data):
    with open(file, "r+b") as opened:
        opened.seek(offset)
        opened.write(data)
    return offset + len(data)


class Following(WithServer):
    def await_names(self, *names):
        eventually(lambda: self.names() == list(names), f"the root does not get {names}")

    def test_a_real_log_is_followed_across_files_and_an_epoch(self):
        first, second = Files(self, "first"), Files(self)
        follower = Follower(self, first.data_dir)
        for file in second.logs + second.snapshots:
            file.replace(first.folder / file.name)
        self.await_names(*sorted(path[1:] for path in second.answers["nodes"]
                                 if path.count("/") == 1 and path not in ("/", "/zookeeper")))
        self.assertFalse(self.is_open())
        follower.finish()
        self.assertNotIn("again", follower.said)
        self.assertEqual(self.server.get("/v1/zookeeper/status").json()["Sessions"], 2)
        # ZooKeeper sets its configuration at each start, without a transaction.
        second.answers["nodes"][CONFIG] = first.answers["nodes"][CONFIG]
        check_tree(self, self.client(), second.answers["nodes"])

    def test_a_record_counts_once_it_is_whole(self):
        folder = self.ensemble(creation("/a"))
        log = next(folder.iterdir())
        end = log.stat().st_size
        cut(log, end, zeros=1 << 20)
        follower = Follower(self, folder)
        more = records(EPOCH + 2, [creation("/b"), creation("/c", bytes(200_000))])
        end = write_at(log, end, more[:-10])
        self.await_names("a", "b")
        end = write_at(log, end, more[-10:])
        self.await_names("a", "b", "c")
        follower.process.send_signal(signal.SIGSTOP)
        write_at(log, end, records(EPOCH + 4, [deletion("/a"), creation("/orphan", owner=9)]))
        follower.process.send_signal(signal.SIGINT)
        follower.process.send_signal(signal.SIGCONT)
        follower.wait_for("The next zxid")
        self.assertNotIn("again", follower.said)
        self.assertEqual(self.client().children("/"), ["b", "c", "zookeeper"])

    def test_proposals_that_zookeeper_drops_are_dropped(self):
        folder = self.ensemble(creation("/a"), creation("/uncommitted"))
        follower = Follower(self, folder)
        write_log(folder, EPOCH + 1, [creation("/a")])
        write_log(folder, 2 * EPOCH + 1, [creation("/b")])
        follower.finish()
        self.assertIn("was truncated", follower.said)
        self.assertEqual(self.client().children("/"), ["a", "b", "zookeeper"])

    def test_a_snapshot_from_the_leader_is_read(self):
        first, second = Files(self, "first"), Files(self)
        follower = Follower(self, first.data_dir)
        follower.process.send_signal(signal.SIGSTOP)
        for file in second.logs[-2:] + second.snapshots[-1:]:
            file.replace(first.folder / file.name)
        follower.process.send_signal(signal.SIGCONT)
        follower.wait_for("Reading all files again")
        follower.finish()
        check_tree(self, self.client(), second.answers["nodes"])

    def test_the_port_stays_closed_while_zookeeper_has_its_log_open(self):
        folder = self.ensemble(creation("/a"))
        follower = Follower(self, folder)
        with open(next(folder.iterdir()), "ab"):
            follower.process.send_signal(signal.SIGINT)
            follower.wait_for("ZooKeeper still runs")
            self.assertFalse(self.is_open())
        follower.finish()
        self.assertEqual(self.client().children("/"), ["a", "zookeeper"])

    def test_the_port_stays_closed_while_an_idle_zookeeper_runs(self):
        folder = self.ensemble(creation("/a"))
        config = scratch_directory(self) / "zoo.cfg"
        config.write_text(f"dataDir={folder}\n")
        follower = Follower(self, folder)
        # The process has the arguments of a server, and no file open.
        with subprocess.Popen(["sh", "-c", "read -r _", "org.apache.zookeeper.server.Main",
                               "zoo.cfg"], cwd=config.parent, stdin=subprocess.PIPE):
            follower.process.send_signal(signal.SIGINT)
            follower.wait_for("ZooKeeper still runs")
        follower.finish()

    def test_an_aborted_import_does_not_report_success(self):
        follower = Follower(self, self.ensemble(creation("/a")))
        self.run_import("-abort")
        follower.process.send_signal(signal.SIGINT)
        follower.wait_for("the import was aborted")
        self.assertEqual(follower.process.wait(DEADLINE_S), 1)


class Subtrees(WithServer):
    def test_a_tree_below_a_path_keeps_its_stats_and_disturbs_no_client(self):
        files, client = Files(self), self.client()
        client.create("/mine", flags=wire.EPHEMERAL)
        client.children("/", watch=True)
        self.run_import("-below", "/second", files.data_dir)
        self.assertEqual(client.event()[:2], ("children", "/"))
        self.assertGreater(client.set("/mine", b"1").mzxid, 3 * EPOCH)
        found = read_tree(client, "/second")
        expected = {f"/second{path}": node for path, node in files.answers["nodes"].items()
                    if not wire.Stat(*node["stat"]).owner and path != "/"
                    and not path.startswith("/zookeeper")}
        self.assertCountEqual(found, [*expected, "/second"])
        for path, node in expected.items():
            old = wire.Stat(*node["stat"])
            gone = old.children - sum(one.rpartition("/")[0] == path for one in expected)
            old = old._replace(children=old.children - gone, cversion=old.cversion + gone)
            self.assertEqual(found[path], {**node, "stat": list(old)}, path)
        self.assertEqual(client.create("/second/still/3/next-", flags=wire.SEQUENTIAL),
                         "/second" + files.answers["next"]["/still/3"])
        for below, cause in (("/second", "exists"), ("/no/such", "/no does not exist"),
                             ("/mine/a", "is ephemeral"), ("/zookeeper/a", "outside /zookeeper")):
            self.assertIn(cause, self.run_import("-below", below, files.data_dir, code=1))
        self.assertIn("-overwrite", self.run_import(files.data_dir, code=1))

    def test_a_subtree_goes_to_another_path_in_several_requests(self):
        folder = self.ensemble(creation("/kafka", b"top"), creation("/kafka2"),
                               *(creation(f"/kafka/{n}") for n in range(450)))
        self.assertIn("Wrote 451 nodes", self.run_import("-path", "/kafka", "-below", "/k", folder))
        data, top = self.client().get("/k")
        self.assertEqual((data, top.children, top.cversion), (b"top", 450, 450))
        self.assertIn("no node /none",
                      self.run_import("-path", "/none", "-below", "/n", folder, code=1))


class Export(WithServer):
    def export(self, *flags, code=0):
        folder = scratch_directory(self) / "data"
        return folder, self.conclave("export", "zookeeper", *flags, folder, code=code)

    def test_an_export_gives_the_same_tree_and_sessions_again(self):
        files = Files(self)
        self.run_import("-overwrite", files.data_dir)
        client = self.client()
        client.create("/new", None, wire.EPHEMERAL)
        client.create("/early/new-", b"1", wire.SEQUENTIAL)
        before, seen = read_tree(client), client.sync()
        folder, said = self.export()
        for note in ("3 sessions", "extendedTypesEnabled", "JAAS", "1 session that began here"):
            self.assertIn(note, said)
        written = {file.name: file for file in (folder / "version-2").iterdir()}
        zxid = int(written["currentEpoch"].read_text()) * EPOCH
        self.assertGreater(zxid, seen)
        self.assertCountEqual(written, ["acceptedEpoch", "currentEpoch", f"snapshot.{zxid:x}"])
        self.assertEqual({stat.S_IMODE(file.stat().st_mode) for file in written.values()}, {0o600})
        self.assertIn("has files", self.conclave("export", "zookeeper", folder, code=1))
        self.assertIn("Wrote 0 nodes and 3 sessions, and deleted 0 nodes",
                      self.run_import("-overwrite", "-snapshot-is-last", folder))
        session = files.answers["sessions"][0]
        resumed = self.client(session=session["id"], password=bytes.fromhex(session["password"]))
        self.assertEqual(read_tree(resumed), before)

    def test_a_subtree_of_a_saved_snapshot_keeps_its_ancestors(self):
        paths = ("/a", "/a/b", "/a/b/c", "/a/b2", "/z")
        self.run_import("-overwrite", self.ensemble(*map(creation, paths)))
        saved = scratch_directory(self) / "backup.snap"
        self.conclave("snapshot", "save", saved)
        self.client().create("/a/b/later")
        folder, _ = self.export("-snapshot", saved, "-path", "/a/b")
        self.run_import("-overwrite", "-snapshot-is-last", folder)
        found = [path for path in read_tree(self.client()) if "zookeeper" not in path]
        self.assertCountEqual(found, ["/", "/a", "/a/b", "/a/b/c"])
        self.assertIn("no node /none", self.export("-snapshot", saved, "-path", "/none", code=1)[1])
        cut(saved, saved.stat().st_size // 2)
        self.assertFalse(self.export("-snapshot", saved, code=1)[0].exists())

    def test_an_unfinished_import_is_not_exported(self):
        self.server.put("/v1/zookeeper/import", {"Begin": True, "Overwrite": True})
        self.addCleanup(self.run_import, "-abort")
        self.assertIn("unfinished import", self.export(code=1)[1])


if __name__ == "__main__":
    unittest.main()
