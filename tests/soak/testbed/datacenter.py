"""The servers and agents of one cluster, and what its operator does with them."""

import re
import time
import uuid
from typing import Self

from checkers.checker import RECOVERY_S
from testbed.host import Host
from violations import Violated
from waiting import NotInTime, eventually

WAIT_S = 45
QUOTA_BYTES = 96 << 20


class Datacenter:
    def __init__(self, site, name, servers, agents=0, prefix=""):
        self.site, self.name, self.patience = site, name, site.patience
        self.token = ""  # The management token, once the cluster is secured.
        self.size = servers
        self.has_min_quorum = False
        self.omitted_settings: set[str] = set()
        self.servers = [Host(self, f"{prefix}server-{n}", True) for n in range(servers)]
        self.agents = [Host(self, f"{prefix}agent-{n}", False) for n in range(agents)]
        self.server_list = self.servers[0].home.with_suffix(".servers")

    def config_of(self, host):
        """Agents look the servers up, so that they find them again when all have moved."""
        addresses = [server.ip for server in self.servers]
        self.server_list.write_text(" ".join(addresses))
        config = {"datacenter": self.name, "node_name": host.node, "data_dir": str(host.data_dir),
                  "bind_addr": host.ip, "client_addr": "0.0.0.0", "leave_on_terminate": False,
                  "retry_interval": "500ms", "retry_join": [f"exec=cat {self.server_list}"]}
        if "guide" in self.site.traits:  # As in cluster.hcl, which later hosts do not have.
            config["ui_config"] = {"enabled": True}
        if self.site.encrypt_key:
            config["encrypt"] = self.site.encrypt_key
        if host.is_server:
            threads = 4 if "threads" in self.site.traits else int("one-thread" in self.site.traits)
            config.update(
                server=True, bootstrap_expect=self.size, retry_join=addresses,
                ports={"etcd": 2379, "zookeeper": 2181}, storage={"quota_bytes": QUOTA_BYTES},
                zookeeper={"max_session_timeout": "10m"},
                agentless={"services": True, "external_checks": True},
                performance={"raft_multiplier": min(10, 1 + self.patience),
                             "front_threads": threads},
                autopilot={"server_stabilization_time": "1s",
                           "last_contact_threshold": f"{self.patience}s"})
        config.setdefault("ports", {})["grpc"] = 8502
        return {key: value for key, value in config.items() if key not in self.omitted_settings}

    def nodes(self):
        return self.servers + self.agents

    def running(self):
        return [server for server in self.servers if server.is_running()]

    def healthy(self):
        return [server for server in self.servers if server.is_healthy()]

    def may_remove_dead_voters(self) -> bool:
        """Earlier releases always do. A second event may change the number of servers."""
        return self.has_min_quorum or "previous" in self.site.traits or self.site.has_two_events

    def voting(self) -> list[Host]:
        """The healthy servers, without those that may still be rejoining after a long fault."""
        return [server for server in self.healthy() if not server.may_lack_vote]

    def has_healthy_majority(self) -> bool:
        """A server that autopilot has removed needs a majority of the others to get its vote back.
        If all are healthy, one exists."""
        faulty = [server for server in self.servers if not server.is_healthy()]
        return not faulty or len(self.voting()) > len(faulty)

    def healthy_since(self):
        """The time since which the same healthy majority exists; now, if there is none."""
        if not self.has_healthy_majority():
            return time.monotonic()
        return max(server.changed_at for server in self.servers)

    def start(self, secured=False):
        for host in self.nodes():
            host.start()
        self.settle()
        if secured:
            self.secure()
        return self

    def set_up(self) -> Self:
        """Starts the cluster of docs/start/cluster.md. Its hosts have no configured addresses."""
        self.omitted_settings = {"bind_addr", "bootstrap_expect", "retry_join"}
        first, *others = self.nodes()
        first.set_up("init")
        first.start()
        self.token = (first.data_dir / "security/admin-token").read_text().strip()
        self.settle()
        # An event may rotate the admin token.
        self.token = self.must("PUT", "/v1/acl/token",
                               {"Policies": [{"Name": "global-management"}]}).json()["SecretID"]
        _, token = self.join_flags()
        for host in others:
            host.set_up("join", *["-server"] * host.is_server, token=token)
            host.start()
        self.settle()
        return self

    def destroy(self):
        for host in self.nodes():
            host.kill()

    def wait(self, condition, complaint, guarantee="availability", seconds=WAIT_S):
        """Returns the first true value of the condition. `complaint` is a text or returns one."""
        try:
            return eventually(condition, complaint, deadline_s=seconds * self.patience)
        except NotInTime as error:
            raise Violated(guarantee, str(error)) from error

    def find_leader(self):
        """Returns the leader according to most servers, or None."""
        replies = [server.ask("GET", "/v1/status/leader", timeout=1) for server in self.running()]
        votes = [reply.json() for reply in replies if reply.status == 200]
        return next((server for server in self.running()
                     if 2 * votes.count(server.rpc_address) > len(self.servers)), None)

    def leader(self):
        return self.wait(self.find_leader, f"{self.name} has no leader")

    def settle(self):
        """Waits until every node that should run is ready and completes a write. A server is ready
        only as a voter."""
        def succeeds(host, request):
            if host.has_crashed():
                raise Violated("availability", host.last_words())
            return not host.should_run or host.ask(*request).status == 200
        for host in self.nodes():
            for request in (("GET", "/v1/agent/ready"), ("PUT", "/v1/kv/settled")):
                self.wait(lambda: succeeds(host, request),
                          lambda: f"{host.node}: {' '.join(request)}: {host.ask(*request).text()}")

    def console(self):
        """The node on which the operator works."""
        return next((host for host in self.agents + self.servers if host.is_healthy()),
                    self.servers[0])

    def note_error(self, began: float, text: str) -> None:
        """An operator's command or request may fail only beside a fault or a second event."""
        site, since = self.site, began - RECOVERY_S * self.patience
        nodes = self.nodes() + (site.cluster.nodes() + site.other.nodes() if site.other else [])
        if not (site.has_two_events or not all(host.is_healthy() for host in nodes)
                or any(host.changed_at > since for host in site.hosts if host in nodes
                       or host.cluster is self)):
            site.operator_errors.append(text)

    def operate(self, *words, at=None, conflict=None):
        """Repeats a command until it succeeds, and returns its output. An error goes to
        note_error(), unless it has the text of a `conflict` that other clients may cause."""
        outputs = []

        def succeeds():
            began = time.monotonic()
            code, output = (at or self.console()).run(*words)
            outputs.append(output)
            self.site.note(f"{self.name}$ conclave {' '.join(map(str, words))}\n{output}".strip())
            if code != 0 and not (conflict and conflict in output):
                self.note_error(began, f"conclave {' '.join(map(str, words))}: {output}")
                self.site.note(f"the command has failed with {code}")
                time.sleep(1)
            return code == 0
        self.wait(succeeds, lambda: f"conclave {' '.join(words[:2])}: {outputs[-1]}")
        return outputs[-1]

    def must(self, method, path, body=None):
        """Repeats a request until it succeeds, and returns the reply. See note_error()."""
        return self.eventually(method, path, body, self.note_error)

    def eventually(self, method, path, body=None, on_error=lambda began, text: None):
        """Waits until a request succeeds, and returns the reply."""
        errors = []

        def attempt():
            began, reply = time.monotonic(), self.console().ask(method, path, body, timeout=10)
            if reply.status == 200:
                return reply
            errors.append(f"{method} {path}: {reply.status} {reply.text()}")
            if errors.count(errors[-1]) == 1:
                self.site.note(f"a request has failed: {errors[-1]}")
            on_error(began, errors[-1])
            return None
        return self.wait(attempt, lambda: errors[-1])

    def secure(self, *flags):
        printed = self.operate("cluster", "secure", "-yes", *flags)
        self.token = self.token or re.search(r"CONSUL_HTTP_TOKEN=(\S+)", printed)[1]

    def new_token(self, rules):
        """Creates a token with only these rules, and returns the server's description of it."""
        policy = self.must("PUT", "/v1/acl/policy", {"Name": uuid.uuid4().hex, "Rules": rules})
        return self.must("PUT", "/v1/acl/token", {"Policies": [{"ID": policy.json()["ID"]}]}).json()

    def join_flags(self):
        """The flags that a node with an empty data directory needs."""
        if not self.token:
            return []
        return ["-join-token", self.operate("cluster", "join-token", "-server").split()[0]]
