"""A test case with one server that speaks all three protocols."""

from backed_up import BackupTest
from etcd_client import Etcd, prefix
from server_process import free_port
from zookeeper_client import ZooKeeperServer, connect


class AllProtocols(BackupTest):
    @classmethod
    def new_server(cls):
        server = ZooKeeperServer()
        port = free_port()
        server.arguments += ["-etcd-port", str(port)]
        server.etcd_address = f"127.0.0.1:{port}"
        return server

    def setUp(self):
        super().setUp()
        self.etcd = self.enterContext(Etcd(self.server.etcd_address))
        self.file = str(self.scratch / "saved.snap")

    def zookeeper(self, **options):
        client = connect(self.server.zookeeper_address, **options)
        self.addCleanup(client.drop)
        return client

    def save(self, *flags):
        self.conclave("snapshot", "save", *flags, self.file)

    def restore_file(self, *flags, code=0):
        return self.conclave("snapshot", "restore", *flags, self.file, code=code)

    def etcd_keys(self, start):
        found = self.etcd.call("Range", **prefix(start)).get("kvs", [])
        return {kv["key"]: kv.get("value", "") for kv in found}

    def session(self, **settings):
        return self.must("PUT", "/v1/session/create", settings).json()["ID"]

    def acquire(self, key, session):
        return self.must("PUT", f"/v1/kv/{key}?acquire={session}", b"").json()
