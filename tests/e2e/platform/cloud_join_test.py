"""retry_join with providers and programs, against mocks. scripts/test-package uses moto and a real
Kubernetes API server."""

import base64
import json
import os
import pathlib
import re
import ssl
import unittest
from urllib.parse import parse_qs, urlsplit

from cluster import Cluster
from server_process import ServerProcess
from surroundings import PlatformTest
from waiting import eventually

DOCUMENT = pathlib.Path(__file__).resolve().parents[3] / "docs" / "operate/joining.md"
AWS = "provider=aws tag_key=role tag_value=\"consul server\""
INSTANCE = """<item><instancesSet><item><privateIpAddress>{0}</privateIpAddress>
<ipAddress>127.0.0.9</ipAddress></item></instancesSet></item>"""


class Joining(PlatformTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster(1)
        self.addCleanup(self.cluster.close)
        self.first = self.cluster.members[0]

    def join(self, *entries, config=None):
        """Starts an agent that knows only these entries."""
        self.cluster.join_addresses = lambda: entries
        agent = self.cluster.add_agent(f"agent-{len(self.cluster.agents)}", config)
        return agent.start(wait=False)

    def expect_log(self, node, text):
        eventually(lambda: text in node.log(), f"no {text!r}", self.cluster)
        self.assertNotIn("s3cret", node.log())


class Aws(Joining):
    """Instances have no port, so agents listen on the server's port, at another address."""

    def setUp(self):
        super().setUp()
        self.cluster.start()
        self.calls = []
        url = f"http://127.0.0.1:{self.serve(self.answer)}"
        self.url = url
        os.environ.update(AWS_ENDPOINT_URL=url, AWS_EC2_METADATA_SERVICE_ENDPOINT=url)

    def answer(self, request):
        def role(key):
            return json.dumps({"AccessKeyId": key, "SecretAccessKey": "s3cret", "Token": "session"})
        if request.path == "/latest/api/token":
            return (200, "imds") if request.command == "PUT" else (405, "")
        if request.path.startswith("/latest/"):
            texts = {"placement/region": "eu-north-1", "iam/security-credentials/": "own\n",
                     "iam/security-credentials/own": role("INSTANCE")}
            has_session = request.headers["X-aws-ec2-metadata-token"] == "imds"
            return (200, texts[request.path.split("meta-data/")[1]]) if has_session else (401, "")
        if request.path == "/container":
            is_pod = request.headers["Authorization"] == "pod"
            return (200, role("CONTAINER")) if is_pod else (401, "")
        form = {name: values[0] for name, values in parse_qs(request.body).items()}
        if form["Action"] == "AssumeRoleWithWebIdentity":
            assert (form["WebIdentityToken"], form["RoleArn"]) == ("jwt", "arn:role"), form
            return 200, """<R><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>WEB
              </AccessKeyId><SecretAccessKey>s3cret</SecretAccessKey></Credentials>
              </AssumeRoleWithWebIdentityResult></R>"""
        key, region = re.search(r"Credential=(\w+)/\d+/(.+?)/ec2/",
                                request.headers["Authorization"]).groups()
        self.calls.append((key, region, request.headers["X-Amz-Security-Token"]))
        if key == "WRONG":
            return 401, """<Response><Errors><Error><Code>AuthFailure</Code>
              <Message>no such key</Message></Error></Errors></Response>"""
        assert (form["Filter.1.Name"], form["Filter.1.Value.1"]) == ("tag:role", "consul server")
        if "NextToken" not in form:
            return 200, "<R><reservationSet/><nextToken>more</nextToken></R>"
        return 200, f"<R><reservationSet>{INSTANCE.format('127.0.0.1')}</reservationSet></R>"

    def join_aws(self, more=""):
        self.cluster.join_addresses = lambda: [f"{AWS} {more}"]
        number = len(self.cluster.agents)
        agent = self.cluster.add_agent(f"agent-{number}")
        agent.ports["serf_lan"] = self.first.ports["serf_lan"]
        agent.arguments = ["-bind", f"127.0.1.{number + 1}"]
        return agent.start(wait=False)

    def test_each_source_of_credentials_overrides_the_ones_before(self):
        def expect(call, more=""):
            self.join_aws(more).wait_until_listed().stop()
            self.assertEqual(self.calls[-1], call)
        expect(("INSTANCE", "eu-north-1", "session"))
        os.environ.update(AWS_REGION="us-east-2",
                          AWS_CONTAINER_CREDENTIALS_FULL_URI=self.url + "/container",
                          AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=self.file("pod", "pod\n"))
        expect(("CONTAINER", "us-east-2", "session"))
        self.file(".aws/credentials", "[other]\naws_access_key_id = OTHER\n[default]\r\n# a note\n"
                  "aws_access_key_id = 'FILE'\r\naws_secret_access_key=\"s3cret\" # since May\n")
        expect(("FILE", "us-east-2", None))
        os.environ.update(AWS_WEB_IDENTITY_TOKEN_FILE=self.file("jwt", "jwt\n"),
                          AWS_ROLE_ARN="arn:role")
        expect(("WEB", "us-east-2", None))
        os.environ.update(AWS_ACCESS_KEY_ID="VARIABLE", AWS_SECRET_ACCESS_KEY="s3cret")
        expect(("VARIABLE", "us-east-2", None))
        expect(("GIVEN", "sa-east-1", None),
               "region=sa-east-1 access_key_id=GIVEN secret_access_key=s3cret")

    def test_a_throttled_service_is_asked_again_and_the_ca_bundle_applies(self):
        self.certificates("server")
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        tls.load_cert_chain(self.scratch / "dc1-server-consul-0.pem",
                            self.scratch / "dc1-server-consul-0-key.pem")
        faults = []

        def answer(request):
            return faults.pop() if faults else self.answer(request)

        def expect(key):
            faults.extend([(503, ""), (429, ""), (400, "<Code>Throttling</Code>")])
            agent = self.join_aws("region=a regoin=b").wait_until_listed()
            self.assertEqual((self.calls[-1][0], faults), (key, []))
            self.assertNotIn(" answered ", agent.log())
            self.assertIn("has no argument regoin", agent.log())
        os.environ.update(
            AWS_CONTAINER_CREDENTIALS_FULL_URI=f"http://127.0.0.1:{self.serve(answer)}/container",
            AWS_CONTAINER_AUTHORIZATION_TOKEN="pod")
        expect("CONTAINER")
        os.environ.update(AWS_ENDPOINT_URL_STS=f"https://127.0.0.1:{self.serve(answer, tls)}",
                          AWS_CA_BUNDLE=str(self.scratch / "consul-agent-ca.pem"),
                          AWS_WEB_IDENTITY_TOKEN_FILE=self.file("jwt", "jwt"),
                          AWS_ROLE_ARN="arn:role")
        expect("WEB")

    def test_failures_are_explained_without_secrets(self):
        self.expect_log(self.join_aws("access_key_id=WRONG secret_access_key=s3cret"),
                        "answered 401: AuthFailure: no such key")
        self.expect_log(self.join_aws("addr_type=public_v4"), "lan_addresses=[127.0.0.9:")
        self.expect_log(self.join_aws("addr_type=public_v6"), "provider=aws: no servers found")
        os.environ.update(AWS_EC2_METADATA_DISABLED="true")
        self.expect_log(self.join_aws(), "no region is set")
        self.expect_log(self.join_aws("region=a"), "no credentials in the environment")


class Kubernetes(Joining):
    def setUp(self):
        super().setUp()
        self.cluster.start()
        self.certificates("server", "cli")
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH,
                                         cafile=self.scratch / "consul-agent-ca.pem")
        tls.verify_mode = ssl.CERT_OPTIONAL
        tls.load_cert_chain(self.scratch / "dc1-server-consul-0.pem",
                            self.scratch / "dc1-server-consul-0-key.pem")
        self.port = self.serve(self.answer, tls)

    def answer(self, request):
        has_token = request.headers["Authorization"] == "Bearer good"
        if not has_token and not request.connection.getpeercert():
            return 403, json.dumps({"message": "pods is forbidden"})
        url = urlsplit(request.path)
        assert url.path == "/api/v1/namespaces/shop/pods", url
        assert parse_qs(url.query) == {"labelSelector": ["app=consul,role in (a, b)"]}, url
        ports = [{"name": "join", "containerPort": self.first.ports["serf_lan"]}]
        return 200, json.dumps({"items": [
            {"status": {"phase": "Succeeded", "podIP": "127.0.0.7"}},
            {"metadata": {"annotations": {"consul.hashicorp.com/auto-join-port": "join"}},
             "spec": {"containers": [{}, {"ports": ports}]},
             "status": {"phase": "Running", "podIP": "127.0.0.1"}}]})

    def join_pods(self):
        return self.join('provider=k8s namespace=shop label_selector="app=consul,role in (a, b)"')

    def kubeconfig(self, user):
        os.environ["KUBECONFIG"] = self.file("config", f"""
current-context: b
contexts: [{{name: a, context: {{}}}}, {{name: b, context: {{cluster: c, user: u}}}}]
clusters:
- name: c
  cluster: {{server: "https://127.0.0.1:{self.port}", certificate-authority: consul-agent-ca.pem}}
users: [{{name: u, user: {json.dumps(user)}}}]
""")

    def test_a_pod_uses_its_service_account(self):
        self.mount("-t", "tmpfs", "none", os.path.realpath("/var/run"))
        folder = "/var/run/secrets/kubernetes.io/serviceaccount"
        self.file(f"{folder}/token", "good")
        self.file(f"{folder}/ca.crt", (self.scratch / "consul-agent-ca.pem").read_text())
        os.environ.update(KUBERNETES_SERVICE_HOST="127.0.0.1",
                          KUBERNETES_SERVICE_PORT=str(self.port))
        agent = self.join_pods().wait_until_listed()
        eventually(lambda: f"lan_addresses=[{self.first.join_address}]" in agent.log(),
                   "the addresses are not logged", agent)

    def test_a_kubeconfig_may_have_a_token_a_certificate_or_a_plugin(self):
        def data(name):
            return base64.b64encode((self.scratch / name).read_bytes()).decode()
        credential = json.dumps({"status": {"token": "$1$B"}})
        self.file("plugin", f"#!/bin/sh\ncat <<END\n{credential}\nEND\n", 0o755)
        for user in ({"token": "good"},
                     {"client-certificate-data": data("dc1-cli-consul-0.pem"),
                      "client-key-data": data("dc1-cli-consul-0-key.pem")},
                     {"exec": {"command": "./plugin", "args": ["go"],
                               "env": [{"name": "B", "value": "od"}]}}):
            self.kubeconfig(user)
            self.join_pods().wait_until_listed().stop()

    def test_failures_are_explained_without_secrets(self):
        self.expect_log(self.join_pods(), "this is not a pod, and there is no kubeconfig")
        self.kubeconfig({"token": "s3cret"})
        agent = self.join_pods()
        self.expect_log(agent, "answered 403: pods is forbidden")
        self.file("config", "a: b\nc: [s3cret")
        self.expect_log(agent, "invalid YAML")
        self.file("config", "- 7")
        self.expect_log(agent, "current-context names no cluster")


class Others(Joining):
    def test_srv_records_give_hosts_and_ports(self):
        self.cluster.start()
        names = ServerProcess(dev=True)
        names.peer_ports[2] = 53
        self.enterContext(names)
        self.mount("--bind", self.file("resolv.conf", "nameserver 127.0.0.1\n"), "/etc/resolv.conf")
        agent = self.join("provider=srv service=servers domain=service.consul")
        self.expect_log(agent, "lookup _servers._tcp.service.consul: no SRV records")
        names.put("/v1/agent/service/register",
                  {"Name": "servers", "Port": self.first.ports["serf_lan"]})
        agent.wait_until_listed()

    def test_a_program_is_asked_until_it_prints_an_address(self):
        self.cluster.start()
        script = self.scratch / "my script"
        self.file(script.name, "exit 3")
        agent = self.join(f'exec=sh "{script}"')
        self.expect_log(agent, "exec=sh: exit status 3")
        self.file(script.name, "echo http://host")
        self.expect_log(agent, "expected host, host:port")
        self.file(script.name, f"echo a warning >&2; echo {self.first.join_address}")
        agent.wait_until_listed()

    def test_servers_that_first_find_only_themselves_look_again(self):
        others = [self.cluster.add(f"server-{number}") for number in (1, 2)]
        self.cluster.expect = 3
        for one in self.cluster.members:
            path = self.file(one.node, one.join_address)
            one.formation = ["-bootstrap-expect=3", f"-retry-join=exec=cat {path}"].copy
            self.expect_log(one.start(wait=False), "Join cluster completed")
        self.file(self.first.node, " ".join(one.join_address for one in others))
        self.cluster.wait_until_complete()

    def test_an_agent_gets_its_first_certificate_from_a_server_that_it_looks_up(self):
        self.certificates("server")
        trust = {"ca_file": str(self.scratch / "consul-agent-ca.pem")}
        own = {"cert_file": str(self.scratch / "dc1-server-consul-0.pem"),
               "key_file": str(self.scratch / "dc1-server-consul-0-key.pem")}
        self.first.extra = {"tls": {"defaults": {**trust, **own}},
                            "auto_encrypt": {"allow_tls": True}}
        self.cluster.start()
        agent = self.join(f"exec=cat {self.file('list', '')}",
                          config={"tls": {"defaults": trust}, "auto_encrypt": {"tls": True}})
        self.expect_log(agent, "no certificate yet: exec=cat: no servers found")
        self.file("list", self.first.join_address)
        agent.wait_until_listed()

    def test_another_provider_is_an_error_only_if_nothing_else_is_given(self):
        self.cluster.start()
        azure = "provider=azure secret_access_key=s3cret"
        agent = self.join(azure, self.first.join_address).wait_until_listed()
        self.expect_log(agent, "provider=azure is not supported")
        alone = self.join(azure)
        self.assertEqual(alone.wait(), 1)
        self.expect_log(alone, "exec=PROGRAM")


# The mocks accept only the commands and flags of the recipes, and evaluate filters and queries.
GCLOUD = r"""#!/usr/bin/python3
import argparse, json, os, pathlib, jmespath
parser = argparse.ArgumentParser()
parser.add_argument("words", nargs=3)
parser.add_argument("--quiet", action="store_true")
parser.add_argument("--filter", required=True)
parser.add_argument("--format", required=True)
given = parser.parse_args()
assert given.words == ["compute", "instances", "list"]
pathlib.Path(os.environ["CLOUDSDK_CONFIG"]).mkdir(parents=True, exist_ok=True)
terms = [term.split("=") for term in given.filter.split(" AND ")]
for instance in json.loads((pathlib.Path.home() / "cloud.json").read_text()):
    if all(value in jmespath.search(f"[{key}][]", instance) for key, value in terms):
        print(jmespath.search(given.format.removeprefix("value(").removesuffix(")"), instance))
"""
AZ = r"""#!/usr/bin/python3
import argparse, json, os, pathlib, sys, jmespath
parser = argparse.ArgumentParser()
parser.add_argument("words", nargs="+")
parser.add_argument("--identity", action="store_true")
parser.add_argument("--output", default="json")
parser.add_argument("--query")
given = parser.parse_args()
profile = pathlib.Path(os.environ["AZURE_CONFIG_DIR"])
if given.words == ["login"] and given.identity:
    profile.mkdir(parents=True, exist_ok=True)
    print("" if given.output == "none" else '[{"id": "subscription"}]', end="")
    sys.exit()
assert given.words == ["network", "nic", "list"] and given.output == "tsv" and profile.exists()
interfaces = json.loads((pathlib.Path.home() / "cloud.json").read_text())
print(*jmespath.search(given.query, interfaces), sep="\n")
"""


class Recipes(Joining):
    """The recipes of docs/operate/joining.md. The clouds list no ports, so the agent listens on
    the server's port, at another address."""

    def follow(self, heading, provider, program, mock, cloud):
        self.cluster.start()
        refused = self.join(f"provider={provider} tag_value=conclave-server")
        self.assertEqual(refused.wait(), 1)
        self.expect_log(refused, f'docs/operate/joining.md, "{heading}"')

        section = DOCUMENT.read_text(encoding="utf-8").partition(f"\n## {heading}\n")[2]
        script, setting = re.findall(r"(?ms)^```\w*\n(.*?)^```", section)[:2]
        entry, = json.loads(setting.removeprefix("retry_join = "))
        name = re.search(r"/usr/local/bin/(\S+)", entry)[1]
        self.file(f"bin/{name}", script.replace("/run/conclave", f"{self.scratch}/run"), 0o755)
        self.file(f"bin/{program}", mock, 0o755)
        os.environ["PATH"] = f"{self.scratch}/bin:{os.environ['PATH']}"
        self.cluster.join_addresses = lambda: [entry.replace("/usr/local", str(self.scratch))]
        agent = self.cluster.add_agent("agent")
        agent.ports["serf_lan"] = self.first.ports["serf_lan"]
        agent.arguments = ["-bind", "127.0.0.2"]
        self.expect_log(agent.start(wait=False), f"{name}: exit status 1")
        self.file("cloud.json", json.dumps(cloud))
        self.expect_log(agent, "using server")
        agent.wait_until_listed()
        self.assertNotIn("127.0.0.9", agent.log())

    def test_google_cloud_joins_the_running_instances_with_the_tag(self):
        def instance(tag, status, address):
            return {"tags": {"items": ["ssh", tag]}, "status": status,
                    "networkInterfaces": [{"networkIP": address}]}
        self.follow("Google Cloud", "gce", "gcloud", GCLOUD, [
            instance("web", "RUNNING", "127.0.0.9"),
            instance("conclave-server", "TERMINATED", "127.0.0.9"),
            instance("conclave-server", "RUNNING", "127.0.0.1")])

    def test_azure_joins_the_interfaces_with_the_tag(self):
        def interface(tags, address):
            return {"tags": tags, "ipConfigurations": [{"privateIPAddress": address}]}
        self.follow("Azure", "azure", "az", AZ, [
            interface(None, "127.0.0.9"), interface({"role": "web"}, "127.0.0.9"),
            interface({"role": "conclave-server"}, "127.0.0.1")])


if __name__ == "__main__":
    unittest.main()
