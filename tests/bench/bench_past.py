"""Reads of keys as they are, without and with a million old versions kept, and as they were."""

import base64
import json

from bench_measure import Bench, median_with_spread, say, verdict
from bench_servers import Conclave, request

VERSIONS = 1_000_000
VERSIONS_OF_A_KEY = 100
CHANGES_OF_A_TRANSACTION = 64
LEAST, ALL = {"Bytes": 1 << 20}, {"Bytes": 16 << 30}
GOAL_THEN = 3
CONNECTIONS = 32
# Of 10,000 keys a list has 200 on average.
LISTS = 100
WAYS_BACK = {"a hundredth of the way back": 0.01, "half of the way back": 0.5}


class Keys:
    """past/0, past/1 and so on, each written as often as the others."""

    def __init__(self, member, count):
        self.member, self.count = member, count

    def write(self, rounds):
        value = base64.b64encode(b"v" * 100).decode()
        for number in range(rounds):
            for first in range(0, self.count, CHANGES_OF_A_TRANSACTION):
                last = min(first + CHANGES_OF_A_TRANSACTION, self.count)
                changes = [{"KV": {"Verb": "set", "Key": f"past/{key}", "Flags": number,
                                   "Value": value}} for key in range(first, last)]
                request(self.member, "PUT", "/v1/txn", json.dumps(changes).encode())

    def revision(self):
        return json.loads(request(self.member, "GET", "/v1/kv/past/0"))[0]["ModifyIndex"]


def measure(bench, bare, full, versions):
    """Both get the same writes, so that their answers are equal. `bare` keeps as little of the
    past as it can."""
    count = versions // VERSIONS_OF_A_KEY
    say(f"writing {versions} versions, twice")
    for ensemble, kept in ((bare, LEAST), (full, ALL)):
        keys = Keys(ensemble.leader(), count)
        keys.write(1)
        request(keys.member, "PUT", "/v1/operator/history", json.dumps(kept).encode())
        first = keys.revision()
        keys.write(VERSIONS_OF_A_KEY)
    newest = keys.revision()
    reads = {"without versions": (bare, ""), "now": (full, "")}
    for name, share in WAYS_BACK.items():
        reads[name] = (full, f"at={newest - int((newest - first) * share)}")
    print(f"{versions} old versions are kept")
    compare(bench, "a key", reads, count, "/v1/kv/past/{}?")
    compare(bench, "a list, all of whose keys have changed", reads, min(LISTS, count),
            "/v1/kv/past/{}?recurse&")


def compare(bench, what, reads, choices, target):
    """By the server's CPU time, which is steadier than the rate. In turns, as the machine's speed
    changes."""
    rounds = [{name: bench.load(ensemble, "ask", CONNECTIONS, name=f"{what}: {name}",
                                seed=number + 1, keys=choices,
                                target=(target + at).rstrip("?&"))["cpu_us_per_op"]
               for name, (ensemble, at) in reads.items()} for number in range(bench.rounds)]

    def beside(name, other):
        ratio, low, high = median_with_spread([cpu[name] / cpu[other] for cpu in rounds])
        return f"  {name}: {ratio:.2f} x ({low:.2f} to {high:.2f}) one {other}", low, high
    print(f"{what} takes of the server's CPU")
    print(beside("now", "without versions")[0])
    for name in WAYS_BACK:
        text, low, high = beside(name, "now")
        print(f"{text}, goal <= {GOAL_THEN} x: {verdict(high <= GOAL_THEN, low > GOAL_THEN)}")


def run(arguments):
    bench = Bench(arguments)
    ensembles = [Conclave(name, 1, arguments.built) for name in ("bare", "full")]
    bench.canary()
    try:
        for ensemble in ensembles:
            ensemble.start()
        measure(bench, *ensembles, VERSIONS // (10 if arguments.quick else 1))
    finally:
        for ensemble in ensembles:
            ensemble.stop()
            ensemble.remove_files()
    bench.print_canaries()
    bench.save(arguments.json)
