"""Records ensemble.tar.xz for import_test.py from a real ZooKeeper. It was last run with 3.9.7:

    PYTHONPATH=tests/support python3 tests/e2e/zookeeper/data/record_ensemble.py 'ZOOKEEPER/lib/*'

The archive has one server's version-2 at two moments: first/ was copied while it ran, and second/
after a restart, with gzip for snapshots, more writes and a stop. Beside each is answers.json, with
what the server said at that moment.
"""

import base64
import hashlib
import json
import pathlib
import random
import shutil
import subprocess
import sys
import tarfile
import tempfile
import time

import zookeeper_wire as wire
from server_process import free_port
from waiting import eventually
from zookeeper_client import connect, four_letters

ARCHIVE = pathlib.Path(__file__).with_name("ensemble.tar.xz")
HOUR_MS = 3_600_000
THIRTY_YEARS_MS = 30 * 365 * 24 * HOUR_MS
CREDENTIAL = "admin:secret"
DIGEST = "admin:" + base64.b64encode(hashlib.sha1(CREDENTIAL.encode()).digest()).decode()
ADMIN = [(wire.ALL, "digest", DIGEST)]


class Ensemble:
    """Two running servers of three."""

    def __init__(self, classpath, folder):
        self.classpath, self.processes = classpath, []
        ports = [(free_port(), free_port(), free_port()) for _ in range(3)]
        self.addresses = [f"127.0.0.1:{client}" for _, _, client in ports[:2]]
        self.folders = [folder / "1", folder / "2"]
        for own in self.folders:
            own.mkdir()
            (own / "myid").write_text(own.name)
            lines = ["tickTime=2000", "initLimit=20", "syncLimit=10", f"dataDir={own}",
                     f"maxSessionTimeout={HOUR_MS}", "admin.enableServer=false",
                     "reconfigEnabled=true", "4lw.commands.whitelist=*",
                     "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"]
            lines += [f"server.{n}=127.0.0.1:{peer}:{vote};127.0.0.1:{client}"
                      for n, (peer, vote, client) in enumerate(ports, 1)]
            (own / "zoo.cfg").write_text("\n".join(lines) + "\n")

    def start(self, *settings):
        settings += ("snapCount=300", "preAllocSize=8", "forceSync=no", "extendedTypesEnabled=true",
                     f"DigestAuthenticationProvider.superDigest={DIGEST}")
        # Without the compiler a snapshot takes long enough for writes to overtake it.
        self.processes = [subprocess.Popen(
            ["java", "-Xint", "-Xmx128m", "-cp", self.classpath,
             "-Dznode.container.checkIntervalMs=500", *(f"-Dzookeeper.{one}" for one in settings),
             "org.apache.zookeeper.server.quorum.QuorumPeerMain", own / "zoo.cfg"])
            for own in self.folders]
        for address in self.addresses:
            eventually(lambda address=address: "Mode:" in four_letters(address, "srvr"),
                       "ZooKeeper does not start", deadline_s=180)

    def stop(self):
        for process in self.processes:
            process.terminate()
        for process in self.processes:
            process.wait()

    def client(self, **options):
        client = connect(self.addresses[0], timeout_ms=HOUR_MS, **options)
        client.auth("digest", CREDENTIAL)
        return client


def create_every_kind(client, top):
    client.create(top)
    client.create(f"{top}/null", None)
    client.create(f"{top}/bytes", bytes(range(256)))
    client.create(f"{top}/größe 大", b"x")
    client.create(f"{top}/{'long' * 150}")
    client.create(f"{top}/ephemeral", b"e", wire.EPHEMERAL)
    client.create(f"{top}/lock-", b"", wire.EPHEMERAL_SEQUENTIAL)
    client.create(f"{top}/ttl", b"t", ttl_ms=THIRTY_YEARS_MS)
    client.create(f"{top}/ttl-over", ttl_ms=1)
    for name in ("container", "container-over"):
        client.create(f"{top}/{name}", b"", wire.CONTAINER)
        client.create(f"{top}/{name}/child")
    client.delete(f"{top}/container-over/child")
    client.create(f"{top}/private", b"p", acl=[(wire.ALL, "auth", "")])
    client.create(f"{top}/shared", acl=ADMIN + [
        (wire.READ, "world", "anyone"), (wire.WRITE, "ip", "10.0.0.0/8"),
        (wire.CREATE, "sasl", "carol")])
    client.multi(wire.create_container(f"{top}/multi"), wire.check(top),
                 wire.create_ttl(f"{top}/multi/ttl", THIRTY_YEARS_MS),
                 wire.put(f"{top}/multi", None))
    client.pipeline([wire.multi(wire.create(f"{top}/undone"), wire.check(top, 7))])


def random_request(rng):
    """Few names, so that nodes are often deleted and made again. Many of these fail."""
    top = f"/churn/{rng.randrange(6)}"
    path = top + "".join(f"/{rng.choice('ab')}" for _ in range(rng.randrange(3)))
    acl = ADMIN + [(wire.READ, "ip", f"10.0.0.{rng.randrange(250)}")]
    data = rng.choice([None, b"", b"%d" % rng.randrange(100)])
    return rng.choice([
        wire.create(path, data), wire.create2(path, data, acl=acl), wire.delete(path),
        wire.delete(path), wire.put(path, data), wire.set_acl(path, acl),
        wire.create(f"/churn/owned-{rng.randrange(20)}", data, wire.EPHEMERAL),
        wire.create(f"/still/{rng.randrange(12)}/item-", data, wire.SEQUENTIAL),
        wire.put(f"/still/{rng.randrange(12)}", data),
        wire.multi(wire.delete(path), wire.create(path, data), wire.create(f"{path}/a")),
    ])


def churn(ensemble, rng, rounds):
    """Returns the client of the last round. The others close their sessions."""
    clients = [ensemble.client() for _ in range(rounds)]
    futures = []
    for client in clients:
        requests = [random_request(rng) for _ in range(600 // rounds)]
        requests += [] if client is clients[-1] else [wire.close_session()]
        futures += client.send(*requests)
    for future in futures:
        future.result(180)
    return clients[-1]


def read_tree(client, path="/"):
    data, stat = client.get(path)
    nodes = {path: {"data": data if data is None else data.hex(), "stat": stat,
                    "acl": client.get_acl(path)[0]}}
    for name in client.children(path):
        nodes |= read_tree(client, f"{path.rstrip('/')}/{name}")
    return nodes


def read_answers(clients):
    time.sleep(3)  # Until the containers and TTL nodes that are over have gone.
    zxid = clients[0].sync()
    return {"zxid": zxid, "nodes": read_tree(clients[0]),
            "sessions": [{"id": one.session, "password": one.password.hex()} for one in clients]}


def record(ensemble, out):
    rng = random.Random(38)
    files = ensemble.folders[0] / "version-2"
    ensemble.start()
    client = ensemble.client()
    create_every_kind(client, "/early")
    client.pipeline([wire.create(path) for path in ("/churn", "/still", "/dropped", "/dropped/a")]
                    + [wire.create(f"/still/{n}") for n in range(12)])
    client.call(wire.reconfig(leaving="3"))
    clients = [client, churn(ensemble, rng, 6)]
    first = read_answers(clients)
    shutil.copytree(files, out / "first")

    ensemble.stop()
    ensemble.start("snapshot.compression.method=gz")
    clients = [ensemble.client(session=one.session, password=one.password) for one in clients]
    clients.pop().close()
    client = clients[0]
    client.multi(wire.delete("/dropped/a"), wire.delete("/dropped"))
    clients.append(churn(ensemble, rng, 6))
    create_every_kind(clients[1], "/late")
    second = read_answers(clients)
    ensemble.stop()
    shutil.copytree(files, out / "second")

    ensemble.start()
    client = ensemble.client()
    second["next"] = {path: client.create(f"{path.rstrip('/')}/next-", flags=wire.SEQUENTIAL)
                      for path, node in second["nodes"].items()
                      if not node["stat"].owner and not path.startswith("/zookeeper")}
    for name, answers in (("first", first), ("second", second)):
        (out / name / "answers.json").write_text(json.dumps(answers))


def without_owner(member):
    member.uid = member.gid = member.mtime = 0
    member.uname = member.gname = ""
    return member


def main():
    with tempfile.TemporaryDirectory() as scratch:
        folder = pathlib.Path(scratch)
        ensemble = Ensemble(sys.argv[1], folder)
        try:
            record(ensemble, folder)
        finally:
            ensemble.stop()
        with tarfile.open(ARCHIVE, "w:xz") as archive:
            for name in ("first", "second"):
                archive.add(folder / name, name, filter=without_owner)


if __name__ == "__main__":
    main()
