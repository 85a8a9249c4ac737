"""A registration says at once what is wrong with it, with and without an agent."""

import subprocess
import unittest

from server_process import ServerProcess, binary, free_port
from waiting import eventually


class WithAnAgent(unittest.TestCase):
    is_agentless = False
    server: ServerProcess

    @classmethod
    def setUpClass(cls) -> None:
        cls.server = cls.enterClassContext(ServerProcess(
            {"agentless": {"services": cls.is_agentless}, "check_update_interval": "100h"}))

    def register(self, name: str, *flags: str, code: int = 0) -> str:
        done = self.server.run("services", "register", "-name", name, "-address=127.0.0.1", *flags)
        self.assertEqual(done.returncode, code, done.stderr)
        return str(done.stderr)

    def expect(self, name: str, status: str, output: str) -> None:
        eventually(lambda: any(one["Status"] == status and output in one["Output"] for one in
                               self.server.get(f"/v1/health/checks/{name}").json()),
                   f"{name} is not {status} with {output!r}")

    def test_the_first_result_of_each_definition_arrives_at_once(self) -> None:
        for probe in ("-check-tcp", "-check-http=/", "-check-grpc"):
            port = str(free_port())
            self.register("web", "-port", port, probe, "-check-interval=1000h")
            self.expect("web", "critical", port)
        self.register("web", f"-port={self.server.http_port}", "-check-http=/v1/agent/live",
                      "-check-interval=1000h", "-check-timeout=1m", "-deregister-after=1h")
        self.expect("web", "passing", "200")

    def test_the_first_heartbeat_arrives_at_once(self) -> None:
        self.register("worker", "-ttl=1h")
        self.server.put("/v1/agent/check/fail/service:worker?note=no-database")
        self.expect("worker", "critical", "no-database")

    def test_a_wrapped_process_with_a_wrong_port_says_so(self) -> None:
        with subprocess.Popen([binary(), "run", "-http-addr", self.server.address, "-service=app",
                               "-address=127.0.0.1", f"-port={free_port()}", "-ttl=1h", "-drain=0s",
                               "--", "sleep", "600"], stdin=subprocess.DEVNULL) as wrapper:
            try:
                self.expect("app", "critical", "refused")
            finally:
                wrapper.terminate()

    def test_flags_that_make_no_check_are_refused(self) -> None:
        for flags, error in (("-check-tcp", "needs -port"), ("-ttl=soon", "expected a duration"),
                             ("-port=1 -check-tcp -ttl=5s", "only one of"),
                             ("-port=1 -check-interval=5s", "-check-interval needs"),
                             ("-port=1 -check-http=health", "expected a path"),
                             ("-deregister-after=1h", "needs a check")):
            self.assertIn(error, self.register("bad", *flags.split(), code=1))
        self.assertEqual(self.server.get("/v1/catalog/service/bad").json(), [])

    def warning(self, route: str, body: object) -> str:
        answer = self.server.put(route, body)
        if self.is_agentless and answer.text().startswith("Invalid Port"):
            return str(answer.text())  # The cluster's registry refuses such a port.
        self.assertEqual(answer.status, 200, answer.text())
        return str(answer.headers.get("X-Conclave-Warning", ""))

    def test_every_route_warns_of_unusable_values(self) -> None:
        node = {"Node": "far", "Address": "127.0.0.2"}
        for name, address, port, pattern in (
                ("a_b", "::1", 65535, "^$"), ("a", "[::1]", 0, "^$"),
                ("a.b", "::1", 1, "with a dot"), ("a" * 64, "::1", 1, "63 bytes"),
                ("a", "127.0.0.1:80", 1, "has a port"), ("a", "[::1]:80", 1, "has a port"),
                ("a", "http://localhost", 1, "scheme"), ("a", "::1", 70000, "65535")):
            fields = {"ID": f"{name}-{free_port()}", "Address": address, "Port": port}
            service = {"Service": {"Service": name, **fields}}
            for route, body in (
                    ("/v1/agent/service/register", {"Name": name, **fields}),
                    ("/v1/catalog/register", {**node, **service}),
                    ("/v1/txn", [{"Service": {"Verb": "set", "Node": "far", **service}}])):
                self.assertRegex(self.warning(route, body), pattern, (route, body))
        check = {"Check": {"Node": "far", "CheckID": "c",
                           "Definition": {"TCP": self.server.address, "Interval": "1h"}}}
        self.assertIn("Definition", self.warning("/v1/catalog/register", {**node, **check}))
        self.assertIn("Definition", self.warning("/v1/txn", [{"Check": {"Verb": "set", **check}}]))
        self.assertIn("Warning: DNS cannot serve", self.register("shop.example"))


class WithoutAnAgent(WithAnAgent):
    is_agentless = True


if __name__ == "__main__":
    unittest.main()
