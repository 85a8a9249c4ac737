"""A server and an agent with access control, for tests that compare their answers."""

import unittest

from closed_server import MANAGER
from datacenters import Datacenter
from dns_tools import dig
from waiting import eventually

TOKENS = dict.fromkeys(("initial_management", "agent", "dns", "config_file_service_registration"),
                       MANAGER)
HEADERS = {"X-Consul-Token": MANAGER}


class ClosedSite(unittest.TestCase):
    def start(self, of_server, of_agent):
        acl = {"enabled": True, "default_policy": "deny", "tokens": TOKENS}
        self.site = Datacenter("dc1", config={"acl": acl})
        self.addCleanup(self.site.close)
        self.site.token = MANAGER
        self.server = self.site.members[0]
        self.server.extra.update(of_server)
        self.server.start(wait=False)
        self.site.wait_until_complete()
        self.agent = self.site.add_agent("agent", of_agent).start(wait=False)
        eventually(lambda: self.read("/v1/health/node/agent"), "the agent is not listed", self.site)

    def read(self, target):
        return self.site.must("GET", target).json()

    def expect_dns(self, name, kind, wanted, nodes=None):
        """Waits for these addresses, or for these ports of SRV records."""
        for node in nodes or (self.server, self.agent):
            def found(port=node.ports["dns"]):
                records = dig(port, name + ".consul", kind, "+tcp").answer
                return sorted(words[6 if kind == "SRV" else 4] for words in records)
            eventually(lambda found=found: found() == wanted,
                       f"{node.node}: {name} {kind} is not {wanted}", self.site)
