"""The installed Prometheus with a consul_sd_configs job, unmodified: its targets follow the
catalog.

Oracle: Prometheus' own /api/v1/targets.

Debian's Prometheus is built without this discovery. There, Prometheus' own discovery code from the
Go module proxy runs as a separate program (go/discovery/main.go) and writes its results to a file
that Prometheus reads.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import prometheus
from go_build import go_build
from server_process import ServerProcess

HERE = pathlib.Path(__file__).resolve().parent
prometheus.require()

DISCOVERY = {
    "consul_sd_configs": "{{server: {server}, tags: [scraped], refresh_interval: 1s}}",
    "file_sd_configs": "{{files: [{file}], refresh_interval: 1s}}",
}
CONFIG = """
global:
  scrape_interval: 1s
scrape_configs:
  - job_name: conclave
    {kind}: [{discovery}]
    relabel_configs:
      - source_labels: [__meta_consul_service]
        target_label: service
      - source_labels: [__meta_consul_tags]
        target_label: tags
      - source_labels: [__meta_consul_node]
        target_label: node
      - source_labels: [__meta_consul_dc]
        target_label: dc
      - source_labels: [__meta_consul_health]
        target_label: health
      - source_labels: [__meta_consul_service_metadata_path]
        regex: (.+)
        target_label: __metrics_path__
"""


def knows_consul():
    """Whether the installed Prometheus was built with this discovery."""
    with tempfile.NamedTemporaryFile("w", suffix=".yml") as config:
        config.write("scrape_configs: [{job_name: a, consul_sd_configs: [{server: a}]}]")
        config.flush()
        checked = subprocess.run(["promtool", "check", "config", config.name],
                                 capture_output=True, check=False)
        return checked.returncode == 0


def build_discovery():
    """Builds the separate discovery program."""
    if not shutil.which("go"):
        print("skipped: this Prometheus has no consul_sd_configs, and there is no Go toolchain")
        sys.exit(77)
    program = pathlib.Path(os.environ["CONCLAVE_CLIENT_DIR"], "go", "discovery")
    program.parent.mkdir(parents=True, exist_ok=True)
    built = go_build(HERE / "go" / "discovery", program)
    if built.returncode != 0:
        sys.exit(f"go build failed:\n{built.stderr}")
    return program


class Prometheus(prometheus.Prometheus):
    """Prometheus with this server as its source. `discovery` is the separate program, or None if
    Prometheus has its own."""

    def __init__(self, server, discovery):
        super().__init__()
        found = pathlib.Path(self.scratch, "found.json")
        words = {"server": server, "file": found}
        job = DISCOVERY["consul_sd_configs"].format(**words)
        if discovery:
            self.start(discovery, self.write("job.yml", job), found)
            job = DISCOVERY["file_sd_configs"].format(**words)
        kind = "file_sd_configs" if discovery else "consul_sd_configs"
        self.run(CONFIG.format(kind=kind, discovery=job))

    def targets(self):
        """The active targets; none while Prometheus starts."""
        found = self.ask("targets", state="active")
        return found["activeTargets"] if found else []

    def wait_for_targets(self, expected, what):
        """Waits until `view` of the targets is as expected; returns the targets."""
        def look():
            targets = self.targets()
            are_those = sorted(what(target) for target in targets) == sorted(expected)
            return (targets,) if are_those else None
        return self.wait_for(look, lambda: f"{expected}, but {self.targets()}")[0]


def address(target):
    return target["discoveredLabels"]["__address__"]


def label(name):
    return lambda target: target["labels"].get(name, "")


class PrometheusTest(unittest.TestCase):
    def test_targets_appear_change_and_disappear(self):
        with ServerProcess() as server:
            found = Prometheus(server.address, PROGRAM)
            self.addCleanup(found.close)
            self.follow(server, found)

    def follow(self, server, found):
        def register(identity, port, tags=("scraped",), **more):
            body = {"ID": identity, "Name": "web", "Address": "127.0.0.1", "Port": port,
                    "Tags": list(tags), **more}
            self.assertEqual(server.put("/v1/agent/service/register", body).status, 200)

        # Instances appear, but only those with the tag.
        register("web-1", server.http_port, Meta={"path": "/metrics"})
        register("hidden", 1, tags=("quiet",))
        [target] = found.wait_for_targets([f"127.0.0.1:{server.http_port}"], address)
        labels = target["labels"]
        self.assertEqual((labels["service"], labels["tags"], labels["node"], labels["dc"],
                          labels["health"]), ("web", ",scraped,", "test-node", "dc1", "passing"))
        # It scrapes the target that it was given: the server itself.
        found.wait_for_targets(["up"], lambda target: target["health"])

        register("web-2", 2)
        found.wait_for_targets([f"127.0.0.1:{server.http_port}", "127.0.0.1:2"], address)

        # Port, tags and health change.
        register("web-2", 3, tags=("scraped", "v2"))
        found.wait_for_targets([f"127.0.0.1:{server.http_port}", "127.0.0.1:3"], address)
        found.wait_for_targets([",scraped,", ",scraped,v2,"], label("tags"))
        server.put("/v1/agent/service/maintenance/web-2?enable=true")
        found.wait_for_targets(["passing", "maintenance"], label("health"))

        # Instances disappear.
        server.put("/v1/agent/service/deregister/web-2")
        found.wait_for_targets([f"127.0.0.1:{server.http_port}"], address)
        server.put("/v1/agent/service/deregister/web-1")
        found.wait_for_targets([], address)


if __name__ == "__main__":
    PROGRAM = None if knows_consul() else build_discovery()
    if "--fetch" not in sys.argv:
        unittest.main()
