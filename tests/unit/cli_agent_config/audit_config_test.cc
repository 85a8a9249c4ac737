// The `audit` key, with Consul Enterprise's fields and Conclave's extensions.

#include <gtest/gtest.h>

#include "cli/agent/config/load_config.h"

namespace conclave::cli {
namespace {

using api::AuditSinkType;

class AuditConfig : public testing::Test {
 protected:
  static Result<AgentConfig> load(const std::string& text) {
    const std::vector<GivenFlag> flags = {{"hcl", text}, {"data-dir", "/nowhere"}};
    return load_agent_config(flags, {.name = "host", .interfaces = {}});
  }
  static std::string error_of(const std::string& sink) {
    const auto config = load("audit { enabled = true sink \"s\" { " + sink + " } }");
    return config ? "no error" : config.error().message;
  }
};

TEST_F(AuditConfig, there_is_no_log_unless_it_is_enabled) {
  for (const char* text :
       {"{}", "audit { enabled = false }", "audit { sink \"a\" { path = \"/a.json\" } }"}) {
    const auto config = load(text);
    ASSERT_TRUE(config.has_value()) << config.error().message;
    EXPECT_TRUE(config->audit.sinks.empty()) << text;
  }
}

TEST_F(AuditConfig, accepts_the_example_from_the_consul_manual) {
  for (const char* text : {R"(audit {
          enabled = true
          sink "My sink" {
            type = "file" format = "json" path = "/tmp/audit.json"
            delivery_guarantee = "best-effort"
            rotate_duration = "24h" rotate_max_files = 15 rotate_bytes = 25165824
          }
        })",
                           R"({"audit": {"enabled": true, "sink": {"My sink": {
          "type": "file", "format": "json", "path": "/tmp/audit.json",
          "delivery_guarantee": "best-effort",
          "rotate_duration": "24h", "rotate_max_files": 15, "rotate_bytes": 25165824}}}})"}) {
    const auto config = load(text);
    ASSERT_TRUE(config.has_value()) << config.error().message;
    ASSERT_EQ(config->audit.sinks.size(), 1u);
    const api::AuditSinkOptions& sink = config->audit.sinks[0];
    EXPECT_EQ(sink.name, "My sink");
    EXPECT_EQ(sink.type, AuditSinkType::file);
    EXPECT_EQ(sink.path, "/tmp/audit.json");
    EXPECT_FALSE(sink.enforced);
    EXPECT_EQ(sink.rotate_duration, std::chrono::hours(24));
    EXPECT_EQ(sink.rotate_max_files, 15);
    EXPECT_EQ(sink.rotate_bytes, 25165824u);
    EXPECT_EQ(sink.mode, 0600u);
  }
}

TEST_F(AuditConfig, takes_several_sinks_of_several_types) {
  const auto config = load(R"(audit {
    enabled = true
    sink "a" { path = "/a.json" mode = "0640" delivery_guarantee = "enforced" }
    sink "b" { type = "journald" }
    sink "c" { type = "http" url = "https://logs.example/x" authorization = "Bearer x" }
  })");
  ASSERT_TRUE(config.has_value()) << config.error().message;
  ASSERT_EQ(config->audit.sinks.size(), 3u);
  EXPECT_TRUE(config->audit.sinks[0].enforced);
  EXPECT_EQ(config->audit.sinks[0].mode, 0640u);
  EXPECT_EQ(config->audit.sinks[1].type, AuditSinkType::journald);
  EXPECT_EQ(config->audit.sinks[2].type, AuditSinkType::http);
  EXPECT_EQ(config->audit.sinks[2].url, "https://logs.example/x");
}

TEST_F(AuditConfig, default_sink_is_in_the_data_directory) {
  const auto config = load("audit { enabled = true }");
  ASSERT_TRUE(config.has_value()) << config.error().message;
  ASSERT_EQ(config->audit.sinks.size(), 1u);
  EXPECT_EQ(config->audit.sinks[0].path, "/nowhere/audit/audit.json");
  EXPECT_GT(config->audit.sinks[0].rotate_max_files, 0);
}

TEST_F(AuditConfig, errors_name_the_sink_and_its_valid_values) {
  const std::string place = "flag -hcl: audit.sink[s]";
  EXPECT_EQ(error_of(""),
            place + ": path must name a file, such as \"/var/log/conclave/audit.json\"");
  EXPECT_EQ(error_of("type = \"syslog\""),
            place + ": type must be \"file\", \"journald\" or \"http\", not \"syslog\"");
  EXPECT_EQ(error_of("path = \"/a\" format = \"xml\""),
            place + ": format must be \"json\", not \"xml\"");
  EXPECT_EQ(error_of("path = \"/a\" mode = \"rw\""),
            place + ": mode must be octal, such as \"0600\", not \"rw\"");
  EXPECT_EQ(error_of("path = \"/a\" delivery_guarantee = \"maybe\""),
            place + ": delivery_guarantee must be \"best-effort\" or \"enforced\", not \"maybe\"");
  EXPECT_EQ(error_of("type = \"http\" url = \"ftp://x\""),
            place + ": url must begin with http:// or https://");
  EXPECT_EQ(error_of("path = \"/a\" rotate_duration = 24"),
            place + ".rotate_duration: 24 has no unit: write \"24s\" for seconds");
  EXPECT_NE(error_of("paths = \"/a\"").find("paths"), std::string::npos);
}

}  // namespace
}  // namespace conclave::cli
