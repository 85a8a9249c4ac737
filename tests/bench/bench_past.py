"""Benchmarks key and catalog reads: current reads with and without a million retained versions, and
point-in-time reads."""

import base64
import json
import random

from bench_measure import Bench, median_with_spread, say, verdict
from bench_servers import Conclave, request

VERSIONS = 1_000_000
VERSIONS_OF_AN_OBJECT = 100
CHANGES_OF_A_TRANSACTION = 64
LEAST, ALL = {"Bytes": 1 << 20}, {"Bytes": 16 << 30}
GOAL_THEN = 3
CONNECTIONS = 32
# With 10,000 keys, a list returns 200 on average.
LISTS = 100
INSTANCES = 10  # Instances per service, and per node.
WAYS_BACK = {"a hundredth of the way back": 0.01, "half of the way back": 0.5}


def commit(member, operations):
    for first in range(0, len(operations), CHANGES_OF_A_TRANSACTION):
        body = json.dumps(operations[first:first + CHANGES_OF_A_TRANSACTION])
        request(member, "PUT", "/v1/txn", body.encode())


class Keys:
    """The keys past/0, past/1 and so on, written in that order."""

    def __init__(self, count: int) -> None:
        self.count = count

    def founding(self) -> list[dict]:
        return self.changes(0)

    def changes(self, number: int) -> list[dict]:
        value = base64.b64encode(b"v" * 100).decode()
        return [{"KV": {"Verb": "set", "Key": f"past/{key}", "Flags": number, "Value": value}}
                for key in range(self.count)]

    def reads(self) -> dict[str, tuple[int, str]]:
        """Maps each read's name to (number of choices, request target)."""
        return {"a key": (self.count, "/v1/kv/past/{}?"),
                "a list of keys written in order": (LISTS, "/v1/kv/past/{}?recurse&")}


class ShuffledKeys(Keys):
    def changes(self, number: int) -> list[dict]:
        return random.Random(number).sample(super().changes(number), self.count)

    def reads(self) -> dict[str, tuple[int, str]]:
        return {"a list of keys written in random order": (LISTS, "/v1/kv/past/{}?recurse&")}


class Catalog:
    """Instances with one check each. All checks fail and recover alternately, in random order."""

    def __init__(self, count: int) -> None:
        self.count, self.names = count, count // INSTANCES

    def founding(self) -> list[dict]:
        nodes = [{"Node": {"Verb": "set", "Node": {"Node": f"n{one}", "Address": "10.0.0.1"}}}
                 for one in range(self.names)]
        instances = [{"Service": {"Verb": "set", "Node": f"n{one // INSTANCES}", "Service": {
            "ID": f"i{one}", "Service": f"s{one % self.names}", "Port": 80}}}
            for one in range(self.count)]
        return nodes + instances + self.changes(0)

    def changes(self, number: int) -> list[dict]:
        return [{"Check": {"Verb": "set", "Check": {
            "Node": f"n{one // INSTANCES}", "CheckID": f"c{one}", "ServiceID": f"i{one}",
            "Status": ("passing", "critical")[(one + number) % 2], "Output": f"round {number}"}}}
            for one in random.Random(number).sample(range(self.count), self.count)]

    def reads(self) -> dict[str, tuple[int, str]]:
        """Returns the reads to measure. An unused parameter bypasses the response cache."""
        return {"the health of a service, asked again": (self.names, "/v1/health/service/s{}?"),
                "the health of a service": (self.names, "/v1/health/service/s{}?new={any}&"),
                "the checks of a node": (self.names, "/v1/health/node/n{}?new={any}&"),
                "the services of a node": (self.names, "/v1/catalog/node/n{}?new={any}&"),
                "all critical checks": (1, "/v1/health/state/critical?new={any}&")}


def revision(member) -> int:
    return json.loads(request(member, "PUT", "/v1/txn", json.dumps(
        [{"KV": {"Verb": "cas", "Key": "mark", "Index": 0}},
         {"KV": {"Verb": "delete", "Key": "mark"}}]).encode()))["Results"][0]["KV"]["ModifyIndex"]


def measure(bench, bare, full, objects):
    """Both servers get the same writes, so their responses are equal. `bare` retains as little
    history as possible."""
    versions = objects.count * VERSIONS_OF_AN_OBJECT
    say(f"writing {versions} versions, twice")
    for ensemble, kept in ((bare, LEAST), (full, ALL)):
        member = ensemble.leader()
        commit(member, objects.founding())
        request(member, "PUT", "/v1/operator/history", json.dumps(kept).encode())
        first = revision(member)
        for number in range(VERSIONS_OF_AN_OBJECT):
            commit(member, objects.changes(number + 1))
    newest = revision(member)
    reads = {"without versions": (bare, ""), "now": (full, "")}
    for name, share in WAYS_BACK.items():
        reads[name] = (full, f"at={newest - int((newest - first) * share)}")
    print(f"{versions} old versions are kept")
    for what, (choices, target) in objects.reads().items():
        compare(bench, what, reads, choices, target)


def compare(bench, what, reads, choices, target):
    """Compares server CPU time, which is steadier than throughput. Alternates between the servers
    because machine speed varies."""
    # Many concurrent requests for the largest responses would not finish within a round.
    connections = CONNECTIONS if choices > 1 else 1
    rounds = [{name: bench.load(ensemble, "ask", connections, name=f"{what}: {name}",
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
    count = VERSIONS // VERSIONS_OF_AN_OBJECT // (10 if arguments.quick else 1)
    for kind in (Keys, ShuffledKeys, Catalog):
        ensembles = [Conclave(name, 1, arguments.built) for name in ("bare", "full")]
        bench.canary()
        try:
            for ensemble in ensembles:
                ensemble.start()
            measure(bench, *ensembles, kind(count))
        finally:
            for ensemble in ensembles:
                ensemble.stop()
                ensemble.remove_files()
    bench.print_canaries()
    bench.save(arguments.json)
