"""The imports of Consul, etcd and ZooKeeper have the same flags and signals."""

import os
import signal
import subprocess
import unittest

from etcd_client import Etcd, EtcdServer, prefix
from server_process import binary
from waiting import eventually
from zookeeper_client import ZooKeeperServer
from zookeeper_files import creation, scratch_directory, write_log

SYSTEMS = ("consul", "etcd", "zookeeper")


class Target(ZooKeeperServer, EtcdServer):
    pass


class Imports(unittest.TestCase):
    def setUp(self) -> None:
        old, self.new = self.enterContext(EtcdServer()), self.enterContext(Target())
        self.old_etcd = self.enterContext(Etcd(old.etcd_address))
        self.new_etcd = self.enterContext(Etcd(self.new.etcd_address))
        self.folder = scratch_directory(self)
        old.put("/v1/kv/a", "1")
        self.old_etcd.put("/a", "1")
        write_log(self.folder, (1 << 32) + 1, [creation("/a")])
        self.sources = {"consul": f"http://{old.address}", "etcd": f"etcd://{old.etcd_address}",
                        "zookeeper": str(self.folder)}
        eventually(lambda: self.new.get("/v1/etcd/status").json()["Enabled"])
        # A node without its agent's check would be copied, and would then differ.
        eventually(lambda: all(one.get("/v1/health/state/any").json() for one in (old, self.new)))

    def imports(self, system: str, *flags: str, code: int = 0) -> str:
        done = self.new.run("import", system, *flags, self.sources[system], timeout=120)
        self.assertEqual(done.returncode, code, done)
        return str(done.stdout + done.stderr)

    def has_copy(self, system: str) -> bool:
        if system == "etcd":
            return bool(self.new_etcd.get("/a"))
        path = "/v1/kv/a" if system == "consul" else "/v1/zookeeper/node?path=/a"
        return bool(self.new.get(path).status == 200)

    def assert_closed(self, system: str, closed: bool) -> None:
        if system != "consul":
            self.assertEqual(self.new.get(f"/v1/{system}/status").json()["Importing"], closed)

    def sync(self, system: str, terminal: int | None = None) -> subprocess.Popen[str]:
        """Returns once the import says how to finish it."""
        process = self.enterContext(subprocess.Popen(
            [*(("setsid", "--ctty") if terminal else ()), binary(), "import", system, "-sync",
             "-http-addr", self.new.address, self.sources[system]],
            stdin=terminal or subprocess.DEVNULL, stdout=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        offer = "`finish`" if terminal else f"kill -USR1 {process.pid}"
        self.assertTrue(any(offer in line for line in process.stdout or ()))
        return process

    def test_each_copies_once_and_a_dry_run_writes_nothing(self) -> None:
        for system in SYSTEMS:
            with self.subTest(system):
                self.assertIn("Nothing was written", self.imports(system, "-dry-run"))
                self.assertFalse(self.has_copy(system))
                said = self.imports(system)
                self.assertTrue(self.has_copy(system))
                self.assert_closed(system, False)
                if system != "consul":
                    self.assertRegex(said, "^Source: .*\nTarget: .*\nDeletes: nothing\n")
        with next(self.folder.iterdir()).open("ab"):
            self.assertIn("This ZooKeeper still runs", self.imports("zookeeper"))

    def test_only_sigusr1_finishes(self) -> None:
        for system in SYSTEMS:
            for number, code in ((signal.SIGINT, 130), (signal.SIGTERM, 143), (signal.SIGUSR1, 0)):
                with self.subTest(system=system, signal=number):
                    process = self.sync(system)
                    process.send_signal(number)
                    self.assertEqual(process.wait(120), code)
                    self.assert_closed(system, code != 0)
            self.assertTrue(self.has_copy(system))

    def test_a_word_on_the_terminal_finishes(self) -> None:
        for system in SYSTEMS:
            with self.subTest(system):
                keyboard, terminal = os.openpty()
                self.addCleanup(os.close, keyboard)
                self.addCleanup(os.close, terminal)
                process = self.sync(system, terminal)
                os.write(keyboard, b"\nfinish\n")
                self.assertEqual(process.wait(120), 0)
                self.assert_closed(system, False)

    def test_as_writes_one_slash_and_goes_on_after_an_interruption(self) -> None:
        for system in ("etcd", "zookeeper"):
            self.assertIn("-sync", self.imports(system, "-as", "/x/", "-sync", code=1))
        self.imports("zookeeper", "-prefix", "/a", "-as", "/x/")
        self.assertEqual(self.new.get("/v1/zookeeper/node?path=/x").status, 200)
        self.old_etcd.put("/b", "2")
        self.new_etcd.put("/x/a", "of a client")
        self.imports("etcd", "-as", "/x/", code=1)
        self.new_etcd.put("/x/a", "1")
        self.imports("etcd", "-as", "/x/")
        self.assertEqual([kv["key"] for kv in self.new_etcd.call("Range", **prefix("/"))["kvs"]],
                         ["/x/a", "/x/b"])
        # The copy now looks as it does once a lease has expired.
        self.old_etcd.call("LeaseGrant", ID=7, TTL=3600)
        self.old_etcd.call("Put", key="/lock", lease=7)
        self.assertIn("needs it empty", self.imports("etcd", "-as", "/x/", code=1))
        self.new_etcd.call("DeleteRange", key="/x/a")
        self.imports("etcd", "-as", "/x/", code=1)


if __name__ == "__main__":
    unittest.main()
