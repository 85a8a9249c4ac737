"""The runbooks that found a cluster, and add and remove its hosts."""

import json
import shlex
import time

from events.event import BRIEF_S, for_seconds, impaired
from events.members import add_server, force_out, join
from mistakes.runbook import Runbook, Words, cluster_id, serves
from testbed.datacenter import Datacenter
from testbed.host import Host
from violations import require


class SetUpByCommand(Datacenter):
    """Its hosts get their configuration from `cluster init` or `cluster join`."""

    def config_of(self, host: Host) -> dict[str, object]:
        return {"client_addr": "0.0.0.0", "storage": {}}


class Setup(Runbook):
    is_offline = True

    def prepare(self) -> None:
        prefix = f"new{len(self.site.hosts)}-"
        (self.host,) = SetUpByCommand(self.site, "dc1", 1, prefix=prefix).servers

    def flags(self, host: Host) -> Words:
        return ["-dir", host.home, "-node", host.node, "-format=json"]

    def start(self) -> None:
        """Both commands are safe to repeat, and then print how to start the node."""
        output = self.succeed(self.host, self.command(self.host))
        summary = json.JSONDecoder().raw_decode(output, output.index("{"))[0]
        self.host.start(*shlex.split(summary["StartCommand"])[2:])


class Init(Setup):
    def command(self, host: Host) -> Words:
        return ["cluster", "init", *self.flags(host)]

    def verify(self) -> None:
        self.start()
        self.host.cluster.token = (self.host.data_dir / "security/admin-token").read_text().strip()
        self.host.cluster.settle()
        self.expect(self.host.ask("PUT", "/v1/kv/intruder", token="").status == 403, "access",
                    "the new cluster is open")
        self.founded = cluster_id(self.host)
        self.host.stop()

    def everywhere(self) -> None:
        """Hosts that know nothing of each other found separate clusters, which never merge."""
        founded = {cluster_id(self.host)}
        for _ in range(2):
            self.prepare()
            self.verify()
            founded.add(self.founded)
        self.expect(len(founded) == 3, "exclusion", f"clusters share an ID: {founded}")
        self.file.write_text(self.cluster.join_flags()[1])
        self.be_refused(self.host, ["cluster", "join", "-server", "-join-token-file", self.file,
                                    *self.flags(self.host)], "another cluster")

    def wrong_cluster(self) -> None:
        self.be_refused(self.host, self.command(self.host), str(self.host.data_dir))

    def beside(self) -> None:
        """The host's configuration lists a server of the living cluster."""
        listed = self.host.ip
        self.prepare()
        (self.host.home / "config").mkdir()
        (self.host.home / "config/own.hcl").write_text(f'retry_join = ["{listed}"]\n')
        self.be_refused(self.host, self.command(self.host), "cluster join")


class Join(Setup):
    def prepare(self) -> None:
        super().prepare()
        self.host.is_server, self.host.cluster.token = False, self.cluster.token
        self.file.write_text(self.cluster.join_flags()[1])

    def command(self, host: Host) -> Words:
        return ["cluster", "join", "-join-token-file", self.file, *self.flags(host)]

    def verify(self) -> None:
        self.start()
        self.host.cluster.settle()
        force_out(self.run, self.host)

    def everywhere(self) -> None:
        """The command for a new agent is run on the servers."""
        self.file.write_text(self.cluster.join_flags()[1])
        for server in self.cluster.servers:
            self.be_refused(server, self.command(server), str(server.data_dir))

    def wrong_cluster(self) -> None:
        foreign = self.site.staging().join_flags()[1]
        self.prepare()
        self.succeed(self.host, self.command(self.host))
        own = self.file.read_text()
        self.file.write_text(foreign)
        self.be_refused(self.host, self.command(self.host), "another cluster")
        self.file.write_text(own)
        self.verify()

    def beside(self) -> None:
        self.prepare()
        self.host.node = self.rnd.choice(self.cluster.nodes()).node
        self.be_refused(self.host, self.command(self.host), self.host.node)


class Replacement(Runbook):
    def twice(self) -> None:
        """Two servers are added in the place of one, and the spare one is removed again."""
        added = [add_server(self.run, bootstrap_expect=0) for _ in range(2)]
        with impaired(*added):
            self.cluster.settle()
        for server in (self.host, added[1]):
            server.leave()
            force_out(self.run, server)

    def everywhere(self) -> None:
        """All servers are replaced at once, and the join token is forgotten."""
        added = [self.new_host(number) for number in range(self.cluster.size)]
        for host in added:
            host.config["retry_join"] = [one.ip for one in self.cluster.servers + added]
            host.start()
        self.run.diagnosis.expect("kept-out", "join.token", at=added[0])
        for _ in for_seconds(BRIEF_S):
            require(not any(map(serves, added)), "exclusion", "the new servers found a cluster")
        for host in added:
            host.kill()

    def wrong_cluster(self) -> None:
        """A server of another cluster gets the join list of this one."""
        (stranger,) = self.site.staging().servers
        stranger.stop()
        stranger.start(*(f"-retry-join={server.ip}" for server in self.cluster.servers))
        self.run.diagnosis.expect("kept-out", at=stranger)
        self.expect_no_voter(stranger)
        stranger.stop()
        stranger.start().cluster.settle()

    def beside(self) -> None:
        """The new server takes the name of the old one, which still runs."""
        twin = Host(self.cluster, self.host.node, is_server=True)
        twin.start(*self.cluster.join_flags(), may_exit=True)
        self.cluster.wait(lambda: not twin.is_running(), "a second server of one name runs")
        self.expect(self.host.node in twin.log().splitlines()[-1], "diagnosis", twin.last_words())
        self.expect_no_voter(twin)

    def interrupted(self) -> None:
        """The new server dies while it joins, and again before the old one is removed."""
        server = add_server(self.run, bootstrap_expect=0)
        with impaired(server):
            time.sleep(self.rnd.uniform(0, 2))
            server.kill()
            join(self.run, server)
            self.cluster.settle()
            server.kill()
            self.run.diagnosis.expect("server", server.node)
            force_out(self.run, server)

    def expect_no_voter(self, host: Host) -> None:
        peers = self.cluster.must("GET", "/v1/status/peers").json()
        self.expect(host.rpc_address not in peers, "isolation", f"{host.node} has joined")


class Removal(Runbook):
    def add_victim(self) -> None:
        self.victim = self.new_host(is_server=False)
        join(self.run, self.victim)
        self.cluster.wait(lambda: serves(self.victim) and self.is_listed(), "no agent joins")

    def is_listed(self) -> bool:
        return bool(self.cluster.must("GET", f"/v1/catalog/node/{self.victim.node}").json())

    def prepare(self) -> None:
        self.add_victim()
        self.victim.kill()

    def command(self, host: Host) -> Words:
        return ["force-leave", self.victim.node]

    def verify(self) -> None:
        self.cluster.wait(lambda: not self.is_listed(), "the node stays listed", "discovery")

    def beside(self) -> None:
        """The node still runs."""
        self.add_victim()
        self.succeed(self.host, self.command(self.host))
        self.run.diagnosis.expect("kept-out", self.victim.node)
        self.expect(not serves(self.victim), "access", "the removed node passes writes")
        self.victim.kill()
        self.verify()
