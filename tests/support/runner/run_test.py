"""Runs one test for ctest, with a time limit and its own temporary directory.

A test that exceeds the limit fails with stacks and logs. No process outlives the test, and a test
that skipped something unexpected does not pass. Neither does one with a faulty node, or with a
sanitizer report from any of its processes. cmake/Tests.cmake describes the options.
"""

import argparse
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))

import hang_report
import process_tree
import skips
import times
from node_process import FAULT_MARK, SANITIZER_WORDS

FETCH_TIMEOUT_S = 1200
CLIENT_SETTING = re.compile(
    r"CONSUL_|ETCDCTL_|CONCLAVE_(HTTP_|GRPC_|TLS_|CA(CERT|PATH)|CLIENT_(CERT|KEY))")
NO_CASES = re.compile(r"^(Ran 0 tests in|\[=+\] 0 tests from 0 test suites ran)", re.MULTILINE)


def namespace_prefix(kind):
    """Returns the words that run a command in its own network and mount namespaces."""
    loopback_only = str(pathlib.Path(__file__).resolve().parents[1] / "loopback_only")
    if kind == "none":
        return []
    if kind == "required":
        return [loopback_only, "unshare", "--mount"]
    if os.geteuid() == 0:
        # A user namespace would take away the right to switch users and to give files away.
        prefix = ["unshare", "--net", "--mount", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
    else:
        prefix = [loopback_only, "unshare", f"--map-user={os.geteuid()}",
                  f"--map-group={os.getegid()}"]
    if subprocess.run([*prefix, "true"], capture_output=True, check=False).returncode == 0:
        return prefix
    print("This machine allows no namespaces, so the test shares its network.", flush=True)
    return []


def copy_output(pipe, chunks):
    while chunk := os.read(pipe.fileno(), 65536):
        chunks.append(chunk)
        sys.stdout.buffer.write(chunk)
        sys.stdout.buffer.flush()


def environment_of(tier, scratch):
    """Leaves out the user's settings for a real cluster, and in the first tier its proxies."""
    environment = {name: value for name, value in os.environ.items()
                   if not CLIENT_SETTING.match(name)
                   and not (tier == 1 and name.lower().endswith("_proxy"))}
    for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS"):
        environment[name] = f"{os.environ.get(name, '')}:log_path='{scratch}/sanitizer'"
    return {**environment, "TMPDIR": str(scratch), "PYTHONFAULTHANDLER": "1",
            "PYTHONUNBUFFERED": "1"}


def run(command, timeout_s, scratch, environment):
    """Returns the command's exit code and its output, which is also printed."""
    process = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL,
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    chunks = []
    reader = threading.Thread(target=copy_output, args=(process.stdout, chunks), daemon=True)
    reader.start()
    try:
        code = process_tree.wait_for(process.pid, timeout_s)
        if code is None:
            print(f"\nFAILED: the test did not end within {timeout_s} s", flush=True)
            hang_report.show(scratch)
        elif code < 0:
            print(f"\nFAILED: {signal.strsignal(-code)}", flush=True)
    finally:
        process_tree.kill_descendants()
        reader.join(timeout=30)
    return 1 if code is None or code < 0 else code, b"".join(chunks).decode(errors="replace")


def hidden_failures(output, scratch):
    """Yields what fails a test whatever its exit code is."""
    for path in sorted(scratch.glob("sanitizer.*")):
        report = path.read_text(errors="replace")
        if any(words in report for words in SANITIZER_WORDS):
            yield f"a sanitizer reported\n{report[:16000]}"
    if f"\n{FAULT_MARK}" in output:
        yield "a node did not end cleanly"


def run_and_judge(arguments, scratch):
    code, output, environment = 0, "", environment_of(arguments.tier, scratch)
    start = times.now()
    if arguments.fetch:
        code, output = run([*arguments.command, "--fetch"], FETCH_TIMEOUT_S, scratch, environment)
    if code == 0:
        command = [*namespace_prefix(arguments.namespace), *arguments.command]
        code, output = run(command, arguments.timeout, scratch, environment)
    code = skips.exit_code(arguments.name, code, output)
    for failure in hidden_failures(output, scratch):
        print(f"FAILED: {failure}")
        code = 1
    if code == 0 and NO_CASES.search(output):
        print("FAILED: the test ran no case")
        return 1
    if code == 0 and arguments.times:
        times.record(arguments.times, start)
    return code


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--name", required=True)
    parser.add_argument("--timeout", type=int, required=True, help="in seconds")
    parser.add_argument("--namespace", choices=["none", "preferred", "required"], default="none")
    parser.add_argument("--tier", type=int, choices=[1, 2, 3], default=2)
    parser.add_argument("--times", type=pathlib.Path, help="the file for the CPU and wall time")
    parser.add_argument("--fetch", action="store_true")
    parser.add_argument("command", nargs="+")
    arguments = parser.parse_args()

    process_tree.adopt_orphans()
    for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    # The name is short because the path of a Unix socket is limited to 107 bytes.
    scratch = pathlib.Path(tempfile.mkdtemp(prefix="ct-"))
    scratch.chmod(0o1777)  # Some tests switch to another user.
    code = 0
    try:
        code = run_and_judge(arguments, scratch)
    finally:
        if code not in (0, skips.SKIPPED) and any(scratch.iterdir()):
            print(f"The test's files are kept in {scratch}")
        else:
            shutil.rmtree(scratch, ignore_errors=True)
    return code


if __name__ == "__main__":
    sys.exit(main())
