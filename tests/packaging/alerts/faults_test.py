"""Tests the alerts in packaging/prometheus against real faults. Three servers are scraped while
they are killed one by one, and one while its backups fail; promtool replays the scrapes in
simulated time."""

import pathlib
import re
import tempfile
import unittest

from alerts_test import RULES, metrics_of, promtool
from cluster import Cluster
from waiting import eventually

# Simulated duration of each cluster state.
MINUTES = 10


def scrape(server):
    """Returns the labelled samples that the alerts use."""
    if not server.is_running():
        return {}
    known = metrics_of(RULES.read_text())
    server.get("/v1/operator/problems")  # Brings the metric of problems up to date.
    lines = (line.rpartition(" ") for line in server.get("/metrics").text().splitlines())
    # The test machine's disk may really be full or slow.
    return {name: value for name, _, value in lines if name.partition("{")[0] in known
            and not re.search('name="(disk_low|disk_slow|writes_slow)"', name)}


def labelled(name, server):
    name, _, labels = name.partition("{")
    return f'{name}{{job="conclave",instance="{server.node}",{labels or "}"}'


def series_of(servers, scrapes, minutes):
    """Converts scrapes to promtool input series, holding each for a fixed time. A missing sample is
    stale."""
    series = []
    for server in servers:
        samples = [scraped[server] for scraped in scrapes]
        for name in sorted(set().union(*samples)):
            values = [sample.get(name, "stale") for sample in samples]
            series.append({"series": labelled(name, server),
                           "values": " ".join(" ".join([one] * minutes) for one in values)})
        up = " ".join(" ".join(["1" if sample else "0"] * minutes) for sample in samples)
        series.append({"series": f'up{{instance="{server.node}",job="conclave"}}', "values": up})
    return series


def replay(servers, scrapes, expected):
    """Returns promtool's complaints. `expected` has the alerts that fire after each scrape's
    time, each with its number of instances."""
    checks = [{"expr": 'count by (alertname) (ALERTS{alertstate="firing"})',
               "eval_time": f"{MINUTES * (at + 1) - 1}m",
               "exp_samples": [{"labels": f'{{alertname="{name}"}}', "value": times}
                               for name, times in alerts.items()]}
              for at, alerts in enumerate(expected)]
    return promtool([{"interval": "1m", "input_series": series_of(servers, scrapes, MINUTES),
                      "promql_expr_test": checks}])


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

            def problems():
                """The leader may reuse an examination for seconds."""
                return cluster.leader().get("/v1/operator/problems").text()

            shows("^consul_autopilot_failure_tolerance 1$")
            eventually(lambda: "no_failure_tolerance" not in problems(),
                       "the cluster still tolerates no failure", cluster)
            scrapes = [look()]
            cluster.leader().kill()
            shows("^consul_autopilot_healthy 0$")
            eventually(lambda: "server_unreachable" in problems(),
                       "the killed server is not missed", cluster)
            scrapes.append(look())
            # The operator gives the server up. The risk stays.
            gone = next(one for one in cluster.members if not one.is_running())
            removed = cluster.leader().delete(f"/v1/operator/raft/peer?address={gone.rpc_address}")
            self.assertEqual(removed.status, 200, removed.text())
            shows("^consul_autopilot_healthy 1$")
            eventually(lambda: "server_unreachable" not in problems(),
                       "the removed server is still missed", cluster)
            scrapes.append(look())
            cluster.leader().kill()
            shows('^conclave_problem{.*name="no_leader"')
            scrapes.append(look())

            expected = [
                {},
                {"ConclaveNextFailureStopsWrites": 1, "ConclaveNodeDown": 1,
                 "ConclaveServerUnhealthy": 1},
                {"ConclaveNextFailureStopsWrites": 1, "ConclaveNodeDown": 1},
                {"ConclaveNoLeader": 1, "ConclaveNodeDown": 2}]
            self.assertEqual(replay(cluster.members, scrapes, expected), "")

    def test_failing_backups_fire_their_alert_and_are_named_by_doctor(self):
        with tempfile.TemporaryDirectory() as top, Cluster(1) as cluster:
            server = cluster.members[0]

            def when(failing, doctor_says):
                def holds():
                    shown = server.run("doctor", "-config=/nowhere").stdout
                    samples = scrape(server)
                    is_failing = any('name="backup_failing"' in name for name in samples)
                    return doctor_says in shown and is_failing == failing and {server: samples}
                return eventually(holds, f"doctor does not say {doctor_says!r}", cluster)

            scrapes = [when(False, "Backups: off.")]
            obstacle = pathlib.Path(top, "mount")
            obstacle.touch()
            answer = server.put("/v1/operator/backup", {"Destination": f"{obstacle}/backups"})
            self.assertEqual(answer.status, 200, answer.text())
            failing = when(True, "Backups are failing")
            obstacle.unlink()
            (obstacle / "backups").mkdir(parents=True, exist_ok=True)
            scrapes += [failing, failing, when(False, "Backups: the last good snapshot is")]
            expected = [{}, {}, {"ConclaveBackupFailing": 1}, {}]
            self.assertEqual(replay([server], scrapes, expected), "")


if __name__ == "__main__":
    unittest.main()
