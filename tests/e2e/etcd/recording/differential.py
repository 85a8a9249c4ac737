"""Asks a new server what a real etcd 3.7.1 was asked, and reports each answer that differs.

The recording has a line for each scenario, and one for each of its steps, with the request and what
to expect (names.py explains the placeholders). A step may `ignore` fields, and one with `within` is
repeated until it holds.
"""

import argparse
import contextlib
import fnmatch
import hashlib
import json
import lzma
import pathlib
import queue
import socket
import sys
import threading
import time

import etcd_wire
import grpc
from etcd_client import ALL_KEYS, EtcdServer
from http_client import Connection, as_os_error
from names import Names, shortened
from waiting import NotInTime, eventually

RECORDING = pathlib.Path(__file__).resolve().parent / "etcd-3.7.1.jsonl.xz"
SKIPPED = {"cluster/learner": "servers join by themselves, so MemberAdd is refused"}
ROOT = {"name": "root", "password": "root-password"}
PATIENCE = 30  # seconds for what must come
SILENCE = 0.3  # seconds for what must not come


def failure(error):
    return {"error": error.code().name, "message": error.details()}


def parsed(text):
    try:
        return json.loads(text)
    except ValueError:
        return text.decode("latin-1")


class Server:
    def __init__(self, endpoint):
        self.endpoint = endpoint
        options = [("grpc.max_receive_message_length", -1), ("grpc.enable_http_proxy", 0)]
        self.channel = grpc.insecure_channel(endpoint, options)

    def begin(self, method, request, metadata=()):
        """A request that is a string is sent as it is, and so is a method that is not known."""
        path, asked, answered = etcd_wire.METHODS.get(method, (method, "Empty", "Empty"))
        is_raw = isinstance(request, str)
        data = request.encode("latin-1") if is_raw else etcd_wire.encode(asked, request)
        call = self.channel.unary_unary(path, None, lambda reply: etcd_wire.decode(answered, reply))
        return call.future(data, timeout=4 * PATIENCE, metadata=metadata)

    @staticmethod
    def finish(future, seconds=PATIENCE):
        try:
            return future.result(seconds)
        except grpc.FutureTimeoutError:
            return "waiting"
        except grpc.RpcError as error:
            return failure(error)

    def call(self, method, request=None, metadata=()):
        reply = self.finish(self.begin(method, request or {}, metadata))
        return {"error": "no answer"} if reply == "waiting" else reply

    def stream(self, method, requests, metadata):
        path, asked, answered = etcd_wire.METHODS[method]
        call = self.channel.stream_stream(path, lambda one: etcd_wire.encode(asked, one),
                                          lambda one: etcd_wire.decode(answered, one))
        return call(requests, metadata=metadata)

    def http(self, verb, path, body, headers):
        connection = Connection(self.endpoint, timeout=4 * PATIENCE)
        connection.send(verb, path, body and body.encode("latin-1"), headers)
        return connection

    def fill(self, prefix, count, each, fields):
        for first in range(0, count, each):
            puts = [{"request_put": {"key": f"{prefix}{n:05}", **fields}}
                    for n in range(first, min(count, first + each))]
            reply = self.call("Txn", {"success": puts})
            if "error" in reply:
                break
        return {name: value for name, value in reply.items() if name != "responses"}

    def is_empty(self):
        lists = {"LeaseLeases": "leases", "UserList": "users", "RoleList": "roles"}
        return (self.call("Range", {**ALL_KEYS, "limit": 1}).keys() == {"header"}
                and not any(field in self.call(method) for method, field in lists.items()))

    def clean(self):
        """Takes back what a scenario may have left."""
        if "error" in self.call("Range", {"key": "a"}):
            token = self.call("Authenticate", ROOT).get("token", "")
            self.call("AuthDisable", {}, [("token", token)])
        for alarm in self.call("Alarm").get("alarms", []):
            self.call("Alarm", {"action": "DEACTIVATE", **alarm})
        for user in self.call("UserList").get("users", []):
            self.call("UserDelete", {"name": user})
        for role in self.call("RoleList").get("roles", []):
            self.call("RoleDelete", {"role": role})
        for lease in self.call("LeaseLeases").get("leases", []):
            self.call("LeaseRevoke", lease)
        self.call("DeleteRange", ALL_KEYS)


class Stream:
    """What arrives on a stream, as lists of items: one for each watch, and one for all else.

    A server is free in how it interleaves watches and how many revisions it puts into a message. So
    the item of a watch is one whole revision. One that is split without `fragment` shows as two
    items, and so differs.
    """

    def __init__(self, messages, cancel, is_watch, text=False):
        self.arrived, self.cancel, self.is_watch, self.text = queue.Queue(), cancel, is_watch, text
        self.requests, self.unfinished, self.promised = None, {}, {}
        self.is_keep_alive = False
        threading.Thread(target=self._receive, args=(messages,), daemon=True).start()

    def _receive(self, messages):
        try:
            for message in messages:
                self.arrived.put(message)
            self.arrived.put({"end": "OK"})
        except grpc.RpcError as error:
            self.arrived.put({"end": failure(error)})
        except (OSError, ValueError, AttributeError):
            self.arrived.put({"end": "connection lost"})

    def read(self, count, patience, linger):
        lists, deadline = {}, time.monotonic() + patience
        while True:
            missing = sum(map(len, lists.values())) < count or self.unfinished
            try:
                seconds = max(deadline - time.monotonic(), 0) if missing else linger
                message = self.arrived.get(timeout=seconds)
            except queue.Empty:
                return lists
            for name, item in self._items(message):
                lists.setdefault(name, []).append(item)

    def _items(self, message):
        reply = message.get("result") if self.text and isinstance(message, dict) else message
        if not self.is_watch or not reply or "end" in reply:
            return [("stream", message)]
        watch, revision = reply.get("watch_id", 0), int(reply.get("header", {}).get("revision", 0))
        name = f"watch {watch}"
        if "events" not in reply:
            if reply.get("created"):
                self.promised[watch] = 0
            elif not reply.get("canceled"):  # progress: nothing up to this revision may follow
                self.promised.update({other: revision for other in self.promised
                                      if int(watch) == -1 or other == watch})
            return [(name, reply)]
        fragmented = watch in self.unfinished
        events = self.unfinished.pop(watch, []) + reply["events"]
        if reply.get("fragment"):
            self.unfinished[watch] = events
            return []
        items = []
        for event in events:
            at = event.get("kv", {}).get("mod_revision", 0)
            if not items or items[-1]["revision"] != at:
                faults = {"fragmented": fragmented, "above its header": int(at) > revision,
                          "after progress": int(at) <= self.promised.get(watch, 0),
                          "before created": watch not in self.promised}
                marks = {fault: True for fault, found in faults.items() if found}
                items.append({"revision": at, "events": [], **marks})
            items[-1]["events"].append(event)
        return [(name, item) for item in items]


def whole_snapshot(parts):
    data = "".join(part.get("blob", "") for part in parts).encode("latin-1")
    return {"size modulo 512": len(data) % 512,
            "ends with its SHA-256": hashlib.sha256(data[:-32]).digest() == data[-32:],
            "left at the end": parts[-1].get("remaining_bytes", 0) if parts else None}


def whole_range(parts):
    merged = {}
    for part in (one.get("range_response", {}) for one in parts):
        merged = {**merged, **part, "kvs": merged.get("kvs", []) + part.get("kvs", [])}
    return merged


def matched_by_lease(expected, responses):
    """Orders a keep-alive stream like `expected`, because renewals can overtake each other."""
    rest, ordered = list(responses), []
    for lease in (one.get("ID") for one in expected if "end" not in one):
        places = [n for n, one in enumerate(rest) if "end" not in one and one.get("ID") == lease]
        if places:
            ordered.append(rest.pop(places[0]))
    return ordered + rest


def masked(value, fields):
    if isinstance(value, dict):
        return {name: masked(one, fields) for name, one in value.items() if name not in fields}
    return [masked(one, fields) for one in value] if isinstance(value, list) else value


def count_items(lists):
    return sum(items[2]["in all"] if len(items) == 5 and "in all" in items[2] else len(items)
               for items in lists.values())


class Player:
    """Carries out the steps of one scenario."""

    def __init__(self, server, peer):
        # r0 is the deletion of this key, so it is not compacted yet.
        server.call("Put", {"key": "start"})
        self.names = Names(server.call("DeleteRange", {"key": "start"}).get("header", {}), peer)
        self.server, self.patience = server, PATIENCE
        self.tokens, self.calls, self.streams = {}, {}, {}

    def close(self):
        for running in [*self.calls.values(), *self.streams.values()]:
            running.cancel()

    def play(self, step):
        time.sleep(step.get("sleep", 0))
        got = None

        def is_expected():
            nonlocal got
            got = masked(getattr(self, "_" + step["do"])(step), step.get("ignore", []))
            return got == step.get("expect")

        if not is_expected() and "within" in step and step["do"] == "call":
            try:
                eventually(is_expected, deadline_s=self.patience)
            except NotInTime:
                self.patience = 1
        return got

    def _metadata(self, step):
        pairs = {"token": self.tokens.get(step["user"], step["user"])} if "user" in step else {}
        pairs.update(step.get("metadata", {}))
        return [(name, value.replace("<token>", self.tokens.get("latest", "")))
                for name, value in pairs.items()]

    def _keep_token(self, step, reply):
        if isinstance(reply, dict) and "token" in reply:
            user = step.get("name") or step["request"]["name"]
            self.tokens["latest"] = self.tokens[user] = reply["token"]

    def _request(self, step):
        return self.names.request(step["request"])

    def _call(self, step):
        reply = self.server.call(step["method"], self._request(step), self._metadata(step))
        self._keep_token(step, reply)
        return self.names.reply(reply)

    def _fill(self, step):
        reply = self.server.fill(step["prefix"], step["count"], step["each"], self._request(step))
        return self.names.reply(reply)

    def _collect(self, step):
        requests = iter([self._request(step)])
        try:
            parts = list(self.server.stream(step["method"], requests, self._metadata(step)))
        except grpc.RpcError as error:
            return failure(error)
        whole = whole_snapshot if step["method"] == "Snapshot" else whole_range
        return self.names.reply(whole(parts))

    def _begin(self, step):
        call = self.server.begin(step["method"], self._request(step), self._metadata(step))
        self.calls[step["name"]] = call
        return self._finish(step)

    def _finish(self, step):
        seconds = SILENCE if step["expect"] == "waiting" else self.patience
        return self.names.reply(self.server.finish(self.calls[step["name"]], seconds))

    def _cancel(self, step):
        (self.calls.pop(step["name"], None) or self.streams.pop(step["name"])).cancel()

    def _connect(self, step):
        body = self.names.request(step.get("request"), text=True)
        if isinstance(body, list):
            body = "\n".join(map(json.dumps, body))
        elif isinstance(body, dict):
            body = json.dumps(body)
        headers = {"Authorization" if name == "token" else name: value
                   for name, value in self._metadata(step)}
        return self.server.http(step.get("verb", "POST"), step["path"], body, headers)

    def _http(self, step):
        try:
            with self._connect(step) as connection:
                answer = connection.receive()
        except OSError as error:
            return {"error": type(error).__name__}
        body = parsed(answer.body)
        if "lines" in step:
            body = [start for start in step["lines"]
                    if f"\n{start}".encode() in b"\n" + answer.body]
        self._keep_token(step, body)
        return {"status": answer.status, "type": answer.headers["Content-Type"],
                "body": self.names.reply(body, text=True)}

    def _open(self, step):
        if "path" in step:
            sockets = []

            def lines():
                connection = self._connect(step)
                sockets.append(connection.connect())
                with as_os_error():
                    yield from map(parsed, connection.stream())

            def hang_up():
                with contextlib.suppress(OSError, IndexError):  # the server was first
                    sockets[0].shutdown(socket.SHUT_RDWR)

            is_watch = step["path"].endswith("/watch")
            self.streams[step["name"]] = Stream(lines(), hang_up, is_watch, text=True)
            return self._read(step)
        requests = queue.Queue()
        call = self.server.stream(step["method"], iter(requests.get, None), self._metadata(step))
        self.streams[step["name"]] = Stream(call, lambda: (call.cancel(), requests.put(None)),
                                            step["method"] == "Watch")
        self.streams[step["name"]].requests = requests
        self.streams[step["name"]].is_keep_alive = step["method"] == "LeaseKeepAlive"
        return self._send(step)

    def _send(self, step):
        """Sends "requests", of which null ends the client's half of the stream, and reads."""
        for request in step["requests"]:
            self.streams[step["name"]].requests.put(self.names.request(request))
        return self._read(step)

    def _read(self, step):
        stream = self.streams[step["name"]]
        count = count_items(step["expect"])
        lists = stream.read(count, self.patience, 0.02 if count else SILENCE)
        if sum(map(len, lists.values())) < count:
            self.patience = 1  # Do not wait long again in a scenario that has gone wrong.
        if stream.is_keep_alive and lists:
            lists["stream"] = matched_by_lease(step["expect"].get("stream", []), lists["stream"])
        return {name: shortened([self.names.reply(item, text=stream.text)
                                 for item in items[:step.get("first")]])
                for name, items in lists.items()}


def differences(expected, got, path=""):
    are_dicts = isinstance(expected, dict) and isinstance(got, dict)
    if are_dicts and ("error" in expected) == ("error" in got):
        for name in {**expected, **got}:
            yield from differences(expected.get(name), got.get(name), f"{path}.{name}")
    elif isinstance(expected, list) and isinstance(got, list) and len(expected) == len(got):
        for number, pair in enumerate(zip(expected, got)):
            yield from differences(*pair, f"{path}[{number}]")
    elif expected != got or type(expected) is not type(got):
        yield f"{path or 'reply'}: etcd {json.dumps(expected)[:300]}, here {json.dumps(got)[:300]}"


def read_recording():
    """The steps of each scenario, by its name."""
    scenarios = {}
    for line in map(json.loads, lzma.decompress(RECORDING.read_bytes()).splitlines()):
        if "scenario" in line:
            steps = scenarios[line["scenario"]] = []
        else:
            steps.append(line)
    return scenarios


def played(server, scenarios):
    """Yields (scenario, number, step, what came back) while the server is fit for a scenario."""
    with socket.create_server(("127.0.0.1", 0)) as silent:  # The address in requests about members.
        peer = f"127.0.0.1:{silent.getsockname()[1]}"
        for name, steps in scenarios.items():
            if not server.is_empty():
                print(f"stopped before {name}: the server does not answer, or is not empty")
                return
            player = Player(server, peer)
            try:
                for number, step in enumerate(steps, 1):
                    yield name, number, step, player.play(step)
            finally:
                player.close()
                server.clean()


def replay(server, scenarios, is_verbose):
    # A step that is not reached differs.
    steps = differ = sum(step["expect"] is not None for one in scenarios.values() for step in one)
    for name, number, step, got in played(server, scenarios):
        found = list(differences(step["expect"], got))
        differ -= step["expect"] is not None and not found
        if found or is_verbose:
            print(f"{name} step {number}: {json.dumps(masked(step, ['expect']))[:400]}")
            for line in found[:6] or [json.dumps(got)]:
                print(f"    {line}", flush=True)
    print(f"{steps} steps, {differ} differ")
    return 1 if differ or not steps else 0


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--only", action="append", metavar="PATTERN",
                        help="replay only these scenarios, such as 'watch/*'")
    parser.add_argument("--verbose", action="store_true", help="show every step and its answer")
    arguments = parser.parse_args()
    scenarios = {name: steps for name, steps in read_recording().items()
                 if any(fnmatch.fnmatch(name, pattern) for pattern in arguments.only or ["*"])}
    for name, reason in SKIPPED.items():
        if scenarios.pop(name, None):
            print(f"skipped {name}: {reason}")
    with EtcdServer({"etcd": {"progress_notify_interval": "1s"}}) as process:
        return replay(Server(process.etcd_address), scenarios, arguments.verbose)


if __name__ == "__main__":
    sys.exit(main())
