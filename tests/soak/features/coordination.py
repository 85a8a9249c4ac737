"""The workloads of locks, elections, jobs, queues and streams.

The checks use only what the clients observed. A client loses nothing unless a fault hits its node
or the majority. Even then it is notified before another client takes over.
"""

import os
import re
import signal
import subprocess
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime

from http_client import Connection, as_os_error
from lock_client import LockClient
from server_process import binary
from features.workload import DEADLINE_S, Workload
from violations import require

# $0 is the journal. Lines are appended, so they are in real-time order.
JOURNALED = """trap 'echo "end $CONCLAVE_LOCK_FENCE" >> "$0"; exit 1' TERM
echo "begin $CONCLAVE_LOCK_FENCE $CONCLAVE_PERIOD" >> "$0"
sleep 0.2; {check}; status=$?
trap '' TERM; echo "end $CONCLAVE_LOCK_FENCE" >> "$0"; exit $status"""


def is_refused_for_a_wrong_clock(text: str) -> bool:
    """`once` cannot know whose clock is right, so it starts no run while they differ."""
    found = re.search(r"differs from the server's clock, (\S+),", text)
    return bool(found) and abs(datetime.fromisoformat(found[1]).timestamp() - time.time()) > 300


class Locks(Workload):
    """Commands under `lock -fair` never overlap, and their fencing tokens only increase."""

    guarantee = "exclusion"
    name = "commands/lock"
    rules = 'key_prefix "commands/" { policy = "write" }'
    check = f'"$CONCLAVE_BINARY" locks list {name} | grep -q " $CONCLAVE_LOCK_FENCE "'
    usual_codes = frozenset({0})
    fence = 0

    def words(self, _host):
        return ["lock", "-fair", self.name]

    def start(self, host, entrance, journal):
        environment = {**os.environ, "CONSUL_HTTP_ADDR": entrance.address,
                       "CONSUL_HTTP_TOKEN": self.site.client_token}
        script = JOURNALED.format(check=self.check)
        return subprocess.Popen([binary(), *self.words(host), "--", "sh", "-c", script, journal,
                                 host], env=environment, stdin=subprocess.DEVNULL, text=True,
                                stderr=subprocess.PIPE, start_new_session=True)

    def step(self):
        began, journal = time.monotonic(), self.site.scratch / f"journal-{uuid.uuid4()}"
        journal.write_text("")
        entrances = {host: self.site.entrance() for host in ("web-1", "web-2")}
        addresses = {entrance.address for entrance in entrances.values()}
        commands = [self.start(host, entrance, journal) for host, entrance in entrances.items()]

        def is_orphaned():
            """A command keeps trying its address, even if that server has moved or is gone."""
            return not (set(entrances.values()) <= set(self.site.entrances)
                        and addresses <= {entrance.address for entrance in self.site.entrances})
        try:
            self.site.cluster.wait(
                lambda: is_orphaned() or all(one.poll() is not None for one in commands),
                "a command does not get its lock", seconds=DEADLINE_S)
            if is_orphaned():
                return
            said = [one.communicate(timeout=DEADLINE_S)[1] for one in commands]
        finally:
            for one in commands:
                one.kill()
        codes = [one.returncode for one in commands]
        lines = [line.split() for line in journal.read_text().splitlines()]
        begins = lines[::2]
        assert [line[:2] for line in lines] == [[word, begin[1]] for begin in begins
                                                for word in ("begin", "end")], f"overlap: {lines}"
        for begin in begins:
            require(int(begin[1]) > self.fence, "monotonicity", f"{lines} follow {self.fence}")
            self.fence = int(begin[1])
            self.note(*begin[2:])
        for code, text, entrance in zip(codes, said, entrances.values()):
            if code not in self.usual_codes and not is_refused_for_a_wrong_clock(text):
                self.excuse(began, [entrance], f"the commands ended with {codes}: {said}")
        runs = codes.count(0) + codes.count(-signal.SIGKILL)
        if set(codes) <= self.usual_codes and runs != len(begins):
            self.excuse(began, list(entrances.values()), f"{lines} ended with {codes}: {said}")

    def note(self):
        """Hook for subclasses, called for each command that has started."""

    def probe(self, token):
        return self.client.call("PUT", f"/v1/lock/{self.name}-probe?ttl=1s&shared", b"",
                                token=token).status


class KilledWrappers(Locks):
    """Like Locks, but one command kills its wrapper, and then works on for a moment."""

    name = "commands/killed"
    check = """[ "$1" = web-2 ] || { trap '' TERM; kill -9 "$CONCLAVE_WRAPPER_PID"; sleep 0.3; }"""
    usual_codes = frozenset({0, -signal.SIGKILL})


class Elections(Locks):
    """Like Locks, but for elected leaders. Observers must find the current leader."""

    name = "commands/election"
    check = f'test "$("$CONCLAVE_BINARY" elect {name})" = "$1"'

    def words(self, host):
        return ["elect", f"-value={host}", self.name]


class Once(Locks):
    """Like Locks, but for the runs of a job. No period has two runs."""

    name = "commands/job"
    check = "true"
    usual_codes = frozenset({0, 124})
    period = ""

    def words(self, host):
        return ["once", "-per=1s", f"-label={host}", self.name]

    def note(self, period):
        assert period > self.period, f"{period} runs after {self.period}"
        self.period = period


class ClaimEnded(Exception):
    """A fault has cost a client its lock or its place, so that the line must form again."""


class Connections(Workload):
    """At all times one connection holds a lock and another waits for it."""

    guarantee = "exclusion"
    rules = 'key_prefix "connections" { policy = "write" }'
    path = "/v1/lock/connections"

    def __init__(self, features):
        super().__init__(features)
        self.line = []  # The holder, followed by the waiters.
        self.free_since = 0

    def step(self):
        try:
            self.hand_over()
        except ClaimEnded:
            self.close()

    def ask(self):
        asked_at, entrance = time.monotonic(), self.site.entrance()
        target = f"{self.path}?wait={2 * self.site.patience}m"
        try:
            client = LockClient(entrance.address, target, self.site.headers())
        except OSError as error:
            self.excuse(asked_at, [entrance], error)
            raise ClaimEnded from None
        client.asked_at, client.entrance = asked_at, entrance
        self.line.append(client)
        return client

    def expect(self, holds):
        for client in self.line:
            if client.refusal or client.ended:
                self.excuse(client.asked_at, [client.entrance],
                            f"a claim has ended: {client.status} {client.refusal}")
                raise ClaimEnded
        return holds

    def queue(self):
        return [one["Fence"] for one in self.client.must("GET", self.path).json()["Queue"]]

    def hand_over(self):
        if not self.line:
            self.expect(self.ask().token())
        while len(self.line) < 3:
            self.ask()
            self.soon(lambda: len(self.queue()) >= len(self.line) - 1
                      or any(one.ended for one in self.line), "a client does not wait")
        places = self.expect(self.queue())
        self.leave(self.line.pop(0))
        self.soon(lambda: any(one.began or one.ended for one in self.line), "no client is next")
        if [self.expect(self.line[0].fence)] != places[:1]:
            # The queue may have had a late claim from any entrance.
            self.excuse(self.line[0].asked_at, list(self.site.entrances),
                        f"{self.line[0].fence} was next in {places}")
            raise ClaimEnded

    def leave(self, client):
        client.close()
        if client.began:
            assert client.began >= self.free_since, "the lock had two holders"
            self.free_since = client.ended

    def close(self):
        line, self.line = self.line, []
        for client in line:
            client.close()
        for client in sorted(line, key=lambda one: one.began or 0):
            if client.began and client.began < client.ended:
                self.leave(client)

    def probe(self, token):
        return self.client.call("PUT", f"{self.path}-probe?ttl=1s&shared", b"", token=token).status


class Queues(Workload):
    """At all times a worker has a task. The next worker waits, and gets the next task once."""

    rules = 'key_prefix "tasks" { policy = "write" }'
    state = (0, None)  # The last enqueued task, and the worker's handle for it.

    @property
    def path(self):
        return f"/v1/queue/tasks{self.id}"

    def take(self):
        deadline = time.monotonic() + DEADLINE_S
        while time.monotonic() < deadline:
            answer = self.client.call("PUT", f"{self.path}/take?lease=1h&wait=5s", b"")
            if answer.status != 404:
                return answer
        raise AssertionError(f"the task is lost: {self.client.call('GET', self.path).text()}")

    def step(self):
        number, task = self.state
        with ThreadPoolExecutor(1) as worker:
            taken = worker.submit(self.take)
            self.client.must("PUT", f"{self.path}?order=one", str(number + 1))
            if task:
                self.client.must("PUT", f"{self.path}/renew?task={task}", b"")
                assert not taken.done(), f"a task overtook its order: {taken.result().text()}"
                self.client.must("DELETE", f"{self.path}?task={task}")
            answer = taken.result()
        assert (answer.status, answer.text()) == (200, str(number + 1)), answer.text()
        self.state = (number + 1, answer.headers["X-Conclave-Task"])
        (only,) = self.client.must("GET", self.path).json()["Tasks"]
        assert (only["State"], only.get("Failures", 0)) == ("taken", 0), only

    def probe(self, token):
        return self.client.call("PUT", f"{self.path}-probe", b"", token=token).status


class Streams(Workload):
    """One stream delivers every write once, in order. It has a gap only after a restore."""

    rules = 'key_prefix "told/" { policy = "write" }'
    written = 0
    connection = answer = place = entrance = token = None
    current_at = 0.0  # The stream has delivered all writes before this time.

    def connect(self):
        self.entrance = self.site.entrance()
        self.connection = Connection(self.entrance.address, timeout=DEADLINE_S)
        self.connection.send("GET", f"/v1/stream?on=kv:told/*&format=text&after={self.place}",
                             headers=self.site.headers())
        self.answer = self.connection.stream()

    def next_words(self):
        with as_os_error():
            return self.answer.readline().decode().split()

    def next_event(self):
        """Returns the next event's kind and name, or None if the stream must be reopened."""
        try:
            if not self.answer:
                self.connect()
            deadline = time.monotonic() + DEADLINE_S
            while self.answer.status == 200 and (words := self.next_words()):
                assert time.monotonic() < deadline, "the stream has only bookmarks"
                if words[1] == "error":
                    raise ConnectionError(" ".join(words))
                self.place = self.place if words[0] == "-" else words[0]
                if words[1] != "bookmark":
                    return words[1], words[-1]
            failure = f"the stream has ended: {self.answer.status}"
        except OSError as error:
            failure = repr(error)
        self.excuse(self.current_at, [self.entrance], failure)
        self.close()
        return None

    def step(self):
        if self.place is None:
            self.place = self.client.must("GET", "/v1/stream?on=kv:none&once").json()["ID"]
        if self.token != self.site.client_token:  # The old token may have lost its permissions.
            self.token = self.site.client_token
            self.close()
        began = time.monotonic()
        self.written += 1
        key = f"told/{self.id}-{self.written}"
        self.client.must("PUT", f"/v1/kv/{key}", b"")
        event = self.soon(self.next_event, "the stream does not go on")
        if event[0] == "gap":
            self.excuse(self.current_at, [self.entrance], "the stream has a gap")
            event = self.soon(self.next_event, "the stream does not go on after a gap")
        assert event == ("kv", key), f"{event} instead of {key}"
        self.current_at = began

    def close(self):
        if self.connection:
            self.connection.close()
        self.connection = self.answer = None

    def probe(self, token):
        return self.client.call("GET", "/v1/stream?once", token=token).status
