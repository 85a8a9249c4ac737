"""Edits a key's value in the state file of a stopped server (docs/internals/formats.md 3.1)."""

import pathlib
import re
import struct

KV_TABLE = b"\x10"
PAGE = 4096
FRAME_HEAD = 5  # The kind, then the checksum.


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def state_file(server, may_run=False):
    assert may_run or not server.is_running()
    (path,) = pathlib.Path(server.data_dir, "state").glob("*/data.mdb")
    return path


def flip_byte(server, text):
    """Flips one bit wherever the file has these bytes. No checksum is adjusted. An idle server may
    be running."""
    with state_file(server, may_run=True).open("r+b", buffering=0) as file:
        places = [found.start() for found in re.finditer(re.escape(text), file.read())]
        assert places
        for place in places:
            file.seek(place)
            file.write(bytes([text[0] ^ 1]))


def damage_rows(server, *row_keys):
    """Flips one bit in the checksum of each of these small rows."""
    path = state_file(server)
    data = bytearray(path.read_bytes())
    for row_key in row_keys:
        damaged = 0
        for found in re.finditer(re.escape(struct.pack("<H", len(row_key)) + row_key), bytes(data)):
            (size,) = struct.unpack_from("<I", data, found.start() - 6)
            frame = data[found.end():found.end() + min(size, PAGE)]
            if frame[1:FRAME_HEAD] == struct.pack(
                    "<I", crc32c(row_key + frame[:1] + frame[FRAME_HEAD:])):
                data[found.end() + 1] ^= 1
                damaged += 1
        assert damaged
    path.write_bytes(data)


def forge_value(server, key, old, new):
    """Gives a small key another value of the same length, with a valid checksum."""
    assert len(old) == len(new)
    path = state_file(server)
    data = bytearray(path.read_bytes())
    row_key, forged = KV_TABLE + key.encode(), 0
    # An LMDB node: the size of the data, flags, the size of the key, the key, the data.
    for found in re.finditer(re.escape(struct.pack("<H", len(row_key)) + row_key), bytes(data)):
        (size,) = struct.unpack_from("<I", data, found.start() - 6)
        frame = data[found.end():found.end() + size]
        if old not in frame:
            continue
        row = frame[FRAME_HEAD:].replace(old, new)
        checksum = struct.pack("<I", crc32c(row_key + frame[:1] + row))
        data[found.end():found.end() + size] = frame[:1] + checksum + row
        forged += 1
    assert forged
    path.write_bytes(data)
