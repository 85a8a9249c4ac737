"""What the tests of backups share: the API, the objects of a destination, and a test case with one
server."""

import datetime
import gzip
import os
import pathlib
import re
import subprocess
import tempfile
import time
import unittest

from destinations import Directory, use_test_credentials
from node_process import SANITIZER_WORDS
from server_process import ServerProcess
from waiting import eventually

BACKUP = "/v1/operator/backup"
DEADLINE_S = 180


def seconds_of(text):
    """Unix time; 0 for "", which is never."""
    return datetime.datetime.fromisoformat(text).timestamp() if text else 0


def time_text(seconds):
    return f"{datetime.datetime.fromtimestamp(seconds, datetime.UTC):%Y-%m-%dT%H:%M:%S.%f}Z"


def moment():
    """A time after every write that was acknowledged, and before every later one."""
    time.sleep(0.005)
    now = time_text(time.time())
    time.sleep(0.005)
    return now


def snapshots_in(objects):
    """The folders of complete snapshots, oldest first."""
    return [name.removesuffix("/manifest.json") for name in objects
            if name.endswith("/manifest.json")]


def parts_of(objects, snapshot):
    return [name for name in objects if name.startswith(f"{snapshot}/part-")]


def changes_in(objects):
    return [name for name in objects if "/changes/" in name]


def holders_of(text, objects):
    """The names of the unencrypted objects that contain the text. `objects` are (name, bytes), and
    each snapshot has one part."""
    return [name for name, data in objects
            if text.encode() in (data if name.endswith(".json") else gzip.decompress(data))]


def openssl(*words, data=None):
    return subprocess.run(["openssl", *words], input=data, capture_output=True, check=True).stdout


def make_key(path):
    """Writes an EC key pair; returns the paths of its private and its public key."""
    private, public = f"{path}.key", f"{path}.pub"
    openssl("genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256", "-out", private)
    openssl("pkey", "-in", private, "-pubout", "-out", public)
    return private, public


class BackupTest(unittest.TestCase):
    """The tests of a class share one server. Each begins without keys and without a schedule."""

    token = ""

    @classmethod
    def new_server(cls):
        return ServerProcess()

    @classmethod
    def setUpClass(cls):
        use_test_credentials()
        cls.server = cls.enterClassContext(cls.new_server())

    def setUp(self):
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.directory = Directory(self.scratch / "backups")
        self.server.delete(BACKUP)
        self.server.delete("/v1/kv/?recurse")

    def tearDown(self):
        self.server.delete(BACKUP)  # Before its destination goes.

    def logs(self):
        return self.server.log()[-3000:]

    def soon(self, condition, complaint):
        return eventually(condition, complaint, self, DEADLINE_S)

    def must(self, method, target, body=None):
        answer = self.server.request(method, target, body)
        self.assertEqual(answer.status, 200, answer.body[:1000])
        return answer

    def conclave(self, *words, code=0):
        """Runs a command and returns all that it printed."""
        done = self.server.run(*words, environment={"CONSUL_HTTP_TOKEN": self.token},
                               timeout=DEADLINE_S)
        printed = done.stdout + done.stderr
        self.assertFalse(any(words in printed for words in SANITIZER_WORDS), printed)
        self.assertEqual(done.returncode, code, f"{words}\n{printed}\n{self.logs()}")
        return printed

    def report(self):
        return self.must("GET", BACKUP).json()

    def metrics(self):
        """conclave.backup.*, by the rest of their names."""
        found = re.findall(r"(?m)^conclave_backup_(\w+?)(?:_total)? (\S+)$",
                           self.must("GET", "/metrics").text())
        return {name: float(value) for name, value in found}

    def schedule(self, objects, **settings):
        """Sets the whole schedule, and waits for the snapshot if one is due."""
        schedule = {"Destination": objects.destination, "Interval": "20m", "ShipInterval": "100ms",
                    **settings}
        self.must("PUT", BACKUP, schedule)
        return self.wait_for_snapshot()

    def request_snapshot(self):
        self.must("POST", f"{BACKUP}/snapshot", b"")

    def snapshot(self):
        self.request_snapshot()
        return self.wait_for_snapshot()

    def wait_for_snapshot(self):
        """Waits until no snapshot is due or under way. Returns the folder of the last one."""
        def last():
            report = self.report()
            is_served = report["Last"] and report["Last"]["Request"] >= report["Requests"]
            return is_served and not report["Running"] and report["Last"]["Name"]
        return self.soon(last, "no snapshot is made").removesuffix("/")

    def wait_for_shipment(self):
        """Waits until all writes so far are in the destination."""
        now = time.time()

        def is_shipped():
            if seconds_of(self.report()["RestorableUntil"]) >= now:
                return True
            self.must("PUT", "/v1/kv/tick", os.urandom(4).hex())  # An idle cluster ships rarely.
            time.sleep(0.1)
            return False
        self.soon(is_shipped, "the changes are not shipped")

    def stop_backups(self):
        """Ships what was written, and leaves the destination to the test."""
        self.wait_for_shipment()
        self.must("DELETE", BACKUP)

    def write(self, key, value):
        self.assertEqual(self.must("PUT", f"/v1/kv/{key}", value).text(), "true")

    def ship(self, key, value):
        """Writes a key and waits for its shipment. Returns a moment at which it has that value."""
        self.write(key, value)
        then = moment()
        self.wait_for_shipment()
        return then

    def read(self, key):
        answer = self.server.get(f"/v1/kv/{key}?raw")
        return answer.text() if answer.status == 200 else None

    def restore(self, objects, *flags, code=0):
        return self.conclave("backup", "restore", "-from", objects.destination, *flags, code=code)

    def assert_restores(self, objects, key, value, *flags):
        """Backups must be stopped, or the restore might find the value that this overwrites."""
        self.write(key, "not restored")
        printed = self.restore(objects, *flags)
        self.assertEqual(self.read(key), value, printed)
        return printed
