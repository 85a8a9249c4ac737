"""What the program does for a container: being process 1, the variables of Consul's image, the
socket and the probes. scripts/test-package runs the image itself."""

import json
import os
import pathlib
import signal
import subprocess
import unittest

from cluster import Cluster
from server_process import STOP_DEADLINE_S, binary
from surroundings import PlatformTest
from waiting import eventually


def children_of(pid):
    return [int(child) for path in pathlib.Path(f"/proc/{pid}/task").glob("*/children")
            for child in path.read_text().split()]


class Container(PlatformTest):
    def as_process_one(self, server, *words):
        """Returns unshare's process, and the ID that process 1 has outside of its namespace."""
        command = ["unshare", "--pid", "--kill-child", "--mount-proc", binary(), *words]
        outer = subprocess.Popen(command, env={**os.environ, "CONSUL_HTTP_ADDR": server.address},
                                 start_new_session=True)  # On a terminal, `lock` adopts orphans.
        self.addCleanup(outer.wait)
        self.addCleanup(outer.kill)
        eventually(lambda: children_of(outer.pid))
        return outer, children_of(outer.pid)[0]

    def test_process_one_reaps_orphans_and_passes_on_the_exit_code(self):
        orphan, go = self.scratch / "orphan", self.scratch / "go"
        script = f"(sleep 600 & touch {orphan}); until [ -e {go} ]; do sleep 0.1; done; exit 2"
        outer, one = self.as_process_one(self.server(), "lock", "-child-exit-code", "a", script)
        eventually(lambda: orphan.exists() and len(children_of(one)) == 2)
        os.kill(children_of(one)[1], signal.SIGKILL)
        eventually(lambda: len(children_of(one)) == 1)
        go.touch()
        self.assertEqual(outer.wait(STOP_DEADLINE_S), 2)

    def test_process_one_ends_on_a_signal_that_it_has_no_handler_for(self):
        outer, one = self.as_process_one(self.server(), "elect", "-follow", "a")
        eventually(lambda: children_of(one))
        os.kill(one, signal.SIGTERM)
        self.assertEqual(outer.wait(STOP_DEADLINE_S), 128 + signal.SIGTERM)

    def test_local_config_takes_the_place_of_local_json(self):
        for name in ("a", "local", "z"):
            self.file(f"config/{name}.json", json.dumps({"node_meta": {name: name}}))
        os.environ["CONSUL_LOCAL_CONFIG"] = json.dumps({"node_meta": {"a": "set", "z": "set"}})
        server = self.server(arguments=[f"-config-dir={self.scratch}/config"])
        meta = server.get("/v1/agent/self").json()["Meta"]
        self.assertEqual((meta["a"], meta["z"], "local" in meta), ("set", "z", False))

    def test_access_control_in_local_config_holds_and_probes_need_no_token(self):
        config = {"acl": {"enabled": True, "default_policy": "deny"}}
        os.environ.update(CONSUL_LOCAL_CONFIG=json.dumps(config),
                          CONSUL_CLIENT_INTERFACE="lo", CONSUL_BIND_INTERFACE="lo")
        server = self.server(arguments=[f"-http-socket={self.scratch}/socket"], wait=False)
        eventually(lambda: server.get("/v1/agent/ready").status == 200, "not ready")
        self.assertEqual(server.put("/v1/kv/a", "b").status, 403)
        self.assertEqual(server.get("/v1/agent/live", headers={"X-Consul-Token": "x"}).status, 200)
        through_socket = server.run("kv", "put", f"-http-addr=unix://{self.scratch}/socket", "a")
        self.assertIn("403", through_socket.stderr)

    def test_a_wrong_variable_is_named(self):
        for name, value, text in (("CONSUL_LOCAL_CONFIG", '{"acl": ', "CONSUL_LOCAL_CONFIG:1:"),
                                  ("CONSUL_BIND_INTERFACE", "eth7", "there are: lo 127.0.0.1")):
            os.environ[name] = value
            server = self.server(wait=False)
            self.assertEqual(server.wait(), 1)
            self.assertIn(text, server.log())
            del os.environ[name]

    def test_a_node_is_ready_only_with_a_quorum_and_a_server_only_as_a_voter(self):
        def expect(node, status, text=""):
            def holds():
                answer = node.get("/v1/agent/ready")
                return answer.status == status and text in answer.text()
            eventually(holds, f"{node.node} does not answer {status} {text}", cluster)
            self.assertEqual(node.get("/v1/agent/live").status, 200)
        cluster = Cluster(2, {"autopilot": {"server_stabilization_time": "1h"},
                              "leave_on_terminate": False,
                              "performance": {"node_lease_ttl": "3s"}})
        self.addCleanup(cluster.close)
        first, second = cluster.members
        agent = cluster.add_agent("agent").start(wait=False)
        expect(agent, 503, "No known Consul servers")
        expect(first.start(wait=False), 503, "No cluster leader")
        for node in (second.start(wait=False), first, agent):
            expect(node, 200)
        third = cluster.add("third").start(wait=False)
        expect(third, 503, "not a voter yet")
        third.kill()
        second.kill()
        expect(first, 503)
        expect(agent, 503)


if __name__ == "__main__":
    unittest.main()
