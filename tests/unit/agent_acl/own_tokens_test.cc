// The agent's own tokens: which is used for what, and which persist across a restart.

#include "agent/acl/own_tokens.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include "base/run/file.h"
#include "tests/unit/agent_local/fixture.h"

namespace conclave::agent {
namespace {

AccessOptions configured(Secrets tokens, bool persistence = false) {
  AccessOptions options;
  options.enabled = true;
  options.token_persistence = persistence;
  options.tokens = std::move(tokens);
  return options;
}

TEST(OwnTokens, fall_back_to_the_default_token) {
  const OwnTokens tokens(configured({{TokenUse::standard, "d"}, {TokenUse::dns, "n"}}), "");
  EXPECT_EQ(tokens.secret_for(TokenUse::dns), "n");
  EXPECT_EQ(tokens.secret_for(TokenUse::agent), "d");
  EXPECT_EQ(tokens.secret_for(TokenUse::standard), "d");
}

TEST(OwnTokens, cluster_issued_token_is_only_for_the_agent) {
  const OwnTokens tokens(configured({{TokenUse::standard, "d"}, {TokenUse::own, "o"}}), "");
  EXPECT_EQ(tokens.secret_for(TokenUse::agent), "o");
  EXPECT_EQ(tokens.secret_for(TokenUse::own), "o");
  for (const TokenUse of_clients :
       {TokenUse::standard, TokenUse::dns, TokenUse::config_files, TokenUse::agent_recovery}) {
    EXPECT_EQ(tokens.secret_for(of_clients), "d");
  }
  const OwnTokens without(configured({{TokenUse::standard, "d"}}), "");
  EXPECT_EQ(without.secret_for(TokenUse::own), "");
  EXPECT_FALSE(token_use_named("own"));
}

TEST(OwnTokens, are_not_used_without_access_control) {
  AccessOptions options = configured({{TokenUse::standard, "d"}, {TokenUse::agent_recovery, "r"}});
  options.enabled = false;
  const OwnTokens tokens(options, "");
  EXPECT_EQ(tokens.secret_for(TokenUse::standard), "");
  EXPECT_FALSE(tokens.is_recovery("r"));
}

TEST(OwnTokens, empty_secret_is_not_a_recovery_token) {
  const OwnTokens tokens(configured({}), "");
  EXPECT_FALSE(tokens.is_recovery(""));
}

TEST(OwnTokens, token_set_at_runtime_overrides_the_configuration) {
  OwnTokens tokens(configured({{TokenUse::standard, "d"}}), "");
  ASSERT_TRUE(tokens.set(TokenUse::standard, "s").has_value());
  ASSERT_TRUE(tokens.reconfigure(configured({{TokenUse::standard, "e"}})));
  EXPECT_EQ(tokens.secret_for(TokenUse::standard), "s");
  ASSERT_TRUE(tokens.set(TokenUse::standard, "").has_value());
  EXPECT_EQ(tokens.secret_for(TokenUse::standard), "");
}

TEST(OwnTokens, survive_a_restart_if_persistence_is_enabled) {
  const TemporaryDirectory directory;
  const std::string file = directory.path() + "/tokens";
  {
    OwnTokens tokens(configured({}, true), file);
    ASSERT_TRUE(tokens.load().has_value());
    ASSERT_TRUE(tokens.set(TokenUse::agent, "a").has_value());
  }
  struct stat facts{};
  ASSERT_EQ(stat(file.c_str(), &facts), 0);
  EXPECT_EQ(facts.st_mode & 0777, 0600u);
  OwnTokens again(configured({{TokenUse::agent, "c"}}, true), file);
  ASSERT_TRUE(again.load().has_value());
  EXPECT_EQ(again.secret_for(TokenUse::agent), "a");
  OwnTokens forgetful(configured({{TokenUse::agent, "c"}}), file);
  ASSERT_TRUE(forgetful.load().has_value());
  EXPECT_EQ(forgetful.secret_for(TokenUse::agent), "c");
}

TEST(OwnTokens, persistence_takes_effect_on_reload) {
  const TemporaryDirectory directory;
  const std::string file = directory.path() + "/tokens";
  ASSERT_TRUE(write_file_atomically(file, R"({"agent":"old","dns":"old"})").has_value());
  AccessOptions off;
  OwnTokens tokens(off, file);
  ASSERT_TRUE(tokens.load().has_value());
  ASSERT_TRUE(tokens.set(TokenUse::agent, "new").has_value());
  EXPECT_FALSE(tokens.is_on());
  ASSERT_TRUE(tokens.reconfigure(configured({}, true)).has_value());
  EXPECT_TRUE(tokens.is_on());
  EXPECT_EQ(tokens.secret_for(TokenUse::agent), "new");
  EXPECT_EQ(tokens.secret_for(TokenUse::dns), "old");
  OwnTokens again(configured({}, true), file);
  ASSERT_TRUE(again.load().has_value());
  EXPECT_EQ(again.secret_for(TokenUse::agent), "new");
}

TEST(OwnTokens, unreadable_file_error_has_the_path_but_no_content) {
  const TemporaryDirectory directory;
  const std::string file = directory.path() + "/tokens";
  ASSERT_TRUE(write_file_atomically(file, R"({"agent":["secret"]})").has_value());
  OwnTokens tokens(configured({}, true), file);
  const auto loaded = tokens.load();
  ASSERT_FALSE(loaded.has_value());
  EXPECT_TRUE(loaded.error().message.starts_with(file));
  EXPECT_FALSE(loaded.error().message.contains("secret"));
}

TEST(OwnTokens, use_consul_names) {
  EXPECT_EQ(token_use_named("default"), TokenUse::standard);
  EXPECT_EQ(token_use_named("acl_agent_master_token"), TokenUse::agent_recovery);
  EXPECT_EQ(token_use_named("initial_management"), std::nullopt);
  EXPECT_EQ(token_use_named(""), std::nullopt);
}

}  // namespace
}  // namespace conclave::agent
