"""The permission that a route needs, read from the program's route tables."""

import functools
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[3]
ROUTE = r'\{(?P<method>\w+), "(?P<path>/v1/[^"]*)"\}?,\s+\w+,\s+(?P<need>\w+)'
# The agent's own permissions replace those of its rows in the first table.
TABLES = ("api/rest/routes.h", "agent/http/routes.cc")
# For routes whose handler authorizes each object, the tables name no permission. The first pattern
# that matches the path after /v1/ applies, and {0} is "read" for a GET, otherwise "write".
PER_OBJECT = (
    ("kv|lock|once|queue|history|session/locks", "`key:{0}`"),
    ("session", "`session:{0}`"),
    ("event", "`event:{0}`"),
    ("acl/(logout|token/self)", "any valid token"),
    ("acl/templated", "`acl:read`"),
    ("acl|zookeeper/identities", "`acl:{0}`"),
    ("zookeeper", "`znode:read`"),
    ("etcd", "[as on the etcd port](etcd.md#permissions)"),
    ("agent/(service/register|connect/ca/leaf)", "`service:write`"),
    ("catalog/maintenance", "`service:write`, or `node:write` for a whole node"),
    ("agent/services|catalog/services", "`service:read`"),
    ("agent/check", "`service:{0}`, or `node:{0}` for a node's check"),
    ("agent/members|coordinate|catalog/nodes", "`node:{0}`"),
    ("(catalog|health|datacenters)/service/|pick|prometheus|query/.*/execute",
     "`service:read` and `node:read`"),
    ("query", "`query:{0}`"),
    ("", "[that of each object](acl.md#rules)"),
)


def routed(path):
    """The path as the routes spell it: without a variable end, and with * for other variables."""
    return re.sub(r"\{\w+\}", "*", re.sub(r"\{\w+\}$", "", path))


@functools.cache
def declared():
    return {(row["method"].replace("del", "delete").upper(), row["path"]): row["need"]
            for name in TABLES
            for row in re.finditer(ROUTE, (ROOT / name).read_text(encoding="utf-8"))}


def needed(method, path):
    """Returns the permission as Markdown."""
    need = declared()[method, routed(path)]
    if need in ("none", "no_token"):
        return "none"
    if need in ("parts", "of_body", "of_each_row", "check_write"):
        text = next(text for start, text in PER_OBJECT if re.match(f"/v1/({start})", path))
        return text.format("read" if method == "GET" else "write")
    choices = need.removeprefix("named_").split("_or_")
    return " or ".join(f"`{choice.replace('_', ':')}`" for choice in choices)
