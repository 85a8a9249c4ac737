"""Finds client-visible differences between two responses, and filters out the accepted ones."""

import json
import re

import yaml

# Browser security headers that Conclave may add where Consul has none.
ADDED_BY_OURS = {"x-content-type-options"}

# Headers about data freshness, ignored in responses without data.
ABOUT_DATA = {
    "x-consul-knownleader",
    "x-consul-lastcontact",
    "x-consul-effective-consistency",
    "x-consul-default-acl-policy",
    "vary",
}

# JSON fields added after Consul 1.12. Where only Conclave has them, they are counted and listed
# once at the end.
NEWER_MEMBERS = {
    "PeerName",
    "Peer",
    "Partition",
    "Namespace",
    "Locality",
    "ServiceLocality",
    "Ports",
    "ServicePorts",
    "SamenessGroup",
    "FIPS",
    "ExportedServices",
    "DefaultPartition",
    "consul-version",
}


def differences(theirs, ours, newer):
    """Returns the differences as (what, theirs, ours). `newer` counts fields from later Consul
    versions."""
    result = []
    if theirs.get("status") != ours.get(
        "status"
    ):  # the responses differ anyway, so skip the headers
        return [("status", *(f"{side.get('status')} {gist(side)}" for side in (theirs, ours)))]
    if theirs.get("status") == 301:  # only the redirect target matters
        places = [side["headers"].get("location") for side in (theirs, ours)]
        return [] if places[0] == places[1] else [("header location", *places)]
    failed = (
        isinstance(theirs.get("status"), int)
        and theirs["status"] >= 400
        and theirs["status"] != 404
    )
    for name in sorted(set(theirs.get("headers", {})) | set(ours.get("headers", {}))):
        left, right = (side.get("headers", {}).get(name, "absent") for side in (theirs, ours))
        if (
            left == right
            or left == "absent"
            and name in ADDED_BY_OURS
            or failed
            and name in ABOUT_DATA
        ):
            continue
        result.append((f"header {name}", left, right))
    for name in ("when", "layout") if failed else ("index", "when", "layout"):
        left, right = theirs.get(name, "absent"), ours.get(name, "absent")
        if left != right and not (name == "layout" and "absent" in (left, right)):
            result.append((name, left, right))
    if "dns" in theirs or "dns" in ours:
        compare(theirs.get("dns"), ours.get("dns"), "dns", result, newer)
    left, right = theirs.get("body"), ours.get("body")
    if isinstance(left, dict) and isinstance(right, dict):
        compare(left["json"], right["json"], "body", result, newer)
    elif left != right:
        result.append(
            (
                "body",
                left["json"] if isinstance(left, dict) else left,
                right["json"] if isinstance(right, dict) else right,
            )
        )
    return result


def gist(answer):
    """Summarizes a response by its redirect target or its body."""
    body = answer.get("body", "")
    return answer.get("headers", {}).get("location") or show(
        body["json"] if isinstance(body, dict) else body, 200
    )


def compare(left, right, where, result, newer):
    if isinstance(left, dict) and isinstance(right, dict):
        for name in sorted(set(left) | set(right)):
            if name not in left and name in NEWER_MEMBERS:
                newer[name] = newer.get(name, 0) + 1
            elif name not in right or name not in left:
                result.append(
                    (f"{where}.{name}", left.get(name, "absent"), right.get(name, "absent"))
                )
            else:
                compare(left[name], right[name], f"{where}.{name}", result, newer)
    elif isinstance(left, list) and isinstance(right, list):
        if len(left) != len(right) or where.startswith("dns."):
            if left != right:
                result.append((where, left, right))
            return
        names = [[name_of(inner) for inner in side] for side in (left, right)]
        if names[0] != names[1] and sorted(names[0]) == sorted(names[1]):
            result.append((f"{where} (order)", *names))
            right = [right[names[1].index(name)] for name in names[0]]
        for at, (one, other) in enumerate(zip(left, right)):
            compare(one, other, f"{where}[{at}]", result, newer)
    elif left != right or isinstance(left, bool) != isinstance(right, bool):
        result.append((where, left, right))


def name_of(value):
    """Returns a list element's name, so that lists in different orders can be compared."""
    if not isinstance(value, dict):
        return json.dumps(value)
    if "Node" in value and isinstance(value["Node"], dict):
        return name_of(value["Node"]) + " " + name_of(value.get("Service") or {})
    return " ".join(
        str(value[name])
        for name in ("Node", "ServiceID", "CheckID", "ID", "Key", "Name", "Service")
        if name in value
    )


def like(pattern, text):
    """Matches a pattern in which `*` is the only wildcard."""
    return (
        re.fullmatch(".*".join(map(re.escape, str(pattern).split("*"))), str(text), re.DOTALL)
        is not None
    )


def show(value, limit=300):
    text = (
        value
        if isinstance(value, str) and value not in ("", "absent")
        else json.dumps(value, ensure_ascii=False) if value != "absent" else value
    )
    text = text.replace("\n", "\\n")
    return text if len(text) <= limit else text[:limit] + f"... ({len(text)} characters)"


class Accepted:
    """The accepted differences.

    An entry gives a location (scenario, request, what, theirs, ours; all optional, `*` allowed) and
    a reason. Alternatively, `text` (a regular expression) and `instead` rewrite Consul's wording
    before the comparison.
    """

    def __init__(self, path):
        with open(path, encoding="utf-8") as file:
            entries = yaml.safe_load(file)
        for entry in entries:
            unknown = set(entry) - {
                "scenario",
                "request",
                "what",
                "theirs",
                "ours",
                "reason",
                "class",
                "text",
                "instead",
            }
            assert "reason" in entry and not unknown, f"{path}: {entry}"
        self.texts = [
            (re.compile(entry["text"]), entry["instead"]) for entry in entries if "text" in entry
        ]
        self.entries = [entry for entry in entries if "text" not in entry]

    def reworded(self, answer):
        """Returns Consul's response rewritten to Conclave's wording."""
        if isinstance(answer, dict):
            return {name: self.reworded(inner) for name, inner in answer.items()}
        if isinstance(answer, list):
            return [self.reworded(inner) for inner in answer]
        if isinstance(answer, str):
            for pattern, instead in self.texts:
                answer = pattern.sub(instead, answer)
        return answer

    def entry(self, name, step, what, theirs, ours):
        """Returns the index of the first entry that matches this difference, or None."""
        facts = {
            "scenario": name,
            "request": step.request,
            "what": what,
            "theirs": show(theirs, 10**6),
            "ours": show(ours, 10**6),
        }
        for at, entry in enumerate(self.entries):
            if all(like(entry[key], value) for key, value in facts.items() if key in entry):
                return at
        return None
