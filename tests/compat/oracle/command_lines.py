#!/usr/bin/env python3
"""Runs `consul acl`, `login`, `logout` and other commands affected by access control, and compares
their output and exit code with those of Consul 1.12.5.

    CONCLAVE_BINARY=build/trial/conclave tests/compat/oracle/command_lines.py [--verbose]

Prints one line per difference:  command | what | theirs | ours
Accepted differences are listed in accepted-command-lines.yaml next to this file.

Each line of the recording is a command (with variables, stdin and results), a file to write, or a
file to show. save: an output pattern whose match later lines refer to as <x>. any_order: the
entries are ordered by random ids.
"""

import argparse
import json
import lzma
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile

# Conclave adds this to Consul's text of a denial. tests/e2e/permissions follows the advice.
TOKEN_ADVICE = re.compile(
    r"\. (The token is unknown|Try |To get a suitable).* CONCLAVE_HTTP_TOKEN_FILE")
HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parents[1] / "support"))

from comparison import Accepted, show
from exchange import exchange
from server import TIME, UUID
from node_process import NodeProcess
from server_process import free_port
from waiting import NotInTime, eventually

VALUES = (
    (TIME.pattern, "<time>"),
    (UUID.pattern, "<uuid>"),
    (r"\b((?:Create|Modify|reset) ?[Ii]ndex\"?:\s+)\d+", r"\1<index>"),
    (r"(\bHash\"?:\s+\"?)[\w+/=]{20,}", r"\1<hash>"),
    (r"\b\d{4}/\d\d/\d\d \d\d:\d\d:\d\d\b", "<time>"),
    (r"127\.0\.0\.1:\d+\b", "127.0.0.1:<port>"),
)


def sorted_entries(text):
    """Sorts entries: JSON list elements, paragraphs, or names with the lines below them."""
    try:
        value = json.loads(text.replace(": <index>", ': "<index>"'))
    except ValueError:
        value = None
    if isinstance(value, list):
        value.sort(key=lambda one: json.dumps(one, sort_keys=True))
        return json.dumps(value, indent=4).replace('"<index>"', "<index>") + "\n"
    text = text.strip("\n")
    entries = text.split("\n\n") if "\n\n" in text else re.split(r"\n(?=\S)", text)
    return "\n".join(sorted(entry.strip("\n") + "\n" for entry in entries if entry.strip()))


class Session:
    """A dev agent with access control, and a directory to run the commands in."""

    def __init__(self, binary, folder):
        self.binary, self.folder = binary, pathlib.Path(folder)
        self.values = {"closed": str(free_port())}  # A port with no listener.
        self.port = free_port()
        ports = {name: free_port() for name in ("dns", "server", "serf_lan", "serf_wan")}
        settings = {
            "disable_update_check": True,
            "bind_addr": "127.0.0.1",
            "client_addr": "127.0.0.1",
            "node_name": "n1",
            "data_dir": str(self.folder / "data"),
            "ports": {"http": self.port, **ports, "grpc": -1, "https": -1},
            "acl": {"enabled": True, "default_policy": "deny"},
        }
        (self.folder / "agent.json").write_text(json.dumps(settings), encoding="utf-8")
        self.process = NodeProcess([binary, "agent", "-dev", "-config-file", "agent.json"],
                                   self.folder / "agent.log", cwd=folder)

    def __enter__(self):
        def has_leader():
            leader = exchange(("127.0.0.1", self.port), "GET", "/v1/status/leader")
            return leader.status == 200 and leader.json()

        try:
            eventually(has_leader, "no leader", self)
        except NotInTime:
            self.__exit__()
            raise
        return self

    def logs(self):
        return self.process.output()

    def __exit__(self, *_):
        self.process.stop()

    def fill(self, text):
        return re.sub(r"<(\w+)>", lambda found: self.values.get(found[1], found[0]), text)

    def plain(self, text):
        text = text.replace(f"{self.folder}/", "")
        for name, value in sorted(self.values.items()):
            if len(value) > 7:
                text = text.replace(value, f"<{name}>")
        for pattern, instead in VALUES:
            text = re.sub(pattern, instead, text)
        return text

    def do(self, line):
        """Executes one line of the recording and returns the result."""
        if "write" in line:
            path = self.folder / line["write"]
            path.parent.mkdir(exist_ok=True)
            path.write_text(self.fill(line["text"]), encoding="utf-8")
            return {}
        if "show" in line:
            path = self.folder / line["show"]
            if not path.exists():
                return {"text": None}
            return {"text": self.plain(path.read_text("utf-8")),
                    "mode": oct(path.stat().st_mode & 0o777)}
        variables = {
            "PATH": os.environ["PATH"],
            "CONSUL_HTTP_ADDR": f"127.0.0.1:{self.port}",
            "CONSUL_HTTP_TOKEN": self.values.get("manager", ""),
            **{name: self.fill(value) for name, value in line.get("variables", {}).items()},
        }
        done = subprocess.run(
            [self.binary, *map(self.fill, shlex.split(line["command"]))],
            input=line.get("stdin", ""), capture_output=True, text=True, cwd=self.folder,
            env={name: value for name, value in variables.items() if value}, timeout=60,
            check=False,
        )
        for name, pattern in line.get("save", {}).items():
            if found := re.search(pattern, done.stdout + done.stderr):
                self.values[name] = found[1]
        stdout = self.plain(done.stdout)
        if line.get("any_order") and done.returncode == 0:
            stdout = sorted_entries(stdout)
        stderr = self.plain(TOKEN_ADVICE.sub("", done.stderr))
        return {"exit": done.returncode, "stdout": stdout, "stderr": stderr}


class Command:
    """Gives a command the step interface that Accepted expects."""

    def __init__(self, line):
        self.request = line.get("command") or line.get("show") or line.get("write")


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--ours", default=os.environ.get("CONCLAVE_BINARY", "conclave"))
    parser.add_argument("--verbose", action="store_true", help="accepted differences too")
    options = parser.parse_args()
    accepted = Accepted(HERE / "accepted-command-lines.yaml")
    with lzma.open(HERE / "consul-1.12.5-cli.jsonl.xz", "rt", encoding="utf-8") as file:
        lines = [json.loads(line) for line in file]
    equal = others = 0
    with tempfile.TemporaryDirectory() as folder:
        with Session(os.path.abspath(options.ours), folder) as session:
            for line in lines:
                ours, step = session.do(line), Command(line)
                found = [(what, accepted.reworded(line.get(what)), came)
                         for what, came in ours.items()]
                found = [one for one in found if one[1] != one[2]]
                unknown = [one for one in found
                           if accepted.entry("", step, *one) is None]
                equal += not found
                others += bool(unknown)
                for what, theirs, came in found if options.verbose else unknown:
                    print(f"{step.request} | {what} | theirs {show(theirs)} | ours {show(came)}")
    known = len(lines) - equal - others
    print(f"{len(lines)} lines: {equal} equal, {known} differ as accepted, {others} otherwise")
    return 1 if others else 0


if __name__ == "__main__":
    sys.exit(main())
