"""`conclave import`. A second cluster acts as the source and must not be modified."""

import base64
import os
import pty
import re
import signal
import subprocess
import unittest

from server_process import ServerProcess, binary
from waiting import eventually


class OldServer(ServerProcess):
    node = "old-server"


class Import(unittest.TestCase):
    def setUp(self):
        self.old = OldServer().start()
        self.addCleanup(self.old.close)
        self.new = ServerProcess().start()
        self.addCleanup(self.new.close)
        for i in range(300):
            self.old.put(f"/v1/kv/app/{i:03}?flags={i}", f"value {i}")
        self.old.put("/v1/kv/app", "a key that others begin with")
        self.old.put("/v1/kv/stra%C3%9Fe/%F0%9F%90%98", bytes(range(256)))
        self.old.put("/v1/kv/big", "x" * 400_000)
        self.old.put("/v1/catalog/register", {
            "Node": "db1", "Address": "10.1.1.1", "NodeMeta": {"rack": "a1"},
            "Service": {"ID": "pg-1", "Service": "postgres", "Port": 5432, "Tags": ["primary"]},
            "Check": {"CheckID": "up", "Name": "up", "ServiceID": "pg-1", "Status": "passing"}})
        self.old.request("POST", "/v1/query",
                         {"Name": "pg", "Service": {"Service": "postgres", "OnlyPassing": True}})
        session = self.old.put("/v1/session/create", {"TTL": "60s"}).json()["ID"]
        self.old.put(f"/v1/kv/locked?acquire={session}", "held")

    def value(self, key):
        answer = self.new.get(f"/v1/kv/{key}")
        return base64.b64decode(answer.json()[0]["Value"]) if answer.status == 200 else None

    def command(self, *flags):
        return [binary(), "import", f"-http-addr={self.new.address}", *flags,
                f"http://{self.old.address}"]

    def test_import_syncs_until_cutover_and_then_compares(self):
        dry = self.new.run("import", "-dry-run", f"http://{self.old.address}")
        self.assertEqual(dry.returncode, 0, dry.stderr)
        self.assertIn("306 changes would be made. Nothing was written.", dry.stdout)
        self.assertEqual(self.new.get("/v1/kv/?keys").json(), [])
        before = self.old.get("/v1/kv/?keys").index()

        process = subprocess.Popen(self.command(), stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                   text=True)
        self.addCleanup(process.kill)
        self.assertIn("306 changes copied; in sync with http://", process.stdout.readline())
        self.assertIn("Press Ctrl-C to finish", process.stdout.readline())
        self.assertEqual(self.old.get("/v1/kv/?keys").index(), before, "the old one is only read")
        self.assertEqual(self.value("app"), b"a key that others begin with")
        self.assertEqual(self.value("stra%C3%9Fe/%F0%9F%90%98"), bytes(range(256)))
        self.assertEqual(len(self.value("big")), 400_000)
        self.assertEqual(self.new.get("/v1/kv/app/007").json()[0]["Flags"], 7)
        instance = self.new.get("/v1/health/service/postgres?passing").json()[0]
        self.assertEqual(instance["Node"]["Meta"], {"rack": "a1"})
        self.assertEqual(self.new.get("/v1/query/pg/execute").json()["Service"], "postgres")

        self.old.put("/v1/kv/app/000", "changed")
        self.old.put("/v1/kv/later", "new")
        self.old.request("DELETE", "/v1/kv/app/001")
        eventually(lambda: (self.value("app/000"), self.value("later"), self.value("app/001"))
                   == (b"changed", b"new", None))
        self.new.put("/v1/kv/mine", "1")
        process.send_signal(signal.SIGINT)
        out, err = process.communicate(timeout=60)
        self.assertEqual(process.returncode, 2, out + err)
        self.assertIn("key mine: only in the new cluster\n", out)
        self.assertIn("Not copied: 1 session and all locks.", out)
        self.assertIn("\n1 difference.\n", out)
        self.assertEqual(err, "", "a pipe gets no progress")

    def test_import_failures_are_reported(self):
        itself = self.new.run("import", f"http://{self.new.address}")
        self.assertEqual(itself.returncode, 1)
        self.assertIn("belong to the same cluster", itself.stderr)
        self.old.kill()
        nobody = self.new.run("import", "-once", f"http://{self.old.address}")
        self.assertEqual(nobody.returncode, 1)
        self.assertIn("connection refused", nobody.stderr)
        self.assertEqual(self.new.run("import").returncode, 1)

    def test_progress_is_shown_on_a_terminal(self):
        """The source cluster pauses long enough for progress to be shown."""
        main, secondary = pty.openpty()
        self.addCleanup(os.close, main)
        self.old.process.send_signal(signal.SIGSTOP)
        with open(os.devnull, "wb") as nowhere:
            process = subprocess.Popen(self.new_save(), stdout=nowhere, stderr=secondary)
        self.addCleanup(process.kill)
        os.close(secondary)
        shown = b""
        while not re.search(rb"Saving: 0.0 MiB, waiting for the servers, \ds", shown):
            shown += os.read(main, 4096)
        self.old.process.send_signal(signal.SIGCONT)
        self.assertEqual(process.wait(60), 0)

    def new_save(self):
        return [binary(), "snapshot", "save", f"-http-addr={self.old.address}",
                os.path.join(os.path.dirname(self.old.data_dir), "saved")]


if __name__ == "__main__":
    unittest.main()
