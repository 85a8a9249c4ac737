"""Builds a Go program that a test runs for seconds, so the time goes to the compiler."""

import os
import subprocess

# The standard library keeps its usual flags, so that other builds share it in Go's cache.
FLAGS = ["-gcflags=all=-N -l -dwarf=false", "-gcflags=std=", "-ldflags=-s -w"]


def go_build(folder, program):
    return subprocess.run(["go", "build", *FLAGS, "-o", str(program), "."], cwd=folder,
                          env={**os.environ, "GOGC": "400"}, capture_output=True, text=True,
                          check=False)
