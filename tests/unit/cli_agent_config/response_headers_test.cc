// http_config.response_headers. Oracle: RFC 9110 section 5.

#include <gtest/gtest.h>

#include "cli/agent/config/load_config.h"

namespace conclave::cli::response_headers_test {
namespace {

Result<AgentConfig> load(const std::string& hcl) {
  const std::vector<GivenFlag> flags = {{"dev", "true"}, {"hcl", hcl}};
  return load_agent_config(flags, {.name = "host", .interfaces = {}});
}

std::string error_of(const std::string& name, const std::string& value) {
  const auto config =
      load("http_config { response_headers { \"" + name + "\" = \"" + value + "\" } }");
  return config ? "no error" : config.error().message;
}

TEST(ResponseHeaders, heredoc_values_lose_their_trailing_newline) {
  const auto config = load(R"(http_config {
  response_headers {
    "X-Team" = <<EOT
payments
EOT
  }
})");
  ASSERT_TRUE(config.has_value()) << config.error().message;
  EXPECT_EQ(config->response_headers.at("X-Team"), "payments");
}

TEST(ResponseHeaders, values_that_would_end_the_header_block_are_refused) {
  for (const char* value : {"a\\nb", "a\\r\\nX-Other: b", "a\\u0000b"}) {
    EXPECT_TRUE(error_of("X-Team", value).contains("the value of X-Team must be one line"))
        << value;
  }
  for (const char* name : {"", "X Team", "X-Team:", "X-Team\\n"}) {
    EXPECT_TRUE(error_of(name, "a").contains("is not a valid header name")) << name;
  }
  for (const char* name : {"Content-Length", "transfer-encoding", "Content-Encoding"}) {
    EXPECT_TRUE(error_of(name, "5").contains("would make every response unreadable")) << name;
  }
  EXPECT_EQ(error_of("X-Team", "gr\u00fcn \\t \\\"x\\\""), "no error");
}

TEST(ResponseHeaders, headers_set_by_each_response_are_ignored) {
  const auto config = load(R"(http_config { response_headers { "content-type" = "text/html" } })");
  ASSERT_TRUE(config.has_value()) << config.error().message;
  EXPECT_TRUE(config->response_headers.empty());
  ASSERT_EQ(config->warnings.size(), 1u);
  EXPECT_TRUE(config->warnings[0].contains("content-type has no effect"));
}

}  // namespace
}  // namespace conclave::cli::response_headers_test
