"""Every kind of vulnerability in vulnerabilities.txt has a test that names it."""

import pathlib
import re
import unittest

HERE = pathlib.Path(__file__).resolve().parent
ID = re.compile(r"\b(?:CVE-\d{4}-\d+|GHSA(?:-\w{4}){3}|etcd-pr-\d+)\b")
TEST = re.compile(r"\s*(?:TEST(?:_F|_P)?\(|def test_)")


def named_above_tests():
    """The ids in comments directly above a test."""
    found = set()
    for path in [*HERE.parents[1].rglob("*_test.cc"), *HERE.parents[1].rglob("*_test.py")]:
        comment = set()
        for line in path.read_text(encoding="utf-8").splitlines():
            if line.lstrip().startswith(("//", "#")):
                comment.update(ID.findall(line))
            else:
                found |= comment if TEST.match(line) else set()
                comment = set()
    return found


class Named(unittest.TestCase):
    def test_every_kind_has_a_test(self):
        named, kinds = named_above_tests(), []
        for line in (HERE / "vulnerabilities.txt").read_text(encoding="utf-8").splitlines():
            if not line.startswith("#"):
                kinds.append(set(line.partition("|")[0].split()))
        self.assertGreaterEqual(len(kinds), 34)
        self.assertEqual([], [sorted(ids) for ids in kinds if not ids & named])
        self.assertEqual(set(), named - set().union(*kinds), "not in vulnerabilities.txt")


if __name__ == "__main__":
    unittest.main()
