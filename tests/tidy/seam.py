"""Protocols reach the state and the log only through daemon/core/request/path.h."""

import re

from tree import TOP_FOLDERS, code_of

CODECS = ("daemon/ports/http/", "daemon/ports/dns/", "daemon/ports/etcd/server/",
          "daemon/ports/zookeeper/server/")
SERVICES = ("daemon/ports/http/", "daemon/ports/etcd/", "daemon/ports/zookeeper/",
            "daemon/services/")
# A subsystem has its HTTP handlers in a file of this name.
HANDLERS = "/handlers.cc"
UNCHECKED = re.compile(r"\bwhole_state\b|\bGuard::open\b")
OWN_PATH = re.compile(r"Guard::open\([^()]*replica\)|\bapi::Admission\b|\badmission\.admit\(")
# `backup restore` compares two messages, only so that it does not print the same damage twice.
WORDING = re.compile(r"(?:\.|->)message\)?\.(?:starts_with|ends_with|contains|find)\((?!damage\))")


def matches(tree, folders, pattern, advice):
    for path in tree.sources():
        is_covered = path.startswith(folders) or path.endswith(HANDLERS)
        if is_covered and (found := pattern.search(code_of(tree.text(path)))):
            yield f"{path}: {found.group()} {advice}"


def unchecked_reads(tree):
    return matches(tree, CODECS, UNCHECKED, "bypasses access control; add a named operation")


def paths_of_their_own(tree):
    return matches(tree, SERVICES, OWN_PATH, "bypasses the request path; use path.h or commit()")


def branches_on_wording(tree):
    return matches(tree, TOP_FOLDERS, WORDING, "depends on the wording of an error; use a Reason")
