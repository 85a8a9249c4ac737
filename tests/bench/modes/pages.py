"""Writes the tables of `scripts/bench summary --record` into the pages that show them."""

import pathlib
import re
import sys

from bench_measure import say
from bench_servers import ROOT
from modes import method

PERFORMANCE = ROOT / "docs" / "start" / "performance.md"
README = ROOT / "README.md"


def record(page: pathlib.Path, head: list[str], rows: list[list[str]]) -> None:
    """Replaces the table whose first cell begins like that of `head`, up to the comma."""
    name = head[0].partition(",")[0]
    text, count = re.subn(rf"^\| {re.escape(name)},.*\n(?:\|.*\n)+",
                          lambda _: method.markdown(head, rows), page.read_text(encoding="utf-8"),
                          flags=re.MULTILINE)
    if count != 1:
        sys.exit(f'{page} must have one table that begins with "{name},"')
    page.write_text(text, encoding="utf-8")
    say(f"recorded in {page}")
