"""The HTTP layer."""

from catalog_scenarios import FEW
from steps import DELETE, GET, HEAD, OPTIONS, PATCH, POST, PUT, scenario

scenario("http: paths that do not exist",
    [GET(path)
        for path in ("/", "/v1", "/v1/", "/v1/nothing", "/v2/kv/a", "/nothing", "/ui", "/ui/",
            "/v1/kvx", "/V1/kv/a", "/v1/agent", "/v1/agent/", "/v1/session", "/v1/health",
            "/v1/catalog/service/a/b", "/favicon.ico")],
    POST("/v1/nothing", "x"))

scenario("http: methods",
    [[method(path) for method in (HEAD, POST, OPTIONS, PATCH)]
        for path in ("/v1/kv/a", "/v1/catalog/nodes", "/v1/session/create", "/v1/txn",
            "/v1/agent/self", "/v1/status/leader", "/v1/health/service/web")],
    [method(path)
        for (method, path) in ((PUT, "/v1/catalog/nodes"), (DELETE, "/v1/catalog/nodes"),
            (GET, "/v1/catalog/register"), (GET, "/v1/agent/service/register"),
            (GET, "/v1/agent/service/deregister/x"), (GET, "/v1/session/create"),
            (GET, "/v1/session/destroy/x"), (DELETE, "/v1/session/destroy/x"),
            (GET, "/v1/session/renew/x"), (POST, "/v1/agent/check/register"),
            (POST, "/v1/event/fire/x"), (PUT, "/v1/event/list"), (PUT, "/v1/query"),
            (OPTIONS, "/v1/query"), (OPTIONS, "/v1/query/x"), (POST, "/v1/query/x/execute"),
            (PUT, "/v1/status/leader"), (POST, "/v1/coordinate/update"), (PUT, "/v1/snapshot/x"),
            (POST, "/v1/snapshot"), (OPTIONS, "/v1/nothing"), (OPTIONS, "/v1/operator/keyring"),
            (PATCH, "/v1/operator/autopilot/configuration"), (GET, "/v1/agent/leave"),
            (GET, "/v1/agent/reload"), (GET, "/v1/agent/force-leave/x"),
            (GET, "/v1/agent/join/x"))])

READS = ("/v1/kv/a", "/v1/kv/?recurse", "/v1/kv/?keys", "/v1/catalog/datacenters",
    "/v1/catalog/nodes", "/v1/catalog/services", "/v1/catalog/service/web", "/v1/catalog/node/m1",
    "/v1/catalog/node-services/m1", "/v1/health/service/web", "/v1/health/checks/web",
    "/v1/health/node/m1", "/v1/health/state/any", "/v1/session/list", "/v1/session/node/n1",
    "/v1/query", "/v1/query/q/execute", "/v1/status/leader", "/v1/status/peers",
    "/v1/agent/services", "/v1/agent/checks", "/v1/operator/raft/configuration",
    "/v1/operator/autopilot/configuration")

scenario("http: every read with every common parameter",
    FEW,
    PUT("/v1/kv/a", "1"),
    POST("/v1/query", {"Name": "q", "Service": {"Service": "db"}}),
    PUT("/v1/agent/service/register", {"Name": "mine", "Check": {"TTL": "1h"}}),
    [[GET(path + ("&" if "?" in path else "?") + more)
            for more in ("stale", "consistent", "stale&consistent", "max_stale=abc", "index=abc",
                "index=1&wait=abc", "wait=abc", "dc=nowhere", "near=_agent", "near=m2", "near=none",
                "filter=%28", "node-meta=rack:r1", "pretty", "ns=x", "partition=x", "token=x",
                "index=0&wait=5s", "cached")]
        for path in READS])

WRITES = ((PUT, "/v1/kv/a"), (PUT, "/v1/txn"), (PUT, "/v1/session/create"),
    (PUT, "/v1/catalog/register"), (PUT, "/v1/catalog/deregister"),
    (PUT, "/v1/agent/service/register"), (PUT, "/v1/agent/check/register"),
    (PUT, "/v1/agent/check/update/ttl"), (POST, "/v1/query"), (PUT, "/v1/coordinate/update"),
    (PUT, "/v1/operator/autopilot/configuration"), (PUT, "/v1/agent/token/default"),
    (PUT, "/v1/event/fire/x"), (POST, "/v1/operator/keyring"))

scenario("http: every write with every odd body",
    PUT("/v1/agent/check/register", {"Name": "ttl", "TTL": "1h"}),
    [[method(path, body)
            for body in (None, " ", "null", "[]", "5", '"text"', "{", "{}", "{} ", "{}\n",
                '{"a": 1}', b'\xff\xfe', b'\xef\xbb\xbf{}', "{'a': 1}", '{"a": 1,}')]
        for (method, path) in WRITES],
    PUT("/v1/operator/autopilot/configuration",
        {"CleanupDeadServers": True, "LastContactThreshold": "200ms", "MaxTrailingLogs": 250,
            "ServerStabilizationTime": "10s"}),
    [PUT(path + "?dc=nowhere", body)
        for (path, body) in (("/v1/catalog/register", {"Node": "a", "Address": "127.0.0.5"}),
            ("/v1/catalog/deregister", {"Node": "a"}), ("/v1/event/fire/x", "p"),
            ("/v1/coordinate/update", {"Node": "n1"}))],
    POST("/v1/query?dc=nowhere", {"Name": "x", "Service": {"Service": "x"}}),
    PUT("/v1/session/destroy/adf4238a-882b-9ddc-4a9d-5b6758e4159e?dc=nowhere"),
    PUT("/v1/session/renew/adf4238a-882b-9ddc-4a9d-5b6758e4159e?dc=nowhere"))


scenario("http: query strings",
    [PUT("/v1/kv/q" + name, "v") for name in ("", "%201", "%2B2")],
    [GET("/v1/kv/" + path)
        for path in ("q?raw&raw=false", "?keys&separator=+", "?keys&separator=%2B",
            "?keys=&separator", "q?index=1&index=abc", "q?index=abc&index=1", "q?RAW", "q?%72aw",
            "q?raw%3D1", "q?raw=%", "q?=raw", "q?", "?recurse&keys=false", "q?raw=1;x=2",
            "q?x=%00&raw", "q?raw&" + "x=1&" * 500)])

scenario("http: layout of JSON",
    PUT("/v1/kv/a", "<&>"),
    GET("/v1/kv/a?pretty"),
    GET("/v1/kv/a?pretty=false"),
    GET("/v1/status/leader?pretty=1"),
    PUT("/v1/session/create?pretty", {}),
    GET("/v1/kv/a?stale=%zz"),
    GET("/v1/kv/a?a;b"),
    GET("/v1/kv/a?&&"),
    GET("/v1/kv/a?pretty&pretty"),
    GET("/v1/catalog/nodes?pretty", headers={"Accept": "text/html"}))

scenario("http: bodies that are too large",
    PUT("/v1/session/create", {"Name": "x" * 600000}, save={}),
    PUT("/v1/catalog/register",
        {"Node": "big", "Address": "127.0.0.5", "Service": {"Service": "x" * 600000}},
        ignore=["body*"]),
    PUT("/v1/agent/service/register", {"Name": "big", "Tags": ["x" * 600000]}, ignore=["body*"]),
    PUT("/v1/txn", "x" * 600000),
    POST("/v1/query", {"Name": "x" * 600000}))

scenario("http: access control is off",
    [GET("/v1/acl/" + path)
        for path in ("tokens", "policies", "roles", "token/self", "token/x", "policy/x",
            "replication", "auth-methods", "binding-rules", "list", "info/x", "role/name/x",
            "policy/name/x")],
    [PUT("/v1/acl/" + path, {})
        for path in ("bootstrap", "token", "policy", "role", "create", "update")],
    POST("/v1/acl/login", {}),
    POST("/v1/acl/logout", {}),
    POST("/v1/internal/acl/authorize", []))
