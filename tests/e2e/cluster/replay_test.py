"""Makes random writes to one server. Afterwards point-in-time reads must match the responses given
at the time, and stream events must lead from any snapshot to the final one, both for a management
token and for a restricted token. CONCLAVE_REPLAY_SEEDS=10 runs longer."""

import base64
import itertools
import json
import os
import random
import unittest

from server_process import ServerProcess
from waiting import eventually

SEEDS = int(os.environ.get("CONCLAVE_REPLAY_SEEDS", "2"))
ROUNDS = 40
MANAGER = "c0ffee00-1111-4222-8333-444444444444"
READER = "c0ffee00-5555-4666-8777-888888888888"
CLOSED = {"acl": {"enabled": True, "default_policy": "deny",
                  "tokens": {"initial_management": MANAGER, "default": MANAGER}}}
RULES = """
key_prefix "" { policy = "read" }      key_prefix "a/b" { policy = "deny" }
node_prefix "" { policy = "read" }     node "Hidden" { policy = "deny" }
service_prefix "" { policy = "read" }  service "db" { policy = "deny" }
session_prefix "" { policy = "read" }
"""

# Long names are truncated in row keys, and most names are compared case-insensitively.
LONG = "a/" + "x" * 491
PLAIN_KEYS = ["a", "a/", "a/b", "a/b/c", "a/c", "z"]
KEYS = [*PLAIN_KEYS, "a\0", "a\0b", "a/é", LONG, LONG + "1", LONG + "22", LONG + "/q",
        *(f"a/m/{number}" for number in range(20))]
NODES = ["Web-01", "Hidden", "n" * 150]
NODE_IDS = ["", "", "aaaaaaaa-1111-1111-1111-111111111111"]
SERVICES = ["web", "Web", "db", "s" * 140]
INSTANCES = ["i1", "I1", "i2", "i" * 200]
CHECKS = ["c1", "C1", "c2"]

TREE = "/v1/kv/?recurse"
READS = [
    "/v1/kv/a/?recurse", "/v1/kv/?keys&separator=/", "/v1/kv/a/?keys&after=a/b&limit=5",
    f"/v1/kv/{LONG}?recurse", f"/v1/kv/{LONG}1?raw", "/v1/kv/a/b?raw", "/v1/catalog/nodes?",
    "/v1/catalog/services?", "/v1/health/state/critical?",
    *(f"/v1/{what}/{name}?" for what in ("catalog/service", "health/service") for name in SERVICES),
    *(f"/v1/{what}/{name}?" for what in ("catalog/node", "health/node") for name in NODES),
]
SELECTIONS = ["on=kv", "on=kv:a/*", "on=kv&filter=Value==on", "on=service", "on=service:web",
              "on=check&filter=Status==critical", "on=node", "on=session", "on=lock", "on=lock:m"]
# Per kind, the fields that identify an object.
IDENTITIES = {"kv": ["Key"], "service": ["ID"], "check": ["Node", "CheckID"], "node": ["Node"],
              "session": ["ID"], "lock": ["Fence"]}


class Writer:
    """Makes random writes. Many are refused, which is harmless."""

    def __init__(self, server, seed):
        self.server, self.random = server, random.Random(seed)
        self.session = ""

    def write(self):
        self.random.choice([self.transact] * 4 + [self.register] * 4 + [
            self.deregister, self.write_key, self.begin_session, self.take_lock,
            self.change_lock])()

    def transact(self):
        pick = self.random.choice
        verbs = ["set"] * 12 + ["delete"] * 5 + ["delete-tree"]
        self.server.put("/v1/txn", [
            {"KV": {"Verb": pick(verbs), "Key": pick(KEYS), "Flags": pick([0, 0, 1]),
                    "Value": base64.b64encode(pick([b"on", b"off", b"1"])).decode()}}
            for _ in range(pick([1, 2, 8]))])

    def write_key(self):
        pick = self.random.choice
        how = pick(["ttl=1h", "touch&ttl=2h", "add=1", f"acquire={self.session}"])
        self.server.put(f"/v1/kv/{pick(PLAIN_KEYS)}?{how}", pick(["on", "off"]))

    def register(self):
        pick = self.random.choice
        instance = pick(INSTANCES)
        self.server.put("/v1/catalog/register", {
            "Node": pick(NODES), "ID": pick(NODE_IDS), "Address": pick(["10.0.0.1", "10.0.0.2"]),
            "Service": {"ID": instance, "Service": pick(SERVICES), "Tags": pick([[], ["t"]])},
            "Check": {"CheckID": pick(CHECKS), "ServiceID": pick(["", instance]),
                      "Status": pick(["passing", "warning", "critical"])}})

    def deregister(self):
        pick = self.random.choice
        part = pick([{}, {"ServiceID": pick(INSTANCES)}, {"CheckID": pick(CHECKS)}])
        self.server.put("/v1/catalog/deregister", {"Node": pick(NODES), **part})

    def begin_session(self):
        pick = self.random.choice
        answer = self.server.put("/v1/session/create", {
            "Node": pick(NODES), "Checks": [], "NodeChecks": [], "LockDelay": "0s",
            "Behavior": pick(["release", "delete"])})
        if answer.status == 200:
            self.session = answer.json()["ID"]

    def take_lock(self):
        pick = self.random.choice
        lasting = pick(["ttl=1h", f"session={self.session or 'none'}"])
        how = pick(["", "&shared", "&owner=o", "&with=m"])
        self.server.put(f"/v1/lock/{pick(['a/b', 'l'])}?{lasting}{how}")

    def change_lock(self):
        for lock in self.server.get("/v1/locks").json()[:1]:
            path, fence = f"/v1/lock/{lock['Lock']}", lock["Holders"][0]["Fence"]
            if self.random.random() < 0.5:
                self.server.delete(f"{path}?fence={fence}")
            else:
                self.server.put(f"{path}/renew?fence={fence}", self.random.choice(["", "text"]))


def after_events(objects, events):
    objects = dict(objects)
    for event in events:
        if event["Kind"] in ("snapshot", "bookmark"):
            continue
        shown = event.get("New") or event["Old"]
        name = (event.get("Node"), *(str(shown[one]).lower() for one in IDENTITIES[event["Kind"]]))
        if event["Change"] == "set":
            objects[name] = shown
        else:
            objects.pop(name, None)
    return objects


def values_of(answer):
    entries = answer.json() if answer.status == 200 else []
    return {entry["Key"]: (entry["Value"], entry["Flags"]) for entry in entries}


class Replay(unittest.TestCase):
    def test_history_and_streams_match_the_earlier_responses(self):
        for seed in range(SEEDS):
            with self.subTest(seed=seed), ServerProcess(config=CLOSED) as self.server:
                self.begin()
                self.replay(Writer(self.server, seed), random.Random(seed))

    def begin(self):
        self.server.put("/v1/acl/policy", {"Name": "some", "Rules": RULES})
        self.server.put("/v1/acl/token", {"SecretID": READER, "Policies": [{"Name": "some"}]})
        eventually(lambda: self.server.get(f"{TREE}&at=-0s").status != 410)

    def ask(self, target, token):
        return self.server.get(f"{target}&token={token}")

    def events(self, query, token=MANAGER):
        answer = self.ask(f"/v1/stream?once&{query}", token)
        self.assertEqual(answer.status, 200, answer.text())
        return [json.loads(line) for line in answer.body.splitlines()]

    def revision(self):
        return self.events("on=kv:none")[-1]["ID"]

    def replay(self, writer, rnd):
        answers, snapshots, trees = [], [], []
        for _ in range(ROUNDS):
            for _ in range(5):
                writer.write()
            token, revision = rnd.choice([MANAGER, READER]), self.revision()
            read = [(target, self.ask(target, token)) for target in rnd.sample(READS, 6)]
            chosen = [(query, after_events({}, self.events(f"{query}&snapshot", token)))
                      for query in rnd.sample(SELECTIONS, 2)]
            tree = values_of(self.ask(TREE, MANAGER))
            if self.revision() == revision:  # The server also makes writes of its own.
                answers += [(revision, token, *one) for one in read]
                snapshots += [(revision, token, *one) for one in chosen]
                trees.append((revision, tree))
        self.assertGreater(len(trees), ROUNDS / 2)
        self.check_past(answers)
        self.check_streams(snapshots)
        self.check_differences(rnd.sample(trees, 6))

    def check_past(self, answers):
        for revision, token, target, then in answers:
            past = self.ask(f"{target}&at={revision}", token)
            self.assertEqual((past.status, past.body), (then.status, then.body), target)

    def check_streams(self, snapshots):
        for revision, token, query, objects in snapshots:
            now = after_events({}, self.events(f"{query}&snapshot", token))
            for how in "old", "old&every=100ms":
                events = self.events(f"{query}&after={revision}&{how}", token)
                self.assertEqual(after_events(objects, events), now, f"{query}&{how}")

    def check_differences(self, trees):
        for (first, before), (second, after) in itertools.pairwise(trees):
            differences = self.server.get(f"/v1/history/diff/?from={first}&to={second}").json()
            differing = [key for key in before | after if before.get(key) != after.get(key)]
            self.assertEqual([one["Key"] for one in differences], sorted(differing))
            now = self.server.get(TREE)
            # Undo skips keys held by a session, now or at that revision, and reverts all others.
            held = {one["Key"] for tree in (now, self.server.get(f"{TREE}&at={first}"))
                    for one in (tree.json() if tree.status == 200 else []) if "Session" in one}
            expected = {key: value for key, value in values_of(now).items() if key in held}
            expected |= {key: value for key, value in before.items() if key not in held}
            self.assertEqual(self.server.put(f"/v1/history/undo/?to={first}").status, 200)
            self.assertEqual(values_of(self.server.get(TREE)), expected)


if __name__ == "__main__":
    unittest.main()
