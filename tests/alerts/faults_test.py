"""Tests the alerts in packaging/prometheus against real faults. Three servers are scraped while
they are killed one by one; promtool replays the scrapes in simulated time."""

import re
import unittest

from alerts_test import RULES, metrics_of, promtool
from cluster import Cluster, eventually

# Simulated duration of each cluster state.
MINUTES = 10


def scrape(server):
    """Returns the labelled samples that the alerts use."""
    if not server.is_running():
        return {}
    known = metrics_of(RULES.read_text())
    lines = (line.rpartition(" ") for line in server.get("/metrics").text().splitlines())
    return {name: value for name, _, value in lines if name.partition("{")[0] in known}


def labelled(name, server):
    name, _, labels = name.partition("{")
    return f'{name}{{instance="{server.node}",{labels or "}"}'


def series_of(servers, scrapes, minutes):
    """Converts scrapes to promtool input series, holding each for a fixed time. "_" marks a missing
    sample."""
    series = []
    for server in servers:
        samples = [scraped[server] for scraped in scrapes]
        for name in sorted(set().union(*samples)):
            values = [sample.get(name, "_").replace("Nan", "NaN") for sample in samples]
            series.append({"series": labelled(name, server),
                           "values": " ".join(" ".join([one] * minutes) for one in values)})
        up = " ".join(" ".join(["1" if sample else "0"] * minutes) for sample in samples)
        series.append({"series": f'up{{instance="{server.node}",job="conclave"}}', "values": up})
    return series


class RealFaults(unittest.TestCase):
    maxDiff = None

    def test_each_state_of_the_cluster_fires_its_alerts_and_no_others(self):
        with Cluster(3) as cluster:
            def look():
                return {server: scrape(server) for server in cluster.members}

            def shows(pattern):
                def holds():
                    texts = [server.get("/metrics").text() for server in cluster.running()]
                    return any(re.search(pattern, text, re.MULTILINE) for text in texts)
                eventually(holds, f"no server shows {pattern}", cluster)

            shows("^consul_autopilot_failure_tolerance 1$")
            scrapes = [look()]
            cluster.leader().kill()
            shows("^consul_autopilot_healthy 0$")
            scrapes.append(look())
            # Autopilot would remove the server after a minute. The risk is the same.
            gone = next(one for one in cluster.members if not one.is_running())
            removed = cluster.leader().delete(f"/v1/operator/raft/peer?address={gone.rpc_address}")
            self.assertEqual(removed.status, 200, removed.text())
            shows("^consul_autopilot_healthy 1$")
            scrapes.append(look())
            cluster.leader().kill()
            shows("^consul_server_isLeader 0$")
            scrapes.append(look())

            # The expected alerts, each with its number of instances.
            expected = [
                {},
                {"ConclaveNextFailureStopsWrites": 1, "ConclaveNodeDown": 1,
                 "ConclaveServerUnhealthy": 1},
                {"ConclaveNextFailureStopsWrites": 1, "ConclaveNodeDown": 1},
                {"ConclaveNoLeader": 1, "ConclaveNodeDown": 2}]
            checks = [{"expr": 'count by (alertname) (ALERTS{alertstate="firing"})',
                       "eval_time": f"{MINUTES * (at + 1) - 1}m",
                       "exp_samples": [{"labels": f'{{alertname="{name}"}}', "value": times}
                                       for name, times in alerts.items()]}
                      for at, alerts in enumerate(expected)]
            test = {"interval": "1m", "input_series": series_of(cluster.members, scrapes, MINUTES),
                    "promql_expr_test": checks}
            self.assertEqual(promtool([test]), "")


if __name__ == "__main__":
    unittest.main()
