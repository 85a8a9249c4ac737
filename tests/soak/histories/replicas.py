"""Starts replica verifications throughout a step. None may raise an alarm unless a state file was
damaged. After the step, one must pass on all servers, and all must list the same keys."""

import re

PATH = "/v1/operator/verification"


def alarms(log):
    return re.findall(r"\[ERROR\] +verify:.*|restarting to replace this server's state", log)


class Replicas:
    def __init__(self, run):
        self.run = run
        self.expects_alarm = False
        self.log_sizes = {server: len(server.log()) for server in run.cluster.servers}

    def start(self):
        self.run.spawn(self.keep_verifying)

    def keep_verifying(self):
        rnd = self.run.random("verifications")
        while not self.run.stopping.is_set():
            self.run.any_server(rnd).ask("PUT", PATH)
            self.run.pause(rnd, 1.5)

    def lists_agree(self):
        replies = [server.ask("GET", f"/v1/kv/{self.run.phase}/k?recurse&stale")
                   for server in self.run.cluster.servers]
        return len({reply.body for reply in replies}) == 1 and replies[0].status in (200, 404)

    def check(self, _):
        cluster = self.run.cluster
        cluster.wait(self.lists_agree, "the servers list different keys", "durability", 15)
        cluster.wait(lambda: cluster.console().run("operator", "verify")[0] == 0,
                     lambda: cluster.console().run("operator", "verify")[1], "durability")
        for server in [] if self.expects_alarm else cluster.servers:
            for line in alarms(server.log()[self.log_sizes.get(server, 0):]):
                self.run.violation(f"an alarm on {server.node}: {line}")
