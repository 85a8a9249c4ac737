"""The sources of a directory are compiled as one unit (cmake/Joining.cmake), so file-local
functions with the same name become overloads. If their parameter types are convertible, a call may
silently reach the wrong one."""

import os
import re
from collections import defaultdict

from tree import folder_of

OUTER = re.compile(r"^namespace ([\w:]+) \{$", re.MULTILINE)
PRIVATE = re.compile(r"^namespace \{$(.*?)^\}  // namespace$", re.MULTILINE | re.DOTALL)
# Matches a return type, name and parameters at the start of a line.
FUNCTION = re.compile(r"^[A-Za-z\[][^=(\n]*[ *&](\w+)\(([^()]*)\)", re.MULTILINE)
# Mutually convertible types, and their canonical names.
CONVERTIBLE = (
    (re.compile(r"\b(?:std::)?(?:u?int\d*(?:_t)?|size_t|unsigned|double|bool)\b"), "number"),
    (re.compile(r"\b(?:std::string(?:_view)?|char)\b"), "text"),
)
# Directories whose programs are compiled separately.
NOT_JOINED_BY_FOLDER = ("tests/bench/", "tests/fuzz/")


def kinds_of(parameters):
    """Returns the types of the required parameters."""
    kinds = []
    for parameter in parameters.split(","):
        if "=" in parameter:
            break
        kind = re.sub(r"\bconst\b|[&*]|(?<=[ &*])\w+$", "", parameter.strip())
        for pattern, name in CONVERTIBLE:
            kind = pattern.sub(name, kind)
        kinds.append(kind.strip())
    return tuple(kinds)


def accidental_overloads(tree):
    places = defaultdict(set)
    for path in tree.paths:
        if not path.endswith((".cc", ".h")) or path.startswith(NOT_JOINED_BY_FOLDER):
            continue
        text = tree.text(path)
        outer = OUTER.search(text)
        visible = text if path.endswith(".h") else "".join(PRIVATE.findall(text))
        for name, parameters in FUNCTION.findall(visible):
            library = folder_of(path) or os.path.dirname(path)
            places[library, outer and outer[1], name, kinds_of(parameters)].add(path)
    for (_, _, name, _), paths in places.items():
        if len(paths) > 1 and any(path.endswith(".cc") for path in paths):
            yield f"{' and '.join(sorted(paths))}: a call of {name}() may reach either; rename one"
