"""Daily work in Chromium, on the guide's secured cluster. The browser runs on the server, as it
does through the guide's SSH tunnel. Each case sets the scene for one scenario of secured.mjs."""

import http.server
import json
import re
import subprocess
import sys
import tempfile
import threading
import unittest
import urllib.parse
from pathlib import Path
from typing import Any

import guide_cluster
from browser import browse, obstacle
from guide_cluster import GuideCluster
from issuer import Key, StandIn
from waiting import eventually

TIMEOUT_S = 600
MANUAL = Path(__file__).resolve().parents[3] / "docs/operate/monitoring.md"


class Secured(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = GuideCluster(self, agents=0)
        self.server = self.cluster.server
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def ask(self, method: str, target: str, body: Any = None) -> Any:
        answer = self.server.request(method, target, body, self.cluster.admin_token)
        self.assertEqual(answer.status, 200, answer.text())
        return answer.json()

    def play(self, scenario: str, **facts: object) -> None:
        given = json.dumps({"scenario": scenario, "admin": self.cluster.admin_token, **facts})
        browser = browse("secured.mjs", "127.0.0.1:8500",
                         before=["nsenter", f"--net=/run/netns/{self.server.host}"])
        self.addCleanup(browser.kill)
        output, _ = browser.communicate(given, timeout=TIMEOUT_S)
        self.assertEqual(browser.returncode, 0, output)

    def register_external(self, name: str, *statuses: str, **service: object) -> None:
        for number, status in enumerate(statuses, 1):
            self.ask("PUT", "/v1/catalog/register", {
                "Node": f"rack-{number}", "Address": f"10.0.0.{number}",
                "Service": {"Service": name, "Port": 8080, **service},
                "Check": {"Name": name, "ServiceID": name, "Status": status}})

    def register_on_new_agent(self, name: str, **service: object) -> str:
        """Returns the agent's node name."""
        agent = self.cluster.add_agent()
        answer = self.cluster.application(name, agent).request(
            "PUT", "/v1/agent/service/register", {"Name": name, "Port": 8080, **service})
        self.assertEqual(answer.status, 200, answer.text())
        eventually(lambda: self.ask("GET", f"/v1/health/service/{name}"))
        return agent.host

    def start_issuer(self, users: list[str | None]) -> str:
        """Returns the URL of a provider that logs `users` in, one after another. None cancels."""
        with self.server.visited():
            issuer: Any = self.enterContext(
                http.server.ThreadingHTTPServer(("127.0.0.2", 0), StandIn))
        url, key = f"http://127.0.0.2:{issuer.server_port}", Key(self.folder, "issuer")

        def authorize(query: dict[str, str], *_: object) -> str:
            user = users.pop(0)
            issuer.pages["/token"] = {
                "id_token": key.sign(email=user, aud="conclave", iss=url, nonce=query["nonce"])}
            answer = {"code": "one/time+code"} if user else {"error": "access_denied"}
            answer["state"] = query["state"]
            return f"{query['redirect_uri']}?{urllib.parse.urlencode(answer)}"

        issuer.asked = []
        issuer.pages = {
            "/authorize": authorize, "/keys": {"keys": [key.public()]},
            "/.well-known/openid-configuration": {
                "issuer": url, "jwks_uri": f"{url}/keys", "token_endpoint": f"{url}/token",
                "authorization_endpoint": f"{url}/authorize"}}
        threading.Thread(target=issuer.serve_forever, daemon=True).start()
        self.addCleanup(issuer.shutdown)
        return url

    def test_hidden_entries_do_not_look_absent(self) -> None:
        self.register_external("shop", "passing")
        session = self.ask("PUT", "/v1/session/create", {"NodeChecks": []})["ID"]
        for target in ("lock/shop/deploy?ttl=1h", f"kv/shop/leader?acquire={session}",
                       "queue/shop/mail", "once/shop/report?per=1h&ttl=1h"):
            self.ask("PUT", f"/v1/{target}", "x")
        self.play("hidden", billing=self.cluster.application("billing", self.server).token,
                  powerless=self.ask("PUT", "/v1/acl/token", {})["SecretID"])

    def test_outages_come_first_and_show_their_cause(self) -> None:
        self.register_external("api", "critical", *["passing"] * 5)
        self.register_external("cart", "critical", "critical", "passing")
        self.register_external("images", "warning", "passing")
        self.register_external("search", "critical", "critical", Meta={"panic-mode": "true"})
        node = self.register_on_new_agent("shop", Check={
            "HTTP": "http://127.0.0.1:8080/internal/health/readiness?with=database,queue,cache",
            "Interval": "1s"})
        self.play("outages", node=node,
                  release=self.ask("GET", "/v1/agent/version")["ConclaveVersion"])

    def test_any_instance_or_host_can_be_taken_out(self) -> None:
        self.register_external("db", "passing")
        alive, dead = self.register_on_new_agent("shop"), self.register_on_new_agent("mail")
        self.cluster.agents[-1].node.kill()
        self.play("maintenance", alive=alive, dead=dead, shop=self.cluster.tokens["shop"])

    def test_a_restore_has_the_plan_and_the_refusal_of_the_command(self) -> None:
        own, other = str(self.folder / "own.snap"), str(self.folder / "other.snap")
        GuideCluster(self, agents=0).server.cli("snapshot", "save", other)
        self.server.cli("kv", "put", "shop/old", "1")
        self.server.cli("snapshot", "save", own)
        self.server.cli("kv", "put", "shop/new", "1")
        self.play("restore", own=own, other=other, report=self.server.cli("restore", other, code=1))

    def test_a_button_logs_in_at_the_provider(self) -> None:
        self.register_external("db", "passing")
        url = self.start_issuer([None, "bob@example.com", "ann@example.com"])
        section = MANUAL.read_text().partition("### Log in with an identity provider")[2]
        config, commands = re.findall(r"(?s)```\w+\n(.*?)```", section)[:2]
        config = config.replace("https://login.example.com", url)
        self.server.path("/srv/sso.json").write_text(config)
        subprocess.run(self.server.inside("sh", "-ec", commands), check=True,
                       stdout=subprocess.DEVNULL)
        self.server.cli("acl", "auth-method", "create", "-name", "terminal", "-type", "oidc",
                        "-config", config.replace("/ui/", "/oidc/callback"))
        self.ask("PUT", "/v1/acl/auth-method", {"Name": "hosts", "Type": "tls", "Config": {}})
        self.assertEqual(self.server.request("GET", "/v1/internal/acl/oidc-methods").json(),
                         [{"Name": name, "DisplayName": ""} for name in ("sso", "terminal")])
        self.play("oidc")


if __name__ == "__main__":
    if reason := obstacle():
        print(f"skipped: {reason}")
        sys.exit(77)
    guide_cluster.main()
