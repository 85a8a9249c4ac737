"""A server whose own disk is damaged or rolled back must not spoil its backups."""

import os
import shutil
import subprocess
import unittest

from backed_up import BackupTest, snapshots_in
from cluster import Cluster
from state_files import flip_byte


class OwnDisk(BackupTest):
    @classmethod
    def new_server(cls):
        return Cluster(1).members[0]

    def test_a_damaged_row_is_not_backed_up_and_a_restore_heals_it(self):
        value = os.urandom(3000).hex()
        self.write("a", "A scan of the table before this one ends at this row.")
        self.write("cold", value)
        good = self.schedule(self.directory, Retain=1)
        self.ship("n", "shipped")
        self.server.stop()
        flip_byte(self.server, value[3000:3016].encode())
        self.server.start()
        self.assertIn("damaged", self.conclave("backup", "now", code=1))
        self.assertEqual(snapshots_in(self.directory), [good])
        self.assertEqual(self.read("n"), "shipped")
        self.conclave("backup", "restore")
        self.assertEqual((self.read("cold"), self.read("n")), (value, "shipped"))
        self.assertNotEqual(self.snapshot(), good)

    def test_a_data_directory_that_was_rolled_back_stores_nothing(self):
        self.schedule(self.directory)
        copy = self.scratch / "copy"
        self.server.stop()
        subprocess.run(["cp", "-a", self.server.data_dir, copy], check=True)
        self.server.start()
        for number in range(50):  # Far more entries than a start adds to the log.
            self.write("n", str(number))
        self.wait_for_shipment()
        self.server.stop()
        stored = list(self.directory)
        shutil.rmtree(self.server.data_dir)
        shutil.move(copy, self.server.data_dir)
        self.server.start()
        self.write("n", "another history")
        self.soon(lambda: "never made" in self.report()["Error"], "the rollback is not noticed")
        self.assertIn("never made", self.conclave("backup", "now", code=1))
        self.assertEqual(list(self.directory), stored)


if __name__ == "__main__":
    unittest.main()
