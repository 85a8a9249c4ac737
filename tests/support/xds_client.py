"""One ADS stream on grpcio, without its xds resolver, so that a test sees every response.

    with AdsClient("127.0.0.1:8502") as client:
        client.subscribe(ENDPOINTS, ["web"])
        eventually(lambda: client.endpoints("web"), "web has no endpoints")
"""

import contextlib
import queue
import threading

import grpc
import xds_wire
from xds_wire import ENDPOINTS


def open_channel(address, ca=None, identity=(None, None)):
    """With `ca`, it uses TLS. `identity` is the client's key and certificate. All are PEM."""
    options = [("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1)]
    if ca is None:
        return grpc.insecure_channel(address, options)
    return grpc.secure_channel(address, grpc.ssl_channel_credentials(ca, *identity), options)


class AdsClient:
    """Acknowledges every response, unless `rejection` is set. Once the stream has ended,
    `status` is its grpc.StatusCode and `details` its message."""

    def __init__(self, address, token="", node=None, **tls):
        self.responses = []
        self.rejection = ""
        self._own_node = xds_wire.node() if node is None else node
        self._metadata = [("x-consul-token", token)] if token else []
        self._names, self._assignments = {}, {}
        self._lock = threading.Lock()
        self._channel = open_channel(address, **tls)
        self._open()

    def _open(self):
        self.status = self.details = None
        self._node = self._own_node
        self._requests = queue.Queue()
        self._call = self._channel.stream_stream(xds_wire.ADS)(
            iter(self._requests.get, None), metadata=self._metadata)
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def subscribe(self, kind, names):
        """Replaces the names of that type."""
        with self._lock:
            self._names[kind] = list(names)
            last = next((one for one in self.responses[::-1] if one.kind == kind), None)
            self._requests.put(xds_wire.request(kind, names, self._node, last, self.rejection))
            self._node = b""
        return self

    def resume(self):
        """If the stream has ended, opens another with the same names and the last versions."""
        if self.status is not None:
            self._requests.put(None)
            self._open()
            for kind, names in self._names.items():
                self.subscribe(kind, names)
        return self

    def endpoints(self, name):
        """The current xds_wire.Endpoint list of a subscribed name; None until one has arrived."""
        assignment = self._assignments.get(name)
        return None if assignment is None else xds_wire.endpoints_in(assignment)

    def latest(self, kind):
        """The resources of the last response of that type, by name; None if there was none."""
        return next((one.resources for one in self.responses[::-1] if one.kind == kind), None)

    def close(self):
        self._requests.put(None)
        self._call.cancel()
        self._reader.join()
        self._channel.close()

    def _read(self):
        with contextlib.suppress(grpc.RpcError):
            for data in self._call:
                response = xds_wire.response(data)
                with self._lock:
                    self._requests.put(xds_wire.request(response.kind, self._names[response.kind],
                                                        answers=response, error=self.rejection))
                    self.responses.append(response)
                if response.kind == ENDPOINTS:
                    self._assignments.update(response.resources)
        self.details = self._call.details()
        self.status = self._call.code()
