"""The workload of the etcd API. Agents and proxies do not have its port, so its clients always
use the servers."""

import concurrent.futures
import queue
import time

from etcd_client import Etcd, EtcdError, code_of, put_op
from features.workload import DEADLINE_S, Workload
from violations import Violated, require
from waiting import NotInTime, eventually

CALL_TIMEOUT_S = 5
LEASE_TTL_S = 300
# A restore raises the revision by the microseconds since the last one. No run writes as often.
RESTORE_JUMP = 500_000
REFUSALS = ("PERMISSION_DENIED", "UNAUTHENTICATED")


class EtcdKeyspace(Workload):
    """A compare-and-set counter loses no write, and a watch resumes with exactly the next one. A
    lock passes to its waiter when the holder's lease is revoked, and not before."""

    rules = 'etcd = "write"'
    state = (0, 0)  # The counter's version and revision.
    revision = 0

    def __init__(self, features):
        super().__init__(features)
        self.key = f"count{self.id}"
        self.turn = 0

    def connect(self, token):
        servers = list(self.site.cluster.servers)
        return Etcd(servers[self.turn % len(servers)].etcd_address, token)

    def retry(self, use):
        """Repeats use(connection) at one server after another until one answers."""
        result = failure = None

        def is_answered():
            nonlocal result, failure
            try:
                with self.connect(self.site.client_token) as etcd:
                    result = use(etcd)
                    return True
            except (EtcdError, queue.Empty) as error:
                code = getattr(error, "code", "UNAVAILABLE")
                if code not in ("UNAVAILABLE", "DEADLINE_EXCEEDED") and not error.is_lost_response:
                    raise
                failure = error
            self.turn += 1
            return False
        try:
            eventually(is_answered, deadline_s=DEADLINE_S)
        except NotInTime:
            raise Violated("availability", repr(failure)) from None
        return result

    def call(self, method, **request):
        return self.retry(lambda etcd: etcd.call(method, CALL_TIMEOUT_S, **request))

    def step(self):
        self.count()
        self.hand_over_lock()

    def count(self):
        version, previous = self.state
        read = self.call("Range", key=self.key)
        found = next(((kv["version"], kv["mod_revision"]) for kv in read.get("kvs", [])), (0, 0))
        assert found == self.state, f"the counter is {found}, not {self.state}"
        now = read["header"]["revision"]
        require(now >= self.revision, "monotonicity", f"revision {now} follows {self.revision}")
        # After a retry the compare may fail, so the result is read in both branches.
        get = {"request_range": {"key": self.key}}
        written = self.call("Txn", success=[put_op(self.key), get], failure=[get],
                            compare=[{"key": self.key, "target": "MOD", "mod_revision": previous}])
        kv = written["responses"][-1]["response_range"]["kvs"][0]
        assert kv["version"] == version + 1, f"{kv} follows version {version}"
        self.state, self.revision = (kv["version"], kv["mod_revision"]), kv["mod_revision"]

        since = previous or now

        def next_response(etcd):
            stream = etcd.stream("Watch")
            stream.send(create_request={"key": self.key, "start_revision": since + 1})
            try:
                assert stream.read(CALL_TIMEOUT_S)["created"]
                return stream.read(CALL_TIMEOUT_S)
            finally:
                stream.close()

        self.turn += 1
        response = self.retry(next_response)
        if now - since >= RESTORE_JUMP:
            assert response.get("compact_revision"), f"a watch survives a restore: {response}"
        else:
            assert response.get("events") == [{"kv": kv}], f"a watch gets {response}, not {kv}"

    def revoke(self, lease):
        code = code_of(self.call, "LeaseRevoke", ID=lease)
        assert code in ("OK", "NOT_FOUND"), code

    def lock(self):
        """Returns the lease and the key. After a failure it gives up its place in the queue."""
        deadline = time.monotonic() + DEADLINE_S
        while True:
            lease = self.call("LeaseGrant", TTL=LEASE_TTL_S)["ID"]
            try:
                with self.connect(self.site.client_token) as etcd:
                    return lease, etcd.call("Lock", CALL_TIMEOUT_S, name=f"lock{self.id}",
                                            lease=lease)["key"]
            except EtcdError:
                if time.monotonic() > deadline:
                    raise
                self.revoke(lease)

    def hand_over_lock(self):
        holder, key = self.lock()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            waiter = pool.submit(self.lock)
            assert self.call("LeaseKeepAlive", ID=holder).get("TTL") == LEASE_TTL_S
            assert self.call("LeaseTimeToLive", ID=holder, keys=True)["keys"] == [key]
            require(not (waiter.done() and waiter.result()), "exclusion", "a second holder")
            self.revoke(holder)
            successor, _ = waiter.result()
        assert "kvs" not in self.call("Range", key=key), "a key outlives its lease"
        self.revoke(successor)

    def probe(self, token):
        self.turn += 1
        with self.connect(token) as etcd:
            code = code_of(etcd.call, "Put", CALL_TIMEOUT_S, key="probe")
        return 403 if code in REFUSALS else code
