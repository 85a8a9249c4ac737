"""`conclave import` between two etcd ports. Oracle: docs/migrate/etcd.md."""

import fcntl
import os
import signal
import subprocess
import tempfile
import unittest

from etcd_client import ALL_KEYS, Etcd, EtcdServer, code_of, gateway, prefix, put_op
from server_process import binary
from waiting import eventually

REFUSED = "FAILED_PRECONDITION"


def keys_of(etcd):
    response = etcd.call("Range", **ALL_KEYS)
    return response["header"]["revision"], response.get("kvs", [])


class Import(unittest.TestCase):
    def setUp(self):
        self.source, self.destination = (self.enterContext(EtcdServer()) for _ in range(2))
        self.urls = [f"etcd://{one.etcd_address}" for one in (self.source, self.destination)]
        self.old = self.enterContext(Etcd(self.source.etcd_address))
        self.new = self.enterContext(Etcd(self.destination.etcd_address))
        # More than one request of the import carries.
        self.old.fill("bulk/", 600, "v" * 1000)
        self.old.put("twice", "1")
        self.old.put("twice", "\0\xff")
        self.lease = self.old.grant(3600)
        self.old.put("leased", lease=self.lease)

    def run_import(self, *words):
        return self.destination.run("import", *words, timeout=120)

    def follow(self):
        """Starts an import, and waits until it follows the changes."""
        output = self.enterContext(tempfile.TemporaryFile("a+"))
        process = subprocess.Popen([binary(), "import", *self.urls], stdout=output, stderr=output,
                                   stdin=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

        def printed():
            output.seek(0)
            return output.read()

        eventually(lambda: "Ctrl-C" in printed() or process.poll() is not None, "no copy")
        self.assertIsNone(process.poll(), printed())
        return process, printed

    def assert_open_and_equal(self):
        revision, kvs = keys_of(self.old)
        self.assertEqual(keys_of(self.new), (revision, kvs))
        self.assertEqual(self.new.put("afterwards"), revision + 1)

    def test_it_follows_changes_until_it_is_told_to_finish(self):
        process, printed = self.follow()
        start = self.old.revision() + 1
        self.assertEqual(code_of(self.new.put, "early"), REFUSED)
        self.assertEqual(gateway(self.destination.etcd_address, "/readyz")[0], 503)
        self.old.call("Txn", success=[put_op("a", "1"), put_op("twice", "3")])
        eventually(lambda: self.new.get("a"), "the change is not copied")
        self.old.call("DeleteRange", **prefix("bulk/001"))
        last = self.old.put("last", lease=self.old.grant(3600))
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(120), 0, printed())
        self.assertIn("No differences.", printed())
        self.assert_open_and_equal()
        for revision in range(start, last + 1):
            old, new = (etcd.call("Range", revision=revision, keys_only=True, **ALL_KEYS)["kvs"]
                        for etcd in (self.old, self.new))
            self.assertEqual(new, old)
        lease = self.new.call("LeaseTimeToLive", ID=self.lease, keys=True)
        self.assertEqual((lease["grantedTTL"], lease["keys"]), (3600, ["leased"]))
        self.assertGreater(lease["TTL"], 3000)

    def test_an_interrupted_import_can_be_run_again(self):
        process, _ = self.follow()
        process.kill()
        process.wait()
        self.destination.kill()
        self.destination.start()
        self.new = self.enterContext(Etcd(self.destination.etcd_address))
        self.assertEqual(code_of(self.new.put, "early"), REFUSED)
        self.old.call("DeleteRange", **prefix("bulk/002"))
        self.old.call("Compact", revision=self.old.put("twice", "3"))
        again = self.run_import("-once", *self.urls)
        self.assertEqual(again.returncode, 0, again)
        self.assert_open_and_equal()

    def test_finish_opens_the_destination_when_the_source_is_gone(self):
        copied = keys_of(self.old)
        process, _ = self.follow()
        process.kill()
        process.wait()
        self.source.kill()
        finished = self.run_import("-finish", self.urls[1])
        self.assertEqual(finished.returncode, 0, finished)
        self.assertEqual(keys_of(self.new), copied)
        self.assertEqual(self.new.call("LeaseKeepAlive", ID=self.lease)["TTL"], 60)
        self.assertEqual(self.new.put("afterwards"), copied[0] + 1)

    def break_off_first_copy(self):
        """Sends what an import sends first: some keys of a revision that is not complete."""
        header = self.old.call("Range", key="a")["header"]
        self.new.call("Import", source=header["cluster_id"], revision=header["revision"],
                      kvs=self.old.call("Range", **prefix("bulk/000"))["kvs"])
        for serializable in (False, True):
            self.assertEqual(code_of(self.new.get, "a", serializable=serializable), "UNAVAILABLE")
        self.assertEqual(code_of(self.new.watch, key="a"), "UNAVAILABLE")
        for probe in ("/health", "/readyz"):
            self.assertEqual(gateway(self.destination.etcd_address, probe)[0], 503)
        self.assertEqual(self.destination.get("/v1/agent/ready").status, 200)

    def test_a_part_of_the_keys_is_not_served_and_the_import_can_be_run_again(self):
        self.break_off_first_copy()
        self.old.call("DeleteRange", **prefix("bulk/0001"))
        again = self.run_import("-once", *self.urls)
        self.assertEqual(again.returncode, 0, again)
        self.assert_open_and_equal()

    def test_finish_says_that_keys_are_missing_also_after_a_rehearsal(self):
        while self.new.put("rehearsal") < self.old.revision() + 10:
            pass
        self.new.call("DeleteRange", **ALL_KEYS)
        self.break_off_first_copy()
        finished = self.run_import("-finish", self.urls[1])
        self.assertEqual(finished.returncode, 2, finished)
        self.assertIn("Keys are missing", finished.stdout)
        self.assertIsNone(self.new.get("twice"))

    def exit_code_if_before_the_comparison(self, change):
        """The import's output has room for only one line, so it waits after it has finished."""
        reader, writer = os.pipe()
        os.write(writer, bytes(fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 1) - 60))
        with subprocess.Popen([binary(), "import", "-once", *self.urls], stdout=writer) as process:
            os.close(writer)
            with open(reader, "rb") as output:
                eventually(lambda: self.new.call("LeaseLeases").get("leases"), "no finish")
                change()
                output.read()
        return process.returncode

    def test_a_lease_that_ends_at_the_source_is_no_change(self):
        self.assertEqual(0, self.exit_code_if_before_the_comparison(
            lambda: self.old.call("LeaseRevoke", ID=self.lease)))

    def test_a_delete_at_the_source_is_a_change(self):
        self.assertEqual(2, self.exit_code_if_before_the_comparison(
            lambda: self.old.call("DeleteRange", key="leased")))

    def test_a_destination_with_a_key_or_a_lease_is_left_alone(self):
        def assert_refused():
            before = keys_of(self.new)
            refused = self.run_import("-once", *self.urls)
            self.assertEqual(refused.returncode, 1, refused)
            self.assertRegex(refused.stderr, "keys|empty")
            self.assertEqual(keys_of(self.new), before)

        self.new.put("own")
        assert_refused()
        self.new.call("DeleteRange", key="own")
        lease = self.new.grant(3600)
        assert_refused()
        self.new.call("LeaseRevoke", ID=lease)
        self.assertEqual(self.run_import("-once", *self.urls).returncode, 0)
        self.assert_open_and_equal()


if __name__ == "__main__":
    unittest.main()
