"""A host's life. The rows are what a node keeps, and the columns are what happens to its host.

In every cell nothing is lost, and a watcher on another host never sees an instance as healthy that
is critical or in maintenance. Each column runs on an agent and a server, and then on another agent
and server whose nodes are in maintenance.
"""

import contextlib
import itertools
import json
import socket
import subprocess
import unittest
from collections.abc import Callable
from functools import partial

import guide_cluster
from guide_cluster import GuideCluster, GuideHost
from waiting import eventually, eventually_equal
from watcher import Watcher

# Where an instance comes from, and what keeps it out of traffic.
ROWS = list(itertools.product(("file", "http", "run"),
                              ("nothing", "own-check", "file-check", "http-check", "maintenance")))
OPEN_PORT, CLOSED_PORT = 8080, 8081


def probe(port: int) -> dict[str, str]:
    return {"tcp": f"127.0.0.1:{port}", "interval": "2s"}


class Life(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = GuideCluster(self, servers=3, agents=2)
        self.watcher = Watcher(self.cluster.server, self.cluster.admin_token)
        self.listeners: dict[GuideHost, socket.socket] = {}
        self.expected: dict[GuideHost, dict[str, str]] = {}

    def put(self, host: GuideHost, route: str, body: object = None, token: str = "") -> None:
        """By default it uses an operator's token, which differs from that of the services."""
        answer = host.request("PUT", f"/v1/agent/{route}", body, token or self.cluster.admin_token)
        self.assertEqual(answer.status, 200, answer.text())

    def listen(self, host: GuideHost) -> None:
        with host.visited():
            self.listeners[host] = self.enterContext(
                socket.create_server(("127.0.0.1", OPEN_PORT), backlog=4096))

    def populate(self, host: GuideHost, rows: list[tuple[str, str]]) -> None:
        self.listen(host)
        user = self.cluster.application("web", host)
        files: dict[str, list[object]] = {"services": [], "checks": []}
        for origin, obstacle in rows:
            name = f"{origin}-{obstacle}"
            port = CLOSED_PORT if obstacle == "own-check" else OPEN_PORT
            service = {"name": "web", "id": name, "port": port, "check": probe(port)}
            if origin == "file":
                files["services"].append({**service, "token": user.token})
            elif origin == "http":
                self.put(host, "service/register", service, user.token)
            else:
                check = ["-check-http=/"] if obstacle == "own-check" else []
                user.spawn("run", "-service=web", f"-id={name}", f"-port={port}", *check,
                           "-deregister-after=1h", "--", "sleep", "900", out=subprocess.DEVNULL)
            if obstacle == "file-check":
                files["checks"].append({"name": name, "service_id": name, **probe(CLOSED_PORT)})
        host.configure(json.dumps(files), "web.json")
        self.put(host, "reload")
        if files["checks"]:
            self.assertIn('there is no service "http-file-check"',
                          host.cli("validate", "-host=false", "/etc/conclave"))
        eventually_equal(lambda: len(user.request("GET", "/v1/agent/services").json()), len(rows),
                         host)
        for origin, obstacle in rows:
            name = f"{origin}-{obstacle}"
            if obstacle == "http-check":
                self.put(host, "check/register", {"Name": name, "ServiceID": name, "TTL": "1h"})
            elif obstacle == "maintenance":
                self.put(host, f"service/maintenance/{name}?enable=true")

        def count() -> tuple[int, int]:
            statuses = self.watcher.statuses(host.host)
            return (sum(f"instance {'-'.join(row)}" in statuses for row in rows),
                    [*statuses.values()].count("critical"))
        # Each obstacle is one critical check, and makes one instance critical.
        eventually_equal(count, (len(rows), 2 * sum(row[1] != "nothing" for row in rows)), host)

    def record(self, host: GuideHost, healthy: set[str]) -> None:
        """From now on, no other instance of this host may be healthy."""
        def read() -> set[str]:
            self.expected[host] = self.watcher.statuses(host.host)
            return {name for node, name in self.watcher.healthy() if node == host.host} - {"consul"}
        eventually_equal(read, healthy, host)
        self.watcher.forbidden |= {(host.host, "-".join(row)) for row in ROWS
                                   if "-".join(row) not in healthy}

    def await_status(self, host: GuideHost, check: str, status: str | None) -> None:
        eventually_equal(lambda: self.watcher.statuses(host.host).get(check), status, self.cluster)

    def verify(self, host: GuideHost) -> None:
        def read(at: GuideHost, target: str) -> dict[str, dict[str, str]]:
            answer = at.request("GET", target, token=self.cluster.admin_token)
            if answer.status != 200:
                raise OSError(answer.text())
            return answer.json()

        expected = self.expected[host]
        eventually(lambda: host.request("GET", "/v1/agent/ready").status == 200, "not ready", host)
        eventually_equal(
            lambda: {name: one["Status"] for name, one in read(host, "/v1/agent/checks").items()},
            {name: status for name, status in expected.items()
             if name != "serfHealth" and not name.startswith("instance ")}, host)
        # The response waits for a sync, so the watcher does not judge the last run's entries.
        self.put(host, "service/maintenance/file-nothing?enable=false")
        eventually_equal(partial(self.watcher.statuses, host.host), expected, self.cluster)
        node = f"/v1/catalog/node/{host.host}"
        eventually_equal(lambda: read(self.cluster.server, node)["Node"]["Address"], host.ip, host)

    def reload(self, hosts: list[GuideHost]) -> None:
        for host in hosts:
            self.put(host, "reload")

    def restart(self, hosts: list[GuideHost]) -> None:
        for host in hosts:
            host.restart()

    def kill(self, hosts: list[GuideHost]) -> None:
        for host in hosts:
            host.node.crash()
            host.start()

    def power_cut(self, hosts: list[GuideHost]) -> None:
        """The node is marked as failed, and returns before its application does."""
        for host in hosts:
            host.node.crash()
            self.listeners[host].close()
        for host in hosts:
            self.await_status(host, "serfHealth", "critical")
        before = self.watcher.forbidden
        self.watcher.forbidden = before | {(host.host, name) for host in hosts
                                           for name in ("file-nothing", "http-nothing")}
        for host in hosts:
            host.start()
            self.await_status(host, "serfHealth", "passing")
            self.await_status(host, "_node_unsynced", None)
            eventually(lambda log=host.node.output: "check: check=_node_unsynced" in log(),
                       "the agent has left that check to the leader", host)
        self.watcher.forbidden = before
        for host in hosts:
            self.listen(host)

    def leave_and_return(self, hosts: list[GuideHost]) -> None:
        for host in hosts:
            with contextlib.suppress(OSError):
                self.put(host, "leave")
            self.assertEqual(host.node.exit_code(), 0)
            eventually_equal(partial(self.watcher.statuses, host.host), {}, self.cluster)
            host.start()

    def new_address(self, hosts: list[GuideHost]) -> None:
        for host in hosts:
            host.stop()
            host.renumber()
            host.start()
        for host in hosts:
            show = ["openssl", "x509", "-noout", "-checkip", host.ip, "-in",
                    host.data / "security/node.pem"]
            eventually(lambda show=show: b"does match" in subprocess.run(
                show, capture_output=True, check=False).stdout,
                "the certificate lacks the new address", host, pause_s=1)

    def cloned_disk(self, hosts: list[GuideHost]) -> None:
        for host in hosts:
            clone = host.clone()
            self.assertEqual(clone.launch().exit_code(), 1)
            self.assertIn(f"the one at {host.ip} is the original", clone.logs())
            eventually(lambda ip=clone.ip: f"On {ip}, empty" in " ".join(
                self.cluster.server.run("doctor")[1].split()),
                "doctor does not name the clone", self.cluster, pause_s=2)
            host.stop()
            self.assertEqual(clone.launch().exit_code(), 1)
            host.start()

    def test_nothing_is_lost_and_nothing_is_wrongly_healthy(self) -> None:
        serving, resting = map(list, zip(self.cluster.agents, self.cluster.servers[1:],
                                         strict=True))
        for host in serving:
            self.populate(host, ROWS)
            self.record(host, {"file-nothing", "http-nothing", "run-nothing"})
        for host in resting:
            self.populate(host, [row for row in ROWS if row[1] == "nothing"])
            self.put(host, "maintenance?enable=true")
            self.record(host, set())
        columns: list[Callable[[list[GuideHost]], None]] = [
            self.reload, self.restart, self.kill, self.power_cut, self.leave_and_return,
            self.new_address, self.cloned_disk]
        for column, hosts in itertools.product(columns, (serving, resting)):
            print(column.__name__, *(host.host for host in hosts), flush=True)
            column(hosts)
            for host in hosts:
                self.verify(host)
            self.assertEqual(self.watcher.wrongly_healthy, set(), column.__name__)


if __name__ == "__main__":
    guide_cluster.main()
