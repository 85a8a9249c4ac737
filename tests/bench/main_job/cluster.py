"""Three servers and two agents of Conclave or Consul, each with a loopback address of its own."""

import json
import os
import pathlib
import signal
import subprocess
from typing import Any

from bench_servers import Ensemble, Member, fetch

SERVERS, AGENTS = 3, 2
HTTP_PORT, SERVER_PORT, DNS_PORT = 8500, 8300, 8600
# Each node runs in its own group. By that, the firewall knows the connections that a node has
# opened from 127.0.0.1.
FIRST_GROUP = 4200


class Cluster(Ensemble):
    """Both programs get the same configuration. It has the default ports, and cut_power() changes
    the firewall, so a cluster needs its own network namespace."""

    def __init__(self, name: str, binary: pathlib.Path, settings: dict[str, Any]) -> None:
        super().__init__(name, SERVERS + AGENTS)
        self.binary, self.settings = binary, settings
        for member in self.members:
            member.ip, member.ports = f"127.0.0.{member.number + 1}", [HTTP_PORT]
        self.servers = self.members[:SERVERS]
        # Services register at the provider, and their clients ask the consumer.
        self.provider, self.consumer = self.members[SERVERS:]

    def command(self, member: Member) -> list[str]:
        role = {"server": True, "bootstrap_expect": SERVERS} if member in self.servers else {}
        path = member.data / "config.json"
        path.write_text(json.dumps({
            "node_name": f"n{member.number}", "data_dir": str(member.data / "data"),
            "bind_addr": member.ip, "client_addr": member.ip, "disable_update_check": True,
            "retry_join": [server.ip for server in self.servers], "retry_interval": "1s",
            **role, **self.settings}))
        return ["setpriv", f"--regid={FIRST_GROUP + member.number}", "--keep-groups",
                str(self.binary), "agent", "-config-file", str(path)]

    def is_ready(self, member: Member) -> bool:
        """All nodes are healthy, and all servers vote."""
        checks = json.loads(fetch(member, "/v1/health/state/passing") or "[]")
        raft = json.loads(fetch(member, "/v1/operator/raft/configuration") or "{}")
        voters = sum(server["Voter"] for server in raft.get("Servers", []))
        return len(checks) == len(self.members) and voters == SERVERS

    def leads(self, member: Member) -> bool:
        return bool(fetch(self.consumer, "/v1/status/leader") == f'"{member.ip}:{SERVER_PORT}"')

    def lock_command(self, agent: Member, name: str, *work: str) -> list[str]:
        form = ["-fair", name, "--"] if self.name == "conclave" else ["-shell=false", name]
        return [str(self.binary), "lock", f"-http-addr={agent.address}", *form, *work]


def cut_power(member: Member) -> None:
    """The node sends nothing more, not even an acknowledgement or a reset."""
    subprocess.run(["nft", "-f", "-"], check=True, text=True, input=f"""
        table ip power {{
            chain input {{
                type filter hook input priority 0
                ip saddr {member.ip} drop
                ip daddr {member.ip} drop
            }}
            chain output {{
                type filter hook output priority 0
                meta skgid {FIRST_GROUP + member.number} drop
            }}
        }}\n""")
    os.kill(member.pid, signal.SIGSTOP)
