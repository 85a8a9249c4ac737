"""Benchmarks catalog lookups on one server. The upper bound is nginx with one worker serving the
same bytes from files. --consul PATH also compares with a Consul that has the same catalog."""

import itertools
import json
import shutil
import sys
import threading
import time

from bench_measure import Bench, median_with_spread, print_table, say, verdict
from bench_servers import WORK, Conclave, Ensemble, fetch, request
from http_client import Connection

CONNECTIONS = 32
# Size of a catalog block: each service has 40 instances on 40 nodes, each node 20 instances.
BLOCK_INSTANCES = 2_000
BLOCK_SERVICES = 50
BLOCK_NODES = 100
INSTANCES_PER_NODE = BLOCK_INSTANCES // BLOCK_NODES
BLOCKS = 10
GROWTH = (1, 10, 100)
CHANGED_SHARE = 0.01
TRANSACTIONS_PER_SECOND = 20

READS = {
    "health": "/v1/health/service/s{}?passing",
    "health, filter": "/v1/health/service/s{}?passing&filter=Service.Meta.zone%3D%3Da",
    "catalog service": "/v1/catalog/service/s{}",
    "catalog services": "/v1/catalog/services",
    "catalog nodes": "/v1/catalog/nodes",
}
# A health query with a different filter each time, so it is never cached.
READ_ANEW = "/v1/health/service/s7?passing&filter=Service.Port!={}"
# Minimum throughput relative to nginx.
GOALS = {"health": 0.6, "health, filter": 0.3, "catalog services": 0.6, "catalog nodes": 0.6}
GOAL_CHANGING = 0.7
GOAL_GROWTH = 1.1


class Nginx(Ensemble):
    """A single nginx process that serves its `www` directory."""

    protocol = "http"

    def command(self, member):
        (member.data / "www").mkdir(exist_ok=True)
        (member.data / "www" / "ready").write_text("yes")
        text = f"""
            daemon off; master_process off; pid {member.data}/pid; error_log {member.data}/errors;
            events {{ worker_connections 4096; }}
            http {{
              access_log off; sendfile on; tcp_nopush on; keepalive_requests 1000000000;
              open_file_cache max=10000; default_type application/json;
              client_body_temp_path {member.data}/body; proxy_temp_path {member.data}/proxy;
              fastcgi_temp_path {member.data}/fastcgi; uwsgi_temp_path {member.data}/uwsgi;
              scgi_temp_path {member.data}/scgi;
              server {{ listen 127.0.0.1:{member.port}; root {member.data}/www; }}
            }}"""
        path = member.data / "nginx.conf"
        path.write_text(text)
        return [shutil.which("nginx") or "/usr/sbin/nginx", "-c", str(path)]

    def is_ready(self, member):
        return fetch(member, "/ready") == "yes"


class Consul(Ensemble):
    """A single Consul server with durable storage, like Conclave's."""

    protocol = "http"

    def __init__(self, name, size, binary):
        super().__init__(name, size)
        self.binary = binary

    def command(self, member):
        http_port, server, serf, dns, _ = member.ports
        config = {
            "node_name": member.name, "server": True, "bootstrap": True,
            "data_dir": str(member.data / "data"), "bind_addr": "127.0.0.1",
            "ports": {"http": http_port, "server": server, "serf_lan": serf, "serf_wan": -1,
                      "dns": dns, "grpc": -1},
            "limits": {"http_max_conns_per_client": 100_000}, "log_level": "warn",
        }
        path = member.data / "config.json"
        path.write_text(json.dumps(config))
        return [str(self.binary), "agent", "-config-file", str(path)]

    def is_ready(self, member):
        return fetch(member, "/v1/status/leader") == f'"127.0.0.1:{member.ports[1]}"'


def check_of(number, status="passing"):
    """Returns an instance's check and the name of its node."""
    block, place = divmod(number, BLOCK_INSTANCES)
    return {"Node": f"node-{block * BLOCK_NODES + place // INSTANCES_PER_NODE}",
            "CheckID": f"alive-{number}", "Name": "alive", "ServiceID": f"i{number}",
            "Status": status}


def register_node(member, node):
    """Registers a node and all its instances in one transaction."""
    first = node * INSTANCES_PER_NODE
    name = f"node-{node}"
    operations = [{"Node": {"Verb": "set", "Node": {
        "Node": name, "Address": f"10.{node >> 16}.{node >> 8 & 255}.{node & 255}"}}}]
    for number in range(first, first + INSTANCES_PER_NODE):
        block, place = divmod(number, BLOCK_INSTANCES)
        service = {"ID": f"i{number}",
                   "Service": f"s{block * BLOCK_SERVICES + place % BLOCK_SERVICES}",
                   "Port": 8000 + number % 1000, "Tags": ["bench", "v1"],
                   "Meta": {"zone": "ab"[number // BLOCK_SERVICES % 2]}}
        operations += [{"Service": {"Verb": "set", "Node": name, "Service": service}},
                       {"Check": {"Verb": "set", "Check": check_of(number)}}]
    request(member, "PUT", "/v1/txn", json.dumps(operations).encode())


def register_blocks(ensemble, first, end):
    for node in range(first * BLOCK_NODES, end * BLOCK_NODES):
        register_node(ensemble.leader(), node)


class Changes:
    """Context manager that makes a fraction of the instances fail or recover every second."""

    def __init__(self, member, instances):
        self.member = member
        self.instances = instances
        self.made = 0
        self.began = time.monotonic()
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.run)

    def run(self):
        """Batches changes into transactions, so that a slow disk does not limit the rate."""
        connection = Connection(self.member.address)
        rate = CHANGED_SHARE * self.instances
        together = max(1, round(rate / TRANSACTIONS_PER_SECOND))
        while not self.stopping.wait(max(0, self.began + self.made / rate - time.monotonic())):
            operations = []
            for made in range(self.made, self.made + together):
                # All checks fail in one round and recover in the next.
                status = ("critical", "passing")[made // self.instances % 2]
                check = check_of(made * 7919 % self.instances, status)
                operations.append({"Check": {"Verb": "set", "Check": check}})
            answer = connection.request("PUT", "/v1/txn", operations)
            if answer.status != 200:
                sys.exit(f"scripts/bench: checks could not be changed: {answer.body[:200]}")
            self.made += together
        connection.close()

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.thread.join()
        say(f"  {self.made / (time.monotonic() - self.began):.0f} changes a second")


def copy_answers(ours, nginx):
    """Copies Conclave's responses into nginx's directory; returns the paths to request."""
    leader, files = ours.leader(), nginx.members[0].data / "www"
    targets = {}
    for number, (name, target) in enumerate(READS.items()):
        targets[name] = f"/{number}-{{}}"
        for service in range(BLOCKS * BLOCK_SERVICES if "{}" in target else 1):
            body = request(leader, "GET", target.replace("{}", str(service)))
            (files / f"{number}-{service}").write_bytes(body)
    return targets


def compare(bench, ours, nginx, peers):
    copied = copy_answers(ours, nginx)
    services = BLOCKS * BLOCK_SERVICES
    for name, target in READS.items():
        keys = services if "{}" in target else 1
        for number in range(bench.rounds):
            bench.canary()
            for ensemble in (ours, nginx, *peers):
                asked = copied[name] if ensemble is nginx else target
                bench.load(ensemble, "ask", CONNECTIONS, name=name, target=asked, keys=keys,
                           seed=number + 1)
        say(f"  {name}")
    for number in range(bench.rounds):
        options = {"target": READS["health"], "keys": services, "seed": number + 1}
        bench.load(ours, "ask", CONNECTIONS, name="health, unchanged", **options)
        with Changes(ours.leader(), BLOCKS * BLOCK_INSTANCES):
            bench.load(ours, "ask", CONNECTIONS, name="health, changing", **options)


def measure_growth(arguments):
    """Queries servers with different catalog sizes for the same services at the same time. Measures
    both cached responses and uncached ones (a new filter each time)."""
    bench = Bench(arguments)
    bench.rounds, bench.seconds = arguments.rounds or 15, 0.6
    sizes = GROWTH[:2] if arguments.quick else GROWTH
    servers = [Conclave(f"registry-{size * BLOCK_INSTANCES}", 1, arguments.built)
               for size in sizes]
    try:
        for server, size in zip(servers, sizes):
            say(server.name)
            server.start()
            register_blocks(server, 0, size)
        for what, target, keys in (("kept", READS["health"], BLOCK_SERVICES),
                                   ("made", READ_ANEW, 50_000_000)):
            rounds = [bench.load_together(servers, "ask", CONNECTIONS, target=target, keys=keys,
                                          seed=number + 1) for number in range(bench.rounds)]
            for before, now in itertools.pairwise(server.name for server in servers):
                middle, low, high = median_with_spread(
                    [one[now]["cpu_us_per_op"] / one[before]["cpu_us_per_op"] for one in rounds])
                print(f"{now} beside {before}: an answer that is {what} takes {middle:.2f} times "
                      f"the CPU ({low:.2f} to {high:.2f}), goal <= {GOAL_GROWTH}: "
                      f"{verdict(high <= GOAL_GROWTH, low > GOAL_GROWTH)}", flush=True)
    finally:
        for server in servers:
            server.stop()
            server.remove_files()
    return bench.results


def judge(what, value, is_met):
    print(f"{what}: {value}: {'met' if is_met else 'MISSED'}")


def print_goals(table):
    rows = {name: row for (name, _, _), row in table.items()}
    for name, least in GOALS.items():
        share = rows[name]["conclave"]["per_second"] / rows[name]["nginx"]["per_second"]
        judge(name, f"{share:.2f} of nginx, goal >= {least}", share >= least)
    kept = (rows["health, changing"]["conclave"]["per_second"]
            / rows["health, unchanged"]["conclave"]["per_second"])
    judge("health while 1 % of the instances change each second",
          f"{kept:.2f} of the rate without changes, goal >= {GOAL_CHANGING}", kept >= GOAL_CHANGING)


def run(arguments):
    bench = Bench(arguments)
    ours, nginx = Conclave("conclave", 1, arguments.built), Nginx("nginx", 1)
    peers = [Consul("consul", 1, arguments.consul.resolve())] if arguments.consul else []
    try:
        for ensemble in (ours, nginx, *peers):
            ensemble.start()
        for ensemble in (ours, *peers):
            say(f"{BLOCKS * BLOCK_INSTANCES} instances at {ensemble.name}")
            register_blocks(ensemble, 0, BLOCKS)
        compare(bench, ours, nginx, peers)
    finally:
        for ensemble in (ours, nginx, *peers):
            ensemble.stop()
            ensemble.remove_files()
    table = bench.medians()
    print_table(table, ["conclave", "nginx", *(peer.name for peer in peers)])
    print_goals(table)
    bench.print_canaries()
    bench.results += measure_growth(arguments)
    bench.save(arguments.json)
    say(f"logs: {WORK}")
