"""The cases that a lock client must pass. Holders and their rival append to one log, so its lines
are in the order of events. Sleeps let TTLs pass; no case asserts a duration."""

import concurrent.futures
import contextlib
import pathlib
import signal
import tempfile
import time
from collections.abc import Callable
from functools import partial

from closed_server import ClosedServer
from cluster import Cluster
from faulty_proxy import FaultyProxy, reply
from holders import COMMAND, Client, Holder
from server_process import ServerProcess
from waiting import eventually

TTL_S = 24  # A holder survives a stall of 10 s on a busy machine.
ELECTION_TTL_S = 40  # An election and three disks add to the stalls.


class Stage(contextlib.ExitStack):
    """One case's lock, token, proxy and log."""

    def __init__(self, client: Client, server: ServerProcess) -> None:
        super().__init__()
        self.client, self.server = client, server
        folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.name = f"shop/{folder.name}"
        self.path = f"/v1/lock/{self.name}"
        self.log = folder / "log"
        self.proxy = self.add_proxy()
        self.token = ""
        if isinstance(server, ClosedServer):
            self.token = server.token(f'key "{self.name}" {{ policy = "write" }}')

    def add_proxy(self) -> FaultyProxy:
        return self.enter_context(contextlib.closing(FaultyProxy(self.server.http_port)))

    def start(self, ttl: int = TTL_S, **job: object) -> Holder:
        variables = {"CONSUL_HTTP_ADDR": self.proxy.address, "CONSUL_HTTP_TOKEN": self.token}
        return self.enter_context(
            Holder(self.client, self.log, variables, name=self.name, ttl=ttl, **job))

    def hold(self, **job: object) -> tuple[Holder, int]:
        return self.start(**job), self.await_step("work")

    def fences(self, word: str = "") -> list[int]:
        lines = self.log.read_text().split("\n")[:-1]
        return [int(line.split()[1]) for line in lines if line.startswith(word)]

    def await_step(self, word: str) -> int:
        return eventually(lambda: self.fences(word), f"no {word}")[0]

    def listed(self, part: str) -> list[int]:
        """Returns the fences of the lock's "Holders" or "Queue"."""
        time.sleep(0.3)  # Many cases poll this, and must not crowd out the renewals.
        answer = self.server.get(self.path)
        if answer.status != 200:
            raise OSError(answer.text())
        return [one["Fence"] for one in answer.json()[part]]

    def await_waiter(self) -> int:
        return eventually(lambda: self.listed("Queue"), "no waiter")[0]

    def take(self) -> int:
        """Waits for the lock as a rival that bypasses the proxy."""
        answer = self.server.put(f"{self.path}?ttl=1h&wait=100s", timeout=120)
        assert answer.status == 200, f"the rival gets no lock: {answer.text()}"
        with self.log.open("a") as log:
            log.write(f"rival {answer.json()}\n")
        return answer.json()

    def queue_rival(self) -> concurrent.futures.Future[int]:
        rival = concurrent.futures.ThreadPoolExecutor(1).submit(self.take)
        self.await_waiter()
        return rival

    def release(self, fence: int) -> None:
        assert self.server.delete(f"{self.path}?fence={fence}&all").status == 200

    def write(self, fence: int) -> int:
        return self.server.put(f"/v1/kv/{self.name}?lock={self.name}&fence={fence}").status

    def expect_order(self, stale_steps: int = 0) -> None:
        fences = self.fences()
        stale = [fence for i, fence in enumerate(fences) if fence < max(fences[:i + 1])]
        assert len(stale) <= stale_steps, f"two holders: {fences}"

    def expect_clean_end(self, holder: Holder) -> None:
        holder.finish()
        holder.expect("done")
        self.expect_order()
        assert not self.listed("Holders"), "still held after the release"


def three_ttls_and_a_killed_leader(clients: list[Client], cluster: Cluster) -> None:
    """Of each client, one holder works and one waits. They share the leader's death."""
    leader = cluster.leader()
    survivor = next(member for member in cluster.members if member is not leader)
    with contextlib.ExitStack() as stack:
        stages = [stack.enter_context(Stage(client, survivor)) for client in clients]
        pairs = [(stage.hold(ttl=ELECTION_TTL_S)[0], stage.start(ttl=ELECTION_TTL_S))
                 for stage in stages]
        for stage in stages:
            stage.await_waiter()
        time.sleep(2 * ELECTION_TTL_S)
        leader.kill()
        time.sleep(ELECTION_TTL_S)
        for stage, (first, second) in zip(stages, pairs):
            first.finish()
            first.expect("done")
            stage.expect_clean_end(second)
            assert len(set(stage.fences())) == 2


def first_address_fails(fault: str | bytes, stage: Stage) -> None:
    holder, _ = stage.hold(addresses=[stage.proxy.address, stage.add_proxy().address])
    if fault == "dead":
        stage.proxy.close()
    else:
        stage.proxy.fault = fault
    time.sleep(1.25 * TTL_S)
    stage.expect_clean_end(holder)


def first_address_never_replies(stage: Stage) -> None:
    stage.proxy.fault = "silent"
    holder, _ = stage.hold(addresses=[stage.proxy.address, stage.add_proxy().address])
    stage.expect_clean_end(holder)


def replies_dropped(stage: Stage) -> None:
    granted = []
    stage.proxy.drop_reply("PUT", lambda: granted.extend(stage.listed("Holders")))
    holder, fence = stage.hold()
    eventually(lambda: granted, "no dropped grant")  # A retry may overtake the proxy.
    assert granted == [fence], f"another fence: {fence} after {granted}"
    stage.expect_clean_end(holder)
    stage.proxy.drop_reply("DELETE")
    stage.expect_clean_end(stage.start())


def grant_delayed(stage: Stage) -> None:
    first = stage.take()
    holder = stage.start(habit="ignores")
    delayed = stage.await_waiter()
    stage.proxy.fault = "delaying"
    stage.release(first)
    rival = stage.take()  # The delayed grant has expired.
    stage.proxy.fault = ""
    eventually(lambda: holder.has_ended() or stage.listed("Queue") or stage.fences("work"),
               "no reaction to the grant")
    assert delayed not in stage.fences(), "work under an expired fence"
    stage.release(rival)
    if stage.client == COMMAND:
        holder.expect("lost")
    else:  # The libraries wait again.
        stage.expect_clean_end(holder)


def link_fails_and_work_stops(stage: Stage) -> None:
    holder, _ = stage.hold(habit="sleeps")
    stage.proxy.fault = "silent"
    stage.take()
    stage.await_step("woken")
    stage.expect_order()
    holder.expect("lost")


def link_fails_and_work_is_ended(fault: str, stage: Stage) -> None:
    holder, _ = stage.hold(habit="ignores", exits=True)
    stage.proxy.fault = fault
    stage.take()
    time.sleep(2)  # A survivor takes more steps.
    stage.expect_order()
    holder.expect("lost" if stage.client == COMMAND else "ended")


def overrun_is_only_logged(stage: Stage) -> None:
    """The loss is final, although the link returns before the lock expires."""
    holder, _ = stage.hold(habit="ignores")
    stage.proxy.fault = "silent"
    eventually(lambda: "still running" in holder.errors(), "no error in the log")
    stage.proxy.fault = ""
    stage.take()
    assert not holder.has_ended(), "the library ended its process unasked"
    holder.finish()
    holder.expect("lost")


def paused(stage: Stage) -> None:
    holder, fence = stage.hold()
    assert stage.write(fence) == 200
    holder.process.send_signal(signal.SIGSTOP)
    time.sleep(2 * TTL_S)
    rival = stage.take()
    holder.process.send_signal(signal.SIGCONT)
    assert (stage.write(fence), stage.write(rival)) == (409, 200)
    holder.expect("lost")
    stage.expect_order(stale_steps=1)  # The pause may fall between a check and its step.
    assert stage.listed("Holders") == [rival]


def released_by_force(stage: Stage) -> None:
    holder, fence = stage.hold()
    stage.release(fence)
    holder.expect("lost")
    assert "in time" not in holder.errors(), "only the timer noticed"


def released_just_before_the_end(stage: Stage) -> None:
    holder, fence = stage.hold(habit="ignores")
    stage.release(fence)
    holder.finish()
    eventually(holder.has_ended, "the holder still runs")
    # If a stall made the holder retry its release, it cannot know which client released the lock.
    if sum(request.startswith(b"DELETE") for request in stage.proxy.requests) == 1:
        holder.expect("lost")


def token_deleted(stage: Stage) -> None:
    holder, _ = stage.hold()
    accessor = stage.server.get("/v1/acl/token/self", token=stage.token).json()["AccessorID"]
    assert stage.server.delete(f"/v1/acl/token/{accessor}").status == 200
    stage.take()
    holder.expect("lost")
    stage.expect_order()
    assert "in time" not in holder.errors(), "only the timer noticed"


def cancelled_with_slow_cleanup(stage: Stage) -> None:
    holder, fence = stage.hold(habit="cleans")
    rival = stage.queue_rival()
    holder.process.terminate()
    stage.await_step("cleanup")
    time.sleep(1.5 * TTL_S)
    assert not rival.done(), "the rival did not wait"
    holder.finish()
    eventually(holder.has_ended, "the holder still runs")
    assert fence not in stage.listed("Holders"), "still held after the release"
    assert rival.result() > fence
    stage.expect_order()


def cancelled_while_waiting(stage: Stage) -> None:
    stage.take()
    holder = stage.start()
    stage.await_waiter()
    holder.process.terminate()
    eventually(lambda: holder.has_ended() and not stage.listed("Queue"), "it still waits")
    assert holder.process.returncode != 0 and not stage.fences("work")


Case = Callable[[Stage], None]
CASES: dict[str, Case] = {
    "paused": paused,
    "cancelled with slow cleanup": cancelled_with_slow_cleanup,
    "link trickles, work is ended": partial(link_fails_and_work_is_ended, "trickling"),
    "link silent, work is ended": partial(link_fails_and_work_is_ended, "silent"),
    "link silent, work stops": link_fails_and_work_stops,
    "grant delayed": grant_delayed,
    "token deleted": token_deleted,
    "released by force": released_by_force,
    "replies dropped": replies_dropped,
    "cancelled while waiting": cancelled_while_waiting,
}
# The command has one address, watches its lock, and always ends its work.
LIBRARY_CASES: dict[str, Case] = {
    "first address dies": partial(first_address_fails, "dead"),
    "first address trickles": partial(first_address_fails, "trickling"),
    "first address says 429": partial(first_address_fails, reply(429, "slow down")),
    "first address says 503": partial(first_address_fails, reply(503, "no backend")),
    "first address says 200 to all": partial(first_address_fails, reply(200, "Back soon")),
    "first address never replies": first_address_never_replies,
    "overrun is only logged": overrun_is_only_logged,
    "released just before the end": released_just_before_the_end,
}
