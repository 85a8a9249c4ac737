"""`conclave import` never deletes keys that it cannot read at the source, and never reports that
case as "no difference"."""

import base64
import http.server
import itertools
import subprocess
import tempfile
import threading
import unittest

from closed_server import MANAGER, ClosedServer
from server_process import ServerProcess, binary
from waiting import eventually

SEES_ALL = " ".join(f'{kind}_prefix "" {{ policy = "read" }}'
                    for kind in ("key", "node", "service", "query"))


class Proxy(http.server.BaseHTTPRequestHandler):
    """Forwards requests to the source cluster, unless the server's `refusal` returns a status."""

    def do_GET(self):
        status, body, index = self.server.refusal(self.path), b"said by the proxy", None
        if not status:
            answer = self.server.old.get(self.path, timeout=60, token=MANAGER)
            status, body, index = answer.status, answer.body, answer.headers["X-Consul-Index"]
        self.send_response(status)
        if index:
            self.send_header("X-Consul-Index", index)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class OldServer(ClosedServer):
    node = "old-server"


class ImportSafety(unittest.TestCase):
    def setUp(self):
        self.old = self.enterContext(OldServer())
        self.new = self.enterContext(ServerProcess())
        self.put([f"app/{n}" for n in range(50)])

    def put(self, keys, value=b"1"):
        self.assertEqual(self.old.put("/v1/txn", [
            {"KV": {"Verb": "set", "Key": key, "Value": base64.b64encode(value).decode()}}
            for key in keys]).status, 200)

    def copied(self):
        answer = self.new.get("/v1/kv/?keys")
        return len(answer.json()) if answer.status == 200 else 0

    def once(self, *words):
        done = self.new.run("import", "-once", *words)
        return done.returncode, done.stdout + done.stderr

    def follow(self, *words):
        process = subprocess.Popen([binary(), "import", f"-http-addr={self.new.address}", *words],
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.enterContext(process)
        self.addCleanup(process.kill)
        self.assertIn("50 changes copied", process.stdout.readline())
        process.stdout.readline()
        return process

    def proxy(self):
        proxy = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy)
        proxy.old, proxy.refusal = self.old, lambda _: 0
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        self.addCleanup(proxy.server_close)
        self.addCleanup(proxy.shutdown)
        return proxy, f"http://127.0.0.1:{proxy.server_port}"

    def test_proxy_404_is_not_an_empty_cluster_and_429_is_retried(self):
        proxy, url = self.proxy()
        process = self.follow(url)
        proxy.refusal = lambda _: 404
        self.assertIn("404", process.stdout.readline())
        process.terminate()
        self.assertEqual(process.wait(60), 1)
        self.assertEqual(self.copied(), 50)
        self.assertEqual(self.once(url)[0], 1)
        self.assertEqual(self.new.run("kv", "export", f"-http-addr={url}").returncode, 1)
        requests = itertools.count()
        proxy.refusal = lambda _: 429 if next(requests) % 3 == 0 else 0
        code, said = self.once(url)
        self.assertEqual(code, 0, said)
        self.assertIn("Compared 50 keys, 1 node and 0 prepared queries.\nNo differences.", said)

    def test_token_with_partial_access_is_an_error(self):
        for rules, why in (("", "key_prefix"), ('key_prefix "" { policy = "read" }', "node_prefix"),
                           (SEES_ALL + ' key "app/7" { policy = "deny" }',
                            "ACLs hide some of the results")):
            token = self.old.token(rules) if rules else ""
            code, said = self.once(f"-from-token={token}", self.old.address)
            self.assertEqual(code, 1, said)
            self.assertIn(why, said)
        sees_all = f"-from-token={self.old.token(SEES_ALL)}"
        self.assertEqual(self.once(sees_all, self.old.address)[0], 0)

    def test_the_source_does_not_get_the_token_file_of_the_destination(self):
        with tempfile.NamedTemporaryFile(buffering=0) as file:
            file.write(b"only-for-the-destination")
            code, said = self.once(f"-from-token={MANAGER}", f"-token-file={file.name}",
                                   self.old.address)
        self.assertEqual(code, 0, said)

    def test_it_stops_when_its_token_loses_a_permission(self):
        policy = self.old.make("policy", Name="import", Rules=SEES_ALL)
        token = self.old.make("token", Policies=[{"ID": policy["ID"]}])["SecretID"]
        process = self.follow(f"-from-token={token}", self.old.address)
        self.old.put(f"/v1/acl/policy/{policy['ID']}",
                     {"Name": "import", "Rules": SEES_ALL.replace("key_prefix", "event_prefix")})
        self.assertEqual(process.wait(60), 1, process.stdout.read())
        self.assertEqual(self.copied(), 50)

    def test_it_stops_before_a_mass_deletion_unless_that_is_allowed(self):
        process = self.follow(f"-from-token={MANAGER}", self.old.address)
        self.old.delete("/v1/kv/app/?recurse")
        self.assertEqual(process.wait(60), 1)
        self.assertIn("50 of the 50 copied keys are gone", process.stdout.read())
        self.assertEqual(self.copied(), 50)
        self.put([f"app/{n}" for n in range(50)], b"2")
        self.follow(f"-from-token={MANAGER}", "-allow-mass-deletion", self.old.address)
        self.old.delete("/v1/kv/app/?recurse")
        eventually(lambda: self.copied() == 0)

    def test_large_values_dots_and_the_token_of_a_query(self):
        self.put(["big/a"], b"x" * 190_000)
        self.put(["big/b"], b"x" * 250_000)
        self.put([f"dot/{n}" for n in range(128)])
        self.put(["dot/.env", "dot/.gitignore"])
        self.old.request("POST", "/v1/query",
                         {"Name": "q", "Token": MANAGER, "Service": {"Service": "a"}})
        code, said = self.once(f"-from-token={MANAGER}", self.old.address)
        self.assertEqual((code, self.copied()), (2, 182), said)
        self.assertIn('prepared query "q": its token is not copied', said)


if __name__ == "__main__":
    unittest.main()
