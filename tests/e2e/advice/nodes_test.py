"""The advice about one node: its host, configuration, space and clients."""

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import threading
import unittest

from following import AdviceCase, configure, follows, full_run, restart
from http_client import Connection
from server_process import free_port
from waiting import eventually

CLIENT = "127.0.0.7"


class Nodes(AdviceCase):
    def connect(self) -> socket.socket:
        return self.enterContext(
            socket.create_connection(("127.0.0.1", self.node.http_port), 60, (CLIENT, 0)))

    @follows("agent_cut_off", "config_invalid", "restart_needed")
    def test_a_server_and_an_agent_each_get_their_own_unit(self) -> None:
        server = self.start()
        agent = self.node = self.site.add_agent("host")
        agent.formation = list
        agent.start(wait=False)
        self.follow("agent_cut_off", ADDRESS=server.join_address)
        self.ends("agent_cut_off")
        del agent.formation

        for node in (agent, server):
            self.node = node
            etc = {"/etc/conclave": configure(node, data_dir=node.data_dir, bind_addr="127.0.0.1",
                                              log_level="loud")}
            node.signal(signal.SIGHUP)
            self.follow("config_invalid", shows="loud", codes=(1,), **etc)
            configure(node, log_level="info")
            self.follow("config_invalid", **etc)
            self.ends("config_invalid")

            node.ports["dns"] = free_port()
            self.reload()
            self.follow("restart_needed")
            self.ends("restart_needed")

    @follows("agent_not_responding", "host_config_invalid", "client_limited",
             "key_quota_nearly_reached")
    def test_a_stopped_server_and_limits(self) -> None:
        server = self.prepare(storage={"key_quotas": {"a/": {"keys": 1}}})
        file = configure(server, data_dir=server.data_dir, bind_addr="127.0.0.1", log_level="loud")
        self.doctor_flags.append(f"-config={file}")
        self.follow("agent_not_responding", shows="inactive")
        self.follow("host_config_invalid", shows="loud", codes=(1,))
        restart(server, log_level="info")
        self.ends("agent_not_responding", "host_config_invalid")

        self.site.write("a/1", "full")
        self.find("key_quota_nearly_reached")
        configure(server, storage={"key_quotas": {"a/": {"keys": 10}}})
        self.follow("key_quota_nearly_reached")
        self.shell("conclave operator clients limit -cpu=90% 127.0.0.1")
        self.follow("client_limited")
        self.ends("key_quota_nearly_reached", "client_limited")

    @full_run
    @follows("host_config_unreadable", "host_file_owner")
    def test_files_of_root(self) -> None:
        server = self.start()
        file = configure(server, data_dir=server.data_dir, bind_addr="127.0.0.1")
        file.chmod(0o600)
        data = self.folder / "data"
        (data / "stray").mkdir(parents=True)
        shutil.chown(data, "nobody")
        self.doctor_flags = [f"-config={file}", f"-data-dir={data}"]
        for rule in ("host_config_unreadable", "host_file_owner"):
            self.follow(rule)
            self.ends(rule)

    @full_run
    @follows("disk_low", "disk_reserve_reached", "writes_refused", "no_room_for_snapshot")
    def test_a_small_disk_is_enlarged(self) -> None:
        disk = self.folder / "disk"
        disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1g", "none", disk], check=True)
        self.addCleanup(subprocess.run, ["umount", disk], check=True)
        server = self.prepare()
        server.data_dir = str(disk / "data")
        server.start()
        for number in range(60):
            self.site.must("PUT", f"/v1/kv/fill/{number}", bytes(500_000))
        restart(server)
        restart(server, storage={"free_space_min_bytes": shutil.disk_usage(disk).free - (15 << 20)})
        self.follow("no_room_for_snapshot", shows=str(disk))
        restart(server, storage={"free_space_min_bytes": 3 << 30})
        for rule in ("disk_low", "disk_reserve_reached"):
            self.follow(rule, shows=str(disk))
        eventually(lambda: server.put("/v1/kv/a", os.urandom(9)).status != 200, "writes succeed")
        self.follow("writes_refused", shows="free on disk")
        subprocess.run(["mount", "-o", "remount,size=8g", disk], check=True)
        self.ends("disk_low", "disk_reserve_reached", "writes_refused", "no_room_for_snapshot")

    @full_run
    @follows("quota_nearly_reached", "quota_reached")
    def test_keys_fill_the_quota(self) -> None:
        server = self.start(storage={"quota_bytes": 80 << 20})
        value = os.urandom(400 << 10)
        for number in range(186):
            self.site.must("PUT", f"/v1/kv/fill/{number}", value)
        self.find("quota_nearly_reached", says="/v1/kv")
        restart(server, storage={"quota_bytes": 64 << 20})
        self.find("quota_reached", says="/v1/kv")
        for rule, prefix in (("quota_reached", "fill/1"), ("quota_nearly_reached", "fill/")):
            self.follow(rule, PREFIX=prefix)
            self.ends(rule)

    @follows("client_fills_pool", "client_fills_jobs")
    def test_a_client_leaks(self) -> None:
        self.start(limits={"http_max_conns_per_client": 30})
        connections = [self.connect() for _ in range(25)]
        self.follow("client_fills_pool", shows=CLIENT)
        for connection in connections:
            connection.close()
        self.ends("client_fills_pool")

        for number in range(750):
            self.site.must("PUT", f"/v1/once/run-{number}?per=24h&ttl=1h", "")
        self.follow("client_fills_jobs", NAME="run-0")
        self.ends("client_fills_jobs")

    @full_run
    @follows("connections_refused", "memory_budget_spent")
    def test_a_client_takes_too_much(self) -> None:
        self.start(limits={"http_max_conns_per_client": 30, "memory_budget_bytes": "2MB"})
        self.site.must("PUT", "/v1/kv/large", os.urandom(400 << 10))
        connections = [self.connect() for _ in range(40)]
        for connection in connections:
            with contextlib.suppress(ConnectionError):
                connection.sendall(b"GET /v1/kv/large HTTP/1.1\r\nHost: localhost\r\n\r\n" * 30)
        self.follow("connections_refused", shows=f"{CLIENT}.*http_max_conns_per_client")
        self.follow("memory_budget_spent", shows=CLIENT)
        for connection in connections:
            connection.close()
        self.ends("connections_refused", "memory_budget_spent")

    @full_run
    @follows("client_dominates")
    def test_a_busy_client_is_limited(self) -> None:
        server = self.start(performance={"front_threads": 0})
        for number in range(200):
            self.site.must("PUT", f"/v1/kv/many/{number}", "x")
        is_over = threading.Event()

        def read() -> None:
            with Connection(server.address, source=CLIENT, timeout=None) as link:
                while not is_over.is_set():
                    link.request("PUT", "/v1/txn", '[{"KV": {"Verb": "get-tree", "Key": "many"}}]')
        for _ in range(32):
            reader = threading.Thread(target=read)
            reader.start()
            self.addCleanup(reader.join)
        self.addCleanup(is_over.set)
        self.assertIn(CLIENT, self.follow("client_dominates"))
        self.ends("client_dominates")

    @full_run
    @follows("writes_slow")
    def test_slow_writes(self) -> None:
        server = self.start(is_faulty=True)
        server.get("/v1/operator/problems")
        server.delay_syncs(1200)
        self.site.write("a", "b")
        self.follow("writes_slow", shows=server.node)
        server.delay_syncs(0)
        self.ends("writes_slow")

    @full_run
    @follows("audit_log_failing")
    def test_the_audit_log_has_no_collector(self) -> None:
        collector = f"127.0.0.1:{free_port()}"
        server = self.start(audit={"enabled": True, "sink": {
            "far": {"type": "http", "url": f"http://{collector}/"}}})
        server.put("/v1/kv/a", "b")
        self.follow("audit_log_failing", shows="(?i)audit.*refused")
        restart(server, audit={"enabled": True})
        self.site.write("a", "c")
        self.ends("audit_log_failing")


if __name__ == "__main__":
    unittest.main()
