"""The advice about a host that has lost its address, has been cloned, or runs containers."""

import pathlib
import shutil
import unittest

from following import AdviceCase, follows

HEADING = ("# Written by `conclave cluster init` or `conclave cluster join`. "
           "Keep this line first.\n")


class Hosts(AdviceCase):
    @follows("address_lost", lasting=("node_copied",))
    def test_an_agent_is_moved_and_cloned(self) -> None:
        self.start()
        agent = self.site.add_agent("host")
        file = self.folder / "cluster.hcl"
        file.write_text(HEADING + 'advertise_addr = "192.0.2.1"\n')
        # A host with cluster.hcl does not start without a trace of its cluster.
        pathlib.Path(agent.data_dir, "raft").mkdir(parents=True)
        agent.arguments = ["-config-dir", str(self.folder)]
        agent.start()
        self.find("address_lost", "Delete advertise_addr")
        file.write_text(HEADING)
        self.follow("address_lost")
        self.ends("address_lost")

        clone = self.site.add_agent("clone", {"advertise_addr": "127.0.0.12"})
        shutil.copytree(agent.data_dir, clone.data_dir, dirs_exist_ok=True)
        clone.start(wait=False)
        self.assertEqual(clone.wait(), 1)
        self.find("node_copied", "On 127.0.0.12, empty")
        shutil.rmtree(clone.data_dir)
        clone.start()
        self.follow("node_copied", shows=r"clone +127.0.0.12:\d+ +alive")

    @follows("address_host_only")
    def test_a_container_registers_its_own_address(self) -> None:
        self.start()
        self.site.add_agent("host", {"advertise_addr": "192.0.2.1"}).start()
        register = "conclave services register -name=web -port=80 -address="
        self.shell(register + "172.17.0.2")
        self.follow("address_host_only", shows="172.17.0.2")
        self.shell(register + "192.0.2.1")
        self.ends("address_host_only")


if __name__ == "__main__":
    unittest.main()
