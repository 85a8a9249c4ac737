"""Sends a single HTTP request, exactly as it was recorded. The tests' client would add a header,
and cannot read a response that comes before the whole request is sent."""

import http.client
import json
import time


class Reply:
    def __init__(self, status, headers, body, seconds):
        self.status, self.headers, self.body, self.seconds = status, headers, body, seconds

    def header(self, name):
        values = [value for key, value in self.headers if key.lower() == name.lower()]
        return ", ".join(values) if values else None

    def json(self):
        try:
            return json.loads(self.body)
        except ValueError:
            return None


def exchange(
    address, method, path, body=None, headers=None, give_up=15, chunked=False, stream=False
):
    """Sends one request on a new connection. Status 0 means no response within give_up seconds; -1
    means the connection was closed without one."""
    start = time.monotonic()
    connection = http.client.HTTPConnection(*address, timeout=give_up)
    reply = None
    try:
        connection.putrequest(
            method, path, skip_accept_encoding=True, skip_host="Host" in (headers or {})
        )
        for name, value in (headers or {}).items():
            connection.putheader(name, value)
        if chunked:
            connection.putheader("Transfer-Encoding", "chunked")
        elif body is not None or method in ("PUT", "POST", "PATCH"):
            connection.putheader("Content-Length", str(len(body or b"")))
        try:
            connection.endheaders()
            if chunked:
                for at in range(0, len(body), 65536):
                    piece = body[at : at + 65536]
                    connection.send(b"%x\r\n" % len(piece) + piece + b"\r\n")
                connection.send(b"0\r\n\r\n")
            elif body:
                connection.send(body)
        except (BrokenPipeError, ConnectionResetError):
            pass  # rejected before the request was fully sent; the response is still readable
        response = connection.getresponse()
        data = response.read1(65536) if stream else response.read()
        reply = Reply(response.status, response.getheaders(), data, time.monotonic() - start)
    except TimeoutError:
        reply = Reply(0, [], b"", time.monotonic() - start)
    except (http.client.HTTPException, OSError) as error:
        reply = Reply(-1, [], type(error).__name__.encode(), time.monotonic() - start)
    finally:
        connection.close()
    return reply
