"""The sources of a folder are compiled as one file (cmake/Joining.cmake). A private function then
becomes an overload of its namesakes in the other files. If their parameters convert into each
other, a call may reach the wrong one without any error."""

import os
import re
from collections import defaultdict

from tree import folder_of

OUTER = re.compile(r"^namespace ([\w:]+) \{$", re.MULTILINE)
PRIVATE = re.compile(r"^namespace \{$(.*?)^\}  // namespace$", re.MULTILINE | re.DOTALL)
# At the beginning of a line: a return type, the name, the parameters.
FUNCTION = re.compile(r"^[A-Za-z\[][^=(\n]*[ *&](\w+)\(([^()]*)\)", re.MULTILINE)
# Types that convert into each other, and what stands for them.
CONVERTIBLE = (
    (re.compile(r"\b(?:std::)?(?:u?int\d*(?:_t)?|size_t|unsigned|double|bool)\b"), "number"),
    (re.compile(r"\b(?:std::string(?:_view)?|char)\b"), "text"),
)
# Their programs share a folder, but not their sources.
NOT_JOINED_BY_FOLDER = ("tests/bench/", "tests/fuzz/")


def kinds_of(parameters):
    """The types of the parameters that a call has to give."""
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
