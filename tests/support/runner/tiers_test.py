"""No test drops out of all tiers. Every entry of ctest is in a tier, so every test script needs an
entry, and where entries select cases, every case needs one."""

import collections
import json
import os
import pathlib
import re
import subprocess
import tempfile
import unittest

import times
from server_process import binary

TESTS = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(binary()).resolve().parent

Entry = collections.namedtuple("Entry", "name program arguments environment")


def read_entries():
    with tempfile.TemporaryDirectory() as folder:  # In BUILD, ctest would replace the run's log.
        pathlib.Path(folder, "CTestTestfile.cmake").write_text(f'subdirs("{BUILD}")')
        listed = subprocess.check_output(["ctest", "--show-only=json-v1"], cwd=folder)
    for test in json.loads(listed)["tests"]:
        words = test["command"][test["command"].index("--") + 1:]
        program, *arguments = words[1:] if words[0].endswith("python3") else words
        properties = {one["name"]: one["value"] for one in test["properties"]}
        yield Entry(test["name"], pathlib.Path(program).resolve(), arguments,
                    dict(one.split("=", 1) for one in properties.get("ENVIRONMENT", [])))


def python_cases(program, arguments, _):
    """Follows unittest's rules for `-k PART` and `Class.method`."""
    cases = re.findall(r"def (test_\w+)", program.read_text(encoding="utf-8"))
    words = [word for word in arguments if not word.startswith("-")]
    return {case for case in cases
            if not words or any(word in case or word.endswith(f".{case}") for word in words)}


def cpp_cases(program, arguments, environment):
    listed = subprocess.check_output([program, *arguments, "--gtest_list_tests"], text=True,
                                     env={**os.environ, **environment}, errors="replace")
    return {suite + case for suite, lines in re.findall(r"(?m)^(\S+\.).*\n((?:  .*\n)+)", listed)
            for case in re.findall(r"(?m)^  (\S+)", lines)}


class Tiers(unittest.TestCase):
    entries = tuple(read_entries())

    def assert_every_case_runs(self, programs, cases_of):
        self.assertTrue(programs)
        for program in programs:
            run = {case for entry in self.entries if entry.program == program
                   for case in cases_of(program, entry.arguments, entry.environment)}
            self.assertEqual(cases_of(program, [], {}), run, program)

    def test_every_python_case_runs(self):
        scripts = set(TESTS.rglob("*_test.py")) - {TESTS / "support/runner/run_test.py"}
        self.assertEqual(scripts - {entry.program for entry in self.entries}, set())
        self.assert_every_case_runs(scripts, python_cases)

    def test_every_case_of_a_filtered_program_runs(self):
        programs = {entry.program for entry in self.entries if "gtest_filter" in str(entry).lower()}
        self.assert_every_case_runs(programs, cpp_cases)

    def test_every_measured_test_still_exists(self):
        self.assertEqual(times.read_table().keys() - {entry.name for entry in self.entries}, set(),
                         "if these were removed on purpose, delete them from tests/times.txt")


if __name__ == "__main__":
    unittest.main()
