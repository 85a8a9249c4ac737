"""Measures the overhead of access control and HTTPS against identical servers without them.

The servers are loaded alternately in many short rounds, because machine speed varies within
seconds. Each round compares CPU time per response, which bounds the throughput of a busy server.
The verdict uses the median ratio, if its confidence is high enough.
"""

import json
import statistics

from bench_measure import Bench, median_with_spread, say, verdict
from bench_servers import Conclave, fetch, request
from bench_tls import EncryptedConclave, make_certificate

MANAGEMENT = "5e1c4c1e-0000-4000-8000-0000000000aa"
CLIENT = "5e1c4c1e-0000-4000-8000-0000000000bb"
# Minimum throughput relative to plain servers.
GOALS = {"guarded": 0.95, "https": 0.70}
CONNECTIONS = 32
KEYS = 10_000


class GuardedConclave(Conclave):
    """A server with access control, and a token with only the permissions the load needs."""

    load_flags = ("--token", CLIENT)

    def command(self, member):
        text = ('acl { enabled = true default_policy = "deny" '
                f'tokens {{ initial_management = "{MANAGEMENT}" }} }}')
        return [*super().command(member), "-hcl", text]

    def is_ready(self, member):
        return fetch(member, "/v1/kv/bench-is-ready", "PUT", "x", MANAGEMENT) == "true"

    def make_token(self):
        leader = self.leader()
        rules = 'key_prefix "bench/" { policy = "write" }'
        put = lambda path, body: request(leader, "PUT", f"{path}?token={MANAGEMENT}",
                                         json.dumps(body).encode())
        put("/v1/acl/policy", {"Name": "bench", "Rules": rules})
        put("/v1/acl/token", {"SecretID": CLIENT, "Policies": [{"Name": "bench"}]})


def turns(ensembles, number):
    """Varies the order of the servers, so that none is always first or last."""
    start = number % len(ensembles)
    return ensembles[start:] + ensembles[:start]


def print_shares(size, workload, rounds):
    cost = statistics.median(one["plain"]["cpu_us_per_op"] for one in rounds)
    print(f"{workload}, servers: {size}: {cost:.1f} us of CPU for one answer")
    for name, least in GOALS.items():
        middle, low, high = median_with_spread(
            [one["plain"]["cpu_us_per_op"] / one[name]["cpu_us_per_op"] for one in rounds])
        print(f"  {name}: {middle:.2f} of the answers with the same CPU ({low:.2f} to {high:.2f}), "
              f"goal >= {least}: {verdict(low >= least, high < least)}", flush=True)


def run(arguments):
    every = []
    for size in (1, 3):
        say(f"servers: {size}")
        bench = Bench(arguments)
        bench.rounds = arguments.rounds or (5 if arguments.quick else 25)
        bench.seconds = arguments.seconds or 0.3
        guarded = GuardedConclave("guarded", size, arguments.built)
        encrypted = EncryptedConclave("https", size, arguments.built)
        ensembles = [Conclave("plain", size, arguments.built), guarded, encrypted]
        try:
            make_certificate(encrypted.binary)
            for ensemble in ensembles:
                ensemble.start()
            guarded.make_token()
            for ensemble in ensembles:
                bench.load(ensemble, "fill", 64, keys=KEYS)
            for workload in ("get", "stale", "put"):
                say(f"  {workload}")
                print_shares(size, workload, [
                    {one.name: bench.load(one, workload, CONNECTIONS, keys=KEYS, warm_up=0.1,
                                          seed=number + 1) for one in turns(ensembles, number)}
                    for number in range(bench.rounds)])
        finally:
            for ensemble in ensembles:
                ensemble.stop()
                ensemble.remove_files()
        every += bench.results
    bench.results = every
    bench.save(arguments.json)
