"""Disks that hang, crawl, fill up, lose power, or hold damaged files."""

import re
import signal
import struct
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from events.event import BRIEF_S, event, follower, for_seconds, impaired, killed, last, roles
from events.holding import hold
from events.members import replace_disk
from events.restores import store_cold_value
from state_files import flip_byte
from violations import require

FOREVER_S, CRAWL_S = 3600, 3

# Holds a read transaction open in each LMDB environment until its input is closed.
READER = """
import sys, lmdb
held = [lmdb.open(path, readonly=True, max_dbs=8, map_size=1 << 30).begin()
        for path in sys.argv[1:]]
print("reading", flush=True)
sys.stdin.read()
"""


def delay_syncs(run, server, seconds):
    with impaired(server):
        server.delay_syncs(seconds * run.site.patience)
        last(run, "slow-disk", server.node)
        server.delay_syncs(0)


@event("disks")
def hung_disk_leader(run, rnd):
    """No synced write completes on the leader."""
    delay_syncs(run, roles(run, rnd)[0], FOREVER_S)


@event("disks", unless="single")
def hung_disk_follower(run, rnd):
    """No synced write completes on a follower."""
    delay_syncs(run, follower(run, rnd), FOREVER_S)


@event("disks")
def slow_disk_leader(run, rnd):
    """Every synced write takes 3 s on the leader."""
    delay_syncs(run, roles(run, rnd)[0], CRAWL_S)


@event("disks", unless="single")
def slow_disk_follower(run, rnd):
    """Every synced write takes 3 s on a follower."""
    delay_syncs(run, follower(run, rnd), CRAWL_S)


def fill_disks(run, rnd, victims):
    """The disks are nearly full at first, and then completely, while large writes make the log
    grow. A server may exit, but not crash."""
    def restart_exited():
        for server in victims:
            if not server.is_running():
                require(server.process.returncode > 0, "availability",
                        f"a full disk ended {server.node} with {server.process.returncode}")
                server.start()
    with impaired(*victims):
        for victim in victims:
            victim.disk.fill(leaving_bytes=40 << 20)
        last(run, "full-disk", victims[0].node)
        for victim in victims:
            victim.disk.fill()
        for number in for_seconds(BRIEF_S):
            rnd.choice(run.cluster.servers).ask("PUT", f"/v1/kv/bulk/{number % 8}", bytes(300_000))
            time.sleep(0.05)
            if number % 20 == 0:
                restart_exited()
        for victim in victims:
            victim.disk.make_room()
        time.sleep(3)  # A server that has just met ENOSPC may still exit.
        restart_exited()
    run.cluster.must("DELETE", "/v1/kv/bulk/?recurse")


# The feature workloads take a refused write for a failure.
@event("disks processes", needs_root=True, defers="features")
def full_disk_leader(run, rnd):
    """Another program fills the leader's disk."""
    fill_disks(run, rnd, [roles(run, rnd)[0]])


@event("disks processes", needs_root=True, defers="features", unless="single")
def full_disk_follower(run, rnd):
    """Another program fills a follower's disk."""
    fill_disks(run, rnd, [follower(run, rnd)])


@event("disks processes", needs_root=True, defers="features", unless="single")
def full_disk_all(run, rnd):
    """The disks of all servers fill up."""
    fill_disks(run, rnd, run.cluster.servers)


@event("disks processes operator", needs_root=True, defers="features")
def full_disk_remedy(run, rnd):
    """All disks reach the reserve. The operator saves snapshots, and deletes as the error says."""
    cluster, value = run.cluster, rnd.randbytes(400_000)
    for number in range(130):
        cluster.must("PUT", f"/v1/kv/bulk/{number}", value)
    for batch in range(30):
        names = [f"bulk/{batch}/{number}".ljust(400, "k") for number in range(64)]
        cluster.must("PUT", "/v1/txn", [{"KV": {"Verb": "set", "Key": name}} for name in names])
    free_mib = 64

    def advised_command():
        # Unused pages lower the reserve, and the log shrinks, so the disks fill by and by.
        nonlocal free_mib
        for server in cluster.servers:
            server.disk.leave_free(free_mib << 20)
        time.sleep(1.5)
        reply = cluster.console().ask("PUT", f"/v1/kv/bulk/{rnd.random()}", value)
        if reply.status == 200:
            free_mib = max(free_mib - 4, 20)
        return re.search(r"are reserved .* Run `conclave (.+)`", reply.text())

    def ask_for_snapshots():
        for server in cluster.servers:
            reply = server.ask("GET", "/v1/snapshot?stale", timeout=30)
            run.site.note(f"a snapshot of {server.node}: {reply.status}")
            require(b"No space left" not in reply.body, "availability",
                    f"a snapshot has filled the disk of {server.node}")

    with impaired(*cluster.servers):
        advice = cluster.wait(advised_command, "no error advises a delete", seconds=120)
        ask_for_snapshots()
        with ThreadPoolExecutor() as pool:
            snapshots = pool.submit(ask_for_snapshots)
            cluster.operate(*advice[1].replace("PREFIX", "bulk/").split())
            snapshots.result()
        cluster.eventually("PUT", "/v1/kv/bulk/again", value)
        for server in cluster.servers:
            require(server.is_running(), "availability", f"a full disk has stopped {server.node}")
            server.disk.make_room()
    cluster.must("DELETE", "/v1/kv/bulk/?recurse")


def cut_power(run, victims):
    time.sleep(2)
    for victim in victims:
        victim.signal(signal.SIGSTOP)
    for victim in victims:
        victim.disk.cut_power()
    with killed(*victims):
        for victim in victims:
            victim.disk.remount()
        hold(run, 1)


@event("disks processes", needs_root=True)
def power_cut_leader(run, rnd):
    """The leader loses power, and with it all unsynced data."""
    cut_power(run, [roles(run, rnd)[0]])


@event("disks processes", needs_root=True, unless="single")
def power_cut_all(run, rnd):
    """All servers lose power at once."""
    cut_power(run, run.cluster.servers)


@event("disks processes", needs_root=True, unless="single")
def io_errors_leader(run, rnd):
    """The leader's file system fails every call with EIO."""
    victim = roles(run, rnd)[0]
    with impaired(victim):
        victim.disk.cut_power()
        last(run, "server", victim.node)
        with killed(victim):
            victim.disk.remount()


@event("operator", graceful=True)
def defrag(run, rnd):
    """All servers shrink their files."""
    run.cluster.operate("operator", "defrag")


def set_aside(servers):
    return {path for server in servers for path in server.data_dir.glob("damaged-*")}


@event("disks processes operator")
def outside_readers(run, rnd):
    """LMDB's tools read every server's state while all servers are killed."""
    servers, before = run.cluster.servers, set_aside(run.cluster.servers)
    states = [file.parent for one in servers for file in one.data_dir.glob("state/*/data.mdb")]
    with subprocess.Popen([sys.executable, "-c", READER, *states], stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE, text=True) as reader:
        assert "reading" in reader.stdout.readline(), "the states cannot be read"
        time.sleep(BRIEF_S / 2)
        with killed(*servers):
            pass
        run.cluster.settle()
        time.sleep(2)
    require(set_aside(servers) == before, "durability", "intact data was moved aside")


@event("disks processes")
def newer_format(run, rnd):
    """The package is rolled back on all servers. Each refuses to start and changes nothing."""
    servers, before, files = run.cluster.servers, set_aside(run.cluster.servers), {}
    with impaired(*servers):
        for server in servers:
            server.stop()
            for path in server.data_dir.glob("state/*/checkpoint.*"):
                files[path] = data = path.read_bytes()
                path.write_bytes(data[:8] + struct.pack("<I", 99) + data[12:])  # The version.
        for server in servers:
            server.start()
        time.sleep(3)
        with killed(*servers):
            require(set_aside(servers) == before, "durability", "newer data was moved aside")
            for path, data in files.items():
                path.write_bytes(data)


def await_repair(run, victim, before):
    victim.left_in = victim.incarnation + 1
    victim.start()
    run.cluster.wait(lambda: set_aside([victim]) != before,
                     f"{victim.node} keeps its damaged files", "durability")
    run.cluster.settle()


@event("disks processes operator", unless="single")
def log_deleted(run, rnd):
    """An operator deletes the log files of a running follower. Its disk is replaced afterwards."""
    victim = follower(run, rnd)
    with impaired(victim):
        for segment in victim.data_dir.glob("raft/wal/*.wal"):
            segment.unlink()
        last(run, "deleted-log", victim.node)
        others = {one.rpc_address for one in run.cluster.servers if one is not victim}
        run.cluster.wait(lambda: others <= run.convergence.healthy_voters(),
                         "the other servers do not vote", "convergence", seconds=120)
        replace_disk(run, victim)


@event("disks processes operator", unless="single")
def damaged_log(run, rnd):
    """Entries in the middle of a follower's log are overwritten. It fetches the state again."""
    victim = follower(run, rnd)
    with impaired(victim):
        victim.kill()
        for segment in victim.data_dir.glob("raft/wal/*.wal"):
            with open(segment, "r+b") as file:
                file.seek(8192)
                file.write(rnd.randbytes(8192))
        await_repair(run, victim, set_aside([victim]))


@event("disks processes operator clients", unless="single")
def damaged_row(run, rnd):
    """A bit flips in a follower's state. A verification finds it, and the server is healed."""
    victim, value = follower(run, rnd), store_cold_value(run, rnd)
    run.histories.workloads["replicas"].expects_alarm = True
    with impaired(victim):
        victim.stop()
        flip_byte(victim, value)
        await_repair(run, victim, set_aside([victim]))
    require(victim.ask("GET", "/v1/kv/cold?raw&stale").body == value, "durability",
            f"{victim.node} has not got the value back")
