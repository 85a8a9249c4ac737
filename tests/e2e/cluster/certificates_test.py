"""A cluster that issues its own node certificates: issuance, renewal, new nodes and revocation."""

import json
import os
import pathlib
import ssl
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster
from http_client import Connection
from server_process import free_port
from waiting import eventually

STEPS = ["open", "certified", "encrypted", "enclosed", "known", "closed"]
# For a longer run, set CONCLAVE_CERTIFICATE_TTL_S=60.
TTL_S = int(os.environ.get("CONCLAVE_CERTIFICATE_TTL_S", "10"))
LIFETIMES = 10


class SecuredCluster(unittest.TestCase):
    server_count, agent_count = 3, 2

    def setUp(self):
        self.cluster = Cluster(self.server_count)
        self.addCleanup(self.cluster.close)
        for member in self.cluster.members:
            self.give_https(member)
        self.cluster.start()
        self.agents = [self.add_agent(f"agent-{number}") for number in range(self.agent_count)]
        self.everybody = self.cluster.members + self.agents

    @staticmethod
    def give_https(member):
        """Gives a node its own HTTPS port; by default all would use the same one."""
        member.ports["https"] = free_port()

    def add_agent(self, node, *arguments):
        agent = self.cluster.add_agent(node)
        agent.arguments = list(arguments)
        self.give_https(agent)
        agent.start(wait=False)
        agent.wait_until_listed()
        return agent

    def report(self):
        answer = self.cluster.any_running().get("/v1/operator/security")
        self.assertEqual(answer.status, 200, answer.text() + self.cluster.logs())
        return answer.json()

    def lead_to(self, last, **options):
        """Advances to the given step, taking each step as soon as all nodes are ready."""
        for step in STEPS[STEPS.index(self.report()["Step"]) + 1:STEPS.index(last) + 1]:
            def taken(step=step):
                answer = self.cluster.any_running().put(
                    "/v1/operator/security", {"Step": step, **options}, timeout=30)
                return answer.status == 200
            eventually(taken, f"the cluster does not become {step}", self.cluster)
            eventually(lambda: self.report()["Done"], f"not all nodes become {step}", self.cluster)

    @staticmethod
    def certs(member):
        return pathlib.Path(member.data_dir, "security")

    def https(self, member):
        """Returns a connection that trusts only the cluster CA, and its first response."""
        context = ssl.create_default_context(cafile=self.certs(member) / "authorities.pem")
        connection = Connection(f"127.0.0.1:{member.ports['https']}", tls=context)
        self.addCleanup(connection.close)
        self.ask(connection)
        return connection

    def ask(self, connection):
        answer = connection.request("GET", "/v1/status/leader")
        self.assertEqual((answer.status, bool(answer.body)), (200, True))


class Certificates(SecuredCluster):
    def test_every_node_gets_its_own_certificate(self):
        self.lead_to("certified")
        report = self.report()
        self.assertEqual([node["Step"] for node in report["Nodes"]],
                         ["certified"] * len(self.everybody))
        for member in self.everybody:
            key = self.certs(member) / "node-key.pem"
            self.assertEqual(key.stat().st_mode & 0o777, 0o600)
            peer = self.https(member).connect().getpeercert()
            names = [name for _, name in peer["subjectAltName"]]
            self.assertIn(f"{member.node}.node.dc1.consul", names)
            self.assertEqual("server.dc1.consul" in names, member in self.cluster.members)
        # A killed node reloads its certificate, and so does the next leader.
        self.cluster.leader().kill()
        self.cluster.wait_for_leader()
        self.agents[0].kill()
        self.agents[0].start(wait=False)
        self.agents[0].wait_until_listed()
        eventually(lambda: self.report()["Done"], "the new leader does not hear from all",
                   self.cluster)

    def test_new_and_revoked_nodes_need_a_new_join_token(self):
        self.lead_to("enclosed")
        leader = self.cluster.leader()
        untrusted = self.cluster.add_agent("stranger")
        self.give_https(untrusted)
        untrusted.start(wait=False)
        eventually(lambda: "presented no certificate" in untrusted.log() or
                   "verify_incoming" in untrusted.log(), "it is let in", self.cluster)
        untrusted.kill()
        self.cluster.agents.remove(untrusted)

        made = leader.request("POST", "/v1/operator/security/pass", {}).json()
        self.assertEqual(leader.delete(f"/v1/operator/security/pass/{made['ID']}").status, 200)
        late = self.cluster.add_agent("late")
        late.arguments = ["-join-token", made["Token"]]
        late.start(wait=False)
        self.assertNotEqual(late.wait(), 0)
        self.assertIn("the join token is invalid or expired", late.log())
        late.close()
        self.cluster.agents.remove(late)

        def token():
            made = leader.request("POST", "/v1/operator/security/pass", {"Uses": 1}).json()
            return made["Token"]
        guest = self.add_agent("guest", "-join-token", token())
        eventually(lambda: self.report()["Done"], "the guest does not take all steps", self.cluster)
        self.assertEqual(guest.put("/v1/kv/a", "b").text(), "true")
        # The flag may still name the used token.
        guest.stop()
        guest.start(wait=False)
        eventually(lambda: guest.put("/v1/kv/a", "c").text() == "true", "it does not come back",
                   self.cluster)
        self.assertEqual(leader.put("/v1/agent/force-leave/guest").status, 200)
        eventually(lambda: "revoked" in guest.log(), "it may go on", self.cluster)
        eventually(lambda: guest.get("/v1/kv/a").status == 500, "it is still served", self.cluster)
        guest.stop()
        guest.arguments = ["-join-token", token()]
        guest.start(wait=False)
        eventually(lambda: guest.get("/v1/kv/a?raw").text() == "c", "it does not join again",
                   self.cluster)


class ConcurrentChanges(SecuredCluster):
    server_count, agent_count = 1, 1

    def test_no_change_fails_because_of_another(self):
        self.lead_to("certified")
        self.agents[0].kill()

        def must(method, path, body=None):
            response = self.cluster.members[0].request(method, path, body)
            self.assertEqual(response.status, 200, response.text())
            return response

        def change(number):
            made = must("POST", "/v1/operator/security/pass", {}).json()
            if number == 0:
                must("PUT", "/v1/agent/force-leave/agent-0")
            must("PUT", "/v1/operator/security", {"CertificateTTL": f"{number + 1}h"})
            must("DELETE", f"/v1/operator/security/pass/{made['ID']}")

        with ThreadPoolExecutor(8) as pool:
            list(pool.map(change, range(24)))
        self.assertEqual(self.report()["Revoked"], ["agent-0"])


class Renewal(SecuredCluster):
    server_count, agent_count = 3, 1

    def test_no_connection_or_lease_is_lost_over_ten_renewals(self):
        self.lead_to("enclosed", CertificateTTL=f"{TTL_S}s")
        connections = [self.https(member) for member in self.everybody]
        sockets = [connection.connect() for connection in connections]
        serials = [sock.getpeercert()["serialNumber"] for sock in sockets]
        agent = self.agents[0]
        session = agent.put("/v1/session/create", {"TTL": "10s"}).json()["ID"]
        self.assertEqual(agent.put(f"/v1/kv/lock?acquire={session}", "mine").text(), "true")
        links = self.links()
        seen = self.watch_for_failures()
        end = time.monotonic() + LIFETIMES * TTL_S
        while time.monotonic() < end:
            for connection in connections:
                self.ask(connection)
            self.assertEqual(agent.put(f"/v1/session/renew/{session}").status, 200)
            time.sleep(1)
        self.assertEqual([connection.connect() for connection in connections], sockets)
        self.assertEqual(agent.get("/v1/kv/lock").json()[0]["Session"], session)
        self.assertEqual(self.links(), links)
        self.assertNotIn("lost server", agent.log())
        self.assertEqual(seen, [])
        for member, serial in zip(self.everybody, serials):
            self.assertNotEqual(self.https(member).connect().getpeercert()["serialNumber"], serial)
            self.assertNotIn("has expired", member.log())

    def links(self):
        """Returns the number of connections made between servers."""
        def count(member):
            text = member.get("/metrics").text()
            return [line for line in text.splitlines() if line.startswith("consul_raft_links_conn")]
        return [count(member) for member in self.cluster.members]

    def watch_for_failures(self):
        """Collects the nodes that turn critical from now on."""
        seen = []

        def watch():
            index = 0
            while True:
                try:
                    answer = self.cluster.members[0].get(
                        f"/v1/health/state/critical?index={index}&wait=10s")
                    index = answer.index()
                    seen.extend(check["Node"] for check in answer.json())
                except (OSError, json.JSONDecodeError, TypeError):
                    return
        threading.Thread(target=watch, daemon=True).start()
        return seen


if __name__ == "__main__":
    unittest.main()
