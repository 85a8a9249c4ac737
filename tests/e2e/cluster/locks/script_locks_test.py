"""Common script mistakes with locks, queues and streams, and the errors they produce."""

import json
import signal
import unittest

from lock_client import LockClient
from scripted import ScriptedTest
from waiting import eventually


class Requests(ScriptedTest):
    def waiter(self, target):
        client = LockClient(self.server.address, f"/v1/lock/{target}")
        self.addCleanup(client.close)
        eventually(lambda: self.server.get(f"/v1/lock/{target.partition('?')[0]}").json()["Queue"])
        return client

    def test_a_malformed_request_fails_and_takes_no_lock(self):
        for target, part in (
            ("lock/?ttl=1m", "name"), ("lock//?ttl=1m", "name"), ("lock?ttl=1m", "name"),
            ("lock/m/../x?ttl=1m", ".."), ("lock/m?tll=30s", "?ttl"),
            ("lock/m?session=", "empty"), ("lock/m?ttl=1m&shared=maybe", "true or false"),
            ("lock/m?ttl=1m&owner=a;b", "%3B"), ("queue/m?order=50%off", "%25"),
            ("lock/m/renew?ttl=1m", "must not end in /renew"),
            ("history/undo/m?to=-1s&dry-run", "no dry-run mode"),
        ):
            with self.subTest(target):
                self.assert_answer(self.server.put(f"/v1/{target}"), 400, part)
        self.assert_answer(self.server.put("/v1/lock/m/check"), 405, "no name may end in /check")
        self.assertEqual(self.server.get("/v1/locks?prefix=m").json(), [])

    def test_false_is_false_and_outer_slashes_are_ignored(self):
        self.assert_answer(self.server.put("/v1/lock/var/x?ttl=1m&shared=false&label=web-1"), 200)
        for target in ("/var/x?shared=0", "var/x/?label=web-1", "other?with=/var/x"):
            self.assert_answer(self.server.put(f"/v1/lock/{target}&ttl=1m"), 409, '"web-1"')
        for words in ("lock -fair -no-wait", "limit -no-wait"):
            self.assertEqual(self.shell(f"conclave {words} /var//x/ -- true")[0], 124)

    def test_a_lost_lock_fails_curl_and_passes_nginx_unbuffered(self):
        holder = self.begin('curl -fsN -D head -X PUT "$U/v1/lock/lost" > fence')
        self.server.delete(f"/v1/lock/lost?fence={self.words_in('fence')[0]}")
        self.assertEqual(self.end(holder)[0], 18)
        self.assertIn("X-Accel-Buffering:", self.words_in("head"))

    def test_a_refusal_names_the_blocking_waiter(self):
        self.server.put("/v1/lock/nested/a?ttl=1m")
        self.waiter("nested/a?with=nested/b&wait=1m&label=Q")
        self.assert_answer(self.server.put("/v1/lock/nested/b?ttl=1m"), 409,
                           'has an earlier waiter: "Q"')

    def test_non_retryable_error_is_not_a_500(self):
        session = self.server.put("/v1/session/create").json()["ID"]
        fence = self.server.put(f"/v1/lock/again?owner=me&session={session}").json()
        self.assert_answer(self.server.put("/v1/lock/again?owner=me&ttl=1m&limit=2"), 409)
        self.assert_answer(self.server.put(f"/v1/lock/again/renew?fence={fence}&ttl=1s"), 400)

    def test_destroying_all_sessions_leaves_connections_alone(self):
        holder = LockClient(self.server.address, "/v1/lock/tidy")
        self.addCleanup(holder.close)
        holder.token()
        waiter = self.waiter("tidy?wait=1m")
        for session in self.server.get("/v1/session/list").json():
            self.server.put(f"/v1/session/destroy/{session['ID']}")
        self.assert_answer(self.server.get(f"/v1/lock/tidy/check?fence={holder.fence}"), 200)
        holder.close()
        self.assertIsNotNone(waiter.token())

    def test_a_barrier_stays_open_while_its_parties_leave(self):
        fences = [self.server.put("/v1/lock/gate?shared&ttl=1m").json() for _ in range(2)]
        self.server.delete(f"/v1/lock/gate?fence={fences[0]}")
        self.assert_answer(self.server.get("/v1/lock/gate?holders=2&index=1&wait=1s"), 200)
        self.server.delete(f"/v1/lock/gate?fence={fences[1]}")
        self.server.put("/v1/lock/gate?shared&ttl=1m")
        self.assert_answer(self.server.get("/v1/lock/gate?holders=2&index=1&wait=100ms"), 404)

    def test_a_late_worker_learns_that_another_has_done_its_task(self):
        self.server.put("/v1/queue/twice", "work")
        tasks = [self.server.put(f"/v1/queue/twice/take?{query}").headers["X-Conclave-Task"]
                 for query in ("lease=1s", "wait=1m")]
        result = [self.server.delete(f"/v1/queue/twice?task={tasks[n]}").status for n in (1, 1, 0)]
        self.assertEqual(result, [200, 200, 409])

    def test_every_event_names_its_object(self):
        self.server.put("/v1/catalog/register", {
            "Node": "db 1", "Address": "10.0.0.1", "Service": {"Service": "db", "ID": "db-a"},
            "Check": {"CheckID": "up", "Name": "up", "ServiceID": "db-a"}})
        fence = self.server.put("/v1/lock/named/b?with=named/c&ttl=1m").json()
        stream = f"/v1/stream?on=service:db&on=check:db&on=lock:named/c&once&after={fence}"
        self.server.put("/v1/catalog/deregister", {"Node": "db 1", "ServiceID": "db-a"})
        self.server.delete(f"/v1/lock/named/b?fence={fence}")
        events = {one["Kind"]: one for one in
                  map(json.loads, self.server.get(f"{stream}&keys").text().splitlines())}
        for kind, members in (("service", {"Node": "db 1", "ServiceID": "db-a"}),
                              ("check", {"Node": "db 1", "CheckID": "up"}),
                              ("lock", {"Name": "named/c", "Fence": fence, "Holds": True})):
            self.assertLessEqual({**members, "Change": "delete"}.items(), events[kind].items())
        self.assert_answer(self.server.get(f"{stream}&format=text&ids"), 200,
                           "service delete db Node=db%201 ServiceID=db-a\n")


class Commands(ScriptedTest):
    RUNNERS = ("lock", "lock -fair", "elect", "limit", "once -per 1h", "queue take")

    def each_runner(self):
        """Yields each subcommand that runs a child command, with a unique name."""
        for words in self.RUNNERS:
            name = f"{self._testMethodName}/{words.replace(' ', '')}"
            self.server.put(f"/v1/queue/{name}", "work")
            yield f"conclave {words} {name}"

    def test_wrapped_commands_use_no_shell_after_double_dash(self):
        for runner in self.each_runner():
            script = f"""SHELL=/bin/false {runner} -- printf '[%s]' "Ann's mail" '$(id)' ''"""
            self.assertEqual(self.shell(script), (0, "[Ann's mail][$(id)][]"), runner)
        self.assertEqual(self.shell("conclave lock -fair a 'echo $((1 + 1))'"), (0, "2"))
        self.assertEqual(self.shell("conclave lock -fair a -- ./none")[0], 127)
        self.assertEqual(self.shell("touch plain; conclave lock -fair a -- ./plain")[0], 126)

    def test_the_child_inherits_only_stdin_and_the_open_files_of_the_caller(self):
        for runner in self.each_runner():
            result = self.shell(f"echo piped | {runner} -- cat - <(echo more)")
            self.assertEqual(result, (0, "workmore" if "take" in runner else "piped\nmore"), runner)
        self.assertEqual(self.shell("conclave lock -fair a -- ls /proc/self/fd 7< /dev/null"),
                         self.shell("ls /proc/self/fd 7< /dev/null"))

    def test_an_interrupt_reaches_the_command_and_ends_the_caller(self):
        job = self.begin("exec env --default-signal=INT conclave lock -fair a -- sh -c "
                         "'trap \"echo interrupted; exit\" INT; echo 1 > on; "
                         "while :; do sleep 1; done'")
        self.words_in("on")
        job.send_signal(signal.SIGINT)
        self.assertEqual(self.end(job), (-signal.SIGINT, "interrupted"))
        self.assertEqual(self.server.get("/v1/lock/a").json()["Holders"], [])

    def test_wrapped_commands_survive_a_hangup_under_nohup(self):
        for number, runner in enumerate(self.each_runner()):
            job = self.begin(f"exec nohup {runner} -- sh -c 'echo 1 > on{number};"
                             " sleep 0.5; echo finished'")
            self.words_in(f"on{number}")
            job.send_signal(signal.SIGHUP)
            self.assertEqual(self.end(job), (0, "finished"), runner)

    def test_a_command_gets_the_terminal(self):
        for runner in self.each_runner():
            code, said = self.shell(
                "rm -f asks; (until [ -e asks ]; do sleep 0.1; done; echo yes) | script -qec "
                f"\"{runner} -- sh -c 'touch asks; head -1 /dev/tty | tr y Y'\" /dev/null")
            self.assertEqual((code, said.split()[-1]), (0, "Yes"), runner)

    def test_the_flock_flags_work(self):
        inner = "conclave lock -fair -no-wait"
        for outer, words, code in (("", "f", 124), ("", "-conflict-exit-code=7 f", 7),
                                   ("-shared", "-shared f", 0), ("-shared", "f", 124),
                                   ("-with=g", "g", 124), ("-label=me", "-label=me f", 124)):
            result = self.shell(f"conclave lock -fair {outer} f -- {inner} {words} -- true")
            self.assertEqual(result[0], code, (outer, words, result))
        self.assertIn('"me"', result[1])

    def test_a_fenced_write(self):
        put = 'conclave kv put -lock="$CONCLAVE_LOCK" -fence="$CONCLAVE_LOCK_FENCE" fenced'
        self.assertEqual(self.shell(f"conclave lock -fair w -- sh -c '{put} new'")[0], 0)
        for fence in ("1", ""):
            self.assertEqual(self.shell(f"CONCLAVE_LOCK=w CONCLAVE_LOCK_FENCE={fence};"
                                        f"{put} old")[0], 1)
        self.assertEqual(self.server.get("/v1/kv/fenced?raw").text(), "new")

    def test_queue_commands_report_what_failed(self):
        self.server.put("/v1/queue/failing?attempts=1", "work")
        self.assertIn("Failed attempts: 1 of 1",
                      self.shell("conclave queue take -all failing -- false")[1])
        self.assertEqual(self.shell("conclave queue delete nosuch 3")[0], 1)

    def test_an_election_observer_learns_that_there_is_no_leader(self):
        fence = self.server.put("/v1/lock/head?ttl=1m", "10.0.0.7").json()
        follower = self.begin("exec conclave elect -follow head")
        self.assertEqual(follower.stdout.readline(), "10.0.0.7\n")
        self.server.delete(f"/v1/lock/head?fence={fence}")
        self.assertEqual(follower.stdout.readline(), "\n")


class Restore(ScriptedTest):
    def test_next_command_starts_after_the_first_has_exited(self):
        self.shell("conclave snapshot save backup.snap")
        first = self.begin("""exec conclave lock -fair job -- bash -c '
            trap "sleep 2; echo ended >> log; exit" TERM; echo first >> log; sleep 100 & wait'""")
        self.words_in("log")
        second = self.begin("exec conclave lock -fair job -- sh -c 'echo second >> log'")
        eventually(lambda: self.server.get("/v1/lock/job").json()["Waiting"])
        fence = self.server.put("/v1/lock/timed?ttl=1h").json()
        self.shell("conclave snapshot restore backup.snap")
        self.assertEqual((self.end(first)[0], self.end(second)[0]), (125, 0))
        self.assertEqual(self.words_in("log"), ["first", "ended", "second"])
        self.assert_answer(self.server.put(f"/v1/kv/a?lock=timed&fence={fence}"), 409)
        self.assert_answer(self.server.put("/v1/lock/timed?ttl=1h"), 409)
        self.server.delete(f"/v1/lock/timed?fence={fence}")
        self.assertGreater(self.server.put("/v1/lock/timed?ttl=1h").json(), fence)


class UnderRequestLimits(ScriptedTest):
    config = {"limits": {"request_limits": {"mode": "enforcing", "write_rate": 1}}}  # noqa: RUF012

    def test_renewals_are_not_rate_limited_and_commands_retry(self):
        fence = self.server.put("/v1/lock/a?ttl=1m").json()
        eventually(lambda: self.server.put("/v1/kv/other").status == 429)
        for _ in range(5):
            self.assert_answer(self.server.put(f"/v1/lock/a/renew?fence={fence}"), 200)
        self.assertEqual(self.shell("conclave lock -fair b -- echo finished"), (0, "finished"))


if __name__ == "__main__":
    unittest.main()
