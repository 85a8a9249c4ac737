"""The etcd keyspace in the archives of released.py, since feature level 8."""

import base64
import sys

# Calls of the etcd gateway, as "/v3/PATH BODY". "AA==" to "AA==" is all keys.
# A restore compacts the history.
LEASE = 7
READS = [
    '/v3/kv/range {"key": "AA==", "range_end": "AA=="}',
    f'/v3/lease/timetolive {{"ID": {LEASE}, "keys": true}}',
    '/v3/auth/user/get {"name": "ann"}', '/v3/auth/role/get {"role": "app"}',
    '/v3/auth/authenticate {"name": "ann", "password": "secret"}',
]
HISTORY = [f'/v3/kv/range {{"revision": {revision}, "key": "AA==", "range_end": "AA=="}}'
           for revision in (2, 3, 12, 24)]


def fill(server):
    def call(path, **body):
        status, response = server.etcd(f"/v3/{path}", body)
        if status != 200:
            sys.exit(f"{path}: {status} {response}")

    def text(value):
        return base64.b64encode(value.encode("latin-1")).decode()

    for number in range(20):
        call("kv/put", key=text("app/often"), value=text(str(number)))
    call("lease/grant", ID=LEASE, TTL=9_000_000_000)
    call("kv/put", key=text("app/leased"), lease=LEASE)
    call("kv/txn", success=[{"request_put": {"key": text(key), "value": text("\0\xff")}}
                            for key in ("\0\xff", "long/" + "k" * 900, "app/gone")])
    call("kv/put", key=text("app/gone"), value=text("soon"))
    call("kv/deleterange", key=text("app/gone"))
    call("kv/compaction", revision=3, physical=True)
    for user, role in (("root", "root"), ("ann", "app")):
        call("auth/role/add", name=role)
        call("auth/user/add", name=user, password="secret")
        call("auth/user/grant", user=user, role=role)
    call("auth/role/grant", name="app",
         perm={"permType": "READWRITE", "key": text("app/"), "range_end": text("app0")})
    call("auth/enable")
