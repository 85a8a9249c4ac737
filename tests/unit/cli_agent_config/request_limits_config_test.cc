// The `limits.request_limits` key, with Consul's fields and Conclave's extensions.

#include <gtest/gtest.h>

#include "cli/agent/config/load_config.h"

namespace conclave::cli {
namespace {

class RequestLimitsConfig : public testing::Test {
 protected:
  static Result<AgentConfig> load(const std::string& text) {
    const std::vector<GivenFlag> flags = {{"hcl", "limits { request_limits { " + text + " } }"},
                                          {"data-dir", "/nowhere"}};
    return load_agent_config(flags, {.name = "host", .interfaces = {}});
  }
  static std::string error_of(const std::string& text) {
    const auto config = load(text);
    return config ? "no error" : config.error().message;
  }
};

TEST_F(RequestLimitsConfig, accepts_the_example_from_the_consul_manual) {
  const auto config = load("mode = \"permissive\" read_rate = 1000.0 write_rate = 500.0");
  ASSERT_TRUE(config.has_value()) << config.error().message;
  EXPECT_EQ(config->request_limits.mode, api::LimitMode::permissive);
  EXPECT_EQ(config->request_limits.all.reads, 1000);
  EXPECT_EQ(config->request_limits.all.writes, 500);
  EXPECT_EQ(config->request_limits.address.reads, 0);
}

TEST_F(RequestLimitsConfig, is_off_without_a_mode) {
  const auto config = load("read_rate = -1 write_rate = 5 token_write_rate = 7");
  ASSERT_TRUE(config.has_value()) << config.error().message;
  EXPECT_EQ(config->request_limits.mode, api::LimitMode::disabled);
  EXPECT_EQ(config->request_limits.all.reads, 0);
  EXPECT_EQ(config->request_limits.token.writes, 7);
}

TEST_F(RequestLimitsConfig, errors_name_the_field) {
  const std::string place = "flag -hcl: limits.request_limits";
  EXPECT_EQ(error_of("mode = \"on\""),
            place + ".mode must be \"disabled\", \"permissive\" or \"enforcing\", not \"on\"");
  EXPECT_EQ(error_of("write_rate = 0"),
            place + ".write_rate must be at least 1, or -1 for no limit");
  EXPECT_NE(error_of("rate = 1").find("rate"), std::string::npos);
}

}  // namespace
}  // namespace conclave::cli
