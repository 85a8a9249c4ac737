"""What the Helm chart renders."""

import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import yaml
from release import CHART, ROOT, pod_specs, render

SERVERS = "StatefulSet/conclave-server"
ALL = {
    "agent": {"enabled": True, "podLabels": {"tier": "edge"}},
    "server": {"podLabels": {"tier": "core", "app.kubernetes.io/component": "mine"}},
    "commonLabels": {"team": "a", "app.kubernetes.io/name": "mine"},
    "serviceMonitor": {"enabled": True, "labels": {"release": "monitoring"}},
    "serviceAccount": {"annotations": {"eks.amazonaws.com/role-arn": "arn"}},
    "etcd": {"enabled": True}, "zookeeper": {"enabled": True, "tls": {"enabled": True}},
    "federation": {"enabled": True, "advertiseAddress": "192.0.2.1",
                   "service": {"type": "LoadBalancer"}},
    "ingress": {"enabled": True, "hosts": ["conclave.example"], "tlsSecretName": "web"},
}


def immutable(objects):
    servers = objects[SERVERS]["spec"]
    return ({key: servers[key] for key in servers.keys() - {"replicas", "template"}},
            objects["DaemonSet/conclave-agent"]["spec"]["selector"],
            objects["Service/conclave-server"]["spec"]["clusterIP"])


class Chart(unittest.TestCase):
    def test_services_have_the_ports_that_are_turned_on(self):
        def ports(objects, name):
            named = {port["name"] for port in pod_specs(objects)["StatefulSet"]["containers"][0][
                "ports"]}
            listed = objects["Service/" + name]["spec"]["ports"]
            self.assertLessEqual({port["targetPort"] for port in listed}, named)
            return {port["port"] for port in listed}

        self.assertEqual(ports(render(), "conclave"), {53, 8501})
        objects = render(ALL)
        self.assertEqual(ports(objects, "conclave"), {53, 8501, 2379, 2181, 2281})
        self.assertEqual(ports(objects, "conclave-server"), {8501, 2379, 2181, 2281})
        self.assertEqual(ports(objects, "conclave-agent"), {53, 8501})
        self.assertEqual(ports(objects, "conclave-wan"), {8302})
        config = json.loads(objects["ConfigMap/conclave-server"]["data"]["chart.json"])
        self.assertEqual(config["advertise_addr_wan"], "192.0.2.1")
        ingress = objects["Ingress/conclave"]["spec"]
        self.assertEqual(ingress["tls"], [{"hosts": ["conclave.example"], "secretName": "web"}])
        self.assertEqual(ingress["rules"][0]["http"]["paths"][0]["backend"],
                         {"service": {"name": "conclave", "port": {"name": "https"}}})

    def test_servers_and_agents_have_the_grpc_ports_with_a_certificate(self):
        # With these values of etcd, the servers' certificate is not in tls.defaults.
        objects = render({"agent": {"enabled": True}, "grpc": {"enabled": True, "plaintext": True},
                          "etcd": {"enabled": True, "tls": {"enabled": False}}})
        for role, kind, service in (("server", "StatefulSet", "conclave"),
                                    ("agent", "DaemonSet", "conclave-agent")):
            config = json.loads(objects[f"ConfigMap/conclave-{role}"]["data"]["chart.json"])
            self.assertEqual((config["ports"]["grpc"], config["ports"]["grpc_tls"]), (8502, 8503))
            self.assertIn("cert_file", config["tls"].get("grpc", config["tls"]["defaults"]))
            self.assertIn({"name": "grpc-tls", "containerPort": 8503},
                          pod_specs(objects)[kind]["containers"][0]["ports"])
            self.assertIn({"name": "grpc-tls", "port": 8503, "targetPort": "grpc-tls"},
                          objects[f"Service/{service}"]["spec"]["ports"])

    def test_labels_reach_every_object_and_replace_no_selector(self):
        objects = render(ALL)
        for name, one in objects.items():
            self.assertEqual(one["metadata"]["labels"]["team"], "a", name)
        for name, tier in ((SERVERS, "core"), ("DaemonSet/conclave-agent", "edge")):
            spec = objects[name]["spec"]
            wanted = spec["selector"]["matchLabels"] | {"team": "a", "tier": tier}
            self.assertLessEqual(wanted.items(), spec["template"]["metadata"]["labels"].items())
        monitor = objects["ServiceMonitor/conclave-server"]
        self.assertEqual(monitor["metadata"]["labels"]["release"], "monitoring")

    def test_the_security_context_can_have_another_user_or_none(self):
        for spec in pod_specs(render(ALL | {"openshift": True})).values():
            self.assertEqual(set(spec["securityContext"]),
                             {"runAsNonRoot", "fsGroupChangePolicy", "seccompProfile"})
        for spec in pod_specs(render(ALL | {
                "podSecurityContext": {"runAsUser": 1000680000},
                "securityContext": {"readOnlyRootFilesystem": False}})).values():
            pod, container = spec["securityContext"], spec["containers"][0]["securityContext"]
            self.assertEqual((repr(pod["runAsUser"]), pod["fsGroup"]), ("1000680000", 1000))
            self.assertEqual((container["readOnlyRootFilesystem"], container["capabilities"]),
                             (False, {"drop": ["ALL"]}))

    def test_the_role_is_bound_to_the_account_of_the_servers(self):
        for values, name, is_created in (({}, "default", False), ({"name": "own"}, "own", False),
                                         ({"create": True, "name": "own"}, "own", True),
                                         (ALL["serviceAccount"], "conclave-server", True)):
            objects = render({"serviceAccount": values})
            self.assertEqual(pod_specs(objects)["StatefulSet"]["serviceAccountName"], name)
            self.assertEqual(objects[f"RoleBinding/conclave-server-{name}"]["subjects"][0]["name"],
                             name)
            self.assertEqual(f"ServiceAccount/{name}" in objects, is_created)
        self.assertLessEqual(
            ALL["serviceAccount"]["annotations"].items(),
            objects["ServiceAccount/conclave-server"]["metadata"]["annotations"].items())
        self.assertNotIn("Role/conclave-server", render({"rbac": {"create": False}}))

    def test_a_new_secret_version_restarts_the_pods_and_runs_the_job(self):
        before, after = render(ALL), render(ALL | {"secretVersion": 2})
        for name in (SERVERS, "DaemonSet/conclave-agent"):
            self.assertNotEqual(before[name]["spec"]["template"], after[name]["spec"]["template"])
        self.assertRegex(" ".join(after.keys() - before.keys()), r"^Job/\S+$")

    def test_only_a_new_install_turns_agentless_services_on_by_itself(self):
        def is_on(values, *flags):
            config = render(values, flags=flags)["ConfigMap/conclave-server"]["data"]["chart.json"]
            return '"agentless":{"services":true}' in config

        self.assertTrue(is_on({}))
        self.assertFalse(is_on({}, "--is-upgrade"))
        self.assertFalse(is_on({"agentless": None}, "--is-upgrade"))
        self.assertFalse(is_on({"existingSecret": "own"}))
        self.assertFalse(is_on({"agentless": {"services": False}}))
        self.assertTrue(is_on({"agentless": {"services": True}}, "--is-upgrade"))

    def test_values_that_cannot_work_are_refused(self):
        for values, message in (
                ({"etcd": {"enabled": True, "tls": {"clientCertificates": True}}}, "secretName"),
                ({"zookeeper": {"enabled": True, "plaintext": False}}, "zookeeper.tls.enabled"),
                ({"federation": {"enabled": True, "primaryDatacenter": "dc0"}}, "existingSecret"),
                ({"ingress": {"enabled": True}}, "ingress.hosts"),
                ({"commonLabels": {"a": 1}}, "commonLabels"),
                ({"etcd": {"port": 1}}, "port")):
            with self.assertRaisesRegex(ValueError, message):
                render(values)

    def test_an_upgrade_from_0_3_0_changes_no_immutable_field(self):
        # The released chart is stored, because a shallow clone lacks the commit of its release.
        archive = ROOT / "tests" / "packaging" / "chart" / "chart-0.3.0.tar.xz"
        with tempfile.TemporaryDirectory() as scratch:
            old, reused = pathlib.Path(scratch, "old"), pathlib.Path(scratch, "reused")
            old.mkdir()
            subprocess.run(["tar", "-C", old, "-xf", archive], check=True)
            values = yaml.safe_load((old / "values.yaml").read_text())
            values["agent"]["enabled"] = True
            before = immutable(render(values, old))
            self.assertEqual(immutable(render(ALL)), before)
            # With --reuse-values, the old defaults replace the new ones.
            shutil.copytree(CHART, reused)
            shutil.copy(old / "values.yaml", reused)
            for more in ({"existingSecret": "own"}, ALL | {"existingSecret": "own"}):
                kept, fresh = (
                    {name: one for name, one in render(values | more, chart).items()
                     if one["kind"] != "Job"} for chart in (reused, CHART))
                self.assertEqual(kept, fresh)


if __name__ == "__main__":
    unittest.main()
