"""The advice about the ports for etcd, ZooKeeper and xDS."""

import pathlib
import re
import signal
import socket
import subprocess
import tarfile
import unittest

import xds_wire
from cluster import Member
from etcd_client import Etcd, EtcdCluster, code_of, open_etcd_port
from following import AdviceCase, follows, full_run, restart
from server_process import free_port
from waiting import eventually
from xds_client import AdsClient
from zookeeper_client import connect, open_zookeeper_port

ENSEMBLE = pathlib.Path(__file__).parents[1] / "zookeeper" / "data" / "ensemble.tar.xz"


class Protocols(AdviceCase):
    def serve(self) -> Member:
        server = self.prepare()
        open_etcd_port(server)
        open_zookeeper_port(server)
        return server.start()

    def tls_block(self, created: str) -> dict[str, str]:
        """The settings for the files that `tls cert create` has named."""
        certificate, key = re.findall(r"Saved (\S+)", created)
        return {"cert_file": f"{self.folder}/{certificate}", "key_file": f"{self.folder}/{key}",
                "ca_file": f"{self.folder}/consul-agent-ca.pem"}

    @follows("etcd_alarm", "zookeeper_import_unfinished")
    def test_an_alarm_and_an_import_from_zookeeper(self) -> None:
        server = self.serve()
        with Etcd(server.etcd_address) as etcd:
            etcd.call("Alarm", action="ACTIVATE", alarm="NOSPACE", memberID=1)
        self.follow("etcd_alarm", shows="NOSPACE")
        self.follow("etcd_alarm", quoted="disarm")
        self.ends("etcd_alarm")

        with tarfile.open(ENSEMBLE) as files:
            files.extractall(self.folder)
        for way in ({"quoted": "-abort"}, {"DIRECTORY": "first"}):
            self.site.must("PUT", "/v1/zookeeper/import", {"Begin": True})
            self.follow("zookeeper_import_unfinished", **way)
            self.ends("zookeeper_import_unfinished")

    @full_run
    @follows("etcd_import_unfinished")
    def test_an_import_from_etcd_is_interrupted(self) -> None:
        rule, destination = "etcd_import_unfinished", self.serve().etcd_address
        source = self.enterContext(EtcdCluster(1)).members[0].etcd_address
        old, new = self.enterContext(Etcd(source)), self.enterContext(Etcd(destination))

        def copy(line: str, key: str, last_signal: int) -> None:
            old.put(key, "value")
            log = self.folder / key
            with log.open("w") as out, subprocess.Popen(line.split(), stdout=out, stderr=out,
                                                        env=self.environment(self.node)) as process:
                try:
                    eventually(lambda: "kill -USR1" in log.read_text(), "it does not copy")
                finally:
                    process.send_signal(last_signal)
        first_try = f"conclave import etcd -sync etcd://{source}"
        eventually(lambda: self.node.get("/v1/etcd/status").json()["Enabled"], "no etcd port")
        copy(first_try, "a", signal.SIGKILL)
        self.follow(rule, quoted="-abort")
        self.ends(rule)
        copy(first_try, "b", signal.SIGKILL)
        copy(self.command_of(rule, SOURCE=source), "c", signal.SIGUSR1)
        self.ends(rule)
        self.assertTrue(new.get("c"))

    @full_run
    @follows("zookeeper_users_unprotected", "zookeeper_identity_unpermitted",
             "zookeeper_clients_unpermitted", "zookeeper_identity_broken",
             "etcd_clients_unpermitted")
    def test_clients_get_permissions(self) -> None:
        server = self.serve()
        self.shell("echo pw | conclave zookeeper identity set -password-file - sasl:kafka")
        kafka = self.enterContext(connect(server.zookeeper_address))
        kafka.sasl("kafka", "pw")
        said = self.follow("zookeeper_users_unprotected")
        self.site.token = re.search(r"CONSUL_HTTP_TOKEN=(\S+)", said)[1]
        self.ends("zookeeper_users_unprotected")

        self.shell("conclave cluster secure")
        accessor = self.site.new_token("zk", 'znode_prefix "" { policy = "write" }')["AccessorID"]
        self.follow("zookeeper_identity_unpermitted", shows="sasl:kafka")
        self.follow("zookeeper_clients_unpermitted", ACCESSOR=accessor, NAME="sasl:kafka")
        self.ends("zookeeper_identity_unpermitted", "zookeeper_clients_unpermitted")
        kafka.create("/works")

        self.site.must("DELETE", f"/v1/acl/token/{accessor}")
        self.follow("zookeeper_identity_broken", shows="sasl:kafka")
        self.shell("conclave zookeeper identity delete sasl:kafka")
        self.ends("zookeeper_identity_broken")

        with Etcd(server.etcd_address) as etcd:
            self.assertNotEqual(code_of(etcd.put, "a"), "OK")
            said = self.follow("etcd_clients_unpermitted", NAME="etcd-clients")
        with Etcd(server.etcd_address, re.search(r"SecretID: +(\S+)", said)[1]) as etcd:
            etcd.put("a")
            self.ends("etcd_clients_unpermitted")

    @full_run
    @follows("etcd_port_missing", "zookeeper_port_missing",
             lasting=("zookeeper_sessions_expiring",))
    def test_missing_ports_and_lost_sessions(self) -> None:
        server = self.serve()
        for _ in range(11):
            connect(server.zookeeper_address, timeout_ms=4000).drop()
        self.follow("zookeeper_sessions_expiring", shows="ZooKeeper: ")
        self.site.expect = 0
        second = self.site.add("second").start()
        for rule, open_port in (("etcd_port_missing", open_etcd_port),
                                ("zookeeper_port_missing", open_zookeeper_port)):
            self.find(rule, says="second")
            open_port(second)
            self.follow(rule, on=second)
            self.ends(rule)

    @full_run
    @follows("etcd_port_cleartext", "client_ca_unused", "etcd_certificates_bypassed",
             "zookeeper_port_cleartext")
    def test_exposed_ports_get_tls(self) -> None:
        self.assertEqual([name for _, name in socket.if_nameindex()], ["lo"], "use a namespace")
        exposed = "192.0.2.1"
        subprocess.run(["ip", "address", "add", exposed, "dev", "lo"], check=True)
        server = self.prepare()
        server.arguments = ["-bind", exposed]
        open_etcd_port(server)
        open_zookeeper_port(server)
        restart(server, addresses={"etcd": exposed, "zookeeper": exposed})
        self.shell("conclave tls ca create")

        tls = {"etcd": self.tls_block(self.follow("etcd_port_cleartext"))}
        restart(server, tls=tls)
        self.ends("etcd_port_cleartext")
        self.find("client_ca_unused")
        tls["etcd"]["verify_incoming"] = True
        self.follow("client_ca_unused")
        self.ends("client_ca_unused")

        said = self.follow("etcd_certificates_bypassed")
        self.site.token = re.search(r"CONSUL_HTTP_TOKEN=(\S+)", said)[1]
        self.ends("etcd_certificates_bypassed")
        tls["zookeeper"] = self.tls_block(self.follow("zookeeper_port_cleartext"))
        server.ports["zookeeper_tls"] = server.ports.pop("zookeeper")
        restart(server)
        self.ends("zookeeper_port_cleartext")

    @full_run
    @follows("grpc_port_unavailable", "xds_updates_rejected", "xds_name_ambiguous",
             lasting=("xds_limit_reached",))
    def test_the_grpc_port(self) -> None:
        server = self.prepare()
        port = server.ports["grpc"] = free_port()
        with socket.create_server(("127.0.0.1", port)):
            server.start()
            self.follow("grpc_port_unavailable", shows=f"{port}.*in use")
        self.ends("grpc_port_unavailable")

        with AdsClient(f"127.0.0.1:{port}") as client:
            client.rejection = "not to my taste"
            client.subscribe(xds_wire.ENDPOINTS, ["web"])
            self.follow("xds_updates_rejected", shows=client.rejection)
        self.ends("xds_updates_rejected")
        for name in ("web", "v2.web"):
            server.put("/v1/agent/service/register", {"Name": name, "Port": 1, "Tags": ["v2"]})
        with AdsClient(f"127.0.0.1:{port}") as client:
            client.subscribe(xds_wire.ENDPOINTS, ["v2.web"])
            self.follow("xds_name_ambiguous", shows='name="v2.web"')
            client.subscribe(xds_wire.ENDPOINTS, ["v2.web.service.consul"])
            self.ends("xds_name_ambiguous")
        with AdsClient(f"127.0.0.1:{port}") as client:
            client.subscribe(xds_wire.ENDPOINTS, [str(number) for number in range(20_000)])
            self.follow("xds_limit_reached", shows="client=127.0.0.1 .*20000 names")


if __name__ == "__main__":
    unittest.main()
