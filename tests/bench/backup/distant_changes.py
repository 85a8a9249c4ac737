"""Restores six hours of encrypted changes from a bucket that takes 50 ms for each request.

The snapshot is a real one. The pieces after it are written here, in the format of
docs/internals/formats.md, because a cluster would need six hours for them."""

import concurrent.futures
import datetime
import gzip
import hashlib
import os
import pathlib
import re
import subprocess
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "e2e" / "backup"))
import destinations
from bench_servers import WORK

PIECES = 6 * 3600 // 5
WRITES_IN_A_PIECE = 100
KEYS = 10_000
VALUE_BYTES = 256
DISTANCE_S = 0.05


class DistantS3(destinations.MockS3):
    distance_s = 0

    def answer(self, method, name, query, body):
        time.sleep(self.distance_s)
        return super().answer(method, name, query, body)


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def sized(data):
    return varint(len(data)) + data


def change(index, time_ns):
    key = b"busy/%d" % (index % KEYS)
    row = b"\x12" + sized(key) + b"\x22" + sized(os.urandom(VALUE_BYTES)) + b"\x30\x01\x38\x01"
    write = sized(b"\x10" + key) + b"\x01" + sized(row)
    return varint(index) + time_ns.to_bytes(8, "big") + sized(write)


def piece(cluster, after, until):
    """Returns its name and its bytes."""
    through = after + WRITES_IN_A_PIECE
    changes = (change(index + 1, int(until * 1e9)) for index in range(after, through))
    stored = subprocess.run(
        ["openssl", "cms", "-encrypt", "-binary", "-outform", "DER", "-aes-256-gcm", "-keyid",
         "-recip", "backup.crt", "-keyopt", "rsa_padding_mode:oaep",
         "-keyopt", "rsa_oaep_md:sha256"],
        input=gzip.compress(b"CNCLCHNG\x01\0\0\0" + b"".join(changes), 1), cwd=WORK,
        capture_output=True, check=True).stdout
    moment = f"{datetime.datetime.fromtimestamp(until, datetime.UTC):%Y%m%dT%H%M%S}.000Z"
    checksum = hashlib.sha256(stored).hexdigest()[:32]
    return f"{cluster}/changes/0000-{through:020}-{after:020}-{moment}-{checksum}.gz.cms", stored


def measure(conclave, pieces):
    """`conclave` runs a command at a cluster with little state. backup.key and backup.pub exist."""
    subprocess.run(["openssl", "req", "-x509", "-key", "backup.key", "-subj", "/CN=backup", "-out",
                    "backup.crt"], cwd=WORK, check=True)
    secret = WORK / "secret"
    secret.write_text("secret")
    with DistantS3() as storage:
        conclave("backup", "schedule", "-to", storage.destination, "-public-key", "backup.pub",
                 "-access-key-id", "bench", "-secret-access-key-file", str(secret))
        conclave("backup", "stop")
        for name in [name for name in storage if "/changes/" in name]:
            del storage[name]
        cluster, index = re.match(r"(.*)/snapshots/\d+-(\d+)-", next(iter(storage))).groups()
        now = int(time.time())
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            storage.update(pool.map(lambda n: piece(cluster, int(index) + n * WRITES_IN_A_PIECE,
                                                    now + 5 * (n + 1)), range(pieces)))
        destinations.use_test_credentials()
        storage.distance_s, storage.peers = DISTANCE_S, set()
        began = time.monotonic()
        conclave("backup", "restore", "-from", storage.destination, "-private-key", "backup.key")
        return {"workload": "changes", "pieces": pieces, "writes": pieces * WRITES_IN_A_PIECE,
                "connections": len(storage.peers), "seconds": time.monotonic() - began}
