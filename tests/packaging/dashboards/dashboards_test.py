"""Runs every query of packaging/grafana in a real Prometheus that scrapes two clusters: one on its
metrics listener, and one on its HTTP API."""

import concurrent.futures
import contextlib
import json
import pathlib
import re
import unittest

import prometheus
from http_client import request
from server_process import ServerProcess, free_port
from waiting import eventually
from zookeeper_client import connect

DASHBOARDS = sorted((pathlib.Path(__file__).resolve().parents[3] / "packaging/grafana").glob("*"))
# The clusters of this test have no followers and no agents, and need not have a problem.
MAY_BE_EMPTY = {"Time since last leader contact", "Agent switches to another server", "Problems",
                "Problems over time"}


def queries():
    for path in DASHBOARDS:
        for panel in json.loads(path.read_text())["panels"]:
            if panel["type"] != "row":
                assert panel["targets"], panel["title"]
                yield from ((panel["title"], target["expr"]) for target in panel["targets"])


def cluster_id(server):
    found = re.search(r'conclave_node_info.*cluster_id="([^"]+)"', server.get("/metrics").text())
    return found and found[1]


def fill(server, pool):
    """Gives every panel something to show."""
    server.put("/v1/agent/service/register", {"Name": "web", "Check": {"TTL": "10m"}})
    server.put("/v1/session/create", {})
    fence = server.put("/v1/lock/short?ttl=10m").text().strip()
    server.delete(f"/v1/lock/short?fence={fence}")
    server.put("/v1/lock/busy?ttl=10m")
    pool.submit(server.put, "/v1/lock/busy?ttl=10m&wait=5m", timeout=300)
    server.put("/v1/queue/q?attempts=1", "x")
    task = server.put("/v1/queue/q/take").headers["X-Conclave-Task"]
    server.put(f"/v1/queue/q/return?task={task}")
    for name, code in (("good", 0), ("bad", 1)):
        fence = server.put(f"/v1/once/{name}?per=24h").text().strip()
        server.put(f"/v1/once/{name}/end?fence={fence}&exit={code}")
    server.put("/v1/once/running?per=24h&ttl=10m")
    ports = server.config["ports"]
    request(f"127.0.0.1:{ports['etcd']}", "POST", "/v3/kv/range", {"key": "YQ=="})
    with connect(f"127.0.0.1:{ports['zookeeper']}") as zookeeper:
        zookeeper.create("/a")


class Dashboards(unittest.TestCase):
    def test_each_panel_has_data_and_shows_only_the_chosen_cluster(self):
        with contextlib.ExitStack() as stack:
            # Entered first, so that it waits for its requests after the servers have stopped.
            pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor())
            one, other = (stack.enter_context(ServerProcess(
                {"ports": {name: free_port() for name in ("metrics", "etcd", "zookeeper")}}))
                for _ in range(2))
            instances = {one: f"127.0.0.1:{one.config['ports']['metrics']}", other: other.address}
            scraper = stack.enter_context(contextlib.closing(prometheus.Prometheus()))
            scraper.run(json.dumps({"scrape_configs": [{
                "job_name": "conclave", "scrape_interval": "1s",
                "static_configs": [{"targets": list(instances.values())}]}]}))

            def results(expr, cluster):
                expr = expr.replace("$cluster", cluster).replace("$__rate_interval", "5m")
                data = scraper.ask("query", query=expr)
                return data and data["result"]

            def empty_panels(server):
                for verb in ("pass", "fail"):
                    server.put(f"/v1/agent/check/{verb}/service:web")
                server.put("/v1/kv/a", "b")
                cluster = cluster_id(server)
                return [title for title, expr in queries()
                        if title not in MAY_BE_EMPTY and not results(expr, cluster)]

            for server in instances:
                fill(server, pool)
                eventually(lambda server=server: cluster_id(server))
            scraper.wait_for(lambda: results("count(rate(up[5m])) == 2", ""), lambda: "no scrapes")
            for server in instances:
                scraper.wait_for(lambda server=server: not empty_panels(server),
                                 lambda server=server: f"no data in {empty_panels(server)}")
            for title, expr in queries():
                nothing = [] if title != "Unreachable nodes" else ["0"]
                values = [row["value"][1] for row in results(expr, "unknown")]
                self.assertEqual(values, nothing, title)
            leaders = results(dict(queries())["Leaders"], cluster_id(one))
            self.assertEqual(leaders[0]["value"][1], "1")


if __name__ == "__main__":
    prometheus.require()
    unittest.main()
