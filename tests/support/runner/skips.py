"""Finds the skips in a test's output, and compares them with tests/allowed_skips.txt."""

import os
import pathlib
import re

SKIPPED = 77
ALLOWED = pathlib.Path(__file__).resolve().parents[2] / "allowed_skips.txt"

UNITTEST_REASON = re.compile(r"""(?:^|\.\.\. )skipped ['"](.*)['"]$""", re.MULTILINE)
UNITTEST_COUNT = re.compile(r"^OK \(.*?skipped=(\d+)", re.MULTILINE)
GOOGLETEST_CASE = re.compile(r"^\[  SKIPPED \] (\S+\.[^\s,]+)", re.MULTILINE)
SCRIPT_REASON = re.compile(r"^skipped(?:: | (?=\S+: ))(.*)", re.MULTILINE)


def allowed_for(test):
    lines = (line.partition(": ") for line in ALLOWED.read_text(encoding="utf-8").splitlines())
    return {skip for name, _, skip in lines if name == test}


def found_in(output):
    reasons = UNITTEST_REASON.findall(output)
    if sum(map(int, UNITTEST_COUNT.findall(output))) > len(reasons):
        reasons.append("a case that unittest names only with -v")
    return {*reasons, *GOOGLETEST_CASE.findall(output), *SCRIPT_REASON.findall(output)}


def exit_code(test, code, output):
    """Returns the code to report to ctest for a test that exited with `code`."""
    if code not in (0, SKIPPED):
        return code
    found = found_in(output)
    unexpected = found - allowed_for(test)
    if code == SKIPPED and not unexpected and not SCRIPT_REASON.search(output):
        unexpected = {"the whole test"}
    if not unexpected:
        return code
    for skip in sorted(unexpected):
        print(f"This skip is not in tests/allowed_skips.txt: {test}: {skip}")
    return 1 if os.environ.get("CI") == "true" else SKIPPED
