"""Runs a plan in network, mount and PID namespaces of its own. So runs can share a machine, reach
nothing outside, and leave no process or mount behind however they end."""

import collections
import os
import pathlib
import pickle
import subprocess
import sys
import tempfile
import time

from faulty_hardware import build_faulty_hardware
from go_build import go_build
from hosts import INSIDE
from violations import HARNESS, Violation

HERE = pathlib.Path(__file__).resolve().parent

# `patience` multiplies every time limit. `out` keeps logs and histories; `scratch` is removed.
Options = collections.namedtuple(
    "Options", "binary old_binary patience out checker faulty_hardware scratch", defaults=[None])
Result = collections.namedtuple("Result", "plan violations observations steps_begun seconds out")


def build_tools(directory):
    """Returns the paths of the linearizability checker and of the preloaded library."""
    checker = directory / "linearizability"
    built = go_build(HERE / "linearizability", checker)
    if built.returncode != 0:
        raise OSError(f"the linearizability checker cannot be built:\n{built.stderr}")
    return checker, build_faulty_hardware(directory)


def in_namespaces(*command):
    """The shell is process 1, and reaps orphans."""
    user = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
    return ["setpriv", "--pdeathsig", "KILL", "unshare", *user, "--net", "--mount", "--pid",
            "--mount-proc", "--kill-child", "bash", "-c", '"$@"; exit $?', "init", *command]


def has_namespaces():
    return subprocess.run(in_namespaces("true"), check=False).returncode == 0


def launch(name, plan, options):
    began, out = time.monotonic(), pathlib.Path(tempfile.mkdtemp("", f"{name}-", options.out))
    # Settings of the caller's shell must not redirect the run's commands.
    environment = {key: value for key, value in os.environ.items()
                   if not key.startswith(("CONSUL_", "CONCLAVE_")) and "proxy" not in key.lower()}
    environment.update({INSIDE: "1", "PYTHONPATH": ":".join(sys.path),
                        "GRPC_ENABLE_FORK_SUPPORT": "0"})
    with tempfile.TemporaryDirectory(prefix="conclave-soak-") as directory, \
            open(out / "run.log", "ab") as log:
        scratch = pathlib.Path(directory)
        scratch.chmod(0o755)
        (scratch / "plan").write_bytes(pickle.dumps((plan, options._replace(out=out))))
        subprocess.run(in_namespaces(sys.executable, HERE / "worker.py", scratch), check=False,
                       stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
                       env={**environment, "TMPDIR": directory})
        if (scratch / "result").exists():
            outcome = pickle.loads((scratch / "result").read_bytes())
        else:
            text = (out / "run.log").read_text(errors="replace")[-2000:]
            outcome = [Violation(HARNESS, "worker", text, -1)], {}, 0
    return Result(plan, *outcome, time.monotonic() - began, out)
