"""Follows docs/use/libraries.md verbatim, offline: installs each library and runs its examples,
as the application web on the agent of the guide's cluster."""

import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import guide_cluster
from holders import ENVIRONMENT, ROOT
from waiting import eventually


def blocks(language: str) -> list[str]:
    page = (ROOT / "docs/use/libraries.md").read_text()
    return re.findall(rf"(?ms)^```{language}\n(.*?)^```", page)


class Guide(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.folder.chmod(0o755)
        self.web = guide_cluster.GuideCluster(self).application("web")
        shutil.copytree(ROOT / "api/clients", self.folder / "clone/api/clients")
        # pip builds with the system's `wheel`. For pip, "0" turns the isolation off.
        self.environment = ENVIRONMENT | {
            "REPOSITORY": f"{self.folder}/clone",
            "PATH": f"{self.folder}/venv/bin:{ENVIRONMENT['PATH']}", "GOPROXY": "off",
            "GOFLAGS": "-buildvcs=false", "GIT_CONFIG_GLOBAL": "/dev/null",
            "PIP_NO_INDEX": "1", "PIP_NO_BUILD_ISOLATION": "0", "PIP_NO_CACHE_DIR": "1"}

    def shell(self, script: str, code: int = 0) -> str:
        done = subprocess.run(["bash", "-ec", script], cwd=self.folder, env=self.environment,
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout

    def on_agent(self, command: str) -> list[str]:
        # The parents of a temporary folder may be closed to the user.
        self.web.host.path("/srv/program").mkdir(exist_ok=True)
        subprocess.run(self.web.host.inside("mount", "--bind", str(self.folder), "/srv/program"),
                       check=True)
        return self.web.inside("env", "--chdir=/srv/program", *command.split())

    def expect_report(self, command: str) -> None:
        self.assertRegex(subprocess.check_output(self.on_agent(command), text=True),
                         r"^saving north with fence (\d+)\nsaving south with fence \1\n$")
        self.assertEqual(self.web.request("GET", "/v1/locks").json(), [])

    def expect_regained_lock(self, command: str) -> None:
        def fences() -> list[int]:
            return list(map(int, re.findall(r"leading with fence (\d+)\n", log.read_text())))
        log = self.folder / "log"
        with log.open("w") as out:
            leader = self.enterContext(subprocess.Popen(
                self.on_agent(command), stdout=out, stderr=out))
        self.addCleanup(leader.kill)
        first = eventually(fences, "no leader")[0]
        self.web.request("DELETE", f"/v1/lock/web/leader?fence={first}&all")
        eventually(lambda: fences()[-1] > first, "no new fence")
        self.assertIn('lock "web/leader" is lost', log.read_text())

    def test_python_installs_with_its_types_and_runs_the_examples(self) -> None:
        self.shell("cd clone; git init; git add .; git -c user.name=t -c user.email=t commit -m t")
        self.shell(f"{sys.executable} -m venv --system-site-packages venv")
        version = re.search(r"conclave VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[1]
        self.assertRegex(self.shell(blocks("bash")[0]), f"installed conclave.lock-{version}")
        report, leader = blocks("python")
        for name, text in (("report", report), ("leader", leader),
                           ("wrong", report.replace("wait=60", 'wait="1m"'))):
            (self.folder / f"{name}.py").write_text(text)
        findings = self.shell("mypy --strict --python-executable venv/bin/python *.py", code=1)
        self.assertRegex(findings, r'^wrong.py:3: error: Argument "wait".*\nFound 1 error')
        self.expect_report("venv/bin/python report.py")
        self.expect_regained_lock("venv/bin/python leader.py")

    def test_go_builds_from_a_clone_and_runs_the_examples(self) -> None:
        self.shell("go mod init web\n" + blocks("bash")[1])
        for name, text in zip(("report", "leader"), blocks("go"), strict=True):
            (self.folder / "main.go").write_text(text)
            self.shell(f"go build -ldflags=-w -o {name}")
        self.expect_report("./report")
        self.expect_regained_lock("./leader")


if __name__ == "__main__":
    guide_cluster.main()
