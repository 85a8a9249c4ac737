"""`conclave run` warns of an address that only its host can reach, and of no other."""

import subprocess
import unittest

import guide_cluster

# The variables, the flags, and whether they cause the warning.
CASES = (
    ("", "-address 172.17.0.2", True),
    ("", "-address 127.0.0.1", True),
    ("", "", False),
    ("", "-address 10.244.1.2", False),
    ("", "-address 172.17.0.2 -meta conclave-reachable=true", False),
    ("KUBERNETES_SERVICE_HOST=127.0.0.1", "-address 10.88.0.2", False),
)


class HostOnly(unittest.TestCase):
    def test_the_warning_depends_on_the_address(self) -> None:
        web = guide_cluster.GuideCluster(self).application("web")
        for variables, flags, warns in CASES:
            line = f"{variables} conclave run -service web -drain 200ms {flags} -- sleep 60"
            with self.subTest(line), subprocess.Popen(web.inside(*line.split()), text=True,
                                                      stderr=subprocess.PIPE) as run:
                output = ""
                for said in run.stderr:
                    output += said
                    if ("cannot reach" if warns else "Registered") in said:
                        run.terminate()
                self.assertIn("Registered", output)
                self.assertEqual(output.count("cannot reach"), int(warns), output)


if __name__ == "__main__":
    guide_cluster.main()
