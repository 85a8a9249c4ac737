"""The three lock clients behind one interface. Each runs the work of worker/worker.py."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
from typing import NamedTuple, Self

from go_build import go_build
from server_process import binary
from waiting import eventually

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
SOURCES = {"python": ROOT / "api/clients/python/conclave_lock/__init__.py",
           "go": ROOT / "api/clients/go/lock.go"}
WORKER = [sys.executable, "-S", str(HERE / "worker" / "worker.py")]
OUTCOMES = {0: "done", 1: "error", 10: "lost", 11: "busy", 12: "unavailable", 13: "denied",
            14: "cancelled", 125: "ended"}
ENVIRONMENT = {name: value for name, value in os.environ.items()
               if not name.startswith(("CONSUL_", "CONCLAVE_"))}


class Client(NamedTuple):
    name: str
    worker: list[str]


COMMAND = Client("command", WORKER)


def build(language: str, scratch: str, edit: tuple[str, str] | None = None) -> Client:
    """Builds a worker with a copy of the library, in which `edit` replaces one text."""
    folder = pathlib.Path(tempfile.mkdtemp(dir=scratch))
    source = SOURCES[language].read_text()
    if edit:
        assert source.count(edit[0]) == 1, f"{language} must have this once: {edit[0]}"
        source = source.replace(*edit)
    if language == "python":
        (folder / "conclave_lock.py").write_text(source)
        return Client(language, ["env", f"PYTHONPATH={folder}", *WORKER])
    library, worker = (shutil.copytree(part, folder / part.relative_to(ROOT))
                       for part in (SOURCES["go"].parent, HERE / "worker"))
    (library / "lock.go").write_text(source)
    built = go_build(worker, folder / "worker")
    assert built.returncode == 0, built.stderr
    return Client(language, [str(folder / "worker")])


class Holder:
    """A process that takes a lock, and appends its steps to `log`."""

    def __init__(self, client: Client, log: pathlib.Path, variables: dict[str, str],
                 **job: object) -> None:
        self.client = client
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=log.parent))
        words = [*client.worker, json.dumps(job)]
        if client == COMMAND:
            words = [binary(), "lock", "-fair", f"-ttl={job['ttl']}s", "-grace=5m", job["name"],
                     "--", *words]
        with log.open("a") as out, (self.folder / "errors").open("w") as errors:
            self.process = subprocess.Popen(
                words, cwd=self.folder, env=ENVIRONMENT | variables, stdin=subprocess.DEVNULL,
                stdout=out, stderr=errors, start_new_session=True)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.finish()
        self.process.kill()
        self.process.wait()

    def finish(self) -> None:
        (self.folder / "finish").touch()

    def has_ended(self) -> bool:
        return self.process.poll() is not None

    def errors(self) -> str:
        return (self.folder / "errors").read_text()

    def expect(self, expected: str) -> None:
        """Waits for the end of the process, and checks its outcome."""
        eventually(self.has_ended, "the holder still runs")
        outcome = OUTCOMES.get(self.process.returncode, self.process.returncode)
        if self.client == COMMAND and outcome == "ended" and "Lock lost" in self.errors():
            outcome = "lost"
        assert outcome == expected, f"{outcome} instead of {expected}: {self.errors()}"
