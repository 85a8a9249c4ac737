#!/usr/bin/python3
"""The man page conclave(1), made of the program's own help texts:

  make_man.py [emulator...] <conclave binary>  > conclave.1
"""

import json
import re
import subprocess
import sys

INTRODUCTION = """\
Conclave provides service discovery, health checks, a key/value store, sessions and locks through
an HTTP API with watches. It is compatible with Consul's API, configuration keys and command line.
Servers can also serve the clients of etcd and ZooKeeper. A cluster has one, three or five servers
(\\fBconclave agent \\-server\\fR) and an agent on every other host. Most other commands send
requests to an agent. Flags take one or two dashes, and a value follows \\fB=\\fR or a space.
"""

COMMON_HEADING = "\nFlags for connecting to the agent:\n"

FILES = """\
.SH FILES
.TP
.I /etc/conclave/*.hcl, /etc/conclave/*.json
configuration files, read in name order
.TP
.I /var/lib/conclave
persistent state
.SH ENVIRONMENT
.TP
.B CONCLAVE_HTTP_ADDR
address of the agent that commands connect to [127.0.0.1:8500]
.TP
.B CONCLAVE_HTTP_TOKEN_FILE
file with the token of commands
.PP
COMMON FLAGS names more variables. A flag overrides its variable. If CONCLAVE_\\fIX\\fR is unset or
empty, CONSUL_\\fIX\\fR takes its place. Programs that were written for Consul read only the latter.
.SH SEE ALSO
.I /usr/share/doc/conclave
documents the configuration keys, the HTTP API and operating procedures.
.BR systemctl (1)
starts
.B conclave-server
or
.BR conclave-agent .
"""


def help_of(binary: list[str], *command: str) -> str:
    """What `conclave COMMAND -h` prints; some commands answer an asked-for help with a code."""
    ran = subprocess.run([*binary, *command, "-h"], capture_output=True, text=True, check=False)
    return ran.stdout or ran.stderr


def commands_of(overview: str) -> list[tuple[str, ...]]:
    """(name, one line) of each command."""
    after = overview.split("Available commands are:\n")[1]
    return [tuple(part.strip() for part in line.strip().split("  ", 1))
            for line in after.splitlines() if line.startswith("    ")]


def escape(text: str) -> str:
    """Plain text for roff."""
    text = text.replace("\\", "\\e").replace("-", "\\-").replace("'", "\\(aq")
    return re.sub(r"^\.", r"\\&.", text)


def section_of(text: str) -> str:
    """The help of one command as roff: paragraphs, examples, flags."""
    own, has_common, _ = text.partition(COMMON_HEADING)
    usage, _, rest = own.partition("\n")
    return (".B " + escape(usage.removeprefix("Usage: ")) + "\n" + roff_of(rest)
            + (".PP\nIt takes the COMMON FLAGS.\n" if has_common else ""))


def roff_of(text: str) -> str:
    out = []
    flag_open = False
    paragraph_next = True
    for line in text.splitlines():
        flag = re.match(r"  (-[\w-]+)(=<value>)?$", line)
        if flag:
            value = "=\\fIvalue\\fR" if flag.group(2) else ""
            out.append(f".TP\n\\fB{escape(flag.group(1))}\\fR{value}\n")
            flag_open = True
        elif not line.strip():
            paragraph_next = True
        elif flag_open and line.startswith("      "):
            out.append(escape(line.strip()) + "\n")
        elif not line.startswith(" "):
            out.append(f".PP\n.I {escape(line.strip())}\n")
            flag_open = False
        elif line.startswith("      "):
            start = ".PP\n.nf\n" if paragraph_next else ".nf\n"
            out.append(f"{start}    {escape(line.strip())}\n.fi\n")
            flag_open = paragraph_next = False
        else:
            if paragraph_next:
                out.append(".PP\n")
            out.append(escape(line.strip()) + "\n")
            flag_open = paragraph_next = False
    return "".join(out)


def page(binary: list[str]) -> str:
    """The whole page."""
    version = json.loads(subprocess.check_output([*binary, "version", "-format=json"]))["Conclave"]
    common = help_of(binary, "kv", "get").partition(COMMON_HEADING)[2]
    out = [f'.TH CONCLAVE 1 "" "Conclave {escape(version)}" "User Commands"\n',
           ".SH NAME\nconclave \\- service discovery and distributed locks\n",
           ".SH SYNOPSIS\n.B conclave\n.I command\n[\\fIflags\\fR] [\\fIarguments\\fR]\n",
           ".SH DESCRIPTION\n", INTRODUCTION,
           ".SH COMMON FLAGS\nEvery command that talks to an agent takes these flags.\n",
           roff_of(common), ".SH COMMANDS\n"]
    for name, _ in commands_of(help_of(binary)):
        out.append(f'.SS "{escape(name)}"\n')
        out.append(section_of(help_of(binary, *name.split())))
    out.append(FILES)
    return "".join(out)


if __name__ == "__main__":
    sys.stdout.write(page(sys.argv[1:]))
