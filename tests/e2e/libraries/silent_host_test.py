"""A waiter sends nothing for hours, so only keepalives reveal that its agent's host has died."""

import pathlib
import socket
import subprocess
import tempfile
import unittest

from faulty_proxy import reply
from holders import COMMAND, SOURCES, Holder, build
from hosts import enter_own_network, ip
from server_process import ServerProcess
from waiting import DEADLINE_S, eventually

DOOMED = "10.77.1.1"


class SilentHost(unittest.TestCase):
    def test_a_library_moves_to_its_next_address(self) -> None:
        scratch = self.enterContext(tempfile.TemporaryDirectory())
        clients = [build(language, scratch) for language in SOURCES]
        server = self.enterContext(ServerProcess(dev=True))
        ip("addr", "add", DOOMED, "dev", "lo")
        listener = self.enterContext(socket.create_server((DOOMED, 8500)))
        listener.settimeout(DEADLINE_S)
        holders = []
        for client in clients:
            holders.append(self.enterContext(Holder(
                client, pathlib.Path(scratch, "log"), {}, name=client.name, ttl=3600,
                addresses=[f"{DOOMED}:8500", server.address])))
            for response in (reply(409, "taken"), b""):
                link = self.enterContext(listener.accept()[0])
                link.recv(4096)
                link.sendall(response)
        eventually(lambda: probed_connections(f"{DOOMED}:8500") == len(holders))
        ip("addr", "del", f"{DOOMED}/32", "dev", "lo")
        for holder in holders:
            with self.subTest(holder.client.name):
                holder.finish()
                holder.expect("done")

    def test_a_waiting_command_sends_keepalives(self) -> None:
        log = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "log")
        server = self.enterContext(ServerProcess(dev=True))
        server.put("/v1/lock/a?ttl=1h")
        with Holder(COMMAND, log, {"CONSUL_HTTP_ADDR": server.address}, name="a", ttl=20):
            eventually(lambda: probed_connections(server.address), "no keepalive timer")


def probed_connections(address: str) -> int:
    return subprocess.check_output(["ss", "-tno", "dst", address], text=True).count("keepalive")


if __name__ == "__main__":
    enter_own_network()
    unittest.main()
