"""Holds a fair lock of a Conclave cluster while a block of code runs.

    with conclave_lock.lock("web/report", wait=60) as held:
        for row in rows:
            held.check()
            save(row, fence=held.fence)

The guide is docs/use/libraries.md in Conclave's repository. Comments cite its rules by number.
"""

from __future__ import annotations

import base64
import contextlib
import functools
import http.client
import inspect
import logging
import math
import os
import queue
import socket
import ssl
import sys
import threading
import time
import urllib.parse
from collections.abc import Callable, Sequence
from http import HTTPStatus
from typing import Any, NamedTuple, NoReturn, TypeVar, cast

__all__ = ["Held", "LockBusy", "LockDenied", "LockError", "LockLost", "LockUnavailable",
           "exit_process", "lock"]

# Shares of the TTL, counted from when the last successful request was sent.
_RENEW_AT = 0.25
_LOST_AT = 0.7
_OVERRUN_AT = 0.9

_ATTEMPT_MAX_S = 10  # Limits an attempt if an eighth of the TTL is longer.
_RELEASE_MAX_S = 20  # Limits the retries of a release if the TTL is longer.
_SERVER_WAIT_MAX_S = 24 * 3600
_PAUSE_S = 0.2  # The time between attempts, and between looks at the clock.
_REPLY_MAX_BYTES = 4096

_log = logging.getLogger(__name__)

_Function = TypeVar("_Function", bound=Callable[..., Any])
# The locks that coroutines hold, each with its event loop, name and addresses.
_held_in_loops: dict[Held, object] = {}


class LockError(Exception):
    """The base of this module's errors."""


class LockBusy(LockError):
    """Another client held the lock until the wait ended. The block did not run."""


class LockUnavailable(LockError):
    """No address could serve the request until the wait ended. The block did not run."""


class LockDenied(LockError):
    """The token may not write the key with the lock's name. The block did not run."""


class LockLost(LockError):
    """Another client may have got the lock while the block ran."""


def lock(name: str, *, wait: float | None = None, ttl: float = 20,
         addresses: Sequence[str] = (), token: str | None = None,
         ca_file: str | os.PathLike[str] | None = None,
         on_overrun: Callable[[], object] | None = None) -> _Lock:
    """Waits for the lock, renews it during the `with` block, and releases it. Not reentrant.

    As a decorator, it holds the lock during each call of a plain function. It raises TypeError for
    coroutines and generators, whose bodies would run after the call.

    wait:       Seconds to wait for the lock. None is no limit, and 0 takes only a free lock.
    ttl:        Seconds after which the servers free the lock of a silent holder; at least 1.
    addresses:  Agents or servers of one cluster, tried in turn. Default: CONCLAVE_HTTP_ADDR.
    token:      The ACL token. Default: CONCLAVE_HTTP_TOKEN_FILE, then CONCLAVE_HTTP_TOKEN.
    ca_file:    The CA certificates for https:// addresses. Default: CONCLAVE_CACERT.
    on_overrun: Called on another thread if the block still runs when a lost lock is about to
                expire. Pass exit_process for work that neither checks nor fences.

    Raises a LockError, ValueError for a bad argument or variable, or OSError for a bad file.
    """
    return _Lock(lambda: _Client(name, ttl, addresses, token, ca_file),
                 math.inf if wait is None else wait, on_overrun)


class _Lock:
    """The result of lock(). It serves one `with` block, or any number of decorated calls."""

    def __init__(self, new_client: Callable[[], _Client], wait: float,
                 on_overrun: Callable[[], object] | None) -> None:
        self._new_client, self._wait, self._on_overrun = new_client, wait, on_overrun
        self._used = threading.Lock()

    def __enter__(self) -> Held:
        if not self._wait >= 0:
            raise ValueError(f"wait must be None, or 0 or more seconds: {self._wait}")
        if not self._used.acquire(blocking=False):
            raise RuntimeError("each `with` block needs its own call of lock()")
        client, loop = self._new_client(), _running_loop()
        claim = (loop, client.name, set(client.addresses))
        if self._wait == math.inf and claim in _held_in_loops.copy().values():
            raise RuntimeError(f'a task of this event loop holds lock "{client.name}", so waiting '
                               "would block both for ever; use asyncio.to_thread()")
        self._held = held = _acquire(client, self._wait)
        try:
            if loop:
                _held_in_loops[held] = claim
            _spawn(held._keep_renewing)
            _spawn(lambda: held._watch_clock(self._on_overrun))
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return held

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 traceback: object) -> None:
        _held_in_loops.pop(self._held, None)
        loss = self._held._finish()
        if loss is None or isinstance(error, LockLost):
            return
        if error is None:  # Rule 8.
            raise loss
        elif isinstance(error, Exception):
            raise loss from error
        else:
            _log.error("%s", loss)  # An exit or a cancellation must still take effect.

    def __call__(self, function: _Function) -> _Function:
        refusal = (f"lock() cannot decorate {getattr(function, '__qualname__', function)}: a "
                   "coroutine or generator would run after the release. Use `with lock()` in it")
        if (inspect.iscoroutinefunction(function) or inspect.isgeneratorfunction(function)
                or inspect.isasyncgenfunction(function)):
            raise TypeError(refusal)

        @functools.wraps(function)
        def locked(*args: object, **keywords: object) -> object:
            with _Lock(self._new_client, self._wait, self._on_overrun):
                result = function(*args, **keywords)
                if _discard_if_deferred(result):
                    raise TypeError(refusal)
                return result
        return cast(_Function, locked)


def _discard_if_deferred(result: Any) -> bool:
    """Returns whether `result` is work that has yet to run, and keeps it from running."""
    if type(result).__module__ == "contextlib":  # @contextmanager wraps a generator.
        result = getattr(result, "gen", result)
    if inspect.iscoroutine(result) or inspect.isgenerator(result):
        result.close()
        return True
    if inspect.isawaitable(result) and hasattr(result, "cancel"):  # A task starts by itself.
        result.cancel()
    return inspect.isawaitable(result) or inspect.isasyncgen(result)


def _running_loop() -> object:
    """Returns this thread's event loop, or None. Other programs need not import asyncio."""
    try:
        return sys.modules["asyncio"].get_running_loop()
    except (KeyError, AttributeError, RuntimeError):
        return None


def exit_process() -> NoReturn:
    """An `on_overrun` handler that ends the process with code 125, without any cleanup."""
    os._exit(125)


class Held:
    """A lock that lock() has acquired. Any thread may use it.

    fence: The fencing token. Each later holder of the lock has a higher one.
    lost:  Set when the lock is lost. `lost.wait(seconds)` is a sleep that a loss interrupts.
    """

    def __init__(self, client: _Client, fence: int, sent: _Stopwatch) -> None:
        self.fence = fence
        self.lost = threading.Event()
        self._client = client
        self._pid = os.getpid()
        self._finished = threading.Event()
        self._sent = sent  # Started when the last successful request was sent.
        self._renewal_error = "no reply"
        self._loss = ""

    def check(self) -> None:
        """Raises LockLost unless the lock can still be relied on. Sends no request."""
        if os.getpid() != self._pid:
            raise LockLost(f'lock "{self._client.name}" belongs to the parent process')
        if self._finished.is_set():
            raise LockLost(f'lock "{self._client.name}" ended with its block')
        if self._is_lost():
            raise LockLost(self._loss)

    def _is_lost(self) -> bool:
        """Reads the clock itself, because after a pause the work may wake before the timer."""
        if self._time_until(_LOST_AT) <= 0:
            self._lose(f"it could not be renewed in time: {self._renewal_error}")
        return self.lost.is_set()

    def _lose(self, reason: str) -> None:
        self._loss = self._loss or f'lock "{self._client.name}" is lost: {reason}'
        self.lost.set()

    def _time_until(self, share: float) -> float:
        return share * self._client.ttl - self._sent.elapsed()

    def _sleep_until(self, share: float) -> bool:
        """Returns whether the block still runs. Sleeps in steps, as timeouts ignore suspension."""
        while (left := self._time_until(share)) > 0:
            if self._finished.wait(min(left, _PAUSE_S)):
                break
        return not self._finished.is_set()

    def _keep_renewing(self) -> None:
        """Rules 4 and 5."""
        while self._sleep_until(_RENEW_AT) and not self._is_lost():
            reply = self._client.renew(self.fence)
            if self._finished.is_set() or self._is_lost():
                return
            if reply.status == HTTPStatus.OK:
                self._sent, self._renewal_error = reply.sent, "no reply"
            elif reply.status in (HTTPStatus.CONFLICT, HTTPStatus.FORBIDDEN):
                self._lose(reply.text)
            else:
                self._renewal_error = reply.text
                self._client.fail_over()

    def _watch_clock(self, on_overrun: Callable[[], object] | None) -> None:
        """Rules 5 and 6. This thread does no I/O, so neither a link nor a log can block it."""
        while self._sleep_until(_LOST_AT):
            if self._is_lost():
                break
        if self._sleep_until(_OVERRUN_AT):
            logger = _spawn(lambda: _log.error("%s; its work is still running", self._loss))
            if on_overrun:
                logger.join(self._client.ttl / 100)
                on_overrun()

    def _finish(self) -> LockLost | None:
        """Ends the renewals, releases the lock, and returns the loss if there was one."""
        if os.getpid() != self._pid:  # Rule 8.
            return None
        self._finished.set()
        if self._is_lost():
            self._client.release(self.fence)  # The servers may still count it as held.
        else:
            self._release()
        return LockLost(self._loss) if self._loss else None

    def _release(self) -> None:
        """Rule 7. A failure is only logged: the work is done, and the lock will expire."""
        began = _Stopwatch()
        reply = self._client.release(self.fence)
        if reply.status == HTTPStatus.CONFLICT:  # No earlier attempt can have released it.
            self._lose(reply.text)
        while reply.is_transient() and self._time_until(1) > 0 and began.elapsed() < _RELEASE_MAX_S:
            self._client.fail_over()
            reply = self._client.release(self.fence)
        if reply.status not in (HTTPStatus.OK, HTTPStatus.CONFLICT):
            _log.warning('lock "%s" is left to expire: %s', self._client.name, reply.text)


def _acquire(client: _Client, wait: float) -> Held:
    """Retries until the wait has ended and each address has had two chances."""
    began, failures = _Stopwatch(), 0
    while True:
        # Only an address that has just replied is trusted with a long wait.
        reply = client.acquire(0)
        if reply.status == HTTPStatus.CONFLICT and (left := wait - began.elapsed()) > 0:
            reply = client.acquire(min(left, _SERVER_WAIT_MAX_S))
        if reply.status == HTTPStatus.OK:
            fence = int(reply.text)
            if reply.sent.elapsed() > _RENEW_AT * client.ttl:  # Rule 3.
                reply = client.renew(fence)
            if reply.status == HTTPStatus.OK:
                return Held(client, fence, reply.sent)

        is_late = began.elapsed() >= wait
        problem = f'cannot take lock "{client.name}": {reply.text}'
        if reply.status == HTTPStatus.CONFLICT:
            if is_late:
                raise LockBusy(reply.text)
            time.sleep(_PAUSE_S)
        elif reply.status in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN):
            raise LockDenied(problem)
        elif reply.is_transient():
            failures += 1
            if is_late and failures >= 2 * len(client.addresses):
                raise LockUnavailable(problem)
            if failures == 2 * len(client.addresses):
                _log.warning("%s; still trying", problem)
            client.fail_over()
        else:
            raise ValueError(problem)


def _spawn(function: Callable[[], object]) -> threading.Thread:
    thread = threading.Thread(target=function, name=__name__, daemon=True)
    thread.start()
    return thread


class _Stopwatch:
    """Measures seconds since its creation, including the time of a suspension (rule 2)."""

    def __init__(self) -> None:
        self._start = self._read_clocks()

    def elapsed(self) -> float:
        return max(now - start for now, start in zip(self._read_clocks(), self._start))

    @staticmethod
    def _read_clocks() -> tuple[float, ...]:
        if hasattr(time, "CLOCK_BOOTTIME"):
            return (time.clock_gettime(time.CLOCK_BOOTTIME),)
        return time.monotonic(), time.time()


class _Reply(NamedTuple):
    status: int  # 0 if there was no usable reply.
    text: str
    sent: _Stopwatch

    def is_transient(self) -> bool:
        return self.status in (0, HTTPStatus.TOO_MANY_REQUESTS) or self.status >= 500


class _Client:
    """Sends the requests of one call of lock(), each over a new connection."""

    def __init__(self, name: str, ttl: float, addresses: Sequence[str], token: str | None,
                 ca_file: str | os.PathLike[str] | None) -> None:
        if not 1 <= ttl < math.inf:
            raise ValueError(f"ttl must be at least 1 second, and finite: {ttl}")
        self.name, self.ttl = name, ttl
        addresses = addresses or _variable("HTTP_ADDR") or "127.0.0.1:8500"
        self.addresses = [_parse_address(text)
                          for text in ([addresses] if isinstance(addresses, str) else addresses)]
        uses_tls = any(address.scheme == "https" for address in self.addresses)
        self._tls = _tls_context(ca_file) if uses_tls else None
        self._server_name = _variable("TLS_SERVER_NAME")
        self._headers = _credentials(token)
        self._token_file = "" if token else _variable("HTTP_TOKEN_FILE")
        self._path = "/v1/lock/" + urllib.parse.quote(name)
        self._timeout = min(ttl / 8, _ATTEMPT_MAX_S)
        # Rule 1: the servers recognise a retry by its owner, and return the same fence.
        self._owner = f"{socket.gethostname()} pid {os.getpid()} {os.urandom(16).hex()}"

    def acquire(self, wait: float) -> _Reply:
        query = urllib.parse.urlencode({"owner": self._owner,
                                        "ttl": f"{math.ceil(self.ttl * 1000)}ms",
                                        "wait": f"{math.ceil(wait * 1000)}ms"})
        reply = self._send("PUT", f"?{query}", wait)
        if reply.status == HTTPStatus.OK and not reply.text.isdecimal():
            return _Reply(0, f"the reply is not a fence: {reply.text[:40]!r}", reply.sent)
        return reply

    def renew(self, fence: int) -> _Reply:
        reply = self._send("PUT", f"/renew?fence={fence}")
        if reply.status == HTTPStatus.OK and reply.text != "true":
            return _Reply(0, f"the reply is not a renewal: {reply.text[:40]!r}", reply.sent)
        if reply.status == HTTPStatus.FORBIDDEN and self._token_file:
            return _Reply(0, reply.text, reply.sent)  # The file may get a new token in time.
        return reply

    def release(self, fence: int) -> _Reply:
        """Passes `all`, because each retry of the acquisition may have added a hold."""
        return self._send("DELETE", f"?fence={fence}&all")

    def fail_over(self) -> None:
        self.addresses = self.addresses[1:] + self.addresses[:1]
        time.sleep(min(_PAUSE_S, self._timeout / 2))

    def _send(self, method: str, suffix: str, wait: float = 0) -> _Reply:
        """Repeats a denied request if the token file has a new token."""
        used = self._headers
        reply = self._send_once(method, suffix, wait)
        if reply.status != HTTPStatus.FORBIDDEN or not os.path.isfile(self._token_file):
            return reply
        with contextlib.suppress(OSError, ValueError):
            self._headers = _credentials(None)
        return reply if self._headers == used else self._send(method, suffix, wait)

    def _send_once(self, method: str, suffix: str, wait: float) -> _Reply:
        """Limits the whole attempt (rule 4). That takes a thread, because a socket's timeout
        covers neither the name lookup nor a reply that trickles."""
        address, sent = self.addresses[0], _Stopwatch()
        replies: queue.SimpleQueue[tuple[int, str]] = queue.SimpleQueue()
        mutex, cleanup, is_abandoned = threading.Lock(), contextlib.ExitStack(), False

        def attempt() -> None:
            try:
                with _connect(address, self._timeout) as link:
                    with mutex:
                        if is_abandoned:
                            return
                        # TLS takes `link` over, so the caller hangs up through a duplicate.
                        duplicate = cleanup.enter_context(link.dup())
                        cleanup.callback(duplicate.shutdown, socket.SHUT_RDWR)
                    replies.put(self._exchange(link, address, method, self._path + suffix))
            except (OSError, ValueError, http.client.HTTPException) as error:
                replies.put((0, f"{address.geturl()}: {error}"))

        try:
            _spawn(attempt)
            return _Reply(*replies.get(timeout=wait + self._timeout), sent)
        except queue.Empty:
            return _Reply(0, f"{address.geturl()}: timed out", sent)
        finally:  # Hanging up ends the thread, and takes a waiter out of the lock's queue.
            with contextlib.suppress(OSError), mutex, cleanup:
                is_abandoned = True

    def _exchange(self, link: socket.socket, address: urllib.parse.SplitResult, method: str,
                  target: str) -> tuple[int, str]:
        if self._tls and address.scheme == "https":
            name = self._server_name or address.hostname
            link = self._tls.wrap_socket(link, server_hostname=name)
        with link:
            link.settimeout(None)
            connection = http.client.HTTPConnection(address.netloc or "localhost")
            connection.sock = link
            prefix = "" if address.scheme == "unix" else address.path
            connection.request(method, prefix + target, headers=self._headers)
            with connection.getresponse() as response:
                body = response.read(_REPLY_MAX_BYTES)
                if response.length and response.status == HTTPStatus.OK:
                    raise http.client.IncompleteRead(body)  # Half a fence is another number.
                return response.status, body.decode(errors="replace").strip() or response.reason


def _connect(address: urllib.parse.SplitResult, timeout: float) -> socket.socket:
    if address.scheme == "unix":
        with socket.socket(socket.AF_UNIX) as link:
            link.settimeout(timeout)
            link.connect(address.path)
            return link.dup()
    port = address.port or (443 if address.scheme == "https" else 80)
    link = socket.create_connection((address.hostname, port), timeout)
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    # A waiter hears nothing for hours, so only keepalives reveal a dead host.
    link.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for option in ("TCP_KEEPIDLE", "TCP_KEEPALIVE", "TCP_KEEPINTVL", "TCP_KEEPCNT"):
        if hasattr(socket, option):
            link.setsockopt(socket.IPPROTO_TCP, getattr(socket, option), 3)
    return link


# The variables mean the same as for the `conclave` command.


def _variable_in_force(name: str) -> str:
    return f"CONCLAVE_{name}" if os.environ.get(f"CONCLAVE_{name}") else f"CONSUL_{name}"


def _variable(name: str) -> str:
    return os.environ.get(_variable_in_force(name), "")


def _switch(name: str, default: bool) -> bool:
    word = (_variable(name) or str(default)).lower()
    if word in ("1", "t", "true", "yes", "on"):
        return True
    if word in ("0", "f", "false", "no", "off"):
        return False
    raise ValueError(f'{_variable_in_force(name)} is "{word}"; use true or false')


def _parse_address(text: str) -> urllib.parse.SplitResult:
    if "@" in text and not text.startswith("unix:"):
        raise ValueError("an address cannot contain a password; use CONCLAVE_HTTP_AUTH")
    scheme, _, rest = text.strip().rpartition("://")
    if scheme.lower() in ("", "http", "tcp"):
        scheme = "https" if _switch("HTTP_SSL", False) else "http"
    if rest.startswith(":"):
        rest = "127.0.0.1" + rest
    with contextlib.suppress(ValueError):
        url = urllib.parse.urlsplit(scheme + "://" + rest.rstrip("/"))
        if url.scheme == "unix" and url.path and not url.netloc:
            return url
        if url.scheme in ("http", "https") and url.hostname and url.port != 0:
            return url
    raise ValueError(f'bad address "{text}": expected host:port, https://host:port or unix:///path')


def _credentials(token: str | None) -> dict[str, str]:
    if not token and (path := _variable("HTTP_TOKEN_FILE")):
        with open(path, encoding="utf-8-sig") as file:
            token = file.read().strip()
    token = (token or _variable("HTTP_TOKEN")).strip()
    if not (token.isascii() and token.isprintable()):
        raise ValueError("the token must be one line of ASCII")
    headers = {"X-Consul-Token": token} if token else {}
    if login := _variable("HTTP_AUTH"):
        headers["Authorization"] = "Basic " + base64.b64encode(login.encode()).decode()
    return headers


def _tls_context(ca_file: str | os.PathLike[str] | None) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    ca_file = ca_file or _variable("CACERT")
    paths = [ca_file] if ca_file else []
    if folder := _variable("CAPATH"):
        paths += [entry.path for entry in os.scandir(folder) if entry.is_file()]
    elif not ca_file:
        context.load_default_certs()
    try:
        for path in paths:
            context.load_verify_locations(path)
        if path := _variable("CLIENT_CERT"):
            context.load_cert_chain(path, _variable("CLIENT_KEY") or None)
    except OSError as error:  # The errors of `ssl` do not name the file.
        raise OSError(f"cannot load {path}: {error}") from error
    if not _switch("HTTP_SSL_VERIFY", True):
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context
