#include "api/xds/assignment.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "base/core/text.h"

namespace conclave::api::xds::assignment_test {
namespace {

struct Given {
  std::int64_t port = 0;
  std::string status = "passing";
  std::string zone = {};
  Weights weights = {};
  std::string address = {};
  std::vector<std::string> tags = {};
  std::vector<ServicePort> ports = {};
};

ServiceEntry entry_of(const Given& given) {
  ServiceEntry entry;
  entry.node.address = "10.0.0.1";
  entry.service.port = given.port;
  entry.service.weights = given.weights;
  entry.service.address = given.address;
  entry.service.tags = given.tags;
  entry.service.ports = given.ports;
  if (!given.zone.empty()) entry.service.locality = Locality{"", given.zone};
  entry.checks.emplace_back().status = given.status;
  return entry;
}

std::vector<EndpointGroup> groups_of(const std::vector<Given>& all, const std::string& zone = "",
                                     const Selector& selector = {"web"}) {
  std::vector<ServiceEntry> instances;
  instances.reserve(all.size());
  for (const Given& given : all) instances.push_back(routing_part(entry_of(given)));
  return group_endpoints(instances, selector, zone);
}

/// Each group as `priority[port*weight ...]`.
std::string shown(const std::vector<EndpointGroup>& groups) {
  std::string text;
  for (const EndpointGroup& group : groups) {
    text += fmt::format("{}[", group.priority);
    for (const InstanceEndpoint& one : group.endpoints)
      text += fmt::format("{}*{} ", one.port, one.weight);
    text.back() = ']';
  }
  return text;
}

TEST(Selectors, the_longest_service_comes_first) {
  using List = std::vector<Selector>;
  EXPECT_EQ(selectors_of("web"), (List{{"web"}}));
  EXPECT_EQ(
      selectors_of("a.b.web:rpc"),
      (List{
          {"a.b.web:rpc"}, {"a.b.web", "", "rpc"}, {"b.web", "a", "rpc"}, {"web", "a.b", "rpc"}}));
  for (const char* name : {".web", "web.", "web:", ":rpc"})
    EXPECT_EQ(selectors_of(name), (List{{name}}));
  EXPECT_EQ(selectors_of(""), List{});
  EXPECT_EQ(selectors_of("1.2.3.4.5.6.web").size(), 1 + tag_splits_max);
  EXPECT_EQ(selectors_of("1.2.3.4.5.6.web").back(), (Selector{"web", "1.2.3.4.5.6"}));
}

TEST(Endpoints, instances_that_a_client_would_reject_or_must_not_call_are_left_out) {
  EXPECT_EQ(shown(groups_of({{1},
                             {2, "warning"},
                             {3, "critical"},
                             {.port = 4, .status = "warning", .weights = {1, 0}},
                             {.port = 5, .address = "db.example.com"},
                             {0},
                             {70'000}})),
            "0[1*1 2*1]");
}

TEST(Endpoints, instances_at_one_address_are_merged_and_each_weight_is_a_group) {
  EXPECT_EQ(shown(groups_of({{1},
                             {.port = 1, .address = "::ffff:10.0.0.1"},
                             {2},
                             {.port = 3, .weights = {2, 1}},
                             {.port = 4, .status = "warning", .weights = {9, 1}}})),
            "0[2*1 4*1]0[1*2 3*2]");
}

TEST(Endpoints, a_tag_and_a_port_name_select_without_case) {
  const std::vector<Given> all = {{.port = 1, .tags = {"V2"}, .ports = {{"RPC", 11}}},
                                  {.port = 2, .tags = {"v2"}},
                                  {.port = 3, .ports = {{"rpc", 13}}}};
  EXPECT_EQ(shown(groups_of(all, "", {"web", "v2"})), "0[1*1 2*1]");
  EXPECT_EQ(shown(groups_of(all, "", {"web", "", "rpc"})), "0[11*1 13*1]");
  EXPECT_EQ(shown(groups_of(all, "", {"web", "v2", "rpc"})), "0[11*1]");
}

TEST(Endpoints, the_client_s_zone_comes_first_while_half_of_it_is_healthy) {
  std::vector<Given> all = {{1, "passing", "a"}, {2, "critical", "a"}, {3, "passing", "b"}, {4}};
  EXPECT_EQ(shown(groups_of(all, "a")), "0[1*1]1[3*1 4*1]");
  EXPECT_EQ(shown(groups_of(all, "c")), "0[1*1 3*1 4*1]");
  EXPECT_EQ(shown(groups_of(all, "")), "0[1*1 3*1 4*1]");
  all.push_back({5, "critical", "a"});
  EXPECT_EQ(shown(groups_of(all, "a")), "0[1*1 3*1 4*1]");
  EXPECT_EQ(shown(groups_of({{1, "passing", "b"}, {1, "passing", "a"}}, "a")), "0[1*2]");
}

TEST(Endpoints, panic_mode_serves_critical_instances_but_none_in_maintenance) {
  std::vector<ServiceEntry> all = {entry_of({1, "critical"}), entry_of({2, "critical"})};
  all[1].checks.push_back(all[1].checks.front());
  all[1].checks.back().check_id = "_service_maintenance:web";
  for (ServiceEntry& entry : all) {
    entry.service.meta.emplace(panic_key, "true");
    entry = routing_part(entry);
  }
  EXPECT_EQ(shown(group_endpoints(all, {"web"}, "")), "0[1*1]");
}

TEST(Endpoints, huge_weights_are_scaled_and_keep_their_ratio) {
  const auto groups = groups_of({{1},
                                 {.port = 2, .weights = {INT64_MAX, 1}},
                                 {.port = 3, .weights = {INT64_MAX, 1}},
                                 {.port = 3, .weights = {INT64_MAX, 1}},
                                 {.port = 3, .weights = {INT64_MAX, 1}}});
  EXPECT_EQ(shown(groups),
            fmt::format("0[1*1]0[2*{}]0[3*{}]", weight_sum_max / 4, weight_sum_max / 4 * 3));
}

TEST(Endpoints, the_output_of_a_check_is_no_change) {
  ServiceEntry entry = entry_of({1, "warning"});
  const ServiceEntry before = routing_part(entry);
  entry.checks.front().output = "new";
  entry.service.modify_index = 7;
  EXPECT_TRUE(is_same_entry(before, routing_part(entry)));
  entry.checks.front().status = "passing";
  EXPECT_FALSE(is_same_entry(before, routing_part(entry)));
}

TEST(Assignment, a_locality_weighs_as_much_as_its_endpoints) {
  const auto groups = groups_of({{.port = 1, .weights = {9, 1}}, {.port = 2, .weights = {9, 1}}});
  const Assignment assignment = make_assignment("web", groups);
  EXPECT_TRUE(assignment.has_endpoints);
  EXPECT_TRUE(assignment.resource.contains("weight-9"));
  // load_balancing_weight {value: 18}, priority: 0
  EXPECT_TRUE(encode_hex(assignment.resource).ends_with("1a0208122800"));
  EXPECT_NE(assignment.version, make_assignment("web", {}).version);
}

}  // namespace
}  // namespace conclave::api::xds::assignment_test
