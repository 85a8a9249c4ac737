"""The runbooks that secure a cluster, and create, replace or remove its secrets."""

from concurrent.futures import ThreadPoolExecutor, wait
from typing import Any

from mistakes.runbook import Runbook, Words
from testbed.datacenter import Datacenter
from testbed.host import Host
from testbed.site import new_key

ADMIN_TOKEN = "/v1/acl/token/00000000-0000-0000-0000-000000000003"


def security(cluster: Datacenter) -> dict[str, Any]:
    return cluster.eventually("GET", "/v1/operator/security").json()


class Securing(Runbook):
    def prepare(self, *flags: str) -> None:
        self.cleanup.enter_context(self.run.access.opened())
        self.cluster.operate("cluster", "open", "-yes", *flags)

    def command(self, host: Host) -> Words:
        return ["cluster", "secure", "-yes"]

    def remains(self) -> str | None:
        return None if security(self.cluster)["Step"] in ("open", "closed") else "half-secured"

    def verify(self) -> None:
        for host in self.cluster.nodes():
            self.expect(host.ask("PUT", "/v1/kv/intruder", token="").status == 403, "access",
                        f"{host.node} is still open")

    def wrong_cluster(self) -> None:
        """Clients without tokens were locked out, so the operator takes the last step back."""
        self.prepare("-until", "known")
        self.expect(self.host.ask("PUT", "/v1/kv/settled", token="").is_true(), "availability",
                    "clients without a token stay locked out")
        self.run.diagnosis.expect("half-secured")
        self.succeed(self.host, self.command(self.host))
        self.verify()


class CaRotation(Runbook):
    def prepare(self) -> None:
        self.old = self.authorities(self.host)

    def authorities(self, host: Host) -> set[str]:
        return set((host.data_dir / "security/authorities.pem").read_text().split("-----")[2::4])

    def command(self, host: Host) -> Words:
        return ["cluster", "rotate-ca"]

    def remains(self) -> str | None:
        return "rotation" if "Rotation" in security(self.cluster) else None

    def verify(self) -> None:
        for host in self.cluster.nodes():
            self.cluster.wait(lambda: len(new := self.authorities(host)) == 1 and new - self.old,
                              f"{host.node} still trusts an old CA", "access")

    def beside(self) -> None:
        """The rotation is left paused, with the old CA beside the new one."""
        self.prepare()
        self.succeed(self.host, [*self.command(self.host), "-pause"])
        self.run.diagnosis.expect("rotation")
        self.succeed(self.host, self.command(self.host))
        self.verify()


class AdminToken(Runbook):
    def prepare(self) -> None:
        self.cluster.operate("acl", "token", "admin")
        self.old = self.secret()

    def secret(self) -> str:
        return self.cluster.must("GET", ADMIN_TOKEN).json()["SecretID"]

    def command(self, host: Host) -> Words:
        return ["acl", "token", "admin", "-rotate"]

    def verify(self) -> None:
        for server in self.cluster.servers:
            file = server.data_dir / "security/admin-token"
            self.cluster.wait(lambda: file.exists() and file.read_text().strip() == self.secret(),
                              f"{server.node} lacks the new admin token")
            self.expect(server.ask("GET", ADMIN_TOKEN, token=self.old).status == 403, "access",
                        f"{server.node} accepts the old admin token")


class AppToken(Runbook):
    def command(self, host: Host) -> Words:
        return ["acl", "token", "app", self.name, "-out", host.home / self.name]

    def verify(self) -> None:
        files = [server.home / self.name for server in self.cluster.servers]
        secrets = {file.read_text().strip() for file in files if file.exists()}
        self.expect(secrets, "availability", "no token was written")
        leader = self.cluster.leader()
        for secret in secrets:
            statuses = [leader.ask("PUT", f"/v1/kv/{key}", token=secret).status
                        for key in (f"{self.name}/a", "intruder")]
            self.expect(statuses == [200, 403], "access", f"the token's writes get {statuses}")


class EncryptionKey(Runbook):
    def command(self, host: Host) -> Words:
        return ["keyring", "-rotate"]

    def keys(self) -> set[str]:
        rings = self.cluster.must("GET", "/v1/operator/keyring").json()
        return {key for ring in rings for key in ring["Keys"]}

    def remains(self) -> str | None:
        return "key-rotation" if len(self.keys()) > 1 else None

    def verify(self) -> None:
        self.cluster.wait(lambda: len(self.keys()) == 1, "several keys stay installed", "access")
        (new,) = self.keys()
        self.expect(new != self.site.encrypt_key, "access", "the key is the old one")
        self.site.encrypt_key = new

    def twice(self) -> None:
        """`doctor` must not report a rotation that is making progress."""
        names: set[str] = set()
        with ThreadPoolExecutor(1) as pool:
            rotations = pool.submit(super().twice)
            while wait([rotations], timeout=1).not_done:
                names.update(one.name for one in self.run.diagnosis.findings())
            rotations.result()
        self.expect("key_rotation_unfinished" not in names, "diagnosis", "a false alarm")

    def everywhere(self) -> None:
        """Each command may leave its own new key."""
        has_rotated = any(one.code == 0 for one in self.attempt_on(self.cluster.servers))
        if has_rotated:
            self.expect(self.site.encrypt_key not in self.keys(), "access", "the old key stays")
        if self.diagnose() or not has_rotated:
            self.succeed(self.host, self.command(self.host))
        self.verify()

    def wrong_cluster(self) -> None:
        """The operator activates a key that only another cluster has installed."""
        self.be_refused(self.host, ["keyring", f"-use={new_key()}"], "key")

    def beside(self) -> None:
        """The old key is removed while it is still in use."""
        self.be_refused(self.host, ["keyring", f"-remove={self.site.encrypt_key}"], "primary")

    def interrupted(self) -> None:
        """Only one attempt is stopped: each leaves a key that makes the next one slower."""
        self.attempt(self.host, self.command(self.host), until=self.remains)
        if self.diagnose():
            self.succeed(self.host, self.command(self.host))
        self.verify()


class Purge(Runbook):
    def store(self) -> None:
        self.path = f"/v1/kv/{self.name}"
        self.cluster.must("PUT", self.path, "hunter2")
        self.then = self.cluster.must("GET", self.path).json()[0]["ModifyIndex"]

    def prepare(self) -> None:
        self.store()
        self.cluster.operate("kv", "delete", self.name)

    def command(self, host: Host) -> Words:
        return ["kv", "purge", self.name]

    def verify(self) -> None:
        for server in self.cluster.servers:
            self.expect(server.ask("GET", f"{self.path}?raw&at={self.then}").body != b"hunter2",
                        "access", f"{server.node} still serves a purged value")

    def beside(self) -> None:
        """The key still exists, and must keep its current value."""
        self.store()
        self.cluster.must("PUT", self.path, "current")
        self.succeed(self.host, self.command(self.host))
        self.expect(self.host.ask("GET", f"{self.path}?raw").body == b"current", "durability",
                    "the purge has removed the current value")
        self.verify()
