"""After a reboot with a wrong clock, each moment restores to its own state or is refused."""

import base64
import datetime
import pathlib
import struct
import subprocess
import tempfile
import time
import unittest

from cluster import eventually
from server_process import ServerProcess

HARDWARE = pathlib.Path(__file__).parents[2] / "soak" / "testbed" / "faulty_hardware.cc"
HOUR_S = 3600


class Server(ServerProcess):
    def __init__(self, scratch):
        super().__init__(data_dir=str(scratch / "data"))
        self.faults, self.library = scratch / "faults", scratch / "hardware.so"
        self.faults.write_bytes(bytes(16))
        subprocess.run(["clang++-19", "-std=c++20", "-shared", "-fPIC", "-fno-threadsafe-statics",
                        "-o", self.library, HARDWARE], check=True)

    def command(self):
        return ["env", f"LD_PRELOAD={self.library}", f"FAULTY_HARDWARE_FILE={self.faults}",
                *super().command()]

    def shift_clock(self, seconds):
        with self.faults.open("r+b") as file:
            file.write(struct.pack("q", seconds))

    def restorable_until(self):
        text = self.get("/v1/operator/backup").json()["RestorableUntil"]
        return datetime.datetime.fromisoformat(text).timestamp() if text else 0

    def await_backup(self, shift=0):
        """Writes until the present can be restored, by a clock with that shift."""
        now = time.time() + shift
        eventually(lambda: self.put("/v1/kv/time", str(time.time()))
                   and now < self.restorable_until() < now + HOUR_S / 2, "backups do not go on")

    def mark(self, value, shift=0):
        """Returns a moment at which the key had that value."""
        self.await_backup(shift)
        self.put("/v1/kv/mark", value)
        time.sleep(0.05)
        moment = datetime.datetime.now(datetime.UTC).isoformat()
        self.await_backup(shift)
        return moment


class WrongClock(unittest.TestCase):
    def check_reboot(self, shift):
        scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        backups, record = str(scratch / "backups"), scratch / "data" / "backup-clock"
        server = self.enterContext(Server(scratch))
        server.run("backup", "schedule", "-to", backups, "-ship-interval", "2s").check_returncode()
        moments = {"before": server.mark("before")}
        eventually(record.exists, "the clock is not recorded")
        server.stop()
        record.write_text("0 an earlier boot")
        server.shift_clock(shift)
        server.start().run("backup", "now").check_returncode()
        moments["during"] = server.mark("during", shift)
        server.put("/v1/kv/mark", "still during")
        server.shift_clock(0)
        moments["after"] = server.mark("after")

        for value, moment in moments.items():
            file = str(scratch / f"{value}.snap")
            done = server.run("restore", "-at", moment, "-output", file, backups)
            if value == "during" and "that can be reached" in done.stderr:
                continue
            self.assertEqual(done.returncode, 0, f"{value}: {done.stderr}")
            self.assertIn(f'"{base64.b64encode(value.encode()).decode()}"',
                          server.run("snapshot", "decode", file).stdout, value)

    def test_ahead(self):
        self.check_reboot(HOUR_S)

    def test_behind(self):
        self.check_reboot(-HOUR_S)


if __name__ == "__main__":
    unittest.main()
