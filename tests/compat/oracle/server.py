"""Starts and empties a Consul or Conclave server, and removes server-specific values from its
responses."""

import hashlib
import json
import os
import re
import urllib.parse

from exchange import exchange
from node_process import NodeProcess
from server_process import free_port
from waiting import eventually

# Numbers that differ between runs: only their presence and type are compared.
MOVING_NUMBERS = {"LastIndex", "LastTerm", "LTime", "Index", "Term", "LastContact", "RTT"}

# The ids of built-in objects are not replaced.
UUID = re.compile(
    r"\b(?!00000000-0000-0000-0000-)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b", re.IGNORECASE
)
INDEX_IN_TEXT = re.compile(r"(current modify index|reset index:) \d+")
TIME = re.compile(
    r"\b(?!0001-01-01)\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?( [+-]\d{4} UTC|Z|[+-]\d\d:\d\d)"
    r"|(?<=was )\d{5,}h[\dms.]+"
)
VARIABLE = re.compile(r"<(\w+)>")
# Ports and sizes that scenarios or responses contain. A server on one of them would answer where
# nothing should, or see the number replaced by the name of its own port.
FIXED_NUMBERS = {10240, 16384, 21000, 21255, 21500, 21755, 25950, 25990, 25991, 25999, 28998, 28999}


def own_port():
    return next(port for port in iter(free_port, None) if port not in FIXED_NUMBERS)


class Server:
    """A dev agent on free ports of 127.0.0.1."""

    def __init__(self, binary, config, folder, stand_ins):
        self.stand_ins = stand_ins
        ports = {name: own_port() for name in ("http", "dns", "server", "serf_lan", "serf_wan")}
        self.http, self.dns = ("127.0.0.1", ports["http"]), ("127.0.0.1", ports["dns"])
        self.lan_port = str(ports["serf_lan"])
        self.values, self.own, self.indexes = {}, [], {}
        # The token for the harness's own requests; steps use their own token, or none.
        secret = config.get("acl", {}).get("tokens", {}).get("initial_management")
        self.manager = {"X-Consul-Token": secret} if secret else {}
        settings = {
            "node_name": "n1",
            "bind_addr": "127.0.0.1",
            "client_addr": "127.0.0.1",
            "disable_update_check": True,
            "ports": {**ports, "grpc": -1, "https": -1},
            **config,
        }
        path = os.path.join(folder, f"{ports['http']}.json")
        with open(path, "w", encoding="utf-8") as file:
            json.dump(self.fill(settings), file)
        self.process = NodeProcess([binary, "agent", "-dev", "-config-file", path],
                                   path.replace(".json", ".log"))
        try:
            self.settle()
        except BaseException:
            self.stop()
            raise

    def stop(self):
        self.process.stop()

    def ask(self, method, path, body=None, **options):
        options.setdefault("headers", self.manager)
        return exchange(self.http, method, path, body, **options)

    def settle(self):
        """Waits until the server has a leader and has registered itself, then collects its
        server-specific values."""
        def is_registered():
            checks = self.ask("GET", "/v1/health/node/n1").json()
            services = self.ask("GET", "/v1/catalog/services").json()
            return checks and services and "consul" in services

        eventually(is_registered, "no node n1 with a check and the service consul")
        me = self.ask("GET", "/v1/agent/self").json()
        settings = me["DebugConfig"]
        self.own = [
            (re.escape(me["Config"]["NodeID"]), "<node id>"),
            (re.escape(me["Config"]["Version"]) + r"(dev)?\b", "<version>"),
        ]
        for key, name in (
            ("HTTPPort", "http"),
            ("DNSPort", "dns"),
            ("ServerPort", "server"),
            ("SerfPortLAN", "lan"),
            ("SerfPortWAN", "wan"),
        ):
            if settings.get(key, 0) > 0:
                self.own.append((rf"\b{settings[key]}\b", f"<{name} port>"))
        for known, real in self.stand_ins.items():
            self.own.append((rf"\b{real}\b", known))

    def wipe(self):
        """Removes all data of earlier scenarios, so that lists and names are the same on both
        sides."""
        for session in self.ask("GET", "/v1/session/list").json() or []:
            self.ask("PUT", "/v1/session/destroy/" + session["ID"])
        for query in self.ask("GET", "/v1/query").json() or []:
            self.ask("DELETE", "/v1/query/" + query["ID"])
        for service in self.ask("GET", "/v1/agent/services").json() or {}:
            self.ask("PUT", "/v1/agent/service/deregister/" + urllib.parse.quote(service, safe=""))
        for check in self.ask("GET", "/v1/agent/checks").json() or {}:
            self.ask("PUT", "/v1/agent/check/deregister/" + urllib.parse.quote(check, safe=""))
        for node in self.ask("GET", "/v1/catalog/nodes").json() or []:
            if node["Node"] != "n1":
                self.ask(
                    "PUT", "/v1/catalog/deregister", json.dumps({"Node": node["Node"]}).encode()
                )
        for service in (self.ask("GET", "/v1/catalog/node/n1").json() or {}).get("Services") or {}:
            if service != "consul":
                self.ask(
                    "PUT",
                    "/v1/catalog/deregister",
                    json.dumps({"Node": "n1", "ServiceID": service}).encode(),
                )
        for check in self.ask("GET", "/v1/health/node/n1").json() or []:
            if check["CheckID"] != "serfHealth":
                self.ask(
                    "PUT",
                    "/v1/catalog/deregister",
                    json.dumps({"Node": "n1", "CheckID": check["CheckID"]}).encode(),
                )
        self.ask("DELETE", "/v1/kv/?recurse")
        if self.manager:
            self.wipe_access_control()

    def wipe_access_control(self):
        for kind, kinds, name in (
            ("binding-rule", "binding-rules", "ID"),
            ("auth-method", "auth-methods", "Name"),
            ("token", "tokens", "AccessorID"),
            ("role", "roles", "ID"),
            ("policy", "policies", "ID"),
        ):
            for one in self.ask("GET", f"/v1/acl/{kinds}").json() or []:
                self.ask("DELETE", f"/v1/acl/{kind}/{one[name]}")  # fails for built-in objects
        anonymous = "00000000-0000-0000-0000-000000000002"
        self.ask("PUT", f"/v1/acl/token/{anonymous}", b'{"Description": "Anonymous Token"}')

    def begin(self, scene):
        """Clears the values saved by earlier steps."""
        self.values, self.indexes = {"http": str(self.http[1]), "lan": self.lan_port}, {}
        if not scene.keep:
            self.wipe()

    # Substitution of this side's values into requests, and out of responses.

    def fill(self, value):
        if isinstance(value, str):
            for known, real in self.stand_ins.items():
                value = value.replace(f"127.0.0.1:{known}", f"127.0.0.1:{real}")
            return VARIABLE.sub(
                lambda found: str(self.values.get(found.group(1), found.group(0))), value
            )
        if isinstance(value, dict):
            return {self.fill(key): self.fill(inner) for key, inner in value.items()}
        if isinstance(value, list):
            return [self.fill(inner) for inner in value]
        return value

    def plain(self, text):
        for name, value in self.values.items():
            if isinstance(value, str) and len(value) > 7:
                text = text.replace(value, f"<{name}>")
        for pattern, name in self.own:
            text = re.sub(pattern, name, text)
        return INDEX_IN_TEXT.sub(r"\1 <index>", TIME.sub("<time>", UUID.sub("<uuid>", text)))

    def normal(self, value, key=""):
        if isinstance(value, dict):
            result = {}
            for name, inner in value.items():
                if name in ("CreateIndex", "ModifyIndex") and inner:
                    own = value.get("Node") == "n1" and (
                        "Datacenter" in value or value.get("CheckID") == "serfHealth"
                    )  # written by the server itself
                    inner = (
                        "<index>"
                        if own or name == "CreateIndex" or inner != value.get("CreateIndex")
                        else "<index, as created>"
                    )
                elif name in MOVING_NUMBERS and isinstance(inner, (int, float)) and inner:
                    inner = "<number>"
                result[self.plain(name)] = self.normal(inner, name)
            return result
        if isinstance(value, list):
            return [self.normal(inner, key) for inner in value]
        if isinstance(value, str):
            if key in ("ContentHash", "Hash") and value:
                return "<hash>"
            text = self.plain(value)
            return (
                text
                if len(text) < 3000
                else f"<{len(text)} characters, {hashlib.sha256(text.encode()).hexdigest()[:12]}>"
            )
        if isinstance(value, int) and not isinstance(value, bool):
            for pattern, name in self.own:
                if re.fullmatch(pattern, str(value)):
                    return name
        return value
