"""The units are accepted by systemd and closed enough, the default configuration is valid, the man
page has every command and flag, the maintainer scripts are shell, and the program says which
version it is but not where it was built."""

import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

BINARY = pathlib.Path(os.environ["CONCLAVE_BINARY"])
ROOT = pathlib.Path(__file__).resolve().parents[2]
PACKAGING = ROOT / "packaging"
UNITS = ("conclave-server.service", "conclave-agent.service")
ALL_UNITS = (*UNITS, "conclave-secure.service")
EXPOSURE_MAX = 2.0


def run(*arguments, **options):
    return subprocess.run(arguments, capture_output=True, text=True, check=False, **options)


class Units(unittest.TestCase):
    def setUp(self):
        if shutil.which("systemd-analyze") is None:
            self.skipTest("systemd-analyze is not installed")
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.folder = pathlib.Path(scratch.name)
        for name in ALL_UNITS:
            text = (PACKAGING / "systemd" / name).read_text()
            # The program has to exist for systemd to accept its unit.
            (self.folder / name).write_text(text.replace("/usr/bin/conclave", str(BINARY)))

    def test_systemd_accepts_them(self):
        ran = run("systemd-analyze", "verify", "--man=no",
                  *(self.folder / name for name in ALL_UNITS))
        self.assertEqual((ran.returncode, ran.stdout, ran.stderr), (0, "", ""))

    def exposure(self, name):
        ran = run("systemd-analyze", "security", "--offline=true", self.folder / name)
        found = re.search(r"Overall exposure level for \S+: ([0-9.]+)", ran.stdout)
        self.assertIsNotNone(found, ran.stdout + ran.stderr)
        return float(found.group(1))

    def test_they_expose_little(self):
        for name in ALL_UNITS:
            self.assertLessEqual(self.exposure(name), EXPOSURE_MAX, name)

    def test_they_run_nothing_that_a_bare_system_lacks(self):
        for name in ALL_UNITS:
            text = (PACKAGING / "systemd" / name).read_text()
            programs = set(re.findall(r"^Exec\w+=\+?(\S+)", text, re.MULTILINE))
            self.assertLessEqual(programs, {"/usr/bin/conclave", "/bin/sh", "/bin/systemctl"}, name)

    def test_they_leave_no_secrets_in_core_dumps(self):
        for name in UNITS:
            self.assertIn("\nLimitCORE=0\n", (self.folder / name).read_text(), name)

    def test_the_drop_in_for_scripts_is_accepted(self):
        drop_in = self.folder / "conclave-agent.service.d"
        drop_in.mkdir()
        shutil.copy(PACKAGING / "systemd" / "script-checks.conf", drop_in)
        ran = run("systemd-analyze", "verify", "--man=no", self.folder / UNITS[1])
        self.assertEqual((ran.returncode, ran.stdout, ran.stderr), (0, "", ""))

    def test_both_are_one_but_for_their_role(self):
        server, agent = ((PACKAGING / "systemd" / name).read_text().splitlines() for name in UNITS)
        own = {line for line in set(server) ^ set(agent) if not line.startswith("#")}
        names = {line.split("=")[0] for line in own}
        self.assertEqual(names, {"Description", "Conflicts", "ExecStart", "Environment",
                                 "TimeoutStartSec", "MemoryMax", "ReadWritePaths"})

    def test_users_and_directories_are_understood(self):
        for program, name, argument in (("systemd-sysusers", "conclave.sysusers", "--dry-run"),
                                        ("systemd-tmpfiles", "conclave.tmpfiles", "--cat-config")):
            ran = run(program, argument, PACKAGING / "systemd" / name)
            self.assertEqual(ran.returncode, 0, ran.stderr)


class Install(unittest.TestCase):
    """`cmake --install` with the usual prefix, and that of the packages."""

    def setUp(self):
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.root = pathlib.Path(scratch.name)

    def install(self, prefix):
        ran = run("cmake", f"-DCMAKE_INSTALL_PREFIX={prefix}", "-P",
                  PACKAGING / "install_settings.cmake", env={**os.environ, "DESTDIR": self.root})
        self.assertEqual(ran.returncode, 0, ran.stderr)

    def test_below_usr_the_configuration_is_in_etc_and_the_files_are_as_they_are(self):
        self.install("/usr")
        self.assertTrue((self.root / "etc/conclave/conclave.hcl").is_file())
        for name in ALL_UNITS:
            self.assertEqual((self.root / "usr/lib/systemd/system" / name).read_text(),
                             (PACKAGING / "systemd" / name).read_text())

    def test_below_usr_local_everything_is_there_and_finds_itself(self):
        self.install("/usr/local")
        settings = self.root / "usr/local/etc/conclave/conclave.hcl"
        settings.write_text("# mine")
        self.install("/usr/local")
        self.assertEqual(settings.read_text(), "# mine")
        unit = (self.root / "usr/local/lib/systemd/system" / UNITS[1]).read_text()
        local = "/usr/local"
        self.assertIn(f"ExecStart={local}/bin/conclave agent -config-dir={local}/etc/conclave\n",
                      unit)
        self.assertNotRegex(unit, r"[ =]/(usr/bin|usr/share|etc)/")


class Configuration(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.file = pathlib.Path(scratch.name) / "conclave.hcl"
        self.text = (PACKAGING / "config" / "conclave.hcl").read_text()

    def validate(self, text):
        self.file.write_text(text)
        ran = run(BINARY, "validate", self.file)
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)

    def test_the_default_is_valid(self):
        self.validate(self.text)

    def test_the_agents_unit_makes_no_server_of_a_file_that_was_copied_from_one(self):
        unit = (PACKAGING / "systemd" / UNITS[1]).read_text()
        environment = dict(re.findall(r"^Environment=(\w+)=(.*)$", unit, re.MULTILINE))
        data = self.file.parent / "data"
        self.file.write_text(f'server = true\nbootstrap_expect = 3\ndata_dir = "{data}"\n')
        ran = run(BINARY, "agent", "-config-file", self.file, env={**os.environ, **environment},
                  timeout=60)
        self.assertEqual(ran.returncode, 78, ran.stdout)
        self.assertIn("conclave-agent is for hosts that are not servers", ran.stderr)
        self.assertFalse(data.exists())

    def test_what_is_commented_out_is_valid_too(self):
        text = re.sub(r"^# (\w+ = .*)$", r"\1", self.text, flags=re.MULTILINE)
        self.assertIn("\nclient_addr = ", text)
        self.validate(text)

    def test_it_teaches_no_setup_by_hand(self):
        self.assertIn("conclave cluster init", self.text)
        self.assertNotRegex(self.text, "systemctl enable|bootstrap_expect|retry_join")


class ManPage(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        made = run(sys.executable, PACKAGING / "man" / "make_man.py", BINARY)
        assert made.returncode == 0, made.stderr
        cls.page = made.stdout

    def test_it_has_every_command_with_its_flags(self):
        overview = run(BINARY, "-h").stdout.split("Available commands are:\n")[1]
        commands = [line.strip().split("  ")[0] for line in overview.splitlines()
                    if line.startswith("    ")]
        self.assertIn("kv get", commands)
        sections = dict(re.findall(r'^\.SS "([^"]+)"\n(.*?)(?=^\.SS|^\.SH)', self.page,
                                   re.MULTILINE | re.DOTALL))
        self.assertEqual([name.replace("\\-", "-") for name in sections], commands)
        common = self.page.split(".SH COMMON FLAGS")[1].split(".SH")[0]
        for name, own in sections.items():
            section = own.replace("It takes the COMMON FLAGS.", common)
            shown = run(BINARY, *name.replace("\\-", "-").split(), "-h")
            flags = re.findall(r"^  (-[\w-]+)(?:=<value>)?$", shown.stdout + shown.stderr,
                               re.MULTILINE)
            found = re.findall(r"^\\fB(\\-.*?)\\fR", section, re.MULTILINE)
            self.assertEqual([flag.replace("\\-", "-") for flag in found], flags, name)

    def test_common_flags_appear_once(self):
        self.assertEqual(self.page.count("address of the agent [127.0.0.1:8500]"), 1)

    def test_the_footer_has_our_release_and_no_macro_is_inside_a_line(self):
        self.assertRegex(self.page, r'^\.TH CONCLAVE 1 "" "Conclave \d')
        self.assertNotRegex(self.page, r" \.(B|BR|I) ")

    def test_it_is_roff_without_faults(self):
        if shutil.which("groff") is None:
            self.skipTest("groff is not installed")
        ran = run("groff", "-man", "-Tutf8", "-ww", "-z", input=self.page)
        self.assertEqual((ran.returncode, ran.stderr), (0, ""))


class Program(unittest.TestCase):
    def test_it_does_not_say_where_it_was_built(self):
        # The build for scripts/coverage names the folder of its counts on purpose.
        content = BINARY.read_bytes().replace(bytes(BINARY.resolve().parent / "profiles"), b"")
        if b"__asan_init" in content:
            self.skipTest("sanitizers record paths despite -ffile-prefix-map")
        for folder in (ROOT, BINARY.resolve().parent):
            found = re.findall(re.escape(os.fsencode(folder)) + rb"(?:/[\w/.]+|\0)", content)
            self.assertEqual(found[:5], [])

    def test_it_the_packages_and_the_changelog_have_one_version(self):
        of_packages = re.search(r"project\(conclave VERSION (\S+)",
                                (ROOT / "CMakeLists.txt").read_text())[1]
        newest = re.search(r"(?m)^## (\S+)", (ROOT / "CHANGELOG.md").read_text())[1]
        self.assertEqual(newest, of_packages)
        self.assertEqual(run(BINARY, "version").stdout.splitlines()[1], f"Conclave v{newest}")

    def test_the_chart_has_that_version_too(self):
        version = re.search(r"conclave VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())
        chart = (PACKAGING / "helm/Chart.yaml").read_text()
        self.assertIn(f"\nversion: {version[1]}\nappVersion: {version[1]}\n", chart)
        self.assertIn(f"/conclave:{version[1]}", (ROOT / "docs/start/install.md").read_text())

    def test_it_names_the_commit_that_it_was_built_from(self):
        if not (ROOT / ".git").exists():
            self.skipTest("this is no clone")
        revision = json.loads(run(BINARY, "version", "-format=json").stdout)["Revision"]
        self.assertRegex(revision, r"^[0-9a-f]{12}(\+modified)?$")
        self.assertEqual(run("git", "-C", ROOT, "cat-file", "-t", revision[:12]).stdout, "commit\n")
        self.assertEqual(run(BINARY, "version").stdout.splitlines()[2], f"Revision {revision}")


class Scripts(unittest.TestCase):
    def test_they_are_shell(self):
        for name in ("postinst", "prerm", "postrm"):
            ran = run("sh", "-n", PACKAGING / "debian" / name)
            self.assertEqual((ran.returncode, ran.stderr), (0, ""), name)

    def test_an_upgrade_recognises_the_unedited_configuration_of_every_release(self):
        releases = (ROOT / "scripts/releases.txt").read_text()
        for commit in re.findall(r"[0-9a-f]{40}", releases):
            old = run("git", "-C", ROOT, "show", f"{commit}:packaging/config/conclave.hcl")
            if old.returncode != 0:
                self.skipTest("this is no clone")
            if old.stdout != (PACKAGING / "config/conclave.hcl").read_text():
                self.assertIn(hashlib.md5(old.stdout.encode()).hexdigest(),
                              (PACKAGING / "debian/postinst").read_text(), commit)


if __name__ == "__main__":
    unittest.main()
