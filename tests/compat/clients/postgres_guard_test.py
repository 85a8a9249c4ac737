"""Runs the PostgreSQL fencing recipe from docs/use/locks.md verbatim: a former lock holder cannot
change rows.

Oracle: a private PostgreSQL server on a UNIX socket.
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

from server_process import ServerProcess
from waiting import eventually

PAGE = pathlib.Path(__file__).resolve().parents[3] / "docs/use/locks.md"
NOBODY = 65534


def find_programs():
    """Returns the directory of initdb and postgres (not on Debian's PATH), or None."""
    on_path = shutil.which("initdb")
    if on_path:
        return pathlib.Path(on_path).parent
    return max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"), default=None)


def block(language):
    return re.search(rf"^```{language}\n(.*?)^```", PAGE.read_text(encoding="utf-8"),
                     re.MULTILINE | re.DOTALL)[1]


class Postgres:
    """A PostgreSQL server. It refuses to run as root, so root runs it as the user `nobody`."""

    def __init__(self, programs, folder):
        self.programs, self.folder = programs, folder
        self.data = folder / "data"
        self.data.mkdir(mode=0o700)
        self.environment = {**os.environ, "PGHOST": str(folder), "PGUSER": "postgres",
                            "PGDATABASE": "postgres"}
        self.user = []
        if os.geteuid() == 0:
            self.user = ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"]
            for path in (folder, self.data):
                os.chown(path, NOBODY, NOBODY)
        subprocess.run([*self.user, programs / "initdb", "-D", self.data, "-U", "postgres",
                        "--auth=trust", "--no-sync"], check=True, capture_output=True, cwd=folder)
        with open(folder / "log", "wb") as log:
            self.process = subprocess.Popen(
                [*self.user, programs / "postgres", "-D", self.data, "-c", "listen_addresses=",
                 "-c", f"unix_socket_directories={folder}", "-c", "fsync=off"],
                stdout=log, stderr=log, cwd=folder)
        eventually(self.answers, "PostgreSQL does not answer", self)

    def answers(self):
        if self.process.poll() is not None:
            raise RuntimeError(self.logs())
        return self.sql("SELECT 1").returncode == 0

    def logs(self):
        return (self.folder / "log").read_text()

    def sql(self, text, fence=None):
        environment = dict(self.environment)
        if fence is not None:
            environment["PGOPTIONS"] = f"-c lock.fence={fence}"
        return subprocess.run(["psql", "-qAt", "-v", "ON_ERROR_STOP=1"], input=text, text=True,
                              env=environment, capture_output=True, check=False)

    def close(self):
        self.process.terminate()  # Smart shutdown waits for clients, and none are left.
        self.process.wait()


class PostgresGuardTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="conclave-pg-")
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.postgres = Postgres(PROGRAMS, self.folder)
        self.addCleanup(self.postgres.close)
        self.server = ServerProcess(dev=True).start()
        self.addCleanup(self.server.close)

    def sql(self, text, fence=None):
        done = self.postgres.sql(text, fence)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.strip()

    def run_as_printed(self, command):
        """Runs a snippet verbatim, with `conclave` on the PATH."""
        programs = self.folder / "programs"
        programs.mkdir()
        (programs / "conclave").symlink_to(os.environ["CONCLAVE_BINARY"])
        environment = {**self.postgres.environment, "CONCLAVE_HTTP_ADDR": self.server.address,
                       "PATH": f"{programs}:{os.environ['PATH']}"}
        done = subprocess.run(["bash", "-c", command], env=environment, capture_output=True,
                              text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_former_holder_changes_nothing(self):
        self.sql("CREATE TABLE accounts (id int PRIMARY KEY, balance int);"
                 "INSERT INTO accounts VALUES (1, 0)")
        self.sql(block("sql"))
        former = int(self.server.request("PUT", "/v1/lock/web/accounts/1?ttl=1s").text())
        self.sql("UPDATE accounts SET balance = 1", former)
        self.run_as_printed(block("bash"))  # The script has to wait for the lock.
        self.assertEqual(self.sql("SELECT balance FROM accounts"), "7")

        refused = self.postgres.sql("UPDATE accounts SET balance = 2", former)
        self.assertIn(f"fence {former} is older than", refused.stderr)
        refused = self.postgres.sql("UPDATE accounts SET balance = 3")
        self.assertIn("lock.fence", refused.stderr)
        self.assertEqual(self.sql("SELECT balance FROM accounts"), "7")


if __name__ == "__main__":
    PROGRAMS = find_programs()
    if PROGRAMS is None or shutil.which("psql") is None:
        print("skipped: PostgreSQL is not installed (scripts/deps ci)")
        sys.exit(77)
    unittest.main()
