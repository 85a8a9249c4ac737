// The acl.* keys and their older names.

#include <gtest/gtest.h>

#include "cli/agent/config/load_config.h"

namespace conclave::cli {
namespace {

using agent::TokenUse;

class AclConfig : public testing::Test {
 protected:
  static Result<AgentConfig> load(const std::string& text) {
    const std::vector<GivenFlag> flags = {{"hcl", text}, {"data-dir", "/nowhere"}};
    return load_agent_config(flags, {.name = "host", .interfaces = {}});
  }
  static std::string error_of(const std::string& text) {
    const auto config = load(text);
    return config ? "no error" : config.error().message;
  }
};

TEST_F(AclConfig, is_off_and_allows_everything_by_default) {
  const auto config = load("{}");
  ASSERT_TRUE(config.has_value()) << config.error().message;
  EXPECT_FALSE(config->acl.enabled);
  EXPECT_TRUE(config->acl.allow_by_default);
  EXPECT_EQ(config->acl.down, agent::DownPolicy::extend_cache);
  EXPECT_EQ(config->acl.token_ttl, std::chrono::seconds(30));
}

TEST_F(AclConfig, is_read_from_its_keys) {
  const auto config = load(R"(acl {
    enabled = true
    default_policy = "deny"
    down_policy = "async-cache"
    token_ttl = "5s"
    enable_key_list_policy = true
    enable_token_persistence = true
    tokens {
      initial_management = "i" agent = "a" agent_recovery = "r" default = "d" dns = "n"
      replication = "p" config_file_service_registration = "f"
    }
  })");
  ASSERT_TRUE(config.has_value()) << config.error().message;
  const agent::AccessOptions& acl = config->acl;
  EXPECT_TRUE(acl.enabled);
  EXPECT_FALSE(acl.allow_by_default);
  EXPECT_EQ(acl.down, agent::DownPolicy::async_cache);
  EXPECT_EQ(acl.token_ttl, std::chrono::seconds(5));
  EXPECT_TRUE(acl.key_list_policy);
  EXPECT_TRUE(acl.token_persistence);
  EXPECT_EQ(acl.tokens, (agent::Secrets{{TokenUse::initial_management, "i"},
                                        {TokenUse::standard, "d"},
                                        {TokenUse::agent, "a"},
                                        {TokenUse::agent_recovery, "r"},
                                        {TokenUse::dns, "n"},
                                        {TokenUse::replication, "p"},
                                        {TokenUse::config_files, "f"}}));
  EXPECT_TRUE(config->warnings.empty());
}

TEST_F(AclConfig, legacy_keys_are_aliases_and_newer_keys_win) {
  const auto config = load(R"({"acl_datacenter":"DC1","acl_default_policy":"deny",
      "acl_down_policy":"allow","acl_ttl":"7s","acl_token":"d","acl_agent_token":"old",
      "acl_master_token":"i","acl_enable_key_list_policy":true,
      "acl":{"tokens":{"agent":"new","agent_master":"r"}}})");
  ASSERT_TRUE(config.has_value()) << config.error().message;
  const agent::AccessOptions& acl = config->acl;
  EXPECT_TRUE(acl.enabled);
  EXPECT_FALSE(acl.allow_by_default);
  EXPECT_EQ(acl.down, agent::DownPolicy::allow);
  EXPECT_EQ(acl.token_ttl, std::chrono::seconds(7));
  EXPECT_TRUE(acl.key_list_policy);
  EXPECT_EQ(acl.tokens, (agent::Secrets{{TokenUse::initial_management, "i"},
                                        {TokenUse::standard, "d"},
                                        {TokenUse::agent, "new"},
                                        {TokenUse::agent_recovery, "r"}}));
}

TEST_F(AclConfig, unsupported_settings_are_refused) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"acl":{"default_policy":"other"}})", "Unsupported default ACL policy: other"},
      {R"({"acl":{"down_policy":"other"}})", "Unsupported down ACL policy: other"},
      {R"({"acl":{"token_ttl":"nonsense"}})", "time: invalid duration \"nonsense\""},
  };
  for (const auto& [text, sentence] : cases) {
    EXPECT_TRUE(error_of(text).contains(sentence)) << text << "\n -> " << error_of(text);
  }
}

TEST_F(AclConfig, no_error_shows_a_token) {
  EXPECT_FALSE(error_of(R"({"acl":{"tokens":{"agent":["secret"]}}})").contains("secret"));
  EXPECT_FALSE(error_of(R"({"acl_token":{"x":"secret"}})").contains("secret"));
}

}  // namespace
}  // namespace conclave::cli
