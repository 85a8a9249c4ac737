"""The watchdog of a killed wrapper frees its lock or task when all of the work has ended, and never
earlier. An ordinary user runs each row of HOLDERS and SURVIVORS on the guide's agent."""

import contextlib
import itertools
import os
import shutil
import signal
import subprocess
import time
import unittest
from collections.abc import Sequence
from typing import NamedTuple

import guide_cluster
from guide_cluster import GuideCluster, User
from waiting import eventually

NUMBERS = itertools.count()
# A watchdog looks twenty times in this time. A busy machine can only hide a wrong release.
WATCHED_S = 1
# Starts a session, and adopts its orphans (prctl 36). Like some containers' init, it reaps none.
REAPER = """
import ctypes, os, sys
ctypes.CDLL(None).prctl(36, 1)
pid = os.forkpty()[0] if sys.argv[1] == "True" else os.fork() or os.setsid()
if not pid:
    os.execvp(sys.argv[2], sys.argv[2:])
print(pid, flush=True)
sys.stdin.read()
"""
# This work survives every signal but SIGKILL.
WORK = "trap '' TERM HUP; echo $$ >work.pid; exec sleep 1h"
SLEEP = "echo $$ >script.pid; sleep 1h & wait"


class Holder(NamedTuple):
    words: str
    listing: str = "/v1/lock/{}"
    held: str = '"Fence"'  # The listing has this text while the lock or task is held.
    successor: str = "lock -fair -no-wait {}"
    record: tuple[str, str] | None = None  # A path, and what it shows after the release.


FAIR = Holder("lock -fair -grace=1h -ttl=1h {}")
HOLDERS = [
    FAIR,
    Holder("lock -fair -grace=1h -ttl=1h -n=2 {}"),
    Holder("lock -fair -grace=1h -ttl=1h -shared {}"),
    Holder("lock -fair -grace=1h -ttl=1h -with={0}b {0}", "/v1/lock/{}b"),
    Holder("elect -grace=1h {}"),
    Holder("lock -grace=1h {}", "/v1/kv/{}/?recurse", '"Session"', "lock -timeout=1ms {}"),
    Holder("lock -grace=1h -n=2 {}", "/v1/kv/{}/?recurse", '"Session"', "lock -n=2 {}"),
    Holder("once -grace=1h -ttl=1h -per=366d {}", successor="once -per=366d -retry {}",
           record=("/v1/once/{}", '"lost"')),
    Holder("queue take -grace=1h -lease=1h {}", "/v1/queue/{}", '"taken"', "queue take -wait=1m {}",
           ("/v1/queue/{}", '"Failures":1')),
]


class Survivor(NamedTuple):
    script: str
    on_terminal: bool = False
    kills_group: bool = False


SURVIVORS = {
    "background work": Survivor("sh work &"),
    "awaited work in another session": Survivor("setsid sh work &"),
    "a new orphan in its own group": Survivor("trap 'timeout 1h sh work & exit' TERM"),
    "a new orphan on a terminal": Survivor("trap '' HUP; trap 'sh work & exit' TERM", True),
    "work in another session, whose parent is killed too": Survivor("setsid sh work &", True, True),
}


def is_running(pid: int) -> bool:
    return os.path.exists(f"/proc/{pid}/exe")


class Job:
    """A wrapper whose script runs `first`, and then sleeps. `caller` runs as root."""

    def __init__(self, user: User, holder: Holder = FAIR, first: str = "",
                 on_terminal: bool = False, caller: Sequence[str] = ()) -> None:
        self.user, self.holder = user, holder
        folder = f"job{next(NUMBERS)}"
        self.name, self.folder = f"web/{folder}", user.host.path(user.home) / folder
        self.folder.mkdir()
        self.folder.chmod(0o777)
        (self.folder / "work").write_text(WORK)
        (self.folder / "script").write_text(f"{first}\n{SLEEP}")
        if "queue" in holder.words:
            user.request("PUT", f"/v1/queue/{self.name}?pause=1h", "task")
        words = user.inside("env", f"--chdir={folder}", "conclave",
                            *holder.words.format(self.name).split(), "--", "sh", "script")
        as_user = words[len(user.host.inside()):]
        reaper = user.host.test.enterContext(subprocess.Popen(
            user.host.inside("python3", "-Sc", REAPER, str(on_terminal), *caller, *as_user),
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        self.wrapper = int(reaper.stdout.readline())
        self.pid("script")
        self.watchdog = int(eventually(
            lambda: subprocess.getoutput(f"pgrep --parent {self.wrapper} lease-watchdog")))
        user.host.test.addCleanup(self.close)

    def close(self) -> None:
        work = [int(file.read_text()) for file in self.folder.glob("work.pid")]
        for pid in (self.wrapper, self.watchdog, -self.pid("script"), *work):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)

    def pid(self, name: str) -> int:
        return int(eventually((self.folder / f"{name}.pid").read_text, f"{name} has not started"))

    def kill(self, group: bool = True) -> None:
        os.kill(-self.wrapper if group else self.wrapper, signal.SIGKILL)

    def read(self, path: str) -> str:
        return self.user.request("GET", path.format(self.name)).text()

    def is_held(self) -> bool:
        return self.holder.held in self.read(self.holder.listing)

    def is_freed(self) -> bool:
        eventually(lambda: not is_running(self.watchdog), "the watchdog does not end")
        return not self.is_held()


class Killed(unittest.TestCase):
    def assert_held_until_the_work_ends(self, job: Job) -> None:
        work = job.pid("work")
        time.sleep(WATCHED_S)
        self.assertTrue(is_running(work))
        self.assertTrue(job.is_held())
        os.kill(work, signal.SIGKILL)
        self.assertTrue(job.is_freed())

    def check_every_holder_is_freed_after_its_work(self) -> None:
        for holder in HOLDERS:
            with self.subTest(holder.words):
                job = Job(self.user, holder, "trap 'exit 0' TERM; sh work &")
                job.pid("work")
                job.kill()
                self.assert_held_until_the_work_ends(job)
                if holder.record:
                    self.assertIn(holder.record[1], job.read(holder.record[0]))
                successor = holder.successor.format(job.name).split()
                self.assertEqual(self.user.cli(*successor, "--", "echo", "next"), "next\n")
        self.assertEqual(self.user.request("GET", "/v1/session/list").json(), [])

    def check_every_survivor_keeps_the_lock(self) -> None:
        for name, survivor in SURVIVORS.items():
            with self.subTest(name):
                job = Job(self.user, FAIR, survivor.script, survivor.on_terminal)
                if "trap" not in survivor.script:
                    job.pid("work")
                job.kill(survivor.kills_group)
                self.assert_held_until_the_work_ends(job)

    def check_work_that_the_wrapper_was_stopping_keeps_the_lock(self) -> None:
        job = Job(self.user, FAIR, "setsid sh work &")
        job.pid("work")
        os.kill(job.wrapper, signal.SIGTERM)
        eventually(lambda: not is_running(job.pid("script")))
        job.kill()
        self.assert_held_until_the_work_ends(job)

    def check_work_that_cannot_be_killed_keeps_the_lock(self) -> None:
        setpriv = self.user.host.path("/usr/bin/as-root")
        shutil.copy("/usr/bin/setpriv", setpriv)
        setpriv.chmod(0o4755)
        job = Job(self.user, Holder("lock -fair -grace=0s -ttl=1h {}"),
                  "as-root --reuid=0 sh work &")
        job.pid("work")
        job.kill()
        self.assert_held_until_the_work_ends(job)

    def check_stubborn_work_is_killed_before_the_release(self) -> None:
        for name, survivor in SURVIVORS.items():
            if survivor.kills_group:
                continue  # That work cannot be told from a daemon, which must not be killed.
            with self.subTest(name):
                job = Job(self.user, Holder("lock -fair -grace=1s -ttl=1h {}"), survivor.script,
                          survivor.on_terminal)
                if "trap" not in survivor.script:
                    job.pid("work")
                job.kill(group=False)
                eventually(lambda job=job: not job.is_held())
                for file in job.folder.glob("work.pid"):
                    self.assertFalse(is_running(int(file.read_text() or 0)))

    def check_a_daemon_keeps_no_lock(self) -> None:
        job = Job(self.user, FAIR, "setsid -f sh work")
        daemon = job.pid("work")
        job.kill()
        self.assertTrue(job.is_freed())
        self.assertTrue(is_running(daemon))

    def check_hidden_processes_leave_it_to_the_lease(self) -> None:
        job = Job(self.user, Holder("lock -fair -grace=0s -ttl=1h {}"), caller=[
            "unshare", "--mount", "sh", "-ec", 'mount -t proc -o hidepid=2 proc /proc; exec "$@"',
            "sh"])
        job.kill()
        self.assertFalse(job.is_freed())

    def check_a_successor_keeps_its_lock(self) -> None:
        job = Job(self.user, FAIR, "sh work &")
        work = job.pid("work")
        job.kill()
        self.user.cli("locks", "release", job.name)
        self.assertEqual(self.user.request("PUT", f"/v1/lock/{job.name}?ttl=1h").status, 200)
        os.kill(work, signal.SIGKILL)
        self.assertFalse(job.is_freed())

    def check_another_hold_with_the_same_name_stays(self) -> None:
        shared = Holder("lock -fair -ttl=1h -shared -name=one web/both", "/v1/lock/web/both")
        first, second = Job(self.user, shared), Job(self.user, shared)
        second.kill()
        self.assertFalse(second.is_freed())
        first.kill()
        self.assertTrue(first.is_freed())

    def check_the_watchdog_outlasts_the_sigterm_of_systemd(self) -> None:
        job = Job(self.user, FAIR, "sh work &")
        job.pid("work")
        job.kill()
        os.kill(job.watchdog, signal.SIGTERM)
        self.assert_held_until_the_work_ends(job)

    def check_it_uses_tls_a_host_name_and_a_replaced_token(self) -> None:
        agent = self.cluster.agent
        shutil.copyfile(agent.data / "security/authorities.pem", agent.path("/etc/ca.pem"))
        admin = self.cluster.admin_token
        own = self.user.request("GET", "/v1/acl/token/self").json()["AccessorID"]
        old = agent.request("PUT", f"/v1/acl/token/{own}/clone", "{}", admin).json()
        job = Job(User(agent, "rotated", old["SecretID"]), caller=[
            "env", "CONCLAVE_HTTP_ADDR=https://localhost:8501", "CONCLAVE_CACERT=/etc/ca.pem"])
        job.user = User(agent, "rotated", self.user.token)
        revoked = agent.request("DELETE", f"/v1/acl/token/{old['AccessorID']}", token=admin)
        self.assertEqual(revoked.status, 200)
        job.kill()
        self.assertTrue(job.is_freed())

    def check_without_an_agent_the_lease_decides(self) -> None:
        job = Job(self.user)
        self.cluster.agent.stop()
        job.kill()
        eventually(lambda: not is_running(job.watchdog), "the watchdog does not give up")
        self.cluster.agent.start()
        self.assertTrue(job.is_held())

    def test_a_lease_is_released_only_when_its_work_has_certainly_ended(self) -> None:
        self.cluster = GuideCluster(self)
        self.cluster.server.cli("acl", "token", "app", "web", "-sessions", "-out", "/srv/token")
        token = self.cluster.server.path("/srv/token").read_text().strip()
        self.user = User(self.cluster.agent, "web", token)
        for name, check in vars(Killed).items():
            if name.startswith("check_"):
                with self.subTest(name):
                    check(self)


if __name__ == "__main__":
    guide_cluster.main()
