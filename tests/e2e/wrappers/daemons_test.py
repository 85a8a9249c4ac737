"""A daemon holds no lock and outlives its wrapper; other background work keeps the lock. Each row
of WRAPPERS meets each of STARTS and RUNTIMES on the guide's cluster. Wrappers run side by side."""

import contextlib
import itertools
import os
import re
import shutil
import signal
import subprocess
import unittest
from pathlib import Path
from typing import NamedTuple

import guide_cluster
from guide_cluster import GuideCluster, User
from waiting import DEADLINE_S, eventually

NUMBERS = itertools.count()


class Wrapper(NamedTuple):
    words: str
    listing: str = "/v1/lock/{}"
    held: str = '"Fence"'  # The listing has this text until the lock or task is finished.


HOLDERS = [
    Wrapper("lock -child-exit-code {} --", "/v1/kv/{}?recurse", '"Session"'),
    Wrapper("lock -child-exit-code -n=2 {} --", "/v1/kv/{}?recurse", '"Session"'),
    Wrapper("lock -fair {} --"),
    Wrapper("elect {} --"),
    Wrapper("once -per=366d {} --"),
    Wrapper("queue take {} --", "/v1/queue/{}", '"State"'),
]
# These two never wait for background processes.
WRAPPERS = [*HOLDERS, Wrapper("lock {}", "/v1/kv/{}?recurse", '"Session"'), Wrapper("limit {} --")]
LIMIT = WRAPPERS[-1]
RUN = Wrapper("run -service=web -drain=0s --")

# Each prints its PID once it has dealt with SIGHUP: sleep inherits it, Node.js resets it, and the
# others catch it.
RUNTIMES = {
    "sleep": "sh -c 'echo $$; exec sleep 1h'",
    "python3": "python3 -Suc 'import os, signal; signal.signal(1, print); print(os.getpid());"
               " signal.pause()'",
    "perl": "perl -le '$SIG{HUP} = sub {}; $| = 1; print $$; sleep'",
}
if shutil.which("node", path="/usr/local/bin:/usr/bin"):
    RUNTIMES["node"] = "node -e 'console.log(`${process.pid}`); setTimeout(Date, 3600e3)'"
ALL = frozenset(RUNTIMES)


class Start(NamedTuple):
    shell: str
    line: str
    awaited: frozenset[str] = frozenset()  # The runtimes that count as work.
    flag: str = ""
    caller: str = "exec"
    as_root: bool = False


HAS_FANOTIFY = "Seccomp:\t0" in Path("/proc/self/status").read_text() and Path(
    "/proc/sys/fs/fanotify").exists()
DAEMONS = [Start("dash", "setsid -f {}"), Start("dash", "setsid {} &"), Start("bash", "nohup {} &")]
STARTS = [
    *DAEMONS,
    Start("bash", "nohup {} &", caller="nohup"),
    Start("dash", "nohup {} &", frozenset() if HAS_FANOTIFY else ALL - {"sleep"}, as_root=True),
    Start("dash", "nohup {} &", ALL - {"sleep"}),
    Start("dash", "{} &", flag="-ignore-background"),
    Start("dash", "{} &", ALL),
    Start("dash", "{} &", ALL, caller="nohup", as_root=True),
    Start("bash", "{} & disown", ALL),
]


def is_running(pid: int) -> bool:
    return os.path.exists(f"/proc/{pid}/exe")


class Job:
    """A wrapper whose script starts each runtime, waits until all are up, and runs `then`."""

    def __init__(self, user: User, wrapper: Wrapper, start: Start, then: str = "") -> None:
        self.user, self.wrapper = user, wrapper
        folder = f"job{next(NUMBERS)}"
        self.name, self.folder = f"web/{folder}", user.host.path(user.home) / folder
        self.folder.mkdir()
        self.folder.chmod(0o777)
        (self.folder / "script").write_text("\n".join([
            *(start.line.format(f"{line} >{name}.pid 2>&1") for name, line in RUNTIMES.items()),
            *(f"until [ -s {name}.pid ]; do sleep 0.1; done" for name in RUNTIMES), then]))
        if "queue" in wrapper.words:
            user.request("PUT", f"/v1/queue/{self.name}", "task")
        words = wrapper.words.format(f"{'' if wrapper == LIMIT else start.flag} {self.name}")
        line = (f"cd {user.home}/{folder}; export CONSUL_HTTP_TOKEN_FILE={user.token_file};"
                f" {start.caller} conclave {words} {start.shell} script >log 2>&1")
        self.process = subprocess.Popen(
            (user.host if start.as_root else user).inside("bash", "-c", line),
            stdin=subprocess.DEVNULL, start_new_session=True)

    def close(self) -> None:
        for file in self.folder.glob("*.pid"):
            with contextlib.suppress(ProcessLookupError, ValueError):
                os.kill(int(file.read_text()), signal.SIGKILL)
        self.process.kill()
        self.process.wait()

    def read(self, name: str) -> str:
        return (self.folder / name).read_text() if (self.folder / name).exists() else ""

    def pid(self, name: str) -> int:
        return int(eventually(lambda: self.read(f"{name}.pid"), f"{name} has not started"))

    def survivors(self) -> set[str]:
        return {name for name in RUNTIMES if is_running(self.pid(name))}

    def awaited(self) -> dict[int, str]:
        """Returns the processes that the wrapper names, as soon as it does so or ends."""
        eventually(lambda: "\n" in self.read("log") or self.process.poll() is not None)
        return {int(pid): name for pid, name in re.findall(r"(\d+) \((\w+)\)", self.read("log"))}

    def is_held(self) -> bool:
        listing = self.user.request("GET", self.wrapper.listing.format(self.name))
        return self.wrapper != LIMIT and self.wrapper.held in listing.text()


class Daemons(unittest.TestCase):
    def begin(self, wrappers: list[Wrapper], start: Start, then: str = "") -> list[Job]:
        self.jobs.close()
        return [self.jobs.enter_context(contextlib.closing(Job(self.user, one, start, then)))
                for one in wrappers]

    def assert_succeeds(self, job: Job) -> None:
        self.assertEqual((job.process.wait(DEADLINE_S), job.is_held()), (0, False), job.read("log"))

    def check_only_work_keeps_the_lock(self, job: Job, work: frozenset[str]) -> None:
        self.assertEqual(set(job.awaited()), {job.pid(name) for name in work})
        self.assertEqual(job.is_held(), bool(work), job.read("log"))
        self.assertEqual("-ignore-background" in job.read("log"), bool(work))
        for name in work:
            os.kill(job.pid(name), signal.SIGKILL)
        self.assert_succeeds(job)
        self.assertEqual(job.survivors(), ALL - work)

    def check_a_signal_stops_only_work(self, job: Job, number: signal.Signals) -> None:
        self.assertEqual(list(job.awaited().values()), ["sh"])
        work = job.pid("work")
        watchdog = int(subprocess.check_output(
            ["pgrep", "--parent", str(job.process.pid), "lease-watchdog"]))
        job.process.send_signal(number)
        eventually(lambda: not is_running(watchdog) and not is_running(work))
        if number == signal.SIGTERM:
            self.assert_succeeds(job)
        self.assertEqual(job.survivors(), ALL)

    def check_an_unfinished_command_loses_only_its_work(self, job: Job) -> None:
        work = job.pid("work")
        job.process.terminate()
        code = job.process.wait(DEADLINE_S)
        self.assertIn(code, (2, 143) if job.wrapper in HOLDERS else (0, 143))
        self.assertEqual((is_running(work), job.survivors()), (False, ALL))

    def test_every_wrapper_tells_daemons_from_work(self) -> None:
        cluster = GuideCluster(self)
        cluster.server.cli("acl", "token", "app", "web", "-sessions", "-out", "/srv/token")
        token = cluster.server.path("/srv/token").read_text().strip()
        self.user = User(cluster.agent, "web", token)
        self.jobs = self.enterContext(contextlib.ExitStack())
        for start in STARTS:
            for job in self.begin(WRAPPERS, start):
                with self.subTest(job.wrapper.words, start=start):
                    self.check_only_work_keeps_the_lock(
                        job, start.awaited if job.wrapper in HOLDERS else frozenset())
        for start, number in itertools.product(DAEMONS[1:], (signal.SIGTERM, signal.SIGKILL)):
            for job in self.begin(HOLDERS, start, "sh -c 'sleep 1h & echo $! >work.pid; wait' &"):
                with self.subTest(job.wrapper.words, start=start, signal=number):
                    self.check_a_signal_stops_only_work(job, number)
        awaited_nohup = f"nohup {RUNTIMES['sleep']} >work.pid & wait"
        for job in self.begin([*WRAPPERS, RUN], DAEMONS[0], awaited_nohup):
            with self.subTest(job.wrapper.words):
                self.check_an_unfinished_command_loses_only_its_work(job)


if __name__ == "__main__":
    guide_cluster.main()
