"""The base of the feature workloads, and their HTTP client."""

import itertools
import uuid

from violations import Violated
from waiting import NotInTime, eventually

DEADLINE_S = 90


class Client:
    """A client that retries a request under one request id until it gets a response."""

    def __init__(self, site):
        self.site = site
        self.failures = []

    def call(self, method, target, body=None, token=None, at=None):
        headers = {"X-Conclave-Request-Id": str(uuid.uuid4())} if method != "GET" else {}
        token = self.site.client_token if token is None else token
        failure = ""

        def attempt():
            nonlocal failure
            reply = (at or self.site.entrance()).ask(method, target, body, 15, headers, token)
            if 0 < reply.status < 500 and reply.status != 429:
                return reply
            failure = f"{method} {target}: {reply.status} {reply.text()}"
            self.failures.append(failure)
            return None
        try:
            return eventually(attempt, deadline_s=DEADLINE_S, pause_s=0.2)
        except NotInTime:
            raise Violated("availability", failure) from None

    def must(self, method, target, body=None, **options):
        reply = self.call(method, target, body, **options)
        assert reply.status == 200, f"{method} {target}: {reply.status} {reply.text()}"
        return reply


class Workload:
    """A workload uses one feature in a loop, and asserts its invariants at every step.

    `rules` is the minimal policy that it needs. `state` is what it expects the cluster to hold, and
    is rolled back by a restore; other attributes must stay valid across a restore. `id` makes its
    names unique, so that a new workload can take the place of one that has failed."""

    guarantee = "durability"  # The guarantee that a failed assertion violates.
    rules = ""
    state = None
    ids = itertools.count(1)

    def __init__(self, features):
        self.site, self.client, self.id = features.site, features.client, next(self.ids)
        self.excuse = features.excuse

    def prepare(self):
        """Called before each series of steps, while nothing disturbs the site."""

    def step(self):
        raise NotImplementedError

    def probe(self, token):
        """Returns the status of one of this feature's writes with the given token."""
        raise NotImplementedError

    def finish(self):
        """Called once at the end of the run, for checks that are too costly for every step."""

    def close(self):
        """Releases resources that outlive a step."""

    def soon(self, condition, complaint):
        return self.site.cluster.wait(condition, complaint, self.guarantee, DEADLINE_S)
