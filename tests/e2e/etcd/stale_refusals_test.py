"""A server that has missed a token and has no leader must not refuse that token, because clients
take a refusal as final. Oracle: "Security" in docs/reference/etcd.md."""

import json
import unittest
from concurrent.futures import ThreadPoolExecutor

from closed_server import CLOSED, MANAGER, UNKNOWN_SECRET
from etcd_client import Etcd, EtcdCluster, EtcdError, code_of, gateway, prefix
from waiting import eventually

RULES = 'acl = "write" operator = "read" key_prefix "" { policy = "write" }'


def watch(etcd):
    """The status with which the stream ends, or whether the watch is created."""
    try:
        stream = etcd.watch(key="app/a")
    except EtcdError as error:
        return error.code
    stream.close()
    return "cancelled" if stream.created.get("canceled") else "OK"


class StaleRefusals(unittest.TestCase):
    def make(self, member, what, **members):
        answer = member.put(f"/v1/acl/{what}", json.dumps(members),
                            headers={"X-Consul-Token": MANAGER})
        self.assertEqual(answer.status, 200, answer.text())
        return answer.json()

    def outcomes(self, member, user_token, token):
        """All requests are made at once, because each may wait for a leader."""
        user = self.enterContext(Etcd(member.etcd_address, user_token))
        operator = self.enterContext(Etcd(member.etcd_address, token))

        def http(method, target, token=token):
            return member.request(method, target, headers={"X-Consul-Token": token}).status

        requests = {
            "put": lambda: code_of(user.put, "app/a"),
            "serializable read": lambda: code_of(user.get, "app/a", serializable=True),
            "status": lambda: code_of(user.call, "Status"),
            "watch": lambda: watch(user),
            "snapshot": lambda: code_of(operator.collect, "Snapshot"),
            "HTTP read": lambda: http("GET", "/v1/kv/?keys"),
            "HTTP write": lambda: http("PUT", "/v1/kv/a"),
            "HTTP snapshot": lambda: http("GET", "/v1/snapshot"),
            "HTTP operator": lambda: http("GET", "/v1/operator/usage"),
            "HTTP etcd view": lambda: http("GET", "/v1/etcd/leases"),
        }
        with ThreadPoolExecutor(len(requests)) as pool:
            return dict(zip(requests, pool.map(lambda request: request(), requests.values()),
                            strict=True))

    def test_a_refusal_waits_for_a_leader(self):
        acl = {**CLOSED, "tokens": {**CLOSED["tokens"], "default": MANAGER}}
        cluster = self.enterContext(EtcdCluster(3, {
            "acl": acl, "autopilot": {"cleanup_dead_servers": False}}))
        behind = cluster.followers()[0]
        behind.kill()
        leader = cluster.wait_for_leader()
        with Etcd(leader.etcd_address, MANAGER) as etcd:
            etcd.add_user("root", "root-password", "root")
            etcd.add_user("ann", "user-password", "app", permType="READWRITE", **prefix("app/"))
            etcd.call("AuthEnable")
            user_token = etcd.log_in("ann", "user-password")
        policy = self.make(leader, "policy", Name="operator", Rules=RULES)
        token = self.make(leader, "token", Policies=[{"ID": policy["ID"]}])["SecretID"]
        others = cluster.running()
        for member in others:
            member.kill()

        behind.start(wait=False)
        eventually(lambda: gateway(behind.etcd_address, "/version") and behind.get("/metrics"),
                   "the ports stay closed", cluster)
        found = self.outcomes(behind, user_token, token)
        self.maxDiff = None
        self.assertEqual(found, {name: 500 if "HTTP" in name else "UNAVAILABLE" for name in found})

        others[0].start(wait=False)
        cluster.wait_for_leader()
        allowed = {name: 200 if "HTTP" in name else "OK" for name in found}
        eventually(lambda: self.outcomes(behind, user_token, token) == allowed,
                   "the tokens do not work", cluster)
        refused = self.outcomes(behind, user_token[:-4] + "0000", UNKNOWN_SECRET)
        self.assertEqual(refused, {
            **{name: 403 if "HTTP" in name else "UNAUTHENTICATED" for name in found},
            "watch": "cancelled", "snapshot": "PERMISSION_DENIED"})


if __name__ == "__main__":
    unittest.main()
