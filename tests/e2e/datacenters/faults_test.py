"""Two datacenters of three servers under faults, while clients work across the link.

CONCLAVE_FAULT_ROUNDS is how often each fault strikes, and CONCLAVE_SEED their order. With
CONCLAVE_OLD_BINARY, a datacenter of that earlier release is also upgraded and linked.
"""

import base64
import contextlib
import itertools
import os
import pathlib
import random
import tempfile
import threading
import unittest
import uuid

from datacenters import Datacenters
from seeded import SEED, dice
from waiting import eventually

MANAGER = "0c9f6d0e-3a51-4b8c-9d27-5e1f8a4b7c63"
CONFIG = {"primary_datacenter": "dc1", "acl": {
    "enabled": True, "default_policy": "deny",
    "tokens": {"initial_management": MANAGER, "agent": MANAGER, "replication": MANAGER}}}
SLOTS = 5


class Clients:
    """Clients in dc2, each with the rule that it checks."""

    def __init__(self, world):
        self.dc1, self.dc2 = world.all.values()
        self.narrow = self.dc1.new_token("narrow", 'key_prefix "narrow/" { policy = "write" }')
        self.numbers = itertools.count(1)
        self.acknowledged, self.tried, self.seen = set(), 0, 0

    def ask(self, method, target, body=None, token=MANAGER, headers=None):
        """Asks any server of dc2, and returns None if it fails."""
        with contextlib.suppress(OSError):
            answer = dice.choice(self.dc2.members).request(
                method, target, body, {"X-Consul-Token": token, **(headers or {})})
            return answer if answer.status < 500 else None
        return None

    def add(self):
        """No write is applied twice, with or without a request id. Each adds to its own key,
        because one that got no answer may still be applied after later ones."""
        self.tried += 1
        key = f"sum/{self.tried}"
        headers = {"X-Conclave-Request-Id": str(uuid.uuid4())} if self.tried % 2 else {}
        for _ in range(3 if headers else 1):
            if answer := self.ask("PUT", f"/v1/kv/{key}?add=1&dc=dc1", b"", headers=headers):
                assert answer.json() == 1, (key, answer.text())
                self.acknowledged.add(key)
                return True
        return False

    def check_sums(self):
        """No acknowledged write is lost, and no write at all was applied twice."""
        sums = {one["Key"]: base64.b64decode(one["Value"])
                for one in self.dc1.must("GET", "/v1/kv/sum/?recurse&consistent").json()}
        assert self.acknowledged <= sums.keys(), self.acknowledged - sums.keys()
        assert set(sums.values()) == {b"1"}, sums

    def transact(self):
        """Transaction n sets the key `last`, and one of the slots, to n."""
        number = next(self.numbers)
        keys = ("last", f"slot-{number % SLOTS}")
        return self.ask("PUT", "/v1/txn?dc=dc1", [
            {"KV": {"Verb": "set", "Key": f"shared/{key}", "Flags": number}} for key in keys])

    def read_mirror(self):
        """The mirror has whole transactions, and does not go back."""
        answer = self.ask("GET", "/v1/kv/shared/?recurse")
        if answer is None:
            return False
        assert answer.status == 200, "the mirror is empty"
        keys = {one["Key"]: one["Flags"] for one in answer.json()}
        last = keys["shared/last"]
        assert keys[f"shared/slot-{last % SLOTS}"] == last, keys
        assert last >= self.seen, f"the mirror went back from {self.seen} to {last}"
        is_new, self.seen = last > self.seen, last
        return is_new

    def overreach(self):
        """A token gets nothing that it lacks at home, and an unknown one nothing at all."""
        for token, where in itertools.product((self.narrow["SecretID"], str(uuid.uuid4())),
                                              ("dc1", "dc2")):
            answer = self.ask("PUT", f"/v1/kv/forbidden?dc={where}", b"", token)
            assert answer is None or answer.status == 403, answer.text()
        return self.ask("PUT", "/v1/kv/narrow/a?dc=dc1", b"", self.narrow["SecretID"])


class Faults(unittest.TestCase):
    def setUp(self):
        self.world = Datacenters(dc1={"count": 3, "config": CONFIG},
                                 dc2={"count": 3, "config": CONFIG})
        self.dc1, self.dc2 = self.world.all.values()
        self.dc1.token = self.dc2.token = MANAGER
        self.enterContext(self.world)
        self.world.join("dc2", "dc1")
        self.clients = Clients(self.world)
        self.dc2.wait_for("/v1/acl/token/self", token=self.clients.narrow["SecretID"])
        eventually(self.clients.transact, "no transaction", self.dc2)
        self.dc2.operate("mirror", "add", "-from", "dc1", "-source-token", MANAGER, "kv:shared/*")
        self.backup = str(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "backup"))
        self.successes, self.failures = {}, []

    def repeat(self, step, ended):
        try:
            while not ended.wait(0.02):
                self.successes[step] += bool(step())
        except Exception as error:  # noqa: BLE001 - The test's own thread raises it.
            self.failures.append(error)

    @contextlib.contextmanager
    def working(self):
        clients, ended = self.clients, threading.Event()
        self.successes = dict.fromkeys(
            (clients.add, clients.transact, clients.read_mirror, clients.overreach), 0)
        threads = [threading.Thread(target=self.repeat, args=(step, ended))
                   for step in self.successes]
        for thread in threads:
            thread.start()
        try:
            self.wait_for_progress()
            yield
            self.wait_for_progress()
        finally:
            ended.set()
            for thread in threads:
                thread.join()
            if self.failures:
                raise self.failures[0]
        clients.check_sums()

    def wait_for_progress(self):
        before = dict(self.successes)
        eventually(lambda: self.failures or all(self.successes[step] > count + 2
                                                for step, count in before.items()),
                   "a client makes no progress", self.dc2)

    def cut(self, *pair, both_ways=False):
        with self.working():
            self.world.network.cut(*pair, both_ways)
            self.dc2.wait_for("/v1/status/leader?dc=dc1", status=500)
            self.dc2.must("PUT", "/v1/kv/local", b"")
            self.world.network.heal()

    def delay(self):
        with self.working():
            self.world.network.delay_s = 0.05
            self.wait_for_progress()
            self.world.network.delay_s = 0

    def kill_leader(self, datacenter):
        with self.working():
            leader = datacenter.leader()
            leader.kill()
            self.wait_for_progress()
            leader.start(wait=False)
            datacenter.wait_until_complete()

    def restore(self, datacenter):
        """The mirror of a restored source must be told to follow. A restored mirror catches up."""
        clients = self.clients
        datacenter.operate("snapshot", "save", self.backup)
        saved = set(clients.acknowledged)
        with self.working():
            pass  # The clients write what the backup lacks.
        datacenter.operate("snapshot", "restore", self.backup)
        if datacenter is self.dc1:
            self.dc2.wait_for_mirror("stopped")
            self.assertTrue(self.dc2.keys("shared/"))
            self.dc2.operate("mirror", "resync", "-from", "dc1")
            clients.acknowledged = saved
        clients.seen = 0

    def test_no_write_is_doubled_and_the_mirror_is_a_past_state(self):
        faults = [lambda: self.cut("dc1", "dc2"), lambda: self.cut("dc2", "dc1"), self.delay,
                  lambda: self.kill_leader(self.dc1), lambda: self.kill_leader(self.dc2),
                  lambda: self.restore(self.dc1), lambda: self.restore(self.dc2)]
        rounds = int(os.environ.get("CONCLAVE_FAULT_ROUNDS", "1"))
        faults = faults * rounds + [lambda: self.cut("dc1", "dc2", both_ways=True)] * (rounds - 1)
        random.Random(SEED).shuffle(faults)
        for fault in faults:
            fault()
        eventually(lambda: self.dc2.keys("shared/") == self.dc1.keys("shared/"),
                   "the mirror differs", self.dc2)
        for key in ("sum/?recurse", "narrow/a"):
            self.assertEqual(self.dc2.call("GET", f"/v1/kv/{key}").status, 404)
        self.assertEqual(self.dc1.call("GET", "/v1/kv/local").status, 404)


@unittest.skipUnless(os.environ.get("CONCLAVE_OLD_BINARY"), "no earlier release is named")
class Versions(unittest.TestCase):
    def test_a_datacenter_links_once_its_servers_are_upgraded(self):
        world = Datacenters(dc1=1, dc2=3)
        new, old = world.all.values()
        agent = old.add_agent("agent")
        for node in (*old.members, agent):
            node.program = os.environ["CONCLAVE_OLD_BINARY"]
            node.extra["retry_join_wan"] = new.wan_addresses()
        with world:
            agent.start(wait=False).wait_until_listed()
            new.must("PUT", "/v1/kv/a", "new")
            self.assertNotEqual(new.run("join", "-wan", old.members[0].rpc_address).returncode, 0)
            for server in old.members:
                server.stop()
                server.program = None
                server.start(wait=False)
                old.wait_until_complete()
                old.write("a", "old", agent)
            old.operate("operator", "feature-level", "-raise")
            old.wait_for("/v1/kv/a?raw&dc=dc1", "new")
            new.wait_for("/v1/kv/a?raw&dc=dc2", "old")


if __name__ == "__main__":
    unittest.main()
