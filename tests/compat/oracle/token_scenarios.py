"""Scenarios for token sources, and for blocking queries whose token changes."""

from acl_steps import ANONYMOUS, NODES, QUERY, by, closed, manager, names, one, policy, registered
from acl_steps import rights, sent, token, waits
from steps import DELETE, DNS, GET, POST, PUT, RAW

closed("source: header, query and bearer",
    manager(PUT("/v1/kv/a", "x")),
    token("good", 'key "a" { policy = "read" }'),
    token("weak", 'key "b" { policy = "read" }'),
    sent(GET("/v1/kv/a", headers={"X-Consul-Token": "<good>"}),
        GET("/v1/kv/a?token=<good>"),
        GET("/v1/kv/a", headers={"Authorization": "Bearer <good>"}),
        [[step, GET("/v1/acl/token/self" + step.path.removeprefix("/v1/kv/a"),
                headers=step.headers)] for step in (
            GET("/v1/kv/a?token=<good>", headers={"X-Consul-Token": "<weak>"}),
            GET("/v1/kv/a?token=<weak>", headers={"X-Consul-Token": "<good>"}),
            GET("/v1/kv/a?token=", headers={"X-Consul-Token": "<good>"}),
            GET("/v1/kv/a",
                headers={"X-Consul-Token": "<good>", "Authorization": "Bearer <weak>"}),
            GET("/v1/kv/a",
                headers={"X-Consul-Token": "<weak>", "Authorization": "Bearer <good>"}),
            GET("/v1/kv/a", headers={"X-Consul-Token": "", "Authorization": "Bearer <good>"}))],
        [GET("/v1/kv/a", headers={"Authorization": value}) for value in (
            "bearer <good>", "BEARER <good>", "Bearer  <good>", "Bearer <good> more",
            "Bearer<good>", "<good>", "Basic <good>", "Bearer", "Bearer ", "Token <good>",
            "Bearer more <good>")],
        [GET("/v1/kv/a", headers={"X-Consul-Token": value}) for value in (
            " <good> ", '"<good>"', "nonsense", "x" * 5000, "<good>,<good>", "<good_id>", "\u00e4",
            "root", "allow", "deny", "manage", "anonymous",
            "00000000-0000-0000-0000-000000000002")],
        [GET("/v1/kv/a?" + query) for query in (
            "token=nonsense", "token=<good>&token=<weak>", "token=<weak>&token=<good>",
            "TOKEN=<good>", "token=%20<good>", "token=<good_id>", "token=a%0Ab")],
        GET("/v1/kv/a", headers={"x-consul-token": "<good>"}),
        PUT("/v1/kv/a?token=<good>", "x"),
        GET("/v1/kv/a?stale&token=<good>")),
    RAW("GET /v1/kv/a?raw HTTP/1.1\r\nHost: h\r\nX-Consul-Token: <good>\r\n"
        "X-Consul-Token: <weak>\r\nConnection: close\r\n\r\n"),
    RAW("GET /v1/kv/a?raw HTTP/1.1\r\nHost: h\r\nX-Consul-Token: <weak>\r\n"
        "X-Consul-Token: <good>\r\nConnection: close\r\n\r\n"),
    by("good", GET("/v1/health/service/consul?cached", shows=names)),
    manager(GET("/v1/health/service/consul?cached", shows=names)),
    by("good", GET("/v1/health/service/consul?cached", shows=names)),
    by("wrong", GET("/v1/health/service/consul?cached", shows=names)))

closed("source: the agent's default token",
    manager(NODES, PUT("/v1/kv/a", "x")),
    token("default", 'key "a" { policy = "read" } service "web" { policy = "read" }'
        ' node "x1" { policy = "read" }'),
    token("weak", 'key "b" { policy = "read" }'),
    by(None, GET("/v1/kv/a"), GET("/v1/acl/token/self")),
    [DNS(name, kind) for name, kind in (("web.service.consul", "A"), ("x1.node.consul", "A"),
        ("db.service.consul", "SRV"), ("consul.service.consul", "A"))],
    manager(PUT("/v1/agent/token/default", {"Token": "<default>"})),
    by(None, GET("/v1/kv/a"), GET("/v1/acl/token/self"), PUT("/v1/kv/a", "x")),
    by("weak", GET("/v1/kv/a")),
    by("wrong", GET("/v1/kv/a")),
    [DNS(name, kind) for name, kind in (("web.service.consul", "A"), ("x1.node.consul", "A"),
        ("x2.node.consul", "A"), ("db.service.consul", "SRV"), ("web.service.consul", "SRV"),
        ("9.0.0.127.in-addr.arpa", "PTR"))],
    manager(PUT("/v1/agent/token/default", {"Token": "aaaaaaaa-1111-4222-8333-444444444444"})),
    by(None, GET("/v1/kv/a"), GET("/v1/catalog/nodes"), GET("/v1/status/leader")),
    [DNS(name) for name in ("web.service.consul", "x1.node.consul", "none.service.consul")],
    manager([PUT("/v1/agent/token/" + name, {"Token": ""}) for name in ("default", "acl_token",
            "agent", "acl_agent_token", "agent_master", "agent_recovery", "acl_agent_master_token",
            "replication", "acl_replication_token", "none", "")],
        PUT("/v1/agent/token/default", "{"), PUT("/v1/agent/token/default", {}),
        PUT("/v1/agent/token/default"), GET("/v1/agent/token/default")),
    by(None, GET("/v1/kv/a")))

closed("source: dns with the anonymous token",
    manager(NODES, POST("/v1/query", {"Name": "q1", **QUERY}),
        policy("dns", rights("node_prefix  read", "service_prefix  read")),
        policy("services", rights("service_prefix  read")),
        policy("nodes", rights("node_prefix  read"))),
    [[manager(PUT(f"/v1/acl/token/{ANONYMOUS}", {"Policies": policies})),
        [DNS(name, kind) for name, kind in (("web.service.consul", "A"),
            ("web.service.consul", "SRV"), ("none.service.consul", "A"), ("x1.node.consul", "A"),
            ("none.node.consul", "A"), ("q1.query.consul", "A"), ("9.0.0.127.in-addr.arpa", "PTR"),
            ("consul", "SOA"), ("consul", "NS"))]]
        for policies in ([], [{"Name": "services"}], [{"Name": "nodes"}], [{"Name": "dns"}])])

def watch(name, path, rules, change):
    """A query blocks while its token loses its permission or is deleted, with and without a data
    change half a second later."""
    weaker = {"Name": "t", "Rules": 'key "unrelated" { policy = "read" }'}
    same = {"Name": "t", "Rules": rules}
    join = "&" if "?" in path else "?"
    fresh = one("t", GET(path, save={"i": "header X-Consul-Index"}, unordered=True))

    def wait(event, after=None):
        event = one("manager", event)
        if after:
            event.meanwhile = one("manager", after)
        asked = one("t", GET(f"{path}{join}index=<i>&wait=2500ms", unordered=True))
        return waits(asked, event)

    closed(f"waiting: {name}",
        manager(NODES, PUT("/v1/kv/a", "x")),
        token("t", rules),
        fresh,
        wait(PUT("/v1/acl/policy/<p_t>", weaker)),
        fresh,
        manager(PUT("/v1/acl/policy/<p_t>", same)),
        fresh,
        wait(PUT("/v1/acl/policy/<p_t>", weaker), change("x7")),
        fresh,
        manager(PUT("/v1/acl/policy/<p_t>", same)),
        fresh,
        wait(DELETE("/v1/acl/token/<t_id>")),
        fresh,
        manager(PUT("/v1/acl/token", {"SecretID": "<t>", "Policies": [{"Name": "t"}]},
            save={"t_id": "AccessorID"})),
        fresh,
        wait(DELETE("/v1/acl/token/<t_id>"), change("x8")),
        fresh)


watch("a key", "/v1/kv/a", rights("key a read"), lambda new: PUT("/v1/kv/a", new))
watch("keys below a prefix", "/v1/kv/?recurse", rights("key_prefix  read"),
    lambda new: PUT("/v1/kv/a", new))
watch("health of a service", "/v1/health/service/web",
    rights("service web read", "node_prefix  read"), lambda new: registered(new, "web"))
watch("service in the catalog", "/v1/catalog/service/web",
    rights("service web read", "node_prefix  read"), lambda new: registered(new, "web"))
watch("nodes", "/v1/catalog/nodes", rights("node_prefix  read"), lambda new: registered(new, "web"))
watch("services", "/v1/catalog/services", rights("service_prefix  read", "node_prefix  read"),
    lambda new: registered(new, f"new-{new}"))
watch("sessions", "/v1/session/list", rights("session_prefix  read"),
    lambda new: PUT("/v1/session/create", {"Name": new}))

closed("waiting: what a token may not see wakes it or not",
    manager(NODES, PUT("/v1/kv/a", "x"), PUT("/v1/kv/b", "x")),
    token("t", rights("key_prefix a read", "node x1 read", "service web read")),
    by("t", GET("/v1/kv/?recurse", save={"i": "header X-Consul-Index"})),
    waits(one("t", GET("/v1/kv/?recurse&index=<i>&wait=2s")), one("manager", PUT("/v1/kv/b", "y"))),
    by("t", GET("/v1/catalog/nodes", save={"i": "header X-Consul-Index"})),
    waits(one("t", GET("/v1/catalog/nodes?index=<i>&wait=2s")),
        one("manager", registered("x8", "hidden"))),
    by("t", GET("/v1/kv/b?index=1&wait=2s"), GET("/v1/kv/b")),
    by(None, GET("/v1/kv/a?index=1&wait=2s"), GET("/v1/catalog/nodes?index=1&wait=2s")),
    by("t", GET("/v1/acl/tokens?index=1&wait=1s")))
