"""Dashboards built for Consul work: a real Prometheus scrapes three servers and evaluates the panel
queries.

Oracle: the expressions of "Consul Server Monitoring" (Grafana dashboard 13396, also in Consul's
repository), and the key metrics in Consul's telemetry reference.
"""

import json
import math
import unittest

import prometheus
from cluster import Cluster
from dns_tools import dig, missing_tools

prometheus.require()

PANELS = [
    "consul_raft_commitTime",
    "rate(consul_raft_apply[5m])",
    "consul_raft_leader_lastContact != 0",
    "rate(consul_raft_state_candidate[1m])",
    "rate(consul_raft_state_leader[1m])",
    "consul_autopilot_healthy",
    "rate(consul_dns_domain_query_count[5m])",
    "consul_dns_domain_query",
    "consul_dns_ptr_query",
    "rate(consul_kvs_apply_count[5m])",
    "consul_kvs_apply",
    "consul_txn_apply",
    "rate(consul_acl_ResolveToken_count[5m])",
    "rate(consul_acl_apply_count[5m])",
    "rate(consul_catalog_register_count[5m])",
    "rate(consul_catalog_deregister_count[5m])",
    "consul_catalog_register",
    "consul_catalog_deregister",
]
# NaN without access control, as in Consul.
WITHOUT_VALUE = ["consul_acl_ResolveToken", "consul_acl_apply"]
# Expressions that alerts use, and the values expected here.
FACTS = {
    "max(consul_autopilot_healthy)": 1,
    "max(consul_autopilot_failure_tolerance)": 1,
    "max(consul_raft_peers)": 3,
    "sum(consul_server_isLeader)": 1,
    'max(consul_members_servers{datacenter="dc1"})': 3,
    'max(consul_members_clients{datacenter="dc1"})': 0,
    'min(consul_state_nodes{datacenter="dc1"})': 4,
    'min(consul_state_services{datacenter="dc1"})': 2,
    'min(consul_state_service_instances{datacenter="dc1"})': 4,
    'min(consul_state_kv_entries{datacenter="dc1"})': 3,
    'min(conclave_state_checks{status="critical"})': 1,
    "count(0 < conclave_disk_free_bytes < conclave_disk_size_bytes)": 3,
    "count(consul_runtime_sys_bytes > 1e6)": 3,
    "count(consul_client_rpc)": 3,
}


class Dashboards(unittest.TestCase):
    def test_panels_and_alerts_made_for_consul_have_data(self):
        self.assertEqual(missing_tools("dig"), [])
        config = {"telemetry": {"prometheus_retention_time": "60s"}}
        with Cluster(3, config=config) as cluster:
            found = prometheus.Prometheus()
            self.addCleanup(found.close)
            found.run(json.dumps({
                "global": {"scrape_interval": "1s"},
                "scrape_configs": [{
                    "job_name": "consul",
                    "metrics_path": "/v1/agent/metrics",
                    "params": {"format": ["prometheus"]},
                    "static_configs": [{"targets": [m.address for m in cluster.members]}],
                }]}))
            self.use(cluster)
            for expression in PANELS:
                found.wait_for(lambda: self.has_data(found, cluster, expression),
                               lambda: f"{expression}: {found.ask('query', query=expression)}")
            for expression in WITHOUT_VALUE:
                self.assertTrue(found.ask("query", query=expression)["result"], expression)
            for expression, value in FACTS.items():
                found.wait_for(lambda: self.values(found, expression) == [value],
                               lambda: f"{expression} = {value}: {self.values(found, expression)}")

    @staticmethod
    def values(found, expression):
        data = found.ask("query", query=expression) or {"result": []}
        return [float(series["value"][1]) for series in data["result"]]

    def has_data(self, found, cluster, expression):
        self.use(cluster)
        return any(not math.isnan(value) for value in self.values(found, expression))

    def use(self, cluster):
        """Sends requests of every kind. Timer metrics expire after a few seconds."""
        server = cluster.members[0]
        for n in range(3):
            self.assertEqual(server.put(f"/v1/kv/key{n}", "value").status, 200)
        server.put("/v1/txn", [{"KV": {"Verb": "set", "Key": "key0", "Value": ""}}])
        host = {"Node": "host", "Address": "192.0.2.1"}
        check = {"Name": "web", "Status": "critical", "ServiceID": "web"}
        server.put("/v1/catalog/register", {**host, "Service": {"Service": "web"}, "Check": check})
        server.put("/v1/catalog/register", {"Node": "gone", "Address": "192.0.2.2"})
        server.put("/v1/catalog/deregister", {"Node": "gone"})
        port = server.ports["dns"]
        dig(port, "web.service.consul")
        dig(port, "1.2.0.192.in-addr.arpa", "PTR")


if __name__ == "__main__":
    unittest.main()
