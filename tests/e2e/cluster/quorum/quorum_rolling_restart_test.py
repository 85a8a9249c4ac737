"""Servers are restarted one after the other under load, as for an upgrade: nothing is lost, and
some server always answers."""

import signal
import threading
import time
import unittest

from cluster import Cluster
from http_client import Connection
from server_process import ServerProcess
from waiting import eventually


class Appender(threading.Thread):
    """Writes its own keys, each once, through whichever server answers."""

    def __init__(self, cluster, name):
        super().__init__(daemon=True)
        self.cluster, self.name_of_keys = cluster, name
        self.acknowledged, self.longest_gap = [], 0.0
        self.ending = threading.Event()

    def run(self):
        n, last = 0, time.monotonic()
        while not self.ending.is_set():
            n += 1
            members = self.cluster.members
            try:
                answer = members[n % len(members)].put(f"/v1/kv/rolling/{self.name_of_keys}/{n}",
                                                       str(n), timeout=20)
            except OSError:
                self.ending.wait(0.01)
                continue
            if answer.status == 200:
                now = time.monotonic()
                self.longest_gap, last = max(self.longest_gap, now - last), now
                self.acknowledged.append(f"rolling/{self.name_of_keys}/{n}")


class FollowerClient(threading.Thread):
    """Writes to one server and accepts no error."""

    def __init__(self, member, number):
        super().__init__(daemon=True)
        self.member, self.key = member, f"/v1/kv/unnoticed/{member.node}/{number}"
        self.written, self.errors, self.ending = 0, [], threading.Event()

    def run(self):
        while not self.ending.is_set():
            answer = self.member.put(self.key, str(self.written), timeout=30)
            if answer.status == 200:
                self.written += 1
            else:
                self.errors.append(answer.text())


class LeaderStops(unittest.TestCase):
    def wait_for_writes(self, clients):
        """Waits until each client has made five more writes."""
        before = [client.written for client in clients]
        eventually(lambda: all(client.written > seen + 5
                               for client, seen in zip(clients, before)), "no writes")

    def test_clients_of_the_others_do_not_notice(self):
        with Cluster(3) as cluster:
            for number in (signal.SIGTERM, signal.SIGINT):
                leader = cluster.leader()
                clients = [FollowerClient(member, n) for member in cluster.followers()
                           for n in range(4)]
                for client in clients:
                    client.start()
                self.wait_for_writes(clients)
                leader.signal(number)
                leader.wait()
                self.wait_for_writes(clients)
                for client in clients:
                    client.ending.set()
                    client.join()
                self.assertEqual([client.errors for client in clients], [[]] * len(clients))
                self.assertIn("cluster leadership lost", leader.log())
                leader.start(wait=False)
                cluster.wait_until_complete()


class StoppingServer(unittest.TestCase):
    def test_its_own_clients_are_answered_or_refused_and_not_cut_off(self):
        endings = []

        def ask(address):
            connection = Connection(address)
            try:
                connection.connect()
            except OSError:
                return endings.append("refused")
            try:
                endings.append(connection.request("PUT", "/v1/kv/last", "x").status)
            except OSError:
                endings.append("cut off")
            finally:
                connection.close()
        with ServerProcess() as server:
            clients = []
            while endings.count("refused") < 20:
                clients.append(threading.Thread(target=ask, args=(server.address,)))
                clients[-1].start()
                time.sleep(0.005)
                if len(clients) == 50:
                    server.signal(signal.SIGTERM)
            for client in clients:
                client.join()
            server.wait()
        # A client may connect at the very moment the port closes.
        self.assertLessEqual(endings.count("cut off"), 2, endings)


class RollingRestart(unittest.TestCase):
    def test_no_acknowledged_write_is_lost(self):
        with Cluster(3) as cluster:
            writers = [Appender(cluster, f"w{n}") for n in range(4)]
            for writer in writers:
                writer.start()
            # The leader comes last, as an operator would do it.
            for member in [*cluster.followers(), cluster.leader()]:
                member.stop()
                member.start(wait=False)
                waited = member.run("operator", "wait-healthy", "-timeout=35s")
                self.assertEqual((waited.returncode, waited.stdout, waited.stderr), (0, "", ""))
            for writer in writers:
                writer.ending.set()
                writer.join()
            for member in cluster.members:
                found = set(member.get("/v1/kv/rolling/?keys&consistent").json())
                for writer in writers:
                    self.assertGreater(len(writer.acknowledged), 0)
                    self.assertEqual(set(writer.acknowledged) - found, set(), member.node)
            print("longest time without a write:",
                  f"{max(writer.longest_gap for writer in writers):.2f} s", flush=True)


if __name__ == "__main__":
    unittest.main()
