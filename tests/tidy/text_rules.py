"""Rules about the text of files and their names."""

import os
import re
from collections import Counter

COLUMNS = 100
LINES = 800
MODULES = 50
CHECKED = (".cc", ".h", ".py", ".cmake", ".sh", ".ts", ".mjs", ".js")
# In two parts, so that this file does not break its own rules.
UNFINISHED = re.compile(r"\b(?:TO" + r"DO|FIX" + r"ME|XX" + r"X)\b")
# The user consul is the one of the container image.
MACHINE_PATH = re.compile(
    r"(?<![\w.])/(?:ro" + r"ot|ho" + r"me|wo" + r"rk|Us" + r"ers)/(?!consul\b)\w")
# The variables that have both names. After a quote, the name is code that reads or sets one.
CONSUL_VARIABLE = re.compile(
    r'(?<!")CONSUL_((?:HTTP|GRPC|TLS)_\w+|CACERT|CAPATH|CLIENT_CERT|CLIENT_KEY|INDEX)')
TEACHING = (".md", ".cc", ".py", ".go", ".json", ".hcl", ".service", "NOTES.txt")
CONSUL_PAGES = ("tests/", "CHANGELOG.md", "docs/migrate/consul.md", "docs/reference/commands.md")
PRIVATE_WORDS = {
    "settle": "what it does: drain, refund, finalize", "card": "node info", "patience": "timeout",
    "news": "update", "judge": "evaluate, check or authorize", "upkeep": "the job's name",
    "vital": "high priority", "namesake": "name conflict", "sighting": "observation",
}
# A string may be a name on the wire, so it is skipped. Identifiers are split into their words.
WORD = re.compile(r'"[^"\n]*"|([A-Za-z][a-z]+)')
EMPTY_NAMES = {"util", "utils", "common", "helper", "helpers", "misc", "manager"}
TOP_LEVEL = {
    ".ci", ".clang-format", ".clang-tidy", ".gitignore", "ARCHITECTURE.md", "CHANGELOG.md",
    "CMakeLists.txt", "CMakePresets.json", "CONTRIBUTING.md", "LICENSE", "README.md", "SECURITY.md",
    "agent", "api", "base", "cli", "cmake", "daemon", "docs", "mkdocs.yml", "packaging", "raft",
    "scripts", "tests", "web",
}


def is_ours(path):
    """Text that we write by hand and read often."""
    return (path.endswith(CHECKED) or os.path.basename(path) == "CMakeLists.txt"
            or path.startswith(("scripts/", ".ci/")))


def columns(tree):
    for path in filter(is_ours, tree.paths):
        for number, line in enumerate(tree.text(path).splitlines(), 1):
            if len(line) > COLUMNS and "://" not in line:
                yield f"{path}:{number}: {len(line)} columns; {COLUMNS} is the limit"


def line_ends(tree):
    for path in filter(is_ours, tree.paths):
        text = tree.text(path)
        if text and not text.endswith("\n"):
            yield f"{path}: the last line has no end"
        for number, line in enumerate(text.splitlines(), 1):
            if line != line.rstrip():
                yield f"{path}:{number}: white space at the end of the line"
            if "\t" in line:
                yield f"{path}:{number}: a tab; write \\t or spaces"


def crowded_folders(tree):
    """A header and its source count as one module."""
    modules = {re.sub(r"\.(?:h|cc)$", "", path) for path in tree.paths}
    for folder, count in Counter(map(os.path.dirname, modules)).items():
        if count > MODULES:
            yield f"{folder}: {count} modules; split it by subject, {MODULES} is the limit"


def pronouns(tree):
    """A client, a node or a watcher is "it"."""
    for path in filter(lambda path: path.endswith((".md", ".h")), tree.paths):
        for number, line in enumerate(tree.text(path).splitlines(), 1):
            if re.search(r"\b(?:[Hh]e|him|[Hh]is)\b", line):
                yield f'{path}:{number}: name the actor, then say "it"'


def awaited_conditionals(tree):
    """GCC 16 miscompiles `co_await (a ? b : c)`: the coroutine may await a moved-from task."""
    for path in filter(lambda path: path.endswith((".cc", ".h")), tree.paths):
        text = tree.text(path)
        for match in re.finditer(r"co_await \([^;{]*\s\?\s", text):
            number = text.count("\n", 0, match.start()) + 1
            yield f"{path}:{number}: choose the task in a statement of its own, then await it"


def private_words(tree):
    """The product's names and comments use the words of the field."""
    forms = {word + end: better for word, better in PRIVATE_WORDS.items() for end in ("", "s", "d")}
    for path in tree.paths:
        if path.endswith((".cc", ".h")) and not path.startswith("tests/"):
            for word in sorted(forms.keys() & map(str.lower, WORD.findall(tree.text(path)))):
                yield f"{path}: instead of '{word}', write {forms[word]}"


def consul_variables(tree):
    """The manual and the messages teach CONCLAVE_X. Consul's name needs its reason on the line."""
    for path in tree.paths:
        if path.startswith(CONSUL_PAGES) or not path.endswith(TEACHING):
            continue
        for number, line in enumerate(tree.text(path).splitlines(), 1):
            if (found := CONSUL_VARIABLE.search(line)) and not re.search(r"(?<!-)Consul", line):
                yield f"{path}:{number}: write CONCLAVE_{found[1]}, or say that it is for Consul"


def unfinished(tree):
    for path in tree.paths:
        if path.endswith(".png"):  # Compressed data may spell any short word.
            continue
        for number, line in enumerate(tree.text(path).splitlines(), 1):
            if UNFINISHED.search(line):
                yield f"{path}:{number}: unfinished work is an issue, not a comment"


def machine_paths(tree):
    for path in tree.paths:
        for number, line in enumerate(tree.text(path).splitlines(), 1):
            if MACHINE_PATH.search(line):
                yield f"{path}:{number}: a path of one machine"


def names(tree):
    for path in tree.paths:
        for part in path.split("/"):
            words = re.split(r"[._-]", part.lower())
            for word in sorted(EMPTY_NAMES.intersection(words)):
                yield f"{path}: '{word}' says nothing about what is inside"


def top_level(tree):
    for name in sorted({path.split("/")[0] for path in tree.paths} - TOP_LEVEL):
        yield f"{name}: does not belong at the top (tests/tidy/text_rules.py lists what does)"


def read_exceptions(text):
    """Lines "path lines reason": files that may be longer, how long, and why."""
    exceptions = {}
    for line in text.splitlines():
        if line.strip() and not line.startswith("#"):
            path, limit, *reason = line.split(None, 2)
            exceptions[path] = (int(limit), " ".join(reason))
    return exceptions


def length(tree, exceptions):
    for path in tree.paths:
        if not path.endswith(CHECKED):
            continue
        count = tree.text(path).count("\n")
        limit, _ = exceptions.get(path, (LINES, ""))
        if count > limit:
            yield f"{path}: {count} lines; more than {limit}, so it wants to be two files"
        elif path in exceptions and count <= LINES:
            yield f"{path}: {count} lines; it needs no exception in tests/tidy/long_files.txt"
    for path, (_, reason) in exceptions.items():
        if not tree.exists(path):
            yield f"{path}: in tests/tidy/long_files.txt, but not in the tree"
        if not reason:
            yield f"{path}: in tests/tidy/long_files.txt without a reason"
