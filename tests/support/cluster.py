"""Several real servers that form one cluster on 127.0.0.1, for tests of the quorum.

    with Cluster(3) as cluster:
        cluster.put("/v1/kv/a", "b")          # by any server that answers
        cluster.leader().kill()
        cluster.wait_for_leader()
"""

from server_process import ServerProcess, free_port
from waiting import eventually

# Election timeouts of 2.5 to 5 s, so that a busy machine does not change the leader.
RAFT_MULTIPLIER = 5
# The product's default of 1 to 2 s, for tests that wait for many elections, or for one in time.
QUICK_ELECTIONS = {"performance": {"raft_multiplier": 2}}
# With this configuration, a follower that misses a few megabytes needs a snapshot.
SHORT_LOG = {"storage": {"log_segment_bytes": 1 << 20, "log_retention_bytes": 1 << 20,
                         "checkpoint_interval": "1s"}}


class Member(ServerProcess):
    """A server of a cluster. Its ports stay the same over restarts."""

    def __init__(self, node, cluster, config=None, data_dir=None):
        super().__init__(config=None, data_dir=data_dir)
        self.node = node
        self.cluster = cluster
        self.extra = dict(config or {})
        self.move()

    def move(self):
        """Changes its ports for other nodes, from the next start on."""
        self.ports = {"server": free_port(), "serf_lan": free_port(), "dns": free_port()}

    def formation(self):
        joins = [word for address in self.cluster.join_addresses()
                 for word in ("-retry-join", address)]
        expect = self.cluster.expect
        return (["-bootstrap-expect", str(expect)] if expect else []) + joins

    def peer_flags(self):
        return []  # In the configuration, so that a test can move them.

    def command(self):
        self.config = {
            "ports": self.ports,
            "limits": {"http_max_conns_per_client": 1000},
            "retry_interval": "500ms",
            **self.cluster.config,
            **self.extra,
            "performance": {"raft_multiplier": RAFT_MULTIPLIER,
                            **self.cluster.config.get("performance", {}),
                            **self.extra.get("performance", {})},
        }
        return super().command()

    @property
    def rpc_address(self):
        return f"127.0.0.1:{self.ports['server']}"

    @property
    def join_address(self):
        return f"127.0.0.1:{self.ports['serf_lan']}"

    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def known_leader(self):
        """The leader's address as this server knows it; "" if there is none or no answer."""
        try:
            answer = self.get("/v1/status/leader", timeout=5)
            return answer.json() if answer.status == 200 else ""
        except (OSError, ValueError):
            return ""

    def id(self):
        return self.get("/v1/agent/self").json()["Config"]["NodeID"]


class Agent(Member):
    """A node without a copy of the state, which talks to the servers of a cluster."""

    def role(self):
        return []

    def formation(self):
        return [word for address in self.cluster.join_addresses()
                for word in ("-retry-join", address)]

    def peer_flags(self):
        return ["-serf-lan-port", str(self.ports["serf_lan"])]

    def server(self):
        """The address of the server that the agent uses, from its log."""
        lines = [line for line in self.log().splitlines() if "using server: address=" in line]
        return lines[-1].rpartition("address=")[2] if lines else ""

    def wait_until_listed(self):
        def is_listed():
            answer = self.get(f"/v1/health/node/{self.node}")
            return answer.status == 200 and answer.json()
        eventually(is_listed, f"{self.node} is not registered", self.cluster)
        return self


class Cluster:
    """Use as a context manager, or call start() and close()."""

    def __init__(self, count=3, config=None, expect=None):
        self.expect = count if expect is None else expect
        self.config = dict(config or {})
        self.members = []
        self.agents = []
        for number in range(count):
            self.add(f"server-{number}")

    def __enter__(self):
        try:
            return self.start()
        except BaseException:
            self.close()
            raise

    def __exit__(self, *_):
        self.close()

    def add(self, node, config=None, data_dir=None):
        """One more member, not yet started."""
        member = Member(node, self, config, data_dir)
        self.members.append(member)
        return member

    def add_agent(self, node, config=None, data_dir=None):
        """An agent, not yet started."""
        agent = Agent(node, self, config, data_dir)
        self.agents.append(agent)
        return agent

    def join_addresses(self):
        """The join list of every server. It includes the server itself, as people configure it."""
        return [member.join_address for member in self.members]

    def start(self):
        try:
            for member in self.members:
                member.start(wait=False)
            self.wait_until_complete()
        except BaseException:
            # Nobody gets to close a cluster that did not start.
            for member in self.members:
                if member.process is not None:
                    member.process.kill()
                    member.process.wait()
            raise
        return self

    def close(self):
        """Stops all of them, then raises the first complaint."""
        complaints = []
        for member in self.agents + self.members:
            # Without a leader to hand over to, a server would wait at every SIGTERM.
            try:
                member.close()
            except (AssertionError, RuntimeError) as complaint:
                complaints.append(complaint)
        if complaints:
            raise complaints[0]

    def running(self):
        return [member for member in self.members if member.is_running()]

    def wait_for_leader(self):
        """The leader that most running servers agree on, once it serves a consistent read."""
        def find():
            running = self.running()
            known = [member.known_leader() for member in running]
            for member in running:
                if known.count(member.rpc_address) * 2 > len(running) and serves(member):
                    return member
            return None
        return eventually(find, "no leader", self)

    leader = wait_for_leader

    def followers(self):
        leader = self.wait_for_leader()
        return [member for member in self.running() if member is not leader]

    def voters(self, member=None):
        """Names of the voters of the configuration in force, sorted."""
        answer = (member or self.any_running()).get("/v1/operator/raft/configuration", timeout=10)
        if answer.status != 200:
            return []
        return sorted(server["Node"] for server in answer.json()["Servers"] if server["Voter"])

    def wait_for_voters(self, *nodes):
        def agreed():
            return self.voters() == sorted(nodes)
        eventually(agreed, f"the voters are not {sorted(nodes)}", self)

    def wait_until_complete(self):
        """Every running server is a voter and registered, and every one of them serves."""
        for member in self.running():
            member.wait_for_leader()
        self.wait_for_voters(*(member.node for member in self.running()))
        return self.wait_for_leader()

    def any_running(self):
        return self.running()[0]

    def wait_for_index(self, member, key, value):
        """Waits until this server itself has the key with the value."""
        def there():
            answer = member.get(f"/v1/kv/{key}?raw&stale", timeout=5)
            return answer.status == 200 and answer.text() == value
        eventually(there, f"{member.node} does not get {key}", self)

    def write(self, key, value, member=None):
        """A write that must succeed once there is a leader."""
        def written():
            answer = (member or self.any_running()).put(f"/v1/kv/{key}", value, timeout=20)
            return answer.status == 200 and answer.text() == "true"
        eventually(written, f"cannot write {key}", self)

    def logs(self):
        return "\n".join(member.logs() for member in self.members + self.agents)


def serves(member):
    try:
        return member.get("/v1/kv/no-such-key?consistent", timeout=10).status == 404
    except OSError:
        return False
