"""A disk that hangs, crawls or fills up, in the same way for every program.

It is an ext4 file system on a loop device, whose image a FUSE process serves. The faults are below
the file system, as on a cloud volume, so they also reach direct, asynchronous and mapped writes.
The file system has no journal, so that one sync is one flush of the device. Needs root.
"""

import os
import pathlib
import signal
import stat
import subprocess
import sys
import time

# This file also runs as a program.
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))

from waiting import eventually

IMAGE_BYTES = 1 << 30
SLOW_SYNC_S = 0.5
MOUNT_DEADLINE_S = 30
# A child that outlives the benchmark would keep a hung disk hung.
ENDS_WITH_PARENT = ["setpriv", "--pdeathsig", "KILL"]


class FaultyDisk:
    """A context manager that mounts the disk at `path`. Its files are in a directory beside it."""

    def __init__(self, path):
        self.path = path
        self.home = path.with_name(path.name + "-disk")
        self.server = None

    def __enter__(self):
        image = self.home / "fuse" / "image"
        image.parent.mkdir(parents=True)
        self.path.mkdir()
        with open(self.home / "blocks", "wb") as blocks:
            blocks.truncate(IMAGE_BYTES)
        subprocess.run(["mkfs.ext4", "-q", "-m", "0", "-O", "^has_journal", self.home / "blocks"],
                       check=True)
        self.server = subprocess.Popen([*ENDS_WITH_PARENT, sys.executable, __file__, self.home])
        eventually(lambda: image.exists() or self.server.poll() is not None,
                   "the FUSE file system is not mounted", deadline_s=MOUNT_DEADLINE_S)
        if not image.exists():
            sys.exit("scripts/bench: cannot mount a FUSE file system; install python3-fusepy")
        subprocess.run(["mount", "-o", "loop,noinit_itable", image, self.path], check=True)
        return self

    def __exit__(self, *_):
        self.heal()
        subprocess.run(["umount", self.path], check=False)
        subprocess.run(["umount", "--lazy", self.home / "fuse"], check=False)
        self.server.kill()
        self.server.wait()
        (self.home / "blocks").unlink()

    def hang(self):
        self.server.send_signal(signal.SIGSTOP)

    def slow_down(self):
        (self.home / "slow").touch()

    def fill(self):
        """Takes every free block, as another program on the same disk might."""
        size = IMAGE_BYTES
        with open(self.path / "filler", "wb") as filler:
            while size >= 4096:
                try:
                    os.posix_fallocate(filler.fileno(), os.fstat(filler.fileno()).st_size, size)
                except OSError:
                    size //= 2

    def heal(self):
        self.server.send_signal(signal.SIGCONT)
        (self.home / "slow").unlink(missing_ok=True)
        (self.path / "filler").unlink(missing_ok=True)


def serve(home):
    import fusepy
    blocks = os.open(home / "blocks", os.O_RDWR)

    class Image(fusepy.Operations):
        def getattr(self, path, _handle=None):
            if path == "/":
                return {"st_mode": stat.S_IFDIR | 0o700, "st_nlink": 2}
            return {"st_mode": stat.S_IFREG | 0o600, "st_nlink": 1, "st_size": IMAGE_BYTES}

        def read(self, _path, size, offset, _handle):
            return os.pread(blocks, size, offset)

        def write(self, _path, data, offset, _handle):
            return os.pwrite(blocks, data, offset)

        def fsync(self, _path, _datasync, _handle):
            if (home / "slow").exists():
                time.sleep(SLOW_SYNC_S)
            return 0

    fusepy.FUSE(Image(), str(home / "fuse"), foreground=True, big_writes=True)


if __name__ == "__main__":
    serve(pathlib.Path(sys.argv[1]))
