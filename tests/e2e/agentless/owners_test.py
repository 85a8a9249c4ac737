#!/usr/bin/python3
"""An instance belongs to its owner: other tokens, replicas and cleanups leave it alone, and its own
token makes servers probe nothing else. CONCLAVE_SEED chooses other writes."""

import http.server
import json
import pathlib
import random
import re
import socket
import subprocess
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from cluster import Cluster
from http_client import Answer, Body, request
from seeded import SEED
from server_process import ServerProcess
from services_test import MANAGER, ON, Case, health, problems, register
from waiting import eventually

Json = dict[str, Any]
SECURED = {"acl": {"enabled": True, "default_policy": "deny", "tokens": dict.fromkeys(
    ("initial_management", "default", "agent"), MANAGER)}}
# The OpenAPI test fails unless this document has the program's routes.
API = json.loads((pathlib.Path(__file__).resolve().parents[3] / "docs/openapi.json").read_text())
WRITES = sorted((method.upper(), path) for path, methods in API["paths"].items()
                for method in methods if method in ("put", "post", "delete"))
NODE_ID = "7b0c1f0e-3a55-4c1d-9a51-0d6f4f1c2b11"
TTL = {"TTL": "1h", "Status": "passing"}


def setUpModule() -> None:
    if subprocess.check_output(["ip", "route", "show", "default"]):
        raise RuntimeError("run this with tests/support/loopback_only")


def token(server: ServerProcess, name: str, *writable: str, more: str = "") -> dict[str, str]:
    rules = "".join(f'{one} {{ policy = "write" }}\n' for one in writable) + more
    eventually(lambda: server.get("/v1/acl/policies").status == 200, "no management token")
    server.put("/v1/acl/policy", {"Name": name, "Rules": rules})
    made = server.put("/v1/acl/token", {"Policies": [{"Name": name}]})
    return {"X-Consul-Token": made.json()["SecretID"]}


class Collisions:
    """Draws requests of the service shop, with the names and IDs that pay has or will need."""

    def __init__(self, seed: int, query: str) -> None:
        self.pick, self.query = random.Random(seed).choice, query

    def spelt(self, *words: str) -> str:
        return self.pick([str, str, str.upper])(self.pick(words))

    def name(self) -> str:
        return self.spelt("shop", "shop", "shop", "pay")

    def instance(self) -> str:
        other = self.spelt("pay", "pay-1", "pay-2", "pay-2:1", "pay-1~127.0.0.1", "_nomad-1")
        return self.pick(["shop-1", other])

    def check_id(self) -> str:
        return self.spelt(f"service:{self.instance()}", f"_service_maintenance:{self.instance()}",
                          self.pick(["serfHealth", "_node_maintenance", "own"]))

    def node(self) -> Json:
        return {"Node": self.spelt("agentless", "host", "pay-db", "shop-db"),
                "ID": self.pick(["", NODE_ID]), "Address": "127.0.0.9"}

    def body(self, path: str) -> object:
        node, instance = self.node(), self.instance()
        service = {"Service": self.name(), "ID": instance, "Address": "127.0.0.7"}
        check = {"CheckID": self.check_id(), "Name": "c",
                 "Status": self.pick(["passing", "critical"])}
        bound = {**check, "ServiceID": self.pick([instance, "shop-1", ""])}
        kind, operand = self.pick([("Node", node), ("Service", service),
                                   ("Check", {**bound, "Node": node["Node"]})])
        query = {"Name": self.spelt("shop", "pay", "pay-next"), "Service": {"Service": "shop"}}
        return {
            "/v1/agent/service/register": {
                "Name": self.name(), "ID": instance, "Address": "127.0.0.7",
                "Check": self.pick([None, TTL, TTL | check])},
            "/v1/agent/check/register": TTL | bound,
            "/v1/agent/check/update/{id}": {"Status": "critical"},
            "/v1/catalog/register": {**node, "SkipNodeUpdate": self.pick([True, True, False]),
                                     **self.pick([{}, {"Service": service}, {"Check": bound}])},
            "/v1/catalog/deregister": {"Node": node["Node"], **self.pick(
                [{}, {"ServiceID": instance}, {"CheckID": self.check_id()}])},
            "/v1/txn": [{kind: {"Verb": self.pick(["set", "set", "cas", "delete"]),
                                **({"Node": node["Node"]} if kind == "Service" else {}),
                                kind: operand}}],
            "/v1/query": query,
            "/v1/query/{id}": query,
            "/v1/session/create": {"Node": node["Node"]},
        }.get(path)

    def target(self, path: str) -> str:
        words = {"/check/": self.check_id(), "/service/": self.instance(), "/query/": self.query,
                 "/force-leave/": self.node()["Node"], "/join/": "127.0.0.1:1", "": self.name()}
        word = next(word for part, word in words.items() if part in path)
        return re.sub(r"{\w+}", word, path) + self.pick(["?enable=true", "?enable=false"])


class TwoOwners(Case):
    def put(self, at: ServerProcess, path: str, body: object = None) -> Answer:
        return self.ok(at.put("/v1/" + path, body, headers=self.pay))

    def view(self) -> list[object]:
        rows = self.ok(self.server.get("/v1/health/service/pay")).json()
        # A busy machine may delay the agent's lease.
        return [self.ok(self.server.get(f"/v1/query/{self.query}")).json(),
                *((row["Node"]["Node"], row["Service"],
                   [(one["CheckID"], one["Status"]) for one in row["Checks"]
                    if one["CheckID"] != "serfHealth"]) for row in rows)]

    def shows(self, passing: int, critical: int) -> None:
        wanted = ["critical"] * critical + ["passing"] * passing
        eventually(lambda: sorted(health(self.server, "pay") or []) == wanted, f"not {wanted}")

    def external(self, instance: str) -> None:
        self.put(self.server, "catalog/register", {
            "Node": "pay-db", "ID": NODE_ID, "Address": "127.0.0.9",
            "Service": {"Service": "pay", "ID": instance},
            "Check": {"CheckID": f"service:{instance}", "ServiceID": instance,
                      "Status": "passing"}})

    def do_all_that_pay_can(self, nodes: list[ServerProcess]) -> None:
        for at in nodes:
            self.ok(register(at, "pay", TTL, self.pay, ID="pay-1"))
            self.ok(register(at, "pay", None, self.pay, ID="pay-2", Checks=[TTL, TTL]))
            for path, passing, critical in (("check/fail/service:pay-1", 4, 1),
                                            ("check/pass/service:pay-1", 5, 0),
                                            ("service/maintenance/pay-1?enable=true", 5, 1),
                                            ("service/maintenance/pay-2?enable=true", 5, 2),
                                            ("service/maintenance/pay-1?enable=false", 5, 1),
                                            ("check/deregister/service:pay-2:1", 4, 1),
                                            ("service/deregister/pay-2", 3, 0)):
                self.put(at, "agent/" + path)
                self.shows(passing, critical)
        self.external("pay-2")
        self.shows(4, 0)
        self.put(self.server, "catalog/deregister", {"Node": "pay-db", "ServiceID": "pay-2"})
        self.ok(self.server.delete("/v1/query/" + self.new_query("pay-next"), headers=self.pay))

    def new_query(self, name: str) -> str:
        body = {"Name": name, "Service": {"Service": "pay"}}
        return self.ok(self.server.request("POST", "/v1/query", body, self.pay)).json()["ID"]

    def test_no_write_of_one_token_takes_anything_from_another_service(self) -> None:
        cluster = Cluster(1, config=SECURED | ON)
        self.addCleanup(cluster.start().close)
        self.server = cluster.members[0]
        agent = cluster.add_agent("host").start()
        agent.wait_until_listed()
        nodes = [self.server, agent]
        self.pay = token(self.server, "pay", 'service "pay"', 'query_prefix "pay"', 'node "pay-db"')
        tokens = [
            token(self.server, "named", 'service "shop"', 'query "shop"', 'node "shop-db"'),
            token(self.server, "all-but-pay", 'service_prefix ""', 'query_prefix ""',
                  more='service "pay" { policy = "read" }\nquery_prefix "pay" { policy = "read" }')]
        for at in nodes:
            self.ok(register(at, "pay", TTL, self.pay, ID="pay-1"))
        self.external("pay-1")
        self.query = self.new_query("pay")
        self.do_all_that_pay_can(nodes)
        before = self.view()

        draw, accepted = Collisions(SEED, self.query), set()
        with_body = [route for route in WRITES if draw.body(route[1])]
        for shop in tokens * 2:
            for at in nodes:
                register(at, "shop", TTL, shop, ID="shop-1")
            for method, path in WRITES + with_body * 30:
                at, target = draw.pick(nodes), draw.target(path)
                body = draw.body(path) or {"Name": draw.name()}
                if at.request(method, target, body, shop).status == 200:
                    accepted.add(path)
                    self.assertEqual(self.view(), before, (SEED, at.node, target, body))
            self.do_all_that_pay_can(nodes)
            self.assertEqual(self.view(), before, SEED)
        self.assertLessEqual({"/v1/agent/service/register", "/v1/agent/check/register", "/v1/txn",
                              "/v1/catalog/register", "/v1/query"}, accepted)

        # Draws seldom reach these.
        self.refused(register(self.server, "PAY", ID="other",
                              headers=token(self.server, "upper", 'service "PAY"')), 403, "pay")
        self.refused(register(self.server, "shop", TTL | {"CheckID": "service:pay-1"}, tokens[0],
                              ID="_nomad-2"), 403, "choose another ID")
        self.ok(self.server.put("/v1/catalog/deregister", {"Node": "shop-db"}))
        for node in {"Node": "shop-db", "SkipNodeUpdate": True}, {"Node": "PAY-DB"}:
            body = {**node, "ID": NODE_ID, "Address": "127.0.0.9"}
            self.refused(self.server.put("/v1/catalog/register", body, headers=tokens[0]), 403,
                         "node:write")

        # Of two owners that want a free ID at once, one gets it.
        with ThreadPoolExecutor(2) as pool:
            for number in range(10):
                both = [pool.submit(register, self.server, name, None, by, ID=f"free{number}")
                        for name, by in (("pay", self.pay), ("shop", tokens[0]))]
                self.assertEqual(sorted(one.result().status for one in both), [200, 403])

    def test_no_route_gives_away_the_ids_of_an_instance_that_is_away(self) -> None:
        cluster = Cluster(1, config=SECURED | ON)
        self.addCleanup(cluster.start().close)
        server, agent = cluster.members[0], cluster.add_agent("host").start()
        agent.wait_until_listed()
        pay, shop = (token(server, name, f'service "{name}"') for name in ("pay", "shop"))
        for at in server, agent:
            self.ok(register(at, "shop", None, shop, ID="cart"))
        instance = {"ID": "cart", "Address": "127.0.0.1"}
        node = {"Node": "agentless", "SkipNodeUpdate": True}

        for status, pattern in ((403, "service:pay-1"), (403, "SERVICE:Pay-1:2"),
                                (403, "service:pay-1~127.0.0.2"), (403, "service:carton"),
                                (403, "service:pay"), (200, "service:cart:ttl{}"),
                                (200, "service:shop-{}"), (200, "alive{}")):
            ids = ({"CheckID": pattern.format(number), "Name": "c"} for number in range(10))
            rows = (one | {"ServiceID": "cart"} for one in ids)
            for at, path, body in (
                *((at, "agent/service/register",
                   {**instance, "Name": "shop", "Check": TTL | next(ids)})
                  for at in (server, agent)),
                *((at, "agent/check/register", TTL | next(rows)) for at in (server, agent)),
                (server, "catalog/register", {**node, "Check": next(rows)}),
                (server, "catalog/register",
                 {**node, "Service": {**instance, "Service": "shop"}, "Checks": [next(rows)]}),
                *((server, "txn",
                   [{"Check": {"Verb": verb, "Check": {"Node": "agentless", **next(rows)}}}])
                  for verb in ("set", "cas")),
            ):
                answer = at.put("/v1/" + path, body, headers=shop)
                self.assertEqual(403 if "choose another ID" in answer.text() else answer.status,
                                 status, (at.node, path, body, answer.text()))

        for at in server, agent:
            self.ok(register(at, "pay", TTL, pay, ID="pay-1"))
        self.ok(server.put("/v1/agent/service/deregister/pay-1", headers=pay))
        for taken in "pay", "pay-1", "PAY-1:1":
            self.refused(register(server, "shop", TTL, shop, ID=taken), 403, "choose another ID")
        self.ok(register(server, "pay", TTL, pay, ID="pay-1"))

    def test_an_agent_restores_what_it_has_accepted_in_any_order(self) -> None:
        cluster = Cluster(1, config=SECURED)
        self.addCleanup(cluster.start().close)
        server, agent = cluster.members[0], cluster.add_agent("host").start()
        agent.wait_until_listed()
        for name, instance in ("cache", "redis-6379"), ("redis", "redis"):
            by = token(server, name, f'service "{name}"')
            self.ok(register(agent, name, TTL, by, ID=instance))
            self.becomes(server, name, ["passing"])
        agent.stop()
        self.ok(server.put("/v1/catalog/deregister", {"Node": "host"}))
        agent.start()
        for name in "redis", "cache":
            eventually(lambda name=name: health(server, name), f"{name} is not restored")


class ServerWithNames(ServerProcess):
    def command(self) -> list[str]:
        hosts = self.log_path.with_name("hosts")
        hosts.write_text("192.0.2.1 shop.test\n192.0.2.2 other.test\n127.0.0.1 inner.test\n"
                         "127.0.0.2 old.test\n127.0.0.3 new.test\n")
        return ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"',
                str(hosts), *super().command()]


class OneOwner(Case):
    def setUp(self) -> None:
        self.server = ServerWithNames(config=ON).start()
        self.addCleanup(self.server.close)

    def put_from(self, source: str, path: str, body: Body = None, status: int = 200) -> None:
        answer = request(self.server.address, "PUT", f"/v1/agent/{path}", body, source=source)
        self.assertEqual(answer.status, status, path)

    def serves(self, *addresses: str) -> None:
        def found() -> list[str]:
            rows = self.server.get("/v1/health/service/orders?passing").json()
            return sorted(row["Service"]["Address"] for row in rows)
        eventually(lambda: found() == list(addresses), f"not {addresses}")

    def test_replicas_that_connect_from_their_addresses_do_not_remove_each_other(self) -> None:
        old, new = "127.0.0.2", "127.0.0.3"
        for source in old, new, new, old:
            self.put_from(source, "service/register",
                          {"Name": "orders", "Address": source, "Check": {"TTL": "1h"}})
        self.put_from(new, "check/register", {"Name": "more", "ServiceID": "orders", **TTL})
        for source, path, left in ((new, "check/pass/service:orders", [new]),
                                   (old, "check/pass/service:orders", [old, new]),
                                   (new, "check/fail/more", [old]),
                                   (new, "check/deregister/more", [old, new]),
                                   (new, "service/maintenance/orders?enable=true", [old]),
                                   (new, "service/maintenance/orders?enable=false", [old, new]),
                                   (old, "service/deregister/orders", [new]),
                                   (new, "service/deregister/orders", [])):
            self.put_from(source, path)
            self.serves(*left)

    def join(self, source: str, address: str) -> None:
        self.put_from(source, "service/register",
                      {"Name": "orders", "Address": address, "Check": TTL})

    def test_only_default_ids_are_split_and_doctor_shows_each_split(self) -> None:
        hosts = ["127.0.0.2", "127.0.0.3"]
        spring = {"Meta": {"secure": "false"}}
        cases: list[tuple[str, str, Json, bool]] = [
            ("db", "db-primary", {}, False),
            ("vip", "vip", {}, False),
            ("shard", "shard-1", {}, False),
            ("lead", "lead-active", spring, False),
            ("bare", "", {}, True),
            ("dash", "Dash-8080", {}, True),
            ("colon", "colon:8080", {}, True),
            ("boot", "boot", spring, True),
            ("boot2", "boot2", {"Tags": ["secure=false"]}, True),
            ("renamed", "app-8080", spring, True),
            ("app-management", "app-80-management", {}, True),
        ]
        for name, instance, more, splits in cases:
            for host in hosts:
                self.put_from(host, "service/register", {"Name": name, "ID": instance, "Port": 8080,
                                                         "Address": host, "Check": TTL, **more})
            rows = self.server.get(f"/v1/catalog/service/{name}").json()
            self.assertEqual([row["ServiceAddress"] for row in rows],
                             hosts if splits else hosts[1:], name)
        eventually(lambda: "Shared ID: app-80-management" in problems(self.server))
        self.assertCountEqual(
            re.findall(r"so (\S+) is listed at each of 127.0.0.2, 127.0.0.3",
                       self.server.run("doctor").stdout),
            [name for name, _, _, splits in cases if splits])

    def test_a_stored_split_of_a_chosen_id_ends_with_the_next_registration(self) -> None:
        old, new, third = "127.0.0.2", "127.0.0.3", "127.0.0.4"
        self.ok(register(self.server, "orders", ID="main~blue"))
        for source, address, is_drained in ((old, old, False), (new, "new.test", False),
                                            (third, third, True)):
            # Release 0.5.0 stored these IDs when three hosts registered `main`.
            for suffix, host in ("", old), (f"~{new}", "new.test"), (f"~{third}", third):
                self.ok(register(self.server, "orders", TTL, ID="main" + suffix, Address=host))
            self.put_from(third, "service/maintenance/main?enable=true")
            self.serves("127.0.0.1", old, "new.test")
            self.put_from(source, "service/register", {"Name": "orders", "ID": "main",
                                                       "Address": address, "Check": {"TTL": "1h"}})
            self.assertCountEqual(self.server.get("/v1/agent/services").json(),
                                  ["main", "main~blue"])
            self.serves("127.0.0.1", *([] if is_drained else [address]))
            for path in "check/pass/service:main", "service/deregister/main":
                self.put_from(source, path)

    def test_replicas_that_start_at_once_are_all_listed(self) -> None:
        sources = [f"127.0.0.{number}" for number in range(2, 10)]
        with ThreadPoolExecutor(len(sources)) as pool:
            list(pool.map(self.join, sources, sources))
        self.serves(*sources)

    def test_maintenance_of_a_replica_or_a_server_leaves_other_replicas_alone(self) -> None:
        old, new = "127.0.0.2", "127.0.0.3"
        self.join(old, old)
        self.put_from(old, "service/maintenance/orders?enable=true")
        self.join(new, new)
        self.serves(new)
        self.assertIn("-service ID", self.server.run("maint", "-enable").stderr)
        self.put_from(old, "service/maintenance/orders?enable=false")
        self.serves(old, new)

    def test_a_mistyped_panic_mode_gets_a_warning(self) -> None:
        for key, value, warns in (("panic-mode", "yes", True), ("Panic_Mode", "true", True),
                                  ("panic-mode", "True", False), ("panic-mode", "false", False),
                                  ("mode", "true", False)):
            answer = self.ok(register(self.server, "orders", Meta={key: value}))
            for text in (answer.headers.get("X-Conclave-Warning", ""),
                         self.server.run("why", "orders").stdout):
                self.assertEqual("panic-mode=true" in text, warns, (key, value))

    def test_a_replica_may_register_its_host_name(self) -> None:
        self.join("127.0.0.2", "127.0.0.2")
        self.join("127.0.0.2", "old.test")
        self.join("127.0.0.3", "new.test")
        self.serves("new.test", "old.test")
        self.put_from("127.0.0.2", "service/deregister/orders")
        self.serves("new.test")

    def test_a_replica_that_is_gone_does_not_reach_the_other(self) -> None:
        old, new = "127.0.0.2", "127.0.0.3"
        self.join(old, old)
        for _ in range(2):
            self.join(new, new)
            self.serves(old, new)
            self.put_from(new, "service/deregister/orders")
            for path in "service/deregister/orders", "check/fail/service:orders":
                self.put_from(new, path, status=404)
            self.serves(old)
        self.put_from(old, "service/deregister/orders")
        self.join(new, "new.test")
        self.put_from(new, "service/deregister/orders")
        self.serves()

    def test_replicas_that_are_gone_do_not_reach_a_later_one(self) -> None:
        first, second, later = "127.0.0.2", "127.0.0.3", "127.0.0.4"
        for removed in (first,), (first, second):
            for source in first, second:
                self.join(source, source)
            for source in removed:
                self.put_from(source, "service/deregister/orders")
            self.join(later, later)
            for source in removed:
                for path in "service/deregister/orders", "check/fail/service:orders":
                    self.put_from(source, path, status=404)
            self.serves(*sorted({second, later} - set(removed)))
            self.put_from(later, "service/deregister/orders")

    def test_a_moved_id_loses_its_status_and_is_a_problem_unless_it_was_dead(self) -> None:
        self.ok(register(self.server, "dead", TTL | {"TTL": "1s"}))
        self.becomes(self.server, "dead", ["critical"])
        self.ok(register(self.server, "orders", TTL))
        for name in "dead", "orders":
            self.ok(register(self.server, name, {"TTL": "1h"}, Address="127.0.0.2"))
        self.assertEqual(health(self.server, "orders"), ["critical"])
        self.ok(self.server.put("/v1/agent/service/deregister/orders"))
        eventually(lambda: "Replicas of orders" in problems(self.server), "no problem is shown")
        self.assertNotIn("Replicas of dead", problems(self.server))

    def test_a_cleanup_removes_the_node_only_when_the_setting_is_off(self) -> None:
        self.ok(register(self.server, "orders"))
        node = self.server.get("/v1/catalog/node/agentless").json()["Node"]
        self.refused(self.server.put("/v1/catalog/deregister", {"Node": "Agentless"}), 400, "holds")
        for key in "Node", "ID":
            txn = [{"Node": {"Verb": "delete", "Node": {key: node[key]}}}]
            self.refused(self.server.put("/v1/txn", txn), 400, "holds")
        self.server.stop()
        self.server.config = {}
        self.server.start()
        self.serves("127.0.0.1")
        self.ok(self.server.put("/v1/catalog/deregister", {"Node": "agentless"}))
        self.serves()

    def test_maintenance_takes_its_id_back(self) -> None:
        for name in "orders", "other":
            self.ok(register(self.server, name))
        self.ok(self.server.put("/v1/catalog/register", {
            "Node": "agentless", "SkipNodeUpdate": True,
            "Check": {"CheckID": "_service_maintenance:orders", "ServiceID": "other"}}))
        self.ok(self.server.put("/v1/agent/service/maintenance/orders?enable=true"))
        self.serves()


class Redirector(http.server.BaseHTTPRequestHandler):
    """Notes the address that each request came to. /HOST redirects to that host."""

    def do_GET(self) -> None:
        self.server.reached.add(self.connection.getsockname()[0])
        self.send_response(200 if self.path == "/" else 307)
        self.send_header("Location", f"http:/{self.path}:{self.server.server_port}/")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


class Probes(Case):
    def setUp(self) -> None:
        # 192.0.2.x plays other hosts, because no interface has these addresses.
        for words in "route replace local 192.0.2.0/24", "address replace 198.51.100.1/32":
            subprocess.run(["ip", *words.split(), "dev", "lo"], check=True)
        self.mock = http.server.ThreadingHTTPServer(("", 0), Redirector)
        self.mock.reached = set()
        self.mock.socket.listen(socket.SOMAXCONN)
        threading.Thread(target=self.mock.serve_forever, daemon=True).start()
        self.server = ServerWithNames(config=SECURED | ON).start()
        for step in self.mock.server_close, self.mock.shutdown, self.server.close:
            self.addCleanup(step)
        self.shop = token(self.server, "shop", 'service_prefix "shop"')
        self.ok(self.server.put("/v1/catalog/register", {
            "Node": "db", "Address": "192.0.2.9", "NodeMeta": {"external-node": "true"}}))

    def write(self, route: str, name: str, address: str, target: str, by: Json | None) -> Answer:
        kind, where = target.replace("PORT", str(self.mock.server_port)).split()
        check = {kind: where, "Interval": "2s", "Timeout": "60s"}
        if route in ("agent", "_nomad-"):
            return register(self.server, name, check, by, ID=route + name, Address=address)
        body = {"Node": "db", "SkipNodeUpdate": True,
                "Service": {"Service": name, "Address": address}}
        row = {"Node": "db", "CheckID": name, "ServiceID": name, "Definition": check}
        if route == "catalog":
            return self.server.put("/v1/catalog/register", body | {"Check": row}, headers=by)
        self.ok(self.server.put("/v1/catalog/register", body, headers=by))
        return self.server.put("/v1/txn", [{"Check": {"Verb": "set", "Check": row}}], headers=by)

    def test_a_service_token_has_only_its_instance_probed(self) -> None:
        limited, outputs = "never a server's own host", {}
        for number, (address, target, text) in enumerate([
            ("192.0.2.1", "HTTP http://192.0.2.1:PORT/", "200 OK"),
            ("192.0.2.1", "HTTP http://shop.test:PORT/shop.test", "200 OK"),
            ("shop.test", "TCP 192.0.2.1:PORT", "Success"),
            ("192.0.2.1", "HTTP http://192.0.2.1:PORT/127.0.0.1", "redirects to other hosts"),
            ("shop.test", "HTTP http://shop.test:PORT/other.test", "redirects to other hosts"),
            ("192.0.2.1", "HTTP http://192.0.2.2:PORT/", limited),
            ("192.0.2.1", "HTTP http://other.test:PORT/", limited),
            *((host, f"HTTP http://{host}:PORT/", limited)
              for host in ("127.0.0.1", "inner.test", "[::ffff:127.0.0.1]", "198.51.100.1")),
            *(("inner.test", f"{kind} inner.test:PORT", limited)
              for kind in ("TCP", "UDP", "GRPC", "H2PING")),
        ]):
            for route in "agent", "_nomad-", "catalog", "txn":
                name = f"shop{number}{route}"
                answer = self.write(route, name, address, target, self.shop)
                if answer.status == 200:
                    outputs[name] = text
                else:
                    self.refused(answer, 403, text)

        def output(name: str) -> str:
            path = "agent/health/service/name" if "nomad" in name else "health/service"
            return self.server.get(f"/v1/{path}/{name}").json()[0]["Checks"][-1]["Output"]

        for name, text in outputs.items():
            self.assertIn(text, eventually(lambda name=name: output(name), f"{name} is not run"))
        self.assertEqual(self.mock.reached, {"192.0.2.1"})

    def test_nomad_on_a_server_has_its_own_host_probed(self) -> None:
        nomad = token(self.server, "nomad", 'service_prefix ""', 'node_prefix ""')
        self.ok(self.write("_nomad-", "job", "127.0.0.1", "HTTP http://127.0.0.1:PORT/", nomad))
        self.becomes(self.server, "job", ["passing"])

    def test_an_operator_can_allow_more_and_a_stored_check_stays(self) -> None:
        allowed = token(self.server, "allowed", 'service_prefix "shop"', 'agent "agentless"')
        for route in "agent", "catalog", "txn":
            local = (route, "shop" + route, "127.0.0.1", "HTTP http://127.0.0.1:PORT/")
            self.refused(self.write(*local, self.shop), 403, 'agent "agentless"')
            for by in allowed, self.shop:
                self.ok(self.write(*local, by))
            self.becomes(self.server, "shop" + route, ["passing"])


if __name__ == "__main__":
    unittest.main()
