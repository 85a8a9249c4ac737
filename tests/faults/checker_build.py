"""Builds the history checker, a Go program that uses porcupine, once per build directory."""

import pathlib
import shutil
import subprocess

SOURCE = pathlib.Path(__file__).resolve().parent / "checker"


class CannotBuild(Exception):
    pass


def build_checker(directory):
    """Returns the checker's path. A second run needs no network."""
    if not shutil.which("go"):
        raise CannotBuild("there is no Go toolchain: `go` is not on PATH")
    program = pathlib.Path(directory).resolve() / "faults-checker"
    program.parent.mkdir(parents=True, exist_ok=True)
    done = subprocess.run(["go", "build", "-o", program, "."], cwd=SOURCE, capture_output=True,
                          text=True, check=False)
    if done.returncode != 0:
        raise CannotBuild(f"go build failed, perhaps there is no module proxy:\n{done.stderr}")
    return program
