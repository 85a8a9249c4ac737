"""Consul snapshots: a snapshot from Consul 1.12.5 is restored and gives the same responses as that
Consul. It is then saved in Consul's format and compared record by record with an independent
decoder."""

import json
import lzma
import pathlib
import unittest

import msgpack
from server_process import ServerProcess
from snapshot_archives import archive_with_sums, files_of
from waiting import eventually

SAMPLE = pathlib.Path(__file__).parent / "consul-1.12.5"
STATE = (SAMPLE / "state.snap").read_bytes()

# Responses that do not come from the snapshotted state.
NOT_OF_THE_STATE = "/v1/event/list"
# Secrets of the snapshot's management token and of a token that may read app/.
MANAGER = "11111111-2222-3333-4444-555555555555"
READER = "aaaaaaaa-0000-4000-8000-00000000000f"
# Requests without a token use the management token.
CLOSED = {"acl": {"enabled": True, "default_policy": "deny",
                  "tokens": {"initial_management": MANAGER, "default": MANAGER}}}
# Fields that describe the running process, not the data.
VOLATILE = {"Output", "Status", "CreateIndex", "ModifyIndex", "Datacenters", "LTime"}
TOMBSTONE, INDEX, TOKEN, POLICY, ROLE = 5, 16, 17, 19, 23


def steady(value):
    if isinstance(value, dict):
        return {k: steady(v) for k, v in sorted(value.items()) if k not in VOLATILE}
    if isinstance(value, list):
        return sorted((steady(v) for v in value), key=lambda v: json.dumps(v, sort_keys=True))
    return value


def covers(got, want):
    """Compares two values, ignoring extra fields and treating null and empty as equal."""
    if want is None:
        return not got
    if isinstance(want, dict):
        return isinstance(got, dict) and all(k in got and covers(got[k], v)
                                             for k, v in want.items())
    if isinstance(want, list):
        return (isinstance(got, list) and len(got) == len(want)
                and all(covers(g, w) for g, w in zip(got, want)))
    return got == want


def decode(state, at):
    """Decodes the value at an offset with Debian's decoder; returns it and its end offset."""
    unpacker = msgpack.Unpacker(raw=True, strict_map_key=False)
    unpacker.feed(memoryview(state)[at:at + (1 << 20)])
    return unpacker.unpack(), at + unpacker.tell()


def records_of(state):
    """Returns the header, and (type, value) for each record."""
    header, at = decode(state, 0)
    records = []
    while at < len(state):
        kind = state[at]
        value, at = decode(state, at + 1)
        records.append((kind, value))
    return header, records


def comparable(value):
    """Strips the fields a restore changes. Go treats absent, null and empty values alike."""
    if isinstance(value, dict):
        return {k: comparable(v) for k, v in value.items() if k != b"ModifyIndex"} or None
    if isinstance(value, list):
        return [comparable(v) for v in value] or None
    return value


def as_reader(server, path):
    return server.get(path, headers={"X-Consul-Token": READER})


class ConsulSnapshot(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = ServerProcess(CLOSED).start()
        eventually(lambda: cls.server.get("/v1/acl/token/self").status == 200)
        cls.addClassCleanup(cls.server.close)
        cls.file = str(pathlib.Path(cls.server.data_dir).parent / "for-consul.snap")
        cls.restored = cls.server.run("snapshot", "restore", str(SAMPLE / "state.snap"))

    def test_a_restored_state_gives_the_same_responses_as_consul(self):
        self.assertEqual(self.restored.returncode, 0, self.restored.stderr)
        self.assertEqual(self.restored.stdout.splitlines()[0], "Restored snapshot")
        answers = json.loads(lzma.decompress((SAMPLE / "answers.json.xz").read_bytes()))
        for path, want in answers.items():
            if path.startswith(NOT_OF_THE_STATE):
                continue
            with self.subTest(path):
                got = steady(self.server.get(path).json())
                if path == "/v1/acl/policies":
                    # Consul 1.12 lacks it; the leader adds it within a second of the restore.
                    got = [one for one in got if one["Name"] != "builtin/global-read-only"]
                self.assertTrue(covers(got, want), f"is {json.dumps(got)[:800]}\n"
                                                   f"was {json.dumps(want)[:800]}")

    def test_a_snapshot_saved_for_consul_has_the_same_records(self):
        saved = self.server.run("snapshot", "save", "-format=consul", self.file)
        self.assertEqual(saved.returncode, 0, saved.stderr)
        files = files_of(pathlib.Path(self.file).read_bytes())
        meta = json.loads(files["meta.json"])
        self.assertEqual((meta["Version"], meta["Size"]), (1, len(files["state.bin"])))
        header, written = records_of(files["state.bin"])
        # Consul continues from this index; with a lower one, its changes would look old.
        self.assertEqual(header[b"LastIndex"], meta["Index"])
        _, sample = records_of(files_of(STATE)["state.bin"])
        at = 0
        written = [(kind, comparable(value)) for kind, value in written]
        for kind, value in sample:
            if kind == TOMBSTONE or (kind == INDEX and value[b"Key"] != b"acl-token-bootstrap"):
                continue  # A restore drops tombstones and assigns new indexes.
            value = comparable(value)
            if kind == TOKEN:  # Consul sorts tokens by secret.
                self.assertIn((kind, value), written)
                continue
            self.assertIn((kind, value), written[at:])
            at = written.index((kind, value), at)
        indexes = {value[b"Key"] for kind, value in written if kind == INDEX}
        self.assertLessEqual({b"kvs", b"nodes", b"service.postgres"}, indexes)

    def test_restored_tokens_keep_their_permissions(self):
        self.assertEqual(as_reader(self.server, "/v1/kv/app/config").status, 200)
        self.assertEqual(as_reader(self.server, "/v1/kv/many/0299").status, 403)

    def test_tokens_begin_to_work_when_access_control_is_switched_on(self):
        with ServerProcess() as open_server:
            restored = open_server.run("snapshot", "restore", str(SAMPLE / "state.snap"))
            self.assertIn("ACLPolicy 2, ACLRole 1, ACLToken 3", restored.stdout)
            self.assertEqual(as_reader(open_server, "/v1/kv/many/0299").status, 200)
            open_server.kill()
            open_server.config = CLOSED
            open_server.start()
            eventually(lambda: as_reader(open_server, "/v1/kv/app/config").status == 200)
            self.assertEqual(as_reader(open_server, "/v1/kv/many/0299").status, 403)

    def test_tokens_survive_native_snapshots(self):
        with ServerProcess() as server:
            server.run("snapshot", "restore", str(SAMPLE / "state.snap"))
            archive = server.get("/v1/snapshot").body
        self.assertEqual(json.loads(files_of(archive)["meta.json"])["Version"], 2,
                         "a real Consul must refuse it")
        with ServerProcess() as other:
            self.assertEqual(other.request("PUT", "/v1/snapshot", archive).status, 200)
            other.kill()
            other.start()
            again = other.get("/v1/snapshot?format=consul").body
        kinds = [kind for kind, _ in records_of(files_of(again)["state.bin"])[1]]
        self.assertEqual([kinds.count(kind) for kind in (TOKEN, POLICY, ROLE)], [3, 2, 1])

    def test_inspect_shows_the_contents(self):
        shown = self.server.run("snapshot", "inspect", str(SAMPLE / "state.snap"))
        self.assertEqual(shown.returncode, 0, shown.stderr)
        for row in (r"KVS +307 ", r"Register +11 ", r"ACLToken +3 ", r"Index +19 "):
            self.assertRegex(shown.stdout, rf"(?m)^ {row}")

    def test_damaged_snapshot_is_refused_and_changes_nothing(self):
        files = files_of(STATE)
        state = files["state.bin"]
        index = self.server.get("/v1/kv/app/config").index()
        last = state.rindex(b"many/0299")
        record = state.rindex(b"\x02\x87", 0, last)
        repeated = state[record:decode(state, record + 1)[1]]
        cases = {
            "cut": (state[:last], r"record \d+ \(KVS\) is damaged: it is truncated"),
            "no MessagePack": (state[:last - 5] + b"\xc1" + state[last - 4:],
                               r"record \d+ \(KVS\)"),
            "a number for a text": (
                state.replace(b"\xa3Key\xa9many/0299", b"\xa3Key\xcb12345678\x00"),
                r"record \d+ \(KVS\): Key is not a valid text"),
            "twice": (state + repeated, "duplicate records"),
        }
        for what, (damaged, expected) in cases.items():
            with self.subTest(what):
                answer = self.server.request("PUT", "/v1/snapshot",
                                             archive_with_sums(files["meta.json"], damaged))
                self.assertIn(answer.status, (400, 500))
                self.assertRegex(answer.text(), expected)
        self.assertEqual(self.server.get("/v1/kv/app/config").index(), index)
        answer = self.server.get("/v1/snapshot?format=etcd")
        self.assertEqual(answer.status, 400)


if __name__ == "__main__":
    unittest.main()
