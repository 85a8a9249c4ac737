"""History is dropped on request or under quota pressure, and undo reverts only what it is allowed
to."""

import json
import os
import unittest

from scripted import ScriptedTest
from waiting import eventually


class HistoryPurge(ScriptedTest):
    config = {"storage": {"quota_bytes": 64 << 20}}  # noqa: RUF012

    def revision(self):
        return self.server.get("/v1/stream?on=kv:none&once").json()["ID"]

    def leak(self, key):
        """Writes and deletes a secret. Returns a function that lists where it is still visible."""
        before = self.revision()
        self.server.put(f"/v1/kv/{key}", "hunter2")
        then = self.revision()
        self.server.delete(f"/v1/kv/{key}")
        ways = (f"/v1/kv/{key}?at={then}", f"/v1/history/key/{key}",
                f"/v1/history/diff/{key}?from={then}",
                f"/v1/stream?after={before}&once&old&on=kv:{key}")
        return lambda: sum("aHVudGVyMg" in self.server.get(way).text() for way in ways)

    def test_a_purge_removes_only_the_values_of_the_given_keys(self):
        one, longer, below = map(self.leak, ("db/pw", "db/pw2", "db/x/y"))
        self.assertIn("add -recurse", self.shell("conclave kv purge db/")[1])
        self.assertEqual(self.shell("conclave kv purge db/pw")[0], 0)
        self.assertEqual((one(), longer(), below()), (0, 4, 4))
        self.assertEqual(len(self.server.get("/v1/history/key/db/pw").json()), 2)
        self.shell("conclave kv purge -recurse db/")
        self.assertEqual((longer(), below()), (0, 0))

    def test_settings_apply_to_existing_history(self):
        self.addCleanup(self.server.put, "/v1/operator/history", {})
        secret, other = self.leak("secret/a"), self.leak("other")
        self.server.put("/v1/operator/history", {"WithoutValues": ["secret/"]})
        self.assertEqual((secret(), other()), (0, 4))
        self.server.put("/v1/operator/history", {"Age": "1s"})
        eventually(lambda: other() == 0)

    def test_an_age_that_was_meant_in_seconds_is_refused(self):
        path = "/v1/operator/history"
        self.addCleanup(self.server.put, path, {})
        for body in ({"Age": 86400}, {"age": 86400.0},
                     {"Prefixes": [{"Prefix": "app/", "Age": 86400}]}):
            answer = self.server.put(path, body)
            self.assertEqual(answer.status, 400, body)
            self.assertIn('write "86400s"', answer.text())
        for age, shown in ((86400 * 10**9, "24h0m0s"), (0, "0s"), ("500ms", "500ms")):
            self.assertEqual(self.server.put(path, {"Age": age}).status, 200)
            self.assertEqual(self.server.get(path).json()["Age"], shown)

    def test_a_backup_has_no_deleted_value(self):
        self.leak("saved")
        self.server.put("/v1/kv/present", "swordfish")
        result = self.shell("conclave snapshot save s.snap > /dev/null &&"
                          "tar xzOf s.snap | grep -ao 'hunter2\\|swordfish'")
        self.assertEqual(result, (0, "swordfish"))

    def test_the_history_is_trimmed_to_fit_the_quota(self):
        self.addCleanup(self.server.put, "/v1/operator/history", {})
        self.server.put("/v1/operator/history", {"Bytes": 1 << 30})
        before = self.revision()
        for _ in range(200):  # Half as much again as the quota.
            eventually(lambda: self.server.put("/v1/kv/one", os.urandom(500_000)).status == 200)
        self.assertEqual(self.server.get(f"/v1/kv/one?at={int(before) + 50}").status, 410)

    def test_undo_leaves_the_keys_of_sessions_alone(self):
        old, new, member = (
            self.server.put("/v1/session/create", {"LockDelay": "0s", "Behavior": end}).json()["ID"]
            for end in ("release", "release", "delete"))
        self.server.put(f"/v1/kv/app/leader?acquire={old}", "old")
        self.server.put(f"/v1/kv/app/member?acquire={member}", "dead")
        self.server.put("/v1/kv/app/plain", "good")
        then = self.revision()
        for session in (old, member):
            self.server.put(f"/v1/session/destroy/{session}")
        self.server.put(f"/v1/kv/app/leader?acquire={new}", "new")
        self.server.put("/v1/kv/app/plain", "bad")
        said = self.shell(f"conclave kv undo -to {then} app/")[1]
        self.assertIn("app/leader skipped", said)
        self.assertEqual(self.shell("conclave kv get -recurse app/")[1].split(),
                         ["app/leader:new", "app/plain:good"])

    def test_a_large_prefix_supports_point_in_time_reads_and_undo(self):
        for first in range(0, 900, 100):
            self.server.put("/v1/txn", [{"KV": {"Verb": "set", "Key": f"big/{n}", "Value": "dg=="}}
                                        for n in range(first, first + 100)])
        then = self.revision()
        self.server.delete("/v1/kv/big/?recurse")
        self.assertEqual(self.shell(f"conclave kv get -at {then} big/7"), (0, "v"))
        self.assertEqual(len(json.loads(self.shell(f"conclave kv export -at {then} big/")[1])), 900)
        self.assert_answer(self.server.put(f"/v1/history/undo/big/?to={then}"), 400, "?batches")
        self.assertEqual(self.shell(f"conclave kv undo -to {then} big/")[0], 0)
        self.assertEqual(len(self.server.get("/v1/kv/big/?keys").json()), 900)


if __name__ == "__main__":
    unittest.main()
