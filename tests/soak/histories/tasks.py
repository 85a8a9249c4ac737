"""Task queue workload. Some tasks share an ordering key and run sequentially; others become dead
letters after three attempts. A worker finishes, returns or abandons each task it takes."""

import collections
import itertools
import time

ORDERS = 2
ATTEMPTS = 3

Attempt = collections.namedtuple("Attempt", "task number call end lease text")


class Tasks:
    def __init__(self, run):
        self.run = run
        self.put = {}  # Number -> (text, ordering key) for acknowledged tasks.
        self.attempts = []
        # Number -> times at which completion was acknowledged, in ns.
        self.done = collections.defaultdict(list)
        self.maybe_done, self.given_back = set(), set()  # Task numbers; (task, attempt) pairs.
        # Per task, the attempts that do not count against the limit.
        self.put_aside = collections.Counter()
        self.retried_at = float("inf")

    def path(self, rest=""):
        return f"/v1/queue/{self.run.phase}-tasks{rest}"

    def start(self):
        self.run.spawn(self.fill)
        for number in range(3):
            self.run.spawn(self.work, number)

    def fill(self):
        run, rnd = self.run, self.run.random("tasks")
        while not run.stopping.is_set():
            text = f"task {run.next_value()}"
            order = rnd.choice(("", *(f"order{number}" for number in range(ORDERS))))
            what = f"?order={order}&attempts=0" if order else f"?attempts={ATTEMPTS}"
            what += rnd.choice(("", "", "&delay=1s")) + "&pause=100ms"
            headers = {"X-Conclave-Request-Id": f"{run.seed}-{run.phase}-{text}"}
            for _ in range(12):
                reply = run.ask(run.any_server(rnd), "PUT", self.path(what), text, write=True,
                                headers=headers)
                if reply.status == 200:
                    self.put[reply.json()] = (text, order)
                    break
                if run.stopping.wait(0.3):
                    break
            run.pause(rnd, 0.2)

    def work(self, number):
        run, rnd = self.run, self.run.random(f"worker{number}")
        while not run.stopping.is_set():
            wait = rnd.choice(("", "&wait=1s"))
            attempt = self.take(run.any_server(rnd), rnd.randint(1, 4), wait)
            if attempt is None:
                run.pause(rnd, 0.2)
                continue
            run.pause(rnd, 0.1)
            chance = rnd.random()
            if chance < 0.7:
                self.finish(rnd, attempt)
            elif chance < 0.9:
                self.give_back(rnd, attempt, rnd.choice(("", "&untried")))

    def take(self, host, lease, wait=""):
        reply = self.run.ask(host, "PUT", self.path(f"/take?lease={lease}s{wait}"), write=True)
        if reply.status != 200:
            return None
        task, number = map(int, reply.headers["X-Conclave-Task"].split("-"))
        attempt = Attempt(task, number, reply.call, reply.end, lease * 1e9, reply.text())
        self.attempts.append(attempt)
        return attempt

    def finish(self, rnd, attempt):
        """Finishes a task, retrying until the outcome is known."""
        for _ in range(12):
            reply = self.run.ask(self.run.any_server(rnd), "DELETE",
                                 self.path(f"?task={attempt.task}-{attempt.number}"), write=True)
            if reply.status == 200:
                self.done[attempt.task].append(reply.end)
            if reply.status in (200, 409):
                return
            self.maybe_done.add(attempt.task)
            if self.run.stopping.wait(0.3):
                return

    def give_back(self, rnd, attempt, how):
        self.given_back.add((attempt.task, attempt.number))
        if how:
            self.put_aside[attempt.task] += 1
        self.run.ask(self.run.any_server(rnd), "PUT",
                     self.path(f"/return?task={attempt.task}-{attempt.number}{how}"), write=True)

    def drain(self):
        """Processes all remaining tasks, including dead letters."""
        rnd, host = self.run.random("drain"), self.run.cluster.servers[0]
        self.retried_at = began = time.monotonic_ns()
        while time.monotonic_ns() - began < 60e9 * self.run.cluster.patience:
            self.run.ask(host, "PUT", self.path("/retry"), write=True)
            attempt = self.take(host, 10, "&wait=1s")
            if attempt:
                self.finish_surely(host, attempt)
                continue
            reply = host.ask("GET", self.path("?consistent"), timeout=10)
            if reply.status == 200 and not reply.json()["Tasks"]:
                return
            self.run.pause(rnd, 0.1)
        self.run.violation(f"tasks are left that nobody gets: {reply.text()[:500]}")

    def finish_surely(self, host, attempt):
        reply = host.ask("DELETE", self.path(f"?task={attempt.task}-{attempt.number}"), timeout=10)
        if reply.status == 200:
            self.done[attempt.task].append(reply.end)
        else:
            self.run.violation(f"task {attempt.task} cannot be finished: {reply.text()}")

    def check(self, facts):
        self.drain()
        facts["tasks"] = len(self.done)
        self.check_tasks()

    def check_tasks(self):
        for complaint in (*self.lost(), *self.given_out_wrongly(), *self.out_of_order()):
            self.run.violation(complaint)

    def lost(self):
        numbers = collections.defaultdict(set)
        for attempt in self.attempts:
            numbers[attempt.text].add(attempt.task)
            if self.put.get(attempt.task, (attempt.text,))[0] != attempt.text:
                yield f"task {attempt.task} is {attempt.text!r}, and not what was put"
        for text, found in numbers.items():
            if len(found) > 1:
                yield f"{text!r} was put once and is there twice: {sorted(found)}"
        lost = [task for task in self.put if task not in self.done and task not in self.maybe_done]
        if lost:
            yield f"tasks were acknowledged and lost: {lost[:5]} ({len(lost)})"

    def given_out_wrongly(self):
        by_task = collections.defaultdict(list)
        for attempt in sorted(self.attempts, key=lambda one: one.number):
            by_task[attempt.task].append(attempt)
        for task, attempts in by_task.items():
            if any(one.call > min(self.done.get(task, [float("inf")])) for one in attempts):
                yield f"task {task} was done, and then given out again"
            for one, other in itertools.pairwise(attempts):
                if one.number == other.number:
                    yield f"attempt {one.number} at task {task} was given out twice"
                elif (task, one.number) not in self.given_back and \
                        other.end - one.call < 0.98 * one.lease:
                    yield f"task {task} was given to somebody else within its lease"
            failed = sum(one.end < self.retried_at for one in attempts) - self.put_aside[task]
            if failed > ATTEMPTS and not self.put.get(task, ("", "any"))[1]:
                yield f"task {task} was given out {failed} times instead of {ATTEMPTS}"

    def out_of_order(self):
        """An attempt is identified by the revision at which the task was taken."""
        for order in {order for _, order in self.put.values() if order}:
            tasks = {task for task, (_, its) in self.put.items() if its == order}
            latest = 0
            for attempt in sorted(self.attempts, key=lambda one: one.number):
                if attempt.task not in tasks:
                    continue
                if attempt.task < latest:
                    yield f"{order}: task {attempt.task} was given out after task {latest}"
                    break
                latest = attempt.task
