"""The requests that each permission allows, as a table of requests and tokens."""

from acl_steps import FILL, NODES, QUERY, closed, by, manager, names, one, op, registered, rights
from acl_steps import token, waits
from steps import DELETE, GET, POST, PUT


def everywhere(access, keys=None):
    """Returns rules that give one access level to all resources."""
    kinds = ("node", "service", "session", "agent", "event", "query")
    rules = "".join(f'{kind}_prefix "" {{ policy = "{access}" }}\n' for kind in kinds)
    return (
        rules + f'key_prefix "" {{ policy = "{keys or access}" }}\n'
        f'operator = "{access}"\nkeyring = "{access}"\nacl = "{access}"\nmesh = "{access}"\n'
    )

# Tokens shared by all requests below. `inside`: a deny rule within an allowed prefix; `longest`:
# nested rules.
RIGHTS = {
    "empty": None,
    "read": everywhere("read"),
    "write": everywhere("write"),
    "list": everywhere("read", keys="list"),
    "exact": rights("key app/a write", "node x1 write", "service web write", "session x1 write",
        "agent n1 write", "event deploy write", "query q1 write"),
    "prefix": rights("key_prefix app/ write", "node_prefix x write", "service_prefix we write",
        "session_prefix x write", "agent_prefix n write", "event_prefix dep write",
        "query_prefix q write"),
    "inside": everywhere("write") + rights("key_prefix app/secret deny", "node x1 deny",
        "service web deny", "session x1 deny", "agent n1 deny", "event deploy deny",
        "query q1 deny"),
    "longest": rights("key_prefix  deny", "key_prefix app/ read", "key_prefix app/db write",
        "key app/db/password deny", "node_prefix  deny", "node_prefix x read", "node x1 write",
        "service_prefix  read", "service_prefix we write", "service web read",
        "session_prefix  write", "session_prefix x deny", "agent_prefix  deny", "agent n1 read",
        "event_prefix  write", "event_prefix dep read", "query_prefix  read",
        "query_prefix q write", "query q1 deny"),
    "services": rights("service_prefix  write"),
    "nodes": rights("node_prefix  write"),
    "operator": 'operator = "write"\nkeyring = "write"\nmesh = "write"\n',
}
EVERYBODY = (None, "wrong", *RIGHTS, "manager")
TOKENS = [token(name, rules) for name, rules in RIGHTS.items()]


def table(name, data, *requests, who=EVERYBODY, again=()):
    """Sends each request with each token. `data` runs once first, `again` before each token. A
    request can be a function of the token's name."""
    closed(f"rights: {name}", TOKENS, manager(data),
        [[manager(again), [by(name, ask(name) if callable(ask) else ask) for ask in requests]]
            for name in who])

table("keys, reading", FILL,
    GET("/v1/kv/app/a"),
    GET("/v1/kv/app/a?raw"),
    GET("/v1/kv/app/secret/x"),
    GET("/v1/kv/app/none"),
    GET("/v1/kv/none"),
    GET("/v1/kv/app/?recurse"),
    GET("/v1/kv/?recurse"),
    GET("/v1/kv/app/secret?recurse"),
    GET("/v1/kv/none?recurse"),
    GET("/v1/kv/?keys"),
    GET("/v1/kv/app/?keys&separator=/"),
    GET("/v1/kv/app/secret?keys"),
    GET("/v1/kv/none?keys"))

table("keys, writing", PUT("/v1/session/create", {"Name": "s"}, save={"s": "ID"}),
    PUT("/v1/kv/app/a", "new"),
    PUT("/v1/kv/app/secret/x", "new"),
    PUT("/v1/kv/app/db/user", "new"),
    PUT("/v1/kv/app/db/password", "new"),
    PUT("/v1/kv/new", "new"),
    PUT("/v1/kv/app/a?cas=0", "new"),
    PUT("/v1/kv/app/a?acquire=<s>", "new"),
    PUT("/v1/kv/app/a?release=<s>", "new"),
    DELETE("/v1/kv/app/a"),
    DELETE("/v1/kv/app/secret/x?cas=1"),
    DELETE("/v1/kv/none"),
    DELETE("/v1/kv/app/db?recurse"),
    DELETE("/v1/kv/app/secret?recurse"),
    DELETE("/v1/kv/app/?recurse"),
    DELETE("/v1/kv/?recurse"),
    again=FILL)

X3 = {"Node": "x3", "Address": "127.0.0.3"}
table("transactions", [],
    PUT("/v1/txn", [op("get", "app/a"), op("get", "app/secret/x")]),
    PUT("/v1/txn", [op("get", "app/secret/x"), op("set", "app/a", "eA==")]),
    PUT("/v1/txn", [op("set", "app/a", "eA=="), op("set", "app/secret/x", "eA==")]),
    PUT("/v1/txn", [op("get-tree", "app")]),
    PUT("/v1/txn", [op("get-tree", "app/db"), op("delete-tree", "app/db")]),
    PUT("/v1/txn", [op("check-not-exists", "app/none"), op("check-index", "app/a", Index=1)]),
    PUT("/v1/txn", [op("delete", "app/none"), op("cas", "app/a", "eA==", Index=1)]),
    PUT("/v1/txn", [{"Node": {"Verb": "set", "Node": X3}}, op("get", "app/a")]),
    PUT("/v1/txn", [{"Node": {"Verb": "get", "Node": {"Node": "n1"}}}]),
    PUT("/v1/txn", [{"Service": {"Verb": "set", "Node": "n1",
        "Service": {"ID": "web", "Service": "web"}}}]),
    PUT("/v1/txn", [{"Service": {"Verb": "get", "Node": "n1",
        "Service": {"ID": "consul", "Service": "consul"}}}]),
    PUT("/v1/txn", [{"Check": {"Verb": "set",
        "Check": {"Node": "n1", "CheckID": "c", "Name": "c", "Status": "passing"}}}]),
    PUT("/v1/txn", [{"Check": {"Verb": "delete", "Check": {"Node": "n1", "CheckID": "c"}}}]),
    PUT("/v1/txn", []),
    again=FILL)

SESSION = PUT("/v1/session/create", {"Name": "s", "Node": "x1", "Checks": []}, save={"s": "ID"})

table("catalog and health, reading", [NODES, SESSION],
    [GET(path, unordered=True) for path in (
        "/v1/catalog/nodes", "/v1/catalog/services", "/v1/catalog/service/web",
        "/v1/catalog/service/db", "/v1/catalog/service/none", "/v1/catalog/node/x1",
        "/v1/catalog/node/x2", "/v1/catalog/node/none", "/v1/catalog/node-services/x1",
        "/v1/catalog/datacenters", "/v1/catalog/connect/web", "/v1/health/node/x1",
        "/v1/health/checks/web", "/v1/health/service/web", "/v1/health/service/db",
        "/v1/health/service/none", "/v1/health/connect/web", "/v1/health/state/passing",
        "/v1/health/state/critical", "/v1/session/list", "/v1/session/node/x1",
        "/v1/session/info/<s>", "/v1/internal/ui/nodes", "/v1/internal/ui/node/x1",
        "/v1/internal/ui/services")],
    GET("/v1/internal/ui/catalog-overview", shows=names))

table("catalog, writing", [],
    PUT("/v1/catalog/register", X3),
    registered("x1", "web"),
    registered("x1", "web", Checks=None),
    registered("x1", "web", Checks=None, NodeMeta={"new": "meta"}),
    registered("x1", "db", Checks=None),
    PUT("/v1/catalog/register", {"Node": "x1", "Address": "127.0.0.9", "SkipNodeUpdate": True,
        "Service": {"ID": "web", "Service": "renamed"}}),
    PUT("/v1/catalog/register", {"Node": "x1", "Address": "127.0.0.9",
        "Check": {"CheckID": "new", "Name": "new"}}),
    PUT("/v1/catalog/register", {"Node": "x1", "Address": "127.0.0.9",
        "Check": {"CheckID": "new-web", "Name": "new", "ServiceID": "web"}}),
    PUT("/v1/catalog/deregister", {"Node": "x1", "CheckID": "x1-node"}),
    PUT("/v1/catalog/deregister", {"Node": "x1", "CheckID": "x1-web"}),
    PUT("/v1/catalog/deregister", {"Node": "x1", "ServiceID": "web"}),
    PUT("/v1/catalog/deregister", {"Node": "x1", "ServiceID": "none"}),
    PUT("/v1/catalog/deregister", {"Node": "x1"}),
    PUT("/v1/catalog/deregister", {"Node": "none"}),
    again=[PUT("/v1/catalog/deregister", {"Node": "x1"}), PUT("/v1/catalog/deregister",
        {"Node": "x3"}), registered("x1", "web")])


WEB = {"Name": "web", "Port": 80, "Check": {"CheckID": "web-ttl", "TTL": "1h"}}
table("agent, reading",
    [PUT("/v1/agent/service/register", WEB),
        PUT("/v1/agent/service/register", {"Name": "db", "Port": 1}),
        PUT("/v1/agent/check/register", {"ID": "node-ttl", "Name": "node", "TTL": "1h"})],
    GET("/v1/agent/self", shows=names),
    GET("/v1/agent/host", shows=names),
    GET("/v1/agent/metrics", shows=names),
    GET("/v1/agent/members", shows=names),
    GET("/v1/agent/members?wan", shows=names),
    GET("/v1/agent/services"),
    GET("/v1/agent/checks"),
    GET("/v1/agent/service/web"),
    GET("/v1/agent/service/none"),
    GET("/v1/agent/health/service/name/web", unordered=True),
    GET("/v1/agent/health/service/id/web", unordered=True),
    GET("/v1/agent/health/service/name/none"),
    GET("/v1/agent/connect/ca/roots", shows=names),
    GET("/v1/agent/connect/ca/leaf/web", shows=names),
    waits(GET("/v1/agent/monitor?loglevel=debug", stream=True, give_up=5, ignore=["when"]),
        one("manager", GET("/v1/agent/checks"))))

table("agent, writing", [],
    PUT("/v1/agent/service/register", {"Name": "web", "Port": 81}),
    PUT("/v1/agent/service/register", {"Name": "we2", "Check": {"TTL": "1h"}, "Token": "x"}),
    PUT("/v1/agent/check/register", {"ID": "n", "Name": "n", "TTL": "1h"}),
    PUT("/v1/agent/check/register", {"ID": "s", "Name": "s", "TTL": "1h", "ServiceID": "web"}),
    PUT("/v1/agent/check/pass/node-ttl"),
    PUT("/v1/agent/check/pass/web-ttl"),
    PUT("/v1/agent/check/update/web-ttl", {"Status": "warning"}),
    PUT("/v1/agent/check/pass/none"),
    PUT("/v1/agent/service/maintenance/web?enable=true"),
    PUT("/v1/agent/service/maintenance/web?enable=false"),
    PUT("/v1/agent/service/maintenance/none?enable=true"),
    PUT("/v1/agent/maintenance?enable=true"),
    PUT("/v1/agent/maintenance?enable=false"),
    PUT("/v1/agent/service/register", {"Name": "other", "ID": "web", "Port": 81}),
    PUT("/v1/agent/check/deregister/web-ttl"),
    PUT("/v1/agent/check/deregister/node-ttl"),
    PUT("/v1/agent/service/deregister/web"),
    PUT("/v1/agent/service/deregister/none"),
    PUT("/v1/agent/token/replication", {"Token": ""}),
    PUT("/v1/agent/token/none", {"Token": ""}),
    PUT("/v1/agent/force-leave/nobody"),
    PUT("/v1/agent/reload"),
    again=[PUT("/v1/agent/service/deregister/web"), PUT("/v1/agent/service/register", WEB),
        PUT("/v1/agent/check/register", {"ID": "node-ttl", "Name": "node", "TTL": "1h"})])

table("prepared queries, reading",
    [NODES,
        POST("/v1/query", {"Name": "q1", **QUERY}, save={"q1": "ID"}),
        POST("/v1/query", {"Name": "q2", "Token": "<write>", **QUERY}, save={"q2": "ID"}),
        SESSION,
        POST("/v1/query", {"Session": "<s>", **QUERY}, save={"unnamed": "ID"}),
        POST("/v1/query", {"Name": "t-", "Template": {"Type": "name_prefix_match"},
            "Service": {"Service": "${name.suffix}"}}, save={"t": "ID"})],
    [GET(path, unordered=True) for path in (
        "/v1/query", "/v1/query/<q1>", "/v1/query/<q2>", "/v1/query/<unnamed>", "/v1/query/<t>",
        "/v1/query/q1/execute", "/v1/query/q2/execute", "/v1/query/<unnamed>/execute",
        "/v1/query/t-web/execute", "/v1/query/q1/explain", "/v1/query/q2/explain",
        "/v1/query/t-web/explain", "/v1/query/none/execute")])


table("operator, status, snapshot, coordinates, connect",
    [registered("x1", "web"),
        PUT("/v1/coordinate/update", {"Node": "x1", "Coord": {"Vec": [0] * 8, "Error": 1.5,
            "Adjustment": 0, "Height": 0.00001}}),
        GET("/v1/coordinate/nodes", shows=names, until={"0.Node": "x1"}, ignore=["index"])],
    GET("/v1/status/leader"),
    GET("/v1/status/peers"),
    GET("/v1/operator/raft/configuration"),
    GET("/v1/operator/autopilot/configuration"),
    PUT("/v1/operator/autopilot/configuration", {"CleanupDeadServers": True}),
    GET("/v1/operator/autopilot/health", shows=names),
    GET("/v1/operator/autopilot/state", shows=names),
    GET("/v1/operator/keyring"),
    DELETE("/v1/operator/raft/peer?address=127.0.0.1:28998"),
    GET("/v1/snapshot", stream=True),
    PUT("/v1/snapshot", "nonsense"),
    GET("/v1/coordinate/datacenters", shows=names, ignore=["index"]),
    GET("/v1/coordinate/nodes", shows=names, ignore=["index"]),
    GET("/v1/coordinate/node/x1", ignore=["index"]),
    PUT("/v1/coordinate/update", {"Node": "x1", "Coord": {"Vec": [0] * 8, "Error": 1.5,
        "Adjustment": 0, "Height": 0.00001}}),
    GET("/v1/connect/ca/roots", shows=names),
    GET("/v1/connect/ca/configuration", shows=names),
    GET("/v1/connect/intentions"),
    PUT("/v1/connect/intentions/exact?source=a&destination=web", {"Action": "allow"}),
    GET("/v1/connect/intentions/match?by=destination&name=web"),
    GET("/v1/connect/intentions/check?source=a&destination=web"),
    DELETE("/v1/connect/intentions/exact?source=a&destination=web"),
    PUT("/v1/config", {"Kind": "service-defaults", "Name": "web", "Protocol": "http"}),
    GET("/v1/config/service-defaults"),
    GET("/v1/config/service-defaults/web"),
    DELETE("/v1/config/service-defaults/web"),
    PUT("/v1/config", {"Kind": "proxy-defaults", "Name": "global"}),
    DELETE("/v1/config/proxy-defaults/global"),
    GET("/v1/discovery-chain/web", shows=names),
    GET("/v1/internal/federation-states", shows=names),
    GET("/v1/agent/metrics?format=prometheus", stream=True),
    GET("/debug/pprof/", stream=True),
    GET("/ui/", stream=True),
    GET("/v1/nothing"))

table("access control itself", [],
    GET("/v1/acl/token/self"),
    GET("/v1/acl/tokens", unordered=True),
    GET("/v1/acl/token/<empty_id>"),
    PUT("/v1/acl/token", {"Description": "made"}),
    PUT("/v1/acl/token/<empty_id>", {"Description": "empty"}),
    PUT("/v1/acl/token/<empty_id>/clone", {"Description": "made"}),
    DELETE("/v1/acl/token/aaaaaaaa-1111-4222-8333-444444444444"),
    GET("/v1/acl/policies", unordered=True),
    GET("/v1/acl/policy/<p_read>"),
    GET("/v1/acl/policy/name/read"),
    PUT("/v1/acl/policy/<p_exact>", {"Name": "exact", "Rules": RIGHTS["exact"]}),
    DELETE("/v1/acl/policy/aaaaaaaa-1111-4222-8333-444444444444"),
    GET("/v1/acl/roles", unordered=True),
    GET("/v1/acl/role/name/none"),
    PUT("/v1/acl/role", {"Name": "a b"}),
    GET("/v1/acl/auth-methods", unordered=True),
    GET("/v1/acl/auth-method/none"),
    PUT("/v1/acl/auth-method", {"Name": "a b"}),
    GET("/v1/acl/binding-rules", unordered=True),
    PUT("/v1/acl/binding-rule", {}),
    GET("/v1/acl/replication"),
    PUT("/v1/acl/bootstrap"))
