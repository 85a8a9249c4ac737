"""A failure that hits all servers at once never loses their data: external readers of the state, a
package rollback, or damaged files."""

import ctypes
import pathlib
import subprocess
import sys
import unittest

from cluster import Cluster
from waiting import eventually

READ_ONLY, NO_THREAD_SLOTS = 0x20000, 0x200000  # MDB_RDONLY, MDB_NOTLS
MAGIC, VERSION_AT = b"CNCLV", 8


def read_until_killed(directory):
    """Reads the state like mdb_copy or mdb_stat, using the servers' own LMDB library."""
    lmdb = ctypes.CDLL("liblmdb.so.0")
    environment, transaction = ctypes.c_void_p(), ctypes.c_void_p()
    assert lmdb.mdb_env_create(ctypes.byref(environment)) == 0
    flags = READ_ONLY | NO_THREAD_SLOTS
    assert lmdb.mdb_env_open(environment, directory.encode(), flags, 0o600) == 0
    assert lmdb.mdb_txn_begin(environment, None, READ_ONLY, ctypes.byref(transaction)) == 0
    print("reads", flush=True)
    sys.stdin.read()


class SharedCauses(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(3).start()
        cls.addClassCleanup(cls.cluster.close)

    def kill_all(self):
        for member in self.cluster.members:
            member.kill()

    def start_all(self):
        for member in self.cluster.members:
            member.start(wait=False)

    def files(self, member, pattern):
        return sorted(pathlib.Path(member.data_dir).glob(pattern))

    def check_all_is_there(self, key):
        self.cluster.wait_until_complete()
        self.assertEqual(self.cluster.leader().get(f"/v1/kv/{key}?raw").text(), "kept")
        for member in self.cluster.members:
            self.assertEqual(self.files(member, "damaged-*"), [])

    def start_a_reader(self, member):
        generation = self.files(member, "state/*/data.mdb")[-1].parent
        reader = subprocess.Popen([sys.executable, __file__, str(generation)],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addCleanup(reader.communicate)
        self.assertEqual(reader.stdout.readline(), b"reads\n")

    def test_external_readers_stay_open_while_all_servers_are_killed(self):
        self.cluster.write("before", "kept")
        for member in self.cluster.members:
            self.start_a_reader(member)
        for n in range(50):
            self.cluster.write(f"read/{n}", "x" * 1000)
        self.cluster.write("after", "kept")
        self.kill_all()
        self.start_all()
        self.check_all_is_there("before")
        self.check_all_is_there("after")

    def test_a_package_rollback_on_all_servers(self):
        self.cluster.write("rolled", "kept")
        self.kill_all()
        stamped = []
        for member in self.cluster.members:
            for path in self.files(member, "state/*/checkpoint.?"):
                with open(path, "r+b") as file:
                    self.assertTrue(file.read(VERSION_AT).startswith(MAGIC))
                    file.write(b"\2")
                stamped.append(path)
        self.start_all()
        for member in self.cluster.members:
            self.assertEqual(member.wait(), 1, member.log()[-2000:])
            self.assertIn("it has format 2, which this version does not support", member.log())
        for path in stamped:
            with open(path, "r+b") as file:
                file.seek(VERSION_AT)
                file.write(b"\1")
        self.start_all()
        self.check_all_is_there("rolled")

    def test_damage_on_all_servers_moves_no_files(self):
        """Damaged files stay in place, because an operator may be able to repair them."""
        for n in range(20):
            self.cluster.write(f"bulk/{n}", "x" * 2000)
        self.cluster.write("damaged", "kept")
        self.kill_all()
        before = {}
        for member in self.cluster.members:
            segment = self.files(member, "raft/wal/*.wal")[0]
            before[segment] = segment.read_bytes()
            damaged = bytearray(before[segment])
            damaged[8_000:8_100] = bytes(100)
            segment.write_bytes(damaged)
        self.start_all()
        for member in self.cluster.members:
            eventually(lambda member=member: "keeps the data and waits" in member.log(),
                       f"{member.node} takes its log for whole", self.cluster)
            member.stop()
        for segment, data in before.items():
            segment.write_bytes(data)
        self.start_all()
        self.check_all_is_there("damaged")


if __name__ == "__main__":
    if len(sys.argv) == 2 and pathlib.Path(sys.argv[1]).is_dir():
        read_until_killed(sys.argv[1])
    else:
        unittest.main()
