"""Scenarios with non-default access control settings."""

from acl_steps import FILL, GLOBAL, QUERY, asks, by, manager, names, op, rights, sent, settings
from acl_steps import token
from steps import DELETE, DNS, GET, POST, PUT, scenario

EVERY = [GET("/v1/kv/a"), PUT("/v1/kv/a", "x"), GET("/v1/kv/?recurse"), GET("/v1/catalog/nodes"),
    GET("/v1/catalog/services"), GET("/v1/agent/self", shows=names), GET("/v1/agent/members",
        shows=names), PUT("/v1/agent/service/register", {"Name": "web"}),
    GET("/v1/acl/tokens", unordered=True),
    GET("/v1/acl/token/self"), PUT("/v1/acl/token", {}), GET("/v1/operator/raft/configuration"),
    GET("/v1/operator/keyring"), GET("/v1/snapshot", stream=True), PUT("/v1/session/create", {}),
    POST("/v1/query", QUERY), GET("/v1/query"), PUT("/v1/event/fire/x"),
    POST("/v1/internal/acl/authorize", asks("key a write", "acl  read", "operator  write"))]

SYNCED = [GET("/v1/catalog/nodes", until={"0.Meta.consul-network-segment": ""}),
    PUT("/v1/agent/service/register", {"Name": "web"}),
    GET("/v1/catalog/service/web", until={"0.ServiceName": "web"})]

scenario("settings: default_policy allow",
    manager(SYNCED),
    token("deny", rights("key_prefix a deny", "service web deny", "node n1 deny")),
    token("read", rights("key_prefix a read")),
    token("empty"),
    [by(who, EVERY) for who in (None, "wrong", "empty", "deny", "read", "manager")],
    config=settings(default_policy="allow"))

scenario("settings: bootstrap",
    by(None, GET("/v1/acl/tokens"), GET("/v1/acl/token/self"),
        PUT("/v1/acl/token", {}),
        PUT("/v1/acl/bootstrap", {"BootstrapSecret": "aaaaaaaa-1111-4222-8333-444444444444"},
            save={"first": "SecretID", "first_id": "AccessorID"}),
        PUT("/v1/acl/bootstrap"),
        PUT("/v1/acl/bootstrap", {"BootstrapSecret": "aaaaaaaa-1111-4222-8333-444444444444"}),
        PUT("/v1/acl/bootstrap", "{")),
    by("first", GET("/v1/acl/token/self"), GET("/v1/acl/tokens", unordered=True),
        PUT("/v1/acl/bootstrap"),
        PUT("/v1/acl/token", {"Policies": [{"ID": GLOBAL}]}, save={"second": "SecretID"})),
    by("second", DELETE("/v1/acl/token/<first_id>"), PUT("/v1/acl/bootstrap")),
    config={"acl": {"enabled": True, "default_policy": "allow"}})

scenario("settings: acl disabled",
    SYNCED,
    [GET("/v1/acl/" + path) for path in ("tokens", "token/self", "token/x", "policies", "policy/x",
        "policy/name/x", "roles", "role/x", "role/name/x", "auth-methods", "auth-method/x",
        "binding-rules", "binding-rule/x", "replication", "list", "info/x")],
    [PUT("/v1/acl/" + path, {}) for path in ("bootstrap", "token", "token/x", "token/x/clone",
        "policy", "policy/x", "role", "role/x", "auth-method", "auth-method/x", "binding-rule",
        "binding-rule/x", "create")],
    DELETE("/v1/acl/token/x"), POST("/v1/acl/login", {}), POST("/v1/acl/logout"),
    POST("/v1/internal/acl/authorize", asks("key a read")),
    PUT("/v1/agent/token/default", {"Token": "x"}),
    sent(GET("/v1/kv/a", headers={"X-Consul-Token": "nonsense"}),
        GET("/v1/catalog/nodes", headers={"X-Consul-Token": "nonsense"})),
    PUT("/v1/kv/a?token=nonsense", "x"),
    DNS("consul.service.consul"),
    config={"acl": {"enabled": False}})

scenario("settings: enable_key_list_policy",
    manager(FILL),
    token("read", rights("key_prefix  read")),
    token("list", rights("key_prefix  list")),
    token("write", rights("key_prefix  write")),
    token("part", rights("key_prefix  read", "key_prefix app/ list", "key_prefix app/secret deny")),
    token("exact", rights("key app/a list")),
    [by(who, GET("/v1/kv/app/a"), GET("/v1/kv/?recurse"), GET("/v1/kv/?keys"),
        GET("/v1/kv/app/?recurse"), GET("/v1/kv/app/?keys"), GET("/v1/kv/app/secret?keys"),
        GET("/v1/kv/app/a?recurse"), GET("/v1/kv/none?keys"),
        PUT("/v1/txn", [op("get-tree", "app/")]), PUT("/v1/txn", [op("get-tree", "")]),
        POST("/v1/internal/acl/authorize", asks("key app/ list", "key  list")),
        PUT("/v1/kv/app/a", "x"), DELETE("/v1/kv/none?recurse"))
        for who in (None, "read", "list", "write", "part", "exact", "manager")],
    config=settings(enable_key_list_policy=True))


for down in ("allow", "deny", "extend-cache", "async-cache"):
    scenario(f"settings: down_policy {down}",
        token("t", rights("key_prefix a read")),
        [by(who, GET("/v1/kv/a"), PUT("/v1/kv/a", "x"), GET("/v1/catalog/nodes"))
            for who in (None, "wrong", "t")],
        manager(DELETE("/v1/acl/token/<t_id>")),
        by("t", GET("/v1/kv/a")),
        config=settings(down_policy=down))
