"""Commands need only the permission of their request, and the advice that they print works."""

import json
import re
import shlex
import subprocess
import time
import unittest

import guide_cluster
from guide_cluster import GuideCluster, GuideHost, User
from waiting import eventually

# The rules of a token, and commands that need no more. HOST is the agent's name.
LEAST_TOKENS = {
    'key "k" { policy = "write" }': (
        "kv put k 1", "kv delete k", "kv purge k", "kv put k 2", "lock -fair k -- true",
        "elect k -- true", "once -per 1h k -- true", "queue put k task", "queue take k -- true"),
    'key "rate" { policy = "write" }': ("limit -n=5 rate -- true",),
    'key "k" { policy = "read" }': (
        "kv get k", "kv history k", "kv export k", "watch -type=key -key=k", "why k",
        "once -list k", "queue list", "locks list"),
    'key "s/.lock" { policy = "write" } session "HOST" { policy = "write" }': ("lock s true",),
    'service "web" { policy = "write" }': (
        "services register -name=web", "maint -enable -service=web", "maint",
        "maint -disable -service=web", "services deregister -id=web",
        "run -service web -port 80 -- true"),
    'service_prefix "" { policy = "read" }': ("catalog services", "catalog datacenters"),
    'node "HOST" { policy = "write" }': ("maint -enable", "maint -disable"),
    'node "HOST" { policy = "read" }': ("members", "catalog nodes"),
    'event "deploy" { policy = "write" }': ("event -name=deploy",),
    'agent "HOST" { policy = "read" }': ("info", "top -once -interval=100ms"),
    'agent "HOST" { policy = "write" }': ("reload", "acl set-agent-token replication x"),
    'operator = "read"': (
        "operator wait-healthy", "operator raft list-peers", "operator autopilot state",
        "operator usage instances", "operator feature-level", "operator history",
        "operator clients list", "cluster status", "backup status"),
    'operator = "write"': ("operator autopilot set-config -max-trailing-logs=300",),
    'acl = "read"': ("acl token list", "acl policy list"),
    'acl = "write"': (
        "acl token app other", "cluster join-token", "snapshot save saved", "backup now",
        "cluster secure -yes"),
}
# Each is denied without a token. NAME in the advice stands for "cart".
DENIED = (
    "kv put shop/a 1", "kv get shop/a", """kv put "it's \\"odd\\" \\\\ $HOME" 1""",
    "kv delete -recurse tree", "lock -fair backup -- true", "queue put backup task",
    "lock cart/job true", "services register -name=pay", "services register -name=a.b",
    "maint -enable -service=pay", "maint -disable", "reload", "info", "event -name=deploy",
    "operator raft list-peers", "acl token list", "snapshot save saved", "backup now",
)
# The content of a token file, the exit code, and the reason.
TOKEN_FILES = (
    ("", 1, "is empty"),
    ("TOKEN\n# the shop\n", 0, "has a second line"),
    ("\u201cTOKEN\u201d", 1, "non-ASCII"),
    ("T\0O\0", 1, "UTF-16"),
    ("x" * (2 << 20), 1, "larger than 1 MiB"),
)


class Tokens(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        owner = unittest.TestCase()
        cls.addClassCleanup(owner.doCleanups)
        cls.cluster = GuideCluster(owner, servers=2)
        cls.server, cls.agent = cls.cluster.server, cls.cluster.agent

    def put(self, path: str, body: dict[str, object]) -> dict[str, str]:
        answer = self.server.request("PUT", f"/v1/{path}", body, self.cluster.admin_token)
        self.assertEqual(answer.status, 200, answer.text())
        return answer.json()

    def as_root(self, command: str) -> str:
        return subprocess.check_output(self.server.inside("bash", "-c", command), text=True)

    def follow(self, output: str) -> str:
        """Runs the last command that `output` names, on the server."""
        self.assertIn("`conclave ", output)
        return self.as_root(re.findall("`(conclave [^`]*)`", output)[-1].replace("NAME", "cart"))

    def advised_user(self, output: str) -> User:
        secret = re.search(r"(?m)^(SecretID: +)?([-0-9a-f]{36})$", self.follow(output))[2]
        return User(self.agent, "advised", secret)

    def test_a_command_needs_only_the_permission_of_its_request(self) -> None:
        for number, (rules, commands) in enumerate(LEAST_TOKENS.items()):
            name = {"Name": f"least-{number}"}
            self.put("acl/policy", {**name, "Rules": rules.replace("HOST", self.agent.host)})
            token = self.put("acl/token", {"Policies": [name]})
            user = User(self.agent, "least", token["SecretID"])
            for command in commands:
                with self.subTest(command):
                    self.assertNotIn("Permission denied", user.cli(*command.split()))

    def test_a_denial_names_the_command_for_a_token_that_suffices(self) -> None:
        guest = User(self.agent, "guest")
        for command in DENIED:
            with self.subTest(command):
                code, output = guest.run(*shlex.split(command))
                self.assertNotEqual(code, 0)
                self.assertIn("403 (Permission denied", output)
                self.advised_user(output).cli(*shlex.split(command))
        report = self.advised_user(guest.cli("doctor", code=2)).run("doctor")[1]
        self.assertNotIn("lacks permission", report)
        write = ("kv", "put", "cart/a", "1")
        self.advised_user(User(self.agent, "old", "deleted").cli(*write, code=1)).cli(*write)

    def test_a_denial_first_names_a_remedy_that_needs_no_new_token(self) -> None:
        shop = self.cluster.application("shop")
        for command, remedy in (("cluster join-token", "as root on a server"),
                                ("maint -enable", "as root on that host"),
                                ("kv put deploy 1", "APP/NAME")):
            with self.subTest(command):
                self.assertRegex(shop.cli(*command.split(), code=1), f"{remedy}.*To get a suitable")

    def test_an_agent_without_servers_does_not_blame_the_token(self) -> None:
        cluster = GuideCluster(self)
        web = cluster.application("web")
        cluster.server.stop()
        output = web.cli("services", "register", "-name=web", code=1)
        self.assertIn("reaches no server to check the token", output)
        self.assertNotIn("suitable token", output)

    def test_a_bad_token_file_is_named_with_the_user_and_the_reason(self) -> None:
        shop = self.cluster.application("shop")
        file = self.agent.path(shop.token_file)
        for content, code, reason in TOKEN_FILES:
            with self.subTest(reason):
                file.write_text(content.replace("TOKEN", shop.token))
                output = shop.cli("kv", "put", "shop/a", "1", code=code)
                self.assertRegex(output, f"/etc/shop.token.* as user nobody.*{reason}")
                self.assertNotIn(shop.token, output)
        file.write_text("")
        self.assertIn("is empty", shop.cli("members"))
        file.chmod(0)
        self.assertIn("/etc/shop.token as user nobody: permission denied",
                      shop.cli("members", code=1))

    def test_an_expired_join_token_is_reported_once(self) -> None:
        token, late = self.server.join_token("-ttl=1s"), GuideHost(self)
        time.sleep(2)
        output = late.cli(*late.words("join"), token=token, code=1)
        self.assertEqual(output.count("the join token is invalid or expired"), 1, output)
        self.assertIn("run `conclave cluster join-token` on a server", output)

    def test_huge_input_is_refused_by_its_size(self) -> None:
        self.as_root("truncate -s 100M big")
        for command in ("kv put k @big", "kv put k - <big", "queue put q @big"):
            with self.subTest(command):
                self.assertRegex(self.as_root(f"! conclave {command} 2>&1"), "more than 16 MiB")

    def test_the_commands_that_why_prints_work(self) -> None:
        self.server.cli("kv", "put", "--", "-gone", "last")
        self.server.cli("kv", "delete", "--", "-gone")
        self.assertEqual(self.follow(self.server.cli("why", "--", "-gone")), "last\n")
        session = self.put("session/create", {})["ID"]
        self.put(f"kv/db/leader?acquire={session}", {})
        self.follow(self.server.cli("why", "db/leader"))
        self.assertIn("is not locked", self.server.cli("why", "db/leader"))

    def test_the_commands_that_doctor_prints_work_for_odd_names(self) -> None:
        names = {"-dash", "it's\ta\x1b1\\"}
        for name in names:
            self.put("catalog/register", {
                "Node": "far", "Address": "10.77.0.250", "Service": {"Service": name},
                "Check": {"Name": name, "ServiceID": name, "Status": "critical"}})

        def commands() -> set[str]:
            problems = json.loads(self.server.run("doctor", "-format=json")[1])
            return {one["Command"] for one in problems if one["Object"] in names}

        eventually(lambda: len(commands()) == len(names))
        for command in commands():
            self.assertIn("critical", self.as_root(command))


if __name__ == "__main__":
    guide_cluster.main()
