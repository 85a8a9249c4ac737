"""Storage that is full, slow, away or wrong: writes go on, memory is bounded, older backups stay,
the metrics tell, and backups resume by themselves."""

import os
import pathlib
import subprocess
import tempfile
import time
import unittest

from backed_up import BACKUP, BackupTest, moment, snapshots_in
from destinations import Directory, MockS3

BUFFER_BYTES_MAX = 64 << 20
VALUE_BYTES = 500_000


class StorageFaults(BackupTest):
    def setUp(self):
        super().setUp()
        self.storage = self.enterContext(MockS3())

    def assert_failing(self, objects, says):
        """A snapshot is requested and fails, and those before it stay."""
        good, failures = snapshots_in(objects), self.metrics()["failures"]
        logged = self.server.log().count("cannot make a snapshot")
        self.request_snapshot()
        self.soon(lambda: self.server.log().count("cannot make a snapshot") > logged,
                  "the failure is not logged")

        def is_reported():
            self.write("during", os.urandom(8).hex())
            metrics = self.metrics()
            return (metrics["failing"] == 1 and metrics["failures"] > failures
                    and min(metrics["lag_seconds"], metrics["age_seconds"]) >= 1)
        self.soon(is_reported, "the metrics do not show the failure")
        report = self.report()
        self.assertRegex(report["Error"], says)
        self.assertEqual(report["Last"]["Name"].removesuffix("/"), good[-1])
        self.assertEqual(snapshots_in(objects), good)

    def assert_resumes(self, objects):
        newest = self.wait_for_snapshot()
        self.wait_for_shipment()
        self.soon(lambda: snapshots_in(objects) == [newest], "older snapshots stay")
        self.soon(lambda: self.metrics()["failing"] == 0 and not self.report()["Error"],
                  "the error stays")

    def test_a_repeated_schedule_reports_a_new_attempt(self) -> None:
        mount = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "mount")
        mount.touch()
        for _ in range(2):
            self.conclave("backup", "schedule", "-to", f"{mount}/backups", code=1)
        mount.unlink()
        self.conclave("backup", "schedule", "-to", f"{mount}/backups")
        self.assertIsNotNone(self.report()["Last"])

    def test_errors_are_reported_and_delete_nothing(self):
        self.schedule(self.storage, Retain=1)
        for fault, says in (("full", "507"), ("broken", "500"), ("denied", "AccessDenied"),
                            ("away", "s3://backups/site"), ("garbling", "reads back differently")):
            with self.subTest(fault):
                with self.storage.failing(fault):
                    self.assert_failing(self.storage, says)
                    self.write("n", fault)
                self.assert_resumes(self.storage)
        self.stop_backups()
        self.assert_restores(self.storage, "n", "garbling")

    def test_a_full_directory(self):
        disk = Directory(self.scratch / "disk")
        if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1m", "none", disk.path],
                          capture_output=True, check=False).returncode != 0:
            self.skipTest("this machine does not allow mounting a tmpfs")
        self.addCleanup(subprocess.run, ["umount", "--lazy", disk.path], check=True)
        self.schedule(disk)
        self.snapshot()
        with self.assertRaises(OSError):
            disk["ballast"] = bytes(1 << 20)
        self.must("PUT", BACKUP, {"Destination": disk.destination, "Interval": "1s", "MaxAge": "1s",
                                  "ShipInterval": "100ms"})
        time.sleep(1)  # Both are too old now, but only a good snapshot may replace them.
        self.write("n", "while it was full")
        self.assert_failing(disk, "No space left")
        self.assertIn("No space left", self.conclave("backup", "now", code=1))
        self.assertEqual(len(snapshots_in(disk)), 2)
        del disk["ballast"]
        self.schedule(disk, Retain=1)
        self.assert_resumes(disk)
        self.stop_backups()
        self.assert_restores(disk, "n", "while it was full")

    def test_a_short_outage_leaves_no_gap(self):
        first = self.schedule(self.storage)
        with self.storage.failing("away"):
            self.write("n", "during the outage")
            then = moment()
            self.write("n", "later")
            self.soon(lambda: self.report()["Error"], "no error is reported")
        self.stop_backups()
        self.assertEqual(snapshots_in(self.storage), [first])
        self.assert_restores(self.storage, "n", "during the outage", "-to", then)

    def test_a_stop_right_after_an_outage_ships_all_changes(self):
        self.schedule(self.storage)
        with self.storage.failing("denied"):
            self.write("n", "during the outage")
            self.soon(lambda: self.metrics()["failures"] >= 3, "shipping does not back off")
        self.server.stop()
        with self.storage.failing("denied"):  # Otherwise the next process would repair the backups.
            self.server.start()
            self.must("DELETE", BACKUP)
            self.server.stop()
        self.server.start()
        self.assert_restores(self.storage, "n", "during the outage")

    def test_writes_outrun_stalled_storage_in_bounded_memory(self):
        first = self.schedule(self.storage)
        before = self.ship("n", "before")
        with self.storage.failing("stalled"):
            self.write("n", "under way")
            self.soon(lambda: self.storage.stalled, "nothing is shipped")
            self.write("n", "lost")
            in_the_gap = moment()
            buffered = []
            for _ in range(BUFFER_BYTES_MAX * 5 // 4 // VALUE_BYTES):
                self.write("large", os.urandom(VALUE_BYTES))
                buffered.append(self.metrics()["buffer_bytes"])
            self.assertGreater(max(buffered), 0)
            self.assertLessEqual(max(buffered), BUFFER_BYTES_MAX)
            self.soon(lambda: self.metrics()["lag_seconds"] >= 1, "the lag does not grow")
            self.write("n", "after")
        self.stop_backups()
        self.assertEqual(snapshots_in(self.storage)[:-1], [first])
        self.assertIn("gap", self.conclave("backup", "list", "-from",
                                           self.storage.destination).lower())
        verified = self.conclave("backup", "verify", "-all", "-from", self.storage.destination)
        self.assertRegex(verified, "(?s)Gap from .*outage of the storage")
        self.restore(self.storage, "-to", in_the_gap, code=1)
        self.assert_restores(self.storage, "n", "before", "-to", before)
        self.assert_restores(self.storage, "n", "after")

    def test_stalled_storage_does_not_hold_up_a_stop(self):
        self.schedule(self.storage)
        with self.storage.failing("stalled"):
            self.write("n", "before the stop")
            self.request_snapshot()
            self.soon(lambda: self.storage.stalled, "nothing is uploaded")
            self.server.stop()
        self.server.start()
        self.assertIn("shutdown complete", self.server.log())
        self.assertNotIn("Shutdown took too long", self.server.log())
        self.wait_for_snapshot()
        self.stop_backups()
        self.assert_restores(self.storage, "n", "before the stop")


if __name__ == "__main__":
    unittest.main()
