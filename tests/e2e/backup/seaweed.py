"""A real S3 server for tests: SeaweedFS on loopback, with one bucket and one access key.

scripts/deps installs it. CONCLAVE_SEAWEEDFS names another `weed` program.
"""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile

from destinations import ACCESS_KEY_ID, BUCKET, REGION, SECRET_ACCESS_KEY
from server_process import free_port
from waiting import eventually

INSTALLED = pathlib.Path(__file__).resolve().parents[3] / "build" / "seaweedfs" / "bin" / "weed"
PROGRAM = pathlib.Path(os.environ.get("CONCLAVE_SEAWEEDFS", INSTALLED))
IDENTITIES = {"identities": [{
    "name": "backups", "actions": ["Admin", "Read", "Write", "List"],
    "credentials": [{"accessKey": ACCESS_KEY_ID, "secretKey": SECRET_ACCESS_KEY}]}]}


class SeaweedFs:
    """Use as a context manager."""

    def __init__(self):
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="conclave-seaweed-"))
        self.ports = {part: free_port() for part in ("master", "volume", "filer", "s3")}
        self.grpc_ports = {part: free_port() for part in self.ports}
        self.endpoint = f"http://127.0.0.1:{self.ports['s3']}"
        self.process = None

    def __enter__(self):
        (self.scratch / "s3.json").write_text(json.dumps(IDENTITIES))
        command = [PROGRAM, "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
                   "-master.telemetry=false", "-master.volumeSizeLimitMB=64", "-volume.max=16",
                   "-master.raftHashicorp", "-master.raftBootstrap",  # Elects itself sooner.
                   "-volume.minFreeSpace=0", "-filer", "-filer.localSocket=filer.sock", "-s3",
                   "-s3.ip.bind=127.0.0.1", "-s3.config=s3.json", "-s3.localSocket=s3.sock",
                   "-s3.port.iceberg=0"]
        for part, port in self.ports.items():
            command += [f"-{part}.port={port}", f"-{part}.port.grpc={self.grpc_ports[part]}"]
        with open(self.scratch / "log", "wb") as log:
            self.process = subprocess.Popen(command, cwd=self.scratch, stdout=log, stderr=log,
                                            stdin=subprocess.DEVNULL,
                                            env={"HOME": str(self.scratch)})
        try:
            eventually(lambda: self.put(BUCKET), "SeaweedFS makes no bucket", self)
            eventually(lambda: self.put(f"{BUCKET}/ready", "x"), "SeaweedFS stores nothing", self)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.kill()  # After SIGTERM it would wait for ten seconds.
        self.process.wait()
        shutil.rmtree(self.scratch, ignore_errors=True)
        for part, port in self.grpc_ports.items():  # No flag moves these.
            pathlib.Path(f"/tmp/seaweedfs-{part}-grpc-{port}.sock").unlink(missing_ok=True)

    def destination(self, prefix):
        return f"s3://{BUCKET}/{prefix}?endpoint={self.endpoint}"

    def put(self, path, body=""):
        command = ["curl", "--silent", "--fail", "--noproxy", "*", "--max-time", "20", "--request",
                   "PUT", "--aws-sigv4", f"aws:amz:{REGION}:s3", "--user",
                   f"{ACCESS_KEY_ID}:{SECRET_ACCESS_KEY}", "--header",
                   "x-amz-content-sha256: UNSIGNED-PAYLOAD", "--data-binary", body,
                   f"{self.endpoint}/{path}"]
        return subprocess.run(command, capture_output=True, check=False).returncode == 0

    def logs(self):
        return (self.scratch / "log").read_text(errors="replace")[-3000:]
