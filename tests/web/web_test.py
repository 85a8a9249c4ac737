"""The web interface in Debian's Chromium, on three real servers. What people do is in the .mjs
files beside this one; here are the servers, and what happens to them meanwhile.
"""

import json
import sys
import unittest

from browser import browse, obstacle
from cluster import Cluster
from sample import Filler
from server_process import ServerProcess, wait_until

SKIPPED = 77
PATIENCE_S = 120
MANAGER = "6ae0405b-9e34-4665-b481-08e1d7a6addc"


class WebTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(3, {"ui_config": {"enabled": True}})
        cls.cluster.members[0].extra = {"max_query_time": "5m"}
        cls.cluster.start()
        cls.addClassCleanup(cls.cluster.close)
        cls.server = cls.cluster.leader()
        if cls.server.get("/ui/").status == 404:
            raise unittest.SkipTest("the program was built without the web interface")

        def request(method, path, body):
            answer = cls.server.request(method, path, body)
            assert answer.status == 200, (path, answer.text())
            return answer.json()
        Filler(request).fill()

    def browse(self, script, server=None):
        return browse(script, (server or self.server).address)

    def finish(self, browser, told=None):
        said, _ = browser.communicate(told, timeout=PATIENCE_S)
        self.assertEqual(browser.returncode, 0, said)

    def test_every_page_shows_what_there_is_to_everybody(self):
        self.finish(self.browse("pages.mjs"))

    def test_no_key_is_lost_however_fast_one_types(self):
        self.finish(self.browse("keyboard.mjs"))

    def test_nothing_needs_a_mouse(self):
        self.finish(self.browse("reach.mjs"))

    def test_the_editor_knows_json_and_yaml(self):
        self.finish(self.browse("texts.mjs"))

    def test_a_large_folder_is_loaded_as_one_goes_through_it(self):
        self.finish(self.browse("folders.mjs"))

    def test_nobody_overwrites_what_another_one_has_changed(self):
        self.finish(self.browse("edits.mjs"))

    def test_who_changes_a_key_is_seen(self):
        self.finish(self.browse("changes.mjs"))

    def test_a_lock_can_be_taken_from_who_has_it(self):
        self.finish(self.browse("locks.mjs"))

    def test_queues_and_runs_are_shown_and_dead_letters_retried(self):
        self.finish(self.browse("jobs.mjs"))

    def test_what_a_key_was_can_be_taken_back(self):
        self.finish(self.browse("past.mjs"))

    def test_who_is_refused_finds_out_why(self):
        access = {"enabled": True, "default_policy": "deny",
                  "tokens": {"initial_management": MANAGER}}
        server = ServerProcess({"ui_config": {"enabled": True}, "acl": access})
        self.addCleanup(server.close)

        def is_ready():
            try:
                token = {"X-Consul-Token": MANAGER}
                return server.get("/v1/acl/tokens", headers=token).status == 200
            except OSError:
                return False
        # Only a token may see the node that the usual start waits for.
        server.start(wait=False)
        wait_until(is_ready)
        self.finish(self.browse("access.mjs", server), MANAGER + "\n")

    def test_what_changes_much_at_once_does_what_it_says(self):
        self.finish(self.browse("operations.mjs"))

    def test_who_looks_sees_a_server_fail_and_come_back(self):
        others = (self.server, self.cluster.leader())
        follower = next(one for one in self.cluster.members if one not in others)
        browser = self.browse("failure.mjs")
        print(follower.node, file=browser.stdin, flush=True)
        self.assertEqual(browser.stdout.readline(), "watching\n")
        follower.kill()
        self.assertEqual(browser.stdout.readline(), "seen\n")
        follower.start(wait=False)
        self.finish(browser)


if __name__ == "__main__":
    reason = obstacle()
    if reason:
        print(json.dumps({"skipped": reason}))
        sys.exit(SKIPPED)
    unittest.main()
