"""How the presets and a plain `cmake -B build` configure. tests/packaging/cmake.sh also builds."""

import json
import os
import pathlib
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]


class Configuring(unittest.TestCase):
    def run_tool(self, *command):
        environment = {name: value for name, value in os.environ.items() if name != "CXX"}
        done = subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True,
                              check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def configure(self, *arguments):
        """Returns the build's folder, and the commands that would build the program."""
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.run_tool("cmake", "-G", "Ninja", "-B", folder, *arguments)
        return folder, self.run_tool("ninja", "-C", folder, "-t", "commands", "conclave")

    def listed_tests(self, folder, *selection):
        listed = self.run_tool("ctest", "--test-dir", folder, "--show-only=json-v1", *selection)
        return [test["name"] for test in json.loads(listed)["tests"]]

    def test_every_preset_has_assertions_and_fails_on_warnings(self):
        for preset in ("trial", "release", "edit", "tsan", "fuzz", "coverage"):
            with self.subTest(preset):
                folder, commands = self.configure("--preset", preset)
                self.assertEqual("-include-pch" in commands, preset != "edit")
                self.assertTrue("-D_GLIBCXX_ASSERTIONS" in commands and "-Werror" in commands)
                if preset in ("trial", "release"):
                    package = (folder / "CPackConfig.cmake").read_text()
                    self.assertEqual("~unoptimised" in package, preset == "trial")

    def test_a_plain_build_takes_clang_allows_warnings_and_has_the_first_tier(self):
        folder, commands = self.configure()
        self.assertTrue("clang++" in commands and "-Werror" not in commands)
        self.assertIn("cluster_smoke", self.listed_tests(folder))
        self.assertEqual(self.listed_tests(folder, "-LE", "tier1"), [])

    def test_a_build_without_tests_looks_for_no_test_library(self):
        folder, _ = self.configure("-DBUILD_TESTING=OFF")
        self.assertNotRegex((folder / "CMakeCache.txt").read_text(), "(?i)gtest|ldns")


if __name__ == "__main__":
    unittest.main()
