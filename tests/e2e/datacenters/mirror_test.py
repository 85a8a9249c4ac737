"""Mirrors of keys and services: readable while their source is down, and never emptied."""

import pathlib
import tempfile
import unittest

from datacenters import Datacenters
from dns_tools import dig
from waiting import eventually

MANAGER = "0c9f6d0e-3a51-4b8c-9d27-5e1f8a4b7c63"
READ = ('key_prefix "config/" { policy = "read" } service "pay" { policy = "read" } '
        'node_prefix "" { policy = "read" } key_prefix "half/" { policy = "read" } '
        'key "half/secret" { policy = "deny" }')
INSTANCE = {"Node": "far", "Address": "10.0.0.7", "Service": {"Service": "pay", "Port": 80}}


class Mirrors(unittest.TestCase):
    def test_they_answer_while_the_source_is_down(self):
        with Datacenters(dc1=1, dc2=1) as world:
            source, here = world.all.values()
            agent = here.add_agent("agent").start(wait=False).wait_until_listed()
            world.join("dc2", "dc1")
            source.must("PUT", "/v1/kv/config/a", "old")
            source.must("PUT", "/v1/catalog/register", INSTANCE)
            here.must("POST", "/v1/query", {"Name": "pay", "Service": {
                "Service": "pay", "Failover": {"NearestN": 1}}})
            here.operate("mirror", "add", "-from", "dc1", "kv:config/*", "service:pay")
            index = here.must("GET", "/v1/kv/config/a").index()
            here.must("PUT", "/v1/kv/config/a?dc=dc1", "new")
            self.assertEqual(here.must("GET", f"/v1/kv/config/a?raw&index={index}").text(), "new")
            refused = here.call("PUT", "/v1/kv/config/a", "mine")
            self.assertEqual(refused.status, 409)
            self.assertIn("mirrored from datacenter dc1", refused.text())
            self.assertEqual(here.call("PUT", "/v1/kv/config/a?touch&ttl=1m", b"").status, 409)
            cycle = source.run("mirror", "add", "-overwrite", "-from", "dc2", "kv:config/*")
            self.assertIn("only their owner", cycle.stderr)

            for server in (*source.members, *here.members):
                server.kill()
            here.members[0].start(wait=False)
            self.assertIn("X-Conclave-Mirror-Age",
                          here.wait_for("/v1/kv/config/a?raw", "new").headers)
            health = here.must("GET", "/v1/health/service/pay?dc=dc1&stale")
            self.assertEqual(health.json()[0]["Node"]["Address"], "10.0.0.7")
            self.assertGreater(int(health.headers["X-Conclave-Mirror-Age"]), 0)
            self.assertEqual(here.call("GET", "/v1/health/service/pay?dc=dc1").status, 500)
            self.assertEqual(here.must("GET", "/v1/health/service/pay").json(), [])
            for name in ("pay.service.dc1.consul", "pay.query.consul"):
                eventually(lambda name=name: dig(agent.ports["dns"], name).addresses()
                           == ["10.0.0.7"], f"{name} is not found", here)

            source.members[0].start()
            source.must("PUT", "/v1/catalog/deregister", {"Node": "far"})
            source.must("DELETE", "/v1/kv/config/a")
            here.wait_for("/v1/kv/config/a", status=404)
            here.wait_for("/v1/health/service/pay?dc=dc1&stale", "[]")
            here.operate("mirror", "remove", "-from", "dc1")
            here.must("PUT", "/v1/kv/config/a", "mine")

    def test_a_lost_permission_or_a_restore_stops_them_with_their_data(self):
        config = {"primary_datacenter": "dc1", "acl": {
            "enabled": True, "default_policy": "deny",
            "tokens": {"initial_management": MANAGER, "agent": MANAGER, "replication": MANAGER}}}
        world = Datacenters(dc1={"config": config}, dc2={"config": config})
        source, here = world.all.values()
        source.token = here.token = MANAGER
        with world, tempfile.TemporaryDirectory() as scratch:
            world.join("dc2", "dc1")
            token = source.new_token("mirror", READ)
            backup = str(pathlib.Path(scratch, "backup.snap"))
            source.operate("snapshot", "save", backup)
            source.must("PUT", "/v1/kv/config/a?flags=1", b"")
            source.must("PUT", "/v1/kv/half/secret", b"")
            source.must("PUT", "/v1/catalog/register", INSTANCE)
            add = ("mirror", "add", "-from", "dc1", "-source-token", token["SecretID"])
            self.assertIn("Permission denied", here.run(*add, "kv:secret/*").stderr)
            self.assertIn("Permission denied", here.run(*add, "kv:half/*").stderr)
            self.assertEqual(here.report()["Mirrors"], [])
            here.operate(*add, "kv:config/*", "service:pay")
            anonymous = here.must("GET", "/v1/health/service/pay?dc=dc1&stale", token="")
            self.assertEqual(anonymous.json(), [])
            everywhere = here.must("GET", "/v1/datacenters/service/pay", token="").json()
            self.assertEqual([one["Nodes"] for one in everywhere], [[], []])
            self.assertEqual(here.call("GET", "/v1/kv/config/a", token="").status, 403)

            policy = f"/v1/acl/policy/{token['Policies'][0]['ID']}"
            source.must("PUT", policy, {"Name": "mirror", "Rules": ""})
            source.must("PUT", "/v1/kv/config/b?flags=2", b"")
            self.assertIn("Permission denied", here.wait_for_mirror("stopped")["Problem"])
            self.assertEqual(here.keys("config/"), {"config/a": 1})
            source.must("PUT", policy, {"Name": "mirror", "Rules": READ})
            eventually(lambda: len(here.keys("config/")) == 2, "it does not go on", here)

            source.operate("snapshot", "restore", backup)
            self.assertIn("restored", here.wait_for_mirror("stopped")["Problem"])
            self.assertEqual(here.keys("config/"), {"config/a": 1, "config/b": 2})
            here.operate("mirror", "resync", "-from", "dc1")
            self.assertEqual(here.keys("config/"), {})


if __name__ == "__main__":
    unittest.main()
