// What each kind of caller gets, for every route that there is, and while he waits.
#include <map>
#include <set>

#include "tests/unit/daemon_http/access_fixture.h"

namespace conclave::daemon {
namespace {

/// All that is read is called so, or is on a node that is.
constexpr std::string_view hidden = "hidden";

/// One request and what it is to no token, a wrong one, read, write and management:
///   -  refused
///   .  answered without anything that is hidden
///   +  answered
///   !  answered, and what is hidden is in it
///   ' '  not asked, because this test has nothing that would answer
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

      {get_it, "/v1/history/key/:", "/v1/history/key/hidden", "--+++"},
      {get_it, "/v1/history/diff/:", "/v1/history/diff/?from=3", ".-!!!"},
      {put_it, "/v1/history/undo/:", "/v1/history/undo/spare?to=3", "---++"},

      {get_it, "/v1/stream", "/v1/stream?snapshot&once", ".-!!!"},
      {get_it, "/v1/stream", "/v1/stream?after=1&once", ".-!!!"},

      {get_it, "/v1/catalog/datacenters", "/v1/catalog/datacenters", "+++++"},
      {get_it, "/v1/catalog/nodes", "/v1/catalog/nodes", ".-!!!"},
      {get_it, "/v1/catalog/services", "/v1/catalog/services", ".-!!!"},
      {get_it, "/v1/internal/ui/services", "/v1/internal/ui/services", ".-!!!"},
      {get_it, "/v1/catalog/service/:", "/v1/catalog/service/hidden", ".-!!!"},
      {get_it, "/v1/catalog/node/:", "/v1/catalog/node/hidden", ".-!!!"},
      {get_it, "/v1/catalog/node-services/:", "/v1/catalog/node-services/hidden", ".-!!!"},
      {put_it, "/v1/catalog/register", "/v1/catalog/register", "---++",
       R"({"Node":"another","Address":"10.0.0.8"})"},
      {put_it, "/v1/catalog/deregister", "/v1/catalog/deregister", "---++",
       R"({"Node":"another"})"},

      {get_it, "/v1/health/service/:", "/v1/health/service/hidden", ".-!!!"},
      {get_it, "/v1/pick/:", "/v1/pick/hidden", ".-!!!"},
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

      // Who may is not answered: there is no cluster here to close.
      {get_it, "/v1/operator/feature-level", "/v1/operator/feature-level", "--+++"},
      {put_it, "/v1/operator/feature-level", "/v1/operator/feature-level", "---++"},
      {post_it, "/v1/operator/restore-plan", "/v1/operator/restore-plan", "---- "},
      {get_it, "/v1/operator/security", "/v1/operator/security", "--   "},
      {put_it, "/v1/operator/security", "/v1/operator/security", "---- ", "{}"},
      {post_it, "/v1/operator/security/pass", "/v1/operator/security/pass", "---- ", "{}"},
      {delete_it, "/v1/operator/security/pass/:", "/v1/operator/security/pass/x", "---- "},

      // There is no key here to seal new secrets with.
      {put_it, "/v1/acl/bootstrap", "", "     "},
      {post_it, "/v1/acl/login", "", "     "},
      {post_it, "/v1/acl/oidc/auth-url", "", "     "},
      {post_it, "/v1/acl/oidc/callback", "", "     "},
      {put_it, "/v1/acl/token", "/v1/acl/token", "---- ", "{}"},
      {put_it, "/v1/acl/token/:", "/v1/acl/token/read-id", "---- ", "{}"},
      {post_it, "/v1/acl/logout", "/v1/acl/logout", "-----"},  // None of them logged in.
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

bool is_refused(const Answer& answer) {
  return answer.status == 403 || answer.body.contains("Permission denied") ||
         answer.body.contains("ACL not found");
}

// CVE-2026-33413, CVE-2026-33343
TEST_F(AccessTest, every_route_gives_each_caller_what_is_his) {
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

TEST_F(AccessTest, no_write_is_made_for_who_has_lost_his_lock) {
  replica_.apply_now(SetFeatureLevel{fenced_commands_level});
  ask("write", put_it, "/v1/kv/spare", "to be undone");
  const std::uint64_t before = stored_revision(rows_);
  for (const Row& row : rows_of_table(session_, spare_session_)) {
    // What is done to a lock has its own token, and a query that does not exist is not written.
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

TEST_F(AccessTest, lists_of_keys_go_on_in_the_middle) {
  for (int n = 10; n < 50; ++n) replica_.apply_now(KvOp{.key = "a/" + std::to_string(n)});
  replica_.apply_now(KvOp{.key = "b/1"});
  add_token("some", R"(key_prefix "" { policy = "read" } key "a/21" { policy = "deny" })");
  EXPECT_EQ(ask("read", get_it, "/v1/kv/?keys&separator=/").body, R"(["a/","b/","hidden"])");
  EXPECT_EQ(ask("some", get_it, "/v1/kv/a/?keys&after=a/19&limit=2").body, R"(["a/20","a/22"])");
  const Answer last = ask("some", get_it, "/v1/kv/a/?keys&after=a/47");
  EXPECT_EQ(last.body, R"(["a/48","a/49"])");
  EXPECT_EQ(last.header("X-Consul-Results-Filtered-By-ACLs"), "");
}

TEST_F(AccessTest, a_refusal_does_not_tell_whether_a_key_is_there) {
  ask("write", put_it, "/v1/txn", R"([{"KV":{"Verb":"set","Key":"/odd"}}])");
  EXPECT_EQ(ask("read", get_it, "/v1/kv//odd").status, 200);
  add_token("none", "");
  for (const std::string key : {"odd", "absent"}) {
    EXPECT_EQ(refusal(ask("none", get_it, "/v1/kv//" + key)),
              denied("none", "key:read' on \"" + key + "\""));
  }
}

TEST_F(AccessTest, what_is_left_out_is_said_to_those_who_sent_a_token) {
  add_token("none", "");
  for (const char* target :
       {"/v1/kv/?recurse", "/v1/kv/?keys", "/v1/catalog/nodes", "/v1/catalog/node/hidden",
        "/v1/health/state/any", "/v1/session/list", "/v1/query", "/v1/query/hidden/execute"}) {
    const char* header = "X-Consul-Results-Filtered-By-ACLs";
    EXPECT_EQ(ask("none", get_it, target).header(header), "true") << target;
    EXPECT_EQ(ask("", get_it, target).header(header), "") << target;
    EXPECT_EQ(ask("read", get_it, target).header(header), "") << target;
  }
  EXPECT_EQ(ask("none", get_it, "/v1/kv/other?recurse").header("X-Consul-Results-Filtered-By-ACLs"),
            "");
}

TEST_F(AccessTest, a_locked_key_is_listed_for_who_may_read_it) {
  ask("write", put_it, "/v1/kv/hidden?acquire=" + session_);
  const auto locks_for = [&](const std::string& token) {
    return ask(token, get_it, "/v1/session/locks").body;
  };
  EXPECT_TRUE(locks_for("read").contains(R"("Name":"hidden","Node":"hidden"})"));
  EXPECT_EQ(locks_for(""), "[]");
  add_token("keys", R"(key_prefix "" { policy = "read" })");
  EXPECT_TRUE(locks_for("keys").contains(R"("Key":"hidden",)"));
  EXPECT_TRUE(locks_for("keys").contains(R"("Name":"","Node":""})"));
  settings_->acl.key_list_policy = true;
  EXPECT_EQ(ask("keys", get_it, "/v1/session/locks").status, 403);
}

TEST_F(AccessTest, an_instance_is_left_out_with_its_node) {
  add_token("services", R"(service_prefix "" { policy = "read" })");
  EXPECT_EQ(ask("services", get_it, "/v1/catalog/services").body, R"({"hidden":[]})");
  EXPECT_EQ(ask("services", get_it, "/v1/catalog/service/hidden").body, "[]");
  EXPECT_EQ(ask("services", get_it, "/v1/health/service/hidden").body, "[]");
  EXPECT_EQ(ask("services", get_it, "/v1/catalog/node/hidden").body, "null");
}

TEST_F(AccessTest, a_registration_needs_what_it_changes) {
  add_token("web", R"(service "web" { policy = "write" })");
  const auto put_as_web = [&](const std::string& what, const std::string& body) {
    return refusal(ask("web", put_it, "/v1/catalog/" + what, body));
  };
  const std::string node = R"({"Node":"hidden","Address":"10.0.0.9")";
  EXPECT_EQ(put_as_web("register", node + R"(,"Service":{"Service":"web"}})"), "200 true");
  EXPECT_EQ(put_as_web("register", R"({"Node":"hidden","Address":"10.0.0.1",)"
                                   R"("Service":{"Service":"web"}})"),
            denied("web", "node:write' on \"hidden\""));
  // An instance of another service under the same id.
  EXPECT_EQ(put_as_web("register", node + R"(,"Service":{"ID":"hidden","Service":"web"}})"),
            "403 Permission denied");
  // A check of the service in the place of another's.
  EXPECT_EQ(put_as_web("register", node + R"(,"Check":{"CheckID":"hidden","ServiceID":"web"}})"),
            "403 Permission denied");
  EXPECT_EQ(put_as_web("deregister", R"({"Node":"hidden","ServiceID":"hidden"})"),
            denied("web", "service:write' on \"hidden\""));
  EXPECT_EQ(put_as_web("deregister", R"({"Node":"hidden","ServiceID":"none"})"),
            "500 Unknown service ID 'none'");
  EXPECT_EQ(put_as_web("deregister", R"({"Node":"hidden","ServiceID":"web"})"), "200 true");
}

// CVE-2021-38698
TEST_F(AccessTest, a_transaction_says_what_of_it_is_refused) {
  add_token("a", R"(key "a" { policy = "write" })");
  const auto run = [&](const std::string& ops) {
    return refusal(ask("a", put_it, "/v1/txn", "[" + ops + "]"));
  };
  const std::string set_a = R"({"KV":{"Verb":"set","Key":"a"}})";
  EXPECT_TRUE(run(set_a + R"(,{"KV":{"Verb":"get","Key":"hidden"}})").starts_with("200 "));
  EXPECT_EQ(run(set_a + R"(,{"KV":{"Verb":"set","Key":"b"}})"),
            R"(409 {"Results":null,"Errors":[{"OpIndex":1,"What":"Permission denied: token with )"
            R"(AccessorID 'a-id' lacks permission 'key:write' on \"b\""}]})");
}

TEST_F(AccessTest, a_query_finds_what_its_own_token_may_see) {
  settings_->acl.enabled = false;
  post("/v1/query", R"({"Name":"open","Token":"read","Service":{"Service":"hidden"}})");
  settings_->acl.enabled = true;
  EXPECT_TRUE(ask("", get_it, "/v1/query/open/execute").body.contains("10.0.0.9"));
  EXPECT_TRUE(ask("read", get_it, "/v1/query").body.contains(R"("Token":"\u003chidden\u003e")"));
  EXPECT_TRUE(ask("management", get_it, "/v1/query").body.contains(R"("Token":"read")"));
  remove_token("read");
  EXPECT_EQ(refusal(ask("", get_it, "/v1/query/open/execute")), "403 ACL not found");
}

TEST_F(AccessTest, a_query_without_a_name_belongs_to_whom_its_session_belongs) {
  const Answer made = ask("", post_it, "/v1/query",
                          R"({"Session":")" + session_ + R"(","Service":{"Service":"x"}})");
  ASSERT_EQ(made.status, 200) << made.body;
  const std::string path = "/v1/query/" + made.body.substr(7, 36);
  EXPECT_EQ(ask("", get_it, path).status, 200);
  EXPECT_EQ(ask("read", delete_it, path).status, 403);
  EXPECT_EQ(ask("write", delete_it, path).status, 200);
}

TEST_F(AccessTest, who_waits_is_told_when_his_token_is_gone) {
  const auto key = wait_as("read", "/v1/kv/hidden?");
  const auto nodes = wait_as("read", "/v1/catalog/nodes?");
  const auto other = wait_as("write", "/v1/kv/hidden?");
  remove_token("read");
  settle();
  for (const auto& waiting : {key, nodes}) {
    ASSERT_TRUE(waiting->answer.has_value());
    EXPECT_EQ(refusal(*waiting->answer), "403 ACL not found");
  }
  EXPECT_FALSE(other->answer.has_value());
}

// CVE-2020-12797
TEST_F(AccessTest, who_waits_is_told_when_he_may_see_less) {
  const auto key = wait_as("read", "/v1/kv/hidden?");
  const auto nodes = wait_as("read", "/v1/catalog/nodes?");
  const std::uint64_t before = get("/v1/catalog/nodes?token=read").index();
  set_rules("read", R"(node "n1" { policy = "read" })");
  settle();
  ASSERT_TRUE(key->answer.has_value());
  EXPECT_EQ(refusal(*key->answer), denied("read", "key:read' on \"hidden\""));
  ASSERT_TRUE(nodes->answer.has_value());
  EXPECT_FALSE(nodes->answer->body.contains(hidden));
  EXPECT_TRUE(nodes->answer->body.contains("n1"));
  // Indexes never go back, so it must not rise only for this.
  EXPECT_EQ(nodes->answer->index(), before);
}

TEST_F(AccessTest, other_changes_of_access_control_wake_nobody) {
  const auto waiting = wait_as("read", "/v1/catalog/nodes?");
  add_token("another", "");
  settle();
  EXPECT_FALSE(waiting->answer.has_value());
}

// GHSA-xg4h-6gfc-h4m8
TEST_F(AccessTest, equal_questions_of_two_tokens_have_answers_of_their_own) {
  add_token("some", R"(key "b" { policy = "read" })");
  const auto all = wait_as("read", "/v1/kv/?keys&");
  const auto some = wait_as("some", "/v1/kv/?keys&");
  ask("write", put_it, "/v1/kv/b", "x");
  settle();
  ASSERT_TRUE(all->answer && some->answer);
  EXPECT_EQ(all->answer->body, R"(["b","hidden"])");
  EXPECT_EQ(some->answer->body, R"(["b"])");
}

TEST_F(AccessTest, a_list_too_large_for_the_loop_is_filtered_too) {
  for (int n = 0; n < 5000; ++n) replica_.apply_now(KvOp{.key = "k" + std::to_string(n)});
  add_token("some", R"(key "k7" { policy = "read" })");
  const Answer some = get_large("/v1/kv/?keys&token=some");
  EXPECT_EQ(some.body, R"(["k7"])");
  EXPECT_EQ(some.header("X-Consul-Results-Filtered-By-ACLs"), "true");
  EXPECT_EQ(get("/v1/kv/?keys&token=wrong").status, 403);
}

TEST_F(AccessTest, lists_of_keys_may_need_a_right_of_their_own) {
  add_token("list", R"(key_prefix "" { policy = "list" })");
  settings_->acl.key_list_policy = true;
  EXPECT_EQ(refusal(ask("read", get_it, "/v1/kv/?keys")), denied("read", "key:list'"));
  EXPECT_EQ(ask("list", get_it, "/v1/kv/?keys").body, R"(["hidden"])");
  EXPECT_EQ(ask("read", get_it, "/v1/kv/hidden").status, 200);
}

TEST_F(AccessTest, who_names_a_lock_in_a_write_must_be_allowed_to_see_it) {
  replica_.apply_now(SetFeatureLevel{fenced_commands_level});
  add_token("mine", R"(key_prefix "my/" { policy = "write" })");
  EXPECT_EQ(ask("mine", put_it, "/v1/queue/my/q?lock=hidden&fence=1").status, 403);
  EXPECT_EQ(ask("mine", put_it, "/v1/queue/my/q?lock=my/lock&fence=1").status, 409);
}

}  // namespace
}  // namespace conclave::daemon
