"""Membership faults: servers and agents that join, leave, move, or impersonate others."""

import pathlib
import shutil
import signal
import struct
import time

from harm import fault, needs_all, parts
from services import Services


@fault
def membership(machines, rnd, seconds):
    """A fourth server joins and becomes a voter, one leaves and rejoins, then the fourth leaves."""
    fourth, notes = machines.add("server-new"), []
    fourth.start()
    notes.append(f"the fourth votes after {machines.all_vote()}")
    leaver = rnd.choice(machines.running()[:-1])
    leaver.leave()
    notes.append(f"{leaver.node} left: exit {leaver.end(0)}, voters {machines.find_voters()}")
    leaver.start()
    notes.append(f"back after {machines.all_vote()}")
    fourth.leave()
    notes.append(f"the fourth left: exit {fourth.end(0)}")
    machines.dismiss(fourth)
    return "; ".join(notes)


@fault
def remove_peer(machines, rnd, seconds):
    """A running follower is removed manually, then restarted with its join list."""
    leader, others = parts(machines, rnd)
    reply = leader.ask("DELETE", f"/v1/operator/raft/peer?address={others[0].rpc_address}",
                       timeout=10)
    time.sleep(seconds / 2)
    others[0].end(signal.SIGTERM)
    others[0].start()
    return f"{others[0].node}: {reply.status}, back after {machines.all_vote()}"


@needs_all
@fault
def new_addresses(machines, rnd, seconds):
    """One server comes back at another address while a second one is down; then all do at once."""
    _, others = parts(machines, rnd)
    for server in others[:2]:
        server.end()
    others[0].move_host()
    others[0].start()
    alone = machines.first_write(20)
    if alone is None:
        machines.run.violation(f"{others[0].node} has a new address, {others[1].node} is down: no "
                               "leader within 20 s")
    others[1].start()
    machines.settle(30)
    for server in machines.servers:
        server.end()
        server.move_host()
    for server in machines.servers:
        server.start()
    # The agents' join lists hold only IP addresses, all of them now stale. SIGTERM would make the
    # agents leave.
    for agent in machines.agents:
        agent.end()
        agent.start()
    return f"{others[0].node} with {others[1].node} down: writes after {alone} s; then all"


@needs_all
@fault
def copied_data(machines, rnd, seconds):
    """A copy of a running server's directory is started on another host while a third is down: it
    is refused, and the original stays."""
    leader, others = parts(machines, rnd)
    copy = machines.add("server-copy")
    shutil.copytree(others[0].data_dir, copy.data_dir, dirs_exist_ok=True,
                    ignore=shutil.ignore_patterns("lock.mdb", "lost+found"))
    others[1].end()
    copy.start()
    began, silent = time.monotonic(), 0
    while time.monotonic() - began < seconds:
        silent += not leader.ask("PUT", "/v1/kv/settled", "x", timeout=2).is_true()
        time.sleep(0.1)
    copy.end()
    machines.dismiss(copy)
    others[1].start()
    if silent > 3:
        machines.run.violation(f"a copy of {others[0].node}'s data cost the leader: {silent} "
                               "writes failed")
    return f"copy of {others[0].node}, {others[1].node} down"


@fault
def second_host_of_a_name(machines, rnd, seconds):
    """An agent is started with the name of a running agent."""
    living = rnd.choice(machines.agents)
    second = machines.add_agent(living.node)
    machines.agents.remove(second)
    second.start()
    time.sleep(seconds)
    second.end(signal.SIGTERM)
    machines.dismiss(second)
    return living.node


@fault
def forced_out(machines, rnd, seconds):
    """An agent dies, is forced out at once, and stays away until it is started again."""
    victim = rnd.choice(machines.agents)
    witness, services = machines.running()[0], machines.run.part(Services)
    services.forget(victim)
    victim.end()
    time.sleep(0.5)
    reply = witness.ask("PUT", f"/v1/agent/force-leave/{victim.node}", timeout=10)
    time.sleep(max(seconds, 15))
    found = witness.ask("GET", f"/v1/catalog/node/{victim.node}")
    if reply.status != 200 or (found.json() or {}).get("Node"):
        machines.run.violation(f"{victim.node} was forced out ({reply.status}) and is back")
    victim.start()
    return victim.node


@needs_all
@fault
def late_copy_of_a_write(machines, rnd, seconds):
    """A server is paused with an agent's registration in its socket buffer. The agent registers
    elsewhere and deregisters. When the server resumes, the service must not reappear."""
    agent = rnd.choice(machines.agents)
    used = next((server for server in machines.servers if server.rpc_address == agent.server()),
                machines.servers[0])
    witness = next(server for server in machines.servers if server is not used)
    name = f"ghost-{machines.run.phase}"

    def is_there():
        reply = witness.ask("GET", f"/v1/health/service/{name}?passing", timeout=10)
        return reply.status == 200 and bool(reply.json())

    def wait_for(state):
        began = time.monotonic()
        while is_there() != state and time.monotonic() - began < 40:
            time.sleep(0.1)
    used.signal(signal.SIGSTOP)
    agent.ask("PUT", "/v1/agent/service/register", {"Name": name, "Port": 1}, timeout=15)
    wait_for(True)
    agent.ask("PUT", f"/v1/agent/service/deregister/{name}", timeout=15)
    wait_for(False)
    used.signal(signal.SIGCONT)
    began = time.monotonic()
    while time.monotonic() - began < seconds:
        if is_there():
            machines.run.violation(f"{name} was deregistered and came back "
                                   f"{time.monotonic() - began:.1f} s after {used.node} woke up")
            break
        time.sleep(0.1)
    return f"{agent.node} over {used.node}"


def with_version(data, version):
    """Returns a checkpoint file as a later release might write it (docs/internals/formats.md)."""
    body = bytearray(data)
    body[8:12] = struct.pack("<I", version)
    return bytes(body)


@fault
def newer_format(machines, rnd, seconds):
    """The package is rolled back on all servers at once. Each refuses to start and changes nothing;
    after upgrading again, all data is intact."""
    kept, servers = {}, machines.running()
    for server in servers:
        server.end(signal.SIGTERM)
        for path in pathlib.Path(server.data_dir, "state").glob("*/checkpoint.*"):
            kept[path] = path.read_bytes()
            path.write_bytes(with_version(kept[path], 2))
    for server in servers:
        server.start()
    time.sleep(max(3, seconds / 2))
    for server in servers:
        server.end()
        if list(pathlib.Path(server.data_dir).glob("damaged-*")):
            machines.run.violation(f"{server.node} moved away what a later release wrote")
    for path, data in kept.items():
        if path.parent.exists():
            path.write_bytes(data)
    for server in servers:
        server.start()
    return f"{len(kept)} files"
