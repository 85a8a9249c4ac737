"""Three servers whose leader fails.

First the leader is killed every five seconds while 64 clients write. Then leader_faults.py gives
the leaders of Conclave and etcd each kind of fault.
"""

import os
import shutil
import statistics
import subprocess
import sys

import leader_faults
from bench_measure import say
from bench_servers import SHORT_ELECTIONS, WORK

KILL_EVERY_S = 5.0
GOAL_MEDIAN_S = 1.2
GOAL_WORST_S = 2.5
FAULT_S = 10


def add_options(group):
    group.add_argument("--fault", action="append", choices=leader_faults.FAULTS,
                       help="only this fault of the leader, beside etcd")


def run(arguments):
    if not arguments.binary and not arguments.fault:
        kill_under_load(arguments)
    if os.geteuid() != 0 or not shutil.which("etcd"):
        sys.exit("scripts/bench: the comparison with etcd needs root, and etcd in PATH")
    binary = (arguments.binary or arguments.built / "conclave").resolve()
    if not binary.is_file():
        sys.exit(f"scripts/bench: {binary} does not exist")
    sys.stdout.flush()
    sys.exit(subprocess.call([
        sys.executable, leader_faults.__file__, "--binary", binary, "--json", arguments.json,
        "--rounds", str(arguments.rounds or 1), "--seconds", str(FAULT_S),
        *(arguments.fault or leader_faults.FAULTS)]))


def kill_under_load(arguments):
    # Where the test's servers find the program, and put their files: on the disk of the bench.
    os.environ["CONCLAVE_BINARY"] = str(arguments.built / "conclave")
    os.environ["TMPDIR"] = str(WORK)
    from cluster import Cluster
    from failover import Failover
    seconds = arguments.seconds or (20 if arguments.quick else 180)
    say(f"kill -9 of the leader every {KILL_EVERY_S:.0f} s for {seconds:.0f} s")
    with Cluster(3, config={"log_level": "warn", **SHORT_ELECTIONS}) as cluster:
        program = arguments.built / "tests" / "bench" / "bench_failover"
        failover = Failover(cluster, program, seconds, kill_every=KILL_EVERY_S).run()
    print(failover.summary())
    median, worst = statistics.median(failover.gaps()), max(failover.gaps())
    print(f"median gap {median:.2f} s, goal < {GOAL_MEDIAN_S} s: "
          f"{'met' if median < GOAL_MEDIAN_S else 'MISSED'}")
    print(f"worst gap {worst:.2f} s, goal < {GOAL_WORST_S} s: "
          f"{'met' if worst < GOAL_WORST_S else 'MISSED'}")
