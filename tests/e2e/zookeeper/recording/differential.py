"""Asks new servers what a real ZooKeeper 3.9.7 was asked, and reports each answer that differs.

A scenario (scenarios_*.py) gets a Run and an empty node "~". The recording has a line for each of
its steps; run.py explains the placeholders. With three servers, each connection goes to the next
one, so sessions move. Scenarios named odd-* show accidents of ZooKeeper's code that no client
library is known to rely on.

To record new scenarios, start real-server.sh and give its address to --record.
"""

import argparse
import concurrent.futures
import fnmatch
import json
import lzma
import os
import pathlib
import re
import sys

import run
import scenarios_access_and_recipes
import scenarios_sessions_and_nodes
import scenarios_sizes_and_multi
import scenarios_watches
from zookeeper_client import ZooKeeper, ZooKeeperCluster, ZooKeeperServer

HERE = pathlib.Path(__file__).resolve().parent
RECORDING = HERE / "zookeeper-3.9.7.jsonl.xz"
# Importing them fills run.SCENARIOS.
MODULES = (scenarios_access_and_recipes, scenarios_sessions_and_nodes, scenarios_sizes_and_multi,
           scenarios_watches)
PATIENCE_S = 60
THREADS = 3
# Differences that docs/reference/zookeeper.md names.
DOCUMENTED = {("size-many", 12): "a session with 5,000 nodes ends in steps, each with its zxid"}
# Only steps of odd-* may be added.
ACCEPTED = {
    ("odd-multi-mixed", 3): "ZooKeeper sends a body after the error; an error reply has none here",
} | DOCUMENTED
# They mostly wait, so each gets a thread. Their timeouts are short, so they run before the others.
WAITING = ("session-expiry", "session-kept-alive", "ttl")
# It waits a minute, while all others run.
LASTING = ("container",)


def read_recording():
    recorded = {}
    for line in lzma.decompress(RECORDING.read_bytes()).splitlines():
        step = json.loads(line)
        recorded.setdefault(step.pop("scenario"), []).append(step)
    return recorded


def play(name, addresses):
    function = run.SCENARIOS[name]
    endpoints = [(host, int(port)) for host, port in (one.rsplit(":", 1) for one in addresses)]
    return run.Run(endpoints[:1] if function.one_server else endpoints, PATIENCE_S).play(function)


def differences(name, theirs, ours):
    """Texts, one for each step that differs and should not, or should and does not."""
    found = []
    for at, real in enumerate(theirs):
        here = ours[min(at, len(ours) - 1)]
        if name == "node-ephemeral" and "CONCLAVE_TEST_THRESHOLDS" in os.environ:
            # With tiny steps, this session's end has several zxids too. Parents show them.
            here = json.loads(re.sub(r"( p=z28\+)\d", r"\g<1>1", json.dumps(here)))
        differs = at >= len(ours) or here["got"] != real["got"]
        title = f"{name} step {real['step']}: {real['do']}"
        if differs and (name, real["step"]) not in ACCEPTED:
            found.append(f"{title}\n  real {json.dumps(real['got'])}\n"
                         f"  here {json.dumps(here['got'])}")
        elif not differs and (name, real["step"]) in ACCEPTED:
            found.append(f"{title}\n  no longer differs: remove it from ACCEPTED")
    return found


def replay(names, sites, shown):
    """`sites` are lists of servers. Returns the number of steps that differ."""
    recorded, played = read_recording(), {}
    for site, servers in enumerate(sites):
        answer = servers[0].put("/v1/zookeeper/identity?name=sasl:carol", {"Password": "secret"})
        assert answer.status == 200, answer.text()
        for server in servers:
            with ZooKeeper(server.zookeeper_address) as client:
                client.sync()
        played[site] = {}

    def begin(pool, group):
        for site, servers in enumerate(sites):
            addresses = [server.zookeeper_address for server in servers]
            played[site] |= {name: pool.submit(play, name, addresses)
                             for name in names if name in group}

    with concurrent.futures.ThreadPoolExecutor(len(LASTING) * len(sites)) as background:
        begin(background, LASTING)
        for group, threads in ((WAITING, len(WAITING) * len(sites)),
                               (set(names) - {*WAITING, *LASTING}, THREADS)):
            with concurrent.futures.ThreadPoolExecutor(threads) as pool:
                begin(pool, group)
    total = 0
    for site, servers in enumerate(sites):
        found = [differences(name, recorded[name], played[site][name].result()) for name in names]
        for texts in found:
            for text in texts[:shown]:
                print(text)
        count = sum(map(len, found))
        steps = sum(len(recorded[name]) for name in names)
        print(f"a cluster of {len(servers)}: {steps} steps, {count} differ")
        total += count
    return total


def record(names, address):
    recorded = read_recording()
    for name in names:
        recorded[name] = play(name, [address])
        if recorded[name][-1]["do"] == "the scenario broke off":
            sys.exit(f"{name} broke off: {recorded[name][-1]['got']['why']}")
    lines = [json.dumps({"scenario": name} | step, separators=(",", ":")) + "\n"
             for name in run.SCENARIOS for step in recorded.get(name, [])]
    RECORDING.write_bytes(lzma.compress("".join(lines).encode()))


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", action="append", metavar="GLOB", help="names of scenarios")
    parser.add_argument("--all", action="store_true", help="every difference, not three a scenario")
    parser.add_argument("--record", metavar="HOST:PORT", help="of a single real ZooKeeper")
    options = parser.parse_args()
    names = [name for name in run.SCENARIOS
             if any(fnmatch.fnmatch(name, glob) for glob in options.only or ["*"])]
    if not names:
        parser.error("no scenario has such a name")
    if options.record:
        return record(names, options.record)
    assert set(read_recording()) == set(run.SCENARIOS), "the recording has other scenarios"
    assert all(name.startswith("odd-") for name, _ in ACCEPTED.keys() - DOCUMENTED.keys())
    with ZooKeeperServer() as server, ZooKeeperCluster(3) as cluster:
        return 1 if replay(names, [[server], cluster.members], None if options.all else 3) else 0


if __name__ == "__main__":
    sys.exit(main())
