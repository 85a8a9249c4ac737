"""The site that workloads run on: three servers, an agent, and the clients' entry points."""

import contextlib
import itertools
import pathlib
import re
import shutil
import tempfile
import time
import uuid
from http.client import HTTPException

from cluster import Cluster, eventually
from etcd_client import open_etcd_port
from server_process import ServerProcess, free_address
from zookeeper_client import open_zookeeper_port

DEADLINE_S = 120
# Long election timeout, so that load from other tests does not cause a leader change.
PATIENT = {"performance": {"raft_multiplier": 3}, "leave_on_terminate": False}


class Client:
    """A client that retries a request under one request id until it gets a response."""

    def __init__(self, site):
        self.site = site
        self.failures = []

    def call(self, method, target, body=None, token=None, at=None):
        headers = {"X-Conclave-Request-Id": str(uuid.uuid4())} if method != "GET" else {}
        secret = self.site.client_token if token is None else token
        if secret:
            headers["X-Consul-Token"] = secret
        deadline = time.monotonic() + DEADLINE_S
        while True:
            try:
                answer = (at or self.site.entrance()).request(method, target, body, headers, 15)
                if answer.status < 500:
                    return answer
                failure = f"{answer.status} {answer.text()}"
            except (OSError, HTTPException) as error:
                failure = repr(error)
            self.failures.append(f"{method} {target}: {failure}")
            if time.monotonic() > deadline:
                raise AssertionError(f"{method} {target}: {failure}")
            time.sleep(0.1)

    def must(self, method, target, body=None, **options):
        answer = self.call(method, target, body, **options)
        if answer.status != 200:
            raise AssertionError(f"{method} {target}: {answer.status} {answer.text()}")
        return answer


class Site:
    def __init__(self, program=None):
        """`program` is the binary all nodes start with, if not the one under test."""
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="conclave-crossing-"))
        self.client = Client(self)
        self.proxies = []
        self.cleanups = contextlib.ExitStack()
        self.cluster = self.agent = self.entrances = None
        self.manager = self.client_token = ""
        self.program = program
        self.epoch = 1  # The epoch is odd during a disturbance.

    def build(self):
        """Creates a new unsecured cluster with the same host names and empty disks."""
        self.cluster = Cluster(3, PATIENT)
        self.agent = self.cluster.add_agent("agent")
        for node in self.nodes():
            node.extra = {"addresses": {"https": free_address()}}
            self.install(node, self.program)
        self.manager = self.client_token = ""
        self.cluster.start()
        self.agent.start(wait=False)
        self.agent.wait_until_listed()
        self.enter_by(self.agent)

    def install(self, node, program=None):
        """Sets the binary of a node's next start. Earlier releases have neither an etcd nor a
        ZooKeeper port."""
        node.program = program
        if not program and node is not self.agent and "etcd" not in node.ports:
            open_etcd_port(node)
            open_zookeeper_port(node)

    def lose_everything(self):
        for node in self.nodes():
            node.kill()
        self.cluster.close()

    def close(self):
        for proxy in self.proxies:
            proxy.terminate()
            proxy.wait()
        try:
            self.cleanups.close()
            if self.cluster:
                self.cluster.close()
        finally:
            shutil.rmtree(self.scratch, ignore_errors=True)

    @contextlib.contextmanager
    def _next_epoch(self):
        self.epoch += 1
        try:
            yield
        finally:
            self.epoch += 1

    def calm(self):
        """Within this block clients must not lose anything, except during a disturbance."""
        return self._next_epoch()

    def disturbance(self):
        """Within this block clients may lose locks and connections, provided they are notified."""
        return self._next_epoch() if self.epoch % 2 == 0 else contextlib.nullcontext()

    def was_calm_since(self, epoch):
        return epoch == self.epoch and epoch % 2 == 0

    def headers(self):
        return {"X-Consul-Token": self.client_token} if self.client_token else {}

    def nodes(self):
        return [*self.cluster.members, self.agent]

    def enter_by(self, *places):
        """Sets the entry points that clients use round-robin."""
        self.entrances = itertools.cycle(places)

    def entrance(self):
        return next(self.entrances)

    def at_port(self, port):
        """Returns an entry point that is not a node, such as a proxy."""
        place = ServerProcess(dev=True)
        shutil.rmtree(place.log_path.parent)
        place.http_port = port
        return place

    def operate(self, *words):
        """Runs a command as the operator on the agent and returns its output."""
        done = self.agent.run(*words, environment={"CONSUL_HTTP_TOKEN": self.manager},
                              timeout=2 * DEADLINE_S)
        if done.returncode != 0:
            raise AssertionError(f"{words}: {done.stdout}{done.stderr}\n{self.cluster.logs()}")
        return done.stdout

    def has_earlier_release(self):
        return any(node.program for node in self.nodes())

    def leader(self):
        """Returns the leader. Unlike the cluster's own method, this needs no token."""
        return eventually(lambda: next((one for one in self.cluster.members
                                        if one.known_leader() == one.rpc_address), None),
                          "no leader", self.cluster)

    def secure(self):
        printed = self.operate("cluster", "secure", "-yes")
        self.manager = re.search(r"CONSUL_HTTP_TOKEN=(\S+)", printed)[1]

    def new_token(self, rules):
        """Creates a token with only these rules and returns the server's description of it."""
        policy = self.client.must("PUT", "/v1/acl/policy",
                                  {"Name": uuid.uuid4().hex, "Rules": rules},
                                  token=self.manager).json()
        return self.client.must("PUT", "/v1/acl/token", {"Policies": [{"ID": policy["ID"]}]},
                                token=self.manager).json()

    def wait_until_healthy(self):
        self.operate("operator", "wait-healthy")
        eventually(lambda: self.client.call("GET", "/v1/status/leader").json(), "no leader",
                   self.cluster)
