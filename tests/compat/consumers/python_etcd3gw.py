"""OpenStack's etcd3gw, which uses the JSON gateway, on one of three servers: ETCD_HOST."""

import os
import queue
import unittest

import etcd3gw
from etcd3gw.watch import Watcher

DEADLINE_S = 30


class Etcd3gwTest(unittest.TestCase):
    def setUp(self):
        self.client = etcd3gw.client(host=os.environ["ETCD_HOST"], timeout=DEADLINE_S)
        self.client.delete_prefix("gw/")

    def watch(self, key, **options):
        """Returns a function that waits for the next event's type and value."""
        events = queue.Queue()
        self.addCleanup(Watcher(self.client, key, events.put, **options).stop)

        def next_event():
            event = events.get(timeout=DEADLINE_S)
            return event.get("type", "PUT"), event["kv"].get("value")
        return next_event

    def revision_of(self, key):
        return int(self.client.get(key, metadata=True)[0][1]["mod_revision"])

    def test_keys(self):
        self.client.put("gw/a", b"\x00\xff")
        self.client.put("gw/b", "1")
        self.assertEqual([value for value, _ in self.client.get_prefix("gw/")], [b"\x00\xff", b"1"])
        self.assertTrue(self.client.delete("gw/a"))
        self.assertEqual(self.client.get("gw/a"), [])

    def test_transactions(self):
        self.assertTrue(self.client.create("gw/a", "1"))
        self.assertFalse(self.client.create("gw/a", "2"))
        self.assertFalse(self.client.replace("gw/a", "2", "3"))
        self.assertTrue(self.client.replace("gw/a", "1", "3"))
        self.assertEqual(self.client.get("gw/a"), [b"3"])

    def test_a_watch_sees_new_changes(self):
        self.client.put("gw/a", "0")
        next_event = self.watch("gw/a", start_revision=self.revision_of("gw/a") + 1)
        self.client.put("gw/a", "1")
        self.client.delete("gw/a")
        self.assertEqual([next_event(), next_event()], [("PUT", b"1"), ("DELETE", None)])

    def test_a_watch_resumes_at_a_revision(self):
        self.client.put("gw/a", "1")
        first = self.revision_of("gw/a")
        self.client.put("gw/a", "2")
        next_event = self.watch("gw/a", start_revision=first)
        self.assertEqual([next_event(), next_event()], [("PUT", b"1"), ("PUT", b"2")])
        self.client.put("gw/a", "3")
        self.assertEqual(next_event(), ("PUT", b"3"))

    def test_a_lease_is_renewed_and_revoked(self):
        lease = self.client.lease(ttl=600)
        self.client.put("gw/a", "1", lease=lease)
        self.assertEqual((lease.keys(), lease.refresh()), ([b"gw/a"], 600))
        self.assertTrue(lease.revoke())
        self.assertEqual(self.client.get("gw/a"), [])

    def test_a_lease_expires(self):
        self.client.put("gw/a", "0")
        next_event = self.watch("gw/a", start_revision=self.revision_of("gw/a") + 1)
        self.client.put("gw/a", "1", lease=self.client.lease(ttl=3))
        self.assertEqual([next_event(), next_event()], [("PUT", b"1"), ("DELETE", None)])
        self.assertEqual(self.client.get("gw/a"), [])

    def test_a_lock_has_one_holder(self):
        first, second = self.client.lock("door", ttl=600), self.client.lock("door", ttl=600)
        self.assertEqual((first.acquire(), second.acquire()), (True, False))
        self.assertEqual((first.is_acquired(), first.refresh()), (True, 600))
        self.assertEqual((second.release(), first.release()), (False, True))
        self.assertTrue(second.acquire())


if __name__ == "__main__":
    unittest.main()
