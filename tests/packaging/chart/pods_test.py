"""The chart's configuration, preStop hook and Job, with real processes."""

import concurrent.futures
import contextlib
import json
import socket
import ssl
import subprocess
import threading
import time
import unittest
import uuid

from release import Release, new_secret
from server_process import binary
from waiting import eventually

TOKENS = ("management-token", "agent-token", "metrics-token")


class Scaling(unittest.TestCase):
    def delete(self, release, *ordinals):
        """At the same time, as the controller does with the surplus pods and the next to update."""
        with concurrent.futures.ThreadPoolExecutor(len(ordinals)) as pool:
            failures = list(pool.map(lambda ordinal: release.pods[ordinal].delete(), ordinals))
        self.assertEqual("".join(failures), "")

    @contextlib.contextmanager
    def writing(self, pod):
        answers, enough = [], threading.Event()

        def write():
            while not enough.is_set():
                answers.append(pod.ask(f"/v1/kv/count/{len(answers)}", method="PUT"))
                time.sleep(0.02)

        writer = threading.Thread(target=write)
        writer.start()
        try:
            yield
        finally:
            enough.set()
            writer.join()
        self.assertEqual({status for status, _ in answers}, {200}, set(answers))
        self.assertEqual(len(json.loads(pod.ask("/v1/kv/count/?keys")[1])), len(answers))

    def test_surplus_servers_leave_and_come_back_with_their_volumes(self):
        with Release() as release:
            release.apply(5)
            release.start(0, 1, 2, 3, 4)
            release.run_job()
            with self.writing(release.start_agent()):
                release.apply(3)
                self.delete(release, 4, 3, 2)
                self.assertEqual(release.voters(), [0, 1, 2])
                release.start(2)
                self.delete(release, 1)
                self.assertEqual(release.voters(), [0, 1, 2])
                release.start(1)
            keys = release.pods[0].ask("/v1/kv/count/?keys")

            release.apply(1)
            self.delete(release, 2, 1, 0)
            release.start(0)
            self.assertEqual(release.voters(), [0])
            release.run_job()
            autopilot = release.pods[0].ask("/v1/operator/autopilot/configuration")[1]
            self.assertEqual(json.loads(autopilot)["MinQuorum"], 1)

            release.apply(5)
            release.start(4, 3, 2, 1)
            self.assertEqual(release.voters(), [0, 1, 2, 3, 4])
            self.assertEqual(release.pods[4].ask("/v1/kv/count/?keys&stale"), keys)

    def test_a_surplus_server_that_is_down_is_removed_by_the_others(self):
        with Release() as release:
            release.apply(3)
            release.start(0, 1, 2)
            release.pods[2].process.kill()
            release.apply(1)
            self.delete(release, 1, 0)
            release.start(0)
            self.assertEqual(release.voters(), [0])

    def test_a_server_stays_in_the_quorum_unless_fewer_are_known_to_be_wanted(self):
        with Release() as release:
            release.apply(3)
            release.start(0, 1, 2)
            pod = release.pods[2]
            hook = pod.container["lifecycle"]["preStop"]["exec"]["command"]
            for release.replicas in (3, 0, None):
                self.assertEqual(pod.run(hook).returncode, 0)
            release.replicas, release.account_token = 1, "another"
            self.assertRegex(pod.delete(), "(?s)Unauthorized.*stays in the quorum")
            self.assertEqual(release.voters(), [0, 1, 2])


def statuses(pod, secret):
    return [pod.ask("/v1/acl/token/self", secret[key])[0] for key in TOKENS]


def replace_tokens(release):
    old = dict(release.secret)
    release.secret |= {key: str(uuid.uuid4()) for key in TOKENS}
    return old


def restart(release, ordinal):
    release.pods[ordinal].delete()
    release.start(ordinal)


def conclave(pod, *words):
    ran = pod.run(["env", f"CONSUL_HTTP_TOKEN={pod.env['MANAGEMENT_TOKEN']}", "conclave", *words])
    assert ran.returncode == 0, ran.stdout
    return ran.stdout


class Tokens(unittest.TestCase):
    def test_replaced_tokens_are_revoked_and_others_are_not(self):
        with Release() as release:
            release.apply(3)
            release.start(0, 1, 2)
            release.run_job()
            others = [str(uuid.uuid4()), str(uuid.uuid4())]
            for secret, policy, description in zip(
                    others, ("chart-agent", "global-management"),
                    ("mine", "Initial Management Token"), strict=True):
                conclave(release.pods[0], "acl", "token", "create", f"-secret={secret}",
                         f"-policy-name={policy}", f"-description={description}")
            old = replace_tokens(release)

            def has_new_token():
                """Only a leader that has restarted creates it."""
                if release.pods[2].address in release.pods[0].ask("/v1/status/leader", "")[1]:
                    release.pods[0].ask("/v1/operator/raft/transfer-leader", others[1], "POST")
                return release.pods[0].ask("/v1/acl/token/self")[0] == 200

            restart(release, 0)
            restart(release, 1)
            eventually(has_new_token)
            self.assertIn("Removed the permissions", release.run_job(RESTART_WAIT_SECONDS="0"))
            pod = release.pods[0]
            self.assertEqual(statuses(pod, old), [200, 403, 403])
            self.assertEqual(pod.ask("/v1/kv/a", old["management-token"], "PUT")[0], 403)

            restart(release, 2)
            self.assertIn("is not in the Secret", release.run_job())
            self.assertEqual(statuses(pod, old), [403, 403, 403])
            self.assertEqual(statuses(pod, release.secret), [200, 200, 200])
            self.assertEqual([pod.ask("/v1/acl/token/self", one)[0] for one in others], [200, 200])
            self.assertNotIn("Revoked", release.run_job())


def exchange(pod, port, request, tls=None):
    """The response, or nothing if the connection is refused."""
    try:
        connection = socket.create_connection((pod.address, port), timeout=30)
        with tls.wrap_socket(connection) if tls else connection as stream:
            stream.sendall(request)
            return stream.recv(100)
    except (ConnectionError, ssl.SSLError):
        return b""


class Ports(unittest.TestCase):
    VERSION = b"GET /version HTTP/1.1\r\nHost: etcd\r\n\r\n"

    def test_etcd_has_tls_by_default_and_zookeeper_on_its_own_port(self):
        with Release() as release:
            release.apply(etcd={"enabled": True},
                          zookeeper={"enabled": True, "tls": {"enabled": True}})
            release.start(0)
            pod = release.pods[0]
            self.assertIn(b" 200 ", exchange(pod, 2379, self.VERSION, release.tls))
            self.assertEqual(exchange(pod, 2181, b"ruok"), b"imok")
            self.assertEqual(exchange(pod, 2281, b"ruok", release.tls), b"imok")

    def test_client_certificates_can_be_required(self):
        with Release() as release:
            tls = {"enabled": True, "secretName": "clients", "clientCertificates": True}
            release.apply(etcd={"enabled": True, "tls": tls},
                          zookeeper={"enabled": True, "plaintext": False, "tls": tls})
            release.start(0)
            pod = release.pods[0]
            self.assertEqual(exchange(pod, 2181, b"ruok"), b"")
            self.assertEqual(exchange(pod, 2379, self.VERSION, release.tls), b"")
            self.assertEqual(exchange(pod, 2281, b"ruok", release.tls), b"")
            release.tls.load_cert_chain(release.folder / "api.pem")
            self.assertIn(b" 200 ", exchange(pod, 2379, self.VERSION, release.tls))
            self.assertEqual(exchange(pod, 2281, b"ruok", release.tls), b"imok")


class Federation(unittest.TestCase):
    @contextlib.contextmanager
    def primary(self):
        with Release() as release:
            release.apply(federation={"enabled": True}, etcd={"enabled": True,
                                                              "tls": {"enabled": False}})
            release.start(0)
            release.run_job()
            yield release

    def test_a_secondary_uses_the_ca_and_tokens_of_the_primary(self):
        with self.primary() as first:
            self.assertIn(b" 200 ", exchange(first.pods[0], 2379, Ports.VERSION))
            for name in ("ca.crt", "ca.key"):
                (first.folder / name).write_text(first.secret[name])
            subprocess.run([binary(), "tls", "cert", "create", "-server", "-dc=dc2", "-ca=ca.crt",
                            "-key=ca.key"], cwd=first.folder, check=True, capture_output=True)
            files = {"server.crt": "dc2-server-consul-0.pem",
                     "server.key": "dc2-server-consul-0-key.pem"}
            own = {key: (first.folder / file).read_text() for key, file in files.items()}
            with Release(first.secret | own, network=2) as second:
                second.apply(datacenter="dc2", federation={
                    "enabled": True, "join": [first.pods[0].address], "primaryDatacenter": "dc1"})
                second.start(0)
                eventually(lambda: statuses(second.pods[0], second.secret) == [200, 200, 200])
                self.assertEqual(first.pods[0].ask("/v1/kv/a?dc=dc2", method="PUT")[0], 200)
                self.assertEqual(second.pods[0].ask("/v1/kv/a")[0], 200)

    def test_after_a_link_token_each_job_revokes_only_its_own_tokens(self):
        with self.primary() as first, Release(new_secret("dc2"), network=2) as second:
            second.apply(datacenter="dc2", federation={"enabled": True})
            second.start(0)
            second.run_job()
            token = max(conclave(first.pods[0], "cluster", "link-token").split(), key=len)
            conclave(second.pods[0], "cluster", "link", token)
            eventually(lambda: statuses(second.pods[0], first.secret) == [200, 200, 200])
            self.assertNotIn("Revoked", second.run_job() + first.run_job())
            old = replace_tokens(second)
            restart(second, 0)
            # Until then the Job fails, and Kubernetes runs it again.
            eventually(lambda: '"Local":true' in second.pods[0].ask("/v1/acl/token/self")[1])
            second.run_job()
            self.assertEqual(statuses(second.pods[0], old), [403, 403, 403])
            for secret in (first.secret, second.secret):
                self.assertEqual(statuses(second.pods[0], secret), [200, 200, 200])


if __name__ == "__main__":
    unittest.main()
