"""The installed Prometheus on a free port, with the test's configuration."""

import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import urllib.parse

from http_client import request
from server_process import free_port
from waiting import eventually

PROGRAM = shutil.which("prometheus")
# About ten times what Prometheus needs to detect a change, which it delays by up to 5 s.
DEADLINE_S = 120


def require():
    if not PROGRAM:
        print("skipped: prometheus is not installed (scripts/deps ci)")
        sys.exit(77)


class Prometheus:
    """Runs Prometheus with its files in `scratch`. Can also start helper programs."""

    def __init__(self):
        self.scratch = tempfile.mkdtemp(prefix="conclave-prometheus-")
        self.port = free_port()
        self.log = open(  # noqa: SIM115 - closed with the process
            pathlib.Path(self.scratch, "log"), "w+", encoding="utf-8")
        self.processes = []

    def write(self, name, text):
        path = pathlib.Path(self.scratch, name)
        path.write_text(text, encoding="utf-8")
        return path

    def start(self, *words):
        self.processes.append(
            subprocess.Popen(words, cwd=self.scratch, stdout=self.log, stderr=self.log))

    def run(self, config):
        self.start(PROGRAM, f"--config.file={self.write('prometheus.yml', config)}",
                   f"--storage.tsdb.path={self.scratch}/data",
                   f"--web.listen-address=127.0.0.1:{self.port}")
        return self

    def ask(self, path, **parameters):
        """Returns the response data, or None while Prometheus is starting."""
        query = urllib.parse.urlencode(parameters)
        try:
            answer = request(f"127.0.0.1:{self.port}", "GET", f"/api/v1/{path}?{query}")
        except OSError:
            return None
        return answer.json()["data"] if answer.status == 200 else None

    def wait_for(self, look, describe):
        """Waits until look() returns something, and returns that."""
        return eventually(look, describe, self, DEADLINE_S)

    def logs(self):
        return pathlib.Path(self.log.name).read_text(errors="replace")[-4000:]

    def close(self):
        for process in self.processes:
            process.send_signal(signal.SIGTERM)
            try:
                process.wait(timeout=40)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
        self.log.close()
        shutil.rmtree(self.scratch, ignore_errors=True)
