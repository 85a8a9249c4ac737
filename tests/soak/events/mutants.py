"""Events that act behind the checkers' backs, as a defective release would. They are never drawn.
soak_test.py runs them to show that the checkers can fail."""

import subprocess
import time

from events.event import EVERYTHING, event, killed


@event(EVERYTHING, defers="features")
def forgetful_disks(run, rnd):
    """All servers silently lose the last seconds of acknowledged writes, and one crashes."""
    run.cluster.servers[0].process.kill()
    run.cluster.servers[0].process.wait()
    with killed(*run.cluster.servers):
        for server in run.cluster.servers:
            server.copy_data_to(server.home / "earlier")
    run.cluster.settle()
    run.durability.start()
    time.sleep(3 * run.site.patience)
    with killed(*run.cluster.servers):
        for server in run.cluster.servers:
            server.wipe()
            subprocess.run(["cp", "-a", f"{server.home}/earlier/.", server.data_dir], check=True)


@event(EVERYTHING, defers="features")
def sabotage(run, rnd):
    """Keys change without a recorded write, and all sessions end early."""
    prefix, cluster = f"/v1/kv/{run.step.name}", run.cluster
    cluster.wait(lambda: cluster.console().ask("GET", f"{prefix}/list0").status == 200, "no append")
    run.histories.stop()  # No client can now overwrite the damage before it is read.
    for key, value in (("k0", "999999"), ("bank/2", "1000 0"), ("list0", "9.9 ")):
        cluster.must("PUT", f"{prefix}/{key}", value)
    for session in cluster.must("GET", "/v1/session/list").json():
        cluster.must("PUT", f"/v1/session/destroy/{session['ID']}")
