#!/usr/bin/python3
"""Debian's python3-etcd3, which uses gRPC's C library, on one of three servers: ETCD_HOST."""

import io
import os
import unittest

import etcd3


class Etcd3Test(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # It is never closed, because the library's thread for watches would then raise an error.
        cls.client = etcd3.client(host=os.environ["ETCD_HOST"], timeout=30)

    def setUp(self):
        self.client.delete_prefix("py/")

    def value(self, key):
        return self.client.get(key)[0]

    def test_keys(self):
        self.client.put("py/a", b"\x00\xff")
        revision = self.client.put("py/b", "1").header.revision
        self.client.put("py/b", "2")
        value, meta = self.client.get("py/b")
        self.assertEqual((value, meta.version, meta.create_revision), (b"2", 2, revision))
        listed = self.client.get_prefix("py/", sort_order="descend")
        self.assertEqual([value for value, _ in listed], [b"2", b"\x00\xff"])
        self.assertTrue(self.client.delete("py/a"))
        self.assertFalse(self.client.delete("py/a"))

    def test_a_value_of_a_megabyte(self):
        value = os.urandom(1_000_000)
        self.client.put("py/big", value)
        self.assertEqual(self.value("py/big"), value)

    def test_transactions(self):
        self.assertTrue(self.client.put_if_not_exists("py/a", "1"))
        self.assertFalse(self.client.put_if_not_exists("py/a", "2"))
        self.assertFalse(self.client.replace("py/a", "2", "3"))
        self.assertTrue(self.client.replace("py/a", "1", "3"))
        do = self.client.transactions
        inner = do.txn([do.value("py/a") == "1"], [do.put("py/b", "yes")], [do.put("py/b", "no")])
        succeeded, _ = self.client.transaction([do.version("py/a") == 2], [inner], [])
        self.assertEqual((succeeded, self.value("py/b")), (True, b"no"))

    def test_watch(self):
        events, cancel = self.client.watch_prefix("py/", prev_kv=True)
        self.client.put("py/a", "1")
        self.client.delete("py/a")
        put, delete = next(events), next(events)
        cancel()
        self.assertIsInstance(put, etcd3.events.PutEvent)
        self.assertIsInstance(delete, etcd3.events.DeleteEvent)
        self.assertEqual((put.value, delete.prev_value), (b"1", b"1"))

    def test_watch_before_a_compaction(self):
        revision = self.client.put("py/a", "1").header.revision
        self.client.put("py/a", "2")
        self.client.compact(revision + 1, physical=True)
        with self.assertRaises(etcd3.exceptions.RevisionCompactedError):
            next(self.client.watch("py/a", start_revision=revision)[0])

    def test_lease(self):
        lease = self.client.lease(600)
        self.client.put("py/a", "1", lease=lease)
        self.assertEqual((lease.granted_ttl, list(lease.keys)), (600, [b"py/a"]))
        self.assertEqual([response.TTL for response in lease.refresh()], [600])
        lease.revoke()
        self.assertIsNone(self.value("py/a"))

    def test_lock(self):
        with self.client.lock("py", ttl=60) as lock:
            self.assertTrue(lock.is_acquired())
            self.assertFalse(self.client.put_if_not_exists(lock.key, "another"))
        self.assertFalse(lock.is_acquired())

    def test_cluster(self):
        names = sorted(member.name for member in self.client.members)
        self.assertEqual(names, ["s1", "s2", "s3"])
        self.assertIn(self.client.status().leader.name, names)
        self.assertEqual(list(self.client.list_alarms()), [])

    def test_snapshot(self):
        file = io.BytesIO()
        self.client.snapshot(file)
        self.assertEqual(file.tell() % 512, 32)  # Whole sectors, and their SHA-256.


if __name__ == "__main__":
    unittest.main()
