"""Measures the pause of a move from ZooKeeper: from the signal to `conclave import zookeeper
-follow` until a client has read the last change from Conclave.

It writes ZooKeeper's log itself, so it needs no Java. The last changes are logged just
before the signal, into a file that is preallocated as ZooKeeper's is.
"""

import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time

from bench_servers import SHORT_ELECTIONS

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(TESTS / "e2e" / "zookeeper"))
from server_process import binary
from zookeeper_client import ZooKeeperCluster, connect
from zookeeper_files import LOG_HEADER, creation, records, session_start, write_log

FIRST_ZXID = (1 << 32) + 1
CHILDREN = 1000
SESSIONS = 1000
LAST_CHANGES = 1000
SERVERS = 3
PREALLOCATED_BYTES = 64 << 20


def history(nodes):
    """Each session has one ephemeral node."""
    for number in range(nodes):
        parent = f"/{number // CHILDREN}"
        yield creation(f"{parent}/node-{number}" if number % CHILDREN else parent, bytes(100))
    for session in range(1, SESSIONS + 1):
        yield session_start(session, 30_000)
        yield creation(f"/0/session-{session}", owner=session)


def measure(nodes, folder, server):
    write_log(folder, FIRST_ZXID, history(nodes))
    next_zxid = FIRST_ZXID + nodes + 2 * SESSIONS
    newest = write_log(folder, next_zxid, [])
    os.truncate(newest, PREALLOCATED_BYTES)
    last = records(next_zxid, [creation(f"/0/last-{n}", b"1") for n in range(LAST_CHANGES)])
    began = time.monotonic()
    with subprocess.Popen([binary(), "import", "zookeeper", "-http-addr", server.address, "-follow",
                           folder], stdout=subprocess.PIPE, text=True) as process:
        if not any(line.startswith("In sync") for line in process.stdout):
            sys.exit("the import has failed")
        copied_s = time.monotonic() - began
        status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
        with open(newest, "r+b") as log:
            log.seek(len(LOG_HEADER))
            log.write(last)
        began = time.monotonic()
        process.send_signal(signal.SIGINT)
        if not any(line.startswith("Wrote") for line in process.stdout):
            sys.exit("the import has failed")
        with connect(server.zookeeper_address) as client:
            client.get(f"/0/last-{LAST_CHANGES - 1}")
            paused_s = time.monotonic() - began
    peak_mb = int(status.split("VmHWM:")[1].split()[0]) * 1024 / 1e6
    print(f"{nodes} nodes, {SESSIONS} sessions, {LAST_CHANGES} last changes, "
          f"{SERVERS} servers: first copy {copied_s:.1f} s with {peak_mb:.0f} MB, "
          f"pause {paused_s:.2f} s")


def run(arguments):
    os.environ["CONCLAVE_BINARY"] = str(arguments.binary or arguments.built / "conclave")
    with (tempfile.TemporaryDirectory() as scratch,
          ZooKeeperCluster(SERVERS, SHORT_ELECTIONS) as cluster):
        measure(arguments.nodes, pathlib.Path(scratch), cluster.wait_until_complete())
