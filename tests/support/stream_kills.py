"""Kills leaders and followers alternately with SIGKILL while bench_stream writes and watches."""

import json
import subprocess
import time

from waiting import eventually


class StreamKills:
    """`cluster` is started; `program` is bench_stream; `options` are its flags."""

    def __init__(self, cluster, program, **options):
        self.cluster = cluster
        # bench_stream runs until it is signalled.
        self.command = [str(program), "--seconds", "3600"]
        for member in cluster.members + cluster.agents:
            self.command += ["--port", str(member.http_port)]
        for name, value in options.items():
            self.command += [f"--{name}", str(value)]

    def run(self, kills, writing_s=0.3):
        """Returns bench_stream's results; raises if a watcher missed a change or got an unexpected
        one. `writing_s` is how long all servers run between two kills."""
        with subprocess.Popen(self.command, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True) as load:
            try:
                if load.stdout.readline() == "writing\n":
                    for number in range(kills):
                        time.sleep(writing_s)
                        self.kill_one(number)
                    load.terminate()
                output, complaints = load.communicate(timeout=300)
            except BaseException:
                load.kill()
                raise
        if load.returncode != 0:
            raise AssertionError(f"{complaints}{output}\n{self.cluster.logs()}")
        return json.loads(output)

    def kill_one(self, number):
        """Kills a server, the leader every other time. Returns once that server has caught up."""
        leader = self.cluster.wait_for_leader()
        others = [member for member in self.cluster.members if member is not leader]
        killed = leader if number % 2 == 0 else others[number // 2 % len(others)]
        killed.kill()
        self.cluster.wait_for_leader()
        killed.start(wait=False)

        def serves():
            return killed.get("/v1/kv/no-such-key", timeout=5).status == 404
        eventually(serves, f"{killed.node} does not come back", self.cluster)
