"""A configuration that a release accepted still starts, and warns of what is wrong with it. When a
new check would refuse such a setting, add the setting to that release's file in configurations/."""

import pathlib
import re
import unittest

from server_process import ServerProcess
from waiting import eventually

FILES = sorted(pathlib.Path(__file__).with_name("configurations").glob("*.hcl"))


class Configurations(unittest.TestCase):
    def check(self, text):
        server = ServerProcess()
        self.addCleanup(server.close)
        file = server.log_path.with_name("released.hcl")
        file.write_text(text.replace("DATA_DIR", server.data_dir))
        validated = server.run("validate", str(file))
        self.assertEqual(validated.returncode, 0, validated.stderr)
        server.arguments += ["-config-file", str(file)]
        server.start()
        for warning in re.findall(r"(?m)^# warns: (.*)$", text):
            eventually(lambda warning=warning: warning in server.log())
        self.assertEqual(server.run("reload").returncode, 0)

    def test_each_starts_with_its_warnings(self):
        self.assertGreaterEqual(len(FILES), 2)
        for file in FILES:
            with self.subTest(file.name):
                self.check(file.read_text())


if __name__ == "__main__":
    unittest.main()
