"""ZooKeeper's client protocol: the bytes of every request and reply. No sockets here.

Integers are big-endian. A string or buffer is [int32 length][bytes], a list is [int32 count]
[items]; -1 means null. Request.text is how tests/e2e/zookeeper/recording shows a request.
"""

import base64
import hashlib
import re
import struct
from collections import namedtuple

ERRORS = {
    0: "ok", -1: "SystemError", -2: "RuntimeInconsistency", -4: "ConnectionLoss",
    -5: "MarshallingError", -6: "Unimplemented", -7: "OperationTimeout", -8: "BadArguments",
    -101: "NoNode", -102: "NoAuth", -103: "BadVersion", -108: "NoChildrenForEphemerals",
    -110: "NodeExists", -111: "NotEmpty", -112: "SessionExpired", -114: "InvalidACL",
    -115: "AuthFailed", -118: "SessionMoved", -119: "NotReadOnly", -121: "NoWatcher",
    -123: "ReconfigDisabled", -124: "SessionClosedRequireAuth", -125: "QuotaExceeded",
    -127: "Throttled",
}
EVENTS = {1: "created", 2: "deleted", 3: "changed", 4: "children"}
EVENT_XID, PING_XID, AUTH_XID, SET_WATCHES_XID = -1, -2, -4, -8

PERSISTENT, EPHEMERAL, SEQUENTIAL, EPHEMERAL_SEQUENTIAL, CONTAINER, TTL, TTL_SEQUENTIAL = range(7)
READ, WRITE, CREATE, DELETE, ADMIN, ALL = 1, 2, 4, 8, 16, 31
OPEN = [(ALL, "world", "anyone")]
CHILD_WATCH, DATA_WATCH, ANY_WATCH, PERSISTENT_WATCH, RECURSIVE_WATCH = range(1, 6)

Stat = namedtuple("Stat", "czxid mzxid ctime mtime version cversion aversion owner length "
                          "children pzxid")
Acl = namedtuple("Acl", "perms scheme id")


def int32(n):
    return struct.pack(">i", n)


def int64(n):
    return struct.pack(">q", n)


def buffer(value):
    if value is None:
        return int32(-1)
    if isinstance(value, str):
        value = value.encode()
    return int32(len(value)) + value


class Reader:
    def __init__(self, data):
        self.data, self.at = data, 0

    def left(self):
        return len(self.data) - self.at

    def unpack(self, layout):
        values = struct.unpack_from(layout, self.data, self.at)
        self.at += struct.calcsize(layout)
        return values

    def int32(self):
        return self.unpack(">i")[0]

    def buffer(self):
        size = self.int32()
        return None if size == -1 else self.unpack(f"{size}s")[0]

    def string(self):
        value = self.buffer()
        return None if value is None else value.decode(errors="backslashreplace")

    def list(self, item):
        count = self.int32()
        return None if count == -1 else [item() for _ in range(count)]

    def names(self):
        """ZooKeeper promises no order."""
        names = self.list(self.string)
        return names and sorted(names)

    def stat(self):
        return Stat(*self.unpack(">qqqqiiiqiiq"))


def short(value):
    """Data as the recording shows it."""
    if value is None:
        return None
    if isinstance(value, str):
        value = value.encode()
    if len(value) > 60:
        return f"{len(value)} bytes, sha256 {hashlib.sha256(value).hexdigest()[:12]}"
    return repr(value)[2:-1]


class Request:
    """`fields` are bytes, or functions that give bytes for a `run`. That has `expand`, which
    rewrites paths, and `ip`, which replaces "{ip}" in ACLs."""

    def __init__(self, text, opcode, fields=(), read=None, changes=False, xid=None):
        self.text, self.opcode, self.fields = text, opcode, fields
        self.read = read or (lambda r: {})
        self.changes = changes  # If it succeeds, it has a zxid of its own.
        self.xid = xid

    def body(self, run):
        return b"".join(field(run) if callable(field) else field for field in self.fields)


def _path(path):
    return lambda run: buffer(run.expand(path))


def _paths(paths):
    if paths is None:
        return int32(-1)
    return lambda run: int32(len(paths)) + b"".join(buffer(run.expand(p)) for p in paths)


def _acl(acl):
    if acl is None:
        return int32(-1)
    return lambda run: int32(len(acl)) + b"".join(
        int32(perms) + buffer(scheme) + buffer(who and who.replace("{ip}", run.ip))
        for perms, scheme, who in acl)


def _say(name, path, **more):
    shown = "null" if path is None else short(path) or "''"
    return " ".join([name, shown] + [f"{k}={v}" for k, v in more.items() if v is not ...])


def _unless(value, usual):
    return ... if value == usual else value


def _read_path(r):
    return {"path": r.string()}


def _read_stat(r):
    return {"stat": r.stat()}


def _read_created(r):
    return {"path": r.string(), "stat": r.stat()}


def _read_data(r):
    return {"data": r.buffer(), "stat": r.stat()}


def _read_children(r):
    return {"children": r.names()}


def _create(name, opcode, read, path, data, flags, acl, ttl=...):
    fields = [_path(path), buffer(data), _acl(acl), int32(flags)]
    fields += [] if ttl is ... else [int64(ttl)]
    text = _say(name, path, data=_unless(short(data), ""), flags=_unless(flags, 0),
                acl=_unless(acl, OPEN), ttl=ttl)
    return Request(text, opcode, fields, read, changes=True)


def create(path, data=b"", flags=PERSISTENT, acl=OPEN):
    return _create("create", 1, _read_path, path, data, flags, acl)


def create2(path, data=b"", flags=PERSISTENT, acl=OPEN):
    return _create("create2", 15, _read_created, path, data, flags, acl)


def create_container(path, data=b"", flags=CONTAINER, acl=OPEN):
    return _create("createContainer", 19, _read_created, path, data, flags, acl)


def create_ttl(path, ttl, data=b"", flags=TTL, acl=OPEN):
    return _create("createTTL", 21, _read_created, path, data, flags, acl, ttl)


def delete(path, version=-1):
    return Request(_say("delete", path, version=_unless(version, -1)), 2,
                   [_path(path), int32(version)], changes=True)


def _watching(name, opcode, read, path, watch):
    return Request(_say(name, path, watch=_unless(watch, False)), opcode,
                   [_path(path), bytes([watch])], read)


def exists(path, watch=False):
    return _watching("exists", 3, _read_stat, path, watch)


def get(path, watch=False):
    return _watching("getData", 4, _read_data, path, watch)


def children(path, watch=False):
    return _watching("getChildren", 8, _read_children, path, watch)


def children2(path, watch=False):
    return _watching("getChildren2", 12, lambda r: _read_children(r) | _read_stat(r), path, watch)


def put(path, data=b"", version=-1):
    return Request(_say("setData", path, data=short(data), version=_unless(version, -1)), 5,
                   [_path(path), buffer(data), int32(version)], _read_stat, changes=True)


def get_acl(path):
    def read(r):
        return {"acl": r.list(lambda: Acl(r.int32(), r.string(), r.string())), "stat": r.stat()}
    return Request(_say("getACL", path), 6, [_path(path)], read)


def set_acl(path, acl, version=-1):
    return Request(_say("setACL", path, acl=acl, version=_unless(version, -1)), 7,
                   [_path(path), _acl(acl), int32(version)], _read_stat, changes=True)


def sync(path="~"):
    return Request(_say("sync", path), 9, [_path(path)], _read_path)


def ping():
    return Request("ping", 11, xid=PING_XID)


def check(path, version=-1):
    return Request(_say("check", path, version=version), 13, [_path(path), int32(version)])


def _read_results(r):
    readers = {1: _read_path, 15: _read_created, 5: _read_stat, 4: _read_data, 8: _read_children,
               -1: lambda r: {"error": r.int32()}}
    results = []
    while True:
        kind, done, error = r.unpack(">i?i")
        if done:
            return {"results": results, "end": f"{kind} {error}"}
        results.append({"type": kind, "err": error} | readers.get(kind, lambda r: {})(r))


def _multi(name, opcode, parts):
    fields = []
    for part in parts:
        fields += [struct.pack(">i?i", part.opcode, False, -1), *part.fields]
    texts = [part.text for part in parts]
    if len(texts) > 12:
        texts[2:-1] = [f"{len(texts) - 3} more"]
    fields.append(struct.pack(">i?i", -1, True, -1))
    return Request(f"{name} [{'; '.join(texts)}]", opcode, fields, _read_results,
                   changes=any(part.changes for part in parts))


def multi(*parts):
    return _multi("multi", 14, parts)


def multi_read(*parts):
    return _multi("multiRead", 22, parts)


def reconfig(joining=None, leaving=None, members=None, version=-1):
    return Request(f"reconfig {joining} {leaving} {members} {version}", 16,
                   [buffer(joining), buffer(leaving), buffer(members), int64(version)], _read_data)


def check_watches(path, kind):
    return Request(_say("checkWatches", path, type=kind), 17, [_path(path), int32(kind)])


def remove_watches(path, kind):
    return Request(_say("removeWatches", path, type=kind), 18, [_path(path), int32(kind)])


def auth(scheme, secret):
    return Request(f"auth {scheme} {secret}", 100, [int32(0), buffer(scheme), buffer(secret)],
                   xid=AUTH_XID)


def set_watches(since, data=(), exist=(), child=()):
    """`since` is an answer: its zxid is sent."""
    return Request(f"setWatches since={since.name} data={data} exist={exist} child={child}", 101,
                   [int64(since.zxid), _paths(data), _paths(exist), _paths(child)],
                   xid=SET_WATCHES_XID)


def set_watches2(since, data=(), exist=(), child=(), persistent=(), recursive=()):
    lists = [data, exist, child, persistent, recursive]
    return Request(f"setWatches2 since={since.name} data={data} exist={exist} child={child} "
                   f"persistent={persistent} recursive={recursive}", 105,
                   [int64(since.zxid), *map(_paths, lists)], xid=SET_WATCHES_XID)


def sasl(token):
    return Request("sasl", 102, [buffer(token)], lambda r: {"token": r.string()})


def ephemerals(prefix="/"):
    return Request(_say("getEphemerals", prefix), 103, [_path(prefix)],
                   lambda r: {"paths": r.names()})


def count_below(path):
    return Request(_say("getAllChildrenNumber", path), 104, [_path(path)],
                   lambda r: {"count": r.int32()})


def add_watch(path, recursive=False):
    return Request(_say("addWatch", path, mode=int(recursive)), 106,
                   [_path(path), int32(recursive)], lambda r: {"error": r.int32()})


def who_am_i():
    return Request("whoAmI", 107,
                   read=lambda r: {"ids": sorted(r.list(lambda: f"{r.string()}:{r.string()}"))})


def close_session():
    return Request("closeSession", -11)


def raw(text, opcode, *fields):
    return Request(text, opcode, fields)


def digest_id(secret):
    """The scheme and id for "user:password"."""
    hashed = base64.b64encode(hashlib.sha1(secret.encode()).digest()).decode()
    return "digest", f"{secret.split(':')[0]}:{hashed}"


def sasl_fields(token):
    return dict(re.findall(r'([\w-]+)="?([^",]*)', token or ""))


def sasl_response(challenge, user, password):
    """DIGEST-MD5 (RFC 2831) as the Java client does it. Returns the response to a challenge, and
    the proof that the server must answer with."""
    fields = sasl_fields(challenge)
    realm, nonce, uri = fields.get("realm"), fields.get("nonce"), "zookeeper/zk-sasl-md5"
    hashed = hashlib.md5(f"{user}:{realm}:{password}".encode()).digest()
    secret = hashlib.md5(hashed + f":{nonce}:0123".encode()).hexdigest()

    def proof(method):
        target = hashlib.md5(f"{method}:{uri}".encode()).hexdigest()
        return hashlib.md5(f"{secret}:{nonce}:00000001:0123:auth:{target}".encode()).hexdigest()

    return (f'charset=utf-8,username="{user}",realm="{realm}",nonce="{nonce}",nc=00000001,'
            f'cnonce="0123",digest-uri="{uri}",maxbuf=65536,response={proof("AUTHENTICATE")},'
            'qop=auth'), proof("")
