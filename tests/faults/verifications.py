"""Starts replica verifications throughout a phase. None may raise an alarm, and one more at the end
must pass on all servers."""

import random
import re
import threading
import time

PATH = "/v1/operator/verification"
PAUSE_S = 1.5
LAST_WITHIN_S = 60


def alarms(logs):
    """`logs`: the text of each node's log, by name."""
    pattern = r"\[ERROR\] +verify:.*|restarting to replace this server's state"
    return [f"false alarm on {node}: {line}"
            for node, text in logs.items() for line in re.findall(pattern, text)]


class Verifications:
    def __init__(self, machines):
        self.machines = machines
        self.is_over = threading.Event()
        self.thread = threading.Thread(target=self.keep_starting, daemon=True)
        self.thread.start()

    def ask(self, method):
        """The report of any server, or None."""
        reply = random.choice(self.machines.servers).ask(method, PATH)
        return reply.json() if reply.status == 200 else None

    def keep_starting(self):
        while not self.is_over.wait(PAUSE_S):
            self.ask("PUT")

    def stop(self):
        self.is_over.set()
        self.thread.join()

    def verdict_after(self, number, deadline):
        while time.monotonic() < deadline:
            report = self.ask("GET")
            if report and report["Last"] and report["Last"]["Number"] >= number:
                return report
            time.sleep(0.1)
        return None

    def check(self, logs):
        """Returns the violations. The first verdict may be of one that began during the fault."""
        deadline = time.monotonic() + LAST_WITHIN_S * self.machines.patience
        report = None
        while time.monotonic() < deadline:
            if (begun := self.ask("PUT")) is None:
                time.sleep(0.1)
                continue
            report = self.verdict_after((begun["Running"] or begun["Last"])["Number"], deadline)
            if report and report["Last"]["Result"] != "incomplete":
                break
        if report and report["Last"]["Result"] == "passed":
            return alarms(logs)
        return [*alarms(logs), f"the last verification did not pass: {report}"]

    @staticmethod
    def count(logs):
        return sum(text.count("verify: verification ") for text in logs.values())
