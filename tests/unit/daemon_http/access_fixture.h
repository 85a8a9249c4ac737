#pragma once

/// A server with access control, some objects called "hidden", and tokens that may read, write or
/// manage everything.

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/acl/built_in.h"
#include "daemon/core/tables/acl.h"
#include "tests/unit/daemon_http/server_fixture.h"

namespace conclave::daemon {

inline constexpr auto get_it = api::Method::get;
inline constexpr auto put_it = api::Method::put;
inline constexpr auto post_it = api::Method::post;
inline constexpr auto delete_it = api::Method::del;

inline std::string everything(std::string_view level) {
  std::string rules;
  for (const char* kind : {"key", "node", "service", "session", "event", "query"}) {
    rules += std::string(kind) + "_prefix \"\" { policy = \"" + std::string(level) + "\" }\n";
  }
  return rules + "operator = \"" + std::string(level) + "\"\nkeyring = \"" + std::string(level) +
         "\"\n";
}

/// Every object that is read has this name, or is on a node with this name.
inline constexpr std::string_view hidden = "hidden";

inline bool is_refused(const Answer& answer) {
  return answer.status == 403 || answer.body.contains("Permission denied") ||
         answer.body.contains("ACL not found");
}

class AccessTest : public ServerTest {
 protected:
  AccessTest() {
    replica_.apply_now(SetFeatureLevel{history_level});
    put("/v1/catalog/register",
        R"({"Node":"hidden","Address":"10.0.0.9",)"
        R"("Service":{"ID":"hidden","Service":"hidden","Port":80},)"
        R"("Check":{"CheckID":"hidden","ServiceID":"hidden","Status":"passing"}})");
    put("/v1/kv/hidden", "x");
    session_ = create_session(R"({"Node":"hidden","Name":"hidden","Checks":[]})");
    spare_session_ = create_session(R"({"Node":"hidden","Checks":[]})");
    renewable() = {session_};
    post("/v1/query", R"({"Name":"hidden","Service":{"Service":"hidden"}})");
    put("/v1/event/fire/hidden");
    replica_.apply_now(
        UpdateCoordinates{{{.node = "hidden", .coord = api::unmeasured_coordinate()}}});
    EXPECT_TRUE(
        replica_.apply_now(WriteAcl{.objects = {api::anonymous_token({})}, .bootstrap = 0}).done);
    add_token("read", everything("read"));
    add_token("write", everything("write"));
    add_token("management", everything("write") + "acl = \"write\"\n");
    settings_->acl.enabled = true;
    settings_->acl.otherwise = api::Level::deny;
  }

  void post(std::string_view target, std::string body) {
    EXPECT_EQ(call(post_it, target, std::move(body)).status, 200) << target;
  }
  void set_rules(const std::string& name, std::string rules) {
    const auto before = find_acl_policy(rows_, name);
    api::AclPolicy policy{.id = name, .name = name, .rules = std::move(rules)};
    policy.modify_index = before ? before->modify_index : 0;
    EXPECT_TRUE(replica_.apply_now(WriteAcl{.objects = {std::move(policy)}}).done);
  }
  /// Adds a token whose secret equals its name.
  void add_token(const std::string& name, std::string rules) {
    set_rules(name, std::move(rules));
    const api::AclToken token{.accessor_id = name + "-id",
                              .secret_hash = {hash_of_secret(name)},
                              .policies = {{.id = name}}};
    EXPECT_TRUE(replica_.apply_now(WriteAcl{.objects = {token}}).done);
  }
  void remove_token(const std::string& name) {
    replica_.apply_now(WriteAcl{.removed = {{AclKind::token, name + "-id"}}});
  }
  Answer ask(std::string_view token, api::Method method, std::string_view target,
             std::string body = {}) {
    std::vector<api::Header> headers;
    if (!token.empty()) headers.push_back({"x-consul-token", std::string(token)});
    return call(method, target, std::move(body), std::move(headers));
  }
  std::string denied(std::string_view token, std::string_view permission) {
    return "403 Permission denied: token with AccessorID '" + std::string(token) +
           "-id' lacks permission '" + std::string(permission);
  }
  std::shared_ptr<Waiting> wait_as(std::string_view token, const std::string& target) {
    const std::string with_token = target + "token=" + std::string(token);
    return wait_for(with_token + "&index=" + std::to_string(get(with_token).index()));
  }

  std::string session_;
  std::string spare_session_;
};

}  // namespace conclave::daemon
