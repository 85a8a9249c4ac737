"""A current etcd and its own load generator, built from the Go modules that the tests pin."""

import os
import re
import shutil
import subprocess
import sys

from bench_measure import say
from bench_servers import ROOT

MODULE = ROOT / "tests" / "compat" / "consumers" / "go" / "etcd"
FOLDER = ROOT / "build" / "etcd-tools"
PROGRAMS = {"etcd": "go.etcd.io/etcd/server/v3", "benchmark": "go.etcd.io/etcd/v3/tools/benchmark"}
# As on etcd's page about performance, with a fifth of the requests.
LOAD = ["--conns=100", "--clients=1000", "--total=20000"]
COMMANDS = {"put": ["--key-size=8", "--sequential-keys", "--val-size=256"],
            "range": ["key", "--consistency=l"]}


def install():
    """Puts both at the front of PATH. Returns False if they cannot be built."""
    for name, package in PROGRAMS.items():
        if not shutil.which("go") or subprocess.run(["go", "build", "-o", FOLDER / name, package],
                                                    cwd=MODULE, check=False).returncode != 0:
            say("Go cannot build etcd: the one in PATH is measured, without etcd's `benchmark`")
            return False
    os.environ["PATH"] = f"{FOLDER}:{os.environ['PATH']}"
    return True


def rate_of(command, ensemble):
    endpoints = ",".join(f"127.0.0.1:{ensemble.load_port(one)}" for one in ensemble.members)
    report = subprocess.run(
        [FOLDER / "benchmark", command, f"--endpoints={endpoints}", *LOAD, *COMMANDS[command]],
        capture_output=True, text=True, check=True).stdout
    if "Error distribution" in report:
        sys.exit(f"scripts/bench: {report[report.index('Error distribution'):]}")
    return float(re.search(r"Requests/sec:\s*([\d.]+)", report).group(1))
