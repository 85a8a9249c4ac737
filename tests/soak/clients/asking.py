"""Sends one HTTP request and records what a history needs: start and end time, and whether it may
have been applied without a response."""

import http.client
import json
import time


class Reply:
    """If `sent` is false, the request was certainly not applied. `status` 0 means no response."""

    __slots__ = ("body", "call", "end", "error", "headers", "sent", "status")

    def json(self):
        return json.loads(self.body)

    def index(self):
        return int(self.headers.get("X-Consul-Index") or 0)

    def text(self):
        return self.body.decode(errors="replace").strip() if self.body else self.error

    def is_true(self):
        return self.status == 200 and self.body.strip() == b"true"

    def is_unknown(self):
        """True if the request may have been applied, or may still be."""
        return self.sent and (self.status == 0 or (
            self.status >= 500 and "may or may not have been applied" in self.text()))


def ask(address, method, path, body=None, timeout=4.0, headers=None):
    """Sends a request to `address` ("host:port"). Never raises on server or network errors."""
    reply = Reply()
    reply.sent, reply.status, reply.headers = False, 0, {}
    reply.body, reply.error = b"", ""
    if isinstance(body, (dict, list)):
        body = json.dumps(body)
    connection = http.client.HTTPConnection(address, timeout=timeout)
    reply.call = time.monotonic_ns()
    try:
        connection.connect()
        reply.sent = True
        connection.request(method, path, body, headers or {})
        response = connection.getresponse()
        reply.body = response.read()
        reply.headers, reply.status = response.headers, response.status
    except (OSError, http.client.HTTPException) as error:
        reply.error = type(error).__name__
    finally:
        reply.end = time.monotonic_ns()
        connection.close()
    return reply
