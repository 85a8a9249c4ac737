"""Produces each state that refuses a request or hides an instance, and expects `why` to name it."""

import re
import signal
import unittest
import uuid
from collections.abc import Callable
from typing import Any

from datacenters import Datacenters
from server_process import ServerProcess, free_port
from waiting import eventually

ROOT, APP, LOST = (str(uuid.UUID(int=n << 100)) for n in (1, 2, 3))
APP_RULES = ('service "half" { policy = "read" } key_prefix "shop/" { policy = "read" } '
             'key_prefix "own/" { policy = "write" }')
# The arguments of `why`, a function that produces the state, and a pattern for the output.
Row = tuple[str, Callable[[], object], str]


def accessor(secret: str) -> str:
    return "a" + secret[1:]


class Why(unittest.TestCase):
    server: ServerProcess

    def call(self, method: str, path: str, body: object = None, token: str = ROOT) -> Any:
        answer = self.server.request(method, "/v1/" + path, body, {"X-Consul-Token": token})
        self.assertEqual(answer.status, 200, answer.body)
        return answer

    def put(self, path: str, body: object = b"", token: str = ROOT) -> Any:
        return self.call("PUT", path, body, token)

    def conclave(self, line: str) -> str:
        done = self.server.run(*line.split(), environment={"CONSUL_HTTP_TOKEN": ROOT})
        return str(done.stdout + done.stderr)

    def register(self, name: str, token: str = ROOT, **fields: object) -> None:
        self.put("agent/service/register", {"Name": name, "Port": 80, **fields}, token)

    def elsewhere(self, name: str, **check: object) -> None:
        self.put("catalog/register", {"Node": f"{name}-host", "Address": "127.0.0.2",
                                      "Service": {"Service": name, "Port": 80}, "Check": check})

    def acquire(self, key: str) -> str:
        session = self.put("session/create", {"LockDelay": "60s"}).json()["ID"]
        self.put(f"kv/{key}?acquire={session}")
        return str(session)

    def create_token(self, secret: str, rules: str) -> None:
        self.put("acl/policy", {"Name": accessor(secret), "Rules": rules})
        self.put("acl/token", {"AccessorID": accessor(secret), "SecretID": secret,
                               "Policies": [{"Name": accessor(secret)}]})

    def lose_token(self) -> None:
        self.create_token(LOST, 'service "orphan" { policy = "write" }')
        self.register("orphan", LOST, Check={"TTL": "1h", "Status": "passing"})
        self.call("DELETE", f"acl/token/{accessor(LOST)}")
        # A new agent token starts the full sync, which is otherwise a minute away.
        self.server.config["acl"]["tokens"]["agent"] = ROOT
        self.server.command()
        self.server.signal(signal.SIGHUP)

    def restart_with(self, **storage: object) -> None:
        self.server.stop()
        self.server.config["storage"] = storage
        self.server.start(wait=False)

    def instances(self) -> list[Row]:
        register, put = self.register, self.put
        probe = {"TCP": f"127.0.0.1:{free_port()}", "Interval": "1000h"}
        warned = {"TTL": "1h", "Status": "warning"}
        return [
            ("web", lambda: register("web", Check=probe), "is failing.*refused"),
            ("mute", lambda: register("mute", Check={"TTL": "1h"}), "no TTL update"),
            ("slow", lambda: register("slow", Check=warned), "A warning hides"),
            ("slow", lambda: register("slow", Weights={"Passing": 1, "Warning": 0}), "weight.*0"),
            ("a.b", lambda: register("a.b"), "DNS cannot serve"),
            ("db", lambda: register("db", Address="localhost:80"), "Address has a port"),
            ("db", lambda: register("db", Address="localhost"), "not an IP address"),
            ("db", lambda: register("db", Port=70000), "Port is not between"),
            ("db", lambda: register("db"), "without a token see 0 of 1 instance. So does DNS"),
            ("db", lambda: put("agent/maintenance?enable=true&reason=kernel"),
             "in maintenance(.|\n)*service_down.*Maintenance.*kernel"),
            ("db", lambda: put("agent/service/maintenance/db?enable=true&reason=disk"),
             "-service=db(.|\n)*service_down.*Maintenance.*disk"),
            ("db", lambda: put("agent/service/deregister/db"), "was deregistered"),
            ("down", lambda: self.elsewhere("down", CheckID="serfHealth", Status="critical"),
             "agent on down-host is unreachable"),
            ("ghost", lambda: self.elsewhere("ghost", CheckID="serfHealth", Status="passing"),
             "node_without_agent"),
            ("idle", lambda: self.elsewhere("idle", CheckID="c", ServiceID="idle",
                                            Definition=probe), "is not run"),
            (f"-token={APP} half", lambda: register("half"), "Instances are hidden.*node:read"),
            (f"-token={APP} secret", lambda: register("secret"), "lacks service:read"),
            ("orphan", self.lose_token, "catalog_sync_failing.*service=orphan was deleted"),
            ("orphan", lambda: put("agent/check/fail/service:orphan"),
             "registered orphan, which the catalog does not show"),
            ("orphan", lambda: register("orphan", Check={"TTL": "1h"}),
             "(?s)^Service orphan(?!.*catalog_sync_failing)"),
        ]

    def requests(self) -> list[Row]:
        put = self.put
        return [
            (f"-token={APP} shop/a", lambda: put("kv/shop/a"), "lacks key:write"),
            (f"-token={APP} own/b", lambda: put("kv/own/a", token=APP), "this token is .* full"),
            ("full/b", lambda: put("kv/full/a"), 'prefix "full/" is .* full'),
            (f"-token={APP} full/b", lambda: None, "(?s)^(?!.*quota).*lacks key:read"),
            ("held", lambda: self.acquire("held"), "is locked.* by session"),
            ("late", lambda: put("session/destroy/" + self.acquire("late/.lock")), "lock-delay"),
            ("fair", lambda: put("lock/fair?ttl=1h"), "is held by"),
            ("bad", lambda: self.conclave("once -per=366d bad -- false"), "only with -retry"),
            ("done", lambda: self.conclave("once -per=366d done -- true"), "does not run again"),
            ("mail", lambda: put("queue/mail?delay=1h", "x"), "1 delayed"),
            ("free", lambda: put("snapshot?grace=10m", self.call("GET", "snapshot").body),
             "grace period"),
            ("new", lambda: self.restart_with(free_space_min_bytes=1 << 50),
             "disk_reserve_reached"),
        ]

    def expect(self, arguments: str, pattern: str) -> None:
        def is_named() -> bool:
            nonlocal output
            output = self.conclave("why " + arguments)
            return bool(re.search(pattern, output))
        output = ""
        eventually(is_named, lambda: f"why {arguments} does not match {pattern!r}:\n{output}")

    def test_each_state_is_named(self) -> None:
        self.server = ServerProcess({
            "acl": {"enabled": True, "default_policy": "deny",
                    "tokens": {"initial_management": ROOT}},
            "storage": {"key_quotas": {"full/": {"keys": 1}},
                        "token_quotas": {accessor(APP): {"keys": 1}}}})
        self.addCleanup(self.server.close)
        self.server.start(wait=False)
        self.expect(self.server.node, "all its checks pass")
        self.create_token(APP, APP_RULES)
        for arguments, produce, pattern in self.instances() + self.requests():
            with self.subTest(pattern):
                produce()
                self.expect(arguments, pattern)

    def test_a_mirror_is_named_through_an_agent(self) -> None:
        with Datacenters(dc1=1, dc2=1) as world:
            here = world.all["dc2"]
            self.server = here.add_agent("agent").start(wait=False).wait_until_listed()
            world.join("dc2", "dc1")
            here.operate("mirror", "add", "-from", "dc1", "kv:config/*")
            self.expect("config/a", "mirrored from datacenter dc1 and read-only")


if __name__ == "__main__":
    unittest.main()
