#!/usr/bin/python3
"""Records the CPU and wall time of tests. As a program, it copies the latest ones of a build into
tests/times.txt, by which cmake/Tests.cmake schedules them. That is needed once per release:

    tests/support/runner/times.py build/trial
"""

import os
import pathlib
import sys

import speed

TABLE = pathlib.Path(__file__).resolve().parents[2] / "times.txt"
HEADING = "# test, CPU and wall seconds on a 2 GHz Xeon, from tests/support/runner/times.py\n"


def now():
    """Returns the CPU seconds of all descendants that have ended, and the wall clock."""
    times = os.times()
    return times.children_user + times.children_system, times.elapsed


def record(path, start):
    cpu, wall = (end - begin for begin, end in zip(start, now()))
    path.parent.mkdir(exist_ok=True)
    path.write_text(f"{cpu:.1f} {max(wall, 0.1):.1f}")


def read_table():
    return dict(line.split(" ", 1) for line in TABLE.read_text().splitlines()[1:])


def update_table(build):
    rows, factor = read_table(), speed.core_speed()
    for path in (build / "times").iterdir():
        cpu, wall = map(float, path.read_text().split())
        rows[path.name] = f"{cpu * factor:.1f} {max(wall + cpu * (factor - 1), 0.1):.1f}"
    TABLE.write_text(HEADING + "".join(f"{name} {rows[name]}\n" for name in sorted(rows)))


if __name__ == "__main__":
    if len(sys.argv) != 2 or not pathlib.Path(sys.argv[1], "times").is_dir():
        sys.exit(__doc__)
    update_table(pathlib.Path(sys.argv[1]))
