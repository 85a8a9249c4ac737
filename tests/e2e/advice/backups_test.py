"""The advice about backups, recoveries and replicas that differ."""

import contextlib
import pathlib
import subprocess
import unittest
from collections.abc import Iterator

from cluster import Member
from following import AdviceCase, follows, full_run, restart, set_clock
from state_files import forge_value
from waiting import eventually


def give_own_directory(server: Member, path: pathlib.Path) -> None:
    """The server sees an empty disk of its own at this path."""
    command = server.command
    script = 'mount -t tmpfs none "$0" && exec "$@"'
    server.command = lambda: ["unshare", "--mount", "sh", "-c", script, str(path), *command()]


@contextlib.contextmanager
def read_only(path: pathlib.Path) -> Iterator[None]:
    """Permissions would not stop root."""
    subprocess.run(["mount", "--bind", "--read-only", path, path], check=True)
    try:
        yield
    finally:
        subprocess.run(["umount", "--lazy", path], check=True)


class Backups(AdviceCase):
    @follows("backup_destination_unsafe", "recovery_unconfirmed")
    def test_an_unsafe_destination_and_a_recovery(self) -> None:
        server = self.start()
        self.shell(f"conclave backup schedule -to {server.data_dir}/backups")
        self.follow("backup_destination_unsafe", DESTINATION=self.folder / "safe")
        self.ends("backup_destination_unsafe")
        self.assertIn(f"The newest copy is in {self.folder}/safe on {server.node}.",
                      server.run("doctor", *self.doctor_flags).stdout)

        server.stop()
        self.shell(f"conclave operator recover -yes -data-dir {server.data_dir}")
        server.start()
        self.follow("recovery_unconfirmed")
        self.ends("recovery_unconfirmed")

    @full_run
    def test_only_the_default_directory_may_be_unshared(self) -> None:
        self.prepare(3)
        backups = self.folder / "backups"
        backups.mkdir()
        for server in self.site.members:
            server.data_dir = str(self.folder / server.node)
            give_own_directory(server, backups)
        self.site.start()
        self.shell(f"conclave backup schedule -to {backups}")
        for server in self.site.members:
            own = pathlib.Path(f"/proc/{server.process.pid}/root{backups}")
            eventually(lambda own=own: any(own.glob("*/snapshots/*/manifest.json")),
                       f"{server.node} has no snapshot", self.site)

        def is_content() -> bool:
            reports = [one.run("doctor", *self.doctor_flags) for one in self.site.members]
            return all(one.returncode == 0 and f"Each server keeps them in {backups}." in one.stdout
                       for one in reports)
        eventually(is_content, "doctor does not accept the directories", self.site)
        self.shell(f"conclave backup schedule -to {backups}/other")
        self.find("backup_destination_unsafe")

    @full_run
    @follows("backup_failing", "backup_lagging", "backup_overdue")
    def test_a_destination_fails_for_a_day(self) -> None:
        server = self.start(is_faulty=True)
        obstacle = self.folder / "mount"
        obstacle.touch()
        self.shell(f"conclave backup schedule -to {obstacle}/backups", codes=(1,))
        set_clock(server, 24)
        restart(server)  # A running server distrusts a step of its clock.
        for rule in ("backup_failing", "backup_lagging"):
            self.follow(rule, shows="(?i)not a directory", codes=(1,))
        self.find("backup_overdue")
        obstacle.unlink()
        self.follow("backup_overdue")
        self.ends("backup_failing", "backup_lagging", "backup_overdue")

    @full_run
    @follows("backup_test_failed")
    def test_a_stored_snapshot_is_damaged(self) -> None:
        self.start()
        self.shell(f"conclave backup schedule -to {self.folder}/store -interval 1h")
        part = max((one for one in self.folder.glob("store/**/*") if one.is_file()),
                   key=lambda one: one.stat().st_size)
        part.write_bytes(part.read_bytes()[::-1])
        # A new snapshot would end the problem within a second.
        with read_only(part.parent.parent):
            self.shell("conclave backup schedule -interval 20s")
            self.find("backup_test_failed")
        self.follow("backup_test_failed", shows=part.parent.name, codes=(1, 2))
        self.ends("backup_test_failed")

    @full_run
    @follows("background_job_failing")
    def test_a_configured_destination_cannot_be_used(self) -> None:
        self.start()
        self.shell(f"conclave backup schedule -to {self.folder}/first")
        obstacle = self.folder / "mount"
        obstacle.touch()
        self.reload(backup={"destination": f"{obstacle}/backups"})
        self.follow("background_job_failing", shows=f"cannot apply.*{obstacle}")
        obstacle.unlink()
        self.ends("background_job_failing")

    def forge(self, server: Member, value: bytes) -> None:
        self.site.wait_for_index(server, "a", "genuine")
        server.stop()
        forge_value(server, "a", b"genuine", value)
        server.start()
        self.shell("conclave operator wait-healthy")

    @full_run
    @follows("replicas_disagree", "replica_differed")
    def test_replicas_differ(self) -> None:
        self.start(3)
        one, other = self.site.followers()
        self.site.write("a", "genuine")
        self.shell("conclave snapshot save good.snap")
        self.forge(one, b"forged1")
        self.forge(other, b"forged2")
        self.shell("conclave operator verify", codes=(2,))
        self.find("replicas_disagree", says="restore a backup")
        self.shell("conclave snapshot restore good.snap && conclave operator wait-healthy")
        self.follow("replicas_disagree")
        self.ends("replicas_disagree")

        self.forge(one, b"forged1")
        self.shell("conclave operator verify", codes=(2,))
        self.find("replica_differed")
        self.site.wait_for_index(one, "a", "genuine")
        self.shell("conclave operator wait-healthy")
        self.follow("replica_differed")
        self.ends("replica_differed")

    @full_run
    @follows("verification_overdue")
    def test_a_server_misses_the_verifications(self) -> None:
        self.start(3, is_faulty=True)
        self.shell("conclave operator verify")
        absent = self.site.followers()[0]
        absent.kill()
        for server in self.site.members:
            set_clock(server, 50)
        self.find("verification_overdue")
        absent.start()
        self.shell("conclave operator wait-healthy")
        self.follow("verification_overdue")
        self.ends("verification_overdue")


if __name__ == "__main__":
    unittest.main()
