"""xDS on a server and on an agent of one cluster with access control."""

import base64
import concurrent.futures
import contextlib
import json
import os
import re
import subprocess
import sys
import tempfile
import time
import unittest

import grpc
import xds_wire
from cluster import Cluster
from server_process import free_port
from waiting import eventually, eventually_equal
from xds_client import AdsClient, open_channel
from xds_wire import CLUSTER, ENDPOINTS, LISTENER, field, first

MANAGER = "11111111-2222-4333-8444-555555555555"
CODE = grpc.StatusCode
# gRPC reads its bootstrap file once, so the caller is a process. It calls once for each line.
CALLER = """
import grpc, sys
who = grpc.insecure_channel("xds:///rpc", [("grpc.enable_http_proxy", 0)]).unary_unary("/test/Who")
for _ in sys.stdin:
    try:
        print(who(b"", timeout=60).decode(), flush=True)
    except grpc.RpcError as error:
        print(error.code().name, flush=True)
"""


def base64url(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def openssl(*words, data=None):
    return subprocess.run(["openssl", *words], input=data, capture_output=True, check=True).stdout


class Streams(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        tokens = {"initial_management": MANAGER, "default": MANAGER}
        cls.cluster = Cluster(1, {"acl": {"enabled": True, "default_policy": "deny",
                                          "tokens": tokens}})
        cls.addClassCleanup(cls.cluster.close)
        cls.server, cls.agent = cls.cluster.members[0], cls.cluster.add_agent("agent")
        cls.nodes = (cls.server, cls.agent)
        for node in cls.nodes:
            node.ports["grpc"] = free_port()
        cls.cluster.start()
        cls.agent.start(wait=False).wait_until_listed()

    def put(self, target, body):
        answer = self.server.put(target, body)
        self.assertEqual(answer.status, 200, answer.text())
        return answer.json()

    def register(self, service, port, status="passing", output="", **fields):
        name = f"{service}-{port}"
        self.put("/v1/catalog/register", {
            "Node": "host", "Address": "127.0.0.1",
            "Service": {"ID": name, "Service": service, "Port": port, **fields},
            "Check": {"CheckID": name, "Name": "up", "ServiceID": name, "Status": status,
                      "Output": output}})

    def token_for(self, prefix):
        rules = ('node_prefix "" { policy = "read" } '
                 f'service_prefix "{prefix}" {{ policy = "read" }}')
        policy = self.put("/v1/acl/policy", {"Name": f"reads-{free_port()}", "Rules": rules})
        return self.put("/v1/acl/token", {"Policies": [{"ID": policy["ID"]}]})

    def client(self, at, **options):
        return self.enterContext(AdsClient(f"127.0.0.1:{at.ports['grpc']}", **options))

    def expect_ports(self, client, name, ports):
        eventually_equal(lambda: (found := client.endpoints(name)) and [one.port for one in found],
                         ports)

    def metric(self, node, series):
        return float(re.search(rf"(?m)^{re.escape(series)} (\S+)$", node.get("/metrics").text())[1])

    def problems(self, node):
        return node.get("/v1/operator/problems").text()

    def backend(self, name):
        handler = grpc.method_handlers_generic_handler(
            "test", {"Who": grpc.unary_unary_rpc_method_handler(lambda *_: name.encode())})
        server = grpc.server(concurrent.futures.ThreadPoolExecutor(1), handlers=[handler])
        port = server.add_insecure_port("127.0.0.1:0")
        server.start()
        self.addCleanup(server.stop, None)
        return port

    def test_grpc_s_resolver_follows_the_catalog_with_the_printed_bootstrap_file(self):
        printed = self.agent.run(
            "xds", "bootstrap", "-for=grpc", f"-grpc-addr=127.0.0.1:{self.agent.ports['grpc']}",
            "-zone=near", "-include-token", "-token", self.token_for("rpc")["SecretID"])
        self.assertEqual(printed.returncode, 0, printed.stderr)
        environment = {name: value for name, value in os.environ.items()
                       if not name.lower().endswith("_proxy")}
        caller = self.enterContext(subprocess.Popen(
            [sys.executable, "-c", CALLER], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            text=True, env={**environment, "GRPC_XDS_BOOTSTRAP_CONFIG": printed.stdout}))

        def reached():
            print("\n" * 19, file=caller.stdin, flush=True)
            return {caller.stdout.readline().strip() for _ in range(20)}

        a, b, near = self.backend("a"), self.backend("b"), self.backend("near")
        eventually_equal(reached, {"UNAVAILABLE"})
        self.register("rpc", a)
        self.register("rpc", b, "warning")
        self.register("rpc", 1, Address="name.invalid")
        eventually_equal(reached, {"a", "b"})
        self.register("rpc", near, Locality={"Zone": "near"})
        eventually_equal(reached, {"near"})
        self.register("rpc", near, "critical", Locality={"Zone": "near"})
        self.register("rpc", a, "critical")
        eventually_equal(reached, {"b"})

    def test_only_changed_endpoints_are_pushed(self):
        names = ["web", "v2.web", "dotted.web", "unknown", "a//b", ""]
        clients = [self.client(node).subscribe(ENDPOINTS, names) for node in self.nodes]
        self.register("web", 1, Tags=["v2"])
        self.register("web", 2)
        self.register("dotted.web", 3)
        for client in clients:
            for name, ports in zip(names, ([1, 2], [1], [3], [], [], []), strict=True):
                self.expect_ports(client, name, ports)
            client.responses.clear()
        self.register("web", 2, output="only the output is new")
        self.register("web", 2, "critical")
        for client in clients:
            self.expect_ports(client, "web", [1])
            self.assertEqual([list(one.resources) for one in client.responses], [["web"]])

    def test_a_dns_name_means_what_it_means_in_dns(self):
        self.register("db", 1, Tags=["v2"], Locality={"Zone": "a"})
        self.register("db", 2, Locality={"Zone": "b"},
                      Ports=[{"Name": "sql", "Port": 2, "Default": True},
                             {"Name": "rpc", "Port": 12}])
        both = [(1, 0), (2, 1)]
        wanted = {"db.service.consul": both, "DB.Service.dc1.Consul.": both,
                  "_db._tcp.service.consul": both, "v2.db.service.consul": [(1, 0)],
                  "db.service.rpc.port.consul": [(12, 0)], "db:rpc": [(12, 0)],
                  "db.service.b.zone.consul": [(1, 1), (2, 0)], "db.query.consul": []}
        for impostor in ("db.service.consul", "v2.db", "db.query.consul"):
            self.register(impostor, 66)
        for node in self.nodes:
            client = self.client(node, node=xds_wire.node(zone="a"))
            for kind in (ENDPOINTS, LISTENER):
                client.subscribe(kind, [*wanted, "db.service.nowhere.consul"])
            eventually_equal(lambda one=client: len(one.latest(LISTENER) or []), len(wanted) + 1)
            self.assertEqual({name: sorted((one.port, one.priority)
                                           for one in client.endpoints(name))
                              for name in wanted}, wanted)
            self.assertFalse(client.endpoints("db.service.nowhere.consul"))

    def test_an_open_stream_keeps_the_service_of_a_short_name(self):
        names = ["cart.pay", "pay:rpc", "bill.api"]
        self.register("pay", 1, Tags=["cart"], Ports=[{"Name": "rpc", "Port": 1, "Default": True}])
        self.register("bill.api", 1)
        self.register("api", 2)
        early = {(node, name): self.client(node).subscribe(ENDPOINTS, [name])
                 for node in self.nodes for name in names}
        for (_, name), client in early.items():
            self.expect_ports(client, name, [1])
        self.register("cart.pay", 66)
        self.register("pay:rpc", 66)
        self.register("api", 66, Tags=["bill"])
        for node in self.nodes:
            eventually_equal(lambda at=node: self.metric(at, "conclave_xds_streams_ambiguous"), 3)
            late = self.client(node).subscribe(ENDPOINTS, names)
            for name, port in zip(names, (66, 66, 1), strict=True):
                self.expect_ports(late, name, [port])
        for instance in ("pay-1", "bill.api-1"):
            self.put("/v1/catalog/deregister", {"Node": "host", "ServiceID": instance})
        for (_, name), client in early.items():
            self.expect_ports(client, name, [])
            self.assertEqual(len(client.responses), 2)

    def test_a_prefix_does_not_allow_taking_a_short_name(self):
        def status(name, rules=('service_prefix "team"',)):
            policy = self.put("/v1/acl/policy", {
                "Name": f"writes-{time.monotonic_ns()}",
                "Rules": " ".join(f'{rule} {{ policy = "write" }}' for rule in rules)})
            token = self.put("/v1/acl/token", {"Policies": [{"ID": policy["ID"]}]})["SecretID"]
            return self.server.put(f"/v1/catalog/register?token={token}", {
                "Node": "host", "Address": "127.0.0.1", "SkipNodeUpdate": True,
                "Service": {"ID": policy["ID"], "Service": name, "Port": 66}}).status

        for port in (1, 2):  # A rolling deploy.
            self.register("bank", port, Tags=["team", "v1.team2", "team3"],
                          Ports=[{"Name": "rpc", "Port": port, "Default": True}])
            if port == 2:
                self.put("/v1/catalog/deregister", {"Node": "host", "ServiceID": "bank-1"})
            for name in ("team.bank", "team.BANK", "team.bank:rpc", "team2.bank"):
                self.assertEqual(status(name), 403, name)
            client = self.client(self.server).subscribe(ENDPOINTS, ["team.bank"])
            self.expect_ports(client, "team.bank", [port])
        for name in ("team4.bank", "team.bank:other", "team.consul"):
            self.assertEqual(status(name), 200, name)
            self.expect_ports(self.client(self.server).subscribe(ENDPOINTS, [name]), name, [66])
        self.assertEqual(status("team3.bank", ['service_prefix "team"', 'service "bank"']), 200)
        self.assertEqual(status("team.bank", ['service "team.bank"']), 200)
        self.assertEqual(status("team.bank"), 200)  # It exists now.

    def test_a_token_limits_what_a_stream_sees_until_its_revocation_ends_it(self):
        self.register("shop", 1)
        self.register("secret", 2)
        token = self.token_for("shop")
        secret = token["SecretID"]
        clients = [self.client(self.server, node=xds_wire.node(token=secret)),
                   self.client(self.agent, token=secret, node=xds_wire.node(token=MANAGER))]
        for client in clients:
            client.subscribe(CLUSTER, []).subscribe(ENDPOINTS, ["shop", "secret"])
            self.expect_ports(client, "shop", [1])
            self.expect_ports(client, "secret", [])
            eventually_equal(lambda one=client: list(one.latest(CLUSTER) or []), ["shop"])
        self.assertEqual(self.server.delete(f"/v1/acl/token/{token['AccessorID']}").status, 200)
        for client in clients:
            eventually_equal(lambda one=client: one.status, CODE.UNAUTHENTICATED)
        late = self.client(self.agent, token=secret).subscribe(LISTENER, ["shop"])
        eventually_equal(lambda: late.status, CODE.UNAUTHENTICATED)
        self.assertEqual(late.responses, [])
        self.assertNotIn(secret, self.cluster.logs())

    def test_a_client_that_does_not_read_skips_to_the_latest_state(self):
        def change(operations):
            self.put("/v1/txn", [{"Service": {"Verb": "set", "Node": "host", "Service": {
                "ID": f"big-{number}", "Service": "big", "Port": port,
                "Address": f"2001:db8:1:2:3:4:5:{number:x}"}}} for number, port in operations])

        self.register("other", 1)
        change((number, 1) for number in range(1, 61))
        names = ["big"]
        slow = xds_wire.BareStream(self.server.ports["grpc"])
        self.addCleanup(slow.close)
        slow.send(xds_wire.request(ENDPOINTS, names))
        fast = self.client(self.server).subscribe(ENDPOINTS, names)
        # Each state has 2 kB. The client's window and the server's buffer take 64 kB each.
        last = 90
        for port in range(2, last + 1):
            change([(1, port)])
            eventually_equal(lambda: (fast.endpoints("big") or [(0, 0)])[0][1], port)
        seen = []
        while last not in seen:
            seen += [xds_wire.endpoints_in(xds_wire.response(data).resources["big"])[0].port
                     for data in slow.receive()]
        self.assertLess(len(seen), 70)

    def test_a_rejection_is_logged_counted_and_a_problem_until_the_client_accepts(self):
        client = self.client(self.agent, node=xds_wire.node("picky"))
        client.rejection = "not to my taste"
        client.subscribe(ENDPOINTS, ["picked"])
        eventually(lambda: "xds_updates_rejected" in self.problems(self.agent), "no problem")
        self.assertEqual(self.metric(self.agent, 'conclave_xds_nacks{type="endpoint"}'), 1)
        eventually(lambda: 'node="picky" error="not to my taste"' in self.agent.log(), "no log")
        self.assertEqual(len(client.responses), 1)
        client.rejection = ""
        self.register("picked", 1)
        eventually_equal(lambda: self.metric(self.agent, "conclave_xds_streams_rejecting"), 0)

    def test_a_stream_beyond_a_limit_ends_and_releases_its_queries(self):
        for names, code in (([str(number) for number in range(20_000)], CODE.RESOURCE_EXHAUSTED),
                            ([f"a.b.c.{number}" for number in range(800)], CODE.RESOURCE_EXHAUSTED),
                            (["n" * 256], CODE.INVALID_ARGUMENT)):
            client = self.client(self.agent).subscribe(ENDPOINTS, names)
            eventually_equal(lambda one=client: one.status, code)
        for gauge in ("conclave_xds_watches", "conclave_xds_streams"):
            eventually_equal(lambda name=gauge: self.metric(self.agent, name), 0)
        eventually(lambda: "xds_limit_reached" in self.problems(self.agent), "no problem")

    def test_streams_with_many_names_leave_room_for_those_with_few(self):
        self.register("modest", 81)
        with AdsClient(f"127.0.0.1:{self.agent.ports['grpc']}") as first:
            first.subscribe(ENDPOINTS, [f"a{number}" for number in range(2000)])
            eventually_equal(lambda: self.metric(self.agent, "conclave_xds_watches"), 2000)
            second = self.client(self.agent)
            second.subscribe(ENDPOINTS, [f"b{number}" for number in range(1001)])
            eventually_equal(lambda: second.status, CODE.RESOURCE_EXHAUSTED)
            self.expect_ports(self.client(self.agent).subscribe(ENDPOINTS, ["modest"]), "modest",
                              [81])

    def test_a_client_with_many_streams_leaves_room_for_other_clients(self):
        self.register("frugal", 82)
        self.check_share_of_reserve()
        self.check_share_of_reserve()  # The first round has given its share back.

    def check_share_of_reserve(self):
        def watches():
            return self.metric(self.agent, "conclave_xds_watches")
        eventually_equal(watches, 0)
        with contextlib.ExitStack() as stack:
            def subscribe(names, **options):
                client = AdsClient(f"127.0.0.1:{self.agent.ports['grpc']}", **options)
                return stack.enter_context(client).subscribe(ENDPOINTS, names)
            for prefix, count in (("a", 2000), ("b", 1000)):
                subscribe([f"{prefix}{number}" for number in range(count)])
            eventually_equal(watches, 3000)
            for stream in range(25):
                subscribe([f"c{stream}-{number}" for number in range(15)])
            eventually_equal(watches, 3375)
            greedy = subscribe(["one-more"])
            eventually_equal(lambda: greedy.status, CODE.RESOURCE_EXHAUSTED)
            self.expect_ports(subscribe(["frugal"], token=MANAGER), "frugal", [82])

    def test_nothing_is_sent_without_a_server_and_a_stopping_server_ends_its_streams(self):
        self.register("lasting", 1)
        direct, relayed = (self.client(node).subscribe(ENDPOINTS, ["lasting"])
                           for node in self.nodes)
        for client in (direct, relayed):
            self.expect_ports(client, "lasting", [1])
        self.server.stop()
        eventually_equal(lambda: (direct.status, direct.details),
                         (CODE.UNAVAILABLE, "this node is stopping"))
        late = self.client(self.agent).subscribe(ENDPOINTS, ["lasting", "v1.lasting"])
        self.server.start()
        # The agent ends its streams if the restart takes long.
        eventually_equal(lambda: late.resume().endpoints("v1.lasting"), [])
        self.register("lasting", 2)
        for client in (relayed, late):
            eventually_equal(lambda one=client: len(one.resume().endpoints("lasting") or []), 2)
        self.assertEqual(len({one.version for one in relayed.responses}), 2)

    def test_consul_k8s_can_connect_log_in_and_log_out(self):
        key = self.enterContext(tempfile.TemporaryDirectory()) + "/key"
        openssl("genpkey", "-algorithm", "ed25519", "-out", key)
        self.put("/v1/acl/auth-method", {"Name": "pods", "Type": "jwt", "Config": {
            "JWTValidationPubKeys": [openssl("pkey", "-in", key, "-pubout").decode()],
            "JWTSupportedAlgs": ["EdDSA"]}})
        self.put("/v1/acl/binding-rule",
                 {"AuthMethod": "pods", "BindType": "service", "BindName": "sync"})
        claims = {"iat": int(time.time()), "exp": int(time.time()) + 600}
        text = ".".join(base64url(json.dumps(part).encode()) for part in ({"alg": "EdDSA"}, claims))
        with open(key + ".in", "w", encoding="ascii") as signed:
            signed.write(text)
        jwt = text + "." + base64url(openssl("pkeyutl", "-sign", "-rawin", "-inkey", key, "-in",
                                             key + ".in"))
        for node in self.nodes:
            channel = self.enterContext(open_channel(f"127.0.0.1:{node.ports['grpc']}"))

            def call(method, message=b"", on=channel):
                try:
                    return on.unary_unary(f"/hashicorp.consul.{method}")(message, timeout=60)
                except grpc.RpcError as error:
                    return error.code()

            self.assertEqual(call("dataplane.DataplaneService/GetSupportedDataplaneFeatures"), b"")
            self.assertEqual(call("serverdiscovery.ServerDiscoveryService/WatchServers"),
                             CODE.UNIMPLEMENTED)
            login = field(1, "pods") + field(3, field(1, "pod") + field(2, "a/b")) + field(6, "dc1")
            self.assertEqual(call("acl.ACLService/Login", login + field(2, jwt[:-8])), CODE.UNKNOWN)
            self.assertEqual(call("acl.ACLService/Login", field(1, "other") + field(2, jwt)),
                             CODE.UNAUTHENTICATED)
            token = first(call("acl.ACLService/Login", login + field(2, jwt)), 1)
            stored = f"/v1/acl/token/{first(token, 1).decode()}"
            self.assertIn('"pod":"a/b"', self.server.get(stored).json()["Description"])
            self.assertEqual(call("acl.ACLService/Logout"), CODE.INVALID_ARGUMENT)
            for _ in range(2):
                self.assertEqual(call("acl.ACLService/Logout", field(1, first(token, 2))), b"")
            self.assertEqual(self.server.get(stored).status, 403)
            self.assertEqual(node.get("/v1/agent/self").json()["DebugConfig"]["GRPCPort"], -1)


if __name__ == "__main__":
    unittest.main()
