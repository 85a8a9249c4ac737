#!/usr/bin/env python3
"""Checks that data stored by a release is fully readable by every later release.

  released.py check BINARY [NAME]     opens each archive here (or NAME) with BINARY and compares
                                      the responses with the release's; exits 1 on a difference
  released.py make BINARY NAME        writes NAME.tar.xz: data directory, backups and responses
  released.py make BINARY NAME PART   only one part: `closing` (a cluster being secured),
                                      `locks` (fair locks), `tasks` (task queues, keys with a
                                      TTL, history), `shelves` (prefix retention, a token bucket,
                                      a fenced write), `trails` (version chains, the changes of
                                      an instance whose node is gone), `versions` (catalog
                                      history), `level-9` to `level-11` (see released_level*.py)

The archived server was killed with entries in its log, so a check also replays that release's log.
"""

import json
import os
import pathlib
import subprocess
import sys
import tarfile
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
JWT = HERE.parent / "compat" / "oracle" / "jwt.json"
sys.path.insert(0, str(HERE.parent / "support"))

import released_backups as backups
import released_etcd as etcd
import released_level9 as level9
import released_level10 as level10
import released_level11 as level11
import zookeeper_released as zookeeper
from http_client import request
from server_process import ServerProcess, free_port
from waiting import eventually

READS = [
    "/v1/kv/?recurse", "/v1/kv/?keys", "/v1/catalog/services", "/v1/catalog/node/db1",
    "/v1/catalog/node/web%20%C3%A91", "/v1/health/service/postgres", "/v1/health/service/api",
    "/v1/session/list", "/v1/query", "/v1/event/list", "/v1/coordinate/nodes",
    "/v1/operator/autopilot/configuration", "/v1/agent/services", "/v1/agent/checks",
]
# Since feature level 2, with access control on. Requests without a token use the management token.
MANAGER = "c0ffee00-1111-4222-8333-444444444444"
READER = "c0ffee00-5555-4666-8777-888888888888"
# In the archives that have their own settings.json, this token may read only below app/.
APP_READER = "00000000-1111-2222-3333-555555555555"
READ_ONLY = "builtin/global-read-only"  # a built-in policy added in a later release
CLOSED = {"acl": {"enabled": True, "default_policy": "deny",
                  "tokens": {"initial_management": MANAGER, "default": MANAGER}}}
ACL_READS = [
    "/v1/acl/tokens", "/v1/acl/policies", "/v1/acl/policy/name/reads", "/v1/acl/roles",
    "/v1/acl/auth-methods", "/v1/acl/binding-rules", f"/v1/acl/token/self?token={READER}",
    f"/v1/kv/?keys&token={READER}",
]
# Added with `conclave cluster secure`. This state belongs to the cluster, so snapshots omit it.
SECURITY = "/v1/operator/security"
# Since feature level 3. Snapshots omit locks, so a restore frees them.
LOCKS = "/v1/lock/"
LOCK_READS = [LOCKS + "backup", "/v1/kv/hits"]
# Since feature level 4. Snapshots omit history.
HISTORY = "/v1/history/key/app/color"
TASK_READS = ["/v1/queue/mails", "/v1/queues", "/v1/kv/soon", "/v1/operator/history", HISTORY]
# Since feature level 5.
SHELF_READS = ["/v1/operator/history", HISTORY, LOCKS + "bucket", "/v1/queue/fenced"]
# Since feature level 6. Snapshots omit the change log.
STREAM = "/v1/stream?on=service:gone&after=1&once"
# Since feature level 8.
ONCE_READS = ["/v1/once/nightly", LOCKS + "labelled", "/v1/history/key/purged"]
MIRROR_READS = ["/v1/operator/datacenters", "/v1/kv/mirrored/a"]
# Since feature level 9.
# Fields that describe the running process, not the data. Secrets are not in snapshots; the reader
# token's responses show that they still work.
VOLATILE = {"Output", "LTime", "Status", "CreateIndex", "ModifyIndex", "Datacenters", "SecretID",
            "Nodes", "Done", "Missed", "AgeMilliseconds", "Problem"}
IDENTITIES = "/v1/zookeeper/identities"
WRITTEN_LAST = "last"  # Written after the responses were recorded, so it is only in the log.


class Server(ServerProcess):
    node = "released"

    def __init__(self, paths, config, **options):
        """It has only the ports that `paths` need, because they raise the feature level."""
        super().__init__(config, **options)
        if etcd.READS[0] in paths:
            self.config["ports"] = {"etcd": free_port()}
        if zookeeper.LOGIN in paths:
            zookeeper.open_port(self)
        if backups.BACKUP in paths:
            self.config.update(backups.CONFIG)
        if level9.AGENTLESS in paths:
            self.config.update(level9.CONFIG)

    def etcd(self, path, body):
        """Returns the status and the response."""
        answer = request(f"127.0.0.1:{self.config['ports']['etcd']}", "POST", path, body,
                         {"Authorization": MANAGER})
        return answer.status, answer.json()

    def answer(self, path, volatile=VOLATILE):
        if path == zookeeper.LOGIN:
            return zookeeper.log_in(self)
        if path in backups.READS:
            return backups.answer(self, path)
        if path.startswith("/v3/"):
            path, body = path.split(" ", 1)
            status, response = self.etcd(path, json.loads(body))
            return {"status": status, **{name: value for name, value in response.items()
                                         if name not in ("header", "TTL", "token")}}
        answer = self.get(path)
        if answer.status not in (200, 404):
            sys.exit(f"{path}: {answer.status} {answer.text()[:300]}")
        if path == STREAM:
            events = map(json.loads, answer.body.splitlines())
            return [steady(event) for event in events if event["Kind"] == "service"]
        return steady(answer.json(), volatile) if answer.status == 200 and answer.body else None

    def change(self, method, path, body=None):
        answer = self.request(method, path, body)
        if answer.status != 200:
            sys.exit(f"{method} {path}: {answer.status} {answer.text()[:300]}")
        return answer


def steady(value, volatile=VOLATILE):
    if isinstance(value, dict):
        return {k: steady(v, volatile) for k, v in sorted(value.items()) if k not in volatile}
    if isinstance(value, list):
        return sorted((steady(v, volatile) for v in value),
                      key=lambda v: json.dumps(v, sort_keys=True))
    return value


def fill(server):
    """Writes something of every kind that a server stores."""
    values = {"app/config": b"debug=false", "app/empty": b"", "bin": bytes(range(256)),
              "big": b"x" * 200_000, "stra%C3%9Fe/%F0%9F%90%98": "größe".encode(),
              "long/" + "k" * 900: b"long key"}
    for name, value in values.items():
        server.change("PUT", f"/v1/kv/{name}?flags=42", value)
    for i in range(300):
        server.change("PUT", f"/v1/kv/many/{i:04}", str(i))
    server.change("DELETE", "/v1/kv/many/0007")
    server.change("PUT", "/v1/catalog/register", {
        "Node": "db1", "Address": "10.1.1.1", "NodeMeta": {"rack": "a1"},
        "TaggedAddresses": {"wan": "198.51.100.7"},
        "Service": {"ID": "pg-1", "Service": "postgres", "Port": 5432, "Tags": ["primary", "v15"],
                    "Meta": {"version": "15"}, "Weights": {"Passing": 5, "Warning": 1}},
        "Check": {"CheckID": "pg-up", "Name": "up", "ServiceID": "pg-1", "Status": "passing"}})
    server.change("PUT", "/v1/catalog/register", {
        "Node": "web \u00e91", "Address": "2001:db8::5",
        "Service": {"Service": "front", "Port": 80}})
    server.change("PUT", "/v1/agent/service/register", {
        "Name": "api", "ID": "api-1", "Port": 8080, "Tags": ["blue"],
        "Check": {"TTL": "10000h", "Status": "passing"}})
    server.change("PUT", "/v1/agent/check/register", {"Name": "heartbeat", "TTL": "10000h"})
    for ttl, behavior in (("24h", "release"), ("", "delete")):
        session = server.change("PUT", "/v1/session/create", {
            "Name": "s" + ttl, "TTL": ttl, "Behavior": behavior, "Node": "db1", "NodeChecks": [],
            "Checks": []}).json()["ID"]
        server.change("PUT", f"/v1/kv/locks/{behavior}?acquire={session}", b"held")
    server.change("POST", "/v1/query", {
        "Name": "near-pg", "DNS": {"TTL": "10s"},
        "Service": {"Service": "postgres", "OnlyPassing": True, "Tags": ["primary"]}})
    server.change("PUT", "/v1/event/fire/deploy", b"v42")
    server.change("PUT", "/v1/coordinate/update", {
        "Node": "db1", "Coord": {"Vec": [0.1, 0.2, 0, 0, 0, 0, 0, 0], "Error": 1.5, "Adjustment": 0,
                                 "Height": 1e-05}})
    server.change("PUT", "/v1/operator/autopilot/configuration", {
        "CleanupDeadServers": False, "LastContactThreshold": "300ms", "MaxTrailingLogs": 999,
        "ServerStabilizationTime": "7s"})
    eventually(lambda: "db1" in server.get("/v1/coordinate/nodes").text(),
               "the coordinate is not written", server)
    eventually(lambda: {"heartbeat", "service:api-1"} <= {
        check["CheckID"] for check in server.get(f"/v1/health/node/{server.node}").json()},
        "the catalog lacks the agent's checks", server)


def fill_access_control(server):
    server.change("PUT", "/v1/acl/policy", {
        "Name": "reads", "Description": "keys of the app",
        "Rules": 'key_prefix "app/" { policy = "read" }'})
    server.change("PUT", "/v1/acl/role", {"Name": "readers", "Policies": [{"Name": "reads"}]})
    server.change("PUT", "/v1/acl/token", {
        "SecretID": READER, "Description": "reader", "Roles": [{"Name": "readers"}],
        "ServiceIdentities": [{"ServiceName": "api"}]})
    server.change("PUT", "/v1/acl/auth-method", {
        "Name": "jwt", "Type": "jwt", "MaxTokenTTL": "1h",
        "Config": {"JWTValidationPubKeys": [json.loads(JWT.read_text())["keys"]["rsa"]]}})
    server.change("PUT", "/v1/acl/binding-rule", {
        "AuthMethod": "jwt", "BindType": "role", "BindName": "readers"})


def begin_to_close(server):
    """Takes the first securing step, which creates the cluster CA, and creates a join token."""
    eventually(lambda: server.put(SECURITY, {"Step": "certified"}).status == 200)
    eventually(lambda: server.get(SECURITY).json()["Done"])
    server.change("POST", f"{SECURITY}/pass", {"Description": "new hosts", "TTL": "99999h"})


def take_locks(server):
    options = {"NodeChecks": [], "Checks": []}
    session = server.change("PUT", "/v1/session/create", options).json()["ID"]
    for _ in range(2):
        server.change("PUT", f"{LOCKS}backup?owner=web-1&with=files&session={session}", "nightly")
    server.change("PUT", "/v1/kv/hits?add=7")


def put_tasks(server):
    queue = "/v1/queue/mails"
    long = "8000h"

    def take():
        answer = server.change("PUT", f"{queue}/take?lease={long}&worker=web-1")
        return answer.headers["X-Conclave-Task"]
    server.change("PUT", f"{queue}?attempts=1", "refused")
    server.change("PUT", f"{queue}/return?task={take()}")
    for order in ("a", "a", "b"):
        server.change("PUT", f"{queue}?order={order}", f"mail to {order}")
    server.change("PUT", f"{queue}?delay={long}", "later")
    take()
    server.change("PUT", f"/v1/kv/soon?ttl={long}", "gone one day")
    server.change("PUT", "/v1/operator/history", {"Bytes": 1 << 30, "WithoutValues": ["secret/"]})
    for color in ("red", "blue"):
        server.change("PUT", "/v1/kv/app/color", color)


def fill_shelf(server):
    server.change("PUT", "/v1/operator/history", {
        "Bytes": 1 << 20, "WithoutValues": ["secret/"], "Prefixes": [{"Prefix": "app/"}]})
    for color in ("green", "white"):
        server.change("PUT", "/v1/kv/app/color", color)
    for letter in "abcd":
        server.change("PUT", "/v1/kv/noise", letter * 300_000)
    fence = server.change("PUT", f"{LOCKS}bucket?limit=2&refill=24h").json()
    server.change("PUT", f"/v1/queue/fenced?lock=bucket&fence={fence}", "guarded")


def remove_node(server):
    server.change("PUT", "/v1/catalog/register", {
        "Node": "Web-01", "Address": "10.1.1.2", "Service": {"Service": "gone"}})
    server.change("PUT", "/v1/catalog/deregister", {"Node": "Web-01"})


def leave_trails(server):
    for number in range(20):
        server.change("PUT", "/v1/txn", [{"KV": {"Verb": "set", "Key": key, "Flags": number}}
                                         for key in ("app/size", "app/color")])
    remove_node(server)


def leave_versions(server):
    """Writes catalog history. Returns the point-in-time reads, whose revisions only it knows."""
    reads = []
    for status in ("passing", "critical", "warning"):
        server.change("PUT", "/v1/catalog/register", {
            "Node": "was", "ID": READER, "Address": "10.1.1.3", "NodeMeta": {"was": status},
            "Service": {"Service": "once", "Tags": [status]},
            "Check": {"Name": "up", "ServiceID": "once", "Status": status, "Notes": status}})
        at = server.get("/v1/catalog/node/was").headers["X-Consul-Index"]
        reads += [f"/v1/{path}?at={at}" for path in (
            "health/service/once", "health/state/critical", f"catalog/node/{READER}")]
    server.change("PUT", "/v1/catalog/deregister", {"Node": "was"})
    return reads


def run_jobs(server):
    for exit_code in (1, 0):
        fence = server.change("PUT", "/v1/once/nightly?per=24h&host=web-1&retry").json()
        server.change("PUT", f"/v1/once/nightly/end?fence={fence}&exit={exit_code}")
    server.change("PUT", "/v1/once/unwanted?per=1h")
    server.change("DELETE", "/v1/once/unwanted")
    server.change("PUT", f"{LOCKS}labelled?ttl=1s")
    # Held through a connection lease.
    server.change("PUT", f"{LOCKS}labelled?ttl=8000h&label=web-2&wait=1m")
    server.change("PUT", "/v1/queue/twice", "work")
    for query in ("lease=1s", "wait=1m"):
        task = server.change("PUT", f"/v1/queue/twice/take?{query}").headers["X-Conclave-Task"]
    server.change("DELETE", f"/v1/queue/twice?task={task}")
    for value in ("secret", "public"):
        server.change("PUT", "/v1/kv/purged", value)
    server.change("DELETE", "/v1/history/key/purged")


def mirror_another(server):
    """Links to a datacenter that is gone afterwards, and mirrors a key and a service."""
    with Server([], {**CLOSED, "datacenter": "dc2"}) as other:
        other.change("PUT", "/v1/kv/mirrored/a?flags=7", b"from dc2")
        token = other.change("POST", "/v1/operator/link-token", {"Independent": True}).json()
        server.change("PUT", "/v1/operator/link", {"Token": token["Token"]})
        server.change("PUT", "/v1/operator/mirror/dc2", {
            "Subjects": ["kv:mirrored/*", "service:consul"], "Token": MANAGER})
        eventually(lambda: server.get("/v1/kv/mirrored/a").status == 200)


def fill_all(server):
    fill(server)
    fill_access_control(server)
    begin_to_close(server)
    take_locks(server)
    put_tasks(server)
    fill_shelf(server)
    leave_trails(server)
    run_jobs(server)
    etcd.fill(server)
    zookeeper.fill(server)
    mirror_another(server)
    return leave_versions(server)


# The parts of an archive: the function that writes each, and the reads that check it.
PARTS = {
    "all": (fill_all, [SECURITY, *READS, *ACL_READS, *LOCK_READS, *TASK_READS, *SHELF_READS,
                       STREAM, *ONCE_READS, *MIRROR_READS, *etcd.READS, *etcd.HISTORY,
                       *zookeeper.READS, *backups.READS]),
    "closing": (begin_to_close, [SECURITY]),
    "locks": (take_locks, LOCK_READS),
    "tasks": (put_tasks, TASK_READS),
    "shelves": (fill_shelf, SHELF_READS),
    "trails": (leave_trails, [HISTORY, f"{HISTORY}?before=12", "/v1/kv/app/color", STREAM]),
    "level-9": (level9.fill, level9.READS),
    "level-10": (level10.fill, level10.READS),
    "level-11": (level11.fill, level11.READS),
    "versions": (leave_versions, []),
}


def make(name, part):
    write, paths = PARTS[part]
    with tempfile.TemporaryDirectory() as top:
        config = CLOSED if part == "all" else None
        with Server(paths, config, data_dir=pathlib.Path(top, "data")) as server:
            if part == "all":
                backups.begin(server, pathlib.Path(top))
            paths = paths + (write(server) or [])
            if part == "all":
                backups.finish(server)
            pathlib.Path(top, "snapshot.tgz").write_bytes(server.get("/v1/snapshot").body)
            answers = {path: server.answer(path) for path in paths}
            server.change("PUT", f"/v1/kv/{WRITTEN_LAST}", b"just before the end")
            answers[f"/v1/kv/{WRITTEN_LAST}"] = server.answer(f"/v1/kv/{WRITTEN_LAST}")
            server.kill()
        text = json.dumps(answers, indent=1, sort_keys=True, ensure_ascii=False)
        pathlib.Path(top, "answers.json").write_text(text)
        subprocess.run(["tar", "-C", top, "--sparse", "-cJf", str(HERE / f"{name}.tar.xz"),
                        *sorted(os.listdir(top))], check=True)


def covers(got, want):
    """Later releases may add fields, never drop or change one."""
    if isinstance(want, dict):
        return isinstance(got, dict) and all(k in got and covers(got[k], want[k]) for k in want)
    if isinstance(want, list):
        return (isinstance(got, list) and len(got) == len(want)
                and all(covers(g, w) for g, w in zip(got, want)))
    return got == want


def compare(what, expected, server):
    """Returns the number of responses that differ."""
    differences = 0
    for path, want in expected.items():
        # An identity without a password must stay usable in any cluster. Its archive records that.
        has_problems = path == IDENTITIES and all("Problem" in one for one in want)
        got = server.answer(path, VOLATILE - {"Problem"} if has_problems else VOLATILE)
        if path in MIRROR_READS:
            want = steady(want)
        if path.startswith("/v1/kv/?"):
            got = [one for one in got
                   if (one["Key"] if isinstance(one, dict) else one) != WRITTEN_LAST]
        if path == "/v1/acl/policies" and READ_ONLY not in (one["Name"] for one in want):
            got = [one for one in got if one["Name"] != READ_ONLY]
        if not covers(got, want):
            differences += 1
            print(f"{what}: {path}\n  was {json.dumps(want, ensure_ascii=False)[:600]}\n"
                  f"  is  {json.dumps(got, ensure_ascii=False)[:600]}")
    return differences


def compare_permissions(server):
    """Returns 1 if the permissions of APP_READER have changed, otherwise 0."""
    statuses = [server.get(f"/v1/kv/{key}", headers={"X-Consul-Token": APP_READER}).status
                for key in ("app/config", "bin")]
    if statuses == [200, 403]:
        return 0
    print(f"data directory: the reader's token gets {statuses}, not [200, 403]")
    return 1


def names_nodes(server):
    """Returns whether newly written changes include the node name."""
    remove_node(server)
    return server.answer(STREAM)[-1]["Node"] == "Web-01"


def check(archive):
    with tempfile.TemporaryDirectory() as top:
        with tarfile.open(archive) as files:
            files.extractall(top)
        expected = json.loads(pathlib.Path(top, "answers.json").read_text())
        config = CLOSED if ACL_READS[0] in expected else None
        if (settings := pathlib.Path(top, "settings.json")).exists():
            config = json.loads(settings.read_text())
            config["acl"]["tokens"]["default"] = config["acl"]["tokens"]["initial_management"]
        with Server(expected, config, data_dir=pathlib.Path(top, "data")) as server:
            differences = compare("data directory", expected, server)
            if settings.exists():
                differences += compare_permissions(server)
            # Newer features work on the first attempt, because the feature level rises
            # automatically.
            fence = server.change("PUT", f"{LOCKS}later?ttl=1h").json()
            server.change("PUT", f"/v1/event/fire/later?lock=later&fence={fence}")
            server.change("PUT", "/v1/operator/feature-level")
            eventually(lambda: names_nodes(server))
        snapshots = {"snapshot": pathlib.Path(top, "snapshot.tgz").read_bytes()}
        if backups.BACKUP in expected:
            snapshots["scheduled backups"] = backups.latest_state(pathlib.Path(top))
        own = {path: want for path, want in expected.items()
               if not path.startswith(("/v1/agent/", SECURITY, "/v1/lock", "/v1/history/", STREAM))
               and not path.endswith(WRITTEN_LAST) and "at=" not in path
               and path not in etcd.HISTORY + zookeeper.NOT_RESTORED + backups.READS}
        for what, snapshot in snapshots.items():
            with Server(expected, config) as server:
                server.change("PUT", "/v1/snapshot", snapshot)
                differences += compare(what, own, server)
        if (folder := pathlib.Path(top, backups.FOLDER)).exists():
            with Server(expected, config) as server:
                restored = server.run("backup", "restore", "-from", folder, timeout=120)
                if restored.returncode != 0:
                    sys.exit(f"backup restore: {restored.stdout}{restored.stderr}")
                differences += compare("backup restore", own, server)
    print(f"{archive.name}: {f'{differences} answers differ' if differences else 'all as it was'}")
    return differences


def main():
    if len(sys.argv) < 3 or sys.argv[1] not in ("make", "check"):
        sys.exit(__doc__)
    os.environ["CONCLAVE_BINARY"] = os.path.abspath(sys.argv[2])
    if sys.argv[1] == "make":
        make(sys.argv[3], *(sys.argv[4:] or ["all"]))
        return
    archives = [HERE / f"{name}.tar.xz" for name in sys.argv[3:]] or sorted(HERE.glob("*.tar.xz"))
    sys.exit(1 if sum(check(archive) for archive in archives) else 0)


if __name__ == "__main__":
    main()
