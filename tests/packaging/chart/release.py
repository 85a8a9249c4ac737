"""Renders the Helm chart, and runs its pods as processes. Each pod has a loopback address and a
folder, which replace its DNS name and its mount points. A mock of Kubernetes' API tells the number
of replicas."""

import base64
import contextlib
import http.server
import json
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import tempfile
import threading
import unittest

import yaml
from http_client import request
from node_process import NodeProcess
from server_process import binary
from waiting import eventually

ROOT = pathlib.Path(__file__).resolve().parents[3]
CHART = ROOT / "packaging" / "helm"
HELM = shutil.which("helm", path=f"{ROOT}/build/helm/bin:{os.environ['PATH']}")
HOOK_DEADLINE_S = 150


def render(values=None, chart=CHART, flags=()):
    """The objects by "Kind/name". Raises ValueError with Helm's message."""
    if HELM is None:
        raise unittest.SkipTest("helm is missing (scripts/deps ci installs it with micromamba)")
    ran = subprocess.run([HELM, "template", "conclave", chart, "--namespace=trial", "--values=-",
                          *flags],
                         input=json.dumps(values or {}), capture_output=True, text=True,
                         check=False)
    if ran.returncode:
        raise ValueError(ran.stderr)
    return {f"{one['kind']}/{one['metadata']['name']}": one
            for one in yaml.safe_load_all(ran.stdout) if one}


def pod_specs(objects):
    """By kind."""
    return {one["kind"]: one["spec"]["template"]["spec"] for one in objects.values()
            if "template" in one.get("spec", {})}


def new_secret(datacenter="dc1"):
    data = render({"datacenter": datacenter})["Secret/conclave"]["data"]
    return {key: base64.b64decode(value).decode() for key, value in data.items()}


class Pod:
    def __init__(self, release, name, kind):
        self.release, self.address = release, release.address_of(name)
        self.folder = release.folder / name
        spec = pod_specs(release.objects)[kind]
        self.container = spec["containers"][0]
        volumes = {volume["name"]: volume for volume in spec["volumes"]}
        for mount in self.container["volumeMounts"]:
            folder = self.folder / mount["mountPath"].lstrip("/")
            folder.mkdir(parents=True, exist_ok=True)
            for file, text in release.files_of(volumes.get(mount["name"], {})).items():
                (folder / file).write_text(self.localize(text))
        fields = {"metadata.name": name, "spec.nodeName": name, "status.podIP": self.address}
        self.env = {**os.environ, "PATH": f"{release.folder}/bin:{os.environ['PATH']}",
                    "KUBERNETES_SERVICE_HOST": "127.0.0.1",
                    "KUBERNETES_SERVICE_PORT": str(release.api.server_port)}
        for variable in self.container["env"]:
            source = variable.get("valueFrom", {})
            if "fieldRef" in source:
                value = fields[source["fieldRef"]["fieldPath"]]
            elif source:
                value = release.secret[source["secretKeyRef"]["key"]]
            else:
                value = self.expand(variable["value"])
            self.env[variable["name"]] = value
        self.process = None

    def localize(self, text):
        text = re.sub(r"(?:([\w-]+)\.)?conclave-server\.trial\.svc\.cluster\.local",
                      lambda name: self.release.address_of(name[1] or "conclave-server-0"), text)
        text = text.replace("/tmp/conclave/", f"{self.folder}/tmp/")
        return text.replace("/consul/", f"{self.folder}/consul/")

    def expand(self, text):
        return self.localize(re.sub(r"\$\((\w+)\)", lambda name: self.env[name[1]], text))

    def start(self):
        """Adds the flags that the image's entry point does."""
        self.process = NodeProcess(
            [binary(), *map(self.expand, self.container["args"]), f"-bind={self.address}",
             f"-client={self.address}", f"-config-dir={self.folder}/consul/config",
             f"-data-dir={self.env['CONSUL_DATA_DIR']}",
             f"-http-socket={self.folder}/tmp/http.sock"], self.folder / "log", env=self.env)
        return self

    def run(self, command):
        # No Service needs time to notice that a pod stops.
        words = [self.localize(word).replace("\nsleep 5\n", "\n") for word in command]
        return subprocess.run(words, env=self.env, stdout=subprocess.PIPE, text=True,
                              stderr=subprocess.STDOUT, timeout=HOOK_DEADLINE_S, check=False)

    def delete(self):
        """Returns the output of the preStop hook if that has failed."""
        hook = self.run(self.container["lifecycle"]["preStop"]["exec"]["command"])
        self.process.stop()
        return hook.stdout if hook.returncode else ""

    def ask(self, path, token=None, method="GET"):
        """Returns the status and the body."""
        token = self.release.secret["management-token"] if token is None else token
        try:
            answer = request(f"{self.address}:8501", method, path, token=token,
                             tls=self.release.tls)
        except OSError as error:
            return 0, str(error)
        return answer.status, answer.text()

    def await_ready(self):
        eventually(lambda: self.ask("/v1/agent/ready", "")[0] == 200)


class Release(contextlib.AbstractContextManager):
    """`network` is the third byte of its pods' addresses."""

    def __init__(self, secret=None, network=1):
        self.secret, self.network = secret or new_secret(), network
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="chart-"))
        (self.folder / "bin").mkdir()
        (self.folder / "bin" / "conclave").symlink_to(binary())
        self.objects, self.pods, self.replicas = {}, {}, None
        self.tls = ssl.create_default_context(cadata=self.secret["ca.crt"])
        self.tls.check_hostname = False
        self.api = self.serve_api()

    def __exit__(self, error, *_):
        for pod in self.pods.values():
            pod.process.crash()
        self.api.shutdown()
        self.api.server_close()
        logs = {path.parent.name: path.read_text() for path in self.folder.glob("*/log")}
        shutil.rmtree(self.folder)
        for name, log in logs.items():
            if error:
                print(name, *log.splitlines()[-12:], sep="\n  ")

    def serve_api(self):
        release = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                path = "/apis/apps/v1/namespaces/trial/statefulsets/conclave-server/scale"
                body = {"kind": "Status", "code": 404, "message": "not found"}
                if self.headers["Authorization"] != f"Bearer {release.account_token}":
                    body = {"kind": "Status", "code": 401, "message": "Unauthorized"}
                elif self.path == path and release.replicas is not None:
                    spec = {"replicas": release.replicas} if release.replicas else {}
                    body = {"kind": "Scale", "spec": spec}
                self.send_response(body.get("code", 200))
                self.send_header("Content-Length", str(len(json.dumps(body))))
                self.end_headers()
                self.wfile.write(json.dumps(body).encode())

            def log_message(self, *_):
                pass

        self.account_token = "of-the-account"
        (self.folder / "api.pem").write_text(self.secret["server.crt"] + self.secret["server.key"])
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.folder / "api.pem")
        api = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        api.socket = context.wrap_socket(api.socket, server_side=True)
        threading.Thread(target=api.serve_forever, daemon=True).start()
        return api

    def address_of(self, name):
        ordinal = name.rpartition("-")[2]
        return f"127.0.{self.network}.{10 + int(ordinal) if ordinal.isdigit() else 2}"

    def files_of(self, volume):
        if "configMap" in volume:
            return self.objects["ConfigMap/" + volume["configMap"]["name"]]["data"]
        if "secret" in volume:
            own = {"ca.crt": "ca.crt", "tls.crt": "server.crt", "tls.key": "server.key"}
            items = {item["path"]: item["key"] for item in volume["secret"].get("items", [])}
            return {path: self.secret[key] for path, key in (items or own).items()}
        if "projected" in volume:
            return {"token": self.account_token, "ca.crt": self.secret["ca.crt"],
                    "namespace": "trial"}
        return {}

    def apply(self, replicas=1, **values):
        """Changes the objects, but no pod."""
        config = {"autopilot": {"server_stabilization_time": "100ms"}, "retry_interval": "200ms"}
        self.objects = render({"existingSecret": "own", "agent": {"enabled": True},
                               "server": {"replicas": replicas, "config": config}, **values})
        self.replicas = replicas

    def start(self, *ordinals):
        for ordinal in ordinals:
            self.pods[ordinal] = Pod(self, f"conclave-server-{ordinal}", "StatefulSet").start()
        for ordinal in ordinals:
            self.pods[ordinal].await_ready()

    def start_agent(self):
        self.pods["agent"] = Pod(self, "node", "DaemonSet").start()
        self.pods["agent"].await_ready()
        return self.pods["agent"]

    def run_job(self, **env):
        job = Pod(self, "job", "Job")
        job.env |= env
        ran = job.run(job.container["command"])
        assert ran.returncode == 0, ran.stdout
        return ran.stdout

    def voters(self):
        """Their ordinals."""
        servers = json.loads(self.pods[0].ask("/v1/operator/raft/configuration")[1])["Servers"]
        return sorted(int(one["Node"].rpartition("-")[2]) for one in servers if one["Voter"])
