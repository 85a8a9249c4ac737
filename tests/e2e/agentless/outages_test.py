#!/usr/bin/python3
"""Instances keep their traffic when the leader is refused or lost. Each server has a hosts file of
its own, which can send its probes to a closed port."""

import socket
import unittest

from cluster import Cluster, Member
from owners_test import ServerWithNames
from services_test import ON, Case, health, problems, register
from waiting import eventually


class MemberWithNames(ServerWithNames, Member):
    pass


class Outages(Case):
    def test_a_refusal_at_the_leader_alone_and_a_pick_without_a_leader(self) -> None:
        cluster = Cluster(0, expect=3, config=ON | {"performance": {"rpc_hold_timeout": "3s"}})
        cluster.members += [MemberWithNames(name, cluster) for name in "abc"]
        self.addCleanup(cluster.start().close)
        server = cluster.members[0]
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=1000))
        check = {"TCP": f"inner.test:{listener.getsockname()[1]}", "Interval": "1s"}
        for name, one in ("web", check), ("plain", None):
            eventually(lambda name=name, one=one: register(server, name, one).status == 200, name)

        def has_moved() -> bool:
            is_passing, leader = health(server, "web") == ["passing"], cluster.wait_for_leader()
            for member in cluster.members:
                with member.log_path.with_name("hosts").open("r+") as hosts:
                    last = 9 if is_passing and member is leader else 1
                    hosts.write(f"127.0.0.{last} inner.test\n")
                    hosts.truncate()
            return is_passing and "probes_moved" in problems(server)

        eventually(has_moved, "no other voter is asked")
        self.ok(register(server, "new", check))
        self.becomes(server, "new", ["passing"])
        listener.close()
        self.becomes(server, "web", ["critical"])

        self.ok(server.get("/v1/pick/plain?stale"))
        for member in cluster.members[1:]:
            member.kill()
        eventually(lambda: "add ?stale" in server.get("/v1/pick/plain").text(), "no hint")
        self.ok(server.get("/v1/pick/plain?stale"))


if __name__ == "__main__":
    unittest.main()
