"""A client that requests a lock over its own connection and records the timing of the response."""

import contextlib
import socket
import threading
import time

from http_client import Connection, as_os_error
from waiting import DEADLINE_S


class LockClient:
    """`status` and `fence` are None until the response starts. The client held the lock from
    `began` until `ended`. `is_told` is true if the response was aborted, or never came, before the
    client disconnected."""

    def __init__(self, address, target, headers=None):
        self.status = self.fence = self.began = self.ended = None
        self.is_told = False
        self.refusal = ""
        self._answered = threading.Event()
        self._connection = Connection(address, timeout=None)
        self._socket = self._connection.connect()
        self._connection.send("PUT", target, headers=headers)
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def _read(self):
        try:
            with as_os_error(), self._connection.stream() as answer:
                self.status = answer.status
                if answer.status != 200:
                    self.refusal = answer.read().decode()
                    return
                self.fence = int(answer.readline())
                self.began = time.monotonic()
                self._answered.set()
                while answer.read(1):
                    pass
        except (OSError, ValueError) as error:
            self.refusal = repr(error)
            self.is_told = self.ended is None
        finally:
            self.ended = self.ended or time.monotonic()
            self._answered.set()

    def token(self, timeout=2 * DEADLINE_S):
        """Waits for the response and returns the fencing token, or None if refused."""
        assert self._answered.wait(timeout), "the request for a lock is not answered"
        return self.fence

    def close(self):
        self.ended = self.ended or time.monotonic()
        with contextlib.suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)
        self._reader.join()
        self._connection.close()
