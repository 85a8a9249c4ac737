"""An application with a key and a lock in each protocol. It uses the ports of its own host."""

import contextlib
import json
from collections.abc import Iterator
from typing import Any

import zookeeper_wire as wire
from bare_host import BareHost
from etcd_client import base64_of
from http_client import request
from zookeeper_client import ZooKeeper, connect

PORTS = 'ports { etcd = 2379, zookeeper = 2181 }\nzookeeper { max_session_timeout = "1h" }'
LEASE_S = 1800  # No test takes this long, so nothing needs renewal.
# The examples of the manual work on "shop". These names only look like its keys.
KEY, ETCD_KEY, ZNODE = "shopping/cart", "/registry/secrets/prod/shop", "/shopping"
RULES = """key_prefix "shopping/" { policy = "write" }
session "shopping" { policy = "write" } node "shopping" { policy = "write" }
etcd = "write" znode_prefix "" { policy = "write" }"""


class Application:
    def __init__(self, host: BareHost, keyspaces: set[str]) -> None:
        """It always uses Consul's keys, and "etcd" and "zookeeper" while they are in the set."""
        self.host, self.test, self.keyspaces = host, host.test, keyspaces
        host.cli("acl", "policy", "create", "-name=shopping", "-rules", RULES)
        self.token = json.loads(host.cli("acl", "token", "create", "-policy-name=shopping",
                                         "-format=json"))["SecretID"]
        self.version = 0
        self.zookeeper_session: dict[str, Any] = {}
        self.was_restored = False

        self.ask("PUT", "/v1/catalog/register", {"Node": "shopping", "Address": "127.0.0.1"})
        self.session = self.ask("PUT", "/v1/session/create",
                                {"Node": "shopping", "NodeChecks": [], "Checks": []})["ID"]
        self.ask("PUT", f"/v1/kv/{KEY}-lock?acquire={self.session}")
        self.fence = self.ask("PUT", f"/v1/lock/{KEY}?ttl={LEASE_S}s")
        if "etcd" in keyspaces:
            self.lease = self.ask("POST", "/v3/lease/grant", {"TTL": LEASE_S})["ID"]
            self.put_etcd(f"{ETCD_KEY}-lock", "", lease=self.lease)
        if "zookeeper" in keyspaces:
            with self.zookeeper() as client:
                client.create(ZNODE)
                client.create(f"{ZNODE}/lock", flags=wire.EPHEMERAL)
        self.write()

    def ask(self, method: str, path: str, body: object = None, status: int = 200) -> Any:
        port, header = (2379, "Authorization") if "/v3/" in path else (8500, "X-Consul-Token")
        with self.host.visited():
            answer = request(f"127.0.0.1:{port}", method, path, body and json.dumps(body),
                             {header: self.token})
        self.test.assertEqual(answer.status, status, f"{method} {path}: {answer.body}")
        return answer.json() if answer.body and status == 200 else None

    def put_etcd(self, key: str, value: str, **options: str) -> None:
        self.ask("POST", "/v3/kv/put",
                 {"key": base64_of(key), "value": base64_of(value), **options})

    def get_etcd(self, key: str) -> dict[str, str]:
        return self.ask("POST", "/v3/kv/range", {"key": base64_of(key)}).get("kvs", [{}])[0]

    @contextlib.contextmanager
    def zookeeper(self) -> Iterator[ZooKeeper]:
        with self.host.visited():
            client = connect("127.0.0.1:2181", timeout_ms=LEASE_S * 1000, **self.zookeeper_session)
        self.zookeeper_session = {"session": client.session, "password": client.password}
        try:
            client.auth("token", self.token)
            client.sync(ZNODE)
            yield client
        finally:
            client.drop()

    def write(self) -> None:
        self.version += 1
        self.ask("PUT", f"/v1/kv/{KEY}", self.version)
        if "etcd" in self.keyspaces:
            self.put_etcd(ETCD_KEY, str(self.version))
        if "zookeeper" in self.keyspaces:
            with self.zookeeper() as client:
                client.set(ZNODE, str(self.version))

    def expect_restore(self, version: int) -> None:
        """A restore of everything revokes fair locks and ends ZooKeeper's sessions."""
        self.version, self.was_restored, self.zookeeper_session = version, True, {}

    def check(self) -> None:
        """It has its last values and its locks, and still no access to the keys of others."""
        equal = self.test.assertEqual
        equal(self.ask("GET", f"/v1/kv/{KEY}?raw"), self.version)
        equal(self.ask("GET", f"/v1/kv/{KEY}-lock")[0].get("Session"), self.session)
        self.ask("PUT", f"/v1/lock/{KEY}?ttl=10s&wait=1ms", status=409)
        if not self.was_restored:
            self.ask("PUT", f"/v1/lock/{KEY}/renew?fence={self.fence}")
        if "etcd" in self.keyspaces:
            equal(self.get_etcd(ETCD_KEY).get("value"), base64_of(str(self.version)))
            equal(self.get_etcd(f"{ETCD_KEY}-lock").get("lease"), self.lease)
        if "zookeeper" in self.keyspaces:
            with self.zookeeper() as client:
                equal(int(client.get(ZNODE)[0]), self.version)
                self.test.assertTrue(self.was_restored or client.exists(f"{ZNODE}/lock"))
        self.ask("PUT", "/v1/kv/shop/intruder", status=403)
