"""Runs the examples in a page of the manual and compares their output with the page.

An example is a ```sh block. The next block, in another language, is its expected output; without
one, the output must be empty. Unless the command has `-i`, the status must be 2xx.

Ids, times and indexes differ in every run, so only their format must match. But if the page prints
the same value twice, the run must too, and later commands can use it. For anything else that
varies, or to shorten the output, write `...`: on its own line it matches any number of lines,
within a line any text.
"""

import difflib
import os
import re
import subprocess

from server_process import binary

EXAMPLE = re.compile(r"^```sh\n(?P<command>.*?)^```\n(?:\n```(?P<language>json|text|http)\n"
                     r"(?P<answer>.*?)^```\n)?", re.MULTILINE | re.DOTALL)
ID = r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"
TIME = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)"
DATE = r"[A-Z][a-z]{2}, \d\d [A-Z][a-z]{2} \d{4} \d\d:\d\d:\d\d GMT"
INDEX = (r"(?:(?<=[a-z]Index\": )|(?<=\"Index\": )|(?<=Index: )|(?<=LTime\": )|(?<=Fence: ))"
         r"(?<!LockIndex\": )[1-9]\d*")
VARIES = (ID, TIME, DATE, INDEX)
ANY_VARYING = re.compile("|".join(f"({form})" for form in VARIES))
# Matches an index in a command.
GIVEN_INDEX = re.compile(r"(?:(?<=index=)|(?<=cas=)|(?<=Index\": ))\d+")
# Wraps curl to request indented JSON and report the status of every response.
CURL = r"""curl() {
  local words=() word
  for word in "$@"; do
    if [[ $word == http*/v1/*\?* ]]; then word+='&pretty'
    elif [[ $word == http*/v1/* ]]; then word+='?pretty'; fi
    words+=("$word")
  done
  command curl -sS --max-time 60 -w '%{stderr}\nstatus %{http_code}\n' "${words[@]}"
}
"""


class Page:
    """One page and the server that its examples talk to.

    `places` holds pairs of addresses or ports: as printed on the page, and as used in this run.
    """

    def __init__(self, path, places, directory, environment=None):
        self.text = path.read_text(encoding="utf-8")
        self.places = places
        self.directory = directory
        self.environment = {**os.environ, "CONSUL_HTTP_ADDR": dict(places)["127.0.0.1:8500"],
                            "PATH": f"{os.path.dirname(os.path.abspath(binary()))}:"
                                    f"{os.environ['PATH']}", **(environment or {})}
        self.bound = {}  # Varying values: as printed -> as in this run.
        self.complaints = []

    def run(self):
        """Returns the page text, with mismatching outputs replaced by the actual ones."""
        return EXAMPLE.sub(self._run_one, self.text)

    def shell_for(self, _command):
        """Returns the words that run an example, which is added as one more word."""
        return ["bash", "-c"]

    def _run_one(self, found):
        command, printed = found["command"], found["answer"] or ""
        done = subprocess.run(
            [*self.shell_for(command), CURL + self._as_in_this_run(command)], cwd=self.directory,
            env=self.environment, capture_output=True, text=True, timeout=120, check=False,
        )
        answer = self._as_on_the_page(done.stdout)
        if answer:
            answer = answer.rstrip("\n") + "\n"
        statuses = re.findall(r"^status (\d+)$", done.stderr, re.MULTILINE)
        if "curl -i" not in command and any(status[0] != "2" for status in statuses):
            self.complaints.append(f"{command}is answered {statuses}:\n{answer}{done.stderr}")
        if self._matches(printed, answer):
            return found[0]
        self.complaints.append(command + "\n".join(difflib.unified_diff(
            printed.splitlines(), answer.splitlines(), "page", "server", lineterm="")))
        self._matches(answer, answer)  # Bind the output's values for later commands.
        language = ("http" if answer.startswith("HTTP/") else
                    "json" if answer[:1] in tuple('{["tfn0123456789') else "text")
        shown = f"\n```{found['language'] or language}\n{answer}```\n" if answer else ""
        return f"```sh\n{command}```\n{shown}"

    def _as_in_this_run(self, command):
        # Replace in a single pass, so that a free port such as 18300 is not replaced again.
        actual = dict(self.places)
        command = re.sub("|".join(map(re.escape, actual)), lambda one: actual[one[0]], command)
        command = re.sub(ID, lambda one: self.bound.get(one[0], one[0]), command)
        return GIVEN_INDEX.sub(lambda one: self.bound.get(one[0], one[0]), command)

    def _as_on_the_page(self, answer):
        answer = answer.replace("\r\n", "\n")
        for written, actual in self.places:
            answer = re.sub(rf"(?<![\w.]){re.escape(actual)}(?!\w)", written, answer)
        known = {actual: value for value, actual in self.bound.items()}
        return ANY_VARYING.sub(lambda one: known.get(one[0], one[0]), answer)

    def _matches(self, printed, answer):
        """Returns whether the output matches the page, and binds the varying values."""
        pattern, names, at = "", {}, 0
        for varying in ANY_VARYING.finditer(printed):
            pattern += literal(printed[at:varying.start()])
            at, value = varying.end(), varying[0]
            if value in self.bound:
                pattern += re.escape(value)
            elif value in names:
                pattern += f"(?P={names[value]})"
            else:
                names[value] = f"v{len(names)}"
                form = next(VARIES[i] for i, one in enumerate(varying.groups()) if one)
                pattern += f"(?P<{names[value]}>{form})"
        pattern += literal(printed[at:])
        same = re.fullmatch(pattern, answer)
        if same:
            self.bound.update({value: same[name] for value, name in names.items()})
        return same is not None


def literal(text):
    """A pattern for the text in which `...` matches anything."""
    lines = re.split(r"(?m)^ *\.\.\.\n", text)
    return r"(?:.*\n)*?".join(".*?".join(map(re.escape, part.split("..."))) for part in lines)
