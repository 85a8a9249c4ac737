"""Both libraries and `lock -fair` pass scenario.py, and a library that breaks one of the rules of
docs/use/libraries.md fails it. The cases mostly wait, so they run side by side."""

import concurrent.futures
import multiprocessing
import tempfile
import time
import unittest
from typing import NamedTuple

from closed_server import ClosedServer
from cluster import QUICK_ELECTIONS, Cluster
from holders import COMMAND, SOURCES, Client, build
from scenario import CASES, LIBRARY_CASES, Stage, three_ttls_and_a_killed_leader

CASES_AT_ONCE = 24


class Mutant(NamedTuple):
    rule: str
    case: str
    complaint: str
    python: tuple[str, str]
    go: tuple[str, str]


MUTANTS = [
    Mutant("1: a retry has a new owner", "replies dropped", "another fence",
           ('"owner": self._owner', '"owner": os.urandom(8).hex()'),
           ("{c.owner}", "{time.Now().String()}")),
    Mutant("2: time counts from the reply", "grant delayed", "work under an expired fence",
           ("self._timeout), sent)", "self._timeout), _Stopwatch())"),
           ("\ttext := firstOf(", "\tsent = startStopwatch()\n\ttext := firstOf(")),
    Mutant("3: a late grant is not renewed", "grant delayed", "work under an expired fence",
           ("reply = client.renew(fence)", "pass"), ("r = c.renew(ctx, fence)", "")),
    Mutant("4: an attempt has no limit", "first address trickles", "lost instead of done",
           ("timeout=wait + self._timeout", "timeout=wait + self.ttl"),
           ("wait+c.timeout", "wait+c.ttl")),
    Mutant("4: the address stays", "first address dies", "lost instead of done",
           ("self.addresses[1:] + self.addresses[:1]", "self.addresses"),
           ("c.failOvers.Add(1)", "")),
    Mutant("5: the timer is late", "link silent, work stops", "two holders",
           ("_LOST_AT = 0.7", "_LOST_AT = 1.7"), ("lostAt    = 0.7", "lostAt = 1.7")),
    Mutant("5: a 403 is retried", "token deleted", "only the timer noticed",
           ("HTTPStatus.CONFLICT, HTTPStatus.FORBIDDEN", "HTTPStatus.CONFLICT,"),
           ("http.StatusConflict, http.StatusForbidden", "http.StatusConflict")),
    Mutant("6: the process goes on", "link silent, work is ended", "two holders",
           ("os._exit(125)", "pass"), ("os.Exit(125)", "")),
    Mutant("7: the release lacks `all`", "replies dropped", "still held",
           ("&all", ""), ("&all", "")),
    Mutant("7: renewals end before the work", "cancelled with slow cleanup", "did not wait",
           ("_spawn(held._keep_renewing)", "pass"), ("context.WithoutCancel(ctx)", "ctx")),
    Mutant("8: success hides a loss", "overrun is only logged", "done instead of lost",
           ("raise loss\n", "pass\n"), ("err = errors.Join(loss, err)", "")),
]


def run_case(case: str, client: Client) -> None:
    with Stage(client, SideBySide.server) as stage:
        (CASES | LIBRARY_CASES)[case](stage)


class SideBySide(unittest.TestCase):
    """Each case has a process. On a busy machine, proxies in one interpreter delay each other."""

    server: ClosedServer  # The processes inherit it.

    def setUp(self) -> None:
        self.scratch = self.enterContext(tempfile.TemporaryDirectory())
        SideBySide.server = self.enterContext(
            ClosedServer({"limits": {"http_max_conns_per_client": 1000}}, dev=True))
        self.pool = self.enterContext(concurrent.futures.ProcessPoolExecutor(
            CASES_AT_ONCE, multiprocessing.get_context("fork")))
        self.pool.submit(int).result()  # Forks them all, before this process has threads.

    def begin(self, case: str, client: Client) -> concurrent.futures.Future[None]:
        time.sleep(0.7)  # Spreads the starts of the holders.
        return self.pool.submit(run_case, case, client)


class Conformance(SideBySide):
    def test_every_client_passes_every_case(self) -> None:
        libraries = [build(language, self.scratch) for language in SOURCES]
        clients = [*libraries, COMMAND]
        cluster = self.enterContext(Cluster(3, QUICK_ELECTIONS))  # Leases span the election.
        thread = self.enterContext(concurrent.futures.ThreadPoolExecutor(1))
        runs = {"killed leader": thread.submit(three_ttls_and_a_killed_leader, clients, cluster)}
        for case in CASES | LIBRARY_CASES:
            for client in clients if case in CASES else libraries:
                runs[f"{client.name}: {case}"] = self.begin(case, client)
        for name, run in runs.items():
            with self.subTest(name):
                run.result()


class Mutants(SideBySide):
    def test_a_library_that_breaks_one_rule_fails(self) -> None:
        broken = [(mutant, build(language, self.scratch, getattr(mutant, language)))
                  for mutant in MUTANTS for language in SOURCES]
        runs = [self.begin(mutant.case, client) for mutant, client in broken]
        for (mutant, client), run in zip(broken, runs):
            with self.subTest(client.name, rule=mutant.rule):
                self.assertRaisesRegex(AssertionError, mutant.complaint, run.result)


if __name__ == "__main__":
    unittest.main()
