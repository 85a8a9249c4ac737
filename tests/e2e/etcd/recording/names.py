"""Names for what differs from server to server: revisions, ids, hashes, sizes.

  r3                       the revision of the scenario's third change; r0 is that at its start
  "ids": true              the header has this cluster's and member's id, and a term
  self, id1                the server's member id; the first id that the server chose
  <x*600>                  600 times x. Other bytes are Latin-1
  {"in all": n, "crc": n}  the middle of a long list
  positive, some           a size or a position in the log; a name or a token
  nearly all               the remaining TTL of a new lease
  hash1                    hashes are equal if their names are
"""

import json
import re
import zlib

REVISIONS = {"revision", "create_revision", "mod_revision", "compact_revision", "hash_revision",
             "rev", "start_revision", "min_mod_revision", "max_mod_revision", "min_create_revision",
             "max_create_revision", "createRevision", "modRevision", "startRevision",
             "minModRevision"}
IDS = {"ID", "lease", "memberID", "targetID", "leader"}
POSITIVE = {"dbSize", "dbSizeInUse", "dbSizeQuota", "raftIndex", "raftTerm", "raftAppliedIndex"}
UNORDERED = {"leases", "keys", "members", "alarms"}
VERSIONS = {"version", "storageVersion", "etcdserver", "etcdcluster", "storage"}
REVISION_NAME = re.compile(r"r(-?\d+)")
LONG_LIST = 40


def version_name(text):
    """Kubernetes asks for progress only from 3.5.13 on, and Patroni reads three plain numbers."""
    parts = re.fullmatch(r"(\d+)\.(\d+)\.(\d+)", text)
    is_recent = parts and (3, 5, 13) <= tuple(map(int, parts.groups())) < (4,)
    return "3.5.13 or later" if is_recent else text


def shortened(items):
    """A long list as its ends, its length, and a checksum of all but revisions."""
    if len(items) <= LONG_LIST:
        return items
    text = re.sub(r'"r-?\d+"', "", json.dumps(items, sort_keys=True))
    return items[:2] + [{"in all": len(items), "crc": zlib.crc32(text.encode())}] + items[-2:]


class Names:
    """The names of one scenario."""

    def __init__(self, header, peer):
        self.base, self.cluster = header.get("revision", 0), header.get("cluster_id")
        self.peer = peer
        self.ids = {"self": header.get("member_id")}
        self.given = set()
        self.counted = {}

    # From a step to a request

    def request(self, value, field="", text=False):
        if isinstance(value, dict):
            return {name: self.request(one, name, text) for name, one in value.items()}
        if isinstance(value, list):
            return [self.request(one, field, text) for one in value]
        if field in IDS and re.fullmatch(r"-?\d+", str(value)):
            self.given.add(int(value))
        if not isinstance(value, str):
            return value
        if field in REVISIONS and REVISION_NAME.fullmatch(value):
            return (str if text else int)(self.base + int(value[1:]))
        if field in IDS and re.fullmatch(r"self|id\d+", value):
            return (str if text else int)(self.ids.get(value) or 404)
        value = value.replace("<peer>", self.peer)
        value = re.sub(r"<(id\d+)>", lambda found: f"{self.ids.get(found[1], 404):x}", value)
        return re.sub(r"<(.)\*(\d+)>", lambda found: found[1] * int(found[2]), value,
                      flags=re.DOTALL)

    # From a reply to what is compared. `text`: it is the gateway's JSON, whose integers must be
    # strings.

    def reply(self, value, field="", text=False):
        if isinstance(value, dict):
            return self._header(value, text) if field == "header" else self._message(value, text)
        if isinstance(value, list):
            items = [self.reply(one, field, text) for one in value]
            if field in UNORDERED:
                items.sort(key=lambda one: json.dumps(one, sort_keys=True))
            return shortened(items)
        number = self._integer(value, text)
        if number is None:
            return self._string(value, field) if isinstance(value, str) else value
        if field in REVISIONS and number > 0:
            return f"r{number - self.base}"
        if field in IDS and number not in self.given:
            return self._id(number)
        if field in POSITIVE and number > 0:
            return "positive"
        return self._count(field, number) if field == "authRevision" else value

    @staticmethod
    def _integer(value, text):
        if text:
            is_integer = isinstance(value, str) and re.fullmatch(r"-?\d{1,20}", value)
            return int(value) if is_integer else None
        return value if type(value) is int else None

    def _message(self, value, text):
        named = {name: self.reply(one, name, text) for name, one in value.items()}
        if "hash" in value and type(value["hash"]) is int:
            named["hash"] = self._count("hash", value["hash"])
        granted = value.get("grantedTTL")
        if granted is not None and 0.8 <= int(value.get("TTL", 0)) / int(granted) <= 1:
            named["TTL"] = "nearly all"
        if text and "code" in value and value.get("error") == value.get("message"):
            named.pop("error", None)  # Older clients need the message twice.
        if named.get("ID") == "self":
            named.update({name: "some" for name in ("name", "peerURLs", "clientURLs")
                          if value.get(name)})
        return named

    def _header(self, header, text):
        number = {name: self._integer(one, text) for name, one in header.items()}
        named = {}
        if "revision" in header:
            named["revision"] = self.reply(header["revision"], "revision", text)
        ids = (number.get("cluster_id"), number.get("member_id"))
        if ids == (self.cluster, self.ids["self"]) and number.get("raft_term"):
            return {**named, "ids": True}
        return {**header, **named}

    def _string(self, value, field):
        if field == "token":
            return "some"
        if field in VERSIONS:
            return version_name(value)
        if field == "errors":
            return " ".join(value.replace(str(self.ids["self"]), "self").split())
        # The key of a lock for which the server granted the lease.
        lock = re.fullmatch(r"(no-lease/)([0-9a-f]+)", value)
        if lock:
            return f"{lock[1]}<{self._id(int(lock[2], 16))}>"
        return re.sub(r"(.)\1{63,}", lambda run: f"<{run[1]}*{len(run[0])}>",
                      value.replace(self.peer, "<peer>"), flags=re.DOTALL)

    def _id(self, number):
        if number not in self.ids.values():
            self.ids[f"id{len(self.ids)}"] = number
        return next(name for name, known in self.ids.items() if known == number)

    def _count(self, field, number):
        known = self.counted.setdefault(field, {})
        return known.setdefault(number, f"{field}{len(known) + 1}")
