"""Replays requests to three federated datacenters, and compares the answers with those of a real
Consul 1.7.3. a1, b1 and c1 are the servers of dc1, dc2 and dc3; a9 and b9 are agents.

Each line of the recording is a step. Its `pick` is the part of a 200 that is compared. Members that
only Conclave has are no difference. A step without an `answer` only prepares others.
"""

import json
import lzma
import pathlib
import re
import unittest

from dns_tools import dig
from server_process import ServerProcess, binary
from waiting import eventually

RECORDING = pathlib.Path(__file__).with_name("consul-1.7.3.jsonl.xz")
UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
PUBLIC = {"Address": "203.0.113.2", "Port": 15432}
SERVICES = (
    ("a9", {"Name": "web", "Port": 80, "Tags": ["v1"]}),
    ("b9", {"Name": "web", "Port": 80, "Tags": ["v2"]}),
    ("c1", {"Name": "web", "Port": 80, "Tags": ["v3"]}),
    ("b9", {"Name": "db", "Address": "10.2.0.7", "Port": 5432,
            "TaggedAddresses": {"wan": PUBLIC, "wan_ipv4": PUBLIC}}),
    ("b9", {"Name": "cache", "Address": "10.2.0.8", "Port": 6379}))
# Only these reads may lag behind a write, so every other first answer must be right.
LAGGING = {
    ("a9", "catalog/service/stays"),  # The agent syncs its new service in the background.
    ("a9", "listed.query.consul"),  # The agent's DNS cache follows the catalog.
    ("b1", "event/list?name=deploy"),  # An event reaches each node by itself.
    ("b9", "event/list?name=deploy")}


class Node(ServerProcess):
    """Uses the default ports, because the recorded answers contain them."""

    def __init__(self, name):
        super().__init__()
        self.node = name
        number = "abc".index(name[0]) + 1
        self.ip, wan = (f"127.{number}.{network}.{name[1]}" for network in (0, 1))
        self.config = {"node_name": name, "datacenter": f"dc{number}", "data_dir": self.data_dir,
                       "bind_addr": self.ip, "client_addr": self.ip, "advertise_addr_wan": wan,
                       "translate_wan_addrs": number == 1, "leave_on_terminate": False}
        if name[1] == "9":
            self.config |= {"retry_join": [f"127.{number}.0.1"], "retry_interval": "1s"}
        else:
            self.config |= {"server": True, "bootstrap": True, "serf_wan": wan,
                            "retry_join_wan": ["127.1.1.1"], "retry_interval_wan": "1s"}

    @property
    def address(self):
        return f"{self.ip}:8500"

    def command(self):
        path = self.log_path.with_name("config.json")
        path.write_text(json.dumps(self.config))
        return [binary(), "agent", "-config-file", path]


def picked(value, path):
    """A path has keys and positions between dots, and * for each element. Spaces separate paths."""
    if " " in path:
        return {one: picked(value, one) for one in path.split()}
    for at, word in enumerate(words := path.split(".") if path else []):
        if word == "*":
            return [picked(one, ".".join(words[at + 1:])) for one in value or []]
        value = dict(enumerate(value)).get(int(word)) if isinstance(value, list) else (
            value or {}).get(word)
    return value


def agrees(ours, recorded):
    if isinstance(recorded, dict):
        return isinstance(ours, dict) and all(
            key in ours and agrees(ours[key], value) for key, value in recorded.items())
    if isinstance(recorded, list):
        return (isinstance(ours, list) and len(ours) == len(recorded)
                and all(map(agrees, ours, recorded)))
    return recorded == (UUID.sub("<uuid>", ours).strip() if isinstance(ours, str) else ours)


def look_up(node, step):
    found = dig(8600, step["dns"], step["type"], server=node.ip)
    records = [f"{label}{owner.lower()} {ttl} {kind} {' '.join(data[-2:])}"
               for label, section in (("", found.answer), ("additional: ", found.additional))
               for owner, ttl, _, kind, *data in section if kind not in ("TXT", "SOA")]
    return {"status": found.status, "body": sorted(records)}


def perform(node, step):
    if "dns" in step:
        return look_up(node, step)
    if "command" in step:
        done = node.run(*step["command"].split())
        return {"status": done.returncode, "body": done.stdout}
    answer = node.request(step["method"], f"/v1/{step['path']}", step.get("body"))
    try:
        body = answer.json()
    except ValueError:
        body = answer.text()
    if answer.status == 200:
        body = picked(body, step.get("pick") or "")
    return {"status": answer.status, "body": body,
            **{name: answer.headers[name] for name in step.get("headers", ())}}


class Recording(unittest.TestCase):
    def test_the_answers_are_those_of_consul(self):
        nodes = {name: Node(name) for name in ("a1", "b1", "c1", "a9", "b9")}
        for node in nodes.values():
            self.addCleanup(node.start(wait=False).close)
        for node in nodes.values():
            node.wait_for_leader()
        for name, service in SERVICES:
            nodes[name].put("/v1/agent/service/register", service)
            target = f"/v1/catalog/service/{service['Name']}?dc={nodes[name].config['datacenter']}"
            for node in nodes.values():
                eventually(lambda node=node, target=target: b'"Node"' in node.get(target).body,
                           f"{node.node} does not find {target}")

        with lzma.open(RECORDING, "rt") as lines:
            steps = [json.loads(line) for line in lines]
        for step in steps:
            node, recorded = nodes[step["node"]], step.get("answer", {})
            ours = perform(node, step)
            may_lag = (node.node, step.get("path") or step.get("dns")) in LAGGING
            if may_lag and not agrees(ours, recorded):
                eventually(lambda node=node, step=step: agrees(perform(node, step), step["answer"]),
                           f"{step}: {ours}")
            else:
                self.assertTrue(agrees(ours, recorded), f"{step}: {ours}")


if __name__ == "__main__":
    unittest.main()
