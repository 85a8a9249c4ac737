#!/usr/bin/python3
"""No alert in packaging/prometheus fires during an hour of normal load: service churn, check
changes, locks, writes, reads and an agent restart.

The simulated hour takes less than a minute, because a simulated minute ends as soon as its load is
done. Set CONCLAVE_QUIET_MINUTE_S=60 to run a real hour.
"""

import os
import time
import unittest

from alerts_test import promtool
from cluster import Cluster
from faults_test import scrape, series_of
from waiting import eventually

MINUTES = 60
MINUTE_S = float(os.environ.get("CONCLAVE_QUIET_MINUTE_S", "0.5"))
RESTARTS = (20, 45)
CHECKS = 10
# The nodes count changes of checks in real time, so in compressed time every check flaps.
UNSCALED = "" if MINUTE_S >= 60 else "ConclaveCheckFlaps"
# Load from other tests must not make a server count as unhealthy.
PATIENT = {"autopilot": {"last_contact_threshold": "10s"}}


def wait_until_over(problem, cluster):
    """The leader may reuse an examination for seconds, which are minutes in compressed time."""
    eventually(lambda: not any(f'name="{problem}"' in name for name in scrape(cluster.leader())),
               f"{problem} is still reported", cluster)


class QuietHour(unittest.TestCase):
    def expect(self, answer):
        self.assertEqual(answer.status, 200, answer.text())
        return answer

    def begin(self, agent):
        for number in range(CHECKS):
            self.expect(agent.put("/v1/agent/service/register", {
                "Name": f"app-{number}", "Port": 8000 + number,
                "Check": {"CheckID": f"app-{number}", "TTL": "1h", "Status": "passing"}}))

    def work(self, agent, server, minute):
        """Generates one minute's worth of load."""
        app = f"app-{minute % CHECKS}"
        self.expect(agent.put(f"/v1/agent/check/fail/{app}?note=deployment"))
        self.expect(agent.put("/v1/agent/service/register", {"Name": "job", "ID": f"job-{minute}"}))
        session = self.expect(agent.put("/v1/session/create", {"TTL": "60s"})).json()["ID"]
        for number in range(10):
            self.expect(server.put(f"/v1/kv/app/{number}", f"{minute}"))
            self.expect(agent.get(f"/v1/health/service/app-{number}?passing"))
            self.expect(agent.get("/v1/kv/app/?recurse"))
        self.expect(agent.put(f"/v1/kv/locks/job?acquire={session}", "mine"))
        self.expect(agent.put(f"/v1/kv/locks/job?release={session}"))
        self.expect(agent.put(f"/v1/session/destroy/{session}"))
        fence = self.expect(server.put("/v1/lock/report?ttl=1m")).text().strip()
        self.expect(server.delete(f"/v1/lock/report?fence={fence}"))
        self.expect(agent.put(f"/v1/agent/service/deregister/job-{minute}"))
        self.expect(agent.put(f"/v1/agent/check/pass/{app}"))

    def test_no_alert_fires(self):
        with Cluster(3, PATIENT) as cluster:
            agent = cluster.add_agent("agent-0").start()
            agent.wait_until_listed()
            self.begin(agent)
            wait_until_over("no_failure_tolerance", cluster)
            scrapes = []
            for minute in range(MINUTES):
                end = time.monotonic() + MINUTE_S
                if minute in RESTARTS:
                    agent.stop()
                else:
                    self.work(agent, cluster.leader(), minute)
                    wait_until_over("service_down", cluster)
                time.sleep(max(0, end - time.monotonic()))
                scrapes.append({one: scrape(one) for one in [*cluster.members, agent]})
                if minute in RESTARTS:
                    agent.start()
                    # The node may still be listed from before, and sessions need it alive.
                    eventually(lambda: agent.get("/v1/health/service/app-0?passing").json(),
                               "the agent is not back", cluster)

            firing = f'ALERTS{{alertstate="firing",alertname!="{UNSCALED}"}}'
            pending = 'ALERTS{alertstate="pending",alertname="ConclaveNodeDown"}'
            checks = [
                {"expr": f"count by (alertname) (count_over_time({firing}[{MINUTES}m]))",
                 "eval_time": f"{MINUTES - 1}m", "exp_samples": []},
                # The scrapes recorded the restarts.
                {"expr": f"sum(count_over_time({pending}[{MINUTES}m]))",
                 "eval_time": f"{MINUTES - 1}m",
                 "exp_samples": [{"labels": "{}", "value": len(RESTARTS)}]}]
            series = series_of([*cluster.members, agent], scrapes, minutes=1)
            test = {"interval": "1m", "input_series": series, "promql_expr_test": checks}
            self.assertEqual(promtool([test]), "")


if __name__ == "__main__":
    unittest.main()
