"""On the guide's cluster, each server's backup directory restores by itself, whatever happens to
the servers. A directory that fails costs only its backups."""

import contextlib
import re
import shutil
import subprocess
import tempfile
import threading
import time
import unittest
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import guide_cluster
from backed_up import BACKUP, DEADLINE_S, holders_of, moment, snapshots_in
from destinations import Directory
from guide_cluster import GuideCluster, GuideHost
from waiting import eventually

BACKUPS = f"{guide_cluster.DIRECTORY}/backups"


def shell(host: GuideHost, script: str) -> None:
    subprocess.run(host.inside("sh", "-ec", script), check=True)


class DefaultDirectory(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = GuideCluster(self, agents=0)
        self.first = self.cluster.server
        self.first.cli("backup", "schedule", "-interval=20m", "-ship-interval=200ms")
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        self.moments: list[str] = []  # One after each key.

    def soon(self, condition: Callable[[], Any], complaint: str) -> Any:
        return eventually(condition, complaint, self.cluster, DEADLINE_S)

    def ask(self, method: str, target: str) -> Any:
        def answer() -> Any:
            reply = self.cluster.console().request(method, target, token=self.cluster.admin_token)
            return reply.status == 200 and reply.json()
        return self.soon(answer, f"{method} {target} fails")

    def add_key(self) -> None:
        self.ask("PUT", f"/v1/kv/shop/{len(self.moments)}")
        self.moments.append(moment())

    def copy_of(self, host: GuideHost) -> Path:
        """Copies the directory once a snapshot and the changes until now are in it."""
        stamp = re.sub("[-:]", "", moment())

        def is_current() -> bool:
            self.ask("PUT", "/v1/kv/shop/0?flags=" + str(time.time_ns()))
            return (any(one.name.split("-")[3] > stamp
                        for one in host.path(BACKUPS).glob("*/changes/*"))
                    and host.run("backup", "verify", "-from", BACKUPS)[0] == 0)
        self.soon(is_current, f"the directory of {host.host} is stale")
        copy = self.scratch / stamp
        return self.soon(lambda: shutil.copytree(host.path(BACKUPS), copy, dirs_exist_ok=True),
                         "the directory cannot be copied")

    def drill(self, copy: Path, *flags: str) -> str:
        return self.first.cli("operator", "rebuild", "-drill", "-from", str(copy), *flags)

    def assert_restores(self, host: GuideHost) -> None:
        self.add_key()
        printed = self.drill(self.copy_of(host))
        self.assertRegex(printed, rf"(?s)The state is \d+ \w+ old.* keys \({len(self.moments)}\)")
        self.assertNotIn("outdated", printed)

    @contextlib.contextmanager
    def writes_through(self, host: GuideHost) -> Iterator[None]:
        """Lets a server that stops apply entries until its last moment."""
        done = threading.Event()

        def write() -> None:
            while not done.wait(0.005):
                host.request("PUT", "/v1/kv/shop/0", str(time.time()), self.cluster.admin_token)
        writer = threading.Thread(target=write)
        writer.start()
        try:
            yield
        finally:
            done.set()
            writer.join()

    def two_servers_join(self) -> None:
        for _ in range(2):
            self.cluster.add_server()
        self.first.cli("operator", "wait-healthy")

    def the_leader_changes(self) -> None:
        self.soon(lambda: self.first.run("operator", "raft", "transfer-leader")[0] == 0,
                  "the leader stays")

    def all_restart_in_turn(self) -> None:
        for number, host in enumerate(self.cluster.servers):
            with self.writes_through(self.cluster.servers[number - 1]):
                host.stop()
            self.add_key()
            host.start()

    def the_first_is_killed(self) -> None:
        self.first.node.crash()
        self.assert_restores(self.cluster.servers[1])
        self.first.start()

    def check_a_purge_reaches_each_directory(self) -> None:
        self.first.cli("kv", "put", "password", "hunter2")
        self.first.cli("backup", "now")
        self.first.cli("kv", "delete", "password")
        for host in self.cluster.servers:
            def holders(on: GuideHost = host) -> list[str]:
                return holders_of("hunter2", [one for one in Directory(on.path(BACKUPS)).items()
                                              if not one[0].endswith("/writer")])
            self.assertTrue(holders())
            self.assertIn("on each of them", host.cli("kv", "purge", "-delete-backups", "password"))
            self.assertEqual(holders(), [])

    def check_an_old_copy_is_called_outdated(self) -> None:
        copy = self.copy_of(self.first)
        for one in list(copy.glob("*/*/*")):
            one.rename(one.with_name(re.sub(r"-\d{4}(\d{4}T)", r"-2020\1", one.name)))
        self.assertRegex(self.drill(copy), r"is \d+ days old.\nWarning: these backups are outdated")

    def test_it_restores_after_each_event(self) -> None:
        self.add_key()
        for event in (self.two_servers_join, self.the_leader_changes, self.all_restart_in_turn,
                      self.the_first_is_killed):
            event()
            with self.subTest(event.__name__):
                self.assert_restores(self.first)
        for keys, then in enumerate(self.moments, 1):
            self.first.cli("restore", "-at", then, "-keyspace=kv", "-prefix=shop/", "-as=old/",
                           "backups")
            self.assertEqual(len(self.ask("GET", "/v1/kv/old/?keys")), keys)
        self.ask("DELETE", "/v1/kv/old/?recurse")
        self.check_an_old_copy_is_called_outdated()
        self.check_a_purge_reaches_each_directory()

        self.first.node.crash()
        self.add_key()
        self.assert_restores(self.cluster.add_server())

    def assert_doctor_says(self, pattern: str) -> None:
        self.soon(lambda: re.search(pattern, " ".join(self.first.run("doctor")[1].split())),
                  f"doctor does not say {pattern}")

    def test_a_failing_directory_costs_only_its_backups(self) -> None:
        self.two_servers_join()
        shell(self.first, f"rm -r {BACKUPS} || rm -r {BACKUPS}")
        self.assert_restores(self.first)
        mount = f"mount --bind /srv/disk {BACKUPS}"
        shell(self.first, f"mkdir /srv/disk; mount -t tmpfs -o size=8m disk /srv/disk; {mount}")
        self.assert_restores(self.first)
        for says, fault, repair in (
                ("Read-only", f"mount -o bind,ro /srv/disk {BACKUPS}", f"umount -l {BACKUPS}"),
                ("No space", "! cp /dev/zero /srv/disk/fill 2>/dev/null", "rm /srv/disk/fill"),
                ("is not mounted", f"umount -l {BACKUPS}", mount)):
            with self.subTest(says):
                shell(self.first, fault)
                self.add_key()
                self.assert_doctor_says(f"Backups are failing on {self.first.host}: .*{says}")
                self.first.restart()
                self.add_key()
                self.soon(lambda words=says: words in self.first.node.output(), "it is not logged")
                self.soon(lambda: self.first.run("backup", "status")[0] == 1, "the status is good")
                shell(self.first, repair)
                self.assert_restores(self.first)
                self.soon(lambda: not self.ask("GET", BACKUP)["Error"], "the error stays")
        self.check_a_shared_directory_has_one_writer()

    def check_a_shared_directory_has_one_writer(self) -> None:
        shared = Directory("/run/shared")  # All hosts see this file system.
        for host in self.cluster.servers:
            shell(host, f"mount --bind {shared.path} {BACKUPS}")

        def a_request_adds_one_snapshot() -> bool:
            before = set(snapshots_in(shared))
            return (self.first.run("backup", "now")[0] == 0
                    and len(set(snapshots_in(shared)) - before) == 1)
        self.soon(a_request_adds_one_snapshot, "several servers go on writing")
        self.assert_restores(self.first)


if __name__ == "__main__":
    guide_cluster.main()
