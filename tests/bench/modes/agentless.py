"""Measures what services without an agent cost the leader of three servers: CPU and log entries,
while every instance sends a heartbeat every 10 s, to each server in turn."""

import asyncio
import json
import os
import pathlib
import sys
import time

from bench_measure import Bench, say
from bench_servers import Conclave, request

INSTANCES = 50_000
PERIOD_S = 10
CONNECTIONS = 192
GOAL_CORES = 0.25


class Servers(Conclave):
    def config(self, member):
        return {**super().config(member), "agentless": {"services": True}}


def put(target, body=""):
    return f"PUT {target} HTTP/1.1\r\nHost: bench\r\nContent-Length: {len(body)}\r\n\r\n{body}"


def registration(number):
    return put("/v1/agent/service/register", json.dumps({
        "Name": f"service-{number % 1000}", "ID": f"instance-{number}", "Port": 8080,
        "Address": f"10.{number >> 16}.{number >> 8 & 255}.{number & 255}",
        "Check": {"TTL": "10m", "Status": "passing"}}))


def heartbeat(number):
    return put(f"/v1/agent/check/pass/service:instance-{number}")


async def send_share(member, requests, began, spacing_s):
    """Sends (place, request) on one connection, each at its place in the schedule."""
    reader, writer = await asyncio.open_connection(member.ip, member.port)
    for place, text in requests:
        await asyncio.sleep(began + place * spacing_s - time.monotonic())
        writer.write(text.encode())
        head = await reader.readuntil(b"\r\n\r\n")
        if not head.startswith(b"HTTP/1.1 200"):
            sys.exit(f"scripts/bench: {text.splitlines()[0]}: {head.splitlines()[0].decode()}")
    writer.close()


async def send(members, requests, spacing_s):
    began, placed = time.monotonic(), list(enumerate(requests))
    await asyncio.gather(*(
        send_share(members[one % len(members)], placed[one::CONNECTIONS], began, spacing_s)
        for one in range(CONNECTIONS)))


def cpu_seconds(member):
    fields = pathlib.Path(f"/proc/{member.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def last_index(member):
    stats = json.loads(request(member, "GET", "/v1/agent/self"))["Stats"]
    return int(stats["raft"]["last_log_index"])


def measure(servers, instances, periods):
    say(f"registering {instances} instances")
    asyncio.run(send(servers.members, map(registration, range(instances)), 0))
    beats = [heartbeat(number) for number in range(instances)]
    say("one period of heartbeats to warm up")
    asyncio.run(send(servers.members, beats, PERIOD_S / instances))
    leader = servers.leader()
    say(f"measuring {periods * PERIOD_S} s")
    index, cpu, began = last_index(leader), cpu_seconds(leader), time.monotonic()
    asyncio.run(send(servers.members, beats * periods, PERIOD_S / instances))
    took = time.monotonic() - began
    if servers.leader() is not leader:
        sys.exit("scripts/bench: the leader has changed")
    return {"workload": "agentless", "instances": instances,
            "heartbeats_per_second": instances * periods / took,
            "leader_cores": (cpu_seconds(leader) - cpu) / took,
            "log_entries": last_index(leader) - index}


def run(arguments):
    bench = Bench(arguments)
    instances = INSTANCES // (50 if arguments.quick else 1)
    servers = Servers("conclave", 3, arguments.built)
    servers.binary = arguments.binary.resolve() if arguments.binary else servers.binary
    with servers.running():
        found = measure(servers, instances, bench.rounds)
    print(f"{instances} instances, {found['heartbeats_per_second']:.0f} heartbeats per second: "
          f"the leader used {found['leader_cores']:.3f} cores, and wrote {found['log_entries']} "
          "log entries")
    if found["heartbeats_per_second"] < 0.95 * INSTANCES / PERIOD_S:
        print("the load was below that of the goal, so there is no verdict")
    else:
        is_met = found["leader_cores"] < GOAL_CORES and found["log_entries"] == 0
        print(f"goal of < {GOAL_CORES} cores and no entry: {'met' if is_met else 'MISSED'}")
    bench.results.append(found)
    bench.save(arguments.json)
