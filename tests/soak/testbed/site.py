"""Everything that a run starts: the cluster under test, a second datacenter, a proxy and the
backup destination."""

import base64
import itertools
import os
import shutil
import time

from testbed.datacenter import Datacenter
from testbed.host import Endpoint
from testbed.proxies import PROXIES, start_proxy
from thresholds import seconds_of

# Sessions belong to this catalog node, so that they outlive every real one.
CLIENT_NODE = "clients"


class Site:
    def __init__(self, plan, options, client_rules):
        self.traits, self.client_rules = plan.traits, client_rules
        self.thresholds, self.seconds = plan.thresholds, seconds_of(plan.thresholds)
        self.before_shutdown = lambda host: None  # Called before a node is asked to stop.
        self.patience, self.out, self.scratch = options.patience, options.out, options.scratch
        self.binary, self.old_binary = options.binary, options.old_binary
        self.program = self.old_binary if "previous" in plan.traits else self.binary
        self.faulty_hardware = shutil.copy(options.faulty_hardware, self.scratch)
        self.has_disks = any(event.needs_root for event in plan.events())
        self.encrypt_key = new_key() if "encrypted" in plan.traits else ""
        self.destination = self.scratch / "backups"
        self.host_numbers = itertools.count(1)
        self.hosts = []  # Every host that this run has had.
        self.crashes = []  # The last words of processes that had crashed when they were stopped.
        self.cluster = self.other = self.entrances = self._spare = self._staging = None
        self.client_token = ""
        self.has_two_events = False  # True while two events are under way at once.
        self.operator_errors = []  # Failures of commands and requests that no fault explains.
        self._turns = itertools.count()

    @staticmethod
    def note(text):
        """Adds to the run's log. The time has the same zone as in the nodes' logs."""
        print(f"{time.strftime('%H:%M:%S', time.gmtime())} {text}", flush=True)

    def new_cluster(self, prefix=""):
        """Starts a cluster that clients do not use yet."""
        size = 1 if "single" in self.traits else 5 if "five" in self.traits else 3
        cluster = Datacenter(self, "dc1", size, 2, prefix)
        if "guide" in self.traits:
            return cluster.set_up()
        return cluster.start("secured" in self.traits)

    def adopt(self, cluster):
        """Sends the clients to this cluster, and sets up what a backup does not hold."""
        cluster.must("PUT", "/v1/catalog/register", {"Node": CLIENT_NODE, "Address": "::1"})
        self.cluster = cluster
        if cluster.token and not self.client_token:
            self.issue_client_token()
        if "backups" in self.traits:
            self.schedule_backups()
        if "federated" in self.traits:
            self.other = self.other or Datacenter(self, "dc2", 1, 1, "far-").start(cluster.token)
            self.link()
        self.entrances = self.open_entrances()

    def issue_client_token(self):
        self.client_token = self.cluster.new_token(self.client_rules)["SecretID"]

    def schedule_backups(self):
        self.cluster.operate("backup", "schedule", "-to", self.destination, "-interval", "30m",
                             "-ship-interval", "200ms")

    def link(self):
        """Links dc2, with dc1 as the primary, and mirrors a prefix of dc2."""
        token = self.cluster.operate("cluster", "link-token").split()[0]
        self.other.operate("cluster", "link", "-accept-clashes", token)
        self.cluster.must("PUT", "/v1/kv/linked?dc=dc2")
        self.mirror()

    def mirror(self):
        source = ["-from", "dc2", *(["-source-token", self.other.token] * bool(self.other.token))]
        if self.cluster.must("GET", "/v1/operator/datacenters").json()["Mirrors"]:
            self.cluster.operate("mirror", "resync", *source)
        else:
            self.cluster.operate("mirror", "add", "-overwrite", *source, "kv:mirrored/*")

    def open_entrances(self):
        if "remote" in self.traits:
            address = start_proxy("nginx", self.other.agents[0], self.scratch, "dc1")
        elif proxies := self.traits.intersection(PROXIES):
            address = start_proxy(min(proxies), self.agent, self.scratch)
        else:
            return self.cluster.servers if "direct" in self.traits else [self.agent]
        proxy = Endpoint(self.cluster, "proxy", address)
        self.cluster.wait(lambda: proxy.ask("PUT", "/v1/kv/settled").is_true(), "no proxy")
        return [proxy]

    @property
    def agent(self):
        return self.cluster.agents[0]

    def entrance(self):
        """The HTTP port for a client's next request."""
        entrances = list(self.entrances)
        return entrances[next(self._turns) % len(entrances)]

    def headers(self):
        return {"X-Consul-Token": self.client_token} if self.client_token else {}

    def spare(self):
        """A separate cluster of one server, into which backups are restored for inspection."""
        self._spare = self._spare or Datacenter(self, "dc1", 1, prefix="spare-").start()
        return self._spare

    def staging(self) -> Datacenter:
        """A secured cluster of one server, which the operator confuses with the one under test."""
        self._staging = self._staging or Datacenter(self, "dc1", 1, prefix="staging-").start(True)
        return self._staging

    def hosts_behind(self, entrance: Endpoint) -> list[Endpoint]:
        """The nodes that a client of this entrance cannot do without."""
        if "remote" in self.traits:
            return self.other.nodes()
        return [entrance if entrance in self.hosts else self.agent]


def new_key():
    return base64.b64encode(os.urandom(32)).decode()
