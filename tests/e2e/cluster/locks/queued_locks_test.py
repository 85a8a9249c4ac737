"""Fair locks (/v1/lock) in a cluster: queue order survives a leader change, and a connection-bound
lock is released when its agent or server dies."""

import contextlib
import socket
import time
import unittest

from cluster import QUICK_ELECTIONS, Cluster
from http_client import Connection
from waiting import DEADLINE_S, eventually


class Client:
    """Holds a lock for as long as it is connected."""

    def __init__(self, member, lock, wait="10m"):
        self.connection = Connection(member.address, timeout=2 * DEADLINE_S)
        self.socket = self.connection.connect()
        self.connection.send("PUT", f"/v1/lock/{lock}?wait={wait}")
        self.answer = None

    def token(self):
        """Waits until the lock is held."""
        self.answer = self.connection.stream()
        assert self.answer.status == 200, self.answer.read()
        return int(self.answer.readline())

    def close(self):
        with contextlib.suppress(OSError):  # The peer closed first.
            self.socket.shutdown(socket.SHUT_RDWR)
        self.connection.close()


class QueuedLocks(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # The locks of connections survive only an election that ends within their lease.
        cls.cluster = Cluster(3, QUICK_ELECTIONS).start()
        cls.addClassCleanup(cls.cluster.close)

    def client(self, member, lock):
        client = Client(member, lock)
        self.addCleanup(client.close)
        return client

    def look(self, lock):
        return self.cluster.leader().get(f"/v1/lock/{lock}").json()

    def line_up(self, members, lock, count):
        """Queues clients in order and returns them."""
        clients = []
        for number in range(count):
            clients.append(self.client(members[number % len(members)], lock))
            eventually(lambda: self.look(lock)["Waiting"] == len(clients),
                       "a client does not wait", self.cluster)
        return clients

    def test_when_the_leader_is_killed_waiters_are_served_in_order(self):
        leader, followers = self.cluster.leader(), self.cluster.followers()
        holder = self.client(followers[0], "a")
        last = holder.token()
        clients = self.line_up(followers, "a", 6)
        queue = [one["Fence"] for one in self.look("a")["Queue"]]
        leader.kill()
        self.cluster.wait_for_leader()
        self.assertEqual([one["Fence"] for one in self.look("a")["Queue"]], queue)
        tokens = []
        for client in clients:
            holder.close()
            tokens.append(client.token())
            self.assertEqual([one["Fence"] for one in self.look("a")["Holders"]], tokens[-1:])
            holder = client
        self.assertEqual(tokens, queue)
        self.assertGreater(tokens[0], last)
        leader.start()
        self.cluster.wait_until_complete()

    def test_a_lock_is_released_with_its_agent_connection_or_the_agent(self):
        agent = self.cluster.add_agent("host").start().wait_until_listed()
        first = self.client(agent, "b")
        first.token()
        (second,) = self.line_up([agent], "b", 1)
        first.close()
        second.token()
        third = self.client(self.cluster.leader(), "b")
        agent.kill()
        third.token()

    def test_when_a_server_is_killed_the_locks_of_its_connections_are_free_soon(self):
        server, other = self.cluster.followers()
        self.client(server, "c").token()
        heir = self.client(other, "c")
        server.kill()
        heir.token()
        server.start()
        self.cluster.wait_until_complete()

    def test_a_former_holder_cannot_write(self):
        leader = self.cluster.leader()
        first = self.client(leader, "d")
        token = first.token()
        with_token = f"/v1/kv/guarded?lock=d&fence={token}"
        self.assertEqual(leader.put(with_token, "first").text(), "true")
        second = self.client(leader, "d")
        first.close()
        second.token()
        late = leader.put(with_token, "late")
        self.assertEqual((late.status, late.text()),
                         (409, f'lock "d" is not held with fence {token}\n'))
        write = [{"KV": {"Verb": "delete", "Key": "guarded"}}]
        for server in self.cluster.members:
            self.assertEqual(server.put(f"/v1/txn?lock=d&fence={token}", write).status, 409)
        self.assertEqual(leader.get("/v1/kv/guarded?raw").text(), "first")

    def test_a_new_leader_does_not_fill_a_bucket(self):
        draw = "/v1/lock/bucket?limit=3&refill=1h"
        self.assertEqual([one.put(draw).status for one in self.cluster.members], [200] * 3)
        leader = self.cluster.leader()
        leader.kill()
        self.assertEqual(self.cluster.wait_for_leader().put(draw).status, 409)
        leader.start()
        self.cluster.wait_until_complete()

    def test_next_waiter_gets_the_lock_when_the_ttl_expires(self):
        follower = self.cluster.followers()[0]
        began = time.monotonic()
        self.assertEqual(follower.put("/v1/lock/e?ttl=1s").status, 200)
        self.assertEqual(follower.put("/v1/lock/e?ttl=1h&wait=1m").status, 200)
        self.assertGreater(time.monotonic() - began, 0.99)
        self.assertEqual(follower.put("/v1/lock/e?ttl=1s").status, 409)


if __name__ == "__main__":
    unittest.main()
