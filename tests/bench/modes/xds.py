"""Measures how long a change takes to reach 10,000 xDS streams on one server, and the memory of a
stream. Each stream has a connection of its own and a listener, a cluster and an assignment, as a
gRPC client in Go or Java has. The time includes this script, which reads all of them on one
thread."""

import json
import resource
import selectors
import statistics
import sys
import time

from bench_join import anonymous_bytes
from bench_measure import Bench, say
from bench_servers import Conclave, request

import xds_wire

STREAMS = 10_000
INSTANCES = 10
GOAL_SECONDS = 0.5
GOAL_BYTES = 30_000
KINDS = (xds_wire.LISTENER, xds_wire.CLUSTER, xds_wire.ENDPOINTS)


class ConclaveWithGrpc(Conclave):
    def config(self, member):
        config = super().config(member)
        config["ports"]["grpc"] = member.ports[4]
        return config


def register(member, number, port):
    body = {"Node": f"host-{number}", "Address": f"10.0.0.{number}",
            "Service": {"Service": "web", "Port": port}}
    request(member, "PUT", "/v1/catalog/register", json.dumps(body).encode())


def open_streams(member, count, selector):
    for _ in range(count):
        stream = xds_wire.BareStream(member.ports[4])
        for kind in KINDS:
            stream.send(xds_wire.request(kind, ["web"], xds_wire.node()))
        received = 0
        while received < len(KINDS):
            received += len(stream.receive())
        selector.register(stream.socket, selectors.EVENT_READ, stream)


def time_change(member, selector, port):
    """Returns the seconds from sending the write until the last stream has the new port."""
    waiting, decoded = {key.data for key in selector.get_map().values()}, {}
    began = time.monotonic()
    register(member, 1, port)
    while waiting:
        events = selector.select(60)
        if not events:
            sys.exit(f"scripts/bench: {len(waiting)} streams did not get the change")
        for key, _ in events:
            for data in key.data.receive():
                if data not in decoded:
                    response = xds_wire.response(data)
                    decoded[data] = (xds_wire.endpoints_in(response.resources["web"])[0].port,
                                     xds_wire.request(response.kind, ["web"], answers=response))
                seen_port, ack = decoded[data]
                key.data.send(ack)
                if seen_port == port:
                    waiting.discard(key.data)
    return time.monotonic() - began


def measure(member, count, changes):
    for number in range(1, INSTANCES + 1):
        register(member, number, 80)
    with selectors.DefaultSelector() as selector:
        # Exclude one-time allocations made by the first streams.
        warm = count // 100
        open_streams(member, warm, selector)
        before = anonymous_bytes(member.pid)
        say(f"{count} streams")
        open_streams(member, count - warm, selector)
        times = []
        for change in range(changes):
            time.sleep(0.5)
            times.append(time_change(member, selector, 8000 + change))
        used = (anonymous_bytes(member.pid) - before) / (count - warm)
        for key in selector.get_map().values():
            key.data.close()
    return times, used


def run(arguments):
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    count = STREAMS // (20 if arguments.quick else 1)
    if hard < count + 1000:
        sys.exit(f"scripts/bench: {count} streams need a higher limit of open files than {hard}")
    bench = Bench(arguments)
    ensemble = ConclaveWithGrpc("conclave", 1, arguments.built)
    try:
        ensemble.start()
        times, used = measure(ensemble.leader(), count, 3 * bench.rounds)
    finally:
        ensemble.stop()
        ensemble.remove_files()
    median = statistics.median(times)
    print(f"a change reaches {count} streams in {median:.3f} s (at worst {max(times):.3f} s); "
          f"goal <= {GOAL_SECONDS} s: {'met' if median <= GOAL_SECONDS else 'MISSED'}")
    print(f"a stream with its connection takes {used:.0f} bytes of anonymous memory; "
          f"goal <= {GOAL_BYTES}: {'met' if used <= GOAL_BYTES else 'MISSED'}")
    bench.results.append({"workload": "xds", "streams": count, "seconds": times,
                          "bytes_per_stream": used})
    bench.save(arguments.json)
