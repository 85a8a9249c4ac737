"""Measures memory per idle HTTPS connection on one server, compared with plain HTTP."""

import resource
import shutil
import ssl
import subprocess
import sys

from bench_join import anonymous_bytes
from bench_measure import Bench, say
from bench_servers import WORK, Conclave
from http_client import Connection

CONNECTIONS = 5_000
GOAL_BYTES = 20 * 1024
PAPERS = WORK / "papers"
CERTIFICATE = PAPERS / "dc1-server-consul-0.pem"
KEY = PAPERS / "dc1-server-consul-0-key.pem"


def make_certificate(binary):
    """Creates a CA and a server's certificate."""
    shutil.rmtree(PAPERS, ignore_errors=True)
    PAPERS.mkdir(parents=True)
    for words in (["ca", "create"], ["cert", "create", "-server"]):
        subprocess.run([binary, "tls", *words], cwd=PAPERS, check=True, stdout=subprocess.DEVNULL)


class EncryptedConclave(Conclave):
    """A server with HTTPS enabled."""

    load_flags = ("--tls",)

    def load_port(self, member):
        return member.ports[4]

    def command(self, member):
        text = (f'ports {{ https = {self.load_port(member)} }} '
                f'tls {{ https {{ cert_file = "{CERTIFICATE}" key_file = "{KEY}" }} }}')
        return [*super().command(member), "-hcl", text]


def connect(member, count, context):
    """Opens connections that each complete one request and then stay idle."""
    opened = []
    for _ in range(count):
        one = Connection(f"{member.ip}:{member.ports[4 if context else 0]}", tls=context)
        if one.request("GET", "/v1/status/leader").body == b"":
            sys.exit("scripts/bench: no answer")
        opened.append(one)
    return opened


def measure(ensemble, count):
    figures = {}
    context = ssl.create_default_context(cafile=PAPERS / "consul-agent-ca.pem")
    for name, used in (("in the clear", None), ("HTTPS", context)):
        ensemble.restart()
        member = ensemble.leader()
        # Exclude one-time allocations made by the first connections.
        warm = connect(member, 50, used)
        before = anonymous_bytes(member.pid)
        say(f"{count} idle connections, {name}")
        opened = connect(member, count, used)
        figures[name] = (anonymous_bytes(member.pid) - before) / count
        for one in warm + opened:
            one.close()
    return figures


def run(arguments):
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    bench = Bench(arguments)
    ensemble = EncryptedConclave("conclave", 1, arguments.built)
    try:
        make_certificate(ensemble.binary)
        figures = measure(ensemble, CONNECTIONS // (10 if arguments.quick else 1))
    finally:
        ensemble.stop()
        ensemble.remove_files()
    for name, used in figures.items():
        print(f"idle connection, {name}: {used:.0f} bytes of anonymous memory")
    verdict = "met" if figures["HTTPS"] <= GOAL_BYTES else "MISSED"
    print(f"goal for HTTPS <= {GOAL_BYTES}: {verdict}")
    bench.results.append({"workload": "tls", "bytes_per_connection": figures})
    bench.save(arguments.json)
