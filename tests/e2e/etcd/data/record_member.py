#!/usr/bin/python3
"""Records member.tar.xz from a real etcd: `record_member.py PATH/OF/etcd`.

The archive has `snapshot.db`, the data directories `stopped` and `crashed`, and `answers.json`:
what etcd itself said of its keys, events and leases.
"""

import json
import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "support"))

from etcd_client import ALL_KEYS, Etcd, code_of, prefix, put_op
from server_process import free_port
from waiting import eventually

ARCHIVE = pathlib.Path(__file__).with_name("member.tar.xz")


def start(folder, address):
    peer = f"http://127.0.0.1:{free_port()}"
    process = subprocess.Popen(
        [sys.argv[1], "--data-dir", folder, "--listen-client-urls", f"http://{address}",
         "--advertise-client-urls", f"http://{address}", "--listen-peer-urls", peer,
         "--initial-advertise-peer-urls", peer, "--initial-cluster", f"default={peer}",
         "--bcrypt-cost", "4", "--backend-batch-interval", "1h"], stderr=subprocess.DEVNULL)
    etcd = Etcd(address)
    eventually(lambda: code_of(etcd.call, "Status") != "UNAVAILABLE")
    return process, etcd


def write(etcd):
    """Returns the revision of the compaction."""
    etcd.fill("bulk/", 300, "v" * 100)
    etcd.put("gone", "early")
    etcd.put("app/counter", "0")
    etcd.call("DeleteRange", key="gone")
    compacted = etcd.put("large", "x" * 20_000)
    etcd.call("Compact", revision=compacted, physical=True)
    for number in range(1, 4):
        etcd.call("Txn", success=[put_op("app/counter", str(number)), put_op("\0\xff", "\0")])
    etcd.call("DeleteRange", **prefix("bulk/001"))
    etcd.put("gone", "again")
    etcd.put("app/leased", lease=etcd.call("LeaseGrant", TTL=3600, ID=-7)["ID"])
    etcd.call("LeaseGrant", TTL=900, ID=8)
    etcd.call("DeleteRange", key="gone")
    etcd.add_user("root", "root-password", "root")
    etcd.add_user("ann", "user-password", "app", permType="READWRITE", **prefix("app/"))
    etcd.call("UserAdd", name="certified", options={"no_password": True})
    etcd.call("AuthEnable")
    return compacted


def answers_of(etcd, compacted):
    last = etcd.revision()
    stream = etcd.watch(start_revision=compacted + 1, **ALL_KEYS)
    events = []
    while not events or events[-1]["kv"]["mod_revision"] < last:
        events += stream.read()["events"]
    stream.close()
    keys = {revision: etcd.call("Range", revision=revision, **ALL_KEYS)["kvs"]
            for revision in range(compacted, last + 1)}
    return {"compacted": compacted, "revision": last, "keys": keys, "events": events}


def main():
    with tempfile.TemporaryDirectory() as scratch:
        folder = pathlib.Path(scratch)
        address = f"127.0.0.1:{free_port()}"
        process, anyone = start(folder / "crashed", address)
        compacted = write(anyone)
        root = Etcd(address, anyone.log_in("root", "root-password"))
        (folder / "answers.json").write_text(json.dumps(answers_of(root, compacted)))
        blobs = "".join(part.get("blob", "") for part in root.collect("Snapshot"))
        (folder / "snapshot.db").write_bytes(blobs.encode("latin-1"))
        process.terminate()
        process.wait()
        shutil.copytree(folder / "crashed", folder / "stopped")
        process, anyone = start(folder / "crashed", address)
        Etcd(address, anyone.log_in("root", "root-password")).put("only in the WAL")
        process.kill()
        process.wait()
        for path in folder.glob("*/member/wal/*"):  # They are filled with zeros in advance.
            path.write_bytes(path.read_bytes().rstrip(b"\0") + bytes(64))
        with tarfile.open(ARCHIVE, "w:xz") as archive:
            for path in sorted(folder.iterdir()):
                archive.add(path, path.name)


if __name__ == "__main__":
    main()
