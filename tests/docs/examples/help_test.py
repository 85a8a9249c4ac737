"""The examples in the help of the everyday commands, and those in the packaged configuration, work
on the guide's cluster. The runbooks of tests/e2e/setup cover the commands that change a cluster."""

import re

import guide_cluster
from reader import ROOT, WEB_SERVER, Reader
from server_process import binary
from waiting import eventually

import commands

TASKS = ("Services", "Keys", "Coordinate", "Diagnose")
FILES = {"web.hcl": 'service { name = "web", port = 80 }', "order.json": "{}",
         "web.json": '{"service": {"name": "web", "port": 80}}'}
DEAD_TASK = "conclave queue put -attempts=1 web/mails a; ! conclave queue take web/mails -- false"
HTTP = 'curl -fsS -H "X-Consul-Token: $(cat /etc/web.token)" -X PUT localhost:8500/v1'
INDEX = ("conclave kv put web/limit 1 >&2;"
         " conclave kv get -detailed web/limit | awk '/^ModifyIndex/ {print $2}'")

# What the application has done before an example that matches.
BEFORE = {
    "services (deregister|list)|catalog nodes|watch|why web$":
        "conclave services register -name=web",
    "maint .*web-1": "conclave services register -name=web -id=web-1",
    "kv (get|history|export)": "conclave kv put web/limit 1; conclave kv put web/config/a 1",
    "kv purge": "conclave kv put web/password 1; conclave kv put web/secrets/a 1",
    "locks release": f"{HTTP}/lock/web/deploy?ttl=1h",
    "elect web/leader": f"{HTTP}/lock/web/leader?ttl=1h -d 10.0.0.7:8080",
    "queue (delete -dead|retry)": DEAD_TASK,
    "queue take": "conclave queue put web/mails a; conclave queue put web/films a",
}
# What the reader types in the place of an example's invented values, and what shortens a wait.
VALUES = {
    r"\b(123|4711)\b|-10m": f"$({INDEX})",
    r"\b17$": "$(conclave queue put web/mails a)",
    r"=[13]0s": "=5s",
    "-node app-1": "-node $(hostname)",
    "conclave monitor": r"while sleep 1; do conclave reload >/dev/null; done & \g<0>",
    r"-all -wait=24h": "-all",
    r"(.*CONCLAVE_LOCK_FENCE.*)": r"conclave lock -fair web/deploy -- sh -c '\1'",
}
# Examples that do not end by themselves, and a text that shows that they work.
ENDLESS = {
    "conclave run": "Registered",
    "watch -type=key|elect -follow": "has run",
    "conclave monitor": "[INFO]",
}


def examples_of(text: str) -> list[str]:
    return re.findall(r"(?m)^ +\$ (.*)", text)


def matching(table: dict[str, str], example: str) -> list[str]:
    return [value for pattern, value in table.items() if re.search(pattern, example)]


class Examples(Reader):
    def follow(self, example: str) -> None:
        for program in re.findall(r"(?:\./|\b(?=pg_dump|sendmail))([\w.-]+)", example):
            self.install(program, *[WEB_SERVER] * ("conclave run" in example))
        for step in matching(BEFORE, example):
            self.type(step)
        hosts = {r"host-\d(?=\.dc1)|host-2": self.cluster.server.host, r"host-\d": self.agent.host}
        for pattern, value in (VALUES | hosts).items():
            example = re.sub(pattern, value, example)
        if texts := matching(ENDLESS, example):
            with self.running(example) as output:
                self.await_output(output, *texts)
        elif "watch -type=service" in example:
            eventually(lambda: '"Service"' in self.type(example), example)
        elif "conclave rtt" in example:  # Agents measure no coordinates, so an operator sets them.
            for host in (self.agent, self.cluster.server):
                host.request("PUT", "/v1/coordinate/update", token=self.cluster.admin_token,
                             body={"Node": host.host, "Coord": {"Vec": [0] * 8}})
            eventually(lambda: "Estimated" in self.type(example, (0, 1)), example, pause_s=2)
        else:
            # The code 2 stands for a finding, which a busy machine can cause, or for no match.
            has_verdict = re.search("doctor|why|-status", example)
            output = self.type(example, (0, 2) if has_verdict else (0,))
            self.assertNotIn("could not be checked", output)

    def test_the_help(self) -> None:
        for name, text in FILES.items():
            self.agent.path(f"{self.web.home}/{name}").write_text(text)
        tasks = commands.tasks_of(binary())
        for name in ("reload", "validate", *(name for task in TASKS for name in tasks[task])):
            examples = examples_of(commands.help_of(binary(), name))
            self.assertTrue(examples, name)
            for example in examples:
                with self.subTest(example):
                    self.follow(example)

    def test_the_packaged_configuration(self) -> None:
        packaged = (ROOT / "packaging/config/conclave.hcl").read_text()
        settings = re.findall(r"(?m)^# (\w+ [={].*)", packaged)
        self.assertTrue(settings)
        self.agent.configure("\n".join(settings), "conclave.hcl")
        self.type("conclave validate -host /etc/conclave  # as root")
        self.agent.restart()
        eventually(lambda: self.web.request("PUT", "/v1/kv/web/a").status == 200, nodes=self.agent)


if __name__ == "__main__":
    guide_cluster.main()
