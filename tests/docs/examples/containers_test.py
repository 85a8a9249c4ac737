"""docs/use/containers.md as printed, with Podman on the agent of the guide's cluster.

The images are made of this machine's files, so no registry is needed. The test restarts the agent
in the place of systemd; tests/packaging/guide.sh runs the first block under the real one.
"""

import os
import re
import shutil
import subprocess
import sys

import guide_cluster
from guide_cluster import GuideHost
from reader import ROOT, Reader
from waiting import eventually

PAGE = (ROOT / "docs/use/containers.md").read_text()
STEPS = re.findall(r"(?ms)^```bash\n(.*?)^```\n(?:\n```text\n(.*?)^```)?", PAGE)
WARNING = "other hosts usually cannot reach"

# The image `conclave` has the layout of the archive. The application is nginx.
PREPARE = r"""
conclave=$(realpath /usr/bin/conclave)
lib=images/conclave/usr/local/lib/conclave
install -D "$LAUNCHER" images/conclave/usr/local/bin/conclave
install -D -s "$conclave" $lib/conclave
cp -L $(ldd "$conclave" | grep -o '/[^ ]*') $lib
mv $lib/ld-linux* $lib/ld.so

app=images/web-app
install -d -m 1777 $app/tmp $app/var/lib/nginx
for program in /bin/sh /bin/echo /usr/bin/getent /usr/sbin/nginx; do
  for file in $program $(ldd $program | grep -o '/[^ ]*'); do install -D $file $app$file; done
done
echo 'daemon off; master_process off; pid /tmp/pid; events {}
  http { access_log off; server { listen 8080; return 200; } }' >$app/nginx.conf
printf '#!/bin/sh\nexec nginx -e stderr -c /nginx.conf\n' |
  install -D /dev/stdin $app/usr/local/bin/web

# podman.sh hides /run, where this host has its program.
ln -sf /srv/$lib/conclave /usr/bin/conclave
WORK=/srv/podman
source "$ROOT/tests/packaging/podman.sh"
declare -p PATH CONTAINERS_CONF CONTAINERS_STORAGE_CONF >/srv/profile
for image in conclave web-app; do tar -C images/$image -c . | podman import -q - $image; done

id conclave || useradd --system conclave
ln -s /bin/true /usr/local/bin/systemctl
echo 'nameserver 127.0.0.1' >/srv/resolv.conf
mount --bind /srv/resolv.conf /etc/resolv.conf
"""


class Containers(Reader):
    def shell(self, script: str, host: GuideHost | None = None) -> str:
        words = (host or self.agent).inside(
            f"ROOT={ROOT}", "no_proxy=*", "BASH_ENV=/srv/profile", "bash", "-ec", script)
        done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=600, check=False)
        self.assertEqual(done.returncode, 0, f"{script}\n{done.stdout}{done.stderr}")
        return done.stdout

    def follow(self, *steps: tuple[str, str]) -> None:
        hosts = {"# On 10.0.0.1": self.cluster.server, "# On 10.0.0.4": self.agent}
        for script, printed in steps:
            output = self.shell(script, hosts[script.splitlines()[0]])
            if printed:
                self.assertEqual(output.split(), printed.replace("10.0.0.4", self.agent.ip).split())
            if "systemctl restart conclave-agent" in script:
                self.agent.restart()

    def await_log(self, container: str, text: str) -> str:
        def log() -> str:
            return self.shell(f"podman logs {container} 2>&1")
        eventually(lambda: text in log(), log)
        return log()

    def doctor(self) -> str:
        return self.cluster.server.run("doctor")[1]

    def test_a_second_host_reaches_the_application_or_the_user_is_warned(self) -> None:
        self.shell(PREPARE)
        self.addCleanup(self.shell, "podman rm --all --force --time 0")
        resolver = self.enterContext(subprocess.Popen(self.agent.inside(
            "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--bind-interfaces",
            "--listen-address=127.0.0.1", "--server=/consul/127.0.0.1#8600")))
        self.addCleanup(resolver.kill)

        socket, start, *uses, stop = STEPS
        self.follow(socket, start, *uses)
        self.agent.restart()
        self.follow(*uses)
        self.agent.node.crash()
        self.agent.start()
        self.follow(*uses)
        self.assertNotIn(WARNING, self.doctor())
        self.follow(stop)
        self.assertNotIn(WARNING, self.await_log("web", "Deregistered"))

        # Over TCP, `run` registers the container's own address unless it is given another.
        self.agent.configure(f'client_addr = "127.0.0.1 {self.agent.ip}"')
        self.agent.restart()
        run = ("podman run -d --network apps --user 65534 -v /etc/web.token:/etc/web.token "
               f"-e CONCLAVE_HTTP_ADDR={self.agent.ip}:8500")
        self.shell(f"{run} --name hidden web")
        self.await_log("hidden", WARNING)
        eventually(lambda: WARNING in self.doctor(), self.doctor, pause_s=2)
        self.shell("podman stop hidden")

        (ports,) = re.findall("`(-port 9090 .*?)`", PAGE)
        self.shell(f"{run} --name moved -p 9090:8080 --entrypoint conclave web "
                   f"run -service web -address {self.agent.ip} {ports} -- /usr/local/bin/web")
        script, printed = uses[0]
        self.follow((script.replace("8080", "9090"), printed.replace("8080", "9090")))
        eventually(lambda: WARNING not in self.doctor(), self.doctor, pause_s=2)
        self.assertNotIn(WARNING, self.await_log("moved", "Registered"))


if __name__ == "__main__":
    for program in ("podman", "dnsmasq", "nginx"):
        if not shutil.which(program, path=f"{os.defpath}:/usr/sbin"):
            print(f"skipped: {program} is not installed (scripts/deps ci podman)")
            sys.exit(77)
    guide_cluster.main()
