"""Runs the scripts in this directory, which drive Debian's Chromium."""

import pathlib
import shutil
import subprocess

HERE = pathlib.Path(__file__).resolve().parent


def obstacle():
    """Returns the reason why this machine cannot run browser tests, or None."""
    for program, package in (("node", "nodejs"), ("npm", "npm"), ("chromium", "chromium")):
        if shutil.which(program) is None:
            return f"{program} is not installed (scripts/deps ci installs {package})"
    installed = subprocess.run(["node", HERE.parents[2] / "web" / "install.js"], check=False)
    return "npm could not install the packages in web/" if installed.returncode else None


def browse(script, address, *arguments, before=()):
    """Starts a browser script. `before` is an optional command prefix, such as nice."""
    command = [*before, "node", HERE / script, f"http://{address}/ui/", shutil.which("chromium")]
    return subprocess.Popen([*command, *arguments], stdin=subprocess.PIPE,
                            stdout=subprocess.PIPE, text=True)
