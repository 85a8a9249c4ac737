"""Builds the library that tests preload to shift a process's clock or to break its disk."""

import pathlib
import subprocess

from server_process import compiler

SOURCE = pathlib.Path(__file__).resolve().parents[1] / "soak" / "testbed" / "faulty_hardware.cc"


def build_faulty_hardware(directory):
    library = directory / "faulty_hardware.so"
    subprocess.run([compiler(), "-std=c++20", "-O1", "-shared", "-fPIC", "-o", library,
                    "-fno-threadsafe-statics", SOURCE], check=True)
    return library
