"""Agents, which have no copy of the state: three servers and two agents as processes."""

import base64
import json
import pathlib
import re
import signal
import threading
import time
import unittest

from cluster import QUICK_ELECTIONS, Cluster
from dns_tools import dig
from http_client import Connection
from waiting import eventually

FAST = {"performance": {"node_lease_ttl": "6s", "rebalance_interval": "2s"}}
WEB = {"ID": "web-1", "Name": "web", "Port": 80, "Check": {"TTL": "10m"}}


def health(node, name="web"):
    """Instances with their state, as one node's HTTP API shows them."""
    answer = node.get(f"/v1/health/service/{name}")
    if answer.status != 200:
        return None
    return {entry["Node"]["Node"]: [check["Status"] for check in entry["Checks"]]
            for entry in answer.json()}


def serf_health(node, name):
    answer = node.get(f"/v1/health/node/{name}")
    checks = answer.json() if answer.status == 200 else []
    return next((check["Status"] for check in checks if check["CheckID"] == "serfHealth"), None)


def member_status(node, name):
    return next((member["Status"] for member in node.get("/v1/agent/members").json()
                 if member["Name"] == name), None)


def metric(node, name):
    return float(re.search(rf"(?m)^{name} (\S+)$", node.get("/metrics").text())[1])


class AgentsTest(unittest.TestCase):
    config = FAST

    def setUp(self):
        self.cluster = Cluster(3, config=self.config).start()
        self.addCleanup(self.cluster.close)
        self.servers = list(self.cluster.members)
        self.first = self.cluster.add_agent("agent-1")
        # Its reads of catalog and health need no leader.
        self.second = self.cluster.add_agent("agent-2", {"discovery_max_stale": "10s"})
        for agent in (self.first, self.second):
            agent.start(wait=False)
        for agent in (self.first, self.second):
            agent.wait_until_listed()

    def eventually(self, condition, complaint):
        return eventually(condition, complaint, self.cluster)

    def wait_for_members(self, node):
        self.eventually(lambda: len(node.get("/v1/agent/members").json()) == 5,
                        f"{node.node} does not list all members")

    def register(self, agent, body=None):
        answer = agent.put("/v1/agent/service/register", body or WEB)
        self.assertEqual(answer.status, 200, answer.text())


class Agents(AgentsTest):
    def test_what_an_agent_answers_by_itself_and_what_by_a_server(self):
        agent = self.first
        for node in (agent, self.servers[0]):
            self.wait_for_members(node)
        own = agent.get("/v1/agent/self").json()
        self.assertIs(own["Config"]["Server"], False)
        self.assertEqual(own["Member"]["Tags"]["role"], "node")
        self.assertEqual(own["Stats"]["consul"], {"server": "false", "known_servers": "3"})
        for node in (agent, self.servers[0]):
            members = {one["Name"]: one for one in node.get("/v1/agent/members").json()}
            self.assertEqual(set(members), {"server-0", "server-1", "server-2", "agent-1",
                                            "agent-2"})
            self.assertEqual(members["agent-1"]["Status"], 1)
            self.assertIn(own["Member"], members.values())
        listed = agent.run("members").stdout
        row = next(line for line in listed.splitlines() if line.startswith("agent-2"))
        self.assertIn("client", row)
        self.assertIn("alive", row)
        # Writes, reads, headers and errors are those of the servers.
        self.assertEqual(agent.put("/v1/kv/a", "b").text(), "true")
        read = agent.get("/v1/kv/a?raw")
        self.assertEqual(read.text(), "b")
        for name in ("X-Consul-Index", "X-Consul-KnownLeader", "X-Consul-LastContact", "Vary"):
            self.assertIn(name, read.headers)
        self.assertEqual(len(read.headers.get_all("Vary")), 1)
        self.assertEqual(agent.get("/v1/kv/none").status, 404)
        self.assertEqual(agent.get("/v1/kv/a?dc=elsewhere").text(), "No path to datacenter")
        self.assertEqual(agent.request("PATCH", "/v1/kv/a").status, 405)
        self.assertEqual(agent.get("/v1/no/such").status, 404)
        self.assertEqual(agent.put("/v1/kv/big", "x" * 600_000).status, 413)
        pretty = agent.get("/v1/catalog/nodes?pretty").text()
        self.assertIn("\n    ", pretty)
        for node, mode in ((agent, "leader"), (self.second, "stale")):
            for target in ("/v1/catalog/nodes", "/v1/health/state/any?index=1"):
                headers = node.get(target).headers
                self.assertEqual(headers["X-Consul-Effective-Consistency"], mode, target)
        # Only the leader answers this one; the other servers pass it on.
        self.eventually(lambda: agent.get("/v1/operator/autopilot/health").json()["Healthy"],
                        "the servers are not healthy")

    def test_sessions_distances_and_events_are_those_of_the_asked_agent(self):
        for agent in (self.first, self.second):
            session = agent.put("/v1/session/create", {"TTL": "30s"}).json()["ID"]
            info = self.servers[0].get(f"/v1/session/info/{session}").json()[0]
            self.assertEqual(info["Node"], agent.node)
            self.register(agent)
        for agent in (self.first, self.second):
            near = agent.get("/v1/catalog/service/web?near=_agent")
            self.assertEqual(near.status, 200, near.text())
        fired = self.first.put("/v1/event/fire/deploy?node=agent-2")
        self.assertEqual(fired.status, 200, fired.text())
        self.eventually(lambda: self.second.get("/v1/event/list").json(), "no event")
        self.assertEqual(self.first.get("/v1/event/list").json(), [])

    def test_a_service_on_an_agent_is_found_everywhere_and_put_right(self):
        self.register(self.first)
        self.first.put("/v1/agent/check/pass/service:web-1")
        for node in (*self.servers, self.second):
            self.eventually(lambda: health(node) == {"agent-1": ["passing", "passing"]},
                            f"{node.node} does not see it")
        # Edit the catalog behind the agent's back.
        gone = {"Node": "agent-1", "ServiceID": "web-1"}
        self.assertEqual(self.servers[0].put("/v1/catalog/deregister", gone).status, 200)
        self.first.put("/v1/agent/reload")
        # The agent compares about once a minute.
        eventually(lambda: health(self.second) == {"agent-1": ["passing", "passing"]},
                   "it is not put right", self.cluster, deadline_s=180)

    def test_a_host_that_dies_turns_critical_and_comes_back(self):
        self.register(self.first)
        self.first.put("/v1/agent/check/pass/service:web-1")
        self.eventually(lambda: health(self.second) == {"agent-1": ["passing", "passing"]}, "?")
        before = self.servers[0].get("/v1/health/service/web").json()
        died = time.monotonic()
        self.first.kill()
        self.eventually(lambda: serf_health(self.second, "agent-1") == "critical",
                        "it does not turn critical")
        took = time.monotonic() - died
        # The lease of this test lasts 6 s and is renewed every 1.5 s.
        self.assertGreater(took, 3.5)
        self.eventually(lambda: member_status(self.servers[0], "agent-1") == 4, "not failed")
        self.assertEqual(serf_health(self.second, "agent-2"), "passing")
        self.first.start(wait=False)
        self.eventually(lambda: serf_health(self.second, "agent-1") == "passing",
                        "it does not come back")
        after = self.servers[0].get("/v1/health/service/web").json()
        self.assertEqual([one["Service"]["CreateIndex"] for one in before],
                         [one["Service"]["CreateIndex"] for one in after])

    def test_kill_and_restart_of_an_agent_is_invisible(self):
        # One kept alive by a client, one reported as passing, and one that the agent runs.
        checks = [{"CheckID": "beat", "TTL": "10m"},
                  {"CheckID": "said", "TTL": "10m", "Status": "passing"},
                  {"CheckID": "seen", "HTTP": f"http://{self.servers[0].address}/v1/status/leader",
                   "Interval": "3s"}]
        self.register(self.first, {"ID": "web-1", "Name": "web", "Port": 80, "Checks": checks})
        self.first.put("/v1/agent/check/pass/beat")
        self.eventually(lambda: health(self.second) == {"agent-1": ["passing"] * 4}, "?")
        before = self.second.get("/v1/health/service/web")
        self.first.kill()
        self.first.start(wait=False)
        self.eventually(lambda: self.first.get("/v1/kv/x").status == 404, "no server")
        self.eventually(lambda: member_status(self.second, "agent-1") == 1, "?")
        time.sleep(2)  # Time for what it reports at its start.
        after = self.second.get("/v1/health/service/web")
        self.assertEqual(before.body, after.body)
        self.assertEqual(before.index(), after.index())

    def test_a_second_host_with_the_name_of_a_living_one_takes_nothing_from_it(self):
        self.register(self.first)
        self.eventually(lambda: health(self.second) == {"agent-1": ["passing", "critical"]}, "?")
        before = self.second.get("/v1/health/service/web")
        other = self.cluster.add_agent("agent-1").start(wait=False)
        self.eventually(lambda: other.get("/v1/kv/none").status == 404, "it finds no server")
        self.register(other, {"Name": "db", "Port": 5432})
        # Both log it.
        self.eventually(lambda: "reserved by node" in other.log(), "its log does not name it")
        self.eventually(lambda: "another host is also called agent-1" in self.first.log(),
                        "the log of the first does not name it")
        session = other.put("/v1/session/create", {})
        self.assertEqual(session.status, 500, session.text())
        self.assertIn("is reserved by node", session.text())
        time.sleep(3)  # Time for its repeated attempts.
        after = self.second.get("/v1/health/service/web")
        self.assertEqual((after.index(), after.body), (before.index(), before.body))
        self.assertEqual(self.second.get("/v1/catalog/service/db").json(), [])
        # Once the first one is gone for good, the name is free.
        self.assertEqual(self.first.run("leave").returncode, 0)
        self.eventually(lambda: self.second.get("/v1/catalog/service/db").json(),
                        "it does not get the name")

    def test_what_was_deregistered_stays_away_when_a_server_wakes_that_stood_still(self):
        agent, witness = self.first, self.second
        self.register(agent, {"Name": "other", "Port": 1})
        self.eventually(lambda: health(witness, "other"), "?")
        stopped = next(one for one in self.servers if one.rpc_address == agent.server())
        awake = [one for one in self.servers if one is not stopped]
        stopped.process.send_signal(signal.SIGSTOP)
        self.addCleanup(stopped.process.send_signal, signal.SIGCONT)
        # It waits in the socket of the stopped server, and then goes to another one.
        agent.put("/v1/agent/service/register", WEB, timeout=60)
        self.eventually(lambda: health(awake[0]), "it is not registered elsewhere")
        agent.put("/v1/agent/service/deregister/web-1", timeout=60)
        self.eventually(lambda: health(awake[0]) == {}, "it is not deregistered")
        stopped.process.send_signal(signal.SIGCONT)
        end = time.monotonic() + 6
        while time.monotonic() < end:
            self.assertEqual(health(awake[0]), {}, "it is back")
            time.sleep(0.05)

    def test_leaving_deregisters_and_forcing_takes_out_who_is_dead(self):
        self.register(self.first)
        self.assertEqual(self.first.run("leave").returncode, 0)
        self.assertEqual(self.first.wait(), 0)
        self.eventually(lambda: not self.second.get("/v1/health/node/agent-1").json(), "it stays")
        self.eventually(lambda: member_status(self.servers[0], "agent-1") == 3, "not left")
        # A living member refuses to be forced out.
        self.assertEqual(self.servers[0].run("force-leave", "agent-2").returncode, 0)
        self.eventually(lambda: member_status(self.servers[0], "agent-2") == 1, "no objection")
        self.second.kill()
        self.eventually(lambda: member_status(self.servers[0], "agent-2") == 4, "not failed")
        forced = self.servers[1].run("force-leave", "-prune", "agent-2")
        self.assertEqual(forced.returncode, 0, forced.stderr)
        self.eventually(lambda: member_status(self.servers[0], "agent-2") is None, "not pruned")
        self.first.start(wait=False)
        self.eventually(lambda: serf_health(self.servers[0], "agent-1") == "passing",
                        "it may not come back")

    def test_the_same_blocking_queries_are_one_at_the_servers_for_each_token(self):
        for number in range(5):
            self.cluster.write(f"shared/{number}", "x")
        index = self.first.get("/v1/kv/shared/?recurse").index()

        def waiting_at_servers():
            return sum(server.parked_queries() for server in self.servers)

        for tokens in (1, 2):
            before = waiting_at_servers()
            merged = metric(self.first, "consul_client_blocking_shared")
            clients = []
            for number in range(50):
                target = f"/v1/kv/shared/{number % 5}?index={index}&wait=5m"
                client = Connection(self.first.address, token=f"token-{number // 5 % tokens}")
                client.send("GET", target)
                clients.append(client)
            wanted = 5 * tokens
            self.eventually(lambda: metric(self.first, "consul_client_blocking_shared") - merged
                            >= len(clients) - wanted, "the agent does not merge the other queries")
            self.eventually(lambda: waiting_at_servers() - before == wanted,
                            f"not {wanted} queries at the servers")
            self.assertEqual(metric(self.first, "consul_client_blocking_upstream"), wanted)
            for client in clients:
                client.close()
            self.eventually(lambda: waiting_at_servers() == before, "they stay")

    def test_servers_restarted_one_after_another_raise_no_alarm(self):
        self.register(self.first)
        self.first.put("/v1/agent/check/pass/service:web-1")
        self.eventually(lambda: health(self.second) == {"agent-1": ["passing", "passing"]}, "?")
        stop = threading.Event()
        bad = []

        def look():
            while not stop.wait(0.1):
                for agent in (self.first, self.second):
                    try:
                        answer = agent.get("/v1/health/state/critical?stale", timeout=20)
                        if answer.status == 200 and answer.json():
                            bad.append(answer.json())
                    except OSError as problem:
                        bad.append(problem)

        looking = threading.Thread(target=look)
        looking.start()
        for server in self.servers:
            server.stop()
            time.sleep(1)
            server.start()
        stop.set()
        looking.join()
        agents = [check for answer in bad for check in (answer if isinstance(answer, list) else [
            answer]) if not isinstance(check, dict) or check["Node"].startswith("agent")]
        self.assertEqual(agents, [])

    def test_everything_down_and_back(self):
        self.register(self.first)
        self.wait_for_members(self.first)
        cached = "/v1/health/service/web?cached"
        self.assertEqual(self.first.get(cached).headers["X-Cache"], "MISS")
        self.assertEqual(self.first.get(cached).headers["X-Cache"], "HIT")
        self.first.put("/v1/agent/check/pass/service:web-1")
        self.eventually(lambda: self.found_by_dns("web.service") == ["127.0.0.1"], "not in DNS")
        self.assertEqual(self.found_by_dns("agent-2.node"), ["127.0.0.1"])
        for server in self.servers:
            server.kill()
        changed = {**WEB, "Port": 81}
        self.assertEqual(self.first.put("/v1/agent/service/register", changed).status, 200)
        self.assertEqual(self.first.get("/v1/agent/services").json()["web-1"]["Port"], 81)
        self.assertEqual(self.first.get("/v1/agent/self").status, 200)
        self.assertEqual(len(self.first.get("/v1/agent/members").json()), 5)
        refused = self.eventually(
            lambda: next((answer for answer in [self.first.get("/v1/kv/a")]
                          if answer.status == 500), None), "no refusal")
        self.assertIn("No known Consul servers", refused.text())
        kept = self.first.get(cached)
        self.assertEqual((kept.status, kept.headers["X-Cache"]), (200, "HIT"))
        self.assertGreaterEqual(int(kept.headers["Age"]), 1)
        self.assertEqual(kept.json()[0]["Node"]["Node"], "agent-1")
        # DNS still answers what it was asked before, and nothing else.
        self.assertEqual(self.found_by_dns("web.service"), ["127.0.0.1"])
        self.assertEqual(self.found_by_dns("agent-2.node"), ["127.0.0.1"])
        unknown = dig(self.first.ports["dns"], "other.service.consul")
        self.assertEqual(unknown.status, "SERVFAIL")
        # It remembers its servers, so it needs no join list to come back.
        self.first.kill()
        self.first.formation = list
        self.first.start(wait=False)
        for server in self.servers:
            server.start(wait=False)

        def port():
            answer = self.second.get("/v1/catalog/service/web")
            return answer.json()[0]["ServicePort"] if answer.status == 200 else None

        self.eventually(lambda: port() == 81, "it is not synchronised")

    def found_by_dns(self, name):
        return dig(self.first.ports["dns"], f"{name}.consul").addresses()

    def test_joins_are_symmetric(self):
        third = self.cluster.add_agent("agent-3")
        third.formation = list
        third.start(wait=False)
        self.eventually(lambda: third.get("/v1/agent/self").status == 200, "it does not start")
        alone = third.get("/v1/agent/members").json()
        self.assertEqual([one["Name"] for one in alone], ["agent-3"])
        # Told by an agent that knows servers.
        joined = third.run("join", self.first.join_address)
        self.assertEqual(joined.returncode, 0, joined.stderr)
        self.eventually(lambda: member_status(self.servers[0], "agent-3") == 1, "not a member")
        # Told of an agent that knows nobody.
        fourth = self.cluster.add_agent("agent-4")
        fourth.formation = list
        fourth.start(wait=False)
        self.eventually(lambda: fourth.get("/v1/agent/self").status == 200, "it does not start")
        joined = self.servers[1].run("join", fourth.join_address)
        self.assertEqual(joined.returncode, 0, joined.stderr)
        self.eventually(lambda: member_status(self.servers[0], "agent-4") == 1, "not a member")


class KilledServer(AgentsTest):
    # The server may be the leader, whose successor must come within rpc_hold_timeout.
    config = {"performance": FAST["performance"] | QUICK_ELECTIONS["performance"]}  # noqa: RUF012

    def test_a_blocked_client_does_not_see_its_agent_move(self):
        self.cluster.write("watched", "one")
        index = self.first.get("/v1/kv/watched").index()
        answers = []

        def watch():
            answers.append(self.first.get(f"/v1/kv/watched?index={index}&wait=120s", timeout=150))

        waiting = [threading.Thread(target=watch) for _ in range(5)]
        for thread in waiting:
            thread.start()
        self.eventually(lambda: metric(self.first, "consul_client_blocking_shared") >= 4,
                        "the clients do not wait")
        self.eventually(lambda: any(server.parked_queries() for server in self.servers),
                        "their query is at no server")
        used = self.first.server()
        victim = next(one for one in self.servers if one.rpc_address == used)
        victim.kill()
        self.eventually(lambda: self.first.server() != used, "it does not move")
        self.cluster.write("watched", "two", self.second)
        for thread in waiting:
            thread.join(60)
        self.assertEqual([answer.status for answer in answers], [200] * 5)
        self.assertEqual({answer.json()[0]["Value"] for answer in answers}, {"dHdv"})
        # No node was declared dead meanwhile, and a server that comes back gets its share.
        for name in ("agent-1", "agent-2"):
            self.assertEqual(serf_health(self.second, name), "passing")
        victim.start(wait=False)
        self.eventually(lambda: used in (self.first.server(), self.second.server()),
                        "nobody uses the server that came back")


class ReplacedServers(unittest.TestCase):
    def test_an_agent_that_missed_the_replacement_of_its_only_server_finds_the_new_one(self):
        cluster = self.enterContext(Cluster(1, config=FAST))
        old = cluster.members[0]
        agent = cluster.add_agent("agent-1")
        agent.start(wait=False).wait_until_listed()
        agent.process.send_signal(signal.SIGSTOP)
        self.addCleanup(agent.process.send_signal, signal.SIGCONT)
        cluster.expect = 0
        new = cluster.add("server-1").start(wait=False)
        cluster.wait_for_voters(old.node, new.node)
        left = old.run("leave")
        self.assertEqual(left.returncode, 0, left.stderr)
        old.wait()
        agent.process.send_signal(signal.SIGCONT)
        eventually(lambda: agent.server() == new.rpc_address, "it has lost the cluster", cluster)
        cluster.write("a", "b", agent)


class EncryptedAgents(unittest.TestCase):
    def test_keys_change_under_an_agent(self):
        old, new = (base64.b64encode(bytes([byte] * 32)).decode() for byte in (1, 2))
        cluster = Cluster(3, config={**FAST, "encrypt": old}).start()
        self.addCleanup(cluster.close)
        server = cluster.leader()
        agent = cluster.add_agent("agent-1")
        agent.start(wait=False)
        agent.wait_until_listed()

        def does(*words):
            eventually(lambda: server.run("keyring", *words).returncode == 0, str(words), cluster)

        does("-install", new)
        does("-use", new)
        # Refused while an agent may not have heard of the new one.
        does("-remove", old)
        kept = pathlib.Path(agent.data_dir, "keyring")
        eventually(lambda: json.loads(kept.read_text())["Keys"] == [new], "the old key stays",
                   cluster)
        agent.kill()
        agent.start(wait=False)
        eventually(lambda: agent.put("/v1/kv/a", "b").text() == "true", "it is shut out", cluster)


if __name__ == "__main__":
    unittest.main()
