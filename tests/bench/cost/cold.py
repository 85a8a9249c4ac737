"""Evicts the state of three servers from the page cache, and then updates random keys."""

import base64
import ctypes
import json
import os
import pathlib
import struct
import time

from bench_servers import Conclave, request

from cost.clients import Http
from cost.workloads import CLIENTS, RANDOM, value

KEYS, KEYS_PER_TRANSACTION, TURNS = 100_000, 50, 64
PROCESS_MADVISE, MADV_PAGEOUT = 440, 21


def evict(member):
    """The first call takes the pages that the server has mapped, and the second all others."""
    maps = pathlib.Path(f"/proc/{member.pid}/maps").read_text().splitlines()
    addresses, *_, path = next(line for line in maps if line.endswith("data.mdb")).split()
    area = struct.pack("QQ", int(addresses.split("-")[0], 16), os.path.getsize(path))
    with open(os.pidfd_open(member.pid), "rb") as process, open(path, "rb") as state:
        evicted = ctypes.CDLL(None).syscall(PROCESS_MADVISE, process.fileno(), area,
                                            ctypes.c_size_t(1), MADV_PAGEOUT, 0)
        assert evicted > 0, "this mode needs root"
        os.posix_fadvise(state.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def major_faults(member):
    """Returns those of the main thread and of the process."""
    return [int(pathlib.Path(f"/proc/{member.pid}/{name}").read_text().split(") ")[-1].split()[9])
            for name in (f"task/{member.pid}/stat", "stat")]


def run(arguments):
    servers = Conclave("cold", 3, arguments.built)
    servers.binary = (arguments.binary or servers.binary).resolve()
    with servers.running():
        leader = servers.leader()
        for first in range(0, KEYS, KEYS_PER_TRANSACTION):
            request(leader, "PUT", "/v1/txn", json.dumps([
                {"KV": {"Verb": "set", "Key": str(one),
                        "Value": base64.b64encode(value()).decode()}}
                for one in range(first, first + KEYS_PER_TRANSACTION)]).encode())
        servers.restart()
        leader = servers.leader()
        clients = [Http(leader) for _ in range(CLIENTS)]
        time.sleep(3)  # A server scans its state after a start.
        for member in servers.members:
            evict(member)
        before, began = list(map(major_faults, servers.members)), time.monotonic()
        for _ in range(TURNS):
            for client in clients:
                client.send(f"PUT /v1/kv/{RANDOM.randrange(KEYS)}", value())
            for client in clients:
                client.receive()
        print(f"{TURNS * CLIENTS / (time.monotonic() - began):,.0f} updates a second")
        for member, counts in zip(servers.members, before):
            request(member, "GET", "/v1/kv/0")  # It waits until the server has applied them.
            main, whole = ((now - then) / (TURNS * CLIENTS)
                           for now, then in zip(major_faults(member), counts))
            print(f"{'leader' if member is leader else 'follower'}: {main:.3f} major faults for "
                  f"each on the main thread, {whole:.3f} on all")
