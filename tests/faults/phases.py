"""Runs one fault per phase, with clients active before, during and after it, then checks the
invariants."""

import collections
import json
import pathlib
import random
import threading
import time
import traceback

import disk_faults  # noqa: F401  They enter themselves.
import member_faults  # noqa: F401
import network_faults as network
import process_faults as process
from harm import FAULTS, fault
from verifications import Verifications
from workload import Workload

LEADER_WITHIN, WRITES_WITHIN = 10, 15

Options = collections.namedtuple("Options", "checker out seed seconds rate one_down",
                                 defaults=(1, 8.0, 1.0, False))


@fault
def mixed(machines, rnd, seconds):
    """Runs network faults in one thread and process faults in another."""
    notes, began = [], time.monotonic()
    kinds = (
        (network.leader_alone, network.follower_alone, network.halves, network.bridge,
         network.leader_is_not_heard, network.leader_hears_nothing, network.loss),
        (process.kill_leader, process.kill_follower, process.kill_all, process.transfer,
         process.restart_loop, process.rolling_restart_fast, process.pauses),
    )

    def go(functions, seed):
        own = random.Random(seed)
        while time.monotonic() - began < 3 * seconds:
            function, length = own.choice(functions), own.uniform(0.5, 5)
            at = time.monotonic() - began
            function(machines, own, length)
            notes.append(f"{function.__name__} {at:.1f}-{time.monotonic() - began:.1f}")
            time.sleep(own.uniform(0, 2))
    threads = [threading.Thread(target=go, args=(functions, rnd.random())) for functions in kinds]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return ", ".join(notes)


def sabotage(machines, rnd, seconds):
    """Makes unrecorded writes instead of a fault; the checks must detect them."""
    one, phase = machines.servers[0], machines.run.phase
    time.sleep(seconds / 2)
    for number in range(10):
        one.ask("PUT", f"/v1/kv/{phase}/k{number}", "1")
    one.ask("PUT", f"/v1/kv/{phase}/bank/2", "1000 0")
    for number in range(2):
        one.ask("PUT", f"/v1/kv/{phase}/list{number}", "0.1 ")
    agent = machines.agents[0]
    for service in list(agent.ask("GET", "/v1/agent/services").json())[:3]:
        agent.ask("PUT", f"/v1/agent/service/deregister/{service}")
    time.sleep(seconds / 2)


SABOTAGE_SIGNS = ("not linearizable", "the accounts hold", "acknowledged and lost", "is missing")


class Phase:
    def __init__(self, machines, name, options):
        self.machines, self.name, self.options = machines, name, options
        number = len([entry for entry in pathlib.Path(options.out).iterdir() if entry.is_dir()])
        self.out = pathlib.Path(options.out, f"{number:02}-{name}")
        self.out.mkdir(parents=True)
        self.log_sizes = {machine: len(machine.log()) for machine in machines.everybody()
                          if machine.process}
        self.run = Workload(machines, f"p{number:02}-{name}", options.seed, options.checker,
                            self.out, options.rate)
        machines.run = self.run

    def carry_out(self, function):
        """Runs a phase and returns a dictionary; "violations" lists the broken invariants."""
        whole = self.machines.all_vote()
        if whole is None:
            raise RuntimeError(f"not all servers vote before {self.name}\n{self.machines.logs()}")
        self.run.start()
        verifications = Verifications(self.machines)
        time.sleep(2)
        began = time.monotonic_ns()
        notes = self.do_harm(function)
        seconds = (time.monotonic_ns() - began) / 1e9
        ready = self.wait_for_calm()
        time.sleep(3)
        self.run.stop()
        verifications.stop()
        silence = self.run.longest_silence(began)
        leader = self.run.slowest_recovery(began, self.machines.causes)
        if leader > LEADER_WITHIN * self.machines.patience:
            self.run.violation(f"no leader carried out a write for {leader:.1f} s after the last "
                               "cause")
        self.look_for_dead()
        facts = self.run.check()
        logs = {machine.node: self.log_of(machine) for machine in self.machines.everybody()}
        for violation in verifications.check(logs):
            self.run.violation(violation)
        result = {"fault": self.name, "told": notes, "seed": self.options.seed,
                  **self.run.tally, "silence": round(silence, 2), "seconds": round(seconds, 1),
                  "leader_after": round(leader, 2), "ready_after": ready, **facts,
                  "lost": self.run.lost, "verifications": verifications.count(logs),
                  "errors": dict(self.run.errors.most_common(12)),
                  "violations": self.run.violations}
        (self.out / "result.json").write_text(json.dumps(result, indent=1))
        self.keep_logs()
        return result

    def do_harm(self, function):
        rnd = random.Random(f"{self.options.seed}/{self.name}")
        one_down = self.options.one_down and not hasattr(function, "needs_all")
        down = rnd.choice(self.machines.servers) if one_down else None
        if down is not None:
            down.end()
            self.machines.first_write(20)
        try:
            notes = function(self.machines, rnd, self.options.seconds)
        except Exception:  # noqa: BLE001  The harm itself did not come about as it should.
            self.run.violation("the fault: " + traceback.format_exc())
            notes = None
        self.machines.heal()
        if down is not None and not down.is_running():
            down.start()
        return f"{notes}; {down.node} down" if down is not None else notes

    def wait_for_calm(self):
        """Returns the time until every server completes a write, or None."""
        ready = self.machines.settle(30)
        if ready is None or ready > WRITES_WITHIN * self.machines.patience:
            self.run.violation(f"writes at every server after {ready} s (None: not at all)")
        return None if ready is None else round(ready, 2)

    def look_for_dead(self):
        for machine in self.machines.servers + self.machines.agents:
            if not machine.is_running():
                self.run.violation(f"{machine.node} ended by itself: {machine.process.returncode}")
                machine.start()
                self.machines.settle(30)

    def log_of(self, machine):
        return machine.log()[self.log_sizes.get(machine, 0):]

    def keep_logs(self):
        for machine in self.machines.everybody():
            (self.out / f"{machine.node}.log").write_text(self.log_of(machine))


def run_phase(machines, name, options, function=None):
    result = Phase(machines, name, options).carry_out(function or FAULTS[name])
    verdict = "FAILED" if result["violations"] else "held"
    print(f"{name:24} {verdict}: leader {result['leader_after']:5.2f} s after the last cause, "
          f"{result['lost']} acknowledged writes lost, a service missing for "
          f"{result['service_missing']:.2f} s  [{result['told']}; {result['requests']} requests, "
          f"{result.get('failed', 0)} failed, {result.get('unknown', 0)} unknown, longest silence "
          f"{result['silence']} s]", flush=True)
    for violation in result["violations"]:
        print("    ! " + violation[:2500], flush=True)
    return result


def run_all(machines, names, options):
    """Returns the results of the phases, stopping at the first one that cannot start."""
    return [run_phase(machines, name, options) for name in names]
