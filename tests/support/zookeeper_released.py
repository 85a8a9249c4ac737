"""The ZooKeeper part of the archives of tests/released/released.py, since feature level 8."""

import zookeeper_wire as wire
from server_process import free_port
from zookeeper_client import code_of, connect

NODE = "/v1/zookeeper/node?path="
LONG = "/app/" + "n" * 900
LOGIN = "ZooKeeper: log in, read and take a sequence number"
# A restore ends sessions, and another cluster cannot unseal passwords.
NOT_RESTORED = [NODE + "/held/ephemeral", "/v1/zookeeper/sessions", LOGIN]
READS = [NODE + path for path in ("/app", "/app/null", "/app/private", "/app/container",
                                  "/app/ttl", LONG)]
READS += ["/v1/zookeeper/identities", *NOT_RESTORED]


def open_port(server):
    port = free_port()
    server.config["ports"] = {**server.config.get("ports", {}), "zookeeper": port}
    server.config["zookeeper"] = {"max_session_timeout": "10m"}
    server.zookeeper_address = f"127.0.0.1:{port}"


def fill(server):
    server.change("PUT", "/v1/acl/policy", {
        "Name": "znodes", "Rules": 'znode_prefix "/" { policy = "write" }'})
    token = server.change("PUT", "/v1/acl/token", {"Policies": [{"Name": "znodes"}]}).json()
    server.change("PUT", "/v1/zookeeper/identity?name=sasl:carol",
                  {"Password": "secret", "AccessorID": token["AccessorID"]})
    client = connect(server.zookeeper_address, timeout_ms=600_000)
    client.sasl("carol", "secret")
    client.multi(wire.create("/app", bytes(range(256))), wire.create("/app/null", None),
                 wire.create(LONG, b"long"), wire.create("/held"), wire.create("/queue"))
    client.create("/app/private", b"for carol", acl=[(wire.ALL, "auth", "")])
    client.set_acl("/app/private", [(wire.ALL, "sasl", "carol"), (wire.READ, "ip", "10.0.0.0/8")])
    client.create("/app/container", flags=wire.CONTAINER)
    client.create("/app/ttl", ttl_ms=2**40 - 1)
    client.create("/held/ephemeral", b"mine", wire.EPHEMERAL)
    client.set(LONG, b"changed")
    for _ in range(3):
        client.delete(client.create("/queue/", flags=wire.SEQUENTIAL))
    client.drop()


def log_in(server):
    """It changes nothing: the multi names the next sequence number, and fails afterwards."""
    with connect(server.zookeeper_address) as client:
        client.sasl("carol", "secret")
        return {"data": client.get("/app/private")[0].decode(),
                "next": code_of(client.multi, wire.create("/queue/", flags=wire.SEQUENTIAL),
                                wire.check("/queue/0000000003", 1))}
