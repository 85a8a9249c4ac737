"""Fair locks, jobs and queues at their limits, and with arguments that contradict each other."""

import concurrent.futures
import unittest

from server_process import ServerProcess
from waiting import eventually_equal

MANY_LOCKS = "&".join(f"with=b{number}" for number in range(16))
REFUSED_REQUESTS = [
    ("PUT", f"/v1/lock/a?ttl=1m&{MANY_LOCKS}", "At most 16 locks"),
    ("PUT", "/v1/lock/a?limit=2&refill=25h", "24"),
    ("GET", "/v1/lock/a?holders=many", "?holders: it must be a number"),
]
REFUSED_COMMANDS = [
    ("lock -fair -no-wait -timeout 1s a -- true", "-no-wait and -timeout are mutually exclusive"),
    ("lock -label x a -- true", "-label needs -fair"),
    ("once -list -forget a", "-list and -forget are mutually exclusive"),
    ("once -list missing", 'There is no job "missing"'),
    ("queue put q -delay=1m", "must come before the queue name"),
]


class LockLimits(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(ServerProcess(dev=True))

    def test_a_wrong_request_is_refused_with_its_reason(self):
        for method, target, words in REFUSED_REQUESTS:
            answer = self.server.request(method, target)
            self.assertEqual(answer.status, 400, target)
            self.assertIn(words, answer.text())
        self.assertEqual(self.server.get("/v1/locks?prefix=a").json(), [])

    def test_a_wrong_command_is_refused_with_its_reason(self):
        for command, words in REFUSED_COMMANDS:
            done = self.server.run(*command.split())
            self.assertNotEqual(done.returncode, 0, command)
            self.assertIn(words, done.stderr)

    def test_a_blocking_list_returns_when_a_lock_is_taken(self):
        index = self.server.get("/v1/locks?prefix=watched").index()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            listed = pool.submit(self.server.get, f"/v1/locks?prefix=watched&index={index}")
            eventually_equal(self.server.parked_queries, 1, self.server)
            self.assertEqual(self.server.put("/v1/lock/watched?ttl=1h").status, 200)
            self.assertEqual([lock["Lock"] for lock in listed.result().json()], ["watched"])

    def test_the_list_says_that_it_leaves_out_holders(self):
        for _ in range(11):
            self.assertEqual(self.server.put("/v1/lock/crowded?shared&ttl=1h").status, 200)
        self.assertIn("has 11 holders; the first 10 are listed",
                      self.server.run("locks", "list", "crowded").stderr)

    def test_queue_delete_removes_only_the_named_task(self):
        first, second = (self.server.put("/v1/queue/mail", body).text().strip() for body in "ab")
        self.assertEqual(self.server.run("queue", "delete", "mail", first).stdout, "Removed\n")
        self.assertEqual(self.server.get(f"/v1/queue/mail?task={first}").status, 404)
        self.assertEqual(self.server.get(f"/v1/queue/mail?task={second}").status, 200)


if __name__ == "__main__":
    unittest.main()
