"""The HTTP client of all tests and benchmarks.

    request("127.0.0.1:8500", "PUT", "/v1/kv/a", "b", token=secret).status

    with Connection("127.0.0.1:8501", tls=context) as connection:
        connection.send("GET", "/v1/kv/a?index=7")   # A blocking query.
        ...
        connection.receive().json()

It uses no proxy, follows no redirect and repeats nothing. Every status is an answer, and every
failure to get an answer is an OSError.
"""

import contextlib
import http.client
import json
import socket
import ssl
from collections.abc import Iterator, Mapping
from typing import Any, Self

# A request that takes this long has hung, even on a busy machine.
TIMEOUT_S = 60

Body = bytes | str | dict | list | None


class Answer:
    """An HTTP answer: status, headers (case-insensitive), body as bytes."""

    def __init__(self, status: int, headers: http.client.HTTPMessage, body: bytes) -> None:
        self.status, self.headers, self.body = status, headers, body

    def json(self) -> Any:
        return json.loads(self.body)

    def text(self) -> str:
        return self.body.decode()

    def index(self) -> int:
        return int(self.headers["X-Consul-Index"])


@contextlib.contextmanager
def as_os_error() -> Iterator[None]:
    """A response that ends early or is no HTTP counts as a failed connection."""
    try:
        yield
    except (http.client.IncompleteRead, http.client.BadStatusLine) as error:
        if isinstance(error, OSError):
            raise
        raise ConnectionError(repr(error)) from error


class Connection:
    """A keep-alive connection. It connects at the first request, and again after close().

    `address` is "host:port", "[ipv6]:port" or the absolute path of a Unix socket. `source` is the
    client's own IP address. `server_name` is the name that the certificate must have, if that is
    not the host.
    """

    def __init__(self, address: str, *, token: str | None = None, tls: ssl.SSLContext | None = None,
                 server_name: str | None = None, source: str | None = None,
                 timeout: float | None = TIMEOUT_S) -> None:
        self.address, self.token, self.tls, self.timeout = address, token, tls, timeout
        self.source = source
        self._http = http.client.HTTPConnection("localhost" if address[0] == "/" else address)
        self._http.auto_open = False
        self.server_name = server_name or self._http.host

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def connect(self) -> socket.socket:
        """Returns the socket, which it first opens if necessary."""
        if self._http.sock is None:
            link = self._dial()
            if self.tls:
                link = self.tls.wrap_socket(link, server_hostname=self.server_name)
            self._http.sock = link
        return self._http.sock

    def _dial(self) -> socket.socket:
        if self.address[0] != "/":
            link = socket.create_connection((self._http.host, self._http.port), self.timeout,
                                            self.source and (self.source, 0))
            link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            return link
        with contextlib.ExitStack() as unless_connected:
            link = unless_connected.enter_context(socket.socket(socket.AF_UNIX))
            link.settimeout(self.timeout)
            link.connect(self.address)
            unless_connected.pop_all()
        return link

    def send(self, method: str, target: str, body: Body = None,
             headers: Mapping[str, str] | None = None) -> None:
        """Sends a request, and does not wait for the answer. A dict or list is sent as JSON."""
        if isinstance(body, (dict, list)):
            body = json.dumps(body)
        if isinstance(body, str):
            body = body.encode()
        token = {"X-Consul-Token": self.token} if self.token else {}
        self.connect()
        self._http.request(method, target, body, {**token, **(headers or {})})

    def stream(self) -> http.client.HTTPResponse:
        """Waits for the head of the answer. The caller reads the body, for example by lines."""
        with as_os_error():
            return self._http.getresponse()

    def receive(self) -> Answer:
        """Waits for the whole answer."""
        with as_os_error(), self.stream() as response:
            return Answer(response.status, response.headers, response.read())

    def request(self, method: str, target: str, body: Body = None,
                headers: Mapping[str, str] | None = None) -> Answer:
        """A failure closes the connection, so that the next request opens a new one."""
        try:
            self.send(method, target, body, headers)
            return self.receive()
        except OSError:
            self.close()
            raise

    def close(self) -> None:
        self._http.close()


def request(address: str, method: str, target: str, body: Body = None,
            headers: Mapping[str, str] | None = None, **options: Any) -> Answer:
    """Sends one request on a connection of its own. The options are those of Connection."""
    with Connection(address, **options) as connection:
        return connection.request(method, target, body, {"Connection": "close", **(headers or {})})
