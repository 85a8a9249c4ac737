"""Tests the web UI in Debian's Chromium against three real servers. The .mjs files in this
directory drive the browser. This file runs the servers and injects their failures.
"""

import base64
import contextlib
import json
import math
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

import zookeeper_wire as wire
from browser import browse, obstacle
from cluster import Cluster
from datacenters import Datacenters
from etcd_client import base64_of, gateway
from http_client import Connection
from sample import Filler
from server_process import ServerProcess, free_port
from waiting import eventually
from zookeeper_client import ZooKeeper, ZooKeeperCluster, ZooKeeperServer

SKIPPED = 77
# Only ends a script that hangs. Those that visit every page need minutes on a shared core.
TIMEOUT_S = 600
MANAGER = "6ae0405b-9e34-4665-b481-08e1d7a6addc"
DOCS = pathlib.Path(__file__).resolve().parents[3] / "docs"


def fill(server):
    """Loads the sample data."""
    if server.get("/ui/").status == 404:
        raise unittest.SkipTest("the program was built without the web interface")

    def request(method, path, body):
        response = server.request(method, path, body)
        assert response.status == 200, (path, response.text())
        return response.json()
    Filler(request).fill()


@contextlib.contextmanager
def watchers(server, etcd_port):
    """Keeps one watcher of each kind open."""
    with contextlib.ExitStack() as stack:
        stack.enter_context(ZooKeeper(server.zookeeper_address, timeout_ms=40_000)).add_watch("/")
        for address, method, target, body in (
                (server.address, "GET", "/v1/kv/a?index=999999&wait=10m", None),
                (server.address, "GET", "/v1/stream?on=kv:a", None),
                (f"127.0.0.1:{etcd_port}", "POST", "/v3/watch",
                 '{"create_request":{"key":"YQ=="}}')):
            stack.enter_context(Connection(address)).send(method, target, body)
        yield


class WebTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(3, {"ui_config": {"enabled": True}})
        cls.cluster.members[0].extra = {"max_query_time": "5m"}
        cls.cluster.start()
        cls.addClassCleanup(cls.cluster.close)
        cls.server = cls.cluster.leader()
        fill(cls.server)
        cls.watched = cls.start_watched_server()

    @classmethod
    def start_watched_server(cls):
        """One watcher of each kind. It starts early, so that no test waits for its samples."""
        port = free_port()
        server = cls.enterClassContext(ZooKeeperServer({"ports": {"etcd": port}}, dev=True))
        cls.enterClassContext(watchers(server, port))
        return server

    def browse(self, script, server=None):
        return browse(script, (server or self.server).address)

    def finish(self, browser, stdin=None):
        output, _ = browser.communicate(stdin, timeout=TIMEOUT_S)
        self.assertEqual(browser.returncode, 0, output)

    def test_every_page_renders_and_is_accessible(self):
        self.finish(self.browse("pages.mjs"))

    def test_the_overview_shows_the_last_hour_backups_and_verification(self):
        self.finish(self.browse("hour.mjs"))

    def test_watchers_of_every_protocol_are_sampled(self):
        kinds = ("BlockingQueries", "Streams", "EtcdWatches", "ZooKeeperWatches")

        def counted():
            points = self.watched.get("/v1/operator/recent-metrics").json()["Points"]
            return any(all(point[kind] >= 1 for kind in kinds) for point in points)
        eventually(counted, "no point has a watcher of each kind")

    def test_fast_typing_loses_no_keystrokes(self):
        self.finish(self.browse("keyboard.mjs"))

    def test_nothing_needs_a_mouse(self):
        self.finish(self.browse("reach.mjs"))

    def test_the_editor_supports_json_and_yaml(self):
        self.finish(self.browse("texts.mjs"))

    def test_a_large_folder_is_loaded_page_by_page(self):
        self.finish(self.browse("folders.mjs"))

    def test_concurrent_edits_are_not_overwritten(self):
        self.finish(self.browse("edits.mjs"))

    def test_key_changes_appear_live(self):
        self.finish(self.browse("changes.mjs"))

    def test_a_lock_can_be_force_released(self):
        self.finish(self.browse("locks.mjs"))

    def test_queues_and_runs_are_shown_and_dead_letters_retried(self):
        self.finish(self.browse("jobs.mjs"))

    def test_an_earlier_version_can_be_restored(self):
        self.finish(self.browse("history.mjs"))

    def test_a_user_logs_in_explains_a_denial_and_creates_a_token(self):
        access = {"enabled": True, "default_policy": "deny",
                  "tokens": {"initial_management": MANAGER}}
        server = ServerProcess({"ui_config": {"enabled": True}, "acl": access})
        self.addCleanup(server.close)

        def is_ready():
            try:
                token = {"X-Consul-Token": MANAGER}
                return server.get("/v1/acl/tokens", headers=token).status == 200
            except OSError:
                return False
        # The default readiness check reads the node, which requires a token here.
        server.start(wait=False)
        eventually(is_ready)
        self.finish(self.browse("access.mjs", server), MANAGER + "\n")

    def test_etcd_keys_and_leases_can_be_browsed(self):
        port = free_port()
        config = {"ui_config": {"enabled": True}, "ports": {"etcd": port}}
        with ServerProcess(config, dev=True) as server, Connection(f"127.0.0.1:{port}") as etcd:
            def call(path, **body):
                text = json.dumps(body, default=lambda data: base64.b64encode(data).decode())
                answer = etcd.request("POST", f"/v3/{path}", text)
                self.assertEqual(answer.status, 200, answer.body)
            call("lease/grant", ID=255, TTL=600)
            call("kv/put", key=b"raw\xff\0\\", value=b"k8s\0", lease=255)
            for number in range(101):
                call("kv/put", key=b"/pods/%03d" % number, value=b"<b>pod</b>")
            for key in (b"/services/web", b"/services/web", b"/services/old"):
                call("kv/put", key=key)
            call("kv/deleterange", key=b"/services/old")
            self.finish(self.browse("etcd.mjs", server))

    def test_the_search_finds_every_kind_of_object(self):
        port = free_port()
        with (ZooKeeperServer({"ports": {"etcd": port}}, dev=True) as server,
              ZooKeeper(server.zookeeper_address) as client):
            client.create("/brokers")
            client.create("/brokers/otter", b"in ZooKeeper")
            gateway(f"127.0.0.1:{port}", "/v3/kv/put",
                    {"key": base64_of("/registry/pods/otter"), "value": base64_of("in etcd")})
            self.finish(self.browse("search.mjs", server))

    def test_the_overview_presents_the_problems_that_the_servers_report(self):
        with ServerProcess(dev=True) as server:
            self.finish(self.browse("problems.mjs", server))

    def test_zookeeper_nodes_sessions_and_watches_can_be_browsed(self):
        with (ZooKeeperServer({"ui_config": {"enabled": True}}, dev=True) as server,
              ZooKeeper(server.zookeeper_address) as client):
            client.create("/a & b", b"<b>text</b>")
            for number in range(100):
                client.create(f"/a & b/{number:03}")
            client.create("/a & b/leader", b"zk\0", wire.EPHEMERAL)
            client.children("/a & b", watch=True)
            client.get("/a & b/leader", watch=True)
            self.finish(self.browse("zookeeper.mjs", server))

    def test_it_works_below_the_path_of_a_proxy(self):
        port = free_port()
        manual = (DOCS / "operate/monitoring.md").read_text()
        location = re.search(r"(?s)location /conclave/ \{.*?\}", manual)[0]
        scratch = self.enterContext(tempfile.TemporaryDirectory())
        folders = "".join(f"{kind}_temp_path {scratch};"
                          for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        config = pathlib.Path(scratch, "nginx.conf")
        config.write_text(f"""daemon off; master_process off; pid {scratch}/pid; user root;
            events {{}} http {{ access_log off; {folders} server {{ listen 127.0.0.1:{port};
            {location.replace("127.0.0.1:8500", self.server.address)} }} }}""")
        nginx = shutil.which("nginx") or "/usr/sbin/nginx"
        proxy = self.enterContext(subprocess.Popen([nginx, "-e", "stderr", "-c", config]))
        self.addCleanup(proxy.terminate)
        eventually(pathlib.Path(scratch, "pid").exists)
        self.finish(browse("proxied.mjs", f"127.0.0.1:{port}/conclave"))

    def test_another_datacenter_can_be_chosen(self):
        world = self.enterContext(Datacenters(dc1={"config": {"ui": True}}, dc2=1))
        world.join("dc2", "dc1")
        for name in ("dc1", "dc2"):
            world[name].must("PUT", f"/v1/kv/only-in-{name}", b"")
        world["dc1"].operate("mirror", "add", "-from", "dc2", "kv:shared/*")
        hour = world["dc1"].must("GET", "/v1/operator/recent-metrics?dc=dc2").json()
        self.assertEqual(hour["Unanswered"], [])
        self.finish(browse("datacenters.mjs", world["dc1"].entrance().address))

    def test_bulk_and_operator_actions_take_effect(self):
        self.finish(self.browse("operations.mjs"))

    def test_the_overview_shows_a_server_fail_and_recover(self):
        others = (self.server, self.cluster.leader())
        follower = next(one for one in self.cluster.members if one not in others)
        browser = self.browse("failure.mjs")
        print(follower.node, file=browser.stdin, flush=True)
        self.assertEqual(browser.stdout.readline(), "watching\n")
        follower.kill()
        self.assertEqual(browser.stdout.readline(), "seen\n")
        follower.start(wait=False)
        self.finish(browser)


class Screenshots(unittest.TestCase):
    """With CONCLAVE_REWRITE_DOCS=1, this fills the charts for nine minutes and replaces the files
    in docs/images. Otherwise it checks that each of them can still be taken."""

    def test_every_picture_of_the_docs_is_taken(self):
        rewrites = bool(os.environ.get("CONCLAVE_REWRITE_DOCS"))
        cluster = ZooKeeperCluster(3 if rewrites else 1, {"ui_config": {"enabled": True}})
        for member in cluster.members:
            member.ports["etcd"] = free_port()
        self.enterContext(cluster)
        server = cluster.wait_until_complete()
        fill(server)
        for member in cluster.members:
            self.enterContext(watchers(member, member.ports["etcd"]))
        start = time.monotonic()
        while rewrites and (seconds := time.monotonic() - start) < 9 * 60:
            cluster.write("deploy/heartbeat", f"{seconds:.0f}")
            time.sleep(1 / (12 + 5 * math.sin(seconds / 60) + 2 * math.sin(seconds / 11)))

        folder = self.enterContext(tempfile.TemporaryDirectory())
        browser = browse("screenshots.mjs", server.address, folder)
        output, _ = browser.communicate(timeout=TIMEOUT_S)
        self.assertEqual(browser.returncode, 0, output)
        if rewrites:
            for picture in pathlib.Path(folder).iterdir():
                shutil.copy(picture, DOCS / "images")
        self.assertCountEqual(os.listdir(folder), os.listdir(DOCS / "images"))


if __name__ == "__main__":
    reason = obstacle()
    if reason:
        print(json.dumps({"skipped": reason}))
        sys.exit(SKIPPED)
    unittest.main()
