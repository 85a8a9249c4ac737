"""Every list prints JSON on the guide's cluster, and has colour only on a terminal.

The lists are found in the program's table of commands, so a new one fails until it is in LISTS.
"""

import json
import re
import shlex
import subprocess
import unittest
from typing import Any

import guide_cluster
from guide_cluster import GuideCluster, GuideHost, User
from server_process import binary
from waiting import eventually

# A command line with FORMAT in the place of the flag, and a text that both of its formats have
# after FILL. These lists are empty on a new cluster.
EMPTY_AT_FIRST = {
    "acl auth-method list FORMAT": "issuer", "acl binding-rule list FORMAT": "issuer",
    "acl role list FORMAT": "crew", "catalog nodes -service=shop FORMAT": "dc1",
    "catalog services -node=db-1 FORMAT": "db", "kv get -keys FORMAT shop/": "shop/a",
    "kv get -recurse FORMAT shop/": "shop/a", "kv diff -from=INDEX FORMAT shop/": "shop/a",
    "locks list FORMAT": "deploy", "maint FORMAT": "repairs", "once -list FORMAT": "nightly",
    "maint -all FORMAT": "repairs",
    "queue list FORMAT": "mails", "queue list FORMAT mails": "ready",
    "services list FORMAT shop": "8080", "zookeeper identity list FORMAT": "sasl:kafka",
}
ALWAYS_EMPTY = ("members -status=left FORMAT", "mirror list FORMAT")
LISTS = EMPTY_AT_FIRST | dict.fromkeys(ALWAYS_EMPTY, "") | {
    "acl policy list FORMAT": "global-management", "acl token list FORMAT": "AccessorID",
    "acl templated-policy list FORMAT": "builtin/service", "backup list FORMAT": "Snapshot",
    "catalog datacenters FORMAT": "dc1", "cluster status FORMAT": "closed",
    "kv history FORMAT shop/a": "put", "members FORMAT": "alive",
    "operator autopilot state FORMAT": "leader", "operator clients list FORMAT": "tls:",
    "operator defrag -status FORMAT": "Server", "operator raft list-peers FORMAT": ":8300",
    "operator usage instances FORMAT": "dc1", "services list FORMAT": "8300",
    "snapshot inspect FORMAT saved": "Index",
}
# The cluster encrypts with TLS, so it has no keyring.
FAILING = {"keyring -list FORMAT": "keyring is empty", "once -list FORMAT absent": "no job"}
FILL = r"""
key=$(openssl ecparam -name prime256v1 -genkey | openssl pkey -pubout | sed -z 's/\n/\\n/g')
conclave acl auth-method create -name=issuer -type=jwt \
  -config="{\"JWTValidationPubKeys\":[\"$key\"]}"
conclave acl binding-rule create -method=issuer -bind-type=role -bind-name=crew
conclave acl role create -name=crew -service-identity=shop
conclave services register -name=shop -port=8080
conclave maint -enable -service=shop -reason=repairs
conclave kv put shop/a 1
conclave once -per 24h nightly -- true
conclave queue put mails hello
echo secret | conclave zookeeper identity set -password-file - sasl:kafka
conclave snapshot save saved
conclave backup now
"""
# Commands whose summary sounds like a list, but which show one object, or a live screen.
NO_LISTS = (r"acl \S+ (read|preview)|backup status|info|top"
            r"|operator (autopilot get-config|feature-level|history)")
COLOUR = r"\x1b\[\d+m"


def printed(*words: str) -> str:
    return subprocess.run([binary(), *words], capture_output=True, text=True, check=True).stdout


def run(user: GuideHost | User, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(user.inside(*words), capture_output=True, text=True, check=False,
                          stdin=subprocess.DEVNULL, timeout=180)


class Declarations(unittest.TestCase):
    def test_every_list_declares_json_and_is_run_here(self) -> None:
        commands = dict(re.findall(r"(?m)^    (\S.*?)  +(.*)", printed("-h")))
        self.assertIn("members", commands)
        for name, summary in commands.items():
            text = printed(*name.split(), "-h")
            is_list = (re.match("List|Show|Count|Compare", summary) or "list" in name
                       or re.search(r"(?m)^  (-list|Lists)\b", text))
            if is_list and not re.fullmatch(NO_LISTS, name):
                with self.subTest(name):
                    self.assertRegex(text, r"-format=<value>\n.*json")
                    self.assertTrue(any(line.startswith(f"{name} ") for line in LISTS | FAILING))


class OnTheCluster(unittest.TestCase):
    cluster: GuideCluster
    server: GuideHost

    @classmethod
    def setUpClass(cls) -> None:
        owner = unittest.TestCase()
        cls.addClassCleanup(owner.doCleanups)
        cls.cluster = GuideCluster(owner)
        cls.server = cls.cluster.server
        cls.server.path("/usr/local/bin/consul").unlink(missing_ok=True)
        cls.server.path("/usr/local/bin/consul").symlink_to("/usr/bin/conclave")

    def put(self, path: str, body: dict[str, Any] | None = None) -> Any:
        answer = self.server.request("PUT", f"/v1/{path}", body, self.cluster.admin_token)
        self.assertEqual(answer.status, 200, answer.text())
        return answer.json()

    def listed(self, line: str, user: User | None = None) -> Any:
        return json.loads(run(user or self.server, "conclave", *line.split()).stdout)

    def test_every_list_prints_json_when_empty_and_when_filled(self) -> None:
        self.put("kv/start")
        index = self.listed("kv get -format=json start")[0]["ModifyIndex"]

        def formats(line: str) -> tuple[str, Any]:
            line = line.replace("INDEX", str(index))
            table, data = (run(self.server, "conclave", *line.replace("FORMAT", flag).split())
                           for flag in ("", "-format=json"))
            self.assertIn(data.returncode, (0, 2), data.stderr)
            self.assertEqual(data.returncode, table.returncode)
            self.assertNotRegex(table.stdout, COLOUR)
            return table.stdout, json.loads(data.stdout)

        for line in (*EMPTY_AT_FIRST, *ALWAYS_EMPTY):
            with self.subTest(empty=line):
                self.assertEqual(formats(line)[1], [])
        filled = run(self.server, "sh", "-exc", FILL)
        self.assertEqual(filled.returncode, 0, filled.stderr)
        self.put("lock/deploy?ttl=1h")
        self.put("catalog/register",
                 {"Node": "db-1", "Address": "10.9.0.1", "Service": {"Service": "db"}})
        for line, text in LISTS.items():
            with self.subTest(filled=line):
                table, data = formats(line)
                self.assertIn(text, table)
                self.assertIn(text, json.dumps(data))

    def test_a_list_that_fails_prints_only_its_error(self) -> None:
        for line, error in FAILING.items():
            done = run(self.server, "conclave", *line.replace("FORMAT", "-format=json").split())
            self.assertEqual((done.returncode, done.stdout), (1, ""))
            self.assertIn(error, done.stderr)

    def test_a_join_token_comes_with_its_id(self) -> None:
        token = self.listed("cluster join-token -format=json")
        self.assertEqual(set(token), {"ID", "Token", "Expires"})
        known = self.listed("cluster status -format=json")["Security"]["Passes"]
        self.assertIn(token["ID"], [one["ID"] for one in known])

    def test_another_host_sees_where_an_instance_runs_and_why_it_fails(self) -> None:
        agent, guest = self.cluster.agent, User(self.server, "guest")
        self.cluster.application("web").cli("services", "register", "-name=web", "-port=81",
                                            "-check-http=/", "-check-interval=1s")
        row = rf"(?mi)^web +web +{agent.ip} +81 +{agent.host} +critical .*connection refused"
        eventually(lambda: re.search(row, guest.run("services", "list", "web")[1]), row)
        everything = guest.cli("services", "list")
        self.assertRegex(everything, row)
        self.assertNotIn("Note", everything)

    def test_hidden_instances_are_mentioned(self) -> None:
        for node in ("seen", "unseen"):
            self.put("catalog/register",
                     {"Node": node, "Address": "10.9.0.2", "Service": {"Service": "pay"}})
        self.put("acl/policy", {"Name": "narrow", "Rules": 'service "pay" { policy = "read" }\n'
                                                           'node "seen" { policy = "read" }'})
        token = self.put("acl/token", {"Policies": [{"Name": "narrow"}]})["SecretID"]
        user = User(self.cluster.agent, "narrow", token)
        for name, nodes in (([], ["seen"]), (["pay"], ["seen"]), (["consul"], [])):
            done = run(user, "conclave", "services", "list", "-format=json", *name)
            self.assertEqual([one["Node"] for one in json.loads(done.stdout)], nodes)
            self.assertEqual(done.stderr.count("this token lacks"), 1, done.stderr)
            self.assertEqual(done.returncode, 0 if nodes else 2)

        anonymous = "acl/token/00000000-0000-0000-0000-000000000002"
        self.addCleanup(self.put, anonymous, {"Policies": [{"Name": "see-services"}]})
        self.put(anonymous, {"Policies": [{"Name": "narrow"}]})
        self.assertIn("no token was given", User(self.server, "guest").cli("services", "list"))

    def test_members_adds_the_release_to_the_columns_of_consul(self) -> None:
        release = re.findall(r"Conclave v(\S+)", printed("version"))[0]
        eventually(lambda: [one["Release"] for one in self.listed("members -format=json")]
                   == [release] * 2, "a release is missing")
        ours, theirs = (run(self.server, name, "members").stdout.splitlines()
                        for name in ("conclave", "consul"))
        self.assertEqual([line.rsplit(maxsplit=1) for line in ours],
                         [[theirs[0], "Release"], [theirs[1], release], [theirs[2], release]])
        guest = User(self.cluster.agent, "guest")
        self.assertRegex(guest.cli("members"), r"<default> +-\n\Z")
        self.assertIn("operator:read", guest.cli("members", "-format=json"))

    def test_colour_needs_a_terminal_and_can_be_turned_off(self) -> None:
        def on_terminal(line: str) -> str:
            shell = f"env -u NO_COLOR TERM=xterm script -qc {shlex.quote(line)} /dev/null"
            output = run(self.server, *shlex.split(shell)).stdout
            self.assertTrue(output, line)
            return output

        for command in ("members", "services list", "doctor"):
            for line in ("conclave {}", "NO_COLOR= conclave {}"):
                self.assertRegex(on_terminal(line.format(command)), r"\x1b\[3[123]m")
            for line in ("NO_COLOR=1 conclave {}", "TERM=dumb conclave {}", "consul {}",
                         "conclave {} | cat", "conclave {} -format=json"):
                self.assertNotRegex(on_terminal(line.format(command)), COLOUR)


if __name__ == "__main__":
    guide_cluster.main()
