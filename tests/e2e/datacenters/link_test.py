"""Links between datacenters: how they are made and removed, and what the other end may do."""

import re
import socket
import struct
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from datacenters import Datacenter, Datacenters
from dns_tools import dig
from lock_client import LockClient
from server_process import free_port
from waiting import eventually

UNREACHABLE = "Remote DC has no server currently reachable"
WRITE = 'key_prefix "%s/" { policy = "write" }'


def names_at(datacenter):
    return sorted(datacenter.must("GET", "/v1/catalog/datacenters").json())


def crc32c(data):
    value = 0xFFFFFFFF
    for byte in data:
        value ^= byte
        for _ in range(8):
            value = value >> 1 ^ (0x82F63B78 if value & 1 else 0)
    return value ^ 0xFFFFFFFF


class RawPeer:
    """Speaks the protocol between nodes (docs/internals/protocol.md) to a port."""

    def __init__(self, port, purpose, details):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=60)
        self.input = self.socket.makefile("rb")
        self.socket.sendall(b"CNCLVE\1" + bytes([purpose]))
        self.send(details)
        self.answer = self.receive()

    def close(self):
        self.input.close()
        self.socket.close()

    def send(self, body):
        head = struct.pack("<II", len(body), crc32c(body))
        self.socket.sendall(head + struct.pack("<I", crc32c(head)) + body)

    def receive(self):
        return self.input.read(struct.unpack("<III", self.input.read(12))[0])

    def call(self, number, method):
        """Makes a call with an empty body, and returns the frame that ends it."""
        self.send(bytes([1, number, method, 0]))
        while True:
            frame = self.receive()
            if frame[0] == 1:  # A ping.
                self.send(bytes([3, frame[1], 0]))
            elif frame[1] == number:
                return frame


class OpenDatacenters(unittest.TestCase):
    def test_a_link_has_no_method_of_a_cluster(self):
        with Datacenters(dc1=1) as world:
            ports = world["dc1"].members[0].ports
            peer = RawPeer(ports["serf_wan"], 5, b'{"Datacenter": "dc9", "ClusterID": "other"}')
            self.addCleanup(peer.close)
            self.assertEqual(peer.answer[0], 0, peer.answer)
            for method in range(1, 20):
                self.assertIn(b"is not supported here", peer.call(2 * method + 1, method))
            for purpose in (1, 2, 3):  # Raft, its snapshots, and calls within a cluster.
                stranger = RawPeer(ports["serf_wan"], purpose, b"")
                self.addCleanup(stranger.close)
                self.assertIn(b"only accepts links", stranger.answer)

    def test_spokes_behind_nat_reach_each_other_through_a_hub(self):
        behind_nat = {"is_reachable": False}
        with Datacenters(hub=1, east=behind_nat, west=behind_nat) as world:
            hub, east, west = world.all.values()
            world.join("east", "hub")
            world.join("west", "hub")
            world.wait_for_path("east", "west")
            east.must("PUT", "/v1/kv/a?dc=west", "from east")
            self.assertEqual(hub.must("GET", "/v1/kv/a?raw&dc=west").text(), "from east")
            self.assertEqual(east.call("GET", "/v1/kv/a").status, 404)
            eventually(lambda: re.search(r"west +up .* via hub",
                                         east.run("cluster", "status").stdout), "it is down", east)
            east.operate("cluster", "status")

            self.assertIn("No path", east.run("lock", "-fair", "-datacenter=x", "a", "true").stderr)
            self.assertIn("at a node of west", east.run("doctor", "-datacenter=west").stderr)
            holder = LockClient(east.entrance().address, "/v1/lock/job?dc=west")
            self.assertTrue(holder.token(), holder.refusal)
            self.assertEqual(west.call("PUT", "/v1/lock/job?ttl=1m&wait=0s", b"").status, 409)
            holder.close()
            west.must("PUT", "/v1/lock/job?ttl=1m&wait=1m", b"")

            east.operate("cluster", "unlink", "west")
            for one, names in ((hub, ["east", "hub"]), (east, ["east", "hub"]), (west, ["west"])):
                eventually(lambda one=one, names=names: names_at(one) == names, "it is listed", one)
            world.join("west", "hub")
            east.wait_for("/v1/kv/a?raw&dc=west", "from east")

    def test_a_cut_ends_waiting_requests_and_services_fail_over(self):
        first = {"config": {"dns_config": {"datacenter_failover": True}}}
        with Datacenters(dc1=first, dc2=1, dc3=1) as world:
            here = world["dc1"]
            for number, name in ((2, "dc2"), (3, "dc3")):
                world.join(name, "dc1")
                world[name].must("PUT", "/v1/catalog/register", {
                    "Node": "n", "Address": f"10.0.0.{number}", "Service": {"Service": "web"}})

            def instances():
                everywhere = here.must("GET", "/v1/datacenters/service/web").json()
                return {one["Datacenter"]: len(one["Nodes"]) for one in everywhere}
            eventually(lambda: instances() == {"dc1": 0, "dc2": 1, "dc3": 1}, "one is missing",
                       here)

            world.network.cut("dc2", "dc1", both_ways=False)
            world.network.cut("dc2", "dc3")
            waiting = here.call("GET", "/v1/kv/none?dc=dc2&index=999999999&wait=10m")
            self.assertEqual((waiting.status, waiting.text()), (500, UNREACHABLE))
            eventually(lambda: dig(here.entrance().ports["dns"], "web.service.consul").addresses()
                       == ["10.0.0.3"], "DNS does not fail over", here)
            # Requests fail first. The status follows once dc3 has announced its own lost link.
            eventually(lambda: "Datacenter dc2 cannot be reached" in here.run("doctor").stdout,
                       "doctor does not notice", here)
            eventually(lambda: 'conclave_datacenter_down{datacenter="dc2"} 1'
                       in here.must("GET", "/metrics").text(), "the metric stays 0", here)
            world.network.heal()
            here.wait_for("/v1/kv/none?dc=dc2", status=404)

    def test_a_new_shared_key_is_backed_up_in_each_datacenter(self) -> None:
        keyed = {"config": {"encrypt": "pUqJrVyVRj5jsiYEkM/tFQ=="}}
        with tempfile.TemporaryDirectory() as folder, Datacenters(dc1=keyed, dc2=keyed) as world:
            world.join("dc2", "dc1")
            world["dc2"].operate("backup", "schedule", "-to", folder)
            self.assertIn("dc2: requested a backup", world["dc1"].operate("keyring", "-rotate"))

    def test_a_link_outlives_the_server_that_made_it(self):
        with Datacenters(dc1=1, dc2=3) as world:
            token = world["dc1"].operate("cluster", "link-token").strip()
            maker = world["dc2"].members[0]
            maker.run("cluster", "link", token).check_returncode()
            maker.kill()
            world.wait_for_path("dc2", "dc1")

    def test_requests_go_on_while_a_new_token_replaces_the_links(self):
        with Datacenters(dc1=3, dc2=1) as world:
            dc1, dc2 = world.all.values()

            def link():
                dc2.operate("cluster", "link", dc1.operate("cluster", "link-token").strip())

            def statuses():
                return {server.get("/v1/kv/none?dc=dc2").status for server in dc1.members}

            link()
            eventually(lambda: statuses() == {404}, "a server has no link", dc1)
            link()
            self.assertEqual(statuses(), {404})

    def test_a_hub_holds_requests_while_a_new_token_replaces_its_link(self):
        behind_nat = {"is_reachable": False}
        with Datacenters(hub=3, east=behind_nat, west=behind_nat) as world:
            hub, east, west = world.all.values()

            def link(spoke):
                spoke.operate("cluster", "link", hub.operate("cluster", "link-token").strip())

            link(east)
            link(west)
            world.wait_for_path("east", "west")

            def relink():
                for _ in range(3):
                    link(west)
                    time.sleep(3)  # The old links close meanwhile.

            with ThreadPoolExecutor() as pool:
                relinking = pool.submit(relink)
                while not relinking.done():
                    response = east.entrance().get("/v1/kv/none?dc=west")
                    self.assertEqual(response.status, 404, response.text())
                relinking.result()

    def test_wan_settings_that_lead_nowhere_do_not_keep_a_cluster_from_serving(self):
        config = {"retry_join_wan": [f"127.0.0.1:{free_port()}", "no address:at all"],
                  "retry_max_wan": 1, "retry_interval_wan": "100ms", "serf_wan": "192.0.2.1",
                  "primary_datacenter": "gone",
                  "acl": {"enabled": True, "tokens": {"initial_management": "root"}}}
        with Datacenter("dc1", config=config) as alone:
            alone.token = "root"
            eventually(lambda: "giving up on retry_join_wan" in alone.logs(), "it goes on", alone)
            alone.wait_for("/v1/kv/a", status=404)
            alone.must("PUT", "/v1/kv/a", "b")


class SecuredDatacenters(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(Datacenters(dc1=1, dc2={"is_reachable": False}))
        self.dc1, self.dc2 = self.world.all.values()

    def status_of(self, datacenter, target, token):
        return datacenter.call("PUT", f"/v1/kv/{target}", b"", token["SecretID"]).status

    def test_linking_keeps_what_each_had_and_tokens_get_no_more_than_at_home(self):
        dc1, dc2 = self.dc1, self.dc2
        dc1.secure()
        token = dc1.operate("cluster", "link-token").strip()
        self.assertIn("dc2 does not", dc2.run("cluster", "link", token).stderr)
        self.assertNotEqual(dc2.run("join", "-wan", dc1.wan_addresses()[0]).returncode, 0)
        dc2.secure()
        first, second = dc1.new_token("app", WRITE % "one"), dc2.new_token("app", WRITE % "two")

        refused = dc2.run("cluster", "link", token)
        self.assertEqual(refused.returncode, 1)
        self.assertIn('Both have a policy "app"', refused.stdout)
        self.assertEqual(names_at(dc1), ["dc1"])
        dc2.operate("cluster", "link", "-accept-clashes", token)
        self.world.wait_for_path("dc1", "dc2")
        dc2.wait_for("/v1/acl/token/self", token=first["SecretID"])
        for at, target, token, status in (
                (dc2, "one/a", first, 200), (dc2, "two/a", first, 403),
                (dc2, "two/a", second, 200), (dc2, "one/a", second, 403),
                (dc1, "one/a?dc=dc2", first, 200), (dc2, "one/a?dc=dc1", first, 200),
                (dc2, "two/a?dc=dc1", second, 403), (dc2, "a?dc=dc1", {"SecretID": dc2.token}, 403),
                (dc2, "a?dc=dc1", {"SecretID": ""}, 403)):
            self.assertEqual(self.status_of(at, target, token), status, (at.name, target))
        for path in ("acl-export", "mirror"):
            self.assertEqual(dc2.call("GET", f"/v1/internal/{path}?dc=dc1").status, 404)
        self.assertNotEqual(dc2.run("join", dc1.members[0].rpc_address).returncode, 0)

        dc2.token = dc1.token
        copy = dc2.must("GET", "/v1/acl/policy/name/app-dc1").json()
        self.assertEqual(dc2.call("PUT", f"/v1/acl/policy/{copy['ID']}", copy).status, 400)
        self.assertIn("exists only in this datacenter",
                      dc2.run("acl", "token", "create", "-policy-name", "app").stderr)
        dc1.operate("acl", "token", "admin")
        admin = dc1.must("GET", "/v1/acl/token/00000000-0000-0000-0000-000000000003").json()
        mistyped = dc1.run("cluster", "move-primary", "-token", admin["SecretID"], "dc9")
        self.assertIn("no datacenter", mistyped.stderr)
        self.assertNotIn("move-primary", dc1.must("GET", "/v1/acl/tokens").text())
        dc1.operate("cluster", "move-primary", "-token", admin["SecretID"], "dc2")
        dc1.must("DELETE", f"/v1/acl/token/{first['AccessorID']}")
        for one in (dc1, dc2):
            eventually(lambda one=one: one.report()["Primary"] == "dc2", "the primary stays", one)
            one.wait_for("/v1/acl/token/self", status=403, token=first["SecretID"])
        self.assertEqual(self.status_of(dc1, "two/a", second), 403)

        dc1.members[0].kill()
        dc1.members[0].start(wait=False)
        dc2.wait_for("/v1/kv/one/a?dc=dc1")
        self.assertIn("is the primary", dc1.run("cluster", "unlink", "dc2").stderr)
        dc2.operate("cluster", "unlink", "dc1")
        dc2.wait_for("/v1/kv/one/a?dc=dc1", "No path to datacenter", 500)
        dc1.must("GET", "/v1/kv/one/a")

    def test_a_restored_primary_keeps_the_newest_tokens(self) -> None:
        dc1, dc2 = self.dc1, self.dc2
        dc1.secure()
        dc2.secure()
        self.world.link("dc2", "dc1")
        revoked = dc1.new_token("old", WRITE % "one")
        file = f"{self.enterContext(tempfile.TemporaryDirectory())}/dc1.snap"
        dc1.operate("snapshot", "save", file)
        dc1.must("DELETE", f"/v1/acl/token/{revoked['AccessorID']}")
        newer = dc1.new_token("new", WRITE % "one")
        alias = dc1.run("snapshot", "restore", "-dry-run", file)
        self.assertIn("also change in dc2", alias.stdout)
        self.assertIn("tokens (1), policies (1)", alias.stderr)
        self.assertIn("shared with dc2", dc1.operate("restore", file))
        later = dc1.new_token("later", WRITE % "one")
        for one in (dc1, dc2):
            for token, status in ((later, 200), (newer, 200), (revoked, 403)):
                one.wait_for("/v1/acl/token/self", status=status, token=token["SecretID"])

    def test_a_restored_former_primary_keeps_the_deletions_of_its_successor(self) -> None:
        dc1, dc2 = self.dc1, self.dc2
        dc1.secure()
        dc2.secure()
        self.world.link("dc2", "dc1")
        revoked, kept = (dc1.new_token(name, WRITE % "one") for name in ("old", "kept"))
        local = dc1.new_token("local", WRITE % "one", Local=True)
        file = f"{self.enterContext(tempfile.TemporaryDirectory())}/dc1.snap"
        dc1.operate("snapshot", "save", file)
        dc1.operate("cluster", "move-primary", "dc2")
        dc1.must("DELETE", f"/v1/acl/token/{local['AccessorID']}")
        dc2.must("DELETE", f"/v1/acl/policy/{revoked['Policies'][0]['ID']}")
        dc2.must("DELETE", f"/v1/acl/token/{revoked['AccessorID']}")
        dc1.wait_for("/v1/acl/token/self", status=403, token=revoked["SecretID"])
        dc1.operate("snapshot", "restore", file)
        for token, status in ((local, 200), (kept, 200), (revoked, 403)):
            dc1.wait_for("/v1/acl/token/self", status=status, token=token["SecretID"])
        self.assertNotIn("old", [one["Name"] for one in dc1.must("GET", "/v1/acl/policies").json()])
        dc2.must("DELETE", f"/v1/acl/token/{kept['AccessorID']}")
        dc1.wait_for("/v1/acl/token/self", status=403, token=kept["SecretID"])

    def test_an_old_primary_follows_when_it_is_back(self):
        dc1, dc2 = self.dc1, self.dc2
        dc1.secure()
        dc2.secure()
        self.world.link("dc2", "dc1")
        dc2.token = dc1.token
        token = dc1.new_token("app", WRITE % "one")
        dc2.wait_for("/v1/acl/token/self", token=token["SecretID"])
        dc1.members[0].kill()
        self.assertIn("Nothing was changed", dc2.run("cluster", "move-primary", "dc2").stderr)
        dc2.operate("cluster", "move-primary", "-force", "dc2")
        dc2.must("DELETE", f"/v1/acl/token/{token['AccessorID']}")
        dc1.members[0].start(wait=False)
        self.world.wait_for_path("dc2", "dc1")
        dc2.operate("cluster", "move-primary", "dc2")
        dc1.wait_for("/v1/acl/token/self", status=403, token=token["SecretID"])

    def test_datacenters_that_are_secured_after_linking_share_no_tokens(self):
        self.world.join("dc2", "dc1")
        self.assertIn("would end its link", self.dc1.run("cluster", "secure", "-yes").stderr)
        self.world.link("dc2", "dc1")
        self.dc1.secure()
        self.dc2.secure()
        self.world.wait_for_path("dc2", "dc1")
        self.assertEqual(self.dc2.call("PUT", "/v1/kv/a?dc=dc1", b"").status, 403)
        self.assertEqual(self.dc2.call("PUT", "/v1/kv/a", b"", self.dc1.token).status, 403)
        self.dc2.must("PUT", "/v1/kv/a?dc=dc1", b"", self.dc1.token)


if __name__ == "__main__":
    unittest.main()
