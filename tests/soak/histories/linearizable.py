"""Checks histories of single keys with the Go program in linearizability/, which uses porcupine."""

import json
import subprocess

from violations import HARNESS


def check_linearizable(run, history):
    path = run.out / f"{run.phase}-{run.name}.jsonl"
    path.write_text("".join(json.dumps(entry) + "\n" for entry in history))
    done = subprocess.run([run.checker, path, run.out], capture_output=True, text=True, check=False)
    results = [json.loads(line) for line in done.stdout.splitlines()]
    if {result["key"] for result in results} != {entry["k"] for entry in history}:
        run.violation(f"the linearizability checker failed: {done.stderr[-300:]}", HARNESS)
    for result in results:
        if result["verdict"] == "Illegal":
            run.violation("\n".join([f"{result['key']} is not linearizable: "
                                     f"{result.get('picture')}", *result.get("around", [])]))
        elif result["verdict"] != "Ok":
            run.violation(f"{result['key']}: the check took too long", HARNESS)
