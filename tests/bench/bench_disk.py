"""What rewriting keys costs the disk, on one Conclave server and one etcd server.

The bytes are the block device's own count, so they include the file system's journal, and the
machine must be idle. Each measurement ends with a stop of the server, so that it pays for all that
it has buffered.
"""

import os
import pathlib
import subprocess
import sys
import time

from bench_measure import Bench, say
from bench_servers import WORK, Conclave, Etcd

SECTOR_BYTES = 512
# Keys, bytes of a value, seconds at full speed.
STATES = [(100_000, 256, 15), (1_000_000, 256, 15), (100_000, 4096, 10)]
PACED_RATE = 200
PACED_SECONDS = 57  # Just less than the longest time between two checkpoints.


def device_bytes():
    os.sync()
    device = WORK.stat().st_dev
    counters = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
    if not counters.exists():
        sys.exit(f"scripts/bench: {WORK} is not on a block device; set CONCLAVE_BENCH_DIR")
    return int(counters.read_text().split()[6]) * SECTOR_BYTES


def allocated_bytes(folder):
    return sum(path.stat().st_blocks for path in folder.rglob("*")) * SECTOR_BYTES


def rewrite(bench, server, name, connections, **options):
    before = device_bytes()
    result = bench.load(server, "put", connections, name=name, warm_up=0, **options)
    server.stop()
    result["device_bytes_per_write"] = (device_bytes() - before) / result["operations"]
    data = server.members[0].data / "data"
    result["state_bytes"] = allocated_bytes(data / "state") + allocated_bytes(data / "member/snap")
    result["disk_bytes"] = allocated_bytes(data)
    server.start()
    return result


def restart_after_kill(bench, server, kills=3, **options):
    """The longest time from kill -9 of all members under full load until they are ready again."""
    longest = 0
    for seconds in [2.0, 2.6, 3.2][:kills]:  # At different distances from a checkpoint.
        command = bench.command(server, "put", 64, **{**options, "seconds": 60})
        with subprocess.Popen(command, stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as load:
            time.sleep(seconds)
            server.kill()
            load.kill()
        killed = time.monotonic()
        server.start()
        longest = max(longest, time.monotonic() - killed)
    return longest


def measure(bench, server, keys, value_bytes, seconds):
    """Yields a description and the figures of each measurement."""
    state = {"keys": keys, "value_bytes": value_bytes}
    title = f"{keys:,} keys of {value_bytes} bytes"
    say(f"{server.name}: {title}")
    bench.load(server, "fill", 64, **state)
    if server.protocol == "http":
        # Until the history is full and the log reuses its segments.
        bench.load(server, "put", 64, name="put-cold", seconds=seconds, **state)
    result = rewrite(bench, server, title, 64, seconds=seconds, seed=2, **state)
    yield f"{title}, full speed", result
    if (keys, value_bytes, seconds) == STATES[0]:
        yield (f"{title}, {PACED_RATE} a second",
               rewrite(bench, server, "paced", 1, seconds=PACED_SECONDS, rate=PACED_RATE, seed=3,
                       **state))
    if server.protocol == "http":
        result["restart_s"] = restart_after_kill(bench, server, **state)


def run(arguments):
    bench = Bench(arguments)
    rows = []
    for state in STATES[:1] if bench.quick else STATES:
        for server in [Conclave("conclave", 1, arguments.built), Etcd("etcd", 1)]:
            try:
                server.start()
                rows += measure(bench, server, *state)
            finally:
                server.stop()
                server.remove_files()
    print(f"{'':46}{'server':>9}{'writes/s':>9}{'B/write':>9}{'state MB':>9}{'disk MB':>9}"
          f"{'RSS anon':>9}{'restart':>9}")
    for title, one in rows:
        restart = f"{one['restart_s']:.1f} s" if "restart_s" in one else "-"
        print(f"{title:46}{one['server']:>9}{one['per_second']:9.0f}"
              f"{one['device_bytes_per_write']:9.0f}{one['state_bytes'] / 1e6:9.0f}"
              f"{one['disk_bytes'] / 1e6:9.0f}{one['anonymous_bytes'] / 1e6:9.0f}{restart:>9}")
    bench.save(arguments.json)
