"""Lock and Campaign when a client asks again with the same lease. Oracle: "Locks and elections" in
docs/reference/etcd.md."""

import signal
import unittest

from etcd_client import DEADLINE_S, Etcd, EtcdCluster, gateway, prefix
from waiting import eventually


class Retries(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # A long election timeout, so that a busy machine does not change the leader.
        cls.cluster = cls.enterClassContext(EtcdCluster(3))

    def setUp(self):
        self.name = self.id()
        self.follower = self.cluster.followers()[0]
        self.here = self.enterContext(Etcd(self.cluster.leader().etcd_address))
        self.there = self.enterContext(Etcd(self.follower.etcd_address))
        self.held = self.here.call("Lock", name=self.name, lease=self.here.grant(300))["key"]
        self.lease = self.here.grant(300)
        self.key = f"{self.name}/{self.lease:x}"

    def begin(self, etcd, method="Lock"):
        """Returns the call when it has written the key."""
        before = self.here.get(self.key)
        call = etcd.stub(method, "unary_unary").future({"name": self.name, "lease": self.lease})
        eventually(lambda: self.here.get(self.key) != before, "the call has not begun")
        return call

    def ended_calls(self, method):
        text = gateway(self.follower.etcd_address, "/metrics")[1]
        return sum(float(line.split()[-1]) for line in text.splitlines()
                   if line.startswith("grpc_server_handled_total") and f'"{method}"' in line)

    def test_a_server_that_wakes_up_leaves_the_key_that_a_retry_has_been_granted(self):
        ended = self.ended_calls("Lock")
        first = self.begin(self.there)
        self.follower.signal(signal.SIGSTOP)
        try:
            first.cancel()
            self.here.call("Unlock", key=self.held)
            self.here.call("Lock", name=self.name, lease=self.lease)
        finally:
            self.follower.signal(signal.SIGCONT)
        eventually(lambda: self.ended_calls("Lock") > ended, "the first call goes on")
        self.assertIsNotNone(self.here.get(self.key))

    def test_a_retry_keeps_its_place_when_the_first_call_is_cancelled(self):
        ended = self.ended_calls("Campaign")
        first = self.begin(self.there, "Campaign")
        place = self.here.get(self.key)["create_revision"]
        retry = self.begin(self.here, "Campaign")
        first.cancel()
        eventually(lambda: self.ended_calls("Campaign") > ended, "the first call goes on")
        self.here.call("Unlock", key=self.held)
        self.assertEqual(retry.result(DEADLINE_S)["leader"]["rev"], place)

    def test_the_key_goes_when_the_retry_is_cancelled_too(self):
        for call in [self.begin(self.there), self.begin(self.here)]:
            call.cancel()
        eventually(lambda: self.here.get(self.key) is None, "the key stays")

    def test_a_call_that_is_cancelled_after_its_twin_was_granted_leaves_the_key(self):
        ended = self.ended_calls("Lock")
        granted, late = self.begin(self.here), self.begin(self.there)
        self.follower.signal(signal.SIGSTOP)
        try:
            late.cancel()
            self.here.call("Unlock", key=self.held)
            granted.result(DEADLINE_S)
        finally:
            self.follower.signal(signal.SIGCONT)
        eventually(lambda: self.ended_calls("Lock") > ended, "the late call goes on")
        self.assertIsNotNone(self.here.get(self.key))

    def test_the_key_of_a_waiter_goes_when_its_server_stops(self):
        waiter = self.begin(self.there)
        self.follower.stop()
        self.assertEqual(waiter.code().name, "UNAVAILABLE")
        self.assertEqual(self.here.call("Range", **prefix(self.name + "/"))["count"], 1)
        self.follower.start()


if __name__ == "__main__":
    unittest.main()
