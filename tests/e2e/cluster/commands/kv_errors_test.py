"""An error of `kv` says what to change."""

import re
import unittest

from server_process import ServerProcess


class KvErrors(unittest.TestCase):
    def setUp(self) -> None:
        self.server = self.enterContext(ServerProcess(dev=True))

    def test_a_time_before_the_history_names_the_earliest_that_works(self) -> None:
        self.server.put("/v1/kv/a", b"1")
        refused = self.server.run("kv", "get", "-at", "-10h", "a")
        self.assertEqual(refused.returncode, 1)
        self.assertNotIn("compacted", refused.stderr)
        (earliest,) = re.findall(r"reaches back only to (\S+Z)", refused.stderr)
        self.assertEqual(self.server.run("kv", "get", "-recurse", "-at", earliest).stderr, "")

    def test_a_tab_in_a_key_is_named_as_the_cause(self) -> None:
        refused = self.server.run("kv", "put", "a\tb", "1")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("a tab or another unprintable character", refused.stderr)


if __name__ == "__main__":
    unittest.main()
