"""Maintenance starts and ends from any host, for each kind of target, and outlasts each event."""

import json
import os
import unittest
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

import guide_cluster
from guide_cluster import LONG_ELECTIONS, GuideCluster, User
from waiting import eventually, eventually_equal

Target = tuple[str, str]  # The node, and the service ID or "".
SERVER_SETTINGS = LONG_ELECTIONS + "\nagentless { services = true, external_checks = true }"


def flags_of(target: Target) -> list[str]:
    node, service = target
    return [f"-node={node}", *[f"-service={service}"] * bool(service)]


class Anywhere(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = GuideCluster(self, server_settings=SERVER_SETTINGS)
        self.server, self.agent = self.cluster.server, self.cluster.agent
        self.web = self.cluster.application("web")
        self.server.configure(
            f'service {{ name = "web", id = "of-server", port = 80, token = "{self.web.token}" }}')
        self.server.cli("reload")
        self.of_agent = [(self.agent.host, "of-agent"), (self.agent.host, "")]
        self.instances = [self.of_agent[0], (self.server.host, "of-server"),
                          ("agentless", "of-cluster"), ("external", "of-catalog")]
        self.targets = [*self.instances, self.of_agent[1], (self.server.host, ""), ("external", "")]
        self.register()
        eventually_equal(lambda: len(self.ask("GET", "health/service/web?passing")), 4,
                         self.cluster)

    def ask(self, method: str, path: str, body: Any = None) -> Any:
        answer = self.server.request(method, f"/v1/{path}", body, self.cluster.admin_token)
        self.assertEqual(answer.status, 200, answer)
        return answer.json()

    def register(self) -> None:
        service = {"Address": self.agent.ip, "Port": 80, "Meta": {"panic-mode": "true"}}
        for host, name in ((self.agent, "of-agent"), (self.server, "of-cluster")):
            answer = host.request("PUT", "/v1/agent/service/register?replace-existing-checks=true",
                                  {"Name": "web", "ID": name, **service}, self.web.token)
            self.assertEqual(answer.status, 200, answer)
        self.ask("PUT", "catalog/register", {
            "Node": "external", "Address": self.agent.ip,
            "Service": {"Service": "web", "ID": "of-catalog", **service}})

    def maint(self, targets: Iterable[Target], *flags: str) -> str:
        """Runs the command as root on the server, for all targets at once."""
        with ThreadPoolExecutor() as pool:
            return "".join(pool.map(lambda one: self.server.cli("maint", *flags, *flags_of(one)),
                                    targets))

    def listed(self) -> dict[Target, tuple[str, str]]:
        checks = json.loads(self.server.cli("maint", "-all", "-format=json"))
        return {(one["Node"], one["ServiceID"]): (one["Notes"], one["Output"]) for one in checks}

    def settle(self) -> None:
        """Waits until both nodes are alive, have all their instances, and owe no sync."""
        def is_pending(check: dict[str, str]) -> bool:
            is_alive = (check["CheckID"], check["Status"]) == ("serfHealth", "passing")
            return not is_alive and check["Type"] not in ("maintenance", "ttl")

        eventually(lambda: len(self.ask("GET", "catalog/service/web")) >= len(self.instances)
                   and not any(map(is_pending, self.ask("GET", "health/state/any"))),
                   nodes=self.cluster)

    def leave_and_return(self) -> None:
        self.agent.request("PUT", "/v1/agent/leave", token=self.cluster.admin_token)
        self.agent.node.wait()
        eventually_equal(lambda: self.ask("GET", f"health/node/{self.agent.host}"), [],
                         self.cluster)
        self.agent.start()

    def test_each_target_meets_each_event(self) -> None:
        events = {
            "registration": self.register,
            "reload": lambda: [host.cli("reload") for host in (self.server, self.agent)],
            "restart of the server": self.server.restart,
            "restart of the agent": self.agent.restart,
            "leave": self.leave_and_return,
        }
        session = self.ask("PUT", "session/create", {"Node": self.agent.host})["ID"]
        self.maint(self.targets, "-enable", "-reason=new disk")
        self.settle()
        self.assertTrue(self.ask("GET", f"session/info/{session}"))
        enabled = self.listed()
        self.assertCountEqual(enabled, self.targets)
        accessor = self.ask("GET", "acl/token/self")["AccessorID"]
        for reason, author in enabled.values():
            self.assertEqual(reason, "new disk")
            self.assertIn(f"from {self.server.host} with token {accessor}", author)
        self.assertRegex(self.server.cli("why", "web"), f"new disk.*{accessor}.*-disable -node=")
        self.assertRegex(self.server.cli("maint", "-all"), f"of-catalog +new disk .*{accessor}")

        for flag, expected in (("-enable", enabled), ("-disable", {})):
            self.maint(self.targets, flag)
            self.settle()
            for name, event in events.items():
                with self.subTest(flag=flag, event=name):
                    event()
                    self.settle()
                    self.assertEqual(self.listed(), expected)
                    # Panic mode must not bring an instance back.
                    is_served = self.server.request("GET", "/v1/pick/web").status == 200
                    self.assertEqual(is_served, not expected)

    def test_either_host_ends_what_the_other_began(self) -> None:
        for _, service in self.of_agent:
            self.agent.cli("maint", "-enable", f"-service={service}")
        self.assertIn(f"from {self.agent.host} at ", self.listed()[self.of_agent[0]][1])
        self.maint(self.of_agent, "-disable")
        self.settle()
        self.assertEqual((self.listed(), self.agent.cli("maint")), ({}, ""))

        self.maint(self.of_agent, "-enable")
        self.settle()
        self.assertIn(f"remains. To end it: conclave maint -disable -node={self.agent.host}\n",
                      self.agent.cli("maint", "-disable", "-service=of-agent"))
        self.agent.cli("maint", "-disable", f"-node={self.agent.host}")
        self.assertEqual(self.listed(), {})

    def test_an_agent_ends_a_maintenance_that_it_has_not_stored_yet(self) -> None:
        with ThreadPoolExecutor() as pool:
            for target in self.of_agent:
                enabling = pool.submit(self.server.run, "maint", "-enable", *flags_of(target))
                eventually(lambda: self.ask("GET", "health/state/critical"), nodes=self.cluster)
                self.assertNotIn("Warning",
                                 self.agent.cli("maint", "-disable", f"-service={target[1]}"))
                enabling.result()
                self.settle()
                self.assertEqual(self.listed(), {})
        self.server.stop()
        self.assertIn("may have missed", self.agent.cli("maint", "-disable"))

    def test_a_dead_agent_follows_when_it_returns(self) -> None:
        instance, node = self.of_agent
        self.agent.cli("maint", "-enable", "-reason=first")
        self.agent.node.kill()
        self.agent.node.wait()
        self.assertIn("has not stored it", self.maint([instance], "-enable", "-reason=dead"))
        for flag in ("-disable", "-enable", "-disable"):
            self.maint([node], flag)
        expected = self.listed()
        self.assertCountEqual(expected, [instance])
        self.agent.start()
        self.settle()
        self.assertEqual(self.listed(), expected)
        self.assertEqual(self.agent.cli("maint"),
                         "Service:\n  ID:     of-agent\n  Reason: dead\n\n")

    def test_a_change_outlasts_the_retention_of_failed_members(self) -> None:
        instance, node = self.of_agent
        unchanged = self.cluster.add_agent()
        with mock.patch.dict(os.environ, CONCLAVE_TEST_THRESHOLDS="member_retention=2s"):
            self.server.restart()
        self.settle()
        self.maint([node], "-enable")
        self.agent.node.kill()
        self.agent.node.wait()
        with ThreadPoolExecutor() as pool:
            list(pool.map(self.maint, ([instance], [node]), ("-enable", "-disable")))
        unchanged.node.kill()
        eventually_equal(lambda: self.ask("GET", f"health/node/{unchanged.host}"), [], self.cluster)
        self.agent.start()
        self.settle()
        self.assertCountEqual(self.listed(), [instance])

    def test_an_operator_outranks_a_drain(self) -> None:
        target = (self.agent.host, "wrapped")
        words = ("run", "-service=web", "-id=wrapped", "-drain=1h", "--", "sleep", "1h")
        wrapper = self.web.spawn(*words)
        eventually_equal(lambda: len(self.ask("GET", "health/service/web?passing")), 5,
                         self.cluster)
        wrapper.terminate()
        eventually(self.listed, nodes=self.cluster)
        self.assertNotIn("maint -disable", self.server.cli("why", "web"))
        self.assertIn("draining", self.server.cli("maint", "-disable", *flags_of(target), code=1))
        self.maint([target], "-enable", "-reason=operator")
        self.settle()
        wrapper.terminate()
        self.assertIn("stays registered", wrapper.communicate(timeout=180)[0])
        self.assertEqual(self.listed()[target][0], "operator")

    def test_an_instance_under_repair_is_not_deregistered(self) -> None:
        def check_port(service: str, port: int, limit: str) -> None:
            probe = {"TCP": f"{self.agent.ip}:{port}", "Interval": "1s",
                     "DeregisterCriticalServiceAfter": limit}
            self.ask("PUT", "catalog/register", {
                "Node": "external", "Address": self.agent.ip, "NodeMeta": {"external-node": "true"},
                "Service": {"Service": "web", "ID": service},
                "Check": {"CheckID": service, "ServiceID": service, "Definition": probe}})

        def registered() -> list[str]:
            return list(self.ask("GET", "catalog/node/external")["Services"])

        target = ("external", "of-catalog")
        self.maint([target], "-enable")
        check_port("healthy", 9107, "1h")  # If all checks failed, the guard would keep all.
        check_port("of-catalog", 1, "1s")
        check_port("later", 1, "3s")
        eventually(lambda: "later" not in registered(), nodes=self.cluster)
        self.assertCountEqual(registered(), ["healthy", "of-catalog"])
        self.maint([target], "-disable")
        eventually_equal(registered, ["healthy"], self.cluster)

    def test_replacing_the_checks_ends_only_a_local_maintenance(self) -> None:
        instance = self.of_agent[0]
        for remote in ([], [instance]):
            self.agent.cli("maint", "-enable", "-service=of-agent")
            self.maint(remote, "-enable")
            self.settle()
            self.register()
            eventually_equal(lambda: list(self.listed()), remote, self.cluster)

    def test_messages_say_what_a_command_did_not_do(self) -> None:
        instance, node = ("external", "of-catalog"), ("external", "")
        self.maint([instance, node, ("agentless", "of-cluster")], "-enable", "-reason=first")
        self.assertNotIn("of-cluster", self.server.cli("why", "external"))
        self.assertIn("keeps its first reason", self.maint([instance], "-enable", "-reason=second"))
        self.assertIn("node is still in maintenance", self.maint([instance], "-disable"))
        self.assertIn(f"registered on {self.agent.host}.", self.server.cli(
            "maint", "-enable", *flags_of(("external", "of-agent")), code=1))

    def test_permissions_and_wrong_targets(self) -> None:
        strangers = (self.cluster.application("pay"), User(self.agent, "nobody"))
        for target in self.targets:
            for user in (*strangers, self.web):
                for flag in ("-enable", "-disable"):
                    code, output = user.run("maint", flag, *flags_of(target))
                    is_owner = user is self.web and target in self.instances
                    self.assertEqual((code, "403" in output), (0, False) if is_owner else (1, True),
                                     output)
        for node, service in self.instances:
            host = self.server if node == self.agent.host else self.web
            self.assertIn(f"conclave maint -enable -node={node} -service={service}",
                          host.cli("maint", "-enable", f"-service={service}", code=1))
            self.assertIn(f"registered on {node}.",
                          host.cli("services", "deregister", f"-id={service}", code=1))
        for path, status in (("?enable=true", 400), ("external", 400), ("none?enable=true", 404),
                             ("agentless?enable=true", 400), ("external?enable=true&service=", 400),
                             ("external?enable=true&ServiceID=of-catalog", 400),
                             ("external?enable=true&service=of-agent", 404)):
            answer = self.server.request("PUT", f"/v1/catalog/maintenance/{path}",
                                         token=self.cluster.admin_token)
            self.assertEqual(answer.status, status, path)
        self.assertEqual(self.listed(), {})


if __name__ == "__main__":
    guide_cluster.main()
