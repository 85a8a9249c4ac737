"""A server's own ext4 file system in a sparse image, which can fill up or lose power. Needs
root."""

import contextlib
import fcntl
import os
import shutil
import struct
import subprocess

# EXT4_IOC_SHUTDOWN without flushing the journal loses all unsynced data.
SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2
SIZE_BYTES = 4 << 30  # `doctor` warns of less than 2 GB.


class Disk:
    def __init__(self, directory):
        self.directory, self.image = directory, directory.with_name("disk")
        with open(self.image, "wb") as file:
            file.truncate(SIZE_BYTES)
        subprocess.run(["mkfs.ext4", "-q", "-m", "0", self.image], check=True)
        self.mount()

    def mount(self):
        subprocess.run(["mount", "-o", "loop", self.image, self.directory], check=True)

    def remount(self):
        subprocess.run(["umount", self.directory], check=True)
        self.mount()

    def cut_power(self):
        """Stops all further writes and discards unsynced data."""
        directory = os.open(self.directory, os.O_RDONLY)
        try:
            fcntl.ioctl(directory, SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
        finally:
            os.close(directory)

    def fill(self, leaving_bytes=0):
        with open(self.directory / "ballast", "ab") as file:
            for size in (1 << 26, 1 << 20, 1 << 12):
                with contextlib.suppress(OSError):
                    while True:
                        os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, size)
            file.truncate(os.fstat(file.fileno()).st_size - leaving_bytes)

    def leave_free(self, free_bytes: int) -> None:
        """Unlike fill(), this never leaves less, not even for a moment."""
        with open(self.directory / "ballast", "ab") as file:
            surplus = shutil.disk_usage(self.directory).free - free_bytes
            if surplus > 0:
                os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, surplus)

    def make_room(self):
        (self.directory / "ballast").unlink(missing_ok=True)
