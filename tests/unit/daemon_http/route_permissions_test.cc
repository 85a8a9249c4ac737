// Tests what each kind of caller gets from every route.
#include <boost/algorithm/string/replace.hpp>
#include <set>

#include "tests/unit/daemon_http/access_fixture.h"

namespace conclave::daemon {
namespace {

/// A request and its expected result for no token, an invalid token, read, write and management:
///   -  denied
///   .  allowed, with hidden objects filtered out
///   +  allowed
///   !  allowed, including hidden objects
///  ' ' not sent, because the fixture cannot serve it
struct Row {
  api::Method method;
  std::string_view route;
  std::string target;
  std::string_view outcome;
  std::string body = {};
};

std::vector<Row> rows_of_table(const std::string& session, const std::string& spare) {
  return {
      {get_it, "/v1/kv/:", "/v1/kv/hidden", "--!!!"},
      {get_it, "/v1/kv/:", "/v1/kv/?recurse", ".-!!!"},
      {get_it, "/v1/kv/:", "/v1/kv/?keys", ".-!!!"},
      {get_it, "/v1/kv/:", "/v1/kv/hid?keys&separator=/", ".-!!!"},
      {put_it, "/v1/kv/:", "/v1/kv/spare", "---++", "x"},
      {delete_it, "/v1/kv/:", "/v1/kv/spare", "---++"},
      {delete_it, "/v1/kv/:", "/v1/kv/spare?recurse", "---++"},
      {put_it, "/v1/txn", "/v1/txn", ".-!!!", R"([{"KV":{"Verb":"get","Key":"hidden"}}])"},
      {put_it, "/v1/txn", "/v1/txn", ".-!!!", R"([{"KV":{"Verb":"get-tree","Key":"h"}}])"},
      {put_it, "/v1/txn", "/v1/txn", ".-!!!",
       R"([{"Node":{"Verb":"get","Node":{"Node":"hidden"}}}])"},
      {put_it, "/v1/txn", "/v1/txn", "---++", R"([{"KV":{"Verb":"set","Key":"spare"}}])"},
      {put_it, "/v1/txn", "/v1/txn", "---++",
       R"([{"Node":{"Verb":"set","Node":{"Node":"spare","Address":"10.0.0.8"}}}])"},
      {put_it, "/v1/txn", "/v1/txn", "---++",
       R"([{"Service":{"Verb":"set","Node":"hidden","Service":{"ID":"b","Service":"b"}}}])"},
      {put_it, "/v1/txn", "/v1/txn", "---++",
       R"([{"Check":{"Verb":"delete","Check":{"Node":"hidden","CheckID":"none"}}}])"},

      {put_it, "/v1/session/create", "/v1/session/create", "---++", R"({"Node":"n1"})"},
      {put_it, "/v1/session/destroy/:", "/v1/session/destroy/" + spare, "---++"},
      {put_it, "/v1/session/renew/:", "/v1/session/renew/" + session, "---!!"},
      {get_it, "/v1/session/info/:", "/v1/session/info/" + session, ".-!!!"},
      {get_it, "/v1/session/list", "/v1/session/list", ".-!!!"},
      {get_it, "/v1/session/node/:", "/v1/session/node/hidden", ".-!!!"},
      {get_it, "/v1/session/locks", "/v1/session/locks", ".-+++"},

      {get_it, "/v1/lock/:", "/v1/lock/hidden", "--!!!"},
      {put_it, "/v1/lock/:", "/v1/lock/spare?ttl=1h&shared", "---++"},
      {delete_it, "/v1/lock/:", "/v1/lock/spare?fence=1", "---++"},
      {put_it, "/v1/lock/:/renew", "/v1/lock/spare/renew?fence=1", "---++"},
      {get_it, "/v1/lock/:/check", "/v1/lock/hidden/check?fence=1", "--+++"},
      {get_it, "/v1/locks", "/v1/locks", "+-+++"},

      {put_it, "/v1/queue/:", "/v1/queue/hidden", "---++", "x"},
      {get_it, "/v1/queue/:", "/v1/queue/hidden", "--!!!"},
      {get_it, "/v1/queues", "/v1/queues", ".-!!!"},
      {put_it, "/v1/queue/:/take", "/v1/queue/hidden/take", "---++"},
      {put_it, "/v1/queue/:/renew", "/v1/queue/hidden/renew?task=1-1", "---++"},
      {put_it, "/v1/queue/:/return", "/v1/queue/hidden/return?task=1-1", "---++"},
      {put_it, "/v1/queue/:/retry", "/v1/queue/hidden/retry", "---++"},
      {delete_it, "/v1/queue/:", "/v1/queue/hidden?task=1", "---++"},

      {put_it, "/v1/once/:", "/v1/once/hidden/job?per=1h", "---++"},
      {get_it, "/v1/once/:", "/v1/once/hidden/job", "--!!!"},
      {get_it, "/v1/once", "/v1/once", ".-!!!"},
      {put_it, "/v1/once/:/end", "/v1/once/hidden/job/end?fence=1&exit=0", "---++"},
      {delete_it, "/v1/once/:", "/v1/once/hidden/job", "---++"},

      {delete_it, "/v1/history/key/:", "/v1/history/key/spare", "---++"},
      {delete_it, "/v1/history/key/:", "/v1/history/key/spare?recurse", "---++"},
      {get_it, "/v1/history/key/:", "/v1/history/key/hidden", "--+++"},
      {get_it, "/v1/history/diff/:", "/v1/history/diff/?from=3", ".-!!!"},
      {put_it, "/v1/history/undo/:", "/v1/history/undo/spare?to=3", "---++"},

      {get_it, "/v1/stream", "/v1/stream?snapshot&once", ".-!!!"},
      {get_it, "/v1/stream", "/v1/stream?after=1&once", ".-!!!"},

      // The fixture has no etcd keyspace: tests/e2e/cluster/commands/etcd_view_test.py has the
      // rest.
      {get_it, "/v1/etcd/status", "/v1/etcd/status", "--   "},
      {get_it, "/v1/etcd/keys", "", "     "},
      {get_it, "/v1/etcd/key", "", "     "},
      {get_it, "/v1/etcd/changes", "", "     "},
      {get_it, "/v1/etcd/leases", "", "     "},
      {get_it, "/v1/etcd/lease/:", "", "     "},

      // Only the management token may read znodes here.
      {get_it, "/v1/zookeeper/status", "/v1/zookeeper/status", "--+++"},
      {get_it, "/v1/zookeeper/node", "/v1/zookeeper/node?path=/", "----+"},
      {get_it, "/v1/zookeeper/sessions", "/v1/zookeeper/sessions", "--+++"},
      {get_it, "/v1/zookeeper/session/:", "/v1/zookeeper/session/0x1", "----+"},
      {get_it, "/v1/zookeeper/watches", "/v1/zookeeper/watches", "---- "},
      {get_it, "/v1/zookeeper/identities", "/v1/zookeeper/identities", "----+"},
      {put_it, "/v1/zookeeper/identity", "/v1/zookeeper/identity?name=ip:10.0.0.1", "---- ", "{}"},
      {delete_it, "/v1/zookeeper/identity", "/v1/zookeeper/identity?name=ip:10.0.0.1", "---- "},
      {put_it, "/v1/zookeeper/import", "/v1/zookeeper/import", "---- ", R"({"Begin":true})"},

      {get_it, "/v1/catalog/datacenters", "/v1/catalog/datacenters", "+++++"},
      {get_it, "/v1/catalog/nodes", "/v1/catalog/nodes", ".-!!!"},
      {get_it, "/v1/catalog/services", "/v1/catalog/services", ".-!!!"},
      {get_it, "/v1/internal/ui/services", "/v1/internal/ui/services", ".-!!!"},
      {get_it, "/v1/internal/ui/obstacles", "/v1/internal/ui/obstacles?name=h", "+-+++"},
      {get_it, "/v1/internal/ui/search", "/v1/internal/ui/search?resource=key&name=h", ".-+++"},
      {get_it, "/v1/internal/ui/traffic/:", "/v1/internal/ui/traffic/hidden", ".-!!!"},
      {get_it, "/v1/internal/ui/nodes", "/v1/internal/ui/nodes", ".-!!!"},
      {get_it, "/v1/internal/ui/node/:", "/v1/internal/ui/node/hidden", ".-!!!"},
      {get_it, "/v1/catalog/service/:", "/v1/catalog/service/hidden", ".-!!!"},
      {get_it, "/v1/catalog/node/:", "/v1/catalog/node/hidden", ".-!!!"},
      {get_it, "/v1/catalog/node-services/:", "/v1/catalog/node-services/hidden", ".-!!!"},
      {put_it, "/v1/catalog/register", "/v1/catalog/register", "---++",
       R"({"Node":"another","Address":"10.0.0.8"})"},
      {put_it, "/v1/catalog/maintenance/:", "/v1/catalog/maintenance/hidden?enable=false", "---++"},
      {put_it, "/v1/catalog/maintenance/:", "/v1/catalog/maintenance/hidden?enable=false&service=x",
       "+-+++"},
      {put_it, "/v1/catalog/deregister", "/v1/catalog/deregister", "---++",
       R"({"Node":"another"})"},

      {get_it, "/v1/health/service/:", "/v1/health/service/hidden", ".-!!!"},
      {get_it, "/v1/pick/:", "/v1/pick/hidden", ".-!!!"},
      {get_it, "/v1/prometheus/targets", "/v1/prometheus/targets", ".-!!!"},
      {get_it, "/v1/health/checks/:", "/v1/health/checks/hidden", ".-!!!"},
      {get_it, "/v1/health/node/:", "/v1/health/node/hidden", ".-!!!"},
      {get_it, "/v1/health/state/:", "/v1/health/state/any", ".-!!!"},

      {put_it, "/v1/event/fire/:", "/v1/event/fire/spare", "---++"},
      {get_it, "/v1/event/list", "/v1/event/list", ".-!!!"},

      {get_it, "/v1/query", "/v1/query", ".-!!!"},
      {post_it, "/v1/query", "/v1/query", "---++",
       R"({"Name":"spare","Service":{"Service":"spare"}})"},
      {get_it, "/v1/query/:/execute", "/v1/query/hidden/execute", "+-!!!"},
      {get_it, "/v1/query/:/explain", "/v1/query/hidden/explain", "--!!!"},
      {get_it, "/v1/query/:", "/v1/query/<query>", "--!!!"},
      {put_it, "/v1/query/:", "/v1/query/<query>", "---++",
       R"({"Name":"hidden","Service":{"Service":"hidden"}})"},
      {delete_it, "/v1/query/:", "/v1/query/<query>", "---++"},

      {get_it, "/v1/coordinate/datacenters", "/v1/coordinate/datacenters", "+++++"},
      {get_it, "/v1/coordinate/nodes", "/v1/coordinate/nodes", ".-!!!"},
      {get_it, "/v1/coordinate/node/:", "/v1/coordinate/node/hidden", "--!!!"},
      {put_it, "/v1/coordinate/update", "/v1/coordinate/update", "---++",
       R"({"Node":"hidden","Coord":{"Vec":[0,0,0,0,0,0,0,0],"Error":1.5,"Height":0.00001}})"},

      {get_it, "/v1/agent/connect/ca/roots", "/v1/agent/connect/ca/roots", "+++++"},
      {get_it, "/v1/connect/ca/roots", "/v1/connect/ca/roots", "+++++"},
      {get_it, "/v1/agent/connect/ca/leaf/:", "/v1/agent/connect/ca/leaf/spare", "---++"},
      {get_it, "/v1/catalog/connect/:", "/v1/catalog/connect/hidden", ".-..."},
      {get_it, "/v1/catalog/gateway-services/:", "/v1/catalog/gateway-services/hidden", ".-..."},
      {get_it, "/v1/health/connect/:", "/v1/health/connect/hidden", ".-..."},
      {get_it, "/v1/health/ingress/:", "/v1/health/ingress/hidden", ".-..."},
      {get_it, "/v1/config/:", "/v1/config/service-defaults", ".-..."},
      {put_it, "/v1/config", "/v1/config", "+++++", "{}"},
      {get_it, "/v1/connect/intentions", "/v1/connect/intentions", ".-..."},
      {get_it, "/v1/exported-services", "/v1/exported-services", ".-..."},
      {get_it, "/v1/peerings", "/v1/peerings", ".-..."},
      {get_it, "/v1/status/leader", "/v1/status/leader", "+++++"},
      {get_it, "/v1/status/peers", "/v1/status/peers", "+++++"},

      {get_it, "/v1/snapshot", "/v1/snapshot", "---- "},
      {put_it, "/v1/snapshot", "/v1/snapshot", "---- "},
      {get_it, "/v1/operator/raft/configuration", "/v1/operator/raft/configuration", "--+++"},
      {delete_it, "/v1/operator/raft/peer", "/v1/operator/raft/peer?id=x", "---++"},
      {post_it, "/v1/operator/raft/transfer-leader", "/v1/operator/raft/transfer-leader", "---++"},
      {get_it, "/v1/operator/autopilot/configuration", "/v1/operator/autopilot/configuration",
       "--+++"},
      {put_it, "/v1/operator/autopilot/configuration", "/v1/operator/autopilot/configuration",
       "---++", "{}"},
      {get_it, "/v1/operator/autopilot/health", "/v1/operator/autopilot/health", "--+++"},
      {get_it, "/v1/operator/autopilot/state", "/v1/operator/autopilot/state", "--+++"},
      {get_it, "/v1/operator/configuration", "/v1/operator/configuration", "--+++"},
      {get_it, "/v1/operator/history", "/v1/operator/history", "--+++"},
      {put_it, "/v1/operator/history", "/v1/operator/history", "---++", "{}"},
      {get_it, "/v1/operator/usage", "/v1/operator/usage", "--+++"},
      {get_it, "/v1/operator/keyring", "/v1/operator/keyring", "--+++"},
      {post_it, "/v1/operator/keyring", "/v1/operator/keyring", "---++", R"({"Key":"x"})"},
      {put_it, "/v1/operator/keyring", "/v1/operator/keyring", "---++", R"({"Key":"x"})"},
      {delete_it, "/v1/operator/keyring", "/v1/operator/keyring", "---++", R"({"Key":"x"})"},

      // Authorized calls that secure the cluster are skipped: the fixture has no cluster.
      {get_it, "/v1/operator/feature-level", "/v1/operator/feature-level", "--+++"},
      {put_it, "/v1/operator/feature-level", "/v1/operator/feature-level", "---++"},
      {post_it, "/v1/operator/restore-plan", "/v1/operator/restore-plan", "---- "},
      {get_it, "/v1/operator/defrag", "/v1/operator/defrag", "--+++"},
      {put_it, "/v1/operator/defrag", "/v1/operator/defrag", "---++"},
      {get_it, "/v1/operator/verification", "/v1/operator/verification", "--+++"},
      {put_it, "/v1/operator/verification", "/v1/operator/verification", "---++"},
      {get_it, "/v1/operator/problems", "/v1/operator/problems", "     "},
      {get_it, "/v1/operator/recent-metrics", "/v1/operator/recent-metrics", "--+++"},
      {get_it, "/v1/operator/clients", "/v1/operator/clients", "--+++"},
      {put_it, "/v1/operator/clients/limit", "/v1/operator/clients/limit?client=a&cpu=1", "---++"},
      {delete_it, "/v1/operator/clients/limit", "/v1/operator/clients/limit?client=a", "---++"},
      {post_it, "/v1/operator/clients/disconnect", "/v1/operator/clients/disconnect?client=a",
       "---++"},
      // The fixture makes no backups: tests/e2e/backup has the rest.
      {get_it, "/v1/operator/backup", "/v1/operator/backup", "--   "},
      {put_it, "/v1/operator/backup", "/v1/operator/backup", "---- ", "{}"},
      {delete_it, "/v1/operator/backup", "/v1/operator/backup", "---- "},
      {get_it, "/v1/operator/retire-timeline", "/v1/operator/retire-timeline", "---- "},
      {post_it, "/v1/operator/retire-timeline", "/v1/operator/retire-timeline", "---- "},
      {post_it, "/v1/operator/confirm-recovery", "/v1/operator/confirm-recovery", "---- "},
      {get_it, "/v1/internal/restore-part/:", "/v1/internal/restore-part/kv", "---- "},
      {put_it, "/v1/internal/restore-part/:", "/v1/internal/restore-part/kv", "---- "},
      {post_it, "/v1/operator/backup/snapshot", "/v1/operator/backup/snapshot", "---- "},
      // The fixture has no other datacenters: tests/e2e/datacenters has the rest.
      {get_it, "/v1/datacenters/service/:", "", "     "},
      {get_it, "/v1/operator/datacenters", "/v1/operator/datacenters", "--   "},
      {delete_it, "/v1/operator/datacenters/:", "/v1/operator/datacenters/x", "---  "},
      {post_it, "/v1/operator/link-token", "/v1/operator/link-token", "---- "},
      {put_it, "/v1/operator/link", "/v1/operator/link", "---- "},
      {put_it, "/v1/operator/primary", "/v1/operator/primary", "---- "},
      {put_it, "/v1/operator/mirror/:", "/v1/operator/mirror/x", "---- "},
      {delete_it, "/v1/operator/mirror/:", "/v1/operator/mirror/x", "---- "},
      {get_it, "/v1/operator/security", "/v1/operator/security", "--   "},
      {put_it, "/v1/operator/security", "/v1/operator/security", "---- ", "{}"},
      {post_it, "/v1/operator/security/pass", "/v1/operator/security/pass", "---- ", "{}"},
      {delete_it, "/v1/operator/security/pass/:", "/v1/operator/security/pass/x", "---- "},

      // The fixture has no key to seal new secrets with.
      {put_it, "/v1/acl/bootstrap", "", "     "},
      {post_it, "/v1/acl/login", "", "     "},
      {post_it, "/v1/acl/oidc/auth-url", "", "     "},
      {post_it, "/v1/acl/oidc/callback", "", "     "},
      {put_it, "/v1/acl/token", "/v1/acl/token", "---- ", "{}"},
      {put_it, "/v1/acl/token/:", "/v1/acl/token/read-id", "---- ", "{}"},
      // None of these tokens came from a login.
      {post_it, "/v1/acl/logout", "/v1/acl/logout", "-----"},
      {get_it, "/v1/acl/replication", "/v1/acl/replication", "+++++"},
      {get_it, "/v1/acl/policies", "/v1/acl/policies", "----+"},
      {put_it, "/v1/acl/policy", "/v1/acl/policy", "----+", R"({"Name":"spare"})"},
      {get_it, "/v1/acl/policy/:", "/v1/acl/policy/read", "----+"},
      {put_it, "/v1/acl/policy/:", "/v1/acl/policy/spare", "----+", R"({"Name":"spare"})"},
      {delete_it, "/v1/acl/policy/:", "/v1/acl/policy/spare", "----+"},
      {get_it, "/v1/acl/policy/name/:", "/v1/acl/policy/name/read", "----+"},
      {get_it, "/v1/acl/roles", "/v1/acl/roles", "----+"},
      {put_it, "/v1/acl/role", "/v1/acl/role", "----+", R"({"Name":"spare"})"},
      {get_it, "/v1/acl/role/:", "/v1/acl/role/spare", "----+"},
      {put_it, "/v1/acl/role/:", "/v1/acl/role/spare", "----+", R"({"Name":"spare"})"},
      {delete_it, "/v1/acl/role/:", "/v1/acl/role/spare", "----+"},
      {get_it, "/v1/acl/role/name/:", "/v1/acl/role/name/spare", "----+"},
      {get_it, "/v1/acl/binding-rules", "/v1/acl/binding-rules", "----+"},
      {put_it, "/v1/acl/binding-rule", "/v1/acl/binding-rule", "----+", "{}"},
      {get_it, "/v1/acl/binding-rule/:", "/v1/acl/binding-rule/spare", "----+"},
      {put_it, "/v1/acl/binding-rule/:", "/v1/acl/binding-rule/spare", "----+", "{}"},
      {delete_it, "/v1/acl/binding-rule/:", "/v1/acl/binding-rule/spare", "----+"},
      {get_it, "/v1/acl/auth-methods", "/v1/acl/auth-methods", "----+"},
      {put_it, "/v1/acl/auth-method", "/v1/acl/auth-method", "----+", "{}"},
      {get_it, "/v1/acl/auth-method/:", "/v1/acl/auth-method/spare", "----+"},
      {put_it, "/v1/acl/auth-method/:", "/v1/acl/auth-method/spare", "----+", "{}"},
      {delete_it, "/v1/acl/auth-method/:", "/v1/acl/auth-method/spare", "----+"},
      {get_it, "/v1/acl/tokens", "/v1/acl/tokens", "----+"},
      {get_it, "/v1/acl/token/self", "/v1/acl/token/self", "--+++"},
      {get_it, "/v1/acl/token/:", "/v1/acl/token/read-id", "----+"},
      {get_it, "/v1/acl/token/:/rights", "/v1/acl/token/read-id/rights", "----+"},
      {delete_it, "/v1/acl/token/:", "/v1/acl/token/spare", "----+"},
      {post_it, "/v1/internal/acl/authorize", "/v1/internal/acl/authorize", "+-+++",
       R"([{"Resource":"key","Segment":"a","Access":"read"}])"},
      {get_it, "/v1/internal/acl/oidc-methods", "/v1/internal/acl/oidc-methods", "+++++"},
      {get_it, "/v1/internal/acl/grant", "/v1/internal/acl/grant", "+-+++"},
      {get_it, "/v1/acl/templated-policies", "/v1/acl/templated-policies", "----+"},
      {get_it, "/v1/acl/templated-policy/name/:", "/v1/acl/templated-policy/name/x", "----+"},
      {post_it, "/v1/acl/templated-policy/preview/:", "/v1/acl/templated-policy/preview/x",
       "----+"},
      {put_it, "/v1/acl/create", "/v1/acl/create", "+++++"},
      {put_it, "/v1/acl/update", "/v1/acl/update", "+++++"},
      {put_it, "/v1/acl/destroy/:", "/v1/acl/destroy/x", "+++++"},
      {get_it, "/v1/acl/info/:", "/v1/acl/info/x", "+++++"},
      {put_it, "/v1/acl/clone/:", "/v1/acl/clone/x", "+++++"},
      {get_it, "/v1/acl/list", "/v1/acl/list", "+++++"},
      {post_it, "/v1/acl/rules/translate", "/v1/acl/rules/translate", "+++++"},
      {get_it, "/v1/acl/rules/translate/:", "/v1/acl/rules/translate/x", "+++++"},
  };
}

// CVE-2026-33413, CVE-2026-33343
TEST_F(AccessTest, every_route_enforces_its_permissions) {
  replica_.apply_now(SetFeatureLevel{supported_feature_level});
  using Route = std::pair<api::Method, std::string>;
  constexpr std::string_view callers[] = {"", "wrong", "read", "write", "management"};
  const std::string query = ask("management", get_it, "/v1/query").body;
  const std::string id = query.substr(query.find("\"ID\":\"") + 6, 36);
  std::set<Route> tried;
  for (Row& row : rows_of_table(session_, spare_session_)) {
    tried.emplace(row.method, row.route);
    if (const auto at = row.target.find("<query>"); at != std::string::npos) {
      row.target.replace(at, 7, id);
    }
    ASSERT_EQ(row.outcome.size(), std::size(callers)) << row.target;
    for (std::size_t n = 0; n < std::size(callers); ++n) {
      const char wanted = row.outcome[n];
      if (wanted == ' ') continue;
      const Answer answer = ask(callers[n], row.method, row.target, row.body);
      const std::string which = std::string(callers[n]) + " asks for " + row.target + " " +
                                row.body + ": " + refusal(answer);
      EXPECT_EQ(is_refused(answer), wanted == '-') << which;
      if (wanted == '.') EXPECT_FALSE(answer.body.contains(hidden)) << which;
      if (wanted == '!') EXPECT_TRUE(answer.body.contains(hidden)) << which;
    }
  }
  for (const api::Route& route : router().routes()) {
    const bool variable = route.prefix.ends_with('/');
    const std::string path = route.prefix + (variable ? ":" : "") + route.suffix;
    for (const api::Method method : route.methods) {
      EXPECT_TRUE(tried.contains({method, path})) << path << " has no row in this test's table";
    }
  }
}

TEST_F(AccessTest, an_invalid_token_is_refused_before_a_missing_object_is_reported) {
  replica_.apply_now(SetFeatureLevel{supported_feature_level});
  constexpr std::string_view unknown_id = "00000000-0000-4000-8000-000000000000";
  const std::pair<std::string_view, std::string_view> missing[] = {{"hidden", "absent"},
                                                                   {"spare", "absent"},
                                                                   {"n1", "absent"},
                                                                   {"read", "absent"},
                                                                   {"<query>", unknown_id}};
  for (Row& row : rows_of_table(std::string(unknown_id), std::string(unknown_id))) {
    // A query's name is resolved first, because the query may bring its own token.
    if (row.outcome[1] != '-' || row.route.starts_with("/v1/query/:/")) continue;
    for (std::string* text : {&row.target, &row.body}) {
      for (const auto& [name, other] : missing) boost::replace_all(*text, name, other);
    }
    const Answer answer = ask("wrong", row.method, row.target, row.body);
    EXPECT_TRUE(is_refused(answer)) << row.target << " " << row.body << ": " << refusal(answer);
  }
}

TEST_F(AccessTest, no_write_is_applied_after_the_lock_is_lost) {
  replica_.apply_now(SetFeatureLevel{supported_feature_level});
  ask("write", put_it, "/v1/kv/spare", "to be undone");
  const std::uint64_t before = stored_revision(rows_);
  for (const Row& row : rows_of_table(session_, spare_session_)) {
    // Skip lock operations, which have their own fence, and writes to a query that does not exist.
    const bool is_asked = row.method != get_it && !row.target.empty() &&
                          !row.target.contains("fence=") && !row.target.contains("<query>");
    if (!is_asked) continue;
    const std::string target = row.target + (row.target.contains('?') ? "&" : "?");
    const Answer answer = ask("management", row.method, target + "lock=l&fence=1", row.body);
    const bool is_lost = answer.status == 409 && answer.body.contains("is not held");
    const bool has_no_fence = answer.status == 400 && answer.body.contains("?fence");
    EXPECT_TRUE(is_lost || has_no_fence) << row.target << ": " << refusal(answer);
  }
  EXPECT_EQ(stored_revision(rows_), before);
}

}  // namespace
}  // namespace conclave::daemon
