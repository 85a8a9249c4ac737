"""`conclave import zookeeper` and `conclave zookeeper identity`. The files, and the answers that
they must lead to, are those of a real ZooKeeper (data/record_ensemble.py)."""

import contextlib
import http.server
import pathlib
import re
import socket
import subprocess
import sys
import threading
import unittest

import zookeeper_wire as wire
from cluster import Cluster
from server_process import binary, free_port
from zookeeper_client import ZooKeeperServer, code_of, connect
from zookeeper_files import (CONFIG, Files, check_tree, creation, cut, flip, record_offsets,
                             write_log, zxid_of)

sys.path.append(str(pathlib.Path(__file__).parent / "data"))
from record_ensemble import CREDENTIAL, HOUR_MS, THIRTY_YEARS_MS

# What ZooKeeper 3.9.7 wrote when it started from the recorded files (data/move_real_ensemble.py).
SNAPPY = pathlib.Path(__file__).parent / "data" / "snapshot.snappy"


@contextlib.contextmanager
def losing_answers(server):
    """A proxy that passes every request on, but loses the first answer to each."""
    seen = set()

    class Proxy(http.server.BaseHTTPRequestHandler):
        def do_PUT(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            answer = server.put(self.path, body)
            if body not in seen:
                seen.add(body)
                if len(seen) % 2 == 0:
                    return
                answer.status, answer.body = 500, b"leadership lost while committing log"
            self.send_response(answer.status)
            self.send_header("Content-Length", str(len(answer.body)))
            self.end_headers()
            self.wfile.write(answer.body)

        def log_message(self, *_):
            pass

    with http.server.HTTPServer(("127.0.0.1", 0), Proxy) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        try:
            yield f"127.0.0.1:{proxy.server_port}"
        finally:
            proxy.shutdown()


class Import(unittest.TestCase):
    maxDiff = 2000

    @classmethod
    def setUpClass(cls):
        cls.server = ZooKeeperServer({"zookeeper": {"max_session_timeout": "1h"}})
        cls.addClassCleanup(cls.server.close)
        cls.server.start()

    def run_import(self, *words, code=0):
        ran = self.server.run("import", *map(str, words), timeout=240)
        self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
        return ran.stdout + ran.stderr

    def replace_tree(self, files):
        return self.run_import("zookeeper", "-overwrite", files.data_dir)

    def client(self, **options):
        client = connect(self.server.zookeeper_address, timeout_ms=HOUR_MS, **options)
        self.addCleanup(client.drop)
        client.auth("digest", CREDENTIAL)
        return client

    def check_tree(self, files):
        check_tree(self, self.client(), files.answers["nodes"])

    def test_nodes_and_sequence_numbers_are_zookeepers(self):
        files = Files(self)
        said = self.replace_tree(files)
        self.assertIn(f"Read {files.snapshots[-1].name} and ", said)
        self.assertIn(f"zxid {files.answers['zxid']:#x}: {len(files.answers['nodes'])} nodes", said)
        self.check_tree(files)
        for top in ("/early", "/late"):  # From the snapshot, and from the log.
            for name, kind in (("container", "container"), ("multi", "container"), ("ttl", "ttl"),
                               ("multi/ttl", "ttl"), ("ephemeral", "ephemeral")):
                node = self.server.get(f"/v1/zookeeper/node?path={top}/{name}").json()
                ttl_ms = THIRTY_YEARS_MS if kind == "ttl" else 0
                self.assertEqual((node["Kind"], node["TTLMilliseconds"]), (kind, ttl_ms))
        expected = files.answers["next"]
        replies = self.client().pipeline(
            [wire.create(f"{path.rstrip('/')}/next-", flags=wire.SEQUENTIAL) for path in expected])
        self.assertEqual([reply.get("path") for reply in replies], list(expected.values()))
        self.assertGreater(replies[0].zxid, 3 << 32)

    def test_every_snapshot_and_the_log_alone_give_the_same_tree(self):
        files = Files(self)
        self.replace_tree(files)
        for snapshot in reversed(files.snapshots):
            snapshot.unlink()
            # ZooKeeper sets its configuration at each start, without a transaction.
            before = self.server.get(f"/v1/zookeeper/node?path={CONFIG}").json()
            said = self.run_import("zookeeper", files.folder)
            after = self.server.get(f"/v1/zookeeper/node?path={CONFIG}").json()
            self.assertIn(f"Wrote {'0 nodes' if before == after else '1 node'} and 2 sessions, "
                          "and deleted 0 nodes", said)

    def test_sessions_resume_with_their_nodes(self):
        files = Files(self)
        self.replace_tree(files)
        sessions = files.answers["sessions"]
        self.assertEqual(self.server.get("/v1/zookeeper/status").json()["Sessions"], len(sessions))
        self.assertEqual(code_of(self.client, session=sessions[0]["id"]), "SessionExpired")
        for session, top in zip(sessions, ("/early", "/late")):
            client = self.client(session=session["id"], password=bytes.fromhex(session["password"]),
                                 last_zxid=files.answers["zxid"])
            owned = [path for path, node in files.answers["nodes"].items()
                     if wire.Stat(*node["stat"]).owner == session["id"]]
            self.assertIn(f"{top}/ephemeral", owned)
            self.assertCountEqual(client.call(wire.ephemerals())["paths"], owned)
            client.close()
            self.assertIsNone(self.client().exists(f"{top}/ephemeral"))

    def test_a_second_import_writes_only_what_differs(self):
        first, second = Files(self, "first"), Files(self)
        self.replace_tree(first)
        self.check_tree(first)
        old, new = first.answers["nodes"], second.answers["nodes"]
        changed = sum(old.get(path) != node for path, node in new.items())
        self.assertIn(f"Wrote {changed} nodes and 2 sessions, and deleted "
                      f"{len(old.keys() - new.keys())} nodes",
                      self.run_import("zookeeper", second.data_dir))
        self.check_tree(second)

    def test_a_clients_write_is_not_lost_without_overwrite(self):
        files = Files(self)
        self.replace_tree(files)
        self.client().create("/mine")
        self.assertIn("-overwrite", self.run_import("zookeeper", files.data_dir, code=1))
        self.assertIn("Nothing was written",
                      self.run_import("zookeeper", "-dry-run", "-overwrite", files.data_dir))
        self.assertIsNotNone(self.client().exists("/mine"))
        self.assertIn("deleted 1 node.", self.run_import("-overwrite", "zookeeper", files.data_dir))
        self.check_tree(files)

    def test_several_requests_whose_answers_get_lost(self):
        files = Files(self)
        large = bytes(3_000_000)
        files.add_creations({"/many": large} | {f"/many/{n}": b"" for n in range(2100)})
        with losing_answers(self.server) as proxy:
            said = self.run_import("-http-addr", proxy, "zookeeper", "-overwrite", files.data_dir)
        self.assertIn("retrying", said)
        client = self.client()
        self.assertEqual(len(client.children("/many")), 2100)
        self.assertTrue(client.get("/many")[0] == large)
        files = Files(self)
        self.assertIn("deleted 2101 nodes", self.run_import("zookeeper", files.data_dir))
        self.check_tree(files)

    def test_identities(self):
        def identity(*words, code=0, **options):
            ran = self.server.run("zookeeper", "identity", *words, **options)
            self.assertEqual(ran.returncode, code, ran.stderr)
            return ran.stdout + ran.stderr

        self.assertIn("needs -password-file", identity("set", "sasl:carol", code=1))
        identity("set", "-password-file", "-", "sasl:carol", input_text=" two words \r\n\n")
        self.client().sasl("carol", " two words ")
        self.assertRegex(identity("list"), r"(?m)^sasl:carol +- +ok$")
        identity("delete", "sasl:carol")
        self.assertEqual(identity("list"), "There are no identities.\n")


class Reading(unittest.TestCase):
    """There is no agent, so an error about the files comes before anything is written."""

    def setUp(self):
        self.files = Files(self)

    def read(self, *words, code=0):
        words = words or [self.files.data_dir]
        flags = ["-http-addr", f"127.0.0.1:{free_port()}"] + ["-dry-run"] * (code == 0)
        ran = subprocess.run([binary(), "import", "zookeeper", *flags, *words],
                             capture_output=True, text=True, check=False)
        self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
        return ran.stdout + ran.stderr

    def check_all_is_read(self, said):
        answers = self.files.answers
        self.assertIn(f"up to zxid {answers['zxid']:#x}: {len(answers['nodes'])} nodes", said)

    def test_damaged_snapshots_are_skipped(self):
        compressed = [one for one in self.files.snapshots if one.suffix == ".gz"]
        *_, usable, flipped, short = [one for one in self.files.snapshots if one.suffix != ".gz"]
        cut(compressed[0], 1000)
        for snapshot in compressed[1:]:
            flip(snapshot, 1000)
        flip(flipped, flipped.read_bytes().index(bytes(range(256))))
        cut(short, 1000)
        said = self.read()
        self.assertEqual(len(re.findall("(?m)^Skipped ", said)), len(compressed) + 2)
        self.assertIn(f"{flipped.name}: its checksum is wrong", said)
        self.assertIn(f"Read {usable.name} and", said)
        self.check_all_is_read(said)

    def test_a_snappy_snapshot_is_read_and_a_damaged_one_skipped(self):
        snapshot = self.files.folder / f"snapshot.{self.files.answers['zxid']:x}.snappy"
        snapshot.write_bytes(SNAPPY.read_bytes())
        said = self.read()
        self.assertIn(f"Read {snapshot.name} and 0 transactions", said)
        self.check_all_is_read(said)
        cut(snapshot, 1000)
        self.assertIn(f"{snapshot.name}: it is incomplete or damaged", self.read())
        self.files.logs[-1].unlink()
        self.assertIn("the end of the log is missing", self.read(code=1))

    def test_zoo_cfg_names_the_directories(self):
        log_dir, config = self.files.data_dir / "the logs", self.files.data_dir / "zoo.cfg"
        log_dir.mkdir()
        for log in self.files.logs:
            log.rename(log_dir / log.name)
        config.write_text(f"\ufeffdataDir = {self.files.data_dir} \r\n#dataDir=/none\r\n"
                          f"\tdataLogDir:{log_dir}", encoding="utf-16-le")
        self.check_all_is_read(self.read(config))
        config.write_text("tickTime=2000\n")
        self.assertIn("no zoo.cfg with a dataDir", self.read(config, code=1))

    def test_the_log_in_another_directory(self):
        log_dir = self.files.data_dir / "logs"
        (log_dir / "version-2").mkdir(parents=True)
        for log in self.files.logs:
            log.rename(log_dir / "version-2" / log.name)
        self.assertIn("dataLogDir", self.read(code=1))
        self.check_all_is_read(self.read(self.files.data_dir, log_dir))
        self.assertIn("no-such", self.read(self.files.data_dir / "no-such", code=1))

    def test_a_torn_tail_is_left_out(self):
        self.files.snapshots[-1].unlink()  # It shows that there was one more transaction.
        log = self.files.logs[-1]
        *_, start, end = record_offsets(log)
        for size, zeros in ((end - 1, 4096), (start + 20, 0), (start + 6, 4096)):
            cut(log, size, zeros)
            self.assertIn(f"up to zxid {self.files.answers['zxid'] - 1:#x}:", self.read())

    def test_a_log_that_was_only_begun(self):
        (self.files.folder / f"log.{self.files.answers['zxid'] + 1:x}").touch()
        self.check_all_is_read(self.read())

    def test_a_damaged_record_is_refused(self):
        self.files.snapshots[-1].unlink()
        self.files.logs[-1].unlink()
        log = self.files.logs[-2]
        offsets = record_offsets(log)
        # A length, a body, and the body of the last record.
        for start, within in ((offsets[3], 8), (offsets[3], 40), (offsets[-2], 40)):
            flip(log, start + within)
            self.assertIn(f"{log.name}: it is damaged at byte {start};", self.read(code=1))
            flip(log, start + within)

    def test_missing_transactions_are_refused(self):
        for snapshot in self.files.snapshots[1:]:
            snapshot.unlink()
        second, third = self.files.logs[1:3]
        cut(second, record_offsets(second)[-2])
        self.assertIn(f"between zxid {zxid_of(third) - 2:#x} and {zxid_of(third):#x} are missing",
                      self.read(code=1))
        second.unlink()
        self.assertIn(f"between zxid {zxid_of(second) - 1:#x} and", self.read(code=1))

    def test_without_a_snapshot_the_log_must_be_whole(self):
        for file in self.files.snapshots + [log for log in self.files.logs if zxid_of(log) < 2**33]:
            file.unlink()
        self.assertIn("the log begins only at zxid 0x200000001", self.read(code=1))

    def test_a_log_that_ends_before_the_snapshot_is_refused(self):
        for log in self.files.logs[-2:]:
            log.unlink()
        self.assertIn("the end of the log is missing", self.read(code=1))

    def test_a_snapshot_without_its_log_needs_a_flag(self):
        snapshot = self.files.folder / f"snapshot.{self.files.answers['zxid']:x}.snappy"
        snapshot.write_bytes(SNAPPY.read_bytes())
        for logs, cause in ((self.files.logs[-3:], "the end of the log is missing"),
                            (self.files.logs[:-3], "there is no transaction log")):
            for log in logs:
                log.unlink()
            self.assertRegex(self.read(code=1), f"{cause}.*-snapshot-is-last")
            self.check_all_is_read(self.read("-snapshot-is-last", self.files.data_dir))

    def test_the_digests_of_whole_files_match_from_every_snapshot(self):
        for snapshot in reversed(self.files.snapshots):
            self.assertNotIn("digest", self.read())
            snapshot.unlink()

    def test_the_digest_shows_that_the_end_of_an_epoch_is_missing(self):
        for snapshot in self.files.snapshots[1:]:
            snapshot.unlink()
        self.files.logs[3].unlink()
        self.assertIn("at zxid 0x200000001, the tree does not have the digest", self.read(code=1))
        self.assertIn("Warning: The files do not match",
                      self.read("-ignore-mismatch", self.files.data_dir))

    def test_without_digests_a_skipped_epoch_is_named(self):
        write_log(self.files.folder, (4 << 32) + 1, [creation("/later")])
        (self.files.folder / "currentEpoch").write_text("5")
        said = self.read()
        self.assertIn("skips an epoch between", said)
        self.assertIn("has reached epoch 5", said)

    def test_a_log_of_another_ensemble_is_refused(self):
        for path in ("/early", "/other/child"):
            self.files.add_creations({path: b""})
            self.assertIn("the log does not fit the snapshot at the node /", self.read(code=1))

    def test_an_ephemeral_node_without_a_session_is_left_out(self):
        self.files.add_creations({"/orphan": b""}, owner=7)
        said = self.read()
        self.assertIn(f": {len(self.files.answers['nodes'])} nodes", said)
        self.assertIn("Left out 1 ephemeral node", said)

    def test_a_node_that_is_too_large_is_refused(self):
        self.files.add_creations({"/large": bytes(11 << 20)})
        self.assertRegex(self.read("-dry-run", self.files.data_dir, code=1),
                         r"The node /large has \d+ bytes, and at most 11534336")


class Surroundings(unittest.TestCase):
    def test_large_nodes_pass_an_agent(self):
        files = Files(self)
        files.add_creations({"/large": bytes(10_485_000)})
        with Cluster(1) as cluster:
            agent = cluster.add_agent("agent")
            agent.start()
            agent.wait_until_listed()
            ran = agent.run("import", "zookeeper", str(files.data_dir), timeout=240)
            self.assertEqual(ran.returncode, 0, ran.stderr)
            node = agent.get("/v1/zookeeper/node?path=/large")
            self.assertEqual(len(node.json()["Data"]), 13_980_000)
            self.assertNotIn("X-Conclave-Warning", node.headers)
            ran = agent.run("export", "zookeeper", str(files.data_dir / "back"), timeout=240)
            self.assertIn("-Djute.maxbuffer=10486030", ran.stdout, ran.stderr)

    def test_a_port_that_zookeeper_still_has_is_named(self):
        with socket.create_server(("127.0.0.1", free_port())) as taken:
            ran = subprocess.run(
                [binary(), "agent", "-dev", "-http-port", str(free_port()), "-zookeeper-port",
                 str(taken.getsockname()[1])], capture_output=True, text=True, timeout=60,
                check=False)
        self.assertIn("choose another port with -zookeeper-port", ran.stdout + ran.stderr)


if __name__ == "__main__":
    unittest.main()
