"""Servers whose synced writes take as long as a test wants, through the soak's library."""

import functools
import os
import pathlib
import struct
import subprocess
import tempfile

from cluster import Member
from server_process import compiler

SOURCE = pathlib.Path(__file__).resolve().parents[1] / "soak" / "testbed" / "faulty_hardware.cc"
FOREVER_MS = 3_600_000


@functools.cache
def built_library():
    """Returns the library's directory, which lasts as long as this process."""
    directory = tempfile.TemporaryDirectory()
    subprocess.run([compiler(), "-std=c++20", "-shared", "-fPIC", "-fno-threadsafe-statics",
                    "-o", f"{directory.name}/disk.so", SOURCE], check=True)
    return directory


class FaultyMember(Member):
    def __init__(self, node, cluster):
        super().__init__(node, cluster)
        self.hardware = self.log_path.with_name("hardware")
        self.hardware.write_bytes(bytes(16))

    def delay_syncs(self, milliseconds):
        with open(self.hardware, "r+b") as file:
            file.write(struct.pack("qq", 0, milliseconds))

    def command(self):
        sanitizer = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
        return ["env", f"LD_PRELOAD={built_library().name}/disk.so", f"ASAN_OPTIONS={sanitizer}",
                f"FAULTY_HARDWARE_FILE={self.hardware}", *super().command()]
