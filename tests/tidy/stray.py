"""Files that nothing builds, includes or runs."""

import os
import re

from tree import folder_of, target_of

# Any name in the statement may be a module, as in "from package import (one, other)".
IMPORT = re.compile(r"^ *(?:from [\w.]+ )?import (?:\([^)]*\)|[\w., ]+)", re.MULTILINE)


def listed_words(text):
    """Every word of a CMakeLists.txt, comments left out."""
    return set(re.split(r'[\s()";]+', re.sub(r"#[^\n]*", "", text)))


def nearest_list_file(tree, path):
    """The CMakeLists.txt of the file's folder, or of the closest folder above."""
    folder = os.path.dirname(path)
    while folder:
        if tree.exists(f"{folder}/CMakeLists.txt"):
            return f"{folder}/CMakeLists.txt"
        folder = os.path.dirname(folder)
    return None


def unbuilt_sources(tree):
    for path in tree.paths:
        if not path.endswith(".cc"):
            continue
        list_file = nearest_list_file(tree, path)
        if list_file is None:
            yield f"{path}: no CMakeLists.txt builds it"
            continue
        folder = os.path.dirname(list_file)
        text = tree.text(list_file)
        if "conclave_library(" in text:
            continue  # It takes all sources below its folder.
        if os.path.relpath(path, folder) not in listed_words(text):
            yield f"{path}: {list_file} does not list it"


def unused_headers(tree):
    """Precompiled ones are included by the compiler."""
    included = {name for path in tree.sources() for name in tree.includes(path)}
    for path in tree.paths:
        if path.endswith(".h") and path not in included and not path.startswith("cmake/"):
            yield f"{path}: nobody includes it"


def unrun_programs(tree):
    """A Python file is run by ctest or a script, or imported or started by another one."""
    pythons = [path for path in tree.paths if path.endswith(".py")]
    imported = {"__init__"}
    for path in pythons + [path for path in tree.paths if path.startswith("scripts/")]:
        for statement in IMPORT.findall(tree.text(path)):
            imported.update(re.findall(r"\w+", statement))
        imported.update(re.findall(r'"(\w+)\.py"', tree.text(path)))
    mentions = "\n".join(tree.text(path) for path in tree.paths
                         if os.path.basename(path) == "CMakeLists.txt" or path.endswith(".cmake")
                         or path.startswith(("scripts/", ".ci/")))
    for path in pythons:
        name = os.path.basename(path)
        if name not in mentions and name.removesuffix(".py") not in imported:
            yield f"{path}: nothing runs or imports it"


def test_folders(tree):
    """A test folder is named after the library it tests, and has a list file."""
    targets = {target_of(folder) for folder in map(folder_of, tree.paths) if folder}
    for path in tree.paths:
        parts = path.split("/")
        if parts[:2] == ["tests", "unit"] and len(parts) > 3 and parts[2] not in targets:
            yield f"{path}: there is no library {parts[2].replace('_', '/', 1)}"
