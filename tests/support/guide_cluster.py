"""The cluster of docs/start/cluster.md: secured, and made by `cluster init` and `cluster join`.

    class Example(unittest.TestCase):
        def test_an_application_takes_its_lock(self):
            cluster = GuideCluster(self)
            web = cluster.application("web")
            web.cli("lock", "-fair", "web/deploy", "--", "true")
            cluster.agent.restart()

    if __name__ == "__main__":
        guide_cluster.main()

Register the test with OWN_NETWORK. It needs root, because applications run as another user.
The test starts and stops the nodes in the place of systemd; tests/packaging has the real one.
"""

import os
import shutil
import subprocess
import sys
import unittest
from pathlib import Path
from typing import Any

from bare_host import QUICK_VOTES, BareHost
from hosts import enter_own_network
from http_client import Answer, Body
from server_process import binary
from waiting import eventually

DIRECTORY = "/srv/conclave"
USER_ID = 65534
LONG_ELECTIONS = "performance { raft_multiplier = 5 }"
# The arguments are the host's name, its disk and the program. The last command keeps the namespaces
# until the test closes its input.
BOOT = f"""
hostname "$1"
mkdir -p /run/$1
touch /run/$1/conclave
mount --bind "$3" /run/$1/conclave
mount --bind "$2" /srv
for tree in etc usr var/lib; do
  mkdir -p /run/$1/$tree/upper /run/$1/$tree/work
  mount -t overlay -o lowerdir=/$tree,upperdir=/run/$1/$tree/upper,workdir=/run/$1/$tree/work \\
    overlay /$tree
done
rm -rf /etc/conclave /var/lib/conclave /usr/bin/conclave /usr/local/bin/conclave
ln -s /run/$1/conclave /usr/bin/conclave
ln -s {DIRECTORY}/config /etc/conclave
ln -s {DIRECTORY}/data /var/lib/conclave
echo booted
exec cat
"""


class GuideHost(BareHost):
    """A host with its own name and files. All such hosts have the same paths, on separate disks:
    what the test sees as `dir` is DIRECTORY on the host. Only /tmp and /run are shared."""

    DIRECTORY_NAME = "conclave"

    def __init__(self, test: unittest.TestCase) -> None:
        super().__init__(test)
        self.dir.parent.chmod(0o755)
        self.system = test.enterContext(subprocess.Popen(
            ["nsenter", f"--net=/run/netns/{self.host}", "unshare", "--mount", "--uts", "sh", "-ec",
             BOOT, "sh", self.host, self.dir.parent, os.path.abspath(binary())],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        test.assertEqual(self.system.stdout.readline(), b"booted\n")

    def inside(self, *words: str) -> list[str]:
        return ["nsenter", f"--target={self.system.pid}", "--net", "--mount", "--uts", "env",
                "--chdir=/srv", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", *words]

    def program(self) -> str:
        return "conclave"

    def words(self, command: str, *flags: str) -> list[str]:
        return ["cluster", command, "-dir", DIRECTORY, *flags]

    def path(self, path: str) -> Path:
        """Returns where the test finds a file of this host. The path must cross no symlink."""
        return Path(f"/proc/{self.system.pid}/root{path}")

    def clone(self) -> "GuideHost":
        """Returns a new host with a copy of this one's disk. Its node is not started."""
        clone = GuideHost(self.test)
        subprocess.run(["cp", "-a", "--sparse=always", self.dir, clone.dir], check=True)
        clone.summary = self.summary
        return clone


class User:
    """An ordinary user of a host. With a `token`, the user has it in /etc/NAME.token."""

    def __init__(self, host: GuideHost, name: str, token: str | None = None) -> None:
        self.host, self.token = host, token
        self.home, self.token_file = f"/srv/home/{name}", f"/etc/{name}.token"
        host.path(self.home).mkdir(parents=True, exist_ok=True)
        shutil.chown(host.path(self.home), USER_ID)
        if token:
            host.path(self.token_file).write_text(token + "\n")
            host.path(self.token_file).chmod(0o600)
            shutil.chown(host.path(self.token_file), USER_ID)

    def inside(self, *words: str) -> list[str]:
        """Returns the command that runs a program as this user, with the token."""
        token = [f"CONSUL_HTTP_TOKEN_FILE={self.token_file}"] if self.token else []
        return self.host.inside("setpriv", f"--reuid={USER_ID}", f"--regid={USER_ID}",
                                "--clear-groups", "env", f"--chdir={self.home}",
                                f"HOME={self.home}", *token, *words)

    def spawn(self, *words: str, out: Any = subprocess.PIPE) -> subprocess.Popen[str]:
        """Starts a command of `conclave`, which is killed when the test ends."""
        process = self.host.test.enterContext(subprocess.Popen(
            self.inside("conclave", *words), text=True, stdin=subprocess.DEVNULL, stdout=out,
            stderr=subprocess.STDOUT))
        self.host.test.addCleanup(process.kill)
        return process

    def run(self, *words: str) -> tuple[int, str]:
        process = self.spawn(*words)
        output = process.communicate(timeout=180)[0]
        return process.returncode, output

    def cli(self, *words: str, code: int = 0) -> str:
        returned, output = self.run(*words)
        self.host.test.assertEqual(returned, code, output)
        return output

    def request(self, method: str, target: str, body: Body = None) -> Answer:
        return self.host.request(method, target, body, self.token)


class GuideCluster:
    """`server` is the host that ran `cluster init`, and `agent` the first agent."""

    def __init__(self, test: unittest.TestCase, servers: int = 1, agents: int = 1,
                 server_settings: str = LONG_ELECTIONS) -> None:
        self.test, self.server_settings = test, server_settings
        self.servers: list[GuideHost] = []
        self.agents: list[GuideHost] = []
        self.tokens: dict[str, str] = {}
        self.server = self._new_server()
        self.server.start(self.server.set_up("init", "-metrics"))
        self.admin_token = (self.server.data / "security/admin-token").read_text().strip()
        for _ in range(servers - 1):
            self.add_server()
        for _ in range(agents):
            self.add_agent()

    @property
    def agent(self) -> GuideHost:
        return self.agents[0]

    def _new_server(self) -> GuideHost:
        self.servers.append(GuideHost(self.test))
        self.servers[-1].configure(f"{QUICK_VOTES}\n{self.server_settings}", "fixture.hcl")
        return self.servers[-1]

    def _join(self, host: GuideHost, *flags: str) -> GuideHost:
        host.start(host.set_up("join", "-metrics", *flags, token=self.console().join_token(*flags)))
        eventually(lambda: host.request("GET", "/v1/agent/ready").status == 200,
                   f"{host.host} is not ready", self)
        return host

    def add_server(self) -> GuideHost:
        return self._join(self._new_server(), "-server")

    def add_agent(self) -> GuideHost:
        self.agents.append(GuideHost(self.test))
        return self._join(self.agents[-1])

    def console(self) -> GuideHost:
        """The first server that runs."""
        return next(host for host in self.servers if host.node and host.node.poll() is None)

    def application(self, name: str, on: GuideHost | None = None) -> User:
        """Returns a user of the agent, or of `on`, with the token of `acl token app NAME`."""
        if name not in self.tokens:
            self.console().cli("acl", "token", "app", name, "-out", f"/srv/{name}.token")
            self.tokens[name] = self.console().path(f"/srv/{name}.token").read_text().strip()
        return User(on or self.agent, name, self.tokens[name])

    def logs(self) -> str:
        return "\n".join(host.logs() for host in self.servers + self.agents)


def main() -> None:
    if os.geteuid() != 0:
        print("skipped: only root can start a process as another user")
        sys.exit(77)
    enter_own_network(keep_rights=True)
    unittest.main()
