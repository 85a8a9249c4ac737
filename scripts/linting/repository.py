"""Runs commands in the repository, and lists the files that changed since a commit."""

import pathlib
import subprocess
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
PASSED = ROOT / "scripts" / "linting" / "passed.txt"


def run(*command: str | pathlib.Path, **options: Any) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, cwd=ROOT, text=True, check=False, **options)


def git(*words: str) -> list[str]:
    return subprocess.check_output(["git", *words], cwd=ROOT, text=True).splitlines()


def releases() -> dict[str, str]:
    """Returns the commit of each version. The latest one comes last."""
    lines = (ROOT / "scripts" / "releases.txt").read_text(encoding="utf-8").splitlines()
    return dict(line.split() for line in lines if not line.startswith("#"))


def last_passed() -> str:
    """Returns the latest commit that is known to pass the linters."""
    return PASSED.read_text(encoding="utf-8").split()[-1]


def record_passed() -> None:
    comment = PASSED.read_text(encoding="utf-8").rsplit(maxsplit=1)[0]
    PASSED.write_text(f"{comment}\n{git('rev-parse', 'HEAD')[0]}\n", encoding="utf-8")


def has_commit(commit: str) -> bool:
    return run("git", "cat-file", "-e", commit, capture_output=True).returncode == 0


def oldest_commit() -> str:
    return git("rev-list", "--max-parents=0", "HEAD")[0]


def untracked_files() -> list[str]:
    return git("ls-files", "--others", "--exclude-standard")


def all_files() -> list[str]:
    return [name for name in git("ls-files") + untracked_files() if (ROOT / name).is_file()]


def added_files(since: str) -> list[str]:
    """Returns the files that the commit did not have under any name."""
    return git("diff", "-M", "-l0", "--name-only", "--diff-filter=A", since) + untracked_files()


def changed_files(since: str) -> list[str]:
    """Returns new and edited files. A move is no edit, nor are the includes that follow it."""
    patch = run("git", "diff", "-M", "-l0", "-U0", "--no-color", "--no-ext-diff", "--dst-prefix=b/",
                '-I^#include "', since, stdout=subprocess.PIPE, errors="replace")
    patch.check_returncode()
    return [line.removeprefix("+++ b/") for line in patch.stdout.splitlines()
            if line.startswith("+++ b/")] + untracked_files()
