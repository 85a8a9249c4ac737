"""Process faults: servers that exit, pause, or run with a shifted clock."""

import pathlib
import signal
import struct
import subprocess
import time
from email.utils import parsedate_to_datetime

from harm import fault, hand_leadership_to, parts

SHIFTED_CLOCK = pathlib.Path(__file__).resolve().with_name("shifted_clock.cc")


@fault
def stop_leader(machines, rnd, seconds):
    """Stops the leader with SIGTERM, like a service manager. Clients of other servers are
    unaffected."""
    notes = []
    for number in (signal.SIGTERM, signal.SIGINT):
        leader, others = parts(machines, rnd)
        has_successors = len(others) > len(machines.servers) // 2
        began = time.monotonic_ns()
        code = leader.end(number)
        time.sleep(seconds / 4)
        leader.start()
        failures = [failure for failure in machines.run.failures
                    if failure.end > began and failure.node != leader.node]
        if failures and has_successors:
            machines.run.violation(f"{leader.node} was told to stop, and writes at others failed: "
                                   f"{[failure.text for failure in failures[:4]]}")
        machines.settle(20, machines.running())
        notes.append(f"{leader.node} exit {code}")
    return ", ".join(notes)


@fault
def leader_leaves(machines, rnd, seconds):
    """The leader leaves the cluster and rejoins as a new member."""
    leader, _ = parts(machines, rnd)
    reply = leader.leave()
    code = leader.end(0)
    time.sleep(seconds / 4)
    leader.start()
    back = machines.all_vote()
    return f"{leader.node}: {reply.status}, exit {code}, votes again after {back}"


@fault
def kill_leader(machines, rnd, seconds):
    leader, _ = parts(machines, rnd)
    leader.end()
    time.sleep(seconds / 2)
    leader.start()
    return leader.node


@fault
def kill_follower(machines, rnd, seconds):
    _, others = parts(machines, rnd)
    others[0].end()
    time.sleep(seconds / 2)
    others[0].start()
    return others[0].node


@fault
def kill_all(machines, rnd, seconds):
    servers = machines.running()
    for server in servers:
        server.signal(signal.SIGKILL)
    for server in servers:
        server.end()
    time.sleep(1)
    for server in servers:
        server.start()


def pause(server, seconds):
    server.signal(signal.SIGSTOP)
    time.sleep(seconds)
    server.signal(signal.SIGCONT)


@fault
def pause_leader(machines, rnd, seconds):
    notes = []
    for length in (1, 3, seconds, 2.5 * seconds):
        leader, _ = parts(machines, rnd)
        pause(leader, length)
        notes.append(f"{leader.node} {length:g} s")
        time.sleep(1.5)
    return ", ".join(notes)


@fault
def pauses(machines, rnd, seconds):
    """Repeatedly pauses the leader just long enough for another server to take over. It must not
    serve reads under its old lease."""
    end, notes = time.monotonic() + 2 * seconds, []
    while time.monotonic() < end:
        leader, length = parts(machines, rnd)[0], rnd.uniform(0.3, 3)
        pause(leader, length)
        notes.append(f"{leader.node} {length:.1f}")
        time.sleep(rnd.uniform(0.2, 1))
    return ", ".join(notes)


@fault
def restart_loop(machines, rnd, seconds):
    """One server, then all in turn, are killed every second or so."""
    end, kills = time.monotonic() + seconds, 0
    servers = machines.running()
    victim = rnd.choice(servers)
    while time.monotonic() < end:
        victim.end()
        victim.start()
        kills += 1
        time.sleep(rnd.uniform(0.05, 1.5))
        if time.monotonic() > end - seconds / 2:
            victim = rnd.choice(servers)
    return f"{kills} kills"


@fault
def rolling_restart(machines, rnd, seconds):
    """Rolling restart as in docs/operations.md: restart the next server once all are healthy."""
    codes = []
    for server in machines.running():
        codes.append(server.end(signal.SIGTERM))
        server.start()
        began = time.monotonic()
        while time.monotonic() - began < 30:
            if server.ask("GET", "/v1/operator/autopilot/health").status == 200:
                break
            time.sleep(0.2)
    return f"exit codes {codes}"


@fault
def rolling_restart_fast(machines, rnd, seconds):
    """Rolling restart that waits only until each server responds."""
    codes = []
    for server in 2 * machines.running():
        codes.append(server.end(signal.SIGTERM))
        server.start()
        began = time.monotonic()
        while time.monotonic() - began < 15:
            if server.ask("GET", "/v1/kv/none?consistent").status == 404:
                break
            time.sleep(0.05)
    return f"exit codes {codes}"


@fault
def transfer(machines, rnd, seconds):
    end, codes = time.monotonic() + seconds, []
    while time.monotonic() < end:
        server = rnd.choice(machines.running())
        codes.append(server.ask("POST", "/v1/operator/raft/transfer-leader").status)
        time.sleep(rnd.uniform(0.2, 1.5))
    return f"{codes.count(200)} of {len(codes)} carried out"


@fault
def transfer_with_threads(machines, rnd, seconds):
    """HTTP threads serve reads under the leader's lease, and must stop as soon as it ends."""
    def restart(config):
        for server in machines.running():
            server.extra = config
            server.end(signal.SIGTERM)
            server.start()
            machines.settle(20, machines.running())
    before = machines.servers[0].extra
    restart({"performance": {"raft_multiplier": 1, "front_threads": 2}})
    notes = transfer(machines, rnd, seconds)
    restart(before)
    return notes


@fault
def clock(machines, rnd, seconds):
    """One server's wall clock jumps by hours and days, both as leader and as follower."""
    victim, notes = rnd.choice(machines.running()), []
    path = pathlib.Path(victim.data_dir).parent / "clock"
    path.write_bytes(bytes(8))
    library = path.with_suffix(".so")
    subprocess.run(["clang++-19", "-shared", "-fPIC", "-o", library, SHIFTED_CLOCK], check=True)
    victim.environment = {"LD_PRELOAD": str(library), "SHIFTED_CLOCK_FILE": str(path)}
    victim.end(signal.SIGTERM)
    victim.start()
    machines.settle(20)
    for leads in (True, False):
        other = next(server for server in machines.running() if server is not victim)
        hand_leadership_to(machines, victim if leads else other)
        for hours in (1, -1, 720, 0):
            with open(path, "r+b") as file:
                file.write(struct.pack("q", hours * 3600))
            time.sleep(seconds / 3)
            shown = parsedate_to_datetime(victim.get("/v1/agent/self").headers["Date"])
            if round((shown.timestamp() - time.time()) / 3600) != hours:
                raise RuntimeError(f"the clock has not jumped by {hours} h: it shows {shown}")
            notes.append(f"{hours:+}h")
    victim.environment = None
    victim.end(signal.SIGTERM)
    victim.start()
    return f"{victim.node}: {' '.join(notes)}"
