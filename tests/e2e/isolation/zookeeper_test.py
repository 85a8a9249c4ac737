"""Large work of ZooKeeper's clients on a real server. Oracle: docs/reference/zookeeper.md. The unit
tests of daemon/ports/zookeeper/connection count its steps."""

import unittest

import zookeeper_wire as wire
from zookeeper_client import ZooKeeper, ZooKeeperServer, dial, four_letters, handshake

CHILDREN = 5000


class LargeWork(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(ZooKeeperServer())

    def client(self):
        client = ZooKeeper(self.server.zookeeper_address, timeout_ms=40_000)
        self.addCleanup(client.drop)
        return client

    def fill(self, client, prefix, count, flags):
        for _ in range(count // 1000):
            client.multi(*[wire.create(prefix, flags=flags)] * 1000)

    def test_a_herd_lists_a_long_queue_and_its_watches_fire(self):
        writer, herd = self.client(), [self.client() for _ in range(5)]
        writer.create("/queue")
        self.fill(writer, "/queue/", CHILDREN, wire.SEQUENTIAL)
        names = [f"{number:010}" for number in range(CHILDREN)]
        for reply, in [one.send(wire.children("/queue", True)) for one in herd]:
            self.assertEqual(reply.result(60)["children"], names)
        parts = writer.call(wire.multi_read(wire.children("/queue"), wire.get("/queue")))["results"]
        self.assertEqual(parts[0]["children"], names)
        writer.delete("/queue/" + names[0])
        self.assertEqual([one.event().kind for one in herd], ["children"] * len(herd))
        self.assertEqual(herd[0].children("/queue"), names[1:])

    def test_a_large_session_ends_in_steps_before_its_client_is_answered(self):
        owner, watcher = self.client(), self.client()
        owner.create("/workers", acl=[(wire.READ, "ip", f"10.0.0.{n}") for n in range(250)]
                     + wire.OPEN)
        self.fill(owner, "/workers/", 3000, wire.EPHEMERAL_SEQUENTIAL)
        watcher.add_watch("/workers", recursive=True)
        closed = owner.call(wire.close_session())
        self.assertEqual(watcher.exists("/workers").children, 0)
        events = [watcher.event() for _ in range(3000)]
        self.assertEqual(len({event.path for event in events}), 3000)
        self.assertLess(events[0].zxid, events[-1].zxid)
        self.assertEqual(events[-1].zxid, closed.zxid)

    def test_cons_lists_more_connections_than_fit_into_one_part(self):
        sockets = [self.enterContext(dial(self.server.zookeeper_address, source="127.0.0.2"))
                   for _ in range(500)]
        for one in sockets:
            one.sendall(handshake(40_000))
        for one in sockets:
            self.assertTrue(one.recv(100))
        text = four_letters(self.server.zookeeper_address, "cons")
        self.assertGreater(len(text), 32 << 10)
        self.assertEqual(text.count(" /127.0.0.2:"), len(sockets))


if __name__ == "__main__":
    unittest.main()
