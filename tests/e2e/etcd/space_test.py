"""The history and the alarm NOSPACE under a quota. Oracle:
"History and space" in docs/reference/etcd.md."""

import unittest

from etcd_client import Etcd, EtcdError, EtcdServer, code_of, gateway, prefix
from waiting import eventually

QUOTA_BYTES = 64 << 20
VALUE = "v" * (256 << 10)
VALUES_IN_QUOTA = QUOTA_BYTES // len(VALUE)
NO_SPACE = "etcdserver: mvcc: database space exceeded"


class Space(unittest.TestCase):
    def serve(self, config):
        self.server = self.enterContext(EtcdServer(config))
        self.etcd = self.enterContext(Etcd(self.server.etcd_address))

    def try_put(self, key):
        """False if there is no space."""
        try:
            return self.etcd.put(key, VALUE)
        except EtcdError as error:
            self.assertEqual((error.code, error.message), ("RESOURCE_EXHAUSTED", NO_SPACE))
            return False

    def alarms(self):
        return [one["alarm"] for one in self.etcd.call("Alarm").get("alarms", [])]

    def is_compacted(self, revision):
        return code_of(self.etcd.get, "a", revision=revision) == "OUT_OF_RANGE"

    def test_the_history_of_one_key_never_fills_the_quota_for_good(self):
        self.serve({"storage": {"quota_bytes": QUOTA_BYTES}})
        first = self.etcd.put("kept", "old")
        for _ in range(2 * VALUES_IN_QUOTA):
            eventually(lambda: self.try_put("a"), "the history is not compacted")
        self.assertTrue(self.is_compacted(first))
        self.assertEqual(self.etcd.get("a")["version"], 2 * VALUES_IN_QUOTA)
        self.assertEqual(self.etcd.get("kept")["value"], "old")
        eventually(lambda: not self.alarms(), "the alarm stays")

    def test_the_alarm_of_a_full_quota_ends_after_deletes(self):
        self.serve({"storage": {"quota_bytes": QUOTA_BYTES}})
        keys = []

        def is_full():
            # A burst is refused a little before the quota is full, and raises no alarm.
            while self.try_put(key := f"fill/{len(keys)}"):
                keys.append(key)
                self.assertLess(len(keys), 2 * VALUES_IN_QUOTA)
            return self.alarms() == ["NOSPACE"]

        eventually(is_full, "no alarm")
        self.assertIn("NOSPACE", self.etcd.call("Status")["errors"][0])
        self.assertEqual(gateway(self.server.etcd_address, "/health")[0], 503)
        self.assertEqual(self.etcd.get("fill/0")["value"], VALUE)
        self.assertEqual(self.etcd.call("DeleteRange", **prefix("fill/"))["deleted"], len(keys))
        eventually(lambda: not self.alarms(), "the alarm stays")
        eventually(lambda: self.try_put("again"), "puts are still refused")
        self.assertEqual(gateway(self.server.etcd_address, "/health")[0], 200)

    def test_an_alarm_that_was_raised_by_hand_survives_a_restart(self):
        self.serve({})
        alarm = {"memberID": self.etcd.call("Status")["header"]["member_id"], "alarm": "NOSPACE"}
        self.etcd.call("Alarm", action="ACTIVATE", **alarm)
        self.server.stop()
        self.server.start()
        self.etcd = self.enterContext(Etcd(self.server.etcd_address))
        self.assertEqual((self.alarms(), self.try_put("a")), (["NOSPACE"], False))
        self.etcd.call("Alarm", action="DEACTIVATE", **alarm)
        self.assertTrue(self.try_put("a"))

    def test_versions_beyond_the_retention_are_compacted(self):
        self.serve({"etcd": {"auto_compaction_retention": "1s"}})
        revisions = [self.etcd.put("a") for _ in range(3)]
        eventually(lambda: self.is_compacted(revisions[-2]), "nothing is compacted")
        self.assertEqual(self.etcd.get("a", revision=revisions[-1])["version"], 3)

    def test_a_number_of_revisions_is_retained(self):
        self.serve({"etcd": {"auto_compaction_revisions": 5}})
        revisions = [self.etcd.put("a") for _ in range(20)]
        eventually(lambda: self.is_compacted(revisions[-7]), "too little is compacted")
        self.assertFalse(self.is_compacted(revisions[-6]))


if __name__ == "__main__":
    unittest.main()
