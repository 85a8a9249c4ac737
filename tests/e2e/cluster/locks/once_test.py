"""`conclave once` and /v1/once."""

import datetime
import unittest
import zoneinfo

from scripted import ScriptedTest
from waiting import eventually

# Long enough that no period ends during a test: the next one starts in half a year.
YEAR_S = 366 * 24 * 3600
OFFSET_S = int(datetime.datetime.now(datetime.UTC).timestamp() + YEAR_S / 2) % YEAR_S
ONCE = f"conclave once -per 366d -offset {OFFSET_S}s"


def clock(seconds):
    return datetime.datetime.fromtimestamp(seconds, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


class Once(ScriptedTest):
    def runs(self, name):
        return [(run["Host"], run["State"], run.get("ExitCode"))
                for run in reversed(self.server.get(f"/v1/once/{name}").json()["Runs"])]

    def test_only_one_of_many_hosts_runs_the_job(self):
        hosts = [self.begin(f"{ONCE} -label h{n} many -- sh -c 'echo h{n} >> log'")
                 for n in range(6)]
        self.assertEqual(sorted(map(self.end, hosts)), [(0, "")] + [(124, "")] * 5)
        (host,) = self.words_in("log")
        self.assertEqual(self.runs("many"), [(host, "succeeded", 0)])
        self.assertIn(host, self.shell("conclave once -list many")[1].split())

    def test_a_failed_run_is_repeated_only_if_asked(self):
        result = [self.shell(f"{ONCE} {flags} failing -- sh -c 'exit {code}'")[0]
                for flags, code in (("-label a", 3), ("-label b", 0), ("-label c -retry", 0),
                                    ("-label d -retry", 0))]
        self.assertEqual(result, [3, 124, 0, 124])
        self.assertEqual(self.runs("failing"), [("a", "failed", 3), ("c", "succeeded", 0)])

    def test_another_host_takes_over_when_the_first_has_died(self):
        first = self.begin(f"exec {ONCE} -label a -ttl 5s dying -- "
                           "sh -c 'echo $$ > pid; exec sleep 100'")
        (pid,) = self.words_in("pid")
        second = self.begin(f"{ONCE} -label b -retry dying -- sh -c '! grep -qs sleep "
                            f"/proc/{pid}/cmdline'")
        first.kill()
        self.assertEqual(self.end(second), (0, ""))
        self.assertEqual(self.runs("dying"), [("a", "lost", None), ("b", "succeeded", 0)])

    def test_each_host_uses_its_own_clock_within_limits(self):
        start = int(datetime.datetime.now(datetime.UTC).timestamp()) // 60 * 60

        def begin(seconds):
            return self.server.put(f"/v1/once/clocks?per=1m&now={clock(start + seconds)}")

        self.server.put(f"/v1/once/clocks/end?fence={begin(0).json()}&exit=0")
        self.assertEqual([begin(seconds).status for seconds in (59, -1, 3600, 60)],
                         [409, 409, 400, 200])
        self.assertEqual(begin(120).headers["X-Conclave-Run"], "busy")

    def test_calendar_periods_begin_at_local_midnight(self):
        for name in ("UTC", "Europe/Berlin", "America/Sao_Paulo", "Asia/Kathmandu"):
            words = f"conclave once -per year -zone {name} year/{name} -- printenv CONCLAVE_PERIOD"
            code, period = self.shell(words)
            job = self.server.get(f"/v1/once/year/{name}").json()
            start = datetime.datetime.fromisoformat(period).astimezone(zoneinfo.ZoneInfo(name))
            self.assertEqual((code, start.strftime("%m-%d %H:%M")), (0, "01-01 00:00"))
            self.assertEqual((job["Unit"], job["Zone"], job["Missed"], job["Runs"][0]["Period"]),
                             ("year", name, 0, period))
            self.assertEqual(self.server.put(
                f"/v1/once/year/{name}?per=year&zone={name}&now={job['Runs'][0]['Began']}").status,
                409)

    def test_a_wrong_calendar_period_is_refused(self):
        for query, part in (("per=day&zone=Mars/Olympus", "unknown time zone"),
                            ("per=24h&zone=UTC", "calendar period"),
                            ("per=month&offset=672h", "less than 28d")):
            self.assert_answer(self.server.put(f"/v1/once/wrong?{query}"), 400, part)
            code, said = self.shell(f"conclave once -{query.replace('&', ' -')} wrong -- true")
            self.assertEqual(code, 125)
            self.assertIn(part, said)

    def test_a_missed_period_is_shown_until_the_job_is_deleted(self):
        def shown():
            lines = self.server.get("/metrics").text().splitlines()
            return [float(line.split()[1]) for line in lines
                    if line.startswith('conclave_once_missed_periods{name="missed"}')]

        self.shell("conclave once -per 1s missed -- true")
        eventually(lambda: sum(shown()) >= 2)
        self.assertEqual(self.shell("conclave once -forget missed")[0], 0)
        eventually(lambda: not any(value > 0 for value in shown()))
        self.assertEqual(self.server.get("/v1/once/missed").status, 404)

    def test_a_restore_does_not_make_a_period_run_twice(self):
        self.shell("conclave snapshot save backup.snap")
        self.assertEqual(self.shell(f"{ONCE} restored -- true")[0], 0)
        self.assertEqual(self.shell("conclave snapshot restore backup.snap")[0], 0)
        self.server.wait_for_leader()
        self.assertEqual(self.shell(f"{ONCE} restored -- true")[0], 124)

    def test_it_waits_for_a_node_that_restarts(self):
        self.server.stop()
        host = self.begin(f"echo asks > log; {ONCE} patient -- echo ran")
        self.words_in("log")
        self.server.start()
        self.assertEqual(self.end(host), (0, "ran"))

    def test_a_request_error_is_not_mistaken_for_a_run_on_another_host(self):
        for words in ("a -- true", "-per 1h a true", "-per 1ms a -- true", "-per 1h '' -- true",
                      "-per 1h -offset 1h a -- true", "-per 1h a/end -- true", "-per 1h a --"):
            code, said = self.shell(f"conclave once {words}")
            self.assertEqual((code, bool(said)), (125, True), words)


if __name__ == "__main__":
    unittest.main()
