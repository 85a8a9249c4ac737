"""The row of links and mirrors. It has a small second datacenter of its own."""

from datacenters import Datacenter
from site_under_test import PATIENT
from workloads import Workload

SOURCE_TOKEN = "7d1e4b52-96c0-4f3a-8b65-2a9c0e7f1d48"
WITH_ACL = {"acl": {"enabled": True, "default_policy": "allow",
                    "tokens": {"initial_management": SOURCE_TOKEN}}}


class Mirrors(Workload):
    """A key that another datacenter writes arrives in its mirror, which refuses local writes."""

    rules = 'key_prefix "mirrored/" { policy = "write" }'
    source = linked_cluster = None
    written = 0

    def link(self):
        """A cluster that was rebuilt has no links, but its backup may have the mirror."""
        self.close()
        config = {**PATIENT, **(WITH_ACL if self.site.manager else {})}
        self.source = Datacenter("source", config=config).start()
        self.source.token = SOURCE_TOKEN if self.site.manager else ""
        self.source.wait_for("/v1/kv/none", status=404)
        token = self.source.operate("cluster", "link-token", "-independent").strip()
        self.site.operate("cluster", "link", token)
        if self.client.must("GET", "/v1/operator/datacenters", token=self.site.manager).json()[
                "Mirrors"]:
            self.site.operate("mirror", "resync", "-from", "source")
        else:
            self.site.operate("mirror", "add", "-from", "source", "kv:mirrored/*")
        self.linked_cluster = self.site.cluster

    def prepare(self):
        if self.linked_cluster is not self.site.cluster and not self.site.program:
            self.link()

    def step(self):
        if not self.source:
            return
        self.written += 1
        self.source.must("PUT", "/v1/kv/mirrored/n", str(self.written))
        self.soon(lambda: self.client.call("GET", "/v1/kv/mirrored/n?raw").text()
                  == str(self.written), "the mirror does not follow")
        assert self.probe(None) == 409, "a mirrored key was written"

    def probe(self, token):
        return self.client.call("PUT", "/v1/kv/mirrored/n", b"", token=token).status

    def close(self):
        if self.source:
            self.source.close()
        self.source = None
