"""A client of the etcd API over gRPC, and clusters whose servers have an etcd port.

Messages are dicts (etcd_wire.py): bytes are Latin-1 strings, and zeros are left out.
"""

import base64
import json
import queue
import threading

import etcd_wire
import grpc
from cluster import Cluster
from http_client import Connection
from server_process import ServerProcess, free_port

ALL_KEYS = {"key": "\0", "range_end": "\0"}
DEADLINE_S = 60


def prefix(start):
    return {"key": start, "range_end": start[:-1] + chr(ord(start[-1]) + 1)}


def put_op(key, value="", **options):
    return {"request_put": {"key": key, "value": value, **options}}


def base64_of(text):
    return base64.b64encode(text.encode("latin-1")).decode()


def code_of(call, *arguments, **options):
    """The name of the status with which a call ends, such as "OK"."""
    try:
        call(*arguments, **options)
    except EtcdError as error:
        return error.code
    return "OK"


class EtcdError(Exception):
    """A call that failed: `code` is the name of its status, such as "UNAVAILABLE"."""

    def __init__(self, error):
        super().__init__(f"{error.code().name}: {error.details()}")
        self.code = error.code().name
        self.message = error.details()
        # The write was applied, but a compaction or a restore has removed what it read.
        self.is_lost_response = self.code == "UNKNOWN" and "its response is lost" in self.message


class Stream:
    """A call with streams in both directions. A thread reads its responses."""

    def __init__(self, begin):
        self._requests = queue.Queue()
        self._responses = queue.Queue()
        self._call = begin(iter(self._requests.get, None))
        threading.Thread(target=self._receive, daemon=True).start()

    def _receive(self):
        try:
            for response in self._call:
                self._responses.put(response)
            self._responses.put(None)
        except grpc.RpcError as error:
            self._responses.put(EtcdError(error))

    def send(self, **request):
        self._requests.put(request)

    def read(self, timeout=DEADLINE_S):
        """The next response; None at the end. Raises queue.Empty if none comes in time."""
        response = self._responses.get(timeout=timeout)
        if isinstance(response, EtcdError):
            raise response
        return response

    def close(self):
        self._call.cancel()
        self._requests.put(None)


class Etcd:
    """One connection. `credentials`: grpc.ssl_channel_credentials(), for TLS."""

    def __init__(self, address, token=None, credentials=None):
        options = [("grpc.max_receive_message_length", -1), ("grpc.enable_http_proxy", 0),
                   ("grpc.use_local_subchannel_pool", 1),
                   ("grpc.initial_reconnect_backoff_ms", 100),
                   ("grpc.max_reconnect_backoff_ms", 200)]
        self.channel = (grpc.secure_channel(address, credentials, options) if credentials
                        else grpc.insecure_channel(address, options))
        self.metadata = [("token", token)] if token else []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self.channel.close()

    def stub(self, method, kind):
        path, asked, answered = etcd_wire.METHODS[method]
        return getattr(self.channel, kind)(path, lambda one: etcd_wire.encode(asked, one),
                                           lambda one: etcd_wire.decode(answered, one))

    def call(self, method, /, timeout=DEADLINE_S, **request):
        try:
            return self.stub(method, "unary_unary")(request, timeout, self.metadata)
        except grpc.RpcError as error:
            raise EtcdError(error) from None

    def collect(self, method, /, **request):
        """All responses of a method that streams them."""
        try:
            return list(self.stub(method, "unary_stream")(request, DEADLINE_S, self.metadata))
        except grpc.RpcError as error:
            raise EtcdError(error) from None

    def stream(self, method):
        stub = self.stub(method, "stream_stream")
        return Stream(lambda requests: stub(requests, metadata=self.metadata))

    def put(self, key, value="", **options):
        """Returns the revision."""
        return self.call("Put", key=key, value=value, **options)["header"]["revision"]

    def get(self, key, **options):
        """The key with its value and revisions, or None."""
        return next(iter(self.call("Range", key=key, **options).get("kvs", [])), None)

    def fill(self, start, count, value="", **options):
        """Puts keys with numbered names, a hundred in each revision."""
        for first in range(0, count, 100):
            self.call("Txn", success=[put_op(f"{start}{number:05}", value, **options)
                                      for number in range(first, min(first + 100, count))])

    def revision(self):
        return self.call("Range", key="no-such-key")["header"]["revision"]

    def grant(self, ttl):
        return self.call("LeaseGrant", TTL=ttl)["ID"]

    def add_user(self, name, password, role, **permission):
        """Adds a user and its role."""
        self.call("RoleAdd", name=role)
        if permission:
            self.call("RoleGrantPermission", name=role, perm=permission)
        self.call("UserAdd", name=name, password=password)
        self.call("UserGrantRole", user=name, role=role)

    def log_in(self, name, password):
        """Returns the user's token."""
        return self.call("Authenticate", name=name, password=password)["token"]

    def watch(self, **request):
        """A stream with one watch, after its first response."""
        stream = self.stream("Watch")
        stream.send(create_request=request)
        stream.created = stream.read()
        return stream


def gateway(address, path, body=None, headers=None):
    """A request over HTTP/1.1: POST with a body, else GET. Returns the status and the text."""
    method, text = ("GET", None) if body is None else ("POST", json.dumps(body))
    with Connection(address) as connection:
        answer = connection.request(method, path, text, headers)
    return answer.status, answer.text()


class EtcdServer(ServerProcess):
    """A single server with an etcd port."""

    def __init__(self, config=None, **options):
        super().__init__(config, **options)
        port = free_port()
        self.config["ports"] = {**self.config.get("ports", {}), "etcd": port}
        self.etcd_address = f"127.0.0.1:{port}"


def open_etcd_port(member):
    """Gives a server of a cluster the port, from its next start on."""
    member.ports["etcd"] = free_port()
    member.etcd_address = f"127.0.0.1:{member.ports['etcd']}"


class EtcdCluster(Cluster):
    """Every server has an etcd port."""

    def add(self, node, config=None, data_dir=None):
        member = super().add(node, config, data_dir)
        open_etcd_port(member)
        return member
