"""Protocols reach the state only through daemon/request and the services on it."""

import re

from layers import reach
from tree import code_of

PROTOCOLS = ("daemon/http/", "daemon/dns/", "daemon/etcd/server/", "daemon/zookeeper/server/",
             "tests/unit/protocol/")
UNCHECKED = re.compile(r"\bwhole_state\b|\bGuard::open\b")
HTTP = ("api/http/", "api/rest/", "daemon/http/")


def unchecked_reads(tree):
    for path in tree.sources():
        if path.startswith(PROTOCOLS) and (found := UNCHECKED.search(code_of(tree.text(path)))):
            yield f"{path}: {found.group()} bypasses access control; add a named operation"


def http_below_other_protocols(tree):
    for path in tree.sources():
        if path.startswith("tests/unit/protocol/"):
            for included, way in reach(tree, path, {}).items():
                if included.startswith(HTTP):
                    yield " includes ".join(way)
