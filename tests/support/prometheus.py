"""The installed Prometheus on a free port, with the test's configuration."""

import json
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import urllib.parse
import urllib.request

from server_process import free_port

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
            with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/api/v1/{path}?{query}",
                                        timeout=10) as answer:
                return json.load(answer)["data"]
        except OSError:
            return None

    def wait_for(self, look, describe):
        """Waits until look() returns something, and returns that."""
        deadline = time.monotonic() + DEADLINE_S
        while time.monotonic() < deadline:
            found = look()
            if found:
                return found
            time.sleep(0.1)
        self.log.seek(0)
        raise AssertionError(f"not within {DEADLINE_S} s: {describe()}\n{self.log.read()[-4000:]}")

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
