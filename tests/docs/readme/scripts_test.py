"""What the scripts share: progress, steps, the number of jobs, and missing packages."""

import os
import pathlib
import subprocess
import tempfile
import unittest

from runner import speed

ROOT = pathlib.Path(__file__).resolve().parents[3]
GIB = 1 << 30
NOBODY = 65534


def shell(script):
    return ["bash", "-euo", "pipefail", "-c", f"source '{ROOT}/scripts/steps.sh'; {script}"]


class Scripts(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_the_tightest_limit_sets_the_number_of_jobs(self):
        for free_gib, memory, cpu, jobs in ((64, "max", "max 100000", 16),
                                            (3, "max", "max 100000", 3),
                                            (64, 4 * GIB, "max 100000", 4),
                                            (64, 4 * GIB, "200000 100000", 2),
                                            (0, "max", "10000 100000", 1)):
            files = {"meminfo": f"MemTotal: 1 kB\nMemAvailable: {free_gib << 20} kB",
                     "memory.max": memory, "cpu.max": cpu}
            for name, text in files.items():
                (self.folder / name).write_text(f"{text}\n")
            found = subprocess.check_output(shell("jobs_within 16 1024 *"), cwd=self.folder)
            self.assertEqual(int(found), jobs, files)

    def test_a_silent_command_shows_progress_without_a_terminal_and_keeps_its_exit_code(self):
        script = "with_progress building log sh -c 'echo [3/9] a.o; cat; exit 7'"
        with subprocess.Popen(shell(script), cwd=self.folder, text=True, stdin=subprocess.PIPE,
                              stderr=subprocess.PIPE) as process:
            line = next(line for line in process.stderr if "step" in line)
            process.communicate()
        self.assertRegex(line, r"^  \d+:\d\d building, step 3 of 9\n$")
        self.assertEqual(process.returncode, 7)
        self.assertEqual((self.folder / "log").read_text(), "[3/9] a.o\n")

    def test_a_failed_step_ends_at_once_and_the_others_still_run(self):
        script = """
            broken() { echo '50% tests passed, 1 tests failed out of 2'; false; touch late; }
            begin_steps logs; step one broken; step two touch ran; end_steps"""
        done = subprocess.run(shell(script), cwd=self.folder, text=True, capture_output=True,
                              check=False)
        self.assertEqual(sorted(path.name for path in self.folder.iterdir()), ["logs", "ran"])
        self.assertRegex(done.stdout, r"summary\none +\d+:\d\d  FAILED, see logs/one.log\n"
                                      r"two +\d+:\d\d  passed\n\none:\n50% tests passed.*\n$")
        self.assertEqual(done.returncode, 1)

    def test_a_build_is_configured_again_only_when_the_presets_have_changed(self):
        script = """
            cmake() { echo configured >>calls; touch build/trial/build.ninja; }; ninja() { :; }
            echo 1 >CMakePresets.json; build trial; build trial
            echo 2 >CMakePresets.json; build trial"""
        subprocess.run(shell(script), cwd=self.folder, check=True)
        self.assertEqual((self.folder / "calls").read_text(), "configured\n" * 2)

    def test_work_in_idle_time_ends_with_its_script(self):
        script = """
            mkfifo started; work() { chrt --pid $BASHPID >policy; flock lock sh -c "$1"; }
            start_idle_work work 'echo >started; sleep 3600'; read -r <started"""
        subprocess.run(shell(script), cwd=self.folder, check=True)
        self.assertIn("SCHED_IDLE", (self.folder / "policy").read_text())
        subprocess.run(["flock", "--wait", "60", "lock", "true"], cwd=self.folder, check=True)

    def test_a_slow_or_busy_machine_runs_fewer_tests_at_once(self):
        for shares, slots in (([1, 1], 20), ([2, 2], 20), ([0.5, 0.5], 10), ([1, 0.5], 15),
                              ([1] * 8, 80), ([0.01], 5)):
            rates = [share * speed.REFERENCE_ROUNDS_PER_S for share in shares]
            self.assertEqual(speed.slots(rates), slots, shares)

    def test_scripts_test_refuses_arguments_that_ctest_would_ignore(self):
        for words in (["--sanitise"], ["unit_base_core"], ["-R"], ["-R", ""], ["-L", "-V"]):
            # If the script accepts them, this setting stops it before it builds.
            done = subprocess.run([ROOT / "scripts/test", *words], capture_output=True, text=True,
                                  env={**os.environ, "CONCLAVE_JOBS": "0"}, check=False)
            self.assertRegex(done.stderr, f"{words[0]}.*see --help")
            self.assertEqual(done.returncode, 2)

    def deps_without_root(self, missing):
        """Runs scripts/deps as a user that sudo refuses, on a machine that lacks one package."""
        self.folder.chmod(0o755)
        (self.folder / "scripts").mkdir()
        deps = (ROOT / "scripts/deps").read_text().replace("?npm npm", "?npm")
        for name, text in {
                "scripts/deps": deps, "scripts/steps.sh": (ROOT / "scripts/steps.sh").read_text(),
                "sudo": "exit 1", "apt-get": "exit 1",
                "dpkg-query": f'[ "$3" = {missing} ] || echo installed'}.items():
            (self.folder / name).write_text(text)
            (self.folder / name).chmod(0o755)
        return subprocess.run([self.folder / "scripts/deps", "build"], text=True, check=False,
                              user=NOBODY if os.geteuid() == 0 else None, capture_output=True,
                              env={"PATH": f"{self.folder}:/usr/bin:/bin"})

    def test_without_root_a_missing_package_is_named(self):
        done = self.deps_without_root("liblmdb-dev")
        self.assertRegex(done.stderr, "apt-get install .*liblmdb-dev")
        self.assertEqual(done.returncode, 1)

    def test_without_root_the_build_goes_on_if_the_package_is_optional(self):
        done = self.deps_without_root("npm")
        self.assertRegex(done.stderr, "apt-get install .*npm\n.*web interface is left out")
        self.assertEqual(done.returncode, 0)


if __name__ == "__main__":
    unittest.main()
