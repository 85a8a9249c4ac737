#include "daemon/services/agentless/definitions.h"

#include <gtest/gtest.h>

#include <utility>

namespace conclave::daemon::agentless {
namespace definitions_test {

using namespace std::chrono_literals;

template <class T>
void expect_refused(const Result<T>& result, std::string_view field) {
  ASSERT_FALSE(result) << field;
  EXPECT_EQ(result.error().code, ErrorCode::bad_request);
  EXPECT_TRUE(result.error().message.contains(field)) << result.error().message;
  EXPECT_FALSE(result.error().message.contains("hush"));
}

TEST(ClusterDefinitions, a_refusal_names_the_field) {
  const std::pair<api::CheckDefinition, const char*> bad[] = {
      {{.args = {"true"}, .interval = 1s}, "Args"},
      {{.script_args = {"true"}, .interval = 1s}, "ScriptArgs"},
      {{.args = {"true"}, .interval = 1s, .docker_container_id = "c"}, "DockerContainerID"},
      {{.alias_node = "n"}, "AliasNode"},
      {{.alias_service = "s"}, "AliasService"},
      {{.interval = 1s, .os_service = "s"}, "OSService"},
      {{.http = "ftp://hush/", .interval = 1s}, "HTTP"},
      {{.http = "unix:///run/hush", .interval = 1s}, "HTTP"},
      {{.http = "http://:80/", .interval = 1s}, "HTTP"},
      {{.tcp = ":80", .interval = 1s}, "TCP"},
      {{.udp = "host", .interval = 1s}, "UDP"},
      {{.grpc = "host/a:1", .interval = 1s}, "GRPC"},
      {{.h2ping = "host", .interval = 1s}, "H2PING"},
      {{.tcp = "host:80"}, "Interval"},
      {{.tcp = "host:80", .interval = 1s, .timeout = -1s}, "Timeout"},
      {{.ttl = Nanos::max()}, "TTL"},
      {{.id = "serfhealth", .ttl = 1s}, "CheckID"},
      {{.id = "_service_maintenance:other", .ttl = 1s}, "CheckID"}};
  for (auto [check, field] : bad) {
    expect_refused(
        service_registration({.name = "web", .address = "10.0.0.1", .check = check}, false, "dc1"),
        field);
    check.name = "check";
    check.service_id = "web";
    expect_refused(check_registration(check), field);
  }
  expect_refused(service_registration({.name = "web"}, false, "dc1"), "Address");
}

TEST(ClusterDefinitions, an_external_check_has_the_intervals_of_consul_esm) {
  const auto interval = [](std::string given) {
    return external_definition({.definition = {.tcp = "db:1", .interval = std::move(given)}})
        ->interval;
  };
  EXPECT_EQ(interval(""), 30s);
  EXPECT_EQ(interval("10ms"), 1s);
  EXPECT_EQ(interval("7s"), 7s);
}

TEST(ClusterDefinitions, an_external_check_keeps_its_tls_settings) {
  const auto check = external_definition(
      {.definition = {.tls_skip_verify = true, .grpc = "db:1/name", .grpc_use_tls = true}});
  EXPECT_TRUE(check->grpc_use_tls && check->tls_skip_verify);
  EXPECT_EQ(external_definition({.definition = {.h2ping = "db:1"}})->h2ping_use_tls, false);
}

TEST(ClusterDefinitions, a_bad_external_check_is_refused) {
  expect_refused(external_definition({.definition = {.http = "hush"}}), "Definition.HTTP");
  expect_refused(external_definition({.definition = {.interval = "1s"}}), "Definition needs");
  expect_refused(external_definition({.definition = {.tcp = "a:1", .ttl = "1s"}}), ".TTL");
  expect_refused(external_definition({.definition = {.tcp = "a:1", .timeout = "x"}}), ".Timeout");
}

}  // namespace definitions_test
}  // namespace conclave::daemon::agentless
