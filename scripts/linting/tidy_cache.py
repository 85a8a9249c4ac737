"""Remembers the sources that passed clang-tidy, by a hash of what the result depends on."""

import functools
import hashlib
import os
import pathlib
import re

from repository import ROOT, run

# All checkouts share the results, as they share ccache's.
CACHES = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache")
PASSED = CACHES / "conclave" / "clang-tidy"
INCLUDE = re.compile(r'^\s*#\s*include\s*"([^"]+)"', re.MULTILINE)


@functools.cache
def text_of(name: str) -> str:
    path = ROOT / name
    return path.read_text(encoding="utf-8") if path.is_file() else ""


@functools.cache
def includes_of(name: str) -> list[str]:
    return INCLUDE.findall(text_of(name))


@functools.cache
def inputs_of(source: str) -> frozenset[str]:
    """Returns the source and all headers of this repository that it includes, also indirectly."""
    found: set[str] = set()
    pending = {source}
    while pending:
        found |= pending
        pending = {header for name in pending for header in includes_of(name)} - found
    return frozenset(found)


@functools.cache
def tool_version() -> str:
    return run("clang-tidy-19", "--version", capture_output=True).stdout


def marker(source: str, flags: list[str]) -> pathlib.Path:
    """Returns the file whose existence means that the source passed in its current form."""
    texts = [text_of(name) for name in [".clang-tidy", *sorted(inputs_of(source))]]
    key = "\0".join([tool_version(), source, *flags, *texts]).replace(str(ROOT), "")
    PASSED.mkdir(parents=True, exist_ok=True)
    return PASSED / hashlib.sha256(key.encode()).hexdigest()
