"""The workloads of keys, sessions, services, tokens, history and probes."""

import uuid

from clients.lookups import in_dns
from features.workload import Workload
from testbed.site import CLIENT_NODE
from violations import require


class Keys(Workload):
    """A compare-and-set counter: no write is lost or duplicated, and indexes only increase."""

    rules = 'key_prefix "count/" { policy = "write" }'
    state = 0
    index = 0

    def step(self):
        read = self.client.call("GET", f"/v1/kv/count/{self.id}")
        assert read.status == (200 if self.state else 404), (read.status, read.text())
        entry = read.json()[0] if self.state else {"Flags": 0, "ModifyIndex": 0}
        assert entry["Flags"] == self.state, f"the counter is {entry['Flags']}, not {self.state}"
        require(read.index() >= self.index, "monotonicity", f"{read.index()} follows {self.index}")
        self.index = read.index()
        target = f"/v1/kv/count/{self.id}?cas={entry['ModifyIndex']}&flags={self.state + 1}"
        assert self.client.must("PUT", target, b"").json() is True, "the compare-and-set failed"
        self.state += 1

    def probe(self, token):
        return self.client.call("PUT", "/v1/kv/count/probe", b"", token=token).status


class Sessions(Workload):
    """Two sessions compete for one key: only one gets it, and fencing tokens only increase."""

    guarantee = "exclusion"
    rules = ('key_prefix "lead" { policy = "write" } '
             f'session "{CLIENT_NODE}" {{ policy = "write" }}')
    fence = 0

    def create(self, token=None):
        body = {"Node": CLIENT_NODE, "NodeChecks": [], "Checks": [], "LockDelay": "1ms"}
        return self.client.call("PUT", "/v1/session/create", body, token=token)

    def step(self):
        key = f"/v1/kv/lead{self.id}"
        holder, rival = (self.create().json()["ID"] for _ in range(2))
        taken = self.client.must("PUT", f"{key}?acquire={holder}", b"")
        assert taken.json() is True, "a free key was not acquired"
        fence = int(taken.headers["X-Conclave-Fence"])
        require(fence > self.fence, "monotonicity", f"the fence {fence} follows {self.fence}")
        self.fence = fence
        assert self.client.must("PUT", f"{key}?acquire={rival}", b"").json() is False
        assert self.client.must("PUT", f"{key}?release={holder}", b"").json() is True
        for session in (holder, rival):
            self.client.must("PUT", f"/v1/session/destroy/{session}", b"")

    def probe(self, token):
        return self.create(token).status


class Services(Workload):
    """The catalog and DNS track a service's check on the agent as it fails and recovers."""

    guarantee = "discovery"
    rules = 'service "web" { policy = "write" } node_prefix "" { policy = "read" }'
    registered_with = None

    def register(self, token=None):
        body = {"Name": "web", "Check": {"CheckID": "alive", "TTL": "1h", "Status": "passing"}}
        return self.client.call("PUT", "/v1/agent/service/register", body, token=token,
                                at=self.site.agent)

    def is_found(self):
        """Looks the service up over HTTP and DNS; returns None while they disagree."""
        listed = bool(self.client.must("GET", "/v1/health/service/web?passing").json())
        resolved = in_dns(self.site.agent, "web")
        return listed if resolved is not None and listed == bool(resolved) else None

    def step(self):
        # Register again, as a restarted program would, on a new host or with a new token.
        if self.registered_with != (self.site.agent, self.site.client_token):
            assert self.register().status == 200
            self.registered_with = (self.site.agent, self.site.client_token)
        for word, passes in (("pass", True), ("fail", False), ("pass", True)):
            self.client.must("PUT", f"/v1/agent/check/{word}/alive", b"", at=self.site.agent)
            self.soon(lambda passes=passes: self.is_found() is passes, f"'{word}' is not shown")

    def probe(self, token):
        """Probes the catalog, because an agent caches tokens for a while."""
        body = {"Node": self.site.agent.node, "SkipNodeUpdate": True,
                "Service": {"Service": "web", "ID": "x"}}
        return self.client.call("PUT", "/v1/catalog/register", body, token=token).status


class Maintenance(Workload):
    """Any host takes an agent's instance out of traffic. It stays out from one step to the next,
    through every fault and registration, until the agent or another host ends that."""

    guarantee = "discovery"
    rules = 'service "repaired" { policy = "write" }'
    registered_with = None
    rounds = 0

    def prepare(self):
        self.registered_with = None  # A restore may have replaced the state.

    def is_served(self) -> bool:
        passing = self.client.must("GET", "/v1/health/service/repaired?passing").json()
        return (self.site.agent.node, "repaired") in [(one["Node"]["Node"], one["Service"]["ID"])
                                                      for one in passing]

    def change(self, enable: str, token: str | None = None) -> int:
        target = f"/v1/catalog/maintenance/{self.site.agent.node}?service=repaired&enable={enable}"
        return self.client.call("PUT", target, b"", token=token).status

    def is_stored(self) -> bool:
        checks = self.client.must("GET", "/v1/agent/checks", at=self.site.agent).json()
        return "_service_maintenance:repaired" in checks

    def end_at_agent(self) -> None:
        self.client.must("PUT", "/v1/agent/service/maintenance/repaired?enable=false&by=soak", b"",
                         at=self.site.agent)

    def step(self):
        if "previous" in self.site.traits:
            return
        agent = self.site.agent
        for name in ("spare", "repaired"):  # Without the spare, `doctor` would report an outage.
            self.client.must("PUT", "/v1/agent/service/register?replace-existing-checks",
                             {"Name": "repaired", "ID": name}, at=agent)
        assert self.registered_with is not agent or not self.is_served(), "it is back in traffic"
        self.rounds += 1
        if self.rounds % 2:
            self.end_at_agent()
        else:
            self.soon(lambda: self.change("false") == 200, "the maintenance cannot be ended")
        self.soon(self.is_served, "the maintenance does not end")
        # The catalog lacks the instance while its agent restarts after a leave.
        self.soon(lambda: self.change("true") == 200 and self.is_stored(),
                  "the agent does not store the maintenance")
        assert not self.is_served(), "an instance in maintenance gets traffic"
        self.registered_with = agent

    def probe(self, token):
        if "previous" in self.site.traits:
            return Services.probe(self, token)
        return self.change("true", token)


class Tokens(Workload):
    """A token allows exactly what its policy says, and nothing once deleted. A request without a
    token cannot create one."""

    guarantee = "access"

    def prepare(self):
        if self.site.cluster.token:
            body = {"Name": uuid.uuid4().hex, "Rules": 'key_prefix "own/" { policy = "write" }'}
            self.policy = self.site.cluster.must("PUT", "/v1/acl/policy", body).json()["ID"]

    def step(self):
        manager = self.site.cluster.token
        if not manager:
            assert self.client.call("GET", "/v1/acl/tokens").status == 401
            return
        accessor, secret = str(uuid.uuid4()), str(uuid.uuid4())
        body = {"AccessorID": accessor, "SecretID": secret, "Policies": [{"ID": self.policy}]}
        # Token creation takes no request id, so a retry may find the token of the first attempt.
        self.soon(lambda: self.create(body), "no token is created")
        self.client.must("PUT", "/v1/kv/own/a", b"", token=secret)
        assert self.client.call("PUT", "/v1/kv/other", b"", token=secret).status == 403
        self.client.call("DELETE", f"/v1/acl/token/{accessor}", token=manager)
        self.soon(lambda: self.client.call("GET", "/v1/kv/own/a", token=secret).status == 403,
                  "a deleted token works")
        assert self.client.call("PUT", "/v1/acl/bootstrap", b"", token="").status == 403

    def create(self, body):
        answer = self.site.entrance().ask("PUT", "/v1/acl/token", body, 15)
        return answer.status == 200 or "already in use" in answer.text()

    def probe(self, token):
        return self.client.call("GET", "/v1/acl/token/self", token=token).status


class History(Workload):
    """An overwritten value can be read at its revision, is listed once, and can be restored by
    undo."""

    rules = 'key_prefix "past/" { policy = "write" }'

    def write(self):
        value = uuid.uuid4().hex
        self.client.must("PUT", "/v1/kv/past/a", value)
        return value, self.client.must("GET", "/v1/kv/past/a").json()[0]["ModifyIndex"]

    def step(self):
        (value, then), (_, now) = self.write(), self.write()
        assert self.client.must("GET", f"/v1/kv/past/a?raw&at={then}").text() == value
        versions = self.client.must("GET", "/v1/history/key/past/a?limit=2").json()
        assert [one["Revision"] for one in versions] == [now, then], (versions, now, then)
        self.client.must("PUT", f"/v1/history/undo/past/?to={then}", b"")
        assert self.client.must("GET", "/v1/kv/past/a?raw").text() == value, "it was not undone"

    def probe(self, token):
        target = "/v1/history/undo/past/none?to=-1ms"
        return self.client.call("PUT", target, b"", token=token).status


class Probes(Workload):
    """Probes need no token, and succeed again after every disturbance."""

    guarantee = "readiness"

    def step(self):
        for probe in ("live", "ready"):
            self.soon(lambda: self.site.entrance().ask("GET", f"/v1/agent/{probe}", token="").status
                      == 200, f"not {probe}")

    def probe(self, token):
        return self.client.call("GET", "/v1/agent/self", token=token).status
