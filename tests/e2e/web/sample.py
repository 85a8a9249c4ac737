"""Sample data for a small shop: nodes, services with checks, keys and locks. Some checks fail, and
some values contain HTML to test escaping.

    /usr/bin/python3 tests/e2e/web/sample.py http://127.0.0.1:8500

loads the data into a running server, for trying out the web UI.
"""

import json
import pathlib
import random
import sys
import urllib.parse

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))

from http_client import request

MARKUP = "<img src=x onerror=alert(1)><b>bold</b>"
REFUSED = "dial tcp {address}:{port}: connect: connection refused"
# Service, port, instance count, tags, and the output of its failing check.
SERVICES = [
    ("api", 8080, 6, ["v2.14", "public"], None),
    ("billing", 8200, 3, ["v1.8"], "HTTP GET http://{address}:8200/health: 503 Service Unavailable "
     "Output: {{\"database\":\"timeout after 2s\",\"queue\":\"ok\"}}"),
    ("cart", 8110, 4, ["v5.0"], None),
    ("checkout", 8120, 3, ["v3.2", "canary"], None),
    ("grafana", 3000, 1, ["internal"], None),
    ("images", 8300, 4, ["v0.9"], "WARNING: 91 % of the cache is used"),
    ("kafka", 9092, 3, ["broker"], None),
    ("ledger", 8250, 2, ["v2.1"], None),
    ("mail", 2525, 2, ["outgoing"], None),
    ("postgres", 5432, 3, ["primary", "replica"], None),
    ("prometheus", 9090, 2, ["internal"], None),
    ("redis", 6379, 3, ["cache"], REFUSED),
    ("search", 9200, 5, ["v8"], None),
    ("sessions", 8130, 3, ["v1.1"], None),
    ("web", 443, 6, ["v2.14", "public"], None),
]
KEYS = {
    "app/config": json.dumps({"currency": "EUR", "items_per_page": 24,
                              "payment": {"retries": 3, "timeout": "5s"}}, indent=2),
    "app/features/new-checkout": "true",
    "app/features/recommendations": "false",
    "app/limits/requests-per-minute": "600",
    "app/limits/upload-bytes": "10485760",
    "app/motd": "Maintenance on Sunday, 02:00 to 03:00 UTC",
    "billing/rates/de": "19",
    "billing/rates/fr": "20",
    "billing/rates/nl": "21",
    "deploy/current": "v2.14.3",
    "deploy/previous": "v2.14.1",
    "notes/" + MARKUP.replace("/", "_"): MARKUP,
}


class Filler:
    """`request(method, path, body)` must return the parsed response."""

    def __init__(self, request):
        self.request = request
        self.random = random.Random(17)

    def register_nodes(self):
        hosts = {}
        for number in range(1, 13):
            name = f"host-{number:02}"
            hosts[name] = f"10.0.{1 + number % 3}.{10 + number}"
            # No agents run on these hosts, so only the failed one has an agent's check.
            check = {"CheckID": "ping", "Name": "Ping", "Status": "passing", "Output": "0 % loss"}
            if number == 11:
                check = {"CheckID": "serfHealth", "Name": "Serf Health Status",
                         "Status": "critical", "Output": "Agent not live or unreachable"}
            self.request("PUT", "/v1/catalog/register", {
                "Node": name, "Address": hosts[name],
                "NodeMeta": {"rack": f"r{1 + number % 3}", "zone": "eu-" + "abc"[number % 3]},
                "Check": check})
        return hosts

    def register_services(self, hosts):
        for name, port, instances, tags, trouble in SERVICES:
            places = self.random.sample(sorted(hosts), instances)
            for number, node in enumerate(places):
                fails = trouble is not None and number == 0
                warns = fails and trouble.startswith("WARNING")
                place = {"address": hosts[node], "port": port}
                output = trouble.format(**place) if fails else "200 OK"
                self.request("PUT", "/v1/catalog/register", {
                    "Node": node, "Address": hosts[node], "SkipNodeUpdate": True,
                    "Service": {"ID": f"{name}-{number + 1}", "Service": name, "Port": port,
                                "Tags": tags, "Meta": {"team": "shop", "commit": "8f41c2e"}},
                    "Check": {"CheckID": f"{name}-{number + 1}-alive", "Name": "It answers",
                              "ServiceID": f"{name}-{number + 1}", "Output": output,
                              "Status": "warning" if warns else "critical" if fails else "passing"},
                })

    def write_keys(self):
        for key, value in KEYS.items():
            self.request("PUT", "/v1/kv/" + urllib.parse.quote(key), value)
        self.request("PUT", "/v1/kv/app/logo.png", b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR\0\0\0 \0\0\0 ")

    def take_locks(self):
        for lock, name, node in (("nightly-report", "report", "host-03"),
                                 ("leader/scheduler", "scheduler", "host-05"),
                                 ("leader/ledger", "ledger-1", "host-07")):
            session = self.request("PUT", "/v1/session/create", {
                "Name": name, "Node": node, "NodeChecks": [], "TTL": "24h"})["ID"]
            self.request("PUT", f"/v1/kv/locks/{lock}?acquire={session}", node)

    def fill(self):
        self.register_services(self.register_nodes())
        self.write_keys()
        self.take_locks()


def main(address):
    def ask(method, path, body):
        answer = request(address.removeprefix("http://"), method, path, body)
        assert answer.status == 200, (path, answer.text())
        return answer.json()
    Filler(ask).fill()


if __name__ == "__main__":
    main(sys.argv[1])
