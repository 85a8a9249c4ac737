#!/usr/bin/python3
"""Compares TLS settings and `tls` commands with a recording of Consul 1.12.5.

    CONCLAVE_BINARY=build/trial/conclave tests/compat/oracle/tls_test.py [--verbose]

Each line of consul-1.12.5-tls.jsonl.xz is either a command line and the files it created, or
settings and the results of `validate` and of starting an agent. Prints differences that are not in
ACCEPTED, and ACCEPTED entries that no longer apply.
"""

import contextlib
import fnmatch
import json
import lzma
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from datetime import datetime

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parents[1] / "support"))

from node_process import NodeProcess
from server_process import free_port
from waiting import NotInTime, eventually

BASE = {"data_dir": "data", "node_name": "n1", "bind_addr": "127.0.0.1", "client_addr": "127.0.0.1",
        "disable_update_check": True}
LISTENERS = ("http", "https", "dns", "server", "serf_lan", "serf_wan")
START_DEADLINE_S = 60
TIME = r"\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d{4}|[+-]\d\d:\d\d)?"

# Replacements applied to the recording before the comparison.
INSTEAD = [
    (r"runs: grpc, ", "runs: ", "-dev does not turn the gRPC port on"),
    (r"C = US, .*, O = HashiCorp Inc., ", "", "the authority is the user's, not HashiCorp's"),
    (r"CN = Consul Agent CA", "CN = Conclave Agent CA", "the name of the program that made it"),
    (r"failed: (?:failed to parse settings.json: )?1 error occurred:\n\t\* (.*)\n\n\n",
     r"failed: settings.json: \1\n", "an error is one line, with its file"),
]

# (command or settings, field, reason); * is a wildcard.
ACCEPTED = [
    ("tls", "stderr", "help is in our words"),
    ("tls c*", "stderr", "help is in our words, and errors name what is wrong"),
    ("tls cert create -cli -additional-dnsname*", "made", "the name that was asked for is there"),
    ("tls cert create -server -domain other", "made", "a certificate does not outlive its CA"),
    ("tls cert create -server -domain other", "stdout", "warns that the CA expires sooner"),
    ('*"auto_encrypt": {"allow_tls": true}}', "*", "a flag may say that it is a server"),
    ('{"encrypt": *', "*", "a bad key is found before an agent starts"),
    ('*"ca_file": "dc1-server-consul-0-key.pem"*', "agent", "names the file, shows none of it"),
    ('*"key_file": "consul-agent-ca-key.pem"*', "agent", "names the files"),
    ('{"ports": {"https": 70000}}', "stderr", "says which ports there are"),
    ('*"grpc*', "*", "only ports.grpc_tls has TLS, and tls.grpc never prevents a start"),
    ('*"unknown"*', "stderr", "suggests a known key"),
    ('*"verify_incoming": "yes"*', "stderr", "in our words"),
    ('{"tls_min_version": "ssl3"}', "stderr", "names the key that was set"),
    ('{"tls_cipher_suites": "nonsense"}', "stderr", "names the key that was set"),
    ('{"tls_prefer_server_cipher_suites"*', "stderr", "what it asks for is always so"),
]


def certificate(path):
    """Returns openssl's description of a certificate, without the parts that vary."""
    text = subprocess.run(["openssl", "x509", "-noout", "-text", "-in", path],
                          capture_output=True, text=True, check=True).stdout

    def first(pattern):
        found = re.search(pattern, text)
        return re.sub(r"\d{30,}", "<serial>", found.group(1).strip()) if found else None

    began, ended = (datetime.strptime(first(name + r" *: (.*) GMT"), "%b %d %H:%M:%S %Y")
                    for name in ("Not Before", "Not After"))
    extensions = {}
    pattern = r"(?m)^ {12}X509v3 ([^:\n]+): ?(critical)?\n((?: {16}.*\n)+)"
    for name, critical, value in re.findall(pattern, text):
        value = " ".join(line.strip() for line in value.splitlines())
        if re.search(r"([0-9A-F]{2}:){15}", value):
            value = "<key id>"
        extensions[name] = ("critical: " if critical else "") + value
    return {
        "subject": first(r"Subject: (.*)"),
        "issuer": first(r"Issuer: (.*)"),
        "days": round((ended - began).total_seconds() / 86400, 3),
        "signature": first(r"Signature Algorithm: (.*)"),
        "key": first(r"Public Key Algorithm: (.*)") + ", " + first(r"Public-Key: (.*)"),
        "extensions": extensions,
    }


def described(path):
    mode = oct(path.stat().st_mode & 0o777)
    kind = path.read_text(encoding="utf-8").splitlines()[0]
    if "CERTIFICATE" in kind:
        return {"mode": mode, **certificate(path)}
    return {"mode": mode, "begins": kind}


class Ours:
    """Runs Conclave in a scratch directory, which the recorded commands fill with certificates."""

    def __init__(self):
        self.program = os.path.abspath(os.environ["CONCLAVE_BINARY"])
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="conclave-tls-"))
        (self.folder / "data").mkdir()
        (self.folder / "cas").mkdir()

    def plain(self, text):
        text = text.replace(f"{self.folder}/", "").replace(str(self.folder), "<folder>")
        return re.sub(r"\d{30,}", "<serial>", re.sub(TIME, "<time>", text))

    def run(self, words):
        done = subprocess.run([self.program, *words], cwd=self.folder, capture_output=True,
                              text=True, timeout=START_DEADLINE_S, stdin=subprocess.DEVNULL,
                              check=False)
        return {"exit": done.returncode, "stdout": self.plain(done.stdout),
                "stderr": self.plain(done.stderr)}

    def command(self, words):
        before = set(self.folder.iterdir())
        line = self.run(words)
        made = sorted(set(self.folder.iterdir()) - before)
        return {**line, "made": {path.name: described(path) for path in made}}

    def settings(self, added):
        """Runs `validate` and, if it succeeds, starts an agent."""
        path = self.folder / "settings.json"
        path.write_text(json.dumps({**BASE, **added}), encoding="utf-8")
        line = self.run(["validate", "settings.json"])
        if line["exit"] == 0:
            line["agent"] = self.agent(path, added)
            # Unlike Consul, `validate` also says if the start will fail. Only agent() makes
            # 28301 the HTTP port, and the node a server.
            line["stderr"], named = re.subn(r"It would not start .*\n", "", line["stderr"])
            assert named or re.search("^runs|:28301 |on a client", line["agent"]), (added, line)
        return line

    def agent(self, path, added):
        """Starts an agent with these settings; returns its error or its listeners."""
        wanted = added.get("ports", {})
        ports = {name: free_port() for name in LISTENERS if name != "https"}
        # Map each recorded port number to a free port, equal numbers to the same port.
        ports |= {name: value if value <= 0 else ports["http"] if value == 28301 else free_port()
                  for name, value in wanted.items()}
        path.write_text(json.dumps({**BASE, **added, "ports": ports}), encoding="utf-8")
        process = NodeProcess([self.program, "agent", "-dev", "-config-file", path.name],
                              self.folder / "log", cwd=self.folder)
        with contextlib.suppress(NotInTime):  # The comparison reports the missing listeners.
            eventually(
                lambda: process.poll() is not None or "Starting server: " in process.output(),
                deadline_s=START_DEADLINE_S, pause_s=0.02)
        ended = None if process.poll() is None else process.exit_code()
        process.stop()
        text = process.output()
        if ended is None:
            begun = re.findall(r"Starting server: address=\S+ network=tcp protocol=(\w+)", text)
            return "runs: " + ", ".join(sorted(begun))
        errors = [line for line in text.splitlines()
                  if "rror" in line or "==>" in line and not line.endswith("agent...")]
        said = self.plain("\n".join(errors)).replace(f":{ports['http']} ", ":28301 ")
        return f"exit {ended}: {said}"


def expected(value):
    """Rewrites a recorded value to the wording expected from Conclave."""
    if isinstance(value, dict):
        return {name: expected(inner) for name, inner in value.items()}
    if isinstance(value, str):
        for words, instead, _ in INSTEAD:
            value = re.sub(words, instead, value)
    return value


def main():
    verbose = "--verbose" in sys.argv[1:]
    recorded = lzma.decompress((HERE / "consul-1.12.5-tls.jsonl.xz").read_bytes()).decode()
    ours = Ours()
    steps, differ, used = 0, 0, set()
    for line in map(json.loads, recorded.splitlines()):
        steps += 1
        if "command" in line:
            what = line["command"].removeprefix("consul ")
            got = ours.command(what.split(" "))
        else:
            if steps and not any((ours.folder / "cas").iterdir()):
                shutil.copy(ours.folder / "consul-agent-ca.pem", ours.folder / "cas")
            what = json.dumps(line["settings"])
            got = ours.settings(line["settings"])
        for name in sorted(set(line) - {"command", "settings"}):
            theirs = expected(line[name])
            if theirs == got.get(name):
                continue
            reasons = [number for number, (step, field, _) in enumerate(ACCEPTED)
                       if fnmatch.fnmatchcase(what, step) and fnmatch.fnmatchcase(name, field)]
            used.update(reasons[:1])
            if not reasons or verbose:
                print(f"{what} | {name}\n  theirs {theirs!r}\n  ours   {got.get(name)!r}")
            differ += not reasons
    shutil.rmtree(ours.folder)
    stale = [entry for number, entry in enumerate(ACCEPTED) if number not in used]
    for entry in stale:
        print(f"no longer applies: {entry}")
    print(f"{steps} steps, {differ} unexpected differences, {len(used)} kinds of accepted ones")
    return 1 if differ or stale else 0


if __name__ == "__main__":
    sys.exit(main())
