"""All ways to find a service follow one model of docs/reference/discovery.md. Seeds draw services
with zones, tags, weights, named ports and panic mode, and change them under open streams and warm
caches. AGREEMENT_SEEDS=FIRST:END selects other seeds."""

import collections
import dataclasses
import itertools
import os
import random
import re
import unittest
from collections.abc import Callable

import xds_wire
from cluster import Cluster, Member
from dns_tools import srv_weights
from server_process import free_port
from waiting import NotInTime, eventually_equal
from xds_client import AdsClient
from xds_wire import ENDPOINTS

FIXED_SEEDS = (0, 1, 2, 3, 5, 8, 17, 18, 19, 23, 26, 28)
WAYS = ("DNS", "pick", "xDS")
UP = ("passing", "warning")
# The chances of each status in the successive states of a service: calm, troubled and down.
STATUSES = (*UP, "critical", "maintenance")
MOODS = ((8, 1, 1, 0), (3, 3, 2, 1), (0, 0, 3, 1))

Question = collections.namedtuple("Question", "tag port zone", defaults=["", "", ""])
QUESTIONS = [Question(*one) for one in itertools.product(("", "blue"), ("", "admin"), ("", "east"))]


@dataclasses.dataclass(frozen=True)
class Instance:
    number: int
    registry: str  # "agent", "agentless" or "catalog"
    address: str
    zone: str
    tag: str
    has_admin_port: bool
    weights: tuple[int, int]  # While it passes, and while it warns.
    panics: bool
    status: str = "passing"

    def weight(self) -> int:
        return self.weights[self.status == "warning"]

    def port(self, name: str = "") -> int:
        return (9000 if name else 8000) + self.number

    def has_ip(self) -> bool:
        return not self.address.endswith(".consul")


def draw_states(seed: int) -> list[list[Instance]]:
    """The states of one service. Between them, statuses change and one instance is replaced."""
    rnd = random.Random(seed)
    zones = rnd.choice([["east", "EAST", "west", ""], ["east", "west", "West", "west", "north"]])

    def draw(number: int) -> Instance:
        addresses = (f"127.9.0.{number}", f"fd09::{number}", "agent.node.consul")
        return Instance(number, rnd.choice(["agent", "agentless", "catalog"]),
                        rnd.choices(addresses, (5, 1, 1))[0], rnd.choice(zones),
                        rnd.choice(["blue", "Blue", "green"]), rnd.random() < 0.7,
                        (rnd.randint(1, 9), rnd.randint(0, 2)), rnd.random() < 0.5)
    fresh = map(draw, itertools.count(1))
    states = [list(itertools.islice(fresh, rnd.randint(2, 8)))]
    for mood in rnd.sample(MOODS, len(MOODS)):
        states.append([dataclasses.replace(one, status=rnd.choices(STATUSES, mood)[0])
                       for one in [*states[-1][1:], next(fresh)]])
    return states[1:]


def model(service: list[Instance], way: str, asked: Question) -> tuple[list[Instance], str]:
    """Returns the instances that get traffic, and the rule that decided it."""
    selected = [one for one in service if asked.tag in ("", one.tag.lower())
                and (one.has_admin_port or not asked.port)]
    fit = [one for one in selected if way != "xDS" or (one.has_ip() and one.weight())]
    if not any(one.status in UP for one in service):
        served = [one for one in fit if one.panics and one.status == "critical"]
        return served, "panic" if served else "down"
    served = [one for one in fit if one.status in UP]
    if way == "pick":
        served = [one for one in served if one.status == "passing"] or served
    if not asked.zone:
        return served, "no zone"
    usable = collections.Counter(one.zone.lower() for one in served if one.weight())
    own = usable.pop(asked.zone, 0)
    if not own or own < sum(one.zone.lower() == asked.zone for one in selected) / 2:
        return served, "sick zone"
    if any(own < other / 2 for other in usable.values()):
        return served, "small zone"
    return [one for one in served if one.zone.lower() == asked.zone], "own zone"


def ways_that_leave(service: list[Instance], zone: str) -> set[str]:
    return {way for way in WAYS if model(service, way, Question(zone=zone))[1] != "own zone"}


def dns_name(name: str, asked: Question, kind: str = "service") -> str:
    labels = (asked.tag, name, kind, asked.port and f"{asked.port}.port",
              asked.zone and f"{asked.zone}.zone", "consul")
    return ".".join(filter(None, labels))


def short_name(name: str, asked: Question) -> str:
    return (asked.tag and f"{asked.tag}.") + name + (asked.port and f":{asked.port}")


class Seeds(unittest.TestCase):
    def test_the_fixed_seeds_reach_every_rule_on_every_way(self) -> None:
        states = [state for seed in FIXED_SEEDS for state in draw_states(seed)]
        for way in WAYS:
            self.assertEqual({model(one, way, asked)[1] for one in states for asked in QUESTIONS},
                             {"panic", "down", "no zone", "sick zone", "small zone", "own zone"})
        for way in ("pick", "xDS"):
            self.assertIn({way}, [ways_that_leave(one, zone) for one in states
                                  for zone in ("east", "west")])


class Agreement(unittest.TestCase):
    maxDiff = None

    def setUp(self) -> None:
        cluster = Cluster(1)
        self.addCleanup(cluster.close)
        self.server, self.agent = cluster.members[0], cluster.add_agent("agent")
        self.server.extra["agentless"] = {"services": True}
        for node in (self.server, self.agent):
            node.ports["grpc"] = free_port()
        cluster.start()
        self.agent.start(wait=False).wait_until_listed()

    def write(self, node: Member, path: str, body: object = b"", method: str = "PUT") -> None:
        answer = node.request(method, f"/v1/{path}", body)
        self.assertEqual(answer.status, 200, f"{path}: {answer.text()}")

    def register(self, one: Instance) -> None:
        key, in_maintenance = f"{self.name}-{one.number}", one.status == "maintenance"
        ports = [{"Name": "http", "Port": one.port(), "Default": True},
                 {"Name": "admin", "Port": one.port("admin")}]
        fields = {"ID": key, "Address": one.address, "Ports": ports[:1 + one.has_admin_port],
                  "Tags": [one.tag], "Meta": {"panic-mode": str(one.panics).lower()},
                  "Weights": {"Passing": one.weights[0], "Warning": one.weights[1]},
                  "Locality": {"Region": "world", "Zone": one.zone} if one.zone else None}
        # Maintenance must outrank both a passing and a critical check.
        status = ("passing", "critical")[one.number % 2] if in_maintenance else one.status
        if one.registry == "catalog":  # Here the checks belong to the node.
            checks = [{"CheckID": "Alive", "Status": status},
                      {"CheckID": "_node_maintenance", "Status": "critical"}]
            self.deregister(one)
            self.write(self.server, "catalog/register", {
                "Node": key, "Address": "127.9.1.1", "Service": {"Service": self.name, **fields},
                "Checks": checks[:1 + in_maintenance]})
            return
        node = self.agent if one.registry == "agent" else self.server
        self.write(node, "agent/service/register",
                   {"Name": self.name, "Check": {"TTL": "24h"}, **fields})
        self.write(node, f"agent/check/update/service:{key}", {"Status": status})
        self.write(node, f"agent/service/maintenance/{key}?enable={str(in_maintenance).lower()}")

    def deregister(self, one: Instance) -> None:
        key = f"{self.name}-{one.number}"
        if one.registry == "catalog":
            self.write(self.server, "catalog/deregister", {"Node": key})
        else:
            self.write(self.agent if one.registry == "agent" else self.server,
                       f"agent/service/deregister/{key}")

    def expect(self, what: str, read: Callable[[], object], wanted: object) -> None:
        try:
            eventually_equal(read, wanted)
        except NotInTime as failure:
            failure.add_note(self.describe(what))
            raise

    def describe(self, what: object) -> str:
        return "\n".join([f"{self.name} at {self.node.node}: {what}", *map(str, self.service)])

    def resolve(self, name: str) -> dict[int, int] | None:
        return srv_weights(("127.0.0.1", self.node.ports["dns"]), name, 10)

    def check_health_and_queries(self) -> None:
        """The first comparison also waits until the catalog has the whole state."""
        def status_of(entry: dict) -> str:
            return max(("maintenance" if "_maintenance" in one["CheckID"] else one["Status"]
                        for one in entry["Checks"]), key=STATUSES.index)

        def compare(path: str, statuses: tuple[str, ...]) -> None:
            def read() -> dict[int, str]:
                found = self.node.get(path).json()
                return {one["Service"]["Port"]: status_of(one)
                        for one in (found["Nodes"] if isinstance(found, dict) else found)}
            self.expect(path, read,
                        {one.port(): one.status for one in self.service if one.status in statuses})
        compare(f"/v1/health/service/{self.name}", STATUSES)
        compare(f"/v1/health/service/{self.name}?passing", ("passing",))
        compare(f"/v1/query/{self.name}/execute", UP)
        self.expect("the query in DNS", lambda: self.resolve(f"{self.name}.query.consul"),
                    {one.port(): one.weight() for one in self.service if one.status in UP})

    def due(self, way: str, asked: Question) -> dict[int, int]:
        return {one.port(asked.port): one.weight() for one in model(self.service, way, asked)[0]}

    def check_dns(self, asked: Question) -> None:
        name = dns_name(self.name, asked)
        self.expect(name, lambda: self.resolve(name), self.due("DNS", asked))

    def check_pick(self, asked: Question) -> None:
        due, name = set(self.due("pick", asked)), dns_name(self.name, asked, "pick")
        path = f"/v1/pick/{self.name}?by=round-robin&format=text" + "".join(
            f"&{key}={value}" for key, value in asked._asdict().items() if value)

        def one_round() -> set[int]:
            """The extra turn would show an instance too many."""
            answers = [self.node.get(path) for _ in range(len(due) + 1)]
            return {int(one.text().rpartition(":")[2]) for one in answers if one.status != 404}

        def resolves_to_one() -> bool:
            found = self.resolve(name)
            return found is not None and len(found) == min(1, len(due)) and set(found) <= due
        self.expect(path, one_round, due)
        self.expect(name, resolves_to_one, True)

    def check_xds(self, asked: Question, stream: AdsClient, name: str) -> None:
        """The other zones remain as the client's fallback, with the priority 1."""
        def read() -> list[tuple[int, int, int]] | None:
            found = stream.endpoints(name)
            return found and sorted((one.port, one.weight, one.priority) for one in found)
        first, anywhere = self.due("xDS", asked), self.due("xDS", asked._replace(zone=""))
        self.expect(f"xDS {name} for {asked}", read, sorted(
            (port, weight, int(port not in first)) for port, weight in anywhere.items()))

    def check_why(self) -> None:
        text = " ".join(self.node.run("why", self.name).stdout.split())
        note = self.describe(text)
        served, rule = model(self.service, "DNS", Question())
        self.assertEqual("Panic mode" in text, rule == "panic", note)
        self.assertEqual("xDS clients do not get" in text,
                         served != model(self.service, "xDS", Question())[0], note)
        if rule == "no zone":
            plain = {"no other zone": set(), "all zones": set(WAYS)}
            said = {zone: plain.get(use, {way for way in WAYS if way in use})
                    for zone, use in re.findall(r"Zone (\w+) has [^.]* it use ([^.]*)", text)}
            self.compare_zones(said, text)

    def check_web(self) -> None:
        """The web interface shows what this route says."""
        def verdict(one: Instance) -> str:
            if one not in listed:
                return one.status
            return "zero_weight" if not one.weight() else "served" if one.has_ip() else "no_address"
        listed, rule = model(self.service, "DNS", Question())
        found = self.node.get(f"/v1/internal/ui/traffic/{self.name}").json()
        self.assertEqual(found["Panic"], rule == "panic", self.describe(found))
        self.assertEqual({one["ID"]: one["Traffic"] for one in found["Instances"]},
                         {f"{self.name}-{one.number}": verdict(one) for one in self.service},
                         self.describe(found))
        self.compare_zones({one["Zone"]: set(one["LeftBy"]) for one in found["Zones"]}, found)

    def compare_zones(self, left_by: dict[str, set[str]], source: object) -> None:
        """Zones need no explanation if there is only one."""
        zones = {one.zone.lower() for one in self.service}
        if left_by or len(zones) > 1:
            self.assertEqual(left_by, {zone: ways_that_leave(self.service, zone)
                                       for zone in zones - {""}}, self.describe(source))

    def follow(self, seed: int, streams: dict[str, AdsClient]) -> None:
        """A DNS name states its zone. A short name has that of its stream."""
        self.name, self.service = f"seed{seed}", []
        self.write(self.server, "query", {"Name": self.name, "Service": {"Service": self.name}},
                   "POST")
        for stream in streams.values():
            stream.subscribe(ENDPOINTS, {spell(self.name, asked) for asked in QUESTIONS
                                         for spell in (dns_name, short_name)})
        for state in draw_states(seed):
            for one in self.service[:1]:
                self.deregister(one)
            for one in state:
                if one not in self.service:
                    self.register(one)
            self.service = state
            self.check_health_and_queries()
            for asked in QUESTIONS:
                self.check_dns(asked)
                self.check_pick(asked)
                self.check_xds(asked, streams[asked.zone], short_name(self.name, asked))
                self.check_xds(asked, streams[""], dns_name(self.name, asked))
            self.check_why()
            self.check_web()
        for one in self.service:
            self.deregister(one)

    def test_all_ways_follow_the_model(self) -> None:
        chosen = os.environ.get("AGREEMENT_SEEDS")
        for seed in range(*map(int, chosen.split(":"))) if chosen else FIXED_SEEDS:
            self.node = (self.server, self.agent)[seed % 2]
            address = f"127.0.0.1:{self.node.ports['grpc']}"
            with AdsClient(address) as anywhere, \
                    AdsClient(address, node=xds_wire.node(zone="east")) as east:
                self.follow(seed, {"": anywhere, "east": east})


if __name__ == "__main__":
    unittest.main()
