"""Checks that everything comments and pages refer to is in the repository."""

import os
import re

READ = (".cc", ".h", ".py", ".md", ".txt", ".cmake", ".sh", ".yaml", ".json", ".hcl", ".go", ".js")
SOURCE_FOLDERS = "base|raft|api|daemon|agent|cli|tests|packaging|scripts|cmake"

# Documents that are not in the repository: numbered sections of a specification.
NOWHERE = re.compile(
    r"\b(?:contract|design)(?:'s)?,? (?:sections? )?\d|\bcontract's (?:texts?|sections?|words?)"
    r"|\breliability rules?\b|\b(?:reliability|design|consul-contract)\.md\b", re.IGNORECASE)
# A page, optionally with a heading: "PAGE 2.1", "PAGE section 2", "PAGE, Some heading".
DOCUMENT = re.compile(
    r"(?<![\w./-])(?P<path>(?:docs|tests)/[\w./-]+\.md|(?:README|ARCHITECTURE|CONTRIBUTING)\.md)"
    r"(?:,? (?:section )?(?P<number>\d+(?:\.\d+)*)\b|(?=, \"?(?P<heading>[A-Z][^\n]{0,100})))?")
SOURCE = re.compile(rf"(?<![\w./<-])(?:{SOURCE_FOLDERS})/[\w/-]+\.(?:h|cc|py|txt|yaml)\b")
LINK = re.compile(r"\]\((?P<path>[^)\s#:]*)(?:#(?P<anchor>[^)\s]+))?\)")
HEADING = re.compile(r"^#+ +(.*?) *$", re.MULTILINE)
COMMENT_BREAK = re.compile(r"\n[ \t]*(?:///?<?|#|\*)? ?(?=\S)")
FENCED = re.compile(r"^```.*?^```", re.MULTILINE | re.DOTALL)


def anchor_of(heading):
    """Returns the anchor that GitHub generates for a heading."""
    kept = re.sub(r"[^\w\- ]", "", heading.lower())
    return kept.replace(" ", "-")


class Documents:
    """The headings of the pages in a tree."""

    def __init__(self, tree):
        self._tree = tree
        self._headings = {}

    def headings(self, path):
        if path not in self._headings:
            text = FENCED.sub("", self._tree.text(path))
            self._headings[path] = [found.replace("`", "") for found in HEADING.findall(text)]
        return self._headings[path]

    def has_number(self, path, number):
        return any(re.match(rf"{re.escape(number)}[. ]", heading)
                   for heading in self.headings(path))

    def has_heading(self, path, text):
        """True if the text starts with a heading; the rest of the sentence may follow."""
        return any(text.replace("`", "").startswith(heading) for heading in self.headings(path))

    def has_anchor(self, path, anchor):
        return anchor in [anchor_of(heading) for heading in self.headings(path)]


def joined(text):
    """Joins comment lines into running text; also returns (offset, line number) pairs."""
    pieces, starts, at, line = [], [], 0, 1
    for found in [*COMMENT_BREAK.finditer(text), None]:
        piece = text[at:found.start() if found else len(text)]
        starts.append((sum(map(len, pieces)) + len(pieces), line))
        pieces.append(piece)
        if found:
            line += piece.count("\n") + found.group().count("\n")
            at = found.end()
    return " ".join(pieces), starts


def line_at(starts, place):
    return max(line for start, line in starts if start <= place)


def unknown_references(tree, exempt=()):
    """Yields dangling references in all files except those below the `exempt` paths."""
    documents = Documents(tree)
    for path in tree.paths:
        if not path.endswith(READ) or path.startswith(tuple(exempt)):
            continue
        text, starts = joined(tree.text(path))
        for found in NOWHERE.finditer(text):
            yield (f"{path}:{line_at(starts, found.start())}: '{found.group()}' is not in the "
                   "repository: say the reason here")
        for found in DOCUMENT.finditer(text):
            problem = wrong_document(tree, documents, **found.groupdict())
            if problem:
                yield f"{path}:{line_at(starts, found.start())}: {problem}"
        for found in SOURCE.finditer(text):
            if not tree.exists(found.group()):
                yield f"{path}:{line_at(starts, found.start())}: there is no {found.group()}"
        if path.endswith(".md"):
            yield from broken_links(tree, documents, path)


def wrong_document(tree, documents, path, number, heading):
    if not tree.exists(path):
        return f"there is no {path}"
    if number and not documents.has_number(path, number):
        return f"{path} has no section {number}"
    if heading and not documents.has_heading(path, heading):
        return f"{path} has no heading '{heading[:40]}'"
    return None


def broken_links(tree, documents, path):
    for number, line in enumerate(tree.text(path).splitlines(), 1):
        for found in LINK.finditer(line):
            target = path
            if found["path"]:
                target = os.path.normpath(os.path.join(os.path.dirname(path), found["path"]))
            full = os.path.join(tree.root, target)
            if not os.path.exists(full):
                yield f"{path}:{number}: the link to {found['path']} leads nowhere"
            elif found["anchor"] and not documents.has_anchor(target, found["anchor"]):
                yield f"{path}:{number}: {target} has no heading for #{found['anchor']}"
