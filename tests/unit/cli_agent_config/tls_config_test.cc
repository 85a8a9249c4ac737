// `tls`, its sections, and the older keys at the top level.

#include <gtest/gtest.h>

#include "cli/agent/config/load_config.h"

namespace conclave::cli::tls_config_test {
namespace {

Result<AgentConfig> load(const std::string& text) {
  const std::vector<GivenFlag> flags = {{"hcl", text}, {"data-dir", "/nowhere"}};
  return load_agent_config(flags, {.name = "host", .interfaces = {}});
}

std::string error_of(const std::string& text) {
  const auto config = load(text);
  return config ? "no error" : config.error().message;
}

TEST(TlsConfig, is_off_by_default) {
  const auto config = load("");
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_EQ(config->ports.https, -1);
  EXPECT_EQ(config->https_tls, TlsOptions{.verify = false});
  EXPECT_EQ(config->rpc_tls, NodeTlsOptions{.tls = {.verify = false}});
}

TEST(TlsConfig, a_mistake_in_the_grpc_settings_closes_that_port_with_a_warning) {
  for (const char* text :
       {"ports { grpc = 70000 }", "ports { grpc_tls = -2 }",
        "ports { grpc = 1 } tls { grpc { verify_incoming = true } }",
        R"(ports { grpc = 1 } addresses { grpc = "host.invalid" })",
        R"(ports { grpc = 1, grpc_tls = 1 } tls { grpc { tls_min_version = "x" } })"}) {
    const auto config = load(text);
    ASSERT_TRUE(config) << config.error().message;
    EXPECT_TRUE(config->grpc_addresses.empty()) << text;
    EXPECT_FALSE(config->grpc_tls) << text;
    EXPECT_GT(config->warnings.size(), load("")->warnings.size()) << text;
  }
}

TEST(TlsConfig, a_client_port_with_a_ca_of_its_own_trusts_none_of_the_defaults) {
  const auto config = load(R"(
    tls {
      defaults { ca_file = "agents", ca_path = "more-agents" }
      etcd { ca_file = "clients" }
      zookeeper { ca_path = "clients" }
    })");
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_EQ(config->etcd_tls.ca_file + config->etcd_tls.ca_path, "clients");
  EXPECT_EQ(config->zookeeper_tls.ca_file + config->zookeeper_tls.ca_path, "clients");
  EXPECT_EQ(config->https_tls.ca_path, "more-agents");
}

TEST(TlsConfig, listener_settings_override_the_defaults) {
  const auto config = load(R"(
    datacenter = "East"
    domain = "shop.test"
    ports { https = 8501 }
    addresses { https = "127.0.0.2" }
    tls {
      defaults { ca_file = "ca", cert_file = "cert", key_file = "key", verify_incoming = true
                 tls_min_version = "TLSv1_3" }
      https { cert_file = "web", key_file = "web-key", verify_incoming = false
              tls_min_version = "TLSv1_2"
              tls_cipher_suites = "TLS_RSA_WITH_AES_128_CBC_SHA, TLS_RSA_WITH_AES_256_CBC_SHA" }
      etcd { tls_cipher_suites = "TLS_AES_128_GCM_SHA256,TLS_CHACHA20_POLY1305_SHA256" }
      internal_rpc { ca_path = "cas", verify_server_hostname = true }
    })");
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_EQ(config->etcd_tls.suites, "");
  EXPECT_EQ(config->ports.https, 8501);
  EXPECT_EQ(config->https_addresses, TextList{"127.0.0.2"});
  EXPECT_EQ(config->https_tls, (TlsOptions{.ca_file = "ca",
                                           .certificate_file = "web",
                                           .key_file = "web-key",
                                           .verify = false,
                                           .suites = "AES128-SHA:AES256-SHA"}));
  EXPECT_EQ(config->rpc_tls, (NodeTlsOptions{.tls = {.ca_file = "ca",
                                                     .ca_path = "cas",
                                                     .certificate_file = "cert",
                                                     .key_file = "key",
                                                     .verify = true,
                                                     .oldest = TlsVersion::v1_3},
                                             .verify_incoming = true,
                                             .verify_outgoing = true,
                                             .server_name = "server.east.shop.test"}));
  EXPECT_TRUE(config->warnings.empty());
}

TEST(TlsConfig, accepts_legacy_keys_and_names_their_replacements) {
  const auto config = load(R"(
    ca_file = "ca", cert_file = "cert", key_file = "key", tls_min_version = "tls13"
    verify_incoming_https = true, verify_outgoing = true
    tls { defaults { cert_file = "new" } })");
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_EQ(config->https_tls, (TlsOptions{.ca_file = "ca",
                                           .certificate_file = "new",
                                           .key_file = "key",
                                           .verify = true,
                                           .oldest = TlsVersion::v1_3}));
  EXPECT_FALSE(config->rpc_tls.verify_incoming);
  EXPECT_TRUE(config->rpc_tls.verify_outgoing);
  EXPECT_EQ(
      config->warnings,
      (TextList{
          "'tls_min_version' value 'tls13' is deprecated, please specify 'TLSv1_3' instead",
          "The 'ca_file' field is deprecated. Use the 'tls.defaults.ca_file' field instead.",
          "The 'cert_file' field is deprecated. Use the 'tls.defaults.cert_file' field instead.",
          "The 'key_file' field is deprecated. Use the 'tls.defaults.key_file' field instead.",
          // NOLINTNEXTLINE(bugprone-suspicious-missing-comma): one text on two lines.
          "The 'tls_min_version' field is deprecated. Use the 'tls.defaults.tls_min_version' field "
          "instead.",
          "The 'verify_incoming_https' field is deprecated. Use the 'tls.https.verify_incoming' "
          "field instead.",
          "The 'verify_outgoing' field is deprecated. Use the 'tls.defaults.verify_outgoing' field "
          "instead."}));
}

TEST(TlsConfig, auto_encrypt_needs_only_a_ca) {
  const auto agent = load(R"(
    tls { internal_rpc { ca_file = "ca" } }
    auto_encrypt { tls = true, dns_san = ["web.test"], ip_san = ["10.0.0.7"] })");
  ASSERT_TRUE(agent) << agent.error().message;
  EXPECT_TRUE(agent->auto_encrypt.tls && agent->rpc_tls.verify_outgoing);
  EXPECT_EQ(agent->auto_encrypt.names, TextList{"web.test"});
  EXPECT_EQ(agent->auto_encrypt.addresses, TextList{"10.0.0.7"});
  const auto server = load("server = true\n auto_encrypt { allow_tls = true }");
  ASSERT_TRUE(server) << server.error().message;
  EXPECT_TRUE(server->auto_encrypt.allow_tls);
  ASSERT_EQ(server->warnings.size(), 1u);
  EXPECT_TRUE(server->warnings.front().contains("no certificate for agents to verify"));
}

TEST(TlsConfig, invalid_settings_are_refused) {
  struct Row {
    const char* text;
    const char* error;
  };
  const Row rows[] = {
      {"tls { https { verify_server_hostname = true } }",
       "verify_server_hostname is only valid in the tls.internal_rpc stanza"},
      {"tls { grpc { verify_outgoing = true } }",
       "verify_outgoing is not valid in the tls.grpc stanza"},
      {"tls { defaults { tls_min_version = \"tls12\" } }",
       "no matching TLS version found for tls12"},
      {"tls_min_version = \"ssl3\"", "flag -hcl: tls_min_version: invalid TLS version"},
      {"tls { defaults { tls_cipher_suites = \"nonsense\" } }", "cipher suite found for nonsense"},
      {"tls { defaults { tls_cipher_suites = \"x\", tls_min_version = \"TLSv1_3\" } }",
       "TLS 1.3 cipher suites are not configurable"},
      {"ports { https = 70000 }", "ports.https must be a port"},
      {"auto_encrypt { allow_tls = true }", "auto_encrypt.allow_tls can only be used on a server."},
      {"server = true\n auto_encrypt { tls = true }",
       "auto_encrypt.tls can only be used on a client."},
      {"auto_encrypt { ip_san = [\"web\"] }", "auto_encrypt.ip_san: \"web\" is not an IP address"},
  };
  for (const Row& row : rows) {
    EXPECT_NE(error_of(row.text).find(row.error), std::string::npos)
        << row.text << " -> " << error_of(row.text);
  }
}

}  // namespace
}  // namespace conclave::cli::tls_config_test
