"""Backups that prove themselves, and storage that is slow, choosy or partly broken."""

import json
import os
import pathlib
import time
import unittest

from backed_up import BACKUP, BackupTest, changes_in, make_key, parts_of, seconds_of, snapshots_in
from destinations import MockS3, error, flipped


class ChoosyS3(MockS3):
    """`veto(method, name)` may answer in the place of the service."""

    def veto(self, method, name):
        return None

    def answer(self, method, name, query, body):
        return self.veto(method, name) or super().answer(method, name, query, body)


class Proof(BackupTest):
    def test_damage_is_found_by_the_next_test_and_repaired(self):
        _, public = make_key(self.scratch / "backup")
        for key in ("", pathlib.Path(public).read_text()):
            with self.subTest(encrypted=bool(key)):
                self.must("DELETE", BACKUP)
                first = self.schedule(self.directory, PublicKey=key)
                [part] = parts_of(self.directory, first)
                self.directory[part] = flipped(self.directory[part])
                # The test is due after half an interval, and the next snapshot after a whole one.
                age_s = time.time() - seconds_of(self.report()["Last"]["Time"])
                self.schedule(self.directory, PublicKey=key, Interval=f"{2 * age_s + 10:.0f}s")
                test = self.soon(lambda: (test := self.report()["Test"]) and not test["Error"]
                                 and test, "no test passes")
                self.assertEqual(test["Built"], not key)
                self.assertNotEqual(test["Snapshot"], f"{first}/")
                line = f"the test of the backups failed: {part}"
                self.soon(lambda line=line: line in self.server.log(), "the damage is not logged")

    def test_the_report_has_the_moments_that_can_be_restored(self):
        self.schedule(self.directory)
        self.ship("n", "1")
        report = self.report()
        self.assertEqual(report["Restorable"],
                         [{"From": report["Last"]["Time"], "Until": report["RestorableUntil"]}])

    def test_a_destination_that_does_not_work_replaces_none(self):
        self.schedule(self.directory)
        with MockS3() as storage, storage.failing("denied"):
            printed = self.conclave("backup", "schedule", "-to", storage.destination, code=1)
        self.assertIn("The schedule stays as it was", printed)
        self.assertEqual(self.report()["Schedule"]["Destination"], self.directory.destination)

    def test_slow_down_is_not_damage(self):
        storage = self.enterContext(ChoosyS3())
        self.write("n", "kept")
        self.schedule(storage)
        self.stop_backups()
        refusals = iter(range(5))  # More than the attempts at other failures.
        storage.veto = lambda _, name: ("part-" in name and next(refusals, None) is not None
                                        and error(503, "SlowDown"))
        self.assertNotIn("Warning", self.assert_restores(storage, "n", "kept"))
        storage.veto = lambda _, name: "part-" in name and error(500, "InternalError")
        self.assertNotIn("no earlier snapshot", self.restore(storage, code=1))

    def test_old_objects_block_neither_snapshots_nor_retention(self):
        storage = self.enterContext(ChoosyS3())
        first = self.schedule(storage, Retain=1)
        old = set(storage)
        storage.veto = lambda _, name: name in old and error(400, "KMS.DisabledException")
        self.soon(lambda: len(snapshots_in(storage)) > 1, "no snapshot follows")
        second = snapshots_in(storage)[-1]
        self.request_snapshot()
        self.soon(lambda: second not in snapshots_in(storage), "retention stops at the first")
        self.assertIn(first, snapshots_in(storage))

    def test_requests_share_connections_and_take_parameters_and_profiles(self):
        storage = self.enterContext(MockS3())
        storage.destination += "&sse_kms_key_id=alias/backups&storage_class=STANDARD_IA"
        self.schedule(storage)
        for number in range(10):
            self.ship("n", str(number))
        self.stop_backups()
        self.assertLess(len(storage.peers), len(changes_in(storage)))
        self.assertEqual(storage.upload_settings, {("aws:kms", "alias/backups", "STANDARD_IA")})
        key = self.scratch / "key.json"
        key.write_text(json.dumps({"Version": 1, "AccessKeyId": "PROFILE", "SecretAccessKey": "x"}))
        (self.scratch / "config").write_text(
            f"[profile backup]\ncredential_process = cat '{key}'\n")
        done = self.server.run("backup", "verify", "-from", storage.destination, environment={
            "AWS_ACCESS_KEY_ID": "", "AWS_PROFILE": "backup",
            "AWS_CONFIG_FILE": str(self.scratch / "config")})
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("PROFILE", storage.access_keys)

    def test_a_setgid_directory_is_shared_with_its_group(self):
        root = pathlib.Path(self.directory.destination)
        root.mkdir(exist_ok=True)
        root.chmod(0o2770)
        self.schedule(self.directory)
        self.stop_backups()
        for path in root.rglob("*"):
            self.assertEqual(os.stat(path).st_mode & 0o067, 0o060, path)


if __name__ == "__main__":
    unittest.main()
