"""Prints what the processes of a hung test are doing, and the ends of their logs."""

import contextlib
import os
import pathlib
import resource
import signal
import subprocess
import time

import process_tree

NATIVE_STACKS_TIMEOUT_S = 90
PYTHON_STACKS_TIMEOUT_S = 20
LOGS_TIMEOUT_S = 20
LOG_LINES = 60


def heading(text):
    print(f"\n==== {text}", flush=True)


def program_of(pid):
    """Returns the name of a process's executable, or "" if the process has exited."""
    try:
        return pathlib.Path(f"/proc/{pid}/exe").readlink().name
    except OSError:
        return ""


def run_tool(command, timeout_s):
    """Runs a diagnostic tool. It may block on a frozen disk, so it is not awaited after a kill."""
    try:
        tool = subprocess.Popen(command, stdin=subprocess.DEVNULL, stderr=subprocess.STDOUT)
        tool.wait(timeout_s)
    except FileNotFoundError:
        print(f"{command[0]} is not installed (scripts/deps ci)", flush=True)
    except subprocess.TimeoutExpired:
        tool.kill()
        print(f"{command[0]} timed out", flush=True)


def show_native_stacks(pids):
    deadline = time.monotonic() + NATIVE_STACKS_TIMEOUT_S
    # The servers come first, in case the time does not suffice for all processes.
    for pid in sorted(pids, key=lambda pid: not program_of(pid).startswith("conclave")):
        heading(f"native stacks of {pid} ({program_of(pid)})")
        run_tool(["gdb", "--batch", "--nx", "-iex", "set debuginfod enabled off",
                  "-iex", "set sysroot /", "-iex", "set auto-load off", "--pid", str(pid),
                  "-ex", "thread apply all backtrace 40"], deadline - time.monotonic())


def show_python_stacks(pids):
    """Aborts each process. With PYTHONFAULTHANDLER, it first prints the stacks of all threads."""
    deadline = time.monotonic() + PYTHON_STACKS_TIMEOUT_S
    for pid in reversed(pids):
        heading(f"Python stacks of {pid}")
        with contextlib.suppress(OSError):
            resource.prlimit(pid, resource.RLIMIT_CORE, (0, 0))
        process_tree.send(pid, signal.SIGABRT)
        process_tree.send(pid, signal.SIGCONT)
        while program_of(pid) and time.monotonic() < deadline:
            time.sleep(0.05)


def show(scratch):
    """Leaves the processes stopped or aborted, so the caller must kill them."""
    pids = [pid for pid in process_tree.descendants() if program_of(pid)]
    pythons = [pid for pid in pids if program_of(pid).startswith("python")]
    heading("processes")
    run_tool(["ps", "-ww", "-o", "pid,ppid,stat,time,wchan:20,args",
              *map(str, [os.getpid(), *pids])], 10)
    for pid in pythons:  # A test that continued would stop its servers and delete their logs.
        process_tree.send(pid, signal.SIGSTOP)
    show_native_stacks([pid for pid in pids if pid not in pythons])
    heading("logs")
    run_tool(["find", os.fspath(scratch), "-type", "f", "(", "-name", "log", "-o", "-name", "*.log",
              ")", "-exec", "tail", "--verbose", f"--lines={LOG_LINES}", "{}", "+"], LOGS_TIMEOUT_S)
    show_python_stacks(pythons)
