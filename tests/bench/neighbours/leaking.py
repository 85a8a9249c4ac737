"""Leaks each route and method at a new agent and server. docs/internals/isolation.md has the
method."""

import os
import pathlib
import time

from bench_servers import SHORT_ELECTIONS
from leaks import Bystander, Leaker, Site

MEMORY_CAP = 256 << 20
BUDGET = MEMORY_CAP // 8  # What a node derives from a cgroup of that size.
COUNTED_AIM = 2 / 3
SAMPLE = 2000  # So many requests show what one costs.
BATCH = 100
GAUGE_DELAY_S = 1.2


def new_site(limits):
    site = Site(limits)
    site.config |= SHORT_ELECTIONS
    return site


def anonymous_bytes(node):
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(status.split("RssAnon:")[1].split()[0]) << 10


def measure(role, leak, scale):
    with (new_site({"memory_budget_bytes": BUDGET}) as site,
          Bystander(site, node := getattr(site, role)) as bystander, Leaker(node, leak) as leaker):
        peak = 0

        def leak_up_to(count):
            nonlocal peak
            while leaker.opened * leak.per_connection < count:
                # Many addresses, so that the budget is reached before the limit of an address.
                leaker.open(BATCH // leak.per_connection, f"127.0.9.{1 + leaker.opened % 251}")
                bystander.must("GET", "/v1/kv/quiet")
                leaker.read()
                peak = max(peak, *map(anonymous_bytes, (site.server, site.agent)))
                assert peak <= MEMORY_CAP, "a node would have been killed"

        def usage():
            time.sleep(GAUGE_DELAY_S)
            return site.metric(node, "conclave_clients_memory_bytes"), anonymous_bytes(node)

        bystander.check()
        before = usage()
        leak_up_to(SAMPLE)
        counted, used = (now - then for now, then in zip(usage(), before))
        leak_up_to(scale * SAMPLE * BUDGET / max(counted, used))
        bystander.check()
        return {"leaked": leaker.opened * leak.per_connection, "peak_bytes": peak,
                "bytes_each": used // SAMPLE, "counted": counted / max(used, 1)}


def run(binary, wanted, scale):
    """Returns a result for each leak whose name contains one of `wanted`."""
    os.environ["CONCLAVE_BINARY"] = str(binary)
    with new_site({}) as site:
        cases = [(role, leak) for role in ("server", "agent")
                 for leak in site.leaks(getattr(site, role))
                 if any(part in leak.name for part in wanted)]
    print(f"{'leak':<54}{'at':<7}{'leaked':>8}{'peak':>9}{'each':>9}{'counted':>9}")
    results = []
    for role, leak in cases:
        try:
            result = measure(role, leak, scale)
            text = (f"{result['leaked']:>8}{result['peak_bytes'] >> 20:>5} MiB"
                    f"{result['bytes_each']:>7} B{result['counted']:>9.0%}"
                    f"{'' if result['counted'] >= COUNTED_AIM else '  aim MISSED'}")
        except (AssertionError, OSError) as error:
            result, text = {"harm": repr(error)}, f"HARMED: {error!r}"
        print(f"{leak.name:<54}{role:<7}{text}", flush=True)
        results.append({"leak": leak.name, "at": role, **result})
    return results
