#!/usr/bin/python3
"""Measures how much work this machine can do now, so that ctest starts no more tests than it can
serve. As a program, it prints the argument for `ctest -j`:

    tests/support/runner/speed.py CORES
"""

import multiprocessing
import sys
import time

SLOTS_PER_CORE = 10  # As in cmake/Tests.cmake.
SAMPLE_S = 0.5
# The rate of rounds() on one core of a 2 GHz Xeon, to which tests/times.txt is scaled.
REFERENCE_ROUNDS_PER_S = 2800


def rounds(clock=time.monotonic):
    """Returns how often per second of this clock a fixed piece of Python runs."""
    start, count = clock(), 0
    while (spent := clock() - start) < SAMPLE_S:
        sorted(str(number) for number in range(2000))
        count += 1
    return count / spent


def core_speed():
    """The speed of one core, relative to the reference. Other processes do not lower it."""
    return rounds(time.process_time) / REFERENCE_ROUNDS_PER_S


def slots(rates):
    """Takes the rate that each core reached while all worked. A fast core counts as one only,
    because a test that computes all the time fills any core."""
    share = min(1, sum(rates) / len(rates) / REFERENCE_ROUNDS_PER_S)
    return max(SLOTS_PER_CORE // 2, round(len(rates) * SLOTS_PER_CORE * share))


if __name__ == "__main__":
    if len(sys.argv) != 2 or not sys.argv[1].isdigit():
        sys.exit(__doc__)
    cores = int(sys.argv[1])
    with multiprocessing.Pool(cores) as pool:
        print(slots(pool.map(rounds, [time.monotonic] * cores, chunksize=1)))
