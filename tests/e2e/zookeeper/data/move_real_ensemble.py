"""Moves a real ensemble to Conclave with -follow, and back, and compares the trees:

    CONCLAVE_BINARY=build/trial/conclave PYTHONPATH=tests/support:tests/e2e/zookeeper \\
        python3 tests/e2e/zookeeper/data/move_real_ensemble.py 'ZOOKEEPER/lib/*' [--record]

With --record, it also writes snapshot.snappy for import_test.py.
"""

import pathlib
import random
import shutil
import subprocess
import sys
import unittest

import zookeeper_wire as wire
from move_test import Follower, WithServer
from record_ensemble import (CREDENTIAL, DIGEST, HOUR_MS, Ensemble, churn, create_every_kind,
                             read_answers)
from server_process import free_port
from waiting import eventually
from zookeeper_client import connect, four_letters
from zookeeper_files import CONFIG, Files, read_tree, scratch_directory


def without_config(nodes):
    """ZooKeeper sets its configuration at each start, without a transaction."""
    return {path: node for path, node in nodes.items() if path != CONFIG}


class RealServers(WithServer):
    def ensemble_from(self, data_dir):
        ensemble = Ensemble(sys.argv[1], scratch_directory(self))
        self.addCleanup(ensemble.stop)
        for folder in ensemble.folders:
            shutil.copytree(data_dir / "version-2", folder / "version-2")
        return ensemble

    def standalone(self, data_dir, *settings):
        """Returns its address."""
        port = free_port()
        settings += ("admin.enableServer=false", "extendedTypesEnabled=true",
                     f"DigestAuthenticationProvider.superDigest={DIGEST}")
        process = subprocess.Popen(
            ["java", "-XX:TieredStopAtLevel=1", "-Xmx128m", "-cp", sys.argv[1],
             *(f"-Dzookeeper.{one}" for one in settings),
             "org.apache.zookeeper.server.ZooKeeperServerMain", str(port), data_dir])
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)
        eventually(lambda: "Mode:" in four_letters(f"127.0.0.1:{port}", "srvr"),
                   "ZooKeeper does not start", deadline_s=180)
        return f"127.0.0.1:{port}"

    def test_an_ensemble_moves_in_and_back(self):
        rng = random.Random(55)
        old = self.ensemble_from(Files(self, "first").data_dir)
        old.start("snapshot.compression.method=snappy")
        follower = Follower(self, old.folders[0])
        client = churn(old, rng, 6)
        create_every_kind(client, "/late")
        answers = read_answers([client])
        old.stop()
        follower.finish()
        print(follower.said)
        self.assertNotIn("digest that", follower.said)
        client = client.resume(self.server.zookeeper_address)
        client.auth("digest", CREDENTIAL)
        nodes = {path: {**node, "stat": list(node["stat"]), "acl": list(map(list, node["acl"]))}
                 for path, node in answers["nodes"].items()}
        self.assertEqual(without_config(read_tree(client)), without_config(nodes))

        create_every_kind(client, "/here")
        # An empty container stays for a minute.
        eventually(lambda: not client.exists("/here/container-over"), "the container stays",
                   deadline_s=180)
        before, exported = without_config(read_tree(client)), scratch_directory(self)
        print(self.conclave("export", "zookeeper", exported))
        number = client.create("/still/3/next-", flags=wire.SEQUENTIAL)
        new = self.ensemble_from(exported)
        new.start()
        client = client.resume(new.addresses[0])
        client.auth("digest", CREDENTIAL)
        self.check_zookeeper(client, before, number)
        client.close()
        self.assertIsNone(new.client().exists("/here/ephemeral"))
        new.stop()
        self.assertNotIn("digest that", self.run_import("-overwrite", new.folders[0]))

        with connect(self.standalone(exported), last_zxid=before["/here"]["stat"][0]) as client:
            client.auth("digest", CREDENTIAL)
            self.check_zookeeper(client, before, number)

    def check_zookeeper(self, client, nodes, next_name):
        self.assertEqual(without_config(read_tree(client)), nodes)
        self.assertEqual(client.create("/still/3/next-", flags=wire.SEQUENTIAL), next_name)

    def test_a_snappy_snapshot_gives_the_recorded_tree(self):
        files = Files(self)
        for name in ("currentEpoch", "acceptedEpoch"):
            (files.folder / name).unlink()
        connect(self.standalone(files.data_dir, "snapshot.compression.method=snappy"),
                timeout_ms=HOUR_MS).close()
        snapshot = files.folder / f"snapshot.{files.answers['zxid']:x}.snappy"
        self.assertIn(f"Read {snapshot.name}", self.run_import("-overwrite", files.data_dir))
        self.assertEqual(without_config(read_tree(self.client())),
                         without_config(files.answers["nodes"]))
        if "--record" in sys.argv:
            shutil.copy(snapshot, pathlib.Path(__file__).with_name("snapshot.snappy"))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], defaultTest="RealServers", warnings="ignore")
