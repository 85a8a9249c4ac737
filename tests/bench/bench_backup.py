"""Three servers with 1 GB of state under write load: what shipping, an encrypted backup and a
verification cost the clients, and how long they and a restore take."""

import base64
import json
import os
import shutil
import statistics
import subprocess
import sys
import time

from backup import distant_changes
from bench_join import CONNECTIONS, WriteLoad
from bench_measure import Bench, say
from bench_servers import WORK, Conclave, request

STATE_MEGABYTES = 1024
VALUE_BYTES = 8 * 1024
VALUES_IN_A_TRANSACTION = 32
PHASE_S = 15
WARM_UP_S = 0.5  # That of bench_load.
GOAL_LATENCY = 1.5
BACKUP = "/v1/operator/backup"
PHASES = ("nothing else", "shipping", "backup", "verification")


def fill(ensemble, megabytes):
    """The values are random text: those of bench_load would compress to nothing."""
    leader = ensemble.leader()
    keys = (megabytes << 20) // VALUE_BYTES
    say(f"filling {keys} keys of {VALUE_BYTES} bytes")
    for first in range(0, keys, VALUES_IN_A_TRANSACTION):
        operations = []
        for number in range(first, min(first + VALUES_IN_A_TRANSACTION, keys)):
            value = base64.b64encode(os.urandom(VALUE_BYTES * 3 // 4))
            operations.append({"KV": {"Verb": "set", "Key": f"large/{number:08}",
                                      "Value": base64.b64encode(value).decode()}})
        request(leader, "PUT", "/v1/txn", json.dumps(operations).encode())


def conclave(ensemble, *words):
    environment = {**os.environ, "CONSUL_HTTP_ADDR": f"127.0.0.1:{ensemble.leader().port}",
                   "TMPDIR": str(WORK)}
    done = subprocess.run([ensemble.binary, *words], cwd=WORK, env=environment, text=True,
                          capture_output=True, check=False)
    if done.returncode != 0:
        sys.exit(f"scripts/bench: conclave {' '.join(words)}: {done.stdout}{done.stderr}")


def seconds_for(action):
    began = time.monotonic()
    action()
    return time.monotonic() - began


def under_load(bench, ensemble, phase, action):
    """Records the figures of the writes while the action runs."""
    say(f"  {phase}")
    load = WriteLoad(bench, ensemble)
    try:
        time.sleep(WARM_UP_S)
        seconds = seconds_for(action)
    finally:
        figures = load.stop()
    bench.results.append({**figures, "workload": phase, "seconds": seconds})


def measure_round(bench, ensemble, phase_s):
    """Ends with backups stopped. Returns the size of the snapshot."""
    destination = WORK / "backups"
    shutil.rmtree(destination, ignore_errors=True)
    destination.mkdir()
    under_load(bench, ensemble, "nothing else", lambda: time.sleep(phase_s))
    under_load(bench, ensemble, "verification", lambda: conclave(ensemble, "operator", "verify"))
    conclave(ensemble, "backup", "schedule", "-to", str(destination), "-public-key", "backup.pub",
             "-retain", "1")
    under_load(bench, ensemble, "backup", lambda: conclave(ensemble, "backup", "now"))
    under_load(bench, ensemble, "shipping", lambda: time.sleep(phase_s))
    report = json.loads(request(ensemble.leader(), "GET", BACKUP))
    if report["Error"] or not report["RestorableUntil"]:
        sys.exit(f"scripts/bench: backups fail: {report}")
    conclave(ensemble, "backup", "stop")
    return report["Last"]["Bytes"]


def measure(bench, ensemble, megabytes, phase_s):
    for words in ("genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:3072 -out backup.key",
                  "pkey -in backup.key -pubout -out backup.pub"):
        subprocess.run(["openssl", *words.split()], cwd=WORK, capture_output=True, check=True)
    conclave(ensemble, "operator", "feature-level", "-raise")
    say("six hours of changes")
    pieces = distant_changes.PIECES * min(megabytes, STATE_MEGABYTES) // STATE_MEGABYTES
    bench.results.append(
        distant_changes.measure(lambda *words: conclave(ensemble, *words), pieces))
    fill(ensemble, megabytes)
    # The small keys are created here, and the disk gets time to write the large ones.
    load = WriteLoad(bench, ensemble)
    time.sleep(phase_s)
    load.stop()
    leader = ensemble.leader()
    for number in range(bench.rounds):
        say(f"round {number + 1}: writes at {CONNECTIONS} connections")
        bench.canary()
        stored_bytes = measure_round(bench, ensemble, phase_s)
    if ensemble.leader() is not leader:
        sys.exit("scripts/bench: the leader changed meanwhile; the figures are not one server's")
    say("restore")
    restore = ("backup", "restore", "-from", str(WORK / "backups"), "-private-key", "backup.key")
    return {"workload": "restore", "state_megabytes": megabytes, "stored_bytes": stored_bytes,
            "seconds": seconds_for(lambda: conclave(ensemble, *restore))}


def show(results, restore):
    def median(phase, figure):
        return statistics.median(one[figure] for one in results if one["workload"] == phase)

    print(f"{'':14}{'seconds':>9}{'writes/s':>10}{'p50 ms':>9}{'p99 ms':>9}{'p99.9 ms':>10}"
          f"  p99 ratio, goal <= {GOAL_LATENCY}")
    for phase in PHASES:
        p50, p99, p999 = (median(phase, f"{name}_us") / 1e3 for name in ("p50", "p99", "p999"))
        ratio = median(phase, "p99_us") / median(PHASES[0], "p99_us")
        verdict = f"  {ratio:.2f} {'met' if ratio <= GOAL_LATENCY else 'MISSED'}"
        print(f"{phase:14}{median(phase, 'seconds'):9.1f}{median(phase, 'per_second'):10.0f}"
              f"{p50:9.2f}{p99:9.2f}{p999:10.2f}{verdict if phase != PHASES[0] else ''}")
    print(f"{restore['state_megabytes']} MiB of values are a snapshot of "
          f"{restore['stored_bytes'] / 2**20:.0f} MiB; restoring it and the changes after it took "
          f"{restore['seconds']:.1f} s")
    changes = next(one for one in results if one["workload"] == "changes")
    print(f"{changes['writes']} writes in {changes['pieces']} pieces, from a bucket 50 ms away, "
          f"took {changes['seconds']:.1f} s on {changes['connections']} connections")


def run(arguments):
    bench = Bench(arguments)
    ensemble = Conclave("conclave", 3, arguments.built)
    if arguments.binary:
        ensemble.binary = arguments.binary.resolve()
    megabytes = arguments.megabytes or STATE_MEGABYTES // (16 if arguments.quick else 1)
    phase_s = arguments.seconds or (PHASE_S / 3 if arguments.quick else PHASE_S)
    try:
        ensemble.start()
        restore = measure(bench, ensemble, megabytes, phase_s)
    finally:
        ensemble.stop()
        ensemble.remove_files()
        shutil.rmtree(WORK / "backups", ignore_errors=True)
    show(bench.results, restore)
    bench.print_canaries()
    bench.results.append(restore)
    bench.save(arguments.json)
