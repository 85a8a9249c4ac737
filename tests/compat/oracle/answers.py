"""Executes scenario steps and records the client-visible results."""

import base64
import contextlib
import hashlib
import json
import re
import socket
import struct
import threading
import time
import urllib.parse

from dns_messages import dns_ask, dns_read
from steps import SAVED
from waiting import NotInTime, eventually

# Headers that are irrelevant or compared separately. X-Conclave-... headers are Conclave
# extensions.
HEADERS_NOT_COMPARED = {
    "date",
    "content-length",
    "x-consul-index",
    "age",
    "x-consul-contenthash",
    "connection",
    "transfer-encoding",
    "x-consul-query-backend",
}


def pick(reply, where):
    """Extracts a value from a response: "text", "header NAME", or a JSON path such as
    "0.Checks.1.Status"."""
    if where == "bytes":
        return reply.body
    if where == "text":
        return reply.body.decode("utf-8", "replace")
    if where.startswith("header "):
        return reply.header(where[7:])
    value = reply.json()
    for part in where.split("."):
        try:
            value = value[int(part)] if isinstance(value, list) else value[part]
        except (KeyError, IndexError, TypeError, ValueError):
            return None
    return value


# ---- executing steps and recording responses


def repeat(step, ask, read):
    """Asks until the step's `until` holds, or its time is over. Returns the last response."""
    response = None

    def holds():
        nonlocal response
        response = ask()
        return all(read(response, where) == value for where, value in (step.until or {}).items())

    with contextlib.suppress(NotInTime):  # The comparison reports what differs.
        eventually(holds, deadline_s=step.give_up)
    return response


def make(server, step):
    """Executes a step. Returns the client-visible result as JSON-serializable data."""
    if step.kind == "PAUSE":
        time.sleep(step.options["seconds"])
        return {}
    if step.kind == "COMPARE":
        before, after = (
            int(server.values.get(step.options[name]) or 0) for name in ("before", "after")
        )
        return {"body": "same" if before == after else "rises" if before < after else "falls"}
    if step.kind == "DNS":
        return make_question(server, step)
    if step.kind == "RAW":
        return make_raw(server, step)

    body = step.body
    if isinstance(body, SAVED):
        body = server.values[body.name]
    if body is not None and not isinstance(body, bytes):
        body = server.fill(body)
        body = (body if isinstance(body, str) else json.dumps(body)).encode()
    path = server.fill(step.path)
    options = {
        "headers": server.fill(step.headers),
        "give_up": step.give_up,
        "chunked": step.chunked,
        "stream": step.stream,
    }

    if step.meanwhile:
        later = threading.Timer(0.5, make, (server, step.meanwhile))
        later.start()
    reply = repeat(step, lambda: server.ask(step.kind, path, body, **options), pick)
    if step.meanwhile:
        later.join()
    for name, where in step.save.items():
        server.values[name] = pick(reply, where)
    return describe(server, step, path, reply)


def make_raw(server, step):
    """Returns the status codes received, whether the connection was then closed, and the last
    body."""
    came, closed = b"", False
    with socket.create_connection(server.http, timeout=1) as link:
        try:
            link.sendall(server.fill(step.options["text"]).encode("latin-1"))
            while not closed:
                piece = link.recv(65536)
                came += piece
                closed = not piece
        except TimeoutError:
            pass
        except OSError:
            closed = True
    text = came.decode("latin-1")
    return {
        "status": " ".join(re.findall(r"HTTP/1\.[01] (\d+)", text)),
        "when": "closed" if closed else "open",
        "body": server.plain(text.rpartition("\r\n\r\n")[2]),
    }


def make_question(server, step):
    ask = step.options

    def resolve():
        try:
            return dns_read(
                dns_ask(server.dns, server.fill(ask["name"]), ask["type"], ask["tcp"], ask["edns"])
            )
        except (OSError, struct.error, IndexError) as error:
            return {"code": f"no answer: {type(error).__name__}"}

    answer = repeat(step, resolve, dict.get)
    if ask.get("count"):  # the subset returned is random
        answer["answer"], answer["additional"] = (
            len(answer.get(section, [])) for section in ("answer", "additional")
        )
    return {"dns": server.normal(answer)}


def describe(server, step, path, reply):
    if reply.status == 0:
        return {"status": f"none within {step.give_up} s"}
    if reply.status == -1:
        return {"status": f"closed without an answer ({reply.body.decode()})"}
    seen = {"status": reply.status, "headers": {}}
    for name, value in reply.headers:
        name = name.lower()
        if name not in HEADERS_NOT_COMPARED and not name.startswith("x-conclave-"):
            seen["headers"][name] = server.plain(value)
    for name in ("age", "x-consul-contenthash"):
        if reply.header(name) is not None:
            seen["headers"][name] = "<present>"

    index = reply.header("x-consul-index")
    if index is not None:
        seen["index"] = movement(server, path, reply, index)

    when = timing(step, path, reply.seconds)
    if when:
        seen["when"] = when

    data, good = reply.body, reply.status < 400  # errors are recorded verbatim
    if step.shows and good:
        seen["body"] = {"json": step.shows(data.decode())}
    elif "gzip" in (reply.header("content-encoding") or "") or step.stream and good:
        seen["body"] = "<%s>" % ("compressed" if not step.stream else "some" if data else "nothing")
    elif not data:
        seen["body"] = ""
    elif (
        "json" in (reply.header("content-type") or "")
        and reply.json() is not None
        or data.strip() == b"null"
    ):
        seen["body"] = {
            "json": (
                ordered(server.normal(reply.json()))
                if step.unordered
                else server.normal(reply.json())
            )
        }
        text = data.decode()
        shape = "indented" if "\n " in text else "one line" if len(text) > 60 else "short"
        seen["layout"] = shape + (", newline at the end" if text.endswith("\n") else "")
    else:
        try:
            text = server.plain(data.decode())
            seen["body"] = (
                text
                if len(text) < 3000
                else f"<{len(data)} bytes, {hashlib.sha256(data).hexdigest()[:12]}>"
            )
        except UnicodeDecodeError:
            seen["body"] = "base64 " + base64.b64encode(data).decode()[:3000]
    return seen


def ordered(value):
    """Sorts lists, for responses whose order is intentionally random."""
    if isinstance(value, dict):
        return {name: ordered(inner) for name, inner in value.items()}
    if isinstance(value, list):
        return sorted(map(ordered, value), key=lambda inner: json.dumps(inner, sort_keys=True))
    return value


def movement(server, path, reply, index):
    """Describes how the index header changed since the last response for the same path, and whether
    it equals the index of the single entry returned."""
    if not index.isdigit() or index == "0":
        return f"odd: {index}"
    bare = path.partition("?")[0]
    kept = [
        part
        for part in path.partition("?")[2].split("&")
        if part.partition("=")[0] not in ("index", "wait", "stale", "consistent", "")
    ]
    key = bare + "?" + "&".join(sorted(kept))
    before = server.indexes.get(key)
    server.indexes[key] = int(index)
    moved = (
        "first"
        if before is None
        else "same" if before == int(index) else "rises" if before < int(index) else "falls"
    )
    if bare.startswith("/v1/kv/") and reply.status == 200 and isinstance(reply.json(), list):
        entries = [
            entry["ModifyIndex"]
            for entry in reply.json()
            if isinstance(entry, dict) and "ModifyIndex" in entry
        ]
        if entries:
            moved += (
                ", of the newest entry" if max(entries) == int(index) else ", not that of an entry"
            )
    return moved


def timing(step, path, seconds):
    """Classifies when a blocking step returned: immediately, on the change, or at the timeout."""
    query = urllib.parse.parse_qs(path.partition("?")[2], keep_blank_values=True)
    if "index" not in query and "hash" not in query and not step.meanwhile:
        return None
    wait = query.get("wait", [""])[0]
    found = re.fullmatch(r"([\d.]+)(ms|s|m)", wait)
    limit = float(found.group(1)) * {"ms": 0.001, "s": 1, "m": 60}[found.group(2)] if found else 300
    if seconds >= limit * 0.95:
        return "at its timeout"
    if step.meanwhile and seconds > 0.45:
        return "on the change"
    return "at once" if seconds < max(0.4, limit * 0.5) else f"after {seconds:.1f} s"
