"""Runs every wrapper through every case, with and without a terminal.

flock(1) is the first row of the table, so it confirms what the shared cases expect.
"""

import dataclasses
import functools
import itertools
import json
import os
import pathlib
import signal
import subprocess
import unittest
from collections.abc import Callable

from closed_server import ClosedServer
from lease_runner_test import is_running
from scripted import ScriptedTest
from server_process import binary, free_port
from terminal_shell import CTRL_C, CTRL_Z, TerminalShell
from waiting import eventually


@dataclasses.dataclass(frozen=True)
class Wrapper:
    line: str  # Up to the command, with {} for the name.
    is_held: str = ""  # A script that succeeds while the name is taken.
    code_for_3: int = 3


LISTED = "conclave locks list {0} | grep {0}"
FLOCK = Wrapper("flock {}", "! flock -n {} true")
PLAIN = Wrapper("conclave lock -grace=1s {} --", LISTED, code_for_3=0)
FAIR = Wrapper("conclave lock -fair -grace=1s {} --", LISTED)
ELECT = Wrapper("conclave elect -grace=1s {} --", LISTED)
ONCE = Wrapper("conclave once -per=366d -grace=1s {} --", LISTED)
TAKE = Wrapper("conclave queue take -grace=1s {} --", "conclave queue list {} | grep taken")
LIMIT = Wrapper("conclave limit -grace=1s {} --")
RUN = Wrapper("conclave run -drain=0s -grace=1s -service {} --")
LOCKS = (PLAIN, FAIR, ELECT, ONCE)
HOLDERS = (*LOCKS, TAKE)
OURS = (*HOLDERS, LIMIT, RUN)
ALL = (FLOCK, *OURS)

SCRIPTS = {
    "ask": "echo $$ asks >&2; while read x </dev/tty && [ $x != end ]; do echo got-$x >&2; done",
    "work": "echo $$ >$1.pid; until [ -e $1.finish ] || [ ! -e work ]; do sleep 0.1; done",
    "idle": "echo began; exec sleep 200",
    # Catches SIGTTOU and stops itself with SIGSTOP if it does not have the terminal.
    "screen": """exec bash -c 'trap "kill -STOP $$" TTOU; read -a stat </proc/$$/stat
                 [ ${stat[4]} = ${stat[7]} ] || kill -TTOU $$; exec sh ask'""",
    # Like vim, which reads Ctrl-Z as a key and then stops its group.
    "editor": "sh ask; kill -TSTP 0; exec sh ask",
}
NAMES = (f"name{number:03}" for number in itertools.count())


def for_each(*wrappers: Wrapper) -> Callable:
    """Runs a case once for each wrapper, and passes it the command line up to the command."""
    def decorate(case: Callable) -> Callable:
        @functools.wraps(case)
        def run(test: "WrapperTest") -> None:
            for wrapper in wrappers:
                with test.subTest(wrapper.line):
                    test.wrapper = wrapper
                    case(test, test.new_line())
        return run
    return decorate


class WrapperTest(ScriptedTest):
    wrapper: Wrapper

    def setUp(self) -> None:
        super().setUp()
        for name, text in SCRIPTS.items():
            (self.folder / name).write_text(text)

    def new_line(self) -> str:
        self.name = next(NAMES)
        self.work = f"sh work {self.name}"
        if self.wrapper == TAKE:
            self.server.put(f"/v1/queue/{self.name}", "input")
        return self.wrapper.line.format(self.name)

    def worker(self) -> int:
        """Waits until `self.work` runs, and returns its PID."""
        return int(self.words_in(f"{self.name}.pid")[0])

    def finish(self) -> None:
        (self.folder / f"{self.name}.finish").touch()

    def is_held(self) -> bool:
        return self.shell(self.wrapper.is_held.format(self.name))[0] == 0

    def assert_says(self, script: str, code: int, part: str) -> None:
        result = self.shell(script)
        self.assertEqual((result[0], part in result[1]), (code, True), result)

    def terminal(self, line: str) -> TerminalShell:
        shell = self.enterContext(TerminalShell(self.folder, {
            "CONSUL_HTTP_ADDR": self.server.address,
            "PATH": f"{pathlib.Path(binary()).absolute().parent}:{os.environ['PATH']}",
            **{name: value for name, value in os.environ.items() if "SAN_" in name}}))
        shell.type(line + "\n")
        return shell


class InScripts(WrapperTest):
    @for_each(*ALL)
    def test_input_and_exit_code_are_passed_on(self, line: str) -> None:
        self.assert_says(f"echo input | {line} sh -c 'tr a-z A-Z; exit 3'",
                         self.wrapper.code_for_3, "INPUT")

    @for_each(*OURS)
    def test_a_command_that_cannot_start_has_the_code_of_a_shell(self, line: str) -> None:
        self.assert_says(f"{line} ./none", 127, "./none")
        self.assert_says(f"{self.new_line()} ./ask", 126, "./ask")

    @for_each(*OURS)
    def test_a_user_signal_reaches_the_command(self, line: str) -> None:
        job = self.begin(f"exec {line} sh -c 'trap \"echo caught\" USR1; {self.work}; true'")
        self.worker()
        job.send_signal(signal.SIGUSR1)
        self.assertIn("caught\n", job.stdout)
        self.assertEqual(self.end(job)[0], 0)

    @for_each(*OURS)
    def test_the_sockets_of_systemd_are_passed_on(self, line: str) -> None:
        show = "sh -c 'echo pid-$((LISTEN_PID == $$)) <&3' 3<work"
        self.assert_says(f"LISTEN_FDS=1 LISTEN_PID=$$ exec {line} {show}", 0, "pid-1")

    def test_run_can_leave_the_workers_to_their_master(self) -> None:
        (self.folder / "master").write_text("""
            trap 'echo yes >reloaded' USR1
            trap 'touch worker.finish; wait $!; exit $?' TERM
            sh work left & sh work worker &
            while [ -e work ]; do sleep 0.1; done""")
        job = self.begin("exec conclave run -drain=0s -kill-mode=mixed -service pool -- sh master")
        workers = [int(self.words_in(f"{name}.pid")[0]) for name in ("left", "worker")]
        job.send_signal(signal.SIGUSR1)
        self.words_in("reloaded")
        job.terminate()
        self.assertEqual((self.end(job)[0], any(map(is_running, workers))), (0, False))

    def test_a_plain_lock_explains_a_timeout_and_its_exit_code(self) -> None:
        job = self.begin("exec conclave lock busy -- sh work busy")
        self.words_in("busy.pid")
        self.assert_says("conclave lock -timeout=1ms busy -- true", 1, "conclave locks list busy")
        job.terminate()
        self.assertIn("-child-exit-code", self.end(job)[1])

    def test_run_says_why_a_service_is_not_ready(self) -> None:
        job = self.begin("exec conclave run -drain=0s -service deaf "
                         f"-port {free_port()} -- sh work deaf")
        self.assertTrue(any("not passing yet" in line for line in job.stdout))
        (self.folder / "deaf.finish").touch()
        self.end(job)

    @for_each(FLOCK, *HOLDERS)
    def test_a_background_process_keeps_the_lock(self, line: str) -> None:
        job = self.begin(f"exec {line} sh -c 'timeout 200 {self.work} &'")
        if self.wrapper == FLOCK:
            job.wait()
        else:
            self.assertIn("Start a daemon with setsid", job.stdout.readline())
        self.assertTrue(self.is_held())
        self.finish()
        self.assertEqual(self.end(job), (0, ""))
        eventually(lambda: not self.is_held())

    @for_each(*HOLDERS, LIMIT)
    def test_daemons_and_the_callers_children_are_left_alone(self, line: str) -> None:
        quiet = f"{self.work} >/dev/null 2>&1 &"
        self.assert_says(f"{quiet} exec {line} sh -c 'setsid {quiet} nohup {quiet}'", 0, "")
        self.finish()

    def test_a_task_does_not_wait_for_the_children_of_an_earlier_daemon(self) -> None:
        child = "env --default-signal --unset=_ sh work child"
        for task in (f"nohup sh -c 'sh work gate; {child} &' >/dev/null 2>&1 &",
                     "touch gate.finish; until [ -s child.pid ]; do sleep 0.1; done"):
            self.server.put("/v1/queue/two", task)
        self.assertEqual(self.shell("conclave queue take -all two -- sh")[0], 0)
        self.assertTrue(is_running(int(self.words_in("child.pid")[0])))

    @for_each(*HOLDERS)
    def test_a_process_that_cannot_be_killed_keeps_the_lock(self, line: str) -> None:
        other = "setpriv --reuid=65534"
        unprivileged = "setpriv --bounding-set=-kill --inh-caps=-kill"
        if self.shell(f"{unprivileged} {other} true")[0] != 0:
            self.skipTest("only root can start a process as another user")
        self.folder.chmod(0o777)
        (self.folder / "work").chmod(0o644)
        job = self.begin(f"exec {unprivileged} {line} sh -c '{other} {self.work}; exit'")
        self.worker()
        job.terminate()
        self.assertIn("sudo conclave", job.stdout.readline())
        self.assertTrue(self.is_held())
        self.finish()
        self.end(job)
        self.assertFalse(self.is_held())

    @for_each(*LOCKS)
    def test_a_released_lock_stops_its_command_with_125(self, line: str) -> None:
        job = self.begin(f"exec {line} {self.work}")
        self.worker()
        self.assert_says(f"conclave locks release {self.name}", 0, f"pid {job.pid} (sh)")
        self.assertEqual(self.end(job)[0], 125)
        self.assert_says(f"conclave locks release {self.name}", 2, "no such holder")

    def test_one_of_several_holders_must_be_chosen_for_a_release(self) -> None:
        for flag, field in (("-fair", "Fence"), ("", "Session")):
            jobs = [self.begin(f"exec conclave lock {flag} -n=2 {field} -- sh work {field}{number}")
                    for number in range(2)]
            for number in range(2):
                self.words_in(f"{field}{number}.pid")
            self.assert_says(f"conclave locks release {field}", 1, "-fence or -session")
            holders = json.loads(self.shell(f"conclave locks list -format=json {field}")[1])
            (chosen,) = [one[field] for one in holders if f"pid {jobs[1].pid} " in one["Holder"]]
            self.assert_says(f"conclave locks release -{field.lower()}={chosen} {field}", 0, field)
            self.assertEqual(self.end(jobs[1])[0], 125)
            (self.folder / f"{field}0.finish").touch()
            self.assertEqual(self.end(jobs[0])[0], 0)

    @for_each(*HOLDERS, LIMIT)
    def test_a_missing_name_runs_nothing(self, _line: str) -> None:
        self.assert_says(self.wrapper.line.format("") + " echo touch ran",
                         1 if self.wrapper == PLAIN else 125, "Missing name")
        self.assertFalse((self.folder / "ran").exists())
        self.assert_says(self.wrapper.line.format(f"-- {self.name}") + " echo ran", 0, "ran")

    @for_each(*OURS)
    def test_a_wrong_flag_gets_a_hint_without_the_help(self, line: str) -> None:
        meant = {TAKE: "-wait", RUN: ""}.get(self.wrapper, "-timeout")
        hint = meant and f" (did you mean {meant}?)"
        self.assertEqual(self.shell(line.replace("-grace", "-w 5 -grace") + " true")[1],
                         f"flag provided but not defined: -w{hint}\nUse -h to list the flags.")

    def test_the_advice_for_a_mistake_works(self) -> None:
        self.shell("echo hello >text; conclave once -per=366d failed -- false")
        for mistake, code, advice, corrected, result in (
            ("lock a -- false", 0, "-child-exit-code", "lock -child-exit-code a -- false", (2, "")),
            ("lock -fair -n a -- true", 125, "-no-wait", "lock -fair -no-wait a -- true", (0, "")),
            ("lock -- no-program true", 0, "no name before", "lock no-program -- true", (0, "")),
            ("lock -fair a cat <text", 0, "put --", "lock -fair a -- cat <text", (0, "hello")),
            ("elect a cat <text", 0, "-pass-stdin", "elect -pass-stdin a cat <text", (0, "hello")),
            ("queue put q < <(cat text)", 0, "put - after",
             "queue put r - <text; conclave queue take r cat", (0, "hello")),
            ("once -per=366d failed -- true", 124, "add -retry",
             "once -per=366d -retry failed -- echo again", (0, "again")),
        ):
            with self.subTest(mistake):
                self.assert_says(f"conclave {mistake}", code, advice)
                self.assert_says(f"conclave {corrected}", *result)

    def test_unused_input_stays_with_the_calling_loop(self) -> None:
        self.assertEqual(self.shell("seq 2 | while read n; do conclave queue put loop >&2; "
                                    "conclave lock -fair a echo $n; done 2>/dev/null"), (0, "1\n2"))
        self.assertEqual(self.shell("true | conclave lock -fair a true"), (0, ""))

    def test_an_expected_conflict_prints_nothing(self) -> None:
        self.server.put("/v1/lock/busy?ttl=1h")
        for words in ("lock -fair", "limit"):
            self.assertEqual(
                self.shell(f"conclave {words} -no-wait -conflict-exit-code=0 busy -- echo ran"),
                (0, ""))
        self.assert_says("conclave lock -fair -no-wait busy -- true", 124, 'failed: lock "busy"')

    def test_the_other_kind_of_lock_gives_a_warning(self) -> None:
        for outer, inner in itertools.permutations(("conclave lock", "conclave lock -fair")):
            # The read behind the warning may time out on a busy machine.
            script = f"{outer} both -- {inner} both -- true"
            eventually(lambda script=script: "do not exclude" in self.shell(script)[1])
            self.assertEqual(self.shell(f"{outer} both2 -- {inner} both -- true"), (0, ""))

    def test_a_timeout_covers_an_agent_that_is_down(self) -> None:
        self.server.put("/v1/queue/down3", "work")
        self.server.stop()
        try:
            self.assert_says("conclave lock -fair down -- true", 125, "")
            jobs = [self.begin(f"exec conclave {words}=5m down{number} -- echo ran")
                    for number, words in enumerate(("lock -fair -timeout", "elect -timeout",
                                                    "limit -timeout", "queue take -wait"))]
            for job in jobs:
                self.assertIn("Waiting for the agent", job.stdout.readline())
        finally:
            self.server.start()
        self.assertEqual([self.end(job) for job in jobs],
                         [(0, "conclave: The cluster accepts requests again.\nran")] * 4)


class WithATokenFile(WrapperTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.server = cls.enterClassContext(ClosedServer())

    def new_token(self) -> None:
        rules = [f'{kind}_prefix "" {{ policy = "write" }}' for kind in ("key", "session", "node")]
        (self.folder / "token").write_text(self.server.token("\n".join(rules) + f"#{next(NAMES)}"))

    def begin(self, script: str) -> subprocess.Popen:
        return super().begin(f"export CONSUL_HTTP_TOKEN_FILE=token; {script}")

    @for_each(*HOLDERS)
    def test_a_holder_outlasts_its_token(self, line: str) -> None:
        self.new_token()
        job = self.begin(f"exec {line} {self.work}")
        self.worker()
        self.server.rotate(self.folder / "token", gap_s=0.3)
        self.assertTrue(self.is_held())
        self.finish()
        self.assertEqual((self.end(job), self.is_held()), ((0, ""), False))

    def test_a_watch_outlasts_its_token(self) -> None:
        self.new_token()
        job = self.begin("exec conclave watch -type=key -key=watched echo changed")
        self.assertEqual(job.stdout.readline(), "changed\n")
        self.server.rotate(self.folder / "token")
        for value in "ab":
            self.server.put("/v1/kv/watched", value)
            self.assertEqual(job.stdout.readline(), "changed\n")

    def test_the_token_is_kept_if_the_file_has_no_other(self) -> None:
        for source, command in (("token", "rm token"), ("token", "truncate -s0 token"),
                                ("token", "sed -i 1ipartial token"), ("<(cat token)", "true")):
            self.new_token()
            self.assertEqual(self.shell(
                f"conclave lock -fair -no-wait -token-file {source} kept -- {command}"), (0, ""))


class OnATerminal(WrapperTest):
    def answer(self, shell: TerminalShell) -> None:
        shell.type("yes\n")
        shell.expect("got-yes")

    def answer_and_end(self, shell: TerminalShell) -> None:
        self.answer(shell)
        shell.type("end\n")
        self.assertEqual(shell.prompt(), 0)

    @for_each(*ALL)
    def test_nested_wrappers_can_prompt(self, line: str) -> None:
        self.answer_and_end(self.terminal(f"{line} {self.new_line()} sh ask"))

    @for_each(*ALL)
    def test_the_calling_script_can_prompt_afterwards(self, line: str) -> None:
        self.answer_and_end(self.terminal(f"sh -c '{line} sh ask; sh ask'\nend"))

    @for_each(*ALL)
    def test_a_pager_can_read_keys_while_the_command_runs(self, line: str) -> None:
        self.answer_and_end(self.terminal(
            f"{line} sh -c 'echo page; {self.work}' | (read x; sh ask; touch {self.name}.finish)"))

    @for_each(*ALL)
    def test_ctrl_c_stops_the_calling_script(self, line: str) -> None:
        shell = self.terminal(f"bash -c '{line} sh idle; true'")
        shell.expect("began")
        shell.type(CTRL_C)
        self.assertEqual(shell.prompt(), 128 + signal.SIGINT)

    @for_each(*ALL)
    def test_ctrl_c_after_a_prompt_stops_the_calling_script(self, line: str) -> None:
        shell = self.terminal(f"bash -c '{line} sh ask; true'")
        self.answer(shell)
        shell.type(CTRL_C)
        self.assertEqual(shell.prompt(), 128 + signal.SIGINT)
        self.assertFalse(self.wrapper in HOLDERS and self.is_held())

    @for_each(*OURS)
    def test_a_command_may_ignore_ctrl_c(self, line: str) -> None:
        shell = self.terminal(line.replace("=1s", "=0s") + " env --ignore-signal=INT sh ask")
        self.answer(shell)
        shell.type(CTRL_C)
        self.assertTrue(self.wrapper not in HOLDERS or self.is_held())
        self.answer(shell)

    @for_each(*ALL)
    def test_ctrl_z_suspends_and_fg_resumes(self, line: str) -> None:
        shell = self.terminal(f"{line} sh ask")
        stat = pathlib.Path("/proc", shell.expect(r"(\d+) asks")[1], "stat")
        self.answer(shell)
        shell.type(CTRL_Z)
        self.assertEqual(shell.prompt(), 128 + signal.SIGTSTP)
        # The shell does not wait for a grandchild to stop, which could still read the next key.
        eventually(lambda: ") T " in stat.read_text())
        shell.type("fg\n")
        self.answer_and_end(shell)

    @for_each(*ALL)
    def test_an_editor_can_suspend_itself(self, line: str) -> None:
        shell = self.terminal(f"{line} sh editor\nend")
        self.assertEqual(shell.prompt(), 128 + signal.SIGTSTP)
        shell.type("fg\n")
        self.answer_and_end(shell)

    @for_each(*ALL)
    def test_a_program_that_catches_sigttou_gets_the_terminal(self, line: str) -> None:
        self.answer_and_end(self.terminal(f"{line} sh screen"))

    @for_each(FLOCK, FAIR, RUN)
    def test_top_draws_its_screen_and_reads_keys(self, line: str) -> None:
        shell = self.terminal(f"TERM=vt100 {line} top -w 80")
        shell.expect("load average")
        jobs = pathlib.Path(f"/proc/{shell.process.pid}/task/{shell.process.pid}/children")
        # top discards the input that it has not read when it is resumed.
        eventually(lambda: shell.type("q") or not jobs.read_text())
        self.assertEqual(shell.prompt(), 0)

    @for_each(FAIR)
    def test_an_orphan_of_the_callers_helper_is_not_work(self, line: str) -> None:
        (self.folder / "caller").write_text(f"""
            sh -c 'sh work orphan & exec sh work helper' &
            until [ -s orphan.pid ]; do sleep 0.1; done
            exec {line} {self.work}""")
        shell = self.terminal("sh caller")
        self.worker()
        (self.folder / "helper.finish").touch()
        eventually(lambda: not is_running(int(self.words_in("helper.pid")[0])))
        self.finish()
        self.assertEqual(shell.prompt(), 0)
        self.assertTrue(is_running(int(self.words_in("orphan.pid")[0])))

    @for_each(*ALL)
    def test_a_background_job_stops_at_its_prompt_until_fg(self, line: str) -> None:
        shell = self.terminal(f"{line} sh ask & until jobs | grep -q Stop; do sleep 0.1; done")
        shell.prompt()
        shell.type("fg\n")
        self.answer_and_end(shell)

    @for_each(*OURS)
    def test_a_signal_ends_the_descendants_but_not_the_caller(self, _line: str) -> None:
        for number in (signal.SIGTERM, signal.SIGKILL):
            line = self.new_line()
            (self.folder / self.name).write_text(
                f"{line} sh -c 'echo wrapper-$PPID.; {self.work}; exit' | cat; sh ask")
            shell = self.terminal(f"sh {self.name}")
            worker = self.worker()
            os.kill(int(shell.expect(r"wrapper-(\d+)\.")[1]), number)
            eventually(lambda worker=worker: not is_running(worker))
            self.answer_and_end(shell)

    @for_each(*LOCKS)
    def test_a_confirmed_release_ends_background_processes(self, line: str) -> None:
        holder = self.terminal(f"{line} sh -c '{self.work} &'")
        worker = self.worker()
        for word, code in (("no", 1), ("yes", 0)):
            self.assertEqual(
                self.terminal(f"conclave locks release {self.name}\n{word}").prompt(), code)
        self.assertEqual((holder.prompt(), is_running(worker)), (125, False))

    @for_each(*LOCKS)
    def test_a_lost_lock_spares_a_daemon_beside_the_work(self, line: str) -> None:
        holder = self.terminal(f"{line} sh -c 'nohup {self.work}-daemon & {self.work} &'")
        holder.expect("-ignore-background")
        pids = self.worker(), int(self.words_in(f"{self.name}-daemon.pid")[0])
        self.assert_says(f"conclave locks release {self.name}", 0, "Released")
        self.assertEqual((holder.prompt(), *map(is_running, pids)), (125, False, True))

    @for_each(*OURS)
    def test_the_help_is_short_and_begins_with_an_example(self, line: str) -> None:
        text = self.terminal(line.replace("-grace", "-h -grace")).expect("(.*)<prompt")[1]
        self.assertIn("$ conclave", text.split("\r\n\r\n")[1])
        self.assertLess(len(text.splitlines()), 45)


if __name__ == "__main__":
    unittest.main()
