"""Disk faults: full disks, power loss, wiped disks and external readers."""

import contextlib
import pathlib
import random
import re
import signal
import subprocess
import threading
import time

from harm import fault, hand_leadership_to, needs_all, parts

SERVICE_USER = 65534

# Holds a read transaction open in each LMDB environment until stdin is closed.
READER = """
import sys, lmdb
held = [lmdb.open(path, readonly=True, max_dbs=8, map_size=1 << 30).begin()
        for path in sys.argv[1:]]
print("reading", flush=True)
sys.stdin.read()
"""


def power_cut(machines, victims, seconds):
    """All servers lose their unsynced data at the same moment."""
    for victim in victims:
        victim.own_disk()
    machines.all_vote()
    machines.settle(20)
    time.sleep(seconds / 2)
    cuts = [threading.Thread(target=victim.lose_power) for victim in victims]
    for cut in cuts:
        cut.start()
    for cut in cuts:
        cut.join()
    time.sleep(1)
    for victim in victims:
        victim.start()
    return " ".join(victim.node for victim in victims)


@fault
def power_cut_leader(machines, rnd, seconds):
    leader, _ = parts(machines, rnd)
    return power_cut(machines, [leader], seconds)


@fault
def power_cut_all(machines, rnd, seconds):
    return power_cut(machines, machines.running(), seconds)


@fault
def outside_readers(machines, rnd, seconds):
    """External LMDB tools read every server's state while all servers are killed."""
    servers = machines.running()
    states = [str(state) for server in servers
              for state in pathlib.Path(server.data_dir, "state").iterdir() if state.is_dir()]
    with subprocess.Popen(["/usr/bin/python3", "-c", READER, *states], stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE, text=True) as reader:
        if "reading" not in reader.stdout.readline():
            raise RuntimeError("the states cannot be read: scripts/deps test")
        time.sleep(seconds / 2)
        for server in servers:
            server.end()
        for server in servers:
            server.start()
        machines.settle(30)
        time.sleep(seconds / 4)
        reader.stdin.close()
    moved = [server.node for server in servers
             if list(pathlib.Path(server.data_dir).glob("damaged-*"))]
    if moved:
        machines.run.violation(f"intact data was moved away on {moved}")
    return f"{len(states)} states"


@fault
def wiped_follower(machines, rnd, seconds):
    _, others = parts(machines, rnd)
    others[0].end()
    others[0].wipe()
    time.sleep(2)
    others[0].start()
    time.sleep(seconds)
    return others[0].node


@fault
def wiped_leader(machines, rnd, seconds):
    leader, _ = parts(machines, rnd)
    leader.end()
    leader.wipe()
    leader.start()
    time.sleep(seconds)
    return leader.node


@needs_all
@fault
def recovered_as_root(machines, rnd, seconds):
    """All servers but the leader lose their disks. Root runs recovery on the survivor's data, which
    belongs to the service user and must remain usable by that user."""
    survivor, others = parts(machines, rnd)
    for server in others:
        server.end()
    survivor.end(signal.SIGTERM)  # The survivor has every acknowledged write.
    survivor.give_to(SERVICE_USER)
    done = survivor.run("operator", "recover", "-data-dir", survivor.data_dir, "-yes")
    machines.run.era += 1
    survivor.start()
    alone = machines.first_write(30)
    if done.returncode != 0 or alone is None:
        machines.run.violation(f"recovered, exit {done.returncode}: writes after {alone} s\n"
                               f"{done.stdout}{done.stderr}")
    for server in others:
        server.wipe()
        server.start()
    whole = machines.all_vote()
    survivor.end(signal.SIGTERM)
    survivor.give_to(0)
    survivor.start()
    return f"{survivor.node}: writes after {alone} s, all vote after {whole} s"


@needs_all
@fault
def wiped_and_another_killed(machines, rnd, seconds):
    """A wiped server must not vote before it is readmitted. With another server down there may be
    no leader, but no acknowledged write may be lost."""
    _, others = parts(machines, rnd)
    others[0].end()
    others[0].wipe()
    others[0].start()
    time.sleep(rnd.uniform(0, 1))
    others[1].end()
    time.sleep(seconds)
    others[1].start()
    return f"{others[0].node} wiped, {others[1].node} killed"


@fault
def far_behind(machines, rnd, seconds):
    """A follower falls behind the retained log and receives a snapshot."""
    _, others = parts(machines, rnd)
    others[0].end()
    running = machines.running()
    taken = sum(rnd.choice(running).ask("PUT", f"/v1/kv/bulk/{number % 6}",
                                        rnd.randbytes(500_000), timeout=8).status == 200
                for number in range(120))
    others[0].start()
    began = time.monotonic()
    while time.monotonic() - began < 60:
        if others[0].ask("GET", "/v1/kv/none?consistent").status == 404:
            break
        time.sleep(0.05)
    took = time.monotonic() - began
    running[0].ask("DELETE", "/v1/kv/bulk/?recurse", timeout=10)
    return f"{others[0].node} missed {taken // 2} MB and reads again after {took:.1f} s"


def keep_running(servers, over, exits):
    """Restarts any server that exits, as a service manager would."""
    while not over.wait(1):
        for server in servers:
            if not server.is_running():
                exits.append(f"{server.node} exit {server.process.returncode}")
                server.start()


def full_disk(machines, victims, seconds):
    """The disk fills up completely while large writes continue, so the log needs more space."""
    for victim in victims:
        victim.own_disk()
    machines.all_vote()
    machines.settle(20)
    servers, exits, refused, taken = machines.running(), [], set(), 0
    over = threading.Event()
    keeper = threading.Thread(target=keep_running, args=(servers, over, exits))
    keeper.start()
    for victim in victims:
        victim.disk.fill()
    end = time.monotonic() + seconds + 4
    while time.monotonic() < end:
        reply = random.choice(servers).ask("PUT", f"/v1/kv/bulk/{taken % 8}",
                                           bytes(300_000), timeout=3)
        taken += reply.status == 200
        if reply.status != 200:
            refused.add(re.sub(r"\d+", "N", reply.text())[:80])
        time.sleep(0.05)
    for victim in victims:
        victim.find_room()
    time.sleep(3)  # A server that has just hit ENOSPC may still exit.
    over.set()
    keeper.join()
    if any("exit -" in text for text in exits):
        machines.run.violation(f"a full disk ended a server by a signal: {exits}")
    remove_bulk(servers[0])
    return (f"{' '.join(victim.node for victim in victims)}: {taken} large values taken, refused: "
            f"{sorted(refused)}, ends: {exits[:4]} ({len(exits)})")


def remove_bulk(server):
    began = time.monotonic()
    while time.monotonic() - began < 30:
        if server.ask("DELETE", "/v1/kv/bulk/?recurse", timeout=8).status == 200:
            return
        time.sleep(0.2)


@fault
def full_disk_follower(machines, rnd, seconds):
    return full_disk(machines, parts(machines, rnd)[1][:1], seconds)


@fault
def full_disk_leader(machines, rnd, seconds):
    leader, _ = parts(machines, rnd)
    leader.own_disk()
    machines.all_vote()
    with contextlib.suppress(OSError):
        hand_leadership_to(machines, leader)
    return full_disk(machines, [leader], seconds)


@fault
def full_disk_all(machines, rnd, seconds):
    return full_disk(machines, machines.running(), seconds)
