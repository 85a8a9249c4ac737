// Named ports and the inherited locality of a service.

#include <gtest/gtest.h>

#include "agent/rules/definitions.h"
#include "agent/rules/validate.h"
#include "api/model/instance_rules.h"

namespace conclave::agent::named_ports {
namespace {

api::ServiceDefinition with_ports(std::vector<api::ServicePort> ports, std::int64_t port = 0) {
  api::ServiceDefinition service{.name = "web", .port = port, .ports = std::move(ports)};
  normalise(service);
  return service;
}

TEST(NamedPorts, an_invalid_list_gets_an_error_that_names_the_field) {
  const api::ServicePort http{"http", 80, true};
  const std::pair<api::ServiceDefinition, const char*> rows[] = {
      {with_ports({http, {" ", 81}}), "Invalid Ports[1].Name: it cannot be blank"},
      {with_ports({http, {"HTTP", 81}}), "Invalid Ports[1].Name: \"HTTP\" is used twice"},
      {with_ports({{"a", 0, true}}), "Invalid Ports[0].Port: it must be 1 to 65535, not 0"},
      {with_ports({http, {"a", 65536}}), "Invalid Ports[1].Port: it must be 1 to 65535, not 65536"},
      {with_ports({{"a", 80}}), "Invalid Ports: exactly one must have Default set, not 0"},
      {with_ports({http, {"a", 81, true}}),
       "Invalid Ports: exactly one must have Default set, not 2"},
      {with_ports({http, {"a", 81}}, 81), "Invalid Port: 81 is not the default of Ports, 80"},
  };
  for (const auto& [service, message] : rows) {
    const Result<void> valid = validate_service(service);
    ASSERT_FALSE(valid) << message;
    EXPECT_EQ(valid.error().code, ErrorCode::bad_request);
    EXPECT_EQ(valid.error().message, message);
  }
}

TEST(NamedPorts, the_default_is_the_port_too) {
  for (const std::int64_t given : {0, 80}) {
    const auto service = with_ports({{"metrics", 90}, {"http", 80, true}}, given);
    EXPECT_TRUE(validate_service(service));
    const api::AgentService shown = agent_service(catalog_service(service), "dc1");
    EXPECT_EQ(shown.port, 80);
    EXPECT_EQ(shown.ports, service.ports);
  }
}

TEST(NamedPorts, change_the_content_hash) {
  const auto hash = [](std::vector<api::ServicePort> ports) {
    return content_hash(agent_service(catalog_service(with_ports(std::move(ports), 80)), "dc1"));
  };
  EXPECT_NE(hash({}), hash({{"http", 80, true}}));
  EXPECT_NE(hash({{"http", 80, true}, {"a", 1}}), hash({{"http", 80, true}, {"a", 2}}));
  EXPECT_NE(hash({{"http", 80, true}, {"a", 1}}), hash({{"http", 80, true}, {"b", 1}}));
}

TEST(InheritedLocality, does_not_replace_a_services_own) {
  const auto inherited = [](std::optional<api::Locality> own, api::Locality of_node) {
    api::NodeService service{.locality = std::move(own)};
    api::inherit_locality(service, of_node);
    return service.locality;
  };
  const api::Locality node{"eu", "eu-1a"};
  EXPECT_EQ(inherited(std::nullopt, node), node);
  EXPECT_EQ(inherited(api::Locality{}, node), node);
  EXPECT_EQ(inherited(api::Locality{"us", ""}, node), (api::Locality{"us", ""}));
  EXPECT_EQ(inherited(std::nullopt, {}), std::nullopt);
}

}  // namespace
}  // namespace conclave::agent::named_ports
