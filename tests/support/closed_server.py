"""A default-deny server: every request needs a token.

with ClosedServer() as server:
    reader = server.token('key_prefix "" { policy = "read" }')
    server.get("/v1/kv/a", token=reader)      # the default is the management token
"""

import pathlib
import time

from server_process import ServerProcess

MANAGER = "c0ffee00-1111-4222-8333-444444444444"  # test-only secret
UNKNOWN_SECRET = "bad00bad-1111-4222-8333-444444444444"  # matches no token

CLOSED = {"enabled": True, "default_policy": "deny",
          "tokens": {"initial_management": MANAGER, "agent": MANAGER}}


class ClosedServer(ServerProcess):
    def __init__(self, config=None, **options):
        super().__init__({"acl": CLOSED, **(config or {})}, **options)

    def request(self, method, target, body=None, headers=None, timeout=60, token=MANAGER):
        """Sends a request; token="" sends it without a token."""
        headers = {**({"X-Consul-Token": token} if token else {}), **(headers or {})}
        return super().request(method, target, body, headers, timeout)

    def make(self, what, **members):
        """Creates an ACL object and returns the server's description of it."""
        answer = self.put(f"/v1/acl/{what}", members)
        if answer.status != 200:
            raise AssertionError(f"no {what}: {answer.text()}")
        return answer.json()

    def rotate(self, file: pathlib.Path, gap_s: float = 0) -> None:
        """Replaces the token in the file with an equal one, and revokes the old one: afterwards,
        or `gap_s` before."""
        old = self.get("/v1/acl/token/self", token=file.read_text()).json()
        new = self.make("token", Policies=old["Policies"])["SecretID"]
        if not gap_s:
            file.write_text(new)
        assert self.request("DELETE", f"/v1/acl/token/{old['AccessorID']}").status == 200
        if gap_s:
            time.sleep(gap_s)
            file.write_text(new)

    def token(self, rules):
        """Creates a token with these rules and returns its secret."""
        policy = self.make("policy", Name=f"p{abs(hash(rules))}", Rules=rules)
        return self.make("token", Policies=[{"ID": policy["ID"]}])["SecretID"]
