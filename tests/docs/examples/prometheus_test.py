"""Debian's Prometheus, configured as the guides print it, finds the nodes and services."""

import json
import os
import re
import subprocess
from typing import Any
from unittest import mock

import guide_cluster
import prometheus
from guide_cluster import GuideHost
from reader import ROOT, Reader
from waiting import eventually, eventually_equal

TARGETS = "/v1/prometheus/targets"


def printed_configuration() -> str:
    pages = [ROOT / "docs/start/cluster.md", ROOT / "docs/use/discover.md"]
    text = "".join(page.read_text() for page in pages)
    return "".join(re.findall(r"(?ms)prometheus.yml <<'END'\n(.*?)^END", text))


def target_of(host: GuideHost) -> str:
    return f"{host.ip}:9107"


class Discovery(Reader):
    def setUp(self) -> None:
        self.enterContext(mock.patch.dict(
            os.environ, CONCLAVE_TEST_THRESHOLDS="failed_server=5s,dead_server=5s"))
        super().setUp()
        self.server = self.cluster.server

    def start_prometheus(self) -> None:
        """Only the intervals and the place of the rules differ from the guides."""
        text = printed_configuration().replace("15s", "2s")
        self.server.path("/srv/prometheus.yml").write_text(
            text.replace("/usr/share/conclave", f"{ROOT}/packaging"))
        process = self.enterContext(subprocess.Popen(self.server.inside(
            "prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=series",
            "--log.level=warn")))
        self.addCleanup(process.kill)

    def expect(self, query: str, values: dict[str, str]) -> None:
        def read() -> dict[str, str]:
            body = subprocess.run(
                self.server.inside("curl", "-fs", "--noproxy", "*", "127.0.0.1:9090/api/v1/query",
                                   "--data-urlencode", f"query={query}"),
                capture_output=True, check=False).stdout
            series = json.loads(body)["data"]["result"] if body else []
            return {one["metric"]["instance"]: one["value"][1] for one in series}
        eventually_equal(read, values, self.cluster, prometheus.DEADLINE_S)

    def register(self, **fields: Any) -> None:
        answer = self.web.request("PUT", "/v1/agent/service/register", {"Name": "web", **fields})
        self.assertEqual(answer.status, 200, answer.text())

    def targets(self, query: str, token: str | None = None) -> list[str]:
        groups = self.agent.request("GET", f"{TARGETS}?{query}", token=token).json()
        return sorted(target for group in groups for target in group["targets"])

    def test_nodes_are_scraped_from_their_join_until_an_operator_removes_them(self) -> None:
        self.start_prometheus()
        self.register(Port=9107, Tags=["metrics"], Locality={"Zone": "a"}, Meta={"git-ref": "1"})
        # Autopilot removes a dead read replica, however small the cluster is.
        self.cluster.server_settings += "\nread_replica = true"
        replica = self.cluster.add_server()
        victims = [self.agent, replica]
        nodes, alive = 'up{job="conclave"}', {target_of(self.server): "1"}
        self.expect(nodes, alive | {target_of(host): "1" for host in victims})
        self.expect(f'up{{job="web", zone="a", node="{self.agent.host}"}}',
                    {target_of(self.agent): "1"})

        for host in victims:
            host.node.crash()
        eventually_equal(lambda: self.server.request("GET", f"/v1/catalog/node/{replica.host}")
                         .json(), None, self.cluster, prometheus.DEADLINE_S)
        listed = self.server.request("GET", f"{TARGETS}?members").json()
        self.assertCountEqual([group["labels"]["__meta_conclave_role"] for group in listed],
                              ["server", "server", "agent"])
        self.expect(nodes, alive | {target_of(host): "0" for host in victims})
        self.expect('ALERTS{alertname="ConclaveNodeDown"}',
                    {target_of(host): "1" for host in victims})
        for host in victims:
            self.server.cli("force-leave", host.host)
        self.expect(nodes, alive)

    def test_parameters_permissions_and_listeners_select_the_targets(self) -> None:
        self.register(ID="portless", Tags=["metrics"])
        self.register(ID="tagged", Port=80, Tags=["metrics"], Check={"TTL": "1h"})
        self.register(ID="named", Address="2001:db8::1", Meta={"git-ref": "1"}, Ports=[
            {"Name": "http", "Port": 81, "Default": True}, {"Name": "metrics", "Port": 82}])
        instances = [f"{self.agent.ip}:80", "[2001:db8::1]:81"]
        members = sorted(map(target_of, (self.server, self.agent)))
        eventually_equal(lambda: self.targets(""), instances, self.cluster)
        for query, targets in {"tag=metrics": instances[:1], "port=metrics": ["[2001:db8::1]:82"],
                               "tag=metrics&port=metrics": [], "node-meta=rack:1": [],
                               "members": members, "members=false": instances}.items():
            self.assertEqual(self.targets(query), targets, query)
        (group,) = self.agent.request("GET", f"{TARGETS}?port=metrics").json()
        self.assertEqual(group["labels"]["__meta_conclave_service_metadata_git_ref"], "1")
        self.assertEqual(self.agent.request("GET", f"{TARGETS}?members&tag=a").status, 400)

        self.agent.configure("ports { metrics = 9108 }\nnode_meta { rack = \"1\" }")
        self.agent.cli("reload")
        eventually(lambda: self.targets("node-meta=rack:1"), "the reload has no effect")
        self.assertEqual(self.targets("members"), members)
        self.agent.configure('addresses { metrics = "127.0.0.1" }')
        self.agent.restart()
        eventually_equal(lambda: self.targets("members"), [target_of(self.server)], self.cluster)

        self.server.cli("cluster", "secure", "-hide-services")
        token = self.cluster.application("prometheus").token
        for query, targets in {"": instances, "members": [target_of(self.server)]}.items():
            self.assertEqual(self.targets(query), [])
            self.assertEqual(self.targets(query, token), targets)


if __name__ == "__main__":
    prometheus.require()
    guide_cluster.main()
