"""The advice about services, nodes, jobs, queues and locks."""

import socket
import unittest

from cluster import eventually
from following import AdviceCase, follows, full_run, restart, set_clock
from server_process import free_port


class Workload(AdviceCase):
    def put(self, path: str, body: object = b"") -> None:
        self.site.must("PUT", f"/v1/{path}", body)

    @follows("service_down", "service_degraded", "node_check_failing", "node_without_agent",
             "service_in_panic", lasting=("check_flapping",))
    def test_services_and_checks(self) -> None:
        self.start()
        for name in ("web-1", "web-2"):
            self.put("agent/service/register",
                     {"Name": "web", "ID": name, "Check": {"CheckID": name, "TTL": "1h"},
                      "Meta": {"panic-mode": "true"}})
        self.follow("service_in_panic", shows="Panic mode")
        for rule, name in (("service_down", "web-1"), ("service_degraded", "web-2")):
            self.follow(rule, shows=name)
            self.put(f"agent/check/pass/{name}")
            self.ends(rule)
        self.ends("service_in_panic")

        self.put("agent/check/register", {"Name": "raid", "TTL": "1h"})
        self.follow("node_check_failing", shows="raid")
        for status in ("fail", "pass") * 4:
            self.put(f"agent/check/{status}/raid")
        self.ends("node_check_failing")
        self.follow("check_flapping", shows="raid")

        self.put("catalog/register", {
            "Node": "lost", "Address": "127.0.0.9",
            "Check": {"CheckID": "serfHealth", "Name": "Serf", "Status": "passing"}})
        self.follow("node_without_agent", shows="lost")
        self.put("catalog/deregister", {"Node": "lost"})
        self.ends("node_without_agent")

    @follows("instance_id_shared")
    def test_replicas_with_one_id(self) -> None:
        restart(self.start(), agentless={"services": True})
        replicas = [{"Name": "orders", "Address": f"127.0.0.{n}"} for n in (8, 9)]
        for replica in replicas:
            self.put("agent/service/register", replica)
        self.follow("instance_id_shared", shows="orders")
        for replica in replicas:
            self.put("agent/service/register", {**replica, "ID": f"orders-{replica['Address']}"})
        self.ends("instance_id_shared")

    @follows("job_failed", "job_missed", "dead_letters")
    def test_jobs_and_tasks_that_failed(self) -> None:
        self.start()
        self.shell("conclave once -per 1000h 'sales report' -- false", codes=(1,))
        self.follow("job_failed", PERIOD="1000h", COMMAND="touch ran")
        self.assertTrue((self.folder / "ran").exists())
        self.ends("job_failed")

        self.shell("conclave once -per 1000h 'old job' -- false", codes=(1,))
        self.follow("job_failed", quoted="-forget")
        self.ends("job_failed")

        eventually(lambda: self.site.run("once", "-per=1s", "tick", "--", "true").returncode == 0,
                   "the job does not run")
        self.follow("job_missed", shows="tick")
        self.follow("job_missed", quoted="-forget")
        self.ends("job_missed")

        self.shell("conclave queue put -attempts=1 mails hello")
        self.shell("conclave queue take mails -- false", codes=(1,))
        self.follow("dead_letters", shows="dead")
        self.follow("dead_letters", quoted="retry")
        self.ends("dead_letters")

    @full_run
    @follows("queue_stalled", "lock_contended", "host_clock_skew")
    def test_tasks_and_waiters_two_hours_later(self) -> None:
        server = self.start(is_faulty=True)
        self.shell("conclave queue put mails hello")
        self.put("lock/stuck?ttl=24h")
        for _ in range(100):
            waiter = self.enterContext(socket.create_connection(("127.0.0.1", server.http_port)))
            waiter.sendall(b"PUT /v1/lock/stuck?wait=10m HTTP/1.1\r\nHost: localhost\r\n\r\n")
        eventually(lambda: server.get("/v1/lock/stuck").json()["Waiting"] == 100, "too few wait")
        set_clock(server, 2)
        self.follow("queue_stalled", shows="ready")
        self.follow("queue_stalled", quoted="take", COMMAND="true")
        self.follow("lock_contended", shows="stuck")
        self.follow("lock_contended", quoted="release")
        self.ends("queue_stalled", "lock_contended")
        self.follow("host_clock_skew")
        set_clock(server, 0)
        self.ends("host_clock_skew")

    @full_run
    @follows("node_down")
    def test_a_host_that_is_gone(self) -> None:
        self.start()
        self.site.add_agent("host").start().kill()
        self.follow("node_down", shows="host .* is unreachable")
        self.follow("node_down", quoted="force-leave")
        self.ends("node_down")

    @full_run
    @follows("agentless_name_taken", "checks_not_run", "deregistrations_held")
    def test_services_without_an_agent(self) -> None:
        server = self.start()
        self.put("catalog/register", {"Node": "agentless", "Address": "127.0.0.9"})
        restart(server, agentless={"services": True, "external_checks": True})
        self.follow("agentless_name_taken", shows="127.0.0.9")
        self.put("catalog/deregister", {"Node": "agentless"})
        self.ends("agentless_name_taken")

        closed = {"TCP": f"127.0.0.1:{free_port()}", "Interval": "1s"}
        shop = {"Name": "shop", "Address": "127.0.0.1", "Check": closed}
        self.put("agent/service/register", shop)
        self.put("snapshot", server.get("/v1/snapshot?format=consul").body)
        self.follow("checks_not_run", shows="shop")
        self.put("agent/service/register", shop)
        self.ends("checks_not_run")

        nodes = [f"db-{number}" for number in range(12)]
        for node in nodes:
            self.put("catalog/register", {
                "Node": node, "Address": "127.0.0.1", "NodeMeta": {"external-node": "true"},
                "Service": {"Service": "db"},
                "Check": {"Name": "port", "ServiceID": "db",
                          "Definition": {**closed, "DeregisterCriticalServiceAfter": "10s"}}})
        self.follow("deregistrations_held", shows="db-11")
        for node in nodes:
            self.put("catalog/deregister", {"Node": node})
        self.ends("deregistrations_held")


if __name__ == "__main__":
    unittest.main()
