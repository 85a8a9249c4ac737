#include "api/query/routing.h"

#include <gtest/gtest.h>

#include <functional>
#include <utility>
#include <vector>

namespace conclave::api::routing_test {
namespace {

ServiceEntry instance() {
  return {.node = {.address = "10.0.0.1"},
          .service = {.port = 80,
                      .weights = {.passing = 9, .warning = 2},
                      .ports = {{"http", 80, true}, {"Metrics", 9090}}},
          .checks = {{.status = "passing"}}};
}

TEST(Routing, an_instance_has_an_endpoint_or_a_reason) {
  using Expected = std::expected<InstanceEndpoint, NoTraffic>;
  using Change = std::function<void(ServiceEntry&)>;
  const auto at = [](const char* address) -> Change {
    return [address](ServiceEntry& entry) { entry.service.address = address; };
  };
  const std::vector<std::pair<Change, Expected>> cases = {
      {at(""), InstanceEndpoint{"10.0.0.1", 80, 9}},
      {at("[2001:DB8:0::1]"), InstanceEndpoint{"2001:db8::1", 80, 9}},
      {at("::ffff:10.0.0.2"), InstanceEndpoint{"10.0.0.2", 80, 9}},
      {at("db.example.com"), std::unexpected(NoTraffic::no_ip_address)},
      {at("fe80::1%eth0"), std::unexpected(NoTraffic::no_ip_address)},
      {[](ServiceEntry& entry) { entry.checks.push_back({.status = "warning"}); },
       InstanceEndpoint{"10.0.0.1", 80, 2}},
      {[](ServiceEntry& entry) { entry.checks.push_back({.status = "critical"}); },
       std::unexpected(NoTraffic::critical)},
      {[](ServiceEntry& entry) { entry.service.weights.passing = 0; },
       std::unexpected(NoTraffic::zero_weight)},
      {[](ServiceEntry& entry) { entry.service.port = 0; }, std::unexpected(NoTraffic::no_port)},
      {[](ServiceEntry& entry) { entry.service.port = 65536; },
       std::unexpected(NoTraffic::no_port)},
  };
  for (std::size_t index = 0; index < cases.size(); ++index) {
    ServiceEntry entry = instance();
    cases[index].first(entry);
    EXPECT_EQ(endpoint_of(entry), cases[index].second) << "case " << index;
  }
}

TEST(Routing, a_port_is_found_by_its_name_in_any_case) {
  EXPECT_EQ(port_named(instance().service, "metrics"), 9090);
  EXPECT_EQ(port_named(instance().service, ""), 80);
  EXPECT_EQ(endpoint_of(instance(), "admin"), std::unexpected(NoTraffic::no_port));
}

TEST(Routing, traffic_stays_in_a_zone_while_half_of_its_instances_are_healthy) {
  EXPECT_TRUE(zone_has_enough(1, 2));
  EXPECT_FALSE(zone_has_enough(1, 3));
  EXPECT_FALSE(zone_has_enough(0, 0));
  EXPECT_TRUE(is_in_zone({.locality = Locality{.zone = "EU-1a"}}, "eu-1a"));
  EXPECT_FALSE(is_in_zone({.locality = Locality{.region = "eu"}}, ""));
}

}  // namespace
}  // namespace conclave::api::routing_test
