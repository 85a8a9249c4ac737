"""docs/reference/metrics.md lists exactly the metrics that servers and agents expose.

With --rewrite, this writes the page's tables from the help texts. Each table follows a comment with
prefixes of names, and a metric goes to the longest prefix that matches.
"""

import concurrent.futures
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from cluster import Cluster
from http_client import request
from server_process import binary, free_port
from waiting import eventually
from zookeeper_client import connect

PAGE = pathlib.Path(__file__).resolve().parents[3] / "docs" / "reference/metrics.md"
TABLE = re.compile(r"^<!-- metrics: (.*) -->\n(?:\n(?:\|.*\n)+)?", re.MULTILINE)
KEY = "A" * 43 + "="
LATE = {"conclave_once_missed_periods", "conclave_problem", "conclave_keyspace_keys"}


def shown(node):
    """Name -> (kind, labels, help) for all of /metrics. The labels are None without a series."""
    text = node.get("/metrics").text()
    kinds = dict(re.findall(r"(?m)^# TYPE (\S+) (\S+)$", text))
    helps = dict(re.findall(r"(?m)^# HELP (\S+) (.*)$", text))
    labels = {name: re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', rest)
              for name, rest in re.findall(r"(?m)^(\w+)(.*)$", text)}
    times = {name for name, kind in kinds.items() if kind == "summary"}
    return {name: ("time" if name in times else kind,
                   labels.get(name + "_count", labels.get(name)), helps[name])
            for name, kind in kinds.items()
            if name.removesuffix("_bucket") not in times or name in times}


def exposed():
    """Uses a server and an agent until every metric has a series, and returns them all."""
    cluster = Cluster(1, config={"encrypt": KEY,
                                 "storage": {"keyspace_quotas": {"kv": {"keys": 1000}}}})
    etcd_port = cluster.members[0].ports["etcd"] = free_port()
    zookeeper_port = cluster.members[0].ports["zookeeper"] = free_port()
    grpc_port = cluster.members[0].ports["grpc"] = free_port()
    with tempfile.TemporaryDirectory() as papers, cluster:
        read = request(f"127.0.0.1:{etcd_port}", "POST", "/v3/kv/range", {"key": "YQ=="})
        assert read.status == 200
        with connect(f"127.0.0.1:{zookeeper_port}") as zookeeper:
            zookeeper.create("/a")
        for words in (("ca", "create"), ("cert", "create", "-client")):
            subprocess.run([binary(), "tls", *words], cwd=papers, check=True)
        certificate = {"cert_file": f"{papers}/dc1-client-consul-0.pem",
                       "key_file": f"{papers}/dc1-client-consul-0-key.pem"}
        agent = cluster.add_agent("agent-1", {"encrypt": KEY, "tls": {"internal_rpc": certificate}})
        agent.ports["grpc"] = grpc_port  # It is taken, which has a metric.
        agent.start(wait=False)
        agent.wait_until_listed()
        registered = agent.put("/v1/agent/service/register",
                               {"Name": "web", "Check": {"TTL": "10m", "Status": "passing"}})
        assert registered.status == 200, registered.text()
        assert agent.put("/v1/agent/check/fail/service:web").status == 200
        agent.put("/v1/once/backup?per=1h")
        agent.put("/v1/queue/mails", "x")
        fence = agent.put("/v1/lock/a?ttl=10m").text().strip()
        metrics = {}

        def is_complete():
            for name, row in [*shown(agent).items(), *shown(cluster.members[0]).items()]:
                if row[1] is not None or name not in metrics:
                    metrics[name] = row
            return metrics.keys() >= LATE and all(row[1] is not None for row in metrics.values())

        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(agent.put, "/v1/lock/a?ttl=10m&wait=2m")
            eventually(is_complete)
            agent.delete(f"/v1/lock/a?fence={fence}")
    return metrics


def with_tables(page, metrics):
    tables = dict.fromkeys(TABLE.findall(page), "")
    table_of = {prefix: table for table in tables for prefix in table.split()}
    for name, (kind, labels, text) in sorted(metrics.items()):
        prefixes = list(filter(re.sub("^(consul|conclave)_", "", name).startswith, table_of))
        assert prefixes, f"{name} has no table: add its prefix to a comment in {PAGE}"
        cells = [f"`{name}`", kind, ", ".join(f"`{label}`" for label in labels), text.rstrip(".")]
        tables[table_of[max(prefixes, key=len)]] += f"| {' | '.join(cells)} |\n"
    head = "| name | type | labels | meaning |\n| --- | --- | --- | --- |\n"
    return TABLE.sub(lambda old: f"<!-- metrics: {old[1]} -->\n\n{head}{tables[old[1]]}", page)


class MetricsTest(unittest.TestCase):
    maxDiff = None

    def test_the_page_lists_exactly_the_exposed_metrics(self):
        page = PAGE.read_text(encoding="utf-8")
        self.assertEqual(page, with_tables(page, exposed()), "run scripts/docs")


if __name__ == "__main__":
    if "--rewrite" in sys.argv:
        PAGE.write_text(with_tables(PAGE.read_text(encoding="utf-8"), exposed()), encoding="utf-8")
    else:
        unittest.main()
