"""The messages and methods of etcd's v3 API, and protobuf's encoding of them as plain dicts.

Bytes are Latin-1 strings and enums are names. Decoding leaves out zeros, as proto3 cannot tell them
from absent fields.
"""

ENUMS = {
    "SortOrder": "NONE ASCEND DESCEND",
    "SortTarget": "KEY VERSION CREATE MOD VALUE",
    "CompareResult": "EQUAL GREATER LESS NOT_EQUAL",
    "CompareTarget": "VERSION CREATE MOD VALUE LEASE",
    "EventType": "PUT DELETE",
    "Filter": "NOPUT NODELETE",
    "AlarmAction": "GET ACTIVATE DEACTIVATE",
    "AlarmType": "NONE NOSPACE CORRUPT",
    "PermissionType": "READ WRITE READWRITE",
    "Serving": "UNKNOWN SERVING NOT_SERVING SERVICE_UNKNOWN",
}

# "number name type"; a type that ends in * is repeated. int is int64, uint is uint64 or uint32.
MESSAGES = {
    "Empty": "",
    "Header": "1 cluster_id uint, 2 member_id uint, 3 revision int, 4 raft_term uint",
    "OnlyHeader": "1 header Header",
    "KeyValue": "1 key bytes, 2 create_revision int, 3 mod_revision int, 4 version int, "
                "5 value bytes, 6 lease int",
    "Range": "1 key bytes, 2 range_end bytes, 3 limit int, 4 revision int, "
             "5 sort_order SortOrder, 6 sort_target SortTarget, 7 serializable bool, "
             "8 keys_only bool, 9 count_only bool, 10 min_mod_revision int, "
             "11 max_mod_revision int, 12 min_create_revision int, 13 max_create_revision int",
    "RangeReply": "1 header Header, 2 kvs KeyValue*, 3 more bool, 4 count int",
    "RangePart": "1 range_response RangeReply",
    "Put": "1 key bytes, 2 value bytes, 3 lease int, 4 prev_kv bool, 5 ignore_value bool, "
           "6 ignore_lease bool",
    "PutReply": "1 header Header, 2 prev_kv KeyValue",
    "Delete": "1 key bytes, 2 range_end bytes, 3 prev_kv bool",
    "DeleteReply": "1 header Header, 2 deleted int, 3 prev_kvs KeyValue*",
    "Compare": "1 result CompareResult, 2 target CompareTarget, 3 key bytes, 4 version int, "
               "5 create_revision int, 6 mod_revision int, 7 value bytes, 8 lease int, "
               "64 range_end bytes",
    "Operation": "1 request_range Range, 2 request_put Put, 3 request_delete_range Delete, "
                 "4 request_txn Txn",
    "Result": "1 response_range RangeReply, 2 response_put PutReply, "
              "3 response_delete_range DeleteReply, 4 response_txn TxnReply",
    "Txn": "1 compare Compare*, 2 success Operation*, 3 failure Operation*",
    "TxnReply": "1 header Header, 2 succeeded bool, 3 responses Result*",
    "Compact": "1 revision int, 2 physical bool",
    "Watch": "1 create_request WatchCreate, 2 cancel_request WatchCancel, 3 progress_request Empty",
    "WatchCreate": "1 key bytes, 2 range_end bytes, 3 start_revision int, 4 progress_notify bool, "
                   "5 filters Filter*, 6 prev_kv bool, 7 watch_id int, 8 fragment bool",
    "WatchCancel": "1 watch_id int",
    "WatchReply": "1 header Header, 2 watch_id int, 3 created bool, 4 canceled bool, "
                  "5 compact_revision int, 6 cancel_reason string, 7 fragment bool, "
                  "11 events Event*",
    "Event": "1 type EventType, 2 kv KeyValue, 3 prev_kv KeyValue",
    "Grant": "1 TTL int, 2 ID int",
    "Lease": "1 ID int",
    "LeaseReply": "1 header Header, 2 ID int, 3 TTL int, 4 error string",
    "TimeToLive": "1 ID int, 2 keys bool",
    "TimeToLiveReply": "1 header Header, 2 ID int, 3 TTL int, 4 grantedTTL int, 5 keys bytes*",
    "LeasesReply": "1 header Header, 2 leases Lease*",
    "Member": "1 ID uint, 2 name string, 3 peerURLs string*, 4 clientURLs string*, "
              "5 isLearner bool",
    "MemberAdd": "1 peerURLs string*, 2 isLearner bool",
    "MemberAddReply": "1 header Header, 2 member Member, 3 members Member*",
    "MemberId": "1 ID uint",
    "MemberUpdate": "1 ID uint, 2 peerURLs string*",
    "MemberList": "1 linearizable bool",
    "MembersReply": "1 header Header, 2 members Member*",
    "Alarm": "1 action AlarmAction, 2 memberID uint, 3 alarm AlarmType",
    "AlarmMember": "1 memberID uint, 2 alarm AlarmType",
    "AlarmReply": "1 header Header, 2 alarms AlarmMember*",
    "StatusReply": "1 header Header, 2 version string, 3 dbSize int, 4 leader uint, "
                   "5 raftIndex uint, 6 raftTerm uint, 7 raftAppliedIndex uint, 8 errors string*, "
                   "9 dbSizeInUse int, 10 isLearner bool, 11 storageVersion string, "
                   "12 dbSizeQuota int, 13 downgradeInfo DowngradeInfo",
    "DowngradeInfo": "1 enabled bool, 2 targetVersion string",
    "HashKV": "1 revision int",
    "HashReply": "1 header Header, 2 hash uint, 3 compact_revision int, 4 hash_revision int",
    "SnapshotPart": "1 header Header, 2 remaining_bytes uint, 3 blob bytes, 4 version string",
    "MoveLeader": "1 targetID uint",
    "AuthStatusReply": "1 header Header, 2 enabled bool, 3 authRevision uint",
    "Password": "1 name string, 2 password string, 3 hashedPassword string",
    "TokenReply": "1 header Header, 2 token string",
    "UserAdd": "1 name string, 2 password string, 3 options UserOptions, 4 hashedPassword string",
    "UserOptions": "1 no_password bool",
    "Name": "1 name string",
    "Role": "1 role string",
    "GrantRole": "1 user string, 2 role string",
    "RevokeRole": "1 name string, 2 role string",
    "UsersReply": "1 header Header, 2 users string*",
    "RolesReply": "1 header Header, 2 roles string*",
    "Permission": "1 permType PermissionType, 2 key bytes, 3 range_end bytes",
    "GrantPermission": "1 name string, 2 perm Permission",
    "RevokePermission": "1 role string, 2 key bytes, 3 range_end bytes",
    "PermissionsReply": "1 header Header, 2 perm Permission*",
    "Lock": "1 name bytes, 2 lease int",
    "LockReply": "1 header Header, 2 key bytes",
    "Unlock": "1 key bytes",
    "Campaign": "1 name bytes, 2 lease int, 3 value bytes",
    "CampaignReply": "1 header Header, 2 leader LeaderKey",
    "LeaderKey": "1 name bytes, 2 key bytes, 3 rev int, 4 lease int",
    "Election": "1 name bytes",
    "LeaderReply": "1 header Header, 2 kv KeyValue",
    "Proclaim": "1 leader LeaderKey, 2 value bytes",
    "Resign": "1 leader LeaderKey",
    "Import": "1 source uint, 2 revision int, 4 kvs KeyValue*",
    "HealthCheck": "1 service string",
    "HealthReply": "1 status Serving",
}

# "Method request reply", by service.
SERVICES = {
    "etcdserverpb.KV":
        "Range Range RangeReply, RangeStream Range RangePart, Put Put PutReply, "
        "DeleteRange Delete DeleteReply, Txn Txn TxnReply, Compact Compact OnlyHeader",
    "etcdserverpb.Watch":
        "Watch Watch WatchReply",
    "etcdserverpb.Lease":
        "LeaseGrant Grant LeaseReply, LeaseRevoke Lease OnlyHeader, "
        "LeaseKeepAlive Lease LeaseReply, LeaseTimeToLive TimeToLive TimeToLiveReply, "
        "LeaseLeases Empty LeasesReply",
    "etcdserverpb.Cluster":
        "MemberAdd MemberAdd MemberAddReply, MemberRemove MemberId MembersReply, "
        "MemberUpdate MemberUpdate MembersReply, MemberList MemberList MembersReply, "
        "MemberPromote MemberId MembersReply",
    "etcdserverpb.Maintenance":
        "Alarm Alarm AlarmReply, Status Empty StatusReply, Defragment Empty OnlyHeader, "
        "Hash Empty HashReply, HashKV HashKV HashReply, Snapshot Empty SnapshotPart, "
        "MoveLeader MoveLeader OnlyHeader",
    "etcdserverpb.Auth":
        "AuthEnable Empty OnlyHeader, AuthDisable Empty OnlyHeader, "
        "AuthStatus Empty AuthStatusReply, Authenticate Password TokenReply, "
        "UserAdd UserAdd OnlyHeader, UserGet Name RolesReply, UserList Empty UsersReply, "
        "UserDelete Name OnlyHeader, UserChangePassword Password OnlyHeader, "
        "UserGrantRole GrantRole OnlyHeader, UserRevokeRole RevokeRole OnlyHeader, "
        "RoleAdd Name OnlyHeader, RoleGet Role PermissionsReply, RoleList Empty RolesReply, "
        "RoleDelete Role OnlyHeader, RoleGrantPermission GrantPermission OnlyHeader, "
        "RoleRevokePermission RevokePermission OnlyHeader",
    "v3lockpb.Lock":
        "Lock Lock LockReply, Unlock Unlock OnlyHeader",
    "v3electionpb.Election":
        "Campaign Campaign CampaignReply, Proclaim Proclaim OnlyHeader, "
        "Leader Election LeaderReply, Observe Election LeaderReply, Resign Resign OnlyHeader",
    "conclave.Etcd":
        "Import Import OnlyHeader",
    "grpc.health.v1.Health":
        "Check HealthCheck HealthReply",
}


def _triples(text):
    return [part.split() for part in text.split(",") if part]


METHODS = {name: (f"/{service}/{name}", request, reply)
           for service, text in SERVICES.items() for name, request, reply in _triples(text)}
_BY_NAME = {message: {name: (int(number), kind) for number, name, kind in _triples(text)}
            for message, text in MESSAGES.items()}
_BY_NUMBER = {message: {int(number): (name, kind) for number, name, kind in _triples(text)}
              for message, text in MESSAGES.items()}


def _varint(number):
    number &= 2**64 - 1
    out = bytearray()
    while number > 127:
        out.append(number & 127 | 128)
        number >>= 7
    return bytes(out) + bytes([number])


def _read_varint(data, at):
    number = shift = 0
    while True:
        byte = data[at]
        number |= (byte & 127) << shift
        at, shift = at + 1, shift + 7
        if byte < 128:
            return number, at


def _sized(number, data):
    return _varint(number << 3 | 2) + _varint(len(data)) + data


def _number(kind, value):
    return _varint(ENUMS[kind].split().index(value) if isinstance(value, str) else int(value))


def encode(message, fields):
    out = []
    for name, value in fields.items():
        number, kind = _BY_NAME[message][name]
        repeated, kind = kind.endswith("*"), kind.rstrip("*")
        if repeated and kind in ENUMS:
            out.append(_sized(number, b"".join(_number(kind, one) for one in value)))
            continue
        for one in value if repeated else [value]:
            if kind in MESSAGES:
                out.append(_sized(number, encode(kind, one)))
            elif kind in ("bytes", "string"):
                out.append(_sized(number, one.encode("latin-1" if kind == "bytes" else "utf-8")))
            else:
                out.append(_varint(number << 3) + _number(kind, one))
    return b"".join(out)


def _value(kind, raw):
    if kind in MESSAGES:
        return decode(kind, raw)
    if kind in ("bytes", "string"):
        return raw.decode("latin-1" if kind == "bytes" else "utf-8")
    if kind in ENUMS and 0 < raw < len(ENUMS[kind].split()):
        return ENUMS[kind].split()[raw]
    if kind == "bool":
        return bool(raw)
    return raw - 2**64 if kind == "int" and raw >= 2**63 else raw


def decode(message, data):
    fields, at = {}, 0
    while at < len(data):
        tag, at = _read_varint(data, at)
        name, kind = _BY_NUMBER[message].get(tag >> 3, ("", ""))
        sized = kind.rstrip("*") in ("bytes", "string", *MESSAGES)
        if not name or tag & 7 != (2 if sized else 0):
            unreadable = f"field {tag >> 3} of {message} with wire type {tag & 7}"
            return {**fields, "unreadable": unreadable}
        raw, at = _read_varint(data, at)
        if sized:
            raw, at = data[at:at + raw], at + raw
        value = _value(kind.rstrip("*"), raw)
        if kind.endswith("*"):
            fields.setdefault(name, []).append(value)
        elif value or kind in MESSAGES:
            fields[name] = value
    return fields
