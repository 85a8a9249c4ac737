"""A plugin for pytest: kazoo's tests use the servers in ZK_ENDPOINT and start none of their own."""

import os
from types import SimpleNamespace

import kazoo.testing.harness


class Servers(list):
    def terminate(self):
        pass


SERVERS = Servers(SimpleNamespace(address=address, running=True)
                  for address in os.environ["ZK_ENDPOINT"].split(","))
kazoo.testing.harness.get_global_cluster = lambda: SERVERS
