// Token resolution on an agent, with and without servers. Oracle: Consul's acl.down_policy.

#include "agent/acl/grants.h"

#include <gtest/gtest.h>

#include <optional>

#include "api/rest/respond.h"
#include "tests/unit/agent_checks/target.h"
#include "tests/unit/agent_local/fixture.h"

namespace conclave::agent {
namespace {

using namespace std::chrono_literals;

constexpr const char* reader =
    R"({"AccessorID":"r","Rules":["service \"web\" { policy = \"read\" }"],
    "DefaultPolicy":"deny"})";

/// A fake server that knows one secret and counts lookups.
class GrantServer final : public api::Upstream {
 public:
  Task<api::Response> call(api::Request request) override {
    calls += 1;
    if (is_down) co_return api::text_response(500, "No known Consul servers");
    const bool is_behind = knows_late && request.has_parameter("stale");
    if (request.header("x-consul-token") != secret || is_behind) {
      co_return api::text_response(403, "ACL not found");
    }
    co_return api::json_response(answer);
  }
  std::string secret = "secret";
  std::string answer = reader;
  bool is_down = false;
  bool knows_late = false;
  int calls = 0;
};

class AgentGrants : public testing::Test {
 protected:
  explicit AgentGrants(DownPolicy down = DownPolicy::extend_cache) {
    options.enabled = true;
    options.tokens[TokenUse::agent_recovery] = "recovery";
    tokens.emplace(options, "");
    grants.emplace(loop, clock, server, *tokens, GrantOptions{.node = "n1", .down = down});
  }
  Result<api::SharedGrant> of(const std::string& secret) {
    return result_of(loop, grants->of(secret));
  }
  bool reads_web(const std::string& secret) {
    const auto grant = of(secret);
    return grant && (*grant)->allows(api::Resource::service, api::Level::read, "web");
  }
  void let_time_pass(Nanos time) { clock.advance(time); }

  Loop loop{"agent"};
  HandClock clock;
  GrantServer server;
  AccessOptions options;
  std::optional<OwnTokens> tokens;
  std::optional<Grants> grants;
};

TEST_F(AgentGrants, server_is_queried_once_per_ttl) {
  EXPECT_TRUE(reads_web("secret"));
  EXPECT_TRUE(reads_web("secret"));
  EXPECT_EQ(server.calls, 1);
  let_time_pass(31s);
  EXPECT_TRUE(reads_web("secret"));
  EXPECT_EQ(server.calls, 2);
}

TEST_F(AgentGrants, unknown_secret) {
  EXPECT_EQ(of("other").error().message, "ACL not found");
  EXPECT_EQ(of("other").error().code, ErrorCode::denied);
}

TEST_F(AgentGrants, lagging_server_does_not_prove_that_a_token_is_missing) {
  server.knows_late = true;
  EXPECT_TRUE(reads_web("secret"));
}

TEST_F(AgentGrants, deleted_token_is_evicted) {
  EXPECT_TRUE(reads_web("secret"));
  server.secret = "another";
  let_time_pass(31s);
  EXPECT_EQ(of("secret").error().message, "ACL not found");
  server.is_down = true;
  EXPECT_FALSE(reads_web("secret"));
}

TEST_F(AgentGrants, cached_grants_apply_without_servers) {
  EXPECT_TRUE(reads_web("secret"));
  server.is_down = true;
  let_time_pass(1h);
  EXPECT_TRUE(reads_web("secret"));
  const auto stranger = of("other");
  ASSERT_TRUE(stranger.has_value());
  EXPECT_FALSE((*stranger)->allows(api::Resource::service, api::Level::read, "web"));
}

TEST_F(AgentGrants, token_expires_without_servers_too) {
  // HandClock's date is in the year 2169.
  server.answer = R"({"AccessorID":"r","DefaultPolicy":"allow",
      "ExpirationTime":"2169-11-13T00:00:10.5Z"})";
  EXPECT_TRUE(reads_web("secret"));
  server.is_down = true;
  let_time_pass(11s);
  EXPECT_FALSE(reads_web("secret"));
}

TEST_F(AgentGrants, the_recovery_token_needs_no_server) {
  server.is_down = true;
  const auto grant = of("recovery");
  ASSERT_TRUE(grant.has_value());
  EXPECT_TRUE((*grant)->allows(api::Resource::agent, api::Level::write, "n1"));
  EXPECT_TRUE((*grant)->allows(api::Resource::node, api::Level::read, "other"));
  EXPECT_FALSE((*grant)->allows(api::Resource::service, api::Level::read, "web"));
  EXPECT_EQ(server.calls, 0);
}

class DenyWhenDown : public AgentGrants {
 protected:
  DenyWhenDown() : AgentGrants(DownPolicy::deny) {}
};

TEST_F(DenyWhenDown, nothing_is_allowed_after_the_ttl) {
  EXPECT_TRUE(reads_web("secret"));
  server.is_down = true;
  EXPECT_TRUE(reads_web("secret"));
  let_time_pass(31s);
  EXPECT_FALSE(reads_web("secret"));
}

class AllowWhenDown : public AgentGrants {
 protected:
  AllowWhenDown() : AgentGrants(DownPolicy::allow) {}
};

TEST_F(AllowWhenDown, everything_is_allowed) {
  server.is_down = true;
  EXPECT_TRUE(reads_web("other"));
}

class NeverWait : public AgentGrants {
 protected:
  NeverWait() : AgentGrants(DownPolicy::async_cache) {}
};

TEST_F(NeverWait, grant_is_refreshed_in_the_background) {
  EXPECT_TRUE(reads_web("secret"));
  let_time_pass(31s);
  server.answer = R"({"AccessorID":"r","DefaultPolicy":"deny"})";
  EXPECT_TRUE(reads_web("secret"));
  loop.run_ready();
  EXPECT_FALSE(reads_web("secret"));
  EXPECT_EQ(server.calls, 2);
}

TEST(GrantAnswers, unparsable_response_grants_nothing) {
  for (const char* json : {"", "[]", R"({"Rules":["key \"a\" {"]})",
                           R"({"DefaultPolicy":"allow","ExpirationTime":"soon"})",
                           R"({"ExpirationTime":"2026-13-01T00:00:00Z"})"}) {
    EXPECT_FALSE(read_grant(json).has_value()) << json;
  }
}

}  // namespace
}  // namespace conclave::agent
