"""Scheduled backups and replica verification in the archives of released.py, since feature level
8. The archive has the destination too: a snapshot of the empty state, and all the rest as changes.
"""

import datetime
import subprocess
import time

from server_process import binary
from waiting import eventually

BACKUP = "/v1/operator/backup"
VERIFICATION = "/v1/operator/verification"
# These rows belong to the cluster, so snapshots omit them.
READS = [BACKUP, VERIFICATION]
STORED_FIELDS = ("Enabled", "Schedule", "Requests", "ClusterID", "Last", "EndedAt", "PassedAt")
# Otherwise a server that opens an old archive would verify at once, and replace the verdict.
CONFIG = {"verification": {"interval": "0s"}}
FOLDER = "backups"


def answer(server, path):
    report = server.change("GET", path).json()
    return {name: value for name, value in report.items() if name in STORED_FIELDS}


def begin(server, top):
    server.change("PUT", BACKUP, {"Destination": str(top / FOLDER), "ShipInterval": "500ms"})
    eventually(lambda: server.get(BACKUP).json()["Last"])


def finish(server):
    """Waits for the last shipment. Then it moves the destination to a path that cannot exist, so
    that a server that opens the archive writes nowhere."""
    now = time.time()

    def is_shipped():
        until = server.get(BACKUP).json()["RestorableUntil"]
        return datetime.datetime.fromisoformat(until).timestamp() > now
    eventually(is_shipped)
    server.change("PUT", BACKUP, {"Destination": "/dev/null/backups", "Retain": 7, "MaxAge": "30d"})
    server.change("PUT", VERIFICATION)
    eventually(lambda: server.get(VERIFICATION).json()["PassedAt"])


def latest_state(top):
    """Returns the snapshot that the archive's backups give."""
    file = top / "from-backups.tgz"
    subprocess.run([binary(), "backup", "restore", "-from", top / FOLDER, "-output", file],
                   check=True, stdout=subprocess.DEVNULL)
    return file.read_bytes()
