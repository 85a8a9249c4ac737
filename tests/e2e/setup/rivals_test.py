"""Two histories of a secured cluster meet, and the one that served meanwhile goes on."""

import shlex
import unittest

from bare_host import QUICK_VOTES, BareHost
from hosts import enter_own_network
from waiting import eventually


def start(host: BareHost) -> None:
    host.start({"StartCommand": f"conclave agent -config-dir {shlex.quote(str(host.dir))}/config"})
    host.cli("operator", "wait-healthy")


def rebuild(host: BareHost, *flags: str) -> None:
    host.cli("operator", "rebuild", f"-dir={host.dir}", f"-node={host.host}", "-yes", *flags)


def gives_way(host: BareHost) -> None:
    node = host.launch("agent", f"-config-dir={host.dir}/config")
    # The server logs this before and after it restarts itself.
    eventually(lambda: node.output().count("this server serves nothing") > 1, "both go on")
    eventually(lambda: "it has given way" in host.run("doctor")[1], "doctor does not tell")


class Rivals(unittest.TestCase):
    def test_the_original_and_then_its_successor_return(self) -> None:
        first, second = BareHost(self), BareHost(self)
        first.configure(QUICK_VOTES)
        first.set_up("init")
        rebuild(second, f"-from={first.dir}/backups", f"-seal-key={first.data}/seal.key")
        start(second)
        gives_way(first)
        second.cli("kv", "put", "who", "second")

        second.stop()
        first.stop()
        rebuild(first, "-allow-split-brain")
        start(first)
        gives_way(second)
        first.cli("kv", "put", "who", "first")

    def test_a_successor_with_a_new_ca_reports_the_original_and_goes_on(self) -> None:
        first, second = BareHost(self), BareHost(self)
        first.configure(QUICK_VOTES)
        first.set_up("init")
        rebuild(second, f"-from={first.dir}/backups")
        start(second)

        def is_critical() -> bool:
            return any(line.startswith("! ") and f"one cluster with {first.ip}:" in line
                       for line in second.run("doctor")[1].splitlines())
        self.assertFalse(is_critical())
        start(first)
        eventually(is_critical, "doctor does not tell")
        second.cli("kv", "put", "who", "second")
        first.stop()
        eventually(lambda: not is_critical(), "the problem stays")


if __name__ == "__main__":
    enter_own_network()
    unittest.main()
