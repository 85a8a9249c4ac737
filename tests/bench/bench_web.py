"""Benchmarks the web UI with 5,000 services, 50,000 instances and a million keys: page load time,
filter latency, tab memory, and write slowdown while all pages are open."""

import json
import os
import statistics
import sys

from bench_measure import Bench, say
from bench_servers import ROOT, Conclave, request

sys.path.append(str(ROOT / "tests" / "e2e" / "web"))

from browser import browse, obstacle

SERVICES = 5_000
INSTANCES_EACH = 10
NODES = 1_000
KEYS = 1_000_000
LOCKS = 1_000
OPERATIONS_MAX = 120
FAILS = 100  # One instance in this many fails.
GOAL_PAGE_MS = 1000
GOAL_STROKE_MS = 100
GOAL_MEMORY_MB = 300


class ConclaveWithPages(Conclave):
    def command(self, member):
        return [*super().command(member), "-ui"]


def separate():
    """Pins the server to half of the cores. Returns a command prefix that runs the browser on the
    rest, since users run it on another machine."""
    cores = sorted(os.sched_getaffinity(0))
    half = len(cores) // 2
    os.sched_setaffinity(0, cores[:half] or cores)
    return "taskset", "-c", ",".join(str(core) for core in cores[half:])


def address_of(member):
    return f"127.0.0.1:{member.port}"


def transact(member, operations):
    for at in range(0, len(operations), OPERATIONS_MAX):
        request(member, "PUT", "/v1/txn", json.dumps(operations[at:at + OPERATIONS_MAX]).encode())


def register(member, services):
    nodes = [f"node-{number:04}" for number in range(NODES)]
    transact(member, [{"Node": {"Verb": "set", "Node": {
        "Node": name, "Address": f"10.0.{number // 250}.{number % 250}",
        "Meta": {"rack": f"r{number % 40}"}}}} for number, name in enumerate(nodes)])
    operations = []
    for service in range(services):
        for number in range(INSTANCES_EACH):
            # Places service-0042-0 on node-0042.
            node = nodes[(service + number * 97) % NODES]
            instance = f"service-{service:04}-{number}"
            fails = (service * INSTANCES_EACH + number) % FAILS == 0
            operations += [
                {"Service": {"Verb": "set", "Node": node, "Service": {
                    "ID": instance, "Service": f"service-{service:04}", "Port": 8000 + number,
                    "Tags": ["bench", f"v{service % 7}"], "Meta": {"team": "shop"}}}},
                {"Check": {"Verb": "set", "Check": {
                    "Node": node, "CheckID": instance, "Name": "It answers", "ServiceID": instance,
                    "Status": "critical" if fails else "passing",
                    "Output": "connection refused" if fails else "200 OK"}}}]
    transact(member, operations)


def take_locks(member):
    node = {"Name": "worker", "Node": "node-0001", "NodeChecks": [], "TTL": "24h"}
    for number in range(LOCKS):
        session = json.loads(request(member, "PUT", "/v1/session/create",
                                     json.dumps(node).encode()))["ID"]
        request(member, "PUT", f"/v1/kv/locks/lock-{number:04}?acquire={session}")


def finish(browser):
    said, _ = browser.communicate()
    if browser.returncode != 0:
        sys.exit("scripts/bench: the browser failed")
    return json.loads(said)


def measure_writes(bench, ensemble, member, elsewhere):
    """Measures writes in pairs of runs: with all pages open, and with none."""
    rows = {"closed": [], "open": []}
    for number in range(bench.rounds):
        bench.canary()
        rows["closed"].append(bench.load(ensemble, "put", 1, keys=KEYS, seed=2 * number))
        browser = browse("measure.mjs", address_of(member), "stay", before=elsewhere)
        if browser.stdout.readline() != "open\n":
            finish(browser)
        rows["open"].append(bench.load(ensemble, "put", 1, keys=KEYS, seed=2 * number + 1))
        finish(browser)
    return rows


def show_pages(pages):
    print(f"{'page':<54}{'usable':>10}{'a key':>10}{'its CPU':>10}{'memory':>10}")
    worst = {"load_ms": 0, "stroke_ms": 0, "stroke_cpu_ms": 0, "bytes": 0}
    for page in pages:
        typical = {name: statistics.median(page[name] or [0]) for name in worst}
        worst = {name: max(worst[name], typical[name]) for name in worst}
        stroke, cpu = (f"{typical[name]:.0f} ms" if page[name] else ""
                       for name in ("stroke_ms", "stroke_cpu_ms"))
        print(f"{page['hash']:<54}{typical['load_ms']:>7.0f} ms{stroke:>10}{cpu:>10}"
              f"{typical['bytes'] / 1e6:>7.0f} MB")
    for what, value, goal, unit in (
            ("a page is usable", worst["load_ms"], GOAL_PAGE_MS, "ms"),
            ("a filter answers", worst["stroke_ms"], GOAL_STROKE_MS, "ms"),
            ("the tab has", worst["bytes"] / 1e6, GOAL_MEMORY_MB, "MB")):
        print(f"{what}: {value:.0f} {unit} at worst, goal < {goal} {unit}: "
              f"{'met' if value < goal else 'MISSED'}")


def show_writes(rows):
    for figure, name in (("p50_us", "half of the writes"), ("p99_us", "99 % of the writes")):
        closed, opened = (statistics.median(row[figure] for row in rows[state])
                          for state in ("closed", "open"))
        ratios = [after[figure] / before[figure]
                  for before, after in zip(rows["closed"], rows["open"])]
        print(f"{name}: within {closed:.0f} µs, with all pages open {opened:.0f} µs; "
              f"median of the pairs {statistics.median(ratios):.2f}")


def run(arguments):
    if reason := obstacle():
        sys.exit(f"scripts/bench: {reason}")
    bench = Bench(arguments)
    ensemble = ConclaveWithPages("conclave", 1, arguments.built)
    share = 10 if arguments.quick else 1
    everywhere = ("taskset", "-c", ",".join(map(str, os.sched_getaffinity(0))))
    elsewhere = separate()
    try:
        ensemble.start()
        member = ensemble.leader()
        say(f"filling {KEYS // share} keys and {SERVICES * INSTANCES_EACH // share} instances")
        bench.load(ensemble, "fill", 64, keys=KEYS // share, value_bytes=100)
        register(member, SERVICES // share)
        take_locks(member)
        say("  pages")
        pages = finish(browse("measure.mjs", address_of(member), "measure", str(bench.rounds),
                              before=everywhere))
        say("  writes")
        rows = measure_writes(bench, ensemble, member, elsewhere)
    finally:
        ensemble.stop()
        ensemble.remove_files()
    show_pages(pages)
    show_writes(rows)
    bench.print_canaries()
    bench.results.append({"workload": "web", "pages": pages, "writes": rows})
    bench.save(arguments.json)
