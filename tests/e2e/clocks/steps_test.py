"""Steps of the wall clock, suspended hosts, and hosts that start with a wrong clock."""

import json
import signal
import struct
import tempfile
import time
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

import guide_cluster
from faulty_hardware import build_faulty_hardware
from guide_cluster import GuideCluster, GuideHost
from waiting import eventually

DAY_S = 86400


class ClockHost(GuideHost):
    """All programs of this host see its clock."""

    library: Path

    def __init__(self, test: unittest.TestCase) -> None:
        super().__init__(test)
        self.hardware = self.dir.parent / "hardware"
        self.hardware.write_bytes(bytes(24))

    def inside(self, *words: str) -> list[str]:
        return super().inside(f"LD_PRELOAD={self.library}", "FAULTY_HARDWARE_FILE=/srv/hardware",
                              *words)

    def set_clock(self, days: float, suspended_days: int = 0) -> None:
        with open(self.hardware, "r+b") as file:
            file.write(struct.pack("qqq", int(days * DAY_S), 0, suspended_days * DAY_S))

    def boot(self, days: float) -> None:
        self.stop()
        self.set_clock(days)
        self.launch()


class Clocks(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        ClockHost.library = build_faulty_hardware(Path(folder))
        cls.enterClassContext(mock.patch.object(guide_cluster, "GuideHost", ClockHost))

    def start(self, servers: int) -> list[Any]:
        self.cluster = GuideCluster(self, servers)
        self.cluster.server.cli("operator", "wait-healthy")
        return self.cluster.servers + self.cluster.agents

    def call(self, method: str, path: str, body: Any = None) -> Any:
        answer = self.cluster.server.request(method, path, body and json.dumps(body),
                                             self.cluster.admin_token)
        self.assertEqual(answer.status, 200, answer.body)
        return answer.json()

    def await_output(self, host: ClockHost, text: str, *words: str) -> None:
        eventually(lambda: text in host.run(*words)[1], lambda: host.run(*words)[1], self.cluster,
                   pause_s=0.5)

    def await_job(self, *hosts: ClockHost) -> None:
        """Root's command on a server also verifies that server's certificate."""
        for host in hosts:
            token = ["-token", self.cluster.admin_token] if host in self.cluster.agents else []
            self.await_output(host, "has run", "once", *token, "-per=1s", "-timeout=3s", "job",
                              "--", "echo", "has run")

    def test_steps_of_one_clock_or_all_stop_and_delete_nothing(self) -> None:
        server, agent = self.start(1)
        token = self.call("PUT", "/v1/acl/token", {"ExpirationTTL": "1h"})["SecretID"]
        self.call("PUT", "/v1/operator/history", {"Age": "1h"})
        self.call("PUT", "/v1/kv/a", "first")
        then = self.call("GET", "/v1/kv/a")[0]["ModifyIndex"]

        def status_of_token() -> int:
            return server.request("GET", "/v1/acl/token/self", None, token).status
        for days, step in ((50, "forward"), (-2500, "back")):
            server.set_clock(days)
            self.await_output(server, f"was set {step}", "doctor")
            agent.restart()
            self.await_job(server, agent)
            if days > 0:
                self.assertEqual(status_of_token(), 403)
                for number in range(1, 70):
                    self.call("PUT", "/v1/kv/a", number)
            agent.set_clock(days)
            self.await_job(agent)
            for host in (server, agent):
                host.set_clock(0)
            self.await_job(server, agent)
        self.assertEqual(status_of_token(), 200)
        self.assertEqual(self.call("GET", f"/v1/kv/a?raw&at={then}"), "first")

    def test_resumed_hosts_renew_and_a_revoked_one_stays_out(self) -> None:
        server, agent = self.start(1)
        revoked: Any = self.cluster.add_agent()
        revoked.node.kill()
        self.await_output(server, "failed", "members")
        server.cli("force-leave", revoked.host)
        self.await_job(server, agent, server)  # News of the revocation would cause renewals too.
        for host in (server, agent):
            host.node.send_signal(signal.SIGSTOP)
        certificates = [host.dir / "data/security/node.pem" for host in (server, agent)]
        expired = {path.read_text() for path in certificates}
        server.set_clock(7)  # A hypervisor's pause may not count as boot time.
        agent.set_clock(0, suspended_days=7)
        for host in (server, agent):
            host.node.send_signal(signal.SIGCONT)
        # A job alone proves no renewal, because it can use a connection that is still open.
        eventually(lambda: expired.isdisjoint(path.read_text() for path in certificates),
                   "a certificate is not renewed", self.cluster)
        self.await_job(server, agent)

        # Both get certificates from the future, and start again after the correction.
        for days in (35, 0):
            agent.stop()
            server.boot(days)
            agent.boot(days)
            self.await_job(server, agent)
            server.join_token()  # This write drops what has ended.
        revoked.launch()
        self.await_output(revoked, "tls: revoked certificate", "doctor")

    def test_a_node_that_starts_with_a_wrong_clock_is_named_and_returns(self) -> None:
        first, _, third, agent = self.start(3)
        for days, side in ((-2500, "behind"), (10, "ahead of")):
            for host in (agent, third):
                host.boot(days)
                self.await_output(host, f"{side} that on", "doctor")
                self.assertRegex(host.run("doctor")[1], f"^! The clock on {host.host} is at least")
                host.set_clock(0)
                self.await_job(host)

        # A smaller error leaves the server in the cluster, where the others outvote its clock.
        third.boot(1 / 3)
        self.await_output(first, "ahead of the other servers", "doctor")
        target = time.strftime("/v1/once/other?per=1h&now=%FT%TZ", time.gmtime())
        token = self.cluster.admin_token
        eventually(lambda: third.request("PUT", target, None, token).status == 200,
                   "a host with the right time is refused", self.cluster)


if __name__ == "__main__":
    guide_cluster.main()
