// The key `storage.key_quotas`.

#include <gtest/gtest.h>

#include "cli/agent/config/load_config.h"

namespace conclave::cli::quota_config_test {
namespace {

Result<AgentConfig> load(const std::string& text) {
  const std::vector<GivenFlag> flags = {{"hcl", text}, {"data-dir", "/nowhere"}};
  return load_agent_config(flags, {.name = "host", .interfaces = {}});
}

TEST(QuotaConfig, is_a_block_for_each_prefix_or_an_object) {
  const std::vector<api::KeyQuota> expected = {{.prefix = "a/", .keys = 10},
                                               {.prefix = "b/", .keys = 5, .bytes = 1000}};
  for (const char* text :
       {"storage { key_quotas \"b/\" { keys = 5, bytes = 1000 } key_quotas \"a/\" { keys = 10 } }",
        R"({"storage": {"key_quotas": {"a/": {"keys": 10}, "b/": {"keys": 5, "bytes": 1000}}}})"}) {
    const auto config = load(text);
    ASSERT_TRUE(config.has_value()) << config.error().message;
    EXPECT_EQ(config->key_quotas, expected) << text;
  }
}

TEST(QuotaConfig, token_quota_has_an_accessor) {
  const std::string id = "b3b7a6f2-2b1c-4f0e-8d57-0f6a3e0f9d11";
  const auto config = load("storage { token_quotas \"" + id + "\" { keys = 7 } }");
  ASSERT_TRUE(config.has_value()) << config.error().message;
  EXPECT_EQ(config->key_quotas,
            (std::vector<api::KeyQuota>{{.prefix = {}, .token = id, .keys = 7}}));
  const auto named = load("storage { token_quotas \"ci\" { keys = 7 } }");
  ASSERT_FALSE(named.has_value());
  EXPECT_TRUE(named.error().message.contains("\"ci\" is not the AccessorID of a token"));
}

TEST(QuotaConfig, names_a_keyspace_or_a_prefix_in_it) {
  using enum api::KeyspaceId;
  const auto config = load(R"(storage {
    etcd_quotas "/a/" { keys = 1 }
    zookeeper_quotas "/b" { keys = 2 }
    keyspace_quotas "etcd" { keys = 3 }
  })");
  ASSERT_TRUE(config) << config.error().message;
  const std::vector<api::KeyQuota> expected = {
      {.prefix = "/a/", .keys = 1, .keyspace = etcd},
      {.prefix = "/b", .keys = 2, .keyspace = zookeeper},
      {.prefix = "", .keys = 3, .keyspace = etcd, .is_whole_keyspace = true}};
  EXPECT_EQ(config->key_quotas, expected);
  EXPECT_FALSE(load(R"(storage { keyspace_quotas "consul" { keys = 1 } })"));
  EXPECT_FALSE(load(R"(storage { zookeeper_quotas "/b/" { keys = 1 } })"));
}

TEST(QuotaConfig, needs_a_limit) {
  const auto config = load("storage { key_quotas \"a/\" {} }");
  ASSERT_FALSE(config.has_value());
  EXPECT_EQ(config.error().message,
            "flag -hcl: storage.key_quotas[a/]: set a limit for keys or bytes");
}

}  // namespace
}  // namespace conclave::cli::quota_config_test
