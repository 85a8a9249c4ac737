"""The advice about services, nodes, jobs, queues and locks."""

import contextlib
import socket
import socketserver
import threading
import unittest
from collections.abc import Callable

from cluster import Member
from datacenters import owner_of, read_sockets
from following import AdviceCase, follows, full_run, restart, set_clock
from server_process import free_port
from waiting import eventually


class Instance(socketserver.ThreadingTCPServer):
    """The target of checks. It stays silent to the servers for which `is_cut` is true."""

    daemon_threads = True
    request_queue_size = 64

    def __init__(self, test: AdviceCase) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.servers, self.status = test.site.members, 200
        self.is_cut: Callable[[Member], bool] = lambda _: False
        self.port = self.server_address[1]
        self.check = {"HTTP": f"http://127.0.0.1:{self.port}/", "Interval": "1s", "Timeout": "2s"}
        threading.Thread(target=self.serve_forever, daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)

    def finish_request(self, request: socket.socket, client_address: tuple[str, int]) -> None:
        with contextlib.suppress(OSError):
            request.recv(4096)
            caller = owner_of(read_sockets()[client_address[1], self.port], self.servers)
            if caller and not self.is_cut(caller):
                request.sendall(b"HTTP/1.1 %d X\r\nContent-Length: 0\r\n\r\n" % self.status)
            request.recv(4096)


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

    @follows("instance_id_split")
    def test_a_chosen_id_that_an_earlier_release_has_split(self) -> None:
        restart(self.start(), agentless={"services": True})
        primary = {"Name": "db", "ID": "db-primary", "Address": "127.0.0.8"}
        self.put("agent/service/register", primary)
        self.put("agent/service/register",
                 {"Name": "db", "ID": "db-primary~127.0.0.9", "Address": "127.0.0.9"})
        self.follow("instance_id_split", shows="db")
        self.put("agent/service/register", primary)
        self.ends("instance_id_split")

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

    def statuses(self) -> list[str]:
        answer = self.node.get("/v1/health/checks/shop")
        return [check["Status"] for check in answer.json()] if answer.status == 200 else []

    def await_statuses(self, statuses: list[str]) -> None:
        eventually(lambda: self.statuses() == statuses, f"shop is not {statuses}", self.site)

    @follows("probes_moved")
    def test_other_servers_probe_for_a_leader_that_is_cut_off(self) -> None:
        self.start(3, agentless={"services": True})
        instance = Instance(self)
        instance.is_cut = lambda server: server.known_leader() == server.rpc_address
        for number in range(4):  # Too few for the guard.
            self.put("agent/service/register", {"Name": "shop", "ID": f"shop-{number}",
                                                "Address": "127.0.0.1", "Check": instance.check})
        self.await_statuses(["passing"] * 4)
        eventually(lambda: "probes_moved" in self.node.run("why", "shop").stdout, "why is silent")
        self.follow("probes_moved")

        # The cut has followed the leadership.
        for code, status in (500, "critical"), (429, "warning"):
            instance.status = code
            self.await_statuses([status] * 4)
        instance.is_cut = lambda _: True
        self.await_statuses(["critical"] * 4)
        self.ends("probes_moved")

    def register_external(self, name: str, count: int, probe: dict[str, str]) -> None:
        # One request, so that no check falls silent before the others exist.
        check = {"Node": "db", "ServiceID": name, "Status": "passing",
                 "Definition": {**probe, "Interval": "3s"}}
        self.put("catalog/register", {
            "Node": "db", "Address": "127.0.0.1", "NodeMeta": {"external-node": "true"},
            "Service": {"Service": name},
            "Checks": [{**check, "CheckID": f"{name}-{number}"} for number in range(count)]})

    @follows("statuses_held")
    def test_three_servers_keep_statuses_until_any_tcp_probe_passes(self) -> None:
        self.start(3, agentless={"external_checks": True})
        # A listener whose queue is full does not answer.
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=0)).getsockname()
        self.enterContext(socket.create_connection(silent))
        self.register_external("shop", 20, {"TCP": f"127.0.0.1:{silent[1]}", "Timeout": "1s"})
        self.follow("statuses_held", shows="shop-")
        # Confirmed deaths do not wait for the guard's limit, which is beyond this test's patience.
        self.register_external("live", 1, {"TCP": f"127.0.0.1:{Instance(self).port}"})
        self.await_statuses(["critical"] * 20)
        self.ends("statuses_held")

    @follows("statuses_held")
    def test_a_single_server_keeps_statuses_until_it_gets_answers(self) -> None:
        self.start(agentless={"external_checks": True})
        instance = Instance(self)
        instance.is_cut = lambda _: True
        self.register_external("shop", 20, instance.check)
        self.follow("statuses_held", shows="shop-")
        self.assertIn("statuses_held", self.node.run("why", "shop").stdout)
        eventually(lambda: "may be dead: shop" in self.node.run("why", "shop").stdout, "not named")
        instance.status, instance.is_cut = 500, lambda _: False
        self.await_statuses(["critical"] * 20)
        self.ends("statuses_held")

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
