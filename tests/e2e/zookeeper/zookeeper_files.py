"""ZooKeeper's files for the tests of imports and exports: recorded ones, and logs that a test
writes."""

import json
import pathlib
import struct
import sys
import tarfile
import tempfile
import zlib

import zookeeper_wire as wire

sys.path.append(str(pathlib.Path(__file__).parent / "data"))
from record_ensemble import ARCHIVE

CONFIG = "/zookeeper/config"
LOG_HEADER = b"ZKLG" + struct.pack(">iq", 2, 0)


def zxid_of(file):
    return int(file.name.split(".")[1], 16)


def record_offsets(log):
    """Where each record begins, and where the last one ends."""
    data, offsets = log.read_bytes(), [16]
    while size := int.from_bytes(data[offsets[-1] + 8:offsets[-1] + 12], "big"):
        offsets.append(offsets[-1] + 12 + size + 1)
    return offsets


def flip(file, at):
    data = bytearray(file.read_bytes())
    data[at] ^= 0x40
    file.write_bytes(data)


def cut(file, size, zeros=0):
    file.write_bytes(file.read_bytes()[:size] + bytes(zeros))


def scratch_directory(test):
    scratch = tempfile.TemporaryDirectory()
    test.addCleanup(scratch.cleanup)
    return pathlib.Path(scratch.name)


# A transaction is its type, its body and its session.
def creation(path, data=b"", acl=wire.OPEN, owner=0):
    entries = b"".join(struct.pack(">i", perms) + wire.buffer(scheme) + wire.buffer(name)
                       for perms, scheme, name in acl)
    return 1, (wire.buffer(path) + wire.buffer(data) + struct.pack(">i", len(acl)) + entries
               + struct.pack(">?i", owner != 0, -1)), owner


def deletion(path):
    return 2, wire.buffer(path), 0


def session_start(session, timeout_ms):
    return -10, struct.pack(">i", timeout_ms), session


def records(first_zxid, transactions, time_ms=0):
    parts = []
    for zxid, (kind, body, session) in enumerate(transactions, first_zxid):
        txn = struct.pack(">qiqqi", session, 0, zxid, time_ms, kind) + body
        parts.append(wire.int64(zlib.adler32(txn)) + wire.buffer(txn) + b"B")
    return b"".join(parts)


def write_log(folder, first_zxid, transactions, time_ms=0):
    log = folder / f"log.{first_zxid:x}"
    log.write_bytes(LOG_HEADER + records(first_zxid, transactions, time_ms))
    return log


class Files:
    """A copy of the recorded directory, which a test may damage."""

    def __init__(self, test, moment="second"):
        self.data_dir = scratch_directory(test)
        self.folder = self.data_dir / "version-2"
        self.folder.mkdir()
        with tarfile.open(ARCHIVE) as archive:
            for member in archive:
                if member.name.startswith(f"{moment}/"):
                    name = member.name.split("/")[1]
                    (self.folder / name).write_bytes(archive.extractfile(member).read())
        self.answers = json.loads((self.folder / "answers.json").read_text())
        self.snapshots = sorted(self.folder.glob("snapshot.*"), key=zxid_of)
        self.logs = sorted(self.folder.glob("log.*"), key=zxid_of)

    def add_creations(self, nodes, owner=0):
        """Adds a log in which `nodes`, paths with their data, are created."""
        write_log(self.folder, self.answers["zxid"] + 1,
                  [creation(path, data, owner=owner) for path, data in nodes.items()])


def read_tree(client, top="/"):
    """In the form of the recorded answers."""
    found, level = {}, [top]
    while level:
        replies = client.pipeline([ask(path) for path in level
                                   for ask in (wire.get, wire.get_acl, wire.children)])
        assert {reply.code for reply in replies} == {"ok"}, level
        parents, level = level, []
        for path, node, acl, children in zip(parents, *(replies[n::3] for n in range(3))):
            found[path] = {"data": None if node["data"] is None else node["data"].hex(),
                           "stat": list(node["stat"]), "acl": list(map(list, acl["acl"]))}
            level += [f"{path.rstrip('/')}/{name}" for name in children["children"]]
    return found


def check_tree(test, client, nodes):
    """The client sees these nodes of ZooKeeper, but an empty configuration."""
    expected = dict(nodes)
    expected[CONFIG] = {"data": "", "acl": [[wire.READ, "world", "anyone"]],
                        "stat": list(wire.Stat(*expected[CONFIG]["stat"])._replace(length=0))}
    found = read_tree(client)
    test.assertCountEqual(found, expected)
    for path, node in expected.items():
        test.assertEqual(found[path], node, path)
