"""A reload is enough to switch access control, HTTPS and TLS between nodes on and off."""

import json
import ssl
import threading
import unittest

from cluster import Cluster
from http_client import request
from server_process import ServerProcess, free_port
from tls_test import CertFiles
from waiting import eventually

MANAGER = "c0ffee00-1111-4222-8333-444444444444"  # test-only secret
BY_MANAGER = {"headers": {"X-Consul-Token": MANAGER}}


class OneServer(unittest.TestCase):
    def setUp(self):
        self.server = ServerProcess({"node_meta": {"a": "b"}}).start()
        self.addCleanup(self.server.close)

    def reload(self, config):
        self.server.config = {"node_meta": {"a": "b"}, **config}
        self.server.command()  # command() writes the configuration file.
        return self.server.run("reload", environment={"CONSUL_HTTP_TOKEN": MANAGER})

    def test_toggling_access_control_ends_blocking_queries(self):
        server = self.server
        server.put("/v1/kv/a", "x")
        index = server.get("/v1/kv/a").index()
        answers = []

        def wait():
            answers.append(server.get(f"/v1/kv/a?raw&index={index}&wait=10m"))
        for policy in ("allow", "deny"):
            waiting = threading.Thread(target=wait)
            waiting.start()
            eventually(lambda: server.parked_queries() == 1)
            done = self.reload({"acl": {"enabled": True, "default_policy": policy}})
            self.assertEqual(done.returncode, 0, done.stderr)
            waiting.join()
            self.assertEqual((answers[-1].status, answers[-1].text()), (200, "x"))
            self.assertEqual(answers[-1].index(), index)
            if policy == "allow":
                # The leader writes the built-in objects within about a second.
                eventually(lambda: server.put("/v1/acl/bootstrap",
                                              {"BootstrapSecret": MANAGER}).status == 200)
        self.assertEqual(server.get("/v1/kv/a").status, 403)
        self.assertEqual(server.get("/v1/kv/a?raw", **BY_MANAGER).text(), "x")
        self.assertEqual(self.reload({}).returncode, 0)
        eventually(lambda: server.get("/v1/kv/a?raw").text() == "x")

    def test_https_opens_unless_its_port_is_in_use(self):
        certs = CertFiles(self)
        tls = {"tls": {"https": certs.make("server")}}
        done = self.reload({"ports": {"https": self.server.peer_ports[0]}, **tls})
        self.assertEqual(done.returncode, 1)
        self.assertIn(str(self.server.peer_ports[0]), done.stderr)
        port = free_port()
        self.assertEqual(self.reload({"ports": {"https": port}, **tls}).returncode, 0)
        context = ssl.create_default_context(cafile=certs.ca)
        eventually(lambda: request(f"127.0.0.1:{port}", "GET", "/v1/status/leader",
                                   tls=context).status == 200, "HTTPS does not open", self.server)


class Nodes(unittest.TestCase):
    def test_nodes_load_certificates_without_a_restart(self):
        files = CertFiles(self).make("server")
        outgoing = {"verify_outgoing": True, "verify_server_hostname": True}
        with Cluster(3) as cluster:
            for demands in ({}, outgoing, {**outgoing, "verify_incoming": True}):
                for member in cluster.members:
                    member.extra = {"tls": {"internal_rpc": {**files, **demands}}}
                    member.command()
                    done = member.run("reload")
                    self.assertEqual(done.returncode, 0, done.stderr)
                    cluster.write("a", json.dumps(demands))
            plain = cluster.add_agent("plain")
            plain.start(wait=False)
            eventually(lambda: "verify_incoming" in plain.log(), "a plain connection is taken",
                       cluster)
            plain.kill()


if __name__ == "__main__":
    unittest.main()
