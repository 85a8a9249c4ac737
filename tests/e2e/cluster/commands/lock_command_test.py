"""`conclave lock` against a real server."""

import os
import pathlib
import signal
import subprocess
import tempfile
import unittest

from server_process import ServerProcess, binary
from waiting import DEADLINE_S, eventually

LOCK_FLAGS = 3304740253564472344
SEMAPHORE_FLAGS = 16210313421097356768
# More than twice the session's TTL, plus the lock delay and a retry.
TAKE_OVER_DEADLINE_S = 180


def end(pid):
    """Kills the child of a killed lock command if it still runs: it holds our pipes open."""
    try:
        if pathlib.Path(f"/proc/{pid}/cmdline").read_bytes() == b"sleep\0" + b"1000\0":
            os.kill(pid, signal.SIGKILL)
    except (FileNotFoundError, ProcessLookupError):
        pass


class LockCommand(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = ServerProcess().start()
        cls.addClassCleanup(cls.server.close)

    def setUp(self):
        self.scratch = tempfile.TemporaryDirectory()
        self.addCleanup(self.scratch.cleanup)

    def path(self, name):
        return pathlib.Path(self.scratch.name, name)

    def begin(self, *words, server=None):
        """Starts `conclave lock` in the background; it is killed at the end of the test."""
        process = subprocess.Popen(
            [binary(), "lock", *words],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            start_new_session=True,  # Without a terminal, wherever the test runs.
            env={**os.environ, "CONSUL_HTTP_ADDR": (server or self.server).address},
        )
        self.addCleanup(process.communicate, timeout=DEADLINE_S)
        self.addCleanup(process.kill)
        return process

    def holder(self, prefix, server=None, *flags):
        """A lock held by a child that runs until it is told to stop."""
        started = self.path("started-" + prefix.replace("/", "-"))
        process = self.begin(*flags, prefix, f"echo $$ > {started}; exec sleep 1000",
                             server=server)
        eventually(lambda: started.exists() and started.read_text().strip())
        child = int(started.read_text())
        self.addCleanup(end, child)
        return process, child

    def lock_key(self, prefix):
        answer = self.server.get(f"/v1/kv/{prefix}/.lock")
        return answer.json()[0] if answer.status == 200 else None

    def sessions(self, name):
        return [one for one in self.server.get("/v1/session/list").json() if one["Name"] == name]

    def test_the_child_runs_with_the_lock_and_everything_is_tidied_up(self):
        ran = self.server.run("lock", "-name=tidy", "tidy", "echo held=$CONSUL_LOCK_HELD")
        self.assertEqual((ran.returncode, ran.stdout, ran.stderr), (0, "held=true\n", ""))
        self.assertIsNone(self.lock_key("tidy"))
        self.assertEqual(self.sessions("tidy"), [])

    def test_the_child_is_given_a_fencing_token_that_only_rises(self):
        def token():
            ran = self.server.run("lock", "fenced", "echo $CONCLAVE_LOCK_FENCE")
            self.assertEqual(ran.returncode, 0, ran.stderr)
            return int(ran.stdout)

        first = token()
        self.assertGreater(first, 0)
        self.assertGreater(token(), first)

    def test_while_it_is_held_the_key_is_what_gos_lock_expects(self):
        process, _ = self.holder("/shape")
        key = self.lock_key("shape")
        self.assertEqual(key["Flags"], LOCK_FLAGS)
        session = self.server.get("/v1/session/info/" + key["Session"]).json()[0]
        self.assertEqual(session["TTL"], "15s")
        self.assertTrue(session["Name"].endswith(f" pid {process.pid} (echo)"), session["Name"])
        process.send_signal(signal.SIGTERM)
        process.wait()

    def test_exit_codes_of_the_child(self):
        failed = self.server.run("lock", "codes", "exit 3")
        self.assertEqual(failed.returncode, 0)
        self.assertEqual(failed.stderr, "Error running handler: exit status 3\n")
        self.assertEqual(self.server.run("lock", "-child-exit-code", "codes", "exit 3").returncode,
                         2)
        self.assertEqual(self.server.run("lock", "-child-exit-code", "codes", "true").returncode, 0)
        missing = self.server.run("lock", "-shell=false", "-child-exit-code", "codes", "/no/such")
        self.assertEqual(missing.returncode, 2)
        self.assertIn("Error starting handler: ", missing.stderr)

    def test_a_child_may_print_though_its_caller_has_no_output(self):
        words = ["lock", "-child-exit-code", "closed", "echo printed"]
        ran = subprocess.run(["sh", "-c", 'exec "$@" <&- >&- 2>&-', "sh", binary(), *words],
                             env={**os.environ, "CONSUL_HTTP_ADDR": self.server.address},
                             check=False)
        self.assertEqual(ran.returncode, 0)

    def test_standard_input_is_passed_on_when_asked_for(self):
        given = self.server.run("lock", "-pass-stdin", "input", "cat", input_text="words")
        self.assertEqual(given.stdout, "words")
        self.assertEqual(self.server.run("lock", "input", "cat", input_text="words").stdout, "")

    def test_two_contenders_are_never_inside_together(self):
        journal = self.path("journal")
        work = f"echo in >> {journal}; sleep 0.1; echo out >> {journal}"
        contenders = [self.begin("fight", work) for _ in range(4)]
        for contender in contenders:
            self.assertEqual(contender.wait(timeout=TAKE_OVER_DEADLINE_S), 0)
        self.assertEqual(journal.read_text().split(), ["in", "out"] * 4)

    def test_a_timeout_ends_the_wait(self):
        process, _ = self.holder("busy")
        late = self.server.run("lock", "-timeout=500ms", "-name=late", "busy", "echo ran")
        self.assertEqual((late.returncode, late.stdout), (1, ""))
        self.assertEqual(late.stderr,
                         "Shutdown triggered or timeout during lock acquisition\n")
        self.assertEqual(self.sessions("late"), [])
        process.send_signal(signal.SIGTERM)
        process.wait()
        free = self.server.run("lock", "-timeout=1ms", "busy", "echo ran")
        self.assertEqual((free.returncode, free.stdout), (0, "ran\n"))

    def test_a_signal_while_it_waits_ends_it(self):
        holder, _ = self.holder("wait")
        waiting = self.begin("-name=waiting", "wait", "echo ran")
        eventually(lambda: self.sessions("waiting"))
        waiting.send_signal(signal.SIGINT)
        output, errors = waiting.communicate(timeout=DEADLINE_S)
        self.assertEqual((waiting.returncode, output), (1, ""))
        self.assertIn("Shutdown triggered or timeout during lock acquisition\n", errors)
        self.assertEqual(self.sessions("waiting"), [])
        holder.send_signal(signal.SIGTERM)
        holder.wait()

    def test_a_signal_ends_the_child_and_gives_the_lock_back(self):
        process, child = self.holder("signal")
        process.send_signal(signal.SIGTERM)
        _, errors = process.communicate(timeout=DEADLINE_S)
        self.assertEqual(process.returncode, 0)
        self.assertIn("Error running handler: signal: terminated\n", errors)
        self.assertRaises(ProcessLookupError, os.kill, child, 0)
        self.assertIsNone(self.lock_key("signal"))

    def test_other_signals_go_to_the_child(self):
        seen, ready = self.path("seen"), self.path("ready")
        process = self.begin(
            "-child-exit-code", "usr1",
            f"trap 'echo usr1 > {seen}; exit 0' USR1; touch {ready};"
            " while :; do sleep 0.05; done")
        eventually(ready.exists)
        process.send_signal(signal.SIGUSR1)
        self.assertEqual(process.wait(timeout=DEADLINE_S), 0)
        self.assertEqual(seen.read_text(), "usr1\n")

    def test_a_child_without_its_lock_is_told_to_end_and_then_killed(self):
        ready, told = self.path("ready"), self.path("told")
        process = self.begin(
            "-verbose", "-child-exit-code", "lost",
            f"trap 'echo told > {told}' TERM; touch {ready}; while :; do sleep 0.05; done")
        eventually(ready.exists)
        session = self.lock_key("lost")["Session"]
        self.server.put("/v1/session/destroy/" + session)
        output, errors = process.communicate(timeout=DEADLINE_S)
        self.assertEqual(process.returncode, 2)
        self.assertEqual(told.read_text(), "told\n")
        self.assertIn("Lock lost, killing child: ", output)
        self.assertIn("Child did not exit after grace period of 5s", output)
        self.assertIn("Error running handler: signal: killed", errors)

    def test_a_lock_that_nobody_can_vouch_for_is_lost(self):
        server = ServerProcess().start()
        self.addCleanup(server.close)
        process, child = self.holder("gone", server, "-monitor-retry=0")
        server.kill()
        process.wait(timeout=DEADLINE_S)
        self.assertRaises(ProcessLookupError, os.kill, child, 0)
        self.assertEqual(process.returncode, 1)
        self.assertIn("Lock release failed: ", process.stderr.read())

    def test_after_kill_9_the_next_one_gets_it(self):
        process, _ = self.holder("crash")
        journal = self.path("journal")
        heir = self.begin("crash", f"echo mine >> {journal}")
        self.assertFalse(journal.exists())
        process.kill()
        self.assertEqual(heir.wait(timeout=TAKE_OVER_DEADLINE_S), 0)
        self.assertEqual(journal.read_text(), "mine\n")

    def test_a_semaphore_lets_so_many_in(self):
        first, _ = self.holder("slots/", None, "-n=2")
        second, _ = self.holder("slots", None, "-n=2", "-name=second")
        record = self.lock_key("slots")
        self.assertEqual(record["Flags"], SEMAPHORE_FLAGS)
        third = self.server.run("lock", "-n=2", "-timeout=500ms", "slots", "echo ran")
        self.assertEqual((third.returncode, third.stdout), (1, ""))
        other = self.server.run("lock", "-n=3", "slots", "echo ran")
        self.assertEqual(other.stderr, "Lock acquisition failed: semaphore limit conflict "
                                       "(lock: 2, local: 3)\n")
        plain = self.server.run("lock", "slots", "echo ran")
        self.assertEqual(plain.stderr,
                         "Lock acquisition failed: Existing key does not match lock use\n")
        second.send_signal(signal.SIGTERM)
        second.wait()
        fourth = self.server.run("lock", "-n=2", "slots", "echo ran")
        self.assertEqual((fourth.returncode, fourth.stdout), (0, "ran\n"))
        first.send_signal(signal.SIGTERM)
        first.wait()
        self.assertEqual(self.server.get("/v1/kv/slots?recurse").status, 404)

    def test_with_fair_the_exit_code_is_the_childs(self):
        def code(*words):
            return self.server.run("lock", "-fair", *words).returncode

        self.assertEqual(code("fair", "exit 3"), 3)
        self.assertEqual(code("-timeout=5s", "fair", 'test "$CONCLAVE_LOCK_FENCE" -gt 0'), 0)
        self.assertEqual(code("-shell=false", "fair", "/no/such"), 125)
        process, _ = self.holder("fair", None, "-fair")
        self.assertEqual(code("-timeout=100ms", "fair", "true"), 124)
        self.assertEqual(self.server.run("lock", "fair", "true").returncode, 0,
                         "another lock, for those who use Consul's")
        process.send_signal(signal.SIGTERM)
        self.assertEqual(process.wait(), 128 + signal.SIGTERM)

    def test_with_fair_those_who_wait_come_in_order(self):
        journal = self.path("journal")
        process, _ = self.holder("order", None, "-fair", "-text=first")
        holder = self.server.get("/v1/lock/order").json()["Holders"][0]
        self.assertEqual(holder["Text"], "first")
        waiting = []
        for number in range(4):
            waiting.append(self.begin("-fair", "order", f"echo {number} >> {journal}"))
            eventually(lambda: self.server.get("/v1/lock/order").json()["Waiting"] == len(waiting))
        process.send_signal(signal.SIGTERM)
        for one in waiting:
            self.assertEqual(one.wait(timeout=DEADLINE_S), 0)
        self.assertEqual(journal.read_text().split(), ["0", "1", "2", "3"])

    def test_the_lock_is_held_until_all_that_the_shell_has_started_has_ended(self):
        script, journal = self.path("slow.sh"), self.path("journal")
        script.write_text(f"""trap 'sleep 1; echo ended >> {journal}; exit' TERM
                              trap '' HUP
                              echo began > {journal}
                              while :; do sleep 0.1; done""")
        for flag, number in (("-fair", signal.SIGTERM), ("-fair", signal.SIGHUP),
                             ("-pass-stdin", signal.SIGTERM)):
            journal.write_text("")
            process = self.begin(flag, "group", f"sh {script}; true")
            eventually(journal.read_text)
            process.send_signal(number)
            process.wait(timeout=DEADLINE_S)
            self.assertEqual(journal.read_text().split(), ["began", "ended"], flag)

    def test_with_fair_a_child_that_loses_its_lock_is_ended(self):
        process, child = self.holder("taken", None, "-fair")
        fence = self.server.get("/v1/lock/taken").json()["Holders"][0]["Fence"]
        self.assertEqual(self.server.request("DELETE", f"/v1/lock/taken?fence={fence}&all").text(),
                         "true")
        self.assertEqual(process.wait(timeout=DEADLINE_S), 125)
        self.assertRaises(ProcessLookupError, os.kill, child, 0)


if __name__ == "__main__":
    unittest.main()
