"""`conclave cluster secure` secures a cluster under load and `open` reverts it, without any request
failing.

Runs in a loopback-only network namespace and inspects the traffic.
"""

import json
import re
import threading
import time
import unittest

from capture import Capture
from cluster import Cluster
from http_client import Connection
from waiting import eventually

# Each node has its own address, because all use the same HTTPS port.
SERVERS, AGENTS = 3, 2


def on_address(number):
    return {"addresses": {"https": f"127.0.0.{10 + number}"}}


class Client(threading.Thread):
    """Sends requests over one connection until stopped, using `token` if set."""

    def __init__(self, load, member, number):
        super().__init__(daemon=True)
        self.load, self.member, self.number = load, member, number
        self.done, self.failed = 0, []
        self.connection = Connection(member.address)

    def ask(self, method, target, body=None, expected=(200,)):
        headers = {"X-Consul-Token": self.load.token} if self.load.token else {}
        answer = self.connection.request(method, target, body, headers)
        text = answer.text()
        if answer.status not in expected:
            raise AssertionError(f"{method} {target} at {self.member.node}: "
                                 f"{answer.status} {text}")
        self.done += 1
        return answer, text

    def round(self, turn):
        key = f"/v1/kv/load/{self.number}"
        _, text = self.ask("PUT", key, str(turn))
        if text != "true":
            raise AssertionError(f"a write is answered with {text}")
        answer, text = self.ask("GET", f"{key}?raw&consistent")
        if text != str(turn):
            raise AssertionError(f"{turn} was acknowledged and {text} is read")
        self.ask("GET", "/v1/health/service/web?passing")
        self.ask("PUT", "/v1/agent/check/pass/service:web")
        self.ask("GET", f"{key}?index={answer.headers['X-Consul-Index']}&wait=200ms")

    def run(self):
        turn = 0
        while not self.load.ending:
            turn += 1
            try:
                self.round(turn)
            except (OSError, AssertionError) as error:
                self.failed.append(f"{time.strftime('%X')} {type(error).__name__}: {error}")
                self.connection.close()
                time.sleep(0.1)


class Load:
    """One client per node."""

    def __init__(self, members):
        self.token, self.ending = "", False
        self.clients = [Client(self, member, n) for n, member in enumerate(members)]
        for client in self.clients:
            client.start()

    def stop(self):
        self.ending = True
        for client in self.clients:
            client.join()
        return [failure for client in self.clients for failure in client.failed]


class Securing(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(SERVERS)
        self.addCleanup(self.cluster.close)
        for number, member in enumerate(self.cluster.members):
            member.extra = on_address(number)
        self.agents = [self.cluster.add_agent(f"agent-{n}", config=on_address(SERVERS + n))
                       for n in range(AGENTS)]
        self.everybody = self.cluster.members + self.agents
        ports = [one.ports[name] for one in self.everybody for name in ("server", "serf_lan")]
        self.capture = Capture(ports)
        self.addCleanup(self.capture.close)
        self.cluster.start()
        for agent in self.agents:
            agent.start(wait=False)
            agent.wait_until_listed()
        for one in self.everybody:
            one.put("/v1/agent/service/register", {
                "Name": "web", "Check": {"TTL": "10m", "Status": "passing"}})

    def run_command(self, *words, token=""):
        done = self.cluster.members[0].run(
            *words, environment={"CONSUL_HTTP_TOKEN": token} if token else {}, timeout=180)
        self.assertEqual(done.returncode, 0, f"{done.stdout}\n{done.stderr}\n{self.cluster.logs()}")
        return done.stdout

    def statuses(self, target, token=""):
        headers = {"X-Consul-Token": token} if token else {}
        return {one.get(target, headers=headers).status for one in self.everybody}

    def test_secure_open_and_secure_again_under_load_without_errors(self):
        load = Load(self.everybody)
        self.addCleanup(load.stop)
        eventually(lambda: self.capture.clear, "the capture sees nothing in the clear")
        before = self.run_command("cluster", "secure", "-yes", "-until", "known")
        token = re.search(r"CONSUL_HTTP_TOKEN=(\S+)", before)[1]
        load.token = token
        self.run_command("cluster", "secure", "-yes", token=token)
        eventually(lambda: self.statuses("/v1/kv/load/0") == {403}, "it is not closed")
        self.assertEqual(self.statuses("/v1/kv/load/0", token), {200})
        # Service discovery needs no token, and agents update services with their own tokens.
        self.assertEqual(self.statuses("/v1/catalog/service/web"), {200})
        self.check_that_agents_keep_the_catalog(token)
        self.check_that_nothing_is_in_the_clear()

        self.run_command("cluster", "open", "-yes", token=token)
        eventually(lambda: self.statuses("/v1/kv/load/0") == {200}, "it is not open")

        self.run_command("cluster", "secure", "-yes", token=token)
        eventually(lambda: self.statuses("/v1/kv/load/0") == {403}, "it is not closed again")
        self.check_that_nothing_is_in_the_clear()
        self.assertEqual(load.stop(), [])
        for client in load.clients:
            self.assertGreater(client.done, 20)
        for one in self.everybody:
            self.assertNotIn(token, one.log())
        print(json.dumps({"requests": sum(client.done for client in load.clients)}))

    def check_that_agents_keep_the_catalog(self, token):
        """A service registered without a token still gets its status updates."""
        by_token = {"headers": {"X-Consul-Token": token}}
        agent = self.agents[0]
        agent.put("/v1/agent/service/maintenance/web?enable=true", **by_token)

        def seen():
            checks = self.cluster.members[0].get(f"/v1/health/node/{agent.node}", **by_token)
            return any(check["Status"] == "critical" for check in checks.json())
        eventually(seen, "the catalog does not hear of it", self.cluster)
        agent.put("/v1/agent/service/maintenance/web?enable=false", **by_token)

    def check_that_nothing_is_in_the_clear(self):
        """Older connections may still be closing, but plaintext traffic must eventually stop."""
        def quiet():
            del self.capture.clear[:]
            encrypted = self.capture.tls_packets
            time.sleep(2)
            return not self.capture.clear and self.capture.tls_packets > encrypted + 100
        eventually(quiet, "nodes talk in the clear", self.cluster)
        time.sleep(3)
        self.assertEqual(self.capture.clear, [])


if __name__ == "__main__":
    unittest.main()
