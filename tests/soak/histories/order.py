"""Checks for monotonically increasing numbers."""


def first_decrease(entries):
    """`entries` holds (call, end, number). Returns two entries of which the second began after the
    first had ended and has a smaller number, or None."""
    by_end = sorted(entries, key=lambda entry: entry[1])
    largest, position = None, 0
    for entry in sorted(entries, key=lambda entry: entry[0]):
        while position < len(by_end) and by_end[position][1] < entry[0]:
            if largest is None or by_end[position][2] > largest[2]:
                largest = by_end[position]
            position += 1
        if largest and entry[2] < largest[2]:
            return largest, entry
    return None


def check_rising(run, what, entries, guarantee=None):
    if decrease := first_decrease(entries):
        run.violation(f"{what} goes back: {decrease[0]}, and then {decrease[1]}", guarantee)


def check_holders(run, lock, believed):
    """`believed` holds (time, fence) of writes made within a lease. No larger fence may have been
    granted before such a write."""
    largest = 0
    for at, fence in sorted(believed):
        if fence < largest:
            run.violation(f"{lock}: two holders at {at}: fence {fence} writes within its lease "
                          f"after fence {largest}")
            return
        largest = fence
