"""Tests the parts that only the Python library has: forks, exceptions, decorators and clocks."""

import asyncio
import contextlib
import functools
import os
import signal
import sys
import threading
import time
import types
import unittest
from collections.abc import AsyncIterator, Iterator
from unittest import mock

from holders import ENVIRONMENT, SOURCES
from server_process import ServerProcess
from waiting import eventually

sys.path.append(str(SOURCES["python"].parents[1]))

import conclave_lock
from conclave_lock import LockBusy, LockLost, lock

TTL_S = 3600


class PythonLibrary(unittest.TestCase):
    def setUp(self) -> None:
        self.server = self.enterContext(ServerProcess(dev=True))
        self.enterContext(mock.patch.dict(os.environ, ENVIRONMENT, clear=True,
                                          CONSUL_HTTP_ADDR=self.server.address))

    def listed(self, part: str) -> list[int]:
        return [one["Fence"] for one in self.server.get("/v1/lock/a").json()[part]]

    def test_a_forked_child_fails_its_check_and_leaves_the_lock_alone(self) -> None:
        child, code = None, 1
        try:
            with lock("a", ttl=TTL_S) as held:
                if child := os.fork():
                    self.assertEqual(os.waitpid(child, 0)[1], 0)
                    self.assertEqual(self.listed("Holders"), [held.fence])
                else:
                    self.assertRaisesRegex(LockLost, "parent", held.check)
            code = 0
        finally:
            if child == 0:
                os._exit(code)

    def test_a_check_sees_a_suspension_at_once_and_the_loss_is_final(self) -> None:
        for clock, extra in (("clock_gettime", {"CLOCK_BOOTTIME": 7}), ("time", {})):
            now = mock.Mock(return_value=0)
            clocks = types.SimpleNamespace(monotonic=time.monotonic, sleep=time.sleep,
                                           **{clock: now}, **extra)
            with self.subTest(clock), mock.patch.object(conclave_lock, "time", clocks):
                seen = []
                with self.assertRaises(LockLost), lock("a", ttl=TTL_S) as held:
                    for now.return_value in (0, 0.8 * TTL_S, 0):
                        try:
                            held.check()
                            seen.append("held")
                        except LockLost:
                            seen.append("lost")
                self.assertEqual(seen, ["held", "lost", "lost"])

    def test_a_loss_wraps_an_error_of_the_work_but_not_an_exit(self) -> None:
        def lose_and_raise(error: BaseException) -> None:
            with lock("a", ttl=TTL_S) as held:
                self.server.delete(f"/v1/lock/a?fence={held.fence}&all")
                raise error
        with self.assertRaises(LockLost) as caught:
            lose_and_raise(KeyError())
        self.assertIsInstance(caught.exception.__cause__, KeyError)
        with self.assertLogs("conclave_lock", "ERROR"), self.assertRaises(SystemExit):
            lose_and_raise(SystemExit())

    def test_a_lock_is_not_reentrant_and_ends_with_its_block(self) -> None:
        with lock("a", ttl=TTL_S) as held, self.assertRaises(LockBusy), lock("a", wait=0):
            pass
        self.assertRaisesRegex(LockLost, "ended with its block", held.check)
        self.assertFalse(held.lost.is_set())

    def test_a_decorated_function_takes_the_lock_for_each_call(self) -> None:
        holders = lock("a", ttl=TTL_S)(self.listed)
        (first,), (second,) = holders("Holders"), holders(part="Holders")
        self.assertLess(first, second)
        self.assertEqual((holders.__name__, self.listed("Holders")), ("listed", []))

    def test_a_decorator_refuses_a_body_that_would_run_after_the_call(self) -> None:
        ran = []

        async def coroutine() -> None:
            ran.append("coroutine")

        def generator() -> Iterator[None]:
            yield ran.append("generator")

        async def stream() -> AsyncIterator[None]:
            yield ran.append("stream")

        async def call_each() -> None:
            for function in (lambda: coroutine(), lambda: generator(), lambda: stream(),
                             lambda: asyncio.create_task(coroutine()),
                             contextlib.contextmanager(generator),
                             contextlib.asynccontextmanager(stream)):
                self.assertRaises(TypeError, lock("a", ttl=TTL_S)(function))
                await asyncio.sleep(0)
        for function in (coroutine, generator, stream, functools.partial(coroutine)):
            self.assertRaises(TypeError, lock("a"), function)
        asyncio.run(call_each())
        self.assertEqual((ran, self.listed("Holders")), ([], []))

    def test_a_task_keeps_its_lock_while_it_awaits_and_no_other_task_enters(self) -> None:
        async def enter(wait: float | None) -> None:
            with lock("a", ttl=TTL_S, wait=wait):
                pass

        async def enter_asynchronously() -> None:
            async with lock("a"):
                pass

        async def hold() -> None:
            with lock("a", ttl=TTL_S) as held:
                errors = await asyncio.gather(enter(0), enter(None), enter_asynchronously(),
                                              return_exceptions=True)
                self.assertEqual(list(map(type, errors)), [LockBusy, RuntimeError, TypeError])
                self.assertEqual(self.listed("Holders"), [held.fence])
            await enter(None)
        asyncio.run(hold())

    def test_only_the_end_of_its_own_block_releases_a_lock(self) -> None:
        shared = lock("a", ttl=TTL_S)
        with shared as held:
            self.assertRaises(RuntimeError, shared.__enter__)
            held.check()
        held = lock("a", ttl=TTL_S).__enter__()  # The context manager is garbage now.
        self.addCleanup(held._finish)
        self.assertEqual(self.listed("Holders"), [held.fence])

    def test_an_interrupted_waiter_leaves_the_queue_and_no_thread(self) -> None:
        handled = []

        def raise_once(number: int, _: object) -> None:
            if not handled:
                handled.append(number)
                raise KeyboardInterrupt

        def interrupt() -> None:
            eventually(lambda: self.listed("Queue"), "no waiter")
            # CPython sleeps through a signal that comes just before the thread blocks.
            while not handled:
                signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)
                time.sleep(0.2)
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, raise_once))
        with lock("a", ttl=TTL_S):
            threading.Thread(target=interrupt).start()
            with self.assertRaises(KeyboardInterrupt), lock("a"):
                pass
            eventually(lambda: not self.listed("Queue"), "it still waits")
        eventually(lambda: all(one.name != "conclave_lock" for one in threading.enumerate()),
                   "a thread is left")


if __name__ == "__main__":
    unittest.main()
