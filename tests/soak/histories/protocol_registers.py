"""One key on the etcd port, one on the ZooKeeper port, and one that is also used from the other
datacenter. Each key's history must be linearizable."""

import functools
import time

from clients.keyspaces import ConsulClient, EtcdClient, Failed, ZooKeeperClient, insist
from histories.linearizable import check_linearizable

CLIENTS = 3


class ProtocolRegisters:
    def __init__(self, run):
        self.run, self.history = run, []
        self.protocols = {"etcd": EtcdClient, "zookeeper": ZooKeeperClient}
        if run.site.other:
            self.protocols["remote"] = functools.partial(ConsulClient, run.cluster.token, "dc1")

    def start(self):
        for protocol in self.protocols:
            for number in range(CLIENTS):
                self.run.spawn(self.work, protocol, number)

    def work(self, protocol, number):
        run, rnd = self.run, self.run.random(f"{protocol} register {number}")
        is_remote = protocol == "remote" and number > 0
        with self.protocols[protocol]() as client:
            while not run.stopping.is_set():
                server = run.site.other.servers[0] if is_remote else run.any_server(rnd)
                try:
                    rnd.choice((self.read, self.write))(server, client, protocol, number)
                except Failed:
                    number += CLIENTS  # A write may still be applied, so the client gets a new id.
                    run.pause(rnd, 0.3)
                run.pause(rnd, 0.15)

    def begin(self, server, protocol, number):
        return {"k": f"{self.run.phase}-{protocol}", "c": number, "w": server.node,
                "s": time.monotonic_ns()}

    def read(self, server, client, protocol, number):
        entry = self.begin(server, protocol, number)
        value = client.get(server, entry["k"]).value
        self.history.append({**entry, "o": "get", "v": value, "t": time.monotonic_ns()})

    def write(self, server, client, protocol, number):
        entry = {**self.begin(server, protocol, number), "o": "put", "v": self.run.next_value(),
                 "u": True}
        try:
            client.put(server, entry["k"], entry["v"])
            entry["u"] = False
        finally:
            self.history.append({**entry, "t": time.monotonic_ns()})

    def check(self, facts):
        for protocol, connect in self.protocols.items():
            with connect() as client:
                insist(self.run.cluster, self.read, client, protocol, 0)
        check_linearizable(self.run, self.history)
        facts["protocol_history"] = len(self.history)
