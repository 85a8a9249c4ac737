"""Tracks all descendants of this process, including those that start a session of their own."""

import collections
import contextlib
import ctypes
import os
import pathlib
import signal
import time

PR_SET_CHILD_SUBREAPER = 36
KILL_TIMEOUT_S = 30


def adopt_orphans():
    """Makes this process the parent of every descendant whose own parent exits."""
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        raise OSError(ctypes.get_errno(), "prctl(PR_SET_CHILD_SUBREAPER)")


def descendants():
    """Returns the process ids, with parents before their children."""
    children = collections.defaultdict(list)
    for name in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            fields = pathlib.Path("/proc", name, "stat").read_bytes().rpartition(b")")[2].split()
            children[int(fields[1])].append(int(name))
    found = []
    generation = children[os.getpid()]
    while generation:
        found += generation
        generation = [child for pid in generation for child in children[pid]]
    return found


def send(pid, number):
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, number)


def reap():
    """Returns the exit codes of the children that have exited, by process id."""
    codes = {}
    with contextlib.suppress(ChildProcessError):
        while (ended := os.waitpid(-1, os.WNOHANG))[0]:
            codes[ended[0]] = os.waitstatus_to_exitcode(ended[1])
    return codes


def wait_for(pid, timeout_s):
    """Returns a child's exit code, or None after the timeout. Orphans are reaped meanwhile."""
    deadline = time.monotonic() + timeout_s
    while (code := reap().get(pid)) is None and time.monotonic() < deadline:
        time.sleep(0.02)
    return code


def kill_descendants():
    deadline = time.monotonic() + KILL_TIMEOUT_S
    while left := descendants():
        if time.monotonic() > deadline:
            raise RuntimeError(f"these processes survive SIGKILL: {left}")
        for pid in left:
            send(pid, signal.SIGKILL)
        time.sleep(0.02)
        reap()
