"""No wrapper waits or fails in silence, and none repeats itself. Each row of WRAPPERS meets each
situation on the guide's cluster, as an ordinary user of the agent. The rows run side by side."""

import contextlib
import itertools
import json
import os
import signal
import subprocess
import tempfile
import unittest
from collections.abc import Callable
from typing import Any, NamedTuple

import guide_cluster
from guide_cluster import GuideCluster, GuideHost, User
from waiting import DEADLINE_S, eventually

NUMBERS = itertools.count()
LOCK_FLAGS, SEMAPHORE_FLAGS = 0x2DDCCBC058A50C18, 0xE0F69A2BAA414DE0
WORK = ["sh", "-c", "echo working; read line || true"]
WATCH_PAUSE_MAX_S = 180


class Wrapper(NamedTuple):
    words: str
    rival: str = ""  # What keeps it waiting: a method of Reports.
    holds: bool = True  # It needs the cluster after it has printed "working".
    failure_code: int | None = 125  # None: it retries for ever.


WRAPPERS = [
    Wrapper("lock {} --", "take_key", failure_code=1),
    Wrapper("lock -n=2 {} --", "take_semaphore", failure_code=1),
    Wrapper("lock -fair -ttl=1m {} --", "take_fair_lock"),
    Wrapper("elect {} --", "take_fair_lock"),
    Wrapper("once -per=366d -ttl=1m {} --", "take_fair_lock"),
    Wrapper("limit -per=1h {} --", "take_fair_lock", holds=False),
    Wrapper("queue take -wait=1h -lease=1m {} --", "leave_queue_empty"),
    Wrapper("run -service=web -id={id} -drain=0s --", failure_code=None),
    Wrapper("watch -type=key -key={} -shell=false", failure_code=None),
    Wrapper("elect -follow {}", failure_code=None),
]
RUN, WATCH, FOLLOW = WRAPPERS[-3:]


class Job:
    """A wrapper whose command works until its input is closed."""

    def __init__(self, test: unittest.TestCase, user: User, wrapper: Wrapper, name: str,
                 waits: bool, on_terminal: bool) -> None:
        self.wrapper, self.name, self.waits, self.text = wrapper, name, waits, ""
        self.errors, far_end = os.openpty() if on_terminal else os.pipe()
        os.set_blocking(self.errors, False)
        test.addCleanup(os.close, self.errors)
        self.out = test.enterContext(tempfile.TemporaryFile())  # noqa: SIM115 - The test closes it.
        words = wrapper.words.format(name, id=name.replace("/", "-")).split()
        # A task's command reads the task, so its input cannot keep it running.
        work = ["sh", "-c", "echo working; exec sleep 1h"] if "queue" in words else WORK
        self.process = test.enterContext(subprocess.Popen(
            user.inside("conclave", *words, *([] if wrapper == FOLLOW else work)),
            stdin=subprocess.PIPE, stdout=self.out, stderr=far_end, start_new_session=True))
        test.addCleanup(self.process.kill)
        os.close(far_end)

    def __str__(self) -> str:
        return f"{self.wrapper.words} ({'waits' if self.waits else 'works'}): {self.lines()}"

    def output(self) -> bytes:
        return os.pread(self.out.fileno(), 4096, 0)

    def lines(self) -> list[str]:
        with contextlib.suppress(OSError):
            self.text += os.read(self.errors, 65536).decode()
        return self.text.splitlines()

    def expect(self, *choices: str, deadline_s: float = DEADLINE_S) -> None:
        eventually(lambda: any(words in line for line in self.lines() for words in choices),
                   lambda: f"none of {choices} from {self}", deadline_s=deadline_s)


class Reports(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        owner = unittest.TestCase()
        cls.addClassCleanup(lambda: owner.assertTrue(owner.doCleanups()))
        cls.cluster = GuideCluster(owner, servers=2)
        cls.cluster.server.cli("acl", "token", "app", "web", "-sessions")
        cls.web = cls.cluster.application("web")

    def setUp(self) -> None:
        eventually(lambda: self.web.request("PUT", "/v1/kv/web/up").status == 200
                   and self.web.request("GET", "/v1/agent/ready").status == 200, "no cluster")

    def admin(self, method: str, target: str, body: object = None) -> Any:
        text = json.dumps(body) if isinstance(body, dict) else body
        answer = self.cluster.server.request(method, target, text, self.cluster.admin_token)
        self.assertEqual(answer.status, 200, answer.text())
        return answer.json()

    def take_fair_lock(self, name: str) -> None:
        self.admin("PUT", f"/v1/lock/{name}?ttl=1h&label=rival", "working")

    def new_session(self) -> str:
        return self.admin("PUT", "/v1/session/create", {"Name": "rival", "NodeChecks": []})["ID"]

    def take_key(self, name: str) -> None:
        self.admin("PUT", f"/v1/kv/{name}/.lock?flags={LOCK_FLAGS}&acquire={self.new_session()}")

    def take_semaphore(self, name: str) -> None:
        holders = {self.new_session(): True for _ in range(2)}
        for session in holders:
            self.admin("PUT", f"/v1/kv/{name}/{session}?flags={SEMAPHORE_FLAGS}&acquire={session}")
        self.admin("PUT", f"/v1/kv/{name}/.lock?flags={SEMAPHORE_FLAGS}",
                   {"Limit": 2, "Holders": holders})

    def leave_queue_empty(self, name: str) -> None:
        pass

    def user_with(self, rules: str) -> User:
        name = f"user{next(NUMBERS)}"
        self.admin("PUT", "/v1/acl/policy", {"Name": name, "Rules": rules})
        token = self.admin("PUT", "/v1/acl/token", {"Policies": [{"Name": name}]})
        return User(self.cluster.agent, name, token["SecretID"])

    def start(self, wrapper: Wrapper, user: User | None = None, waits: bool = False,
              on_terminal: bool = False) -> Job:
        name = f"web/{next(NUMBERS)}"
        if waits:
            getattr(self, wrapper.rival)(name)
        elif wrapper == FOLLOW:
            self.take_fair_lock(name)
        elif wrapper.rival == "leave_queue_empty":
            self.admin("PUT", f"/v1/queue/{name}", "task")
        return Job(self, user or self.web, wrapper, name, waits, on_terminal)

    def start_all(self) -> list[Job]:
        """Starts a waiter and a worker of each kind. A terminal shows when a waiter is in line."""
        jobs = [self.start(one, waits=True, on_terminal=True) for one in WRAPPERS if one.rival]
        jobs += [self.start(one) for one in WRAPPERS if one.holds]
        for job in jobs:
            if not job.waits:
                eventually(job.output, job.__str__)
            if job.wrapper == RUN:
                job.expect("Registered")
                job.expect("The check is passing")
            elif job.waits and job.wrapper.rival != "leave_queue_empty":
                job.expect(f'Waiting for "{job.name}", held by rival')
                self.assertEqual(len(job.lines()), 1, job)
            else:
                self.assertEqual(job.lines(), [], job)
            job.text = ""
        return jobs

    def expect_outage(self, jobs: list[Job], repair: Callable[[], object]) -> None:
        """A lease may run out before the repair. The wrapper then reports that as the end."""
        try:
            for job in jobs:
                job.expect("Waiting for the ", "will retry: ", "errored: ", " lost: ")
        finally:
            repair()
        for job in jobs:
            with self.subTest(job.wrapper.words, waits=job.waits):
                may_give_up = job.wrapper.failure_code == 1 or (job.wrapper.rival and not job.waits)
                ends = (" lost: ", "acquisition failed: ") if may_give_up else ()
                job.expect(" again.", *ends, deadline_s=DEADLINE_S + WATCH_PAUSE_MAX_S)
                if not any(end in job.text for end in ends):
                    self.assertEqual((len(job.lines()), job.process.poll()), (2, None), job)
                self.assertLessEqual(job.text.count("will retry"), 1, job)
                self.assertEqual(job.output(), b"" if job.waits else b"working\n")

    def expect_crash(self, hosts: list[GuideHost]) -> None:
        jobs = self.start_all()
        for host in hosts:
            host.node.crash()
        self.expect_outage(jobs, lambda: [host.launch() for host in hosts])

    def test_an_agent_that_is_down_is_reported_once(self) -> None:
        self.expect_crash([self.cluster.agent])

    def test_a_cluster_without_a_leader_is_reported_once(self) -> None:
        self.expect_crash(self.cluster.servers[1:])

    def test_an_agent_without_servers_is_reported_once(self) -> None:
        self.expect_crash(self.cluster.servers)

    def test_an_agent_that_hangs_is_reported_once(self) -> None:
        jobs = self.start_all()
        self.cluster.agent.node.send_signal(signal.SIGSTOP)
        self.expect_outage(jobs, lambda: self.cluster.agent.node.send_signal(signal.SIGCONT))

    def test_a_refusal_is_reported_once_and_ends_with_a_new_token(self) -> None:
        user = self.user_with("")
        jobs = [self.start(one, user) for one in WRAPPERS]
        for job in jobs:
            job.expect("Permission denied")
            if job.wrapper.failure_code:
                self.assertEqual((job.process.wait(DEADLINE_S), job.output()),
                                 (job.wrapper.failure_code, b""), job)
            elif job.wrapper == RUN:
                job.expect("The check is passing")
                self.assertTrue(all("not registered" in line for line in job.lines()), job)
        user.host.path(user.token_file).write_text(self.web.token)
        for job in jobs:
            if not job.wrapper.failure_code:
                job.expect("Registered" if job.wrapper == RUN else " again.")
            self.assertEqual(job.text.count("Permission denied"), 1, job)

    def test_contention_is_silent_except_on_a_terminal(self) -> None:
        user = self.user_with('key_prefix "web/" { policy = "write" }\n'
                              f'session "{self.cluster.agent.host}" {{ policy = "write" }}')
        wrappers = [one for one in WRAPPERS if one.rival.startswith("take_")]
        under_cron = [self.start(one, user, waits=True) for one in wrappers]
        for job in [self.start(one, user, waits=True, on_terminal=True) for one in wrappers]:
            # This token may not read the rival's session.
            is_fair = job.wrapper.rival == "take_fair_lock"
            job.expect("held by rival." if is_fair else "held by session ")
        for job in under_cron:
            for holder in self.admin("GET", f"/v1/lock/{job.name}")["Holders"]:
                self.admin("DELETE", f"/v1/lock/{job.name}?fence={holder['Fence']}")
            self.admin("DELETE", f"/v1/kv/{job.name}/.lock")
            job.process.stdin.close()
            self.assertEqual((job.process.wait(DEADLINE_S), job.output(), job.lines()),
                             (0, b"working\n", []), job)

    def test_run_is_not_registered_while_only_the_agent_has_the_instance(self) -> None:
        self.start(RUN).expect("Registered")  # The agent now has the token in its cache.
        for server in self.cluster.servers:
            server.node.crash()
        try:
            job = self.start(RUN)
            job.expect("is not registered, will retry")
            self.assertTrue(all("not registered" in line for line in job.lines()), job)
        finally:
            for server in self.cluster.servers:
                server.launch()
        job.expect("Registered")
        self.assertIn(job.name.replace("/", "-"),
                      [one["ServiceID"] for one in self.admin("GET", "/v1/catalog/service/web")])

    def test_run_needs_no_permission_to_read_nodes(self) -> None:
        self.start(RUN, self.user_with('service "web" { policy = "write" }')).expect("Registered")


if __name__ == "__main__":
    guide_cluster.main()
