"""Limits of space: writes that add data are refused with a clear error before they reach the log,
deletions still work, and writes are accepted again as soon as there is room."""

import os
import subprocess
import tempfile
import time
import unittest

from server_process import ServerProcess
from waiting import eventually, eventually_equal

VALUE = os.urandom(64 * 1024)


class StorageLimits(unittest.TestCase):
    def fill_until_refused(self, server, writes_max):
        """Writes values until one is refused; returns that answer."""
        for n in range(writes_max):
            answer = server.put(f"/v1/kv/fill/{n:05}", VALUE)
            if answer.status != 200:
                return answer
        self.fail(f"{writes_max} values of 64 KiB were taken")

    def refuses_or_ends_well(self, server):
        """The server refuses writes, or stops: it depends on where the full disk shows first."""
        eventually(lambda: server.process.poll() is not None
                   or "space" in server.put("/v1/kv/more", VALUE).text(),
                   "it neither refuses nor stops", server, pause_s=0.01)
        if server.process.poll() is None:
            server.kill()
            return
        self.assertEqual(server.wait(), 1, server.log()[-2000:])
        self.assertIn("No space left on device", server.log())

    def recovers_after_deleting(self, server):
        self.assertEqual(server.delete("/v1/kv/fill/?recurse").status, 200)
        eventually_equal(lambda: server.put("/v1/kv/again", "x").text(), "true", server)

    def test_a_quota(self):
        config = {"storage": {"quota_bytes": 64 << 20}, "log_level": "info"}
        with ServerProcess(config=config) as server:
            refused = self.fill_until_refused(server, 4000)
            self.assertEqual(refused.status, 500)
            self.assertIn("quota", refused.text())
            self.assertEqual(server.get("/v1/kv/fill/00000?raw").body, VALUE)
            self.recovers_after_deleting(server)

    def mount_small_disk(self):
        mount = tempfile.mkdtemp(prefix="conclave-disk-")
        self.addCleanup(os.rmdir, mount)
        made = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=512m", "none", mount],
                              capture_output=True, check=False)
        if made.returncode != 0:
            self.skipTest("this machine does not let us mount")
        self.addCleanup(subprocess.run, ["umount", "-l", mount], check=False)
        return mount

    @unittest.skipUnless(os.geteuid() == 0, "mounting a file system needs root")
    def test_a_disk_that_fills_up(self):
        mount = self.mount_small_disk()
        ballast = os.path.join(mount, "ballast")
        with ServerProcess(data_dir=os.path.join(mount, "data")) as server:
            server.put("/v1/kv/before", "x")
            free = os.statvfs(mount)
            with open(ballast, "wb") as file:
                file.truncate()
                os.posix_fallocate(file.fileno(), 0,
                                   free.f_bavail * free.f_frsize - (120 << 20))
            # The server checks the disk once a second, and counts its own writes in between.
            time.sleep(2)
            refused = self.fill_until_refused(server, 2000)
            self.assertEqual(refused.status, 500)
            self.assertIn("space", refused.text())
            self.assertEqual(server.delete("/v1/kv/before").status, 200)
            os.unlink(ballast)
            self.recovers_after_deleting(server)

    @unittest.skipUnless(os.geteuid() == 0, "mounting a file system needs root")
    def test_a_disk_without_a_byte_left(self):
        """The server stops without a core dump and loses nothing."""
        mount = self.mount_small_disk()
        ballast = os.path.join(mount, "ballast")
        with ServerProcess(data_dir=os.path.join(mount, "data")) as server:
            server.put("/v1/kv/before", "x")
            for is_restart in (False, True, True):
                fill_disk(ballast)
                if is_restart:
                    server.start(wait=False)
                self.refuses_or_ends_well(server)
            os.unlink(ballast)
            server.start()
            self.assertEqual(server.get("/v1/kv/before?raw").text(), "x")


def fill_disk(ballast):
    with open(ballast, "ab", buffering=0) as file:
        for size in (1 << 20, 4096, 1):
            try:
                while file.write(bytes(size)):
                    pass
            except OSError:
                continue


if __name__ == "__main__":
    unittest.main()
