#include "daemon/operations/problems/state_scan.h"

#include "tests/unit/daemon_state/machine.h"

namespace conclave::daemon::problems {
namespace {

using std::chrono::hours;

class StateScan : public Machine {
 protected:
  StateScan() {
    node("n");
    session("waiter", "n");
  }
  void run_at(Nanos wall_time, CommandBody body) {
    const Outcome outcome =
        apply({.body = std::move(body), .request_id = {}},
              {.cluster_time_ms = now_ms, .wall_time = wall_time}, rows, changes);
    EXPECT_EQ(outcome.error, "");
  }
};

TEST_F(StateScan, finds_the_oldest_ready_task_and_the_first_waiter) {
  for (const int hour : {1, 2, 3}) {
    run_at(hours(hour), PutTask{.queue = "mails"});
    run_at(hours(hour), TakeLock{.locks = {"busy"}, .ttl_ms = 5000, .waits_by = "waiter"});
  }
  run_at(hours(3), TakeLock{.locks = {"quiet"}, .ttl_ms = 5000});
  const StateFacts facts = scan_state(rows, hours(4));
  ASSERT_EQ(facts.queues.size(), 1u);
  EXPECT_EQ(facts.queues[0].ready, 3u);
  EXPECT_EQ(facts.queues[0].oldest_ready_at, hours(1));
  ASSERT_EQ(facts.locks.size(), 1u);
  EXPECT_EQ(facts.locks[0].waiting, 2u);
  EXPECT_EQ(facts.locks[0].oldest_waiter_at, hours(2));
}

TEST_F(StateScan, a_node_without_an_agent_is_reported_whatever_its_liveness_says) {
  check("n", "serfHealth", "passing");
  EXPECT_EQ(scan_state(rows, {}).nodes_without_agent.at(0), "n");
  check("n", "serfHealth", "critical");
  EXPECT_EQ(scan_state(rows, {}).failed_nodes.at(0), "n");
}

struct AddressCase {
  std::string name;
  /// The address of each member, and that of its instance.
  std::vector<std::pair<std::string, std::string>> hosts;
  bool is_reported = false;
  api::StringMap meta = {};
};

class HostOnly : public Machine, public testing::WithParamInterface<AddressCase> {};

TEST_P(HostOnly, is_reported_unless_the_cluster_suggests_a_route) {
  for (const auto& [host, address] : GetParam().hosts) {
    run(MemberUpdate{.member = {.name = host, .address = host, .status = 1}});
    const api::NodeService web{
        .id = "web", .service = "web", .address = address, .meta = GetParam().meta};
    ASSERT_EQ(run(Register{.node = {.node = host, .address = host}, .service = web}).error, "");
  }
  EXPECT_EQ(scan_state(rows, {}).host_only.size(), GetParam().is_reported ? 1U : 0U);
}

std::vector<AddressCase> address_cases() {
  const std::string a = "10.0.0.1";
  const std::string b = "10.0.0.2";
  return {
      {"docker", {{a, "172.17.0.2"}, {b, ""}}, true},
      {"compose_on_two_hosts", {{a, "172.18.0.2"}, {b, "172.18.0.3"}}, true},
      {"podman", {{a, "10.89.1.2"}, {b, b}}, true},
      {"loopback", {{a, "127.0.0.1"}, {b, "::1"}}, true},
      {"declared", {{a, "172.17.0.2"}, {b, ""}}, false, {{"conclave-reachable", "true"}}},
      {"pods", {{a, "10.244.0.2"}, {b, "172.20.0.2"}}},
      {"pods_in_the_range_of_a_bridge", {{a, "10.88.0.2"}, {b, "10.88.1.2"}}},
      {"member_in_the_range", {{a, "172.18.0.9"}, {"172.18.0.2", ""}}},
      {"single_node", {{a, "172.17.0.2"}}},
      {"cluster_on_loopback", {{"127.0.0.1", "172.17.0.2"}, {"127.0.0.2", "127.0.0.1"}}},
      {"similar_text", {{a, "172.170.0.2"}, {b, "10.88.example.com"}}},
  };
}

INSTANTIATE_TEST_SUITE_P(Addresses, HostOnly, testing::ValuesIn(address_cases()),
                         [](const auto& one) { return one.param.name; });

TEST_F(StateScan, never_calls_get_which_would_end_the_server_at_a_damaged_row) {
  struct OnlyScans final : ReadRows {
    explicit OnlyScans(const ReadRows& all) : rows(all) {}
    std::optional<std::string_view> get(std::string_view) const override {
      ADD_FAILURE();
      return std::nullopt;
    }
    void scan(std::string_view from, Visitor visit) const override { rows.scan(from, visit); }
    const ReadRows& rows;
  };
  check("n", "disk", "critical");
  run_at(hours(1), PutTask{.queue = "mails"});
  const StateFacts facts = scan_state(OnlyScans(rows), hours(2));
  EXPECT_EQ(facts.node_checks.size(), 1u);
  EXPECT_EQ(facts.queues.at(0).oldest_ready_at, hours(1));
}

TEST_F(StateScan, maintenance_explains_only_a_service_that_is_down) {
  service("n", "web");
  check("n", "_node_maintenance", "critical");
  check("n", "_service_maintenance:web", "critical", "web");
  const StateFacts facts = scan_state(rows, {});
  EXPECT_TRUE(facts.node_checks.empty());
  ASSERT_EQ(facts.failing_services.size(), 1u);
  EXPECT_EQ(facts.failing_services[0].check.value().maintenance_of, "web");
  node("m");
  service("m", "web");
  EXPECT_FALSE(scan_state(rows, {}).failing_services.at(0).check);
}

TEST_F(StateScan, keeps_the_first_line_of_an_output_and_cuts_between_characters) {
  service("n", "web");
  check("n", "disk", "critical", "", "\n full\nmore");
  check("n", "port", "critical", "web", std::string(199, 'x') + "äö");
  const StateFacts facts = scan_state(rows, {});
  EXPECT_EQ(facts.node_checks.at(0).output, "full");
  EXPECT_EQ(facts.failing_services.at(0).check.value().output, std::string(199, 'x'));
}

}  // namespace
}  // namespace conclave::daemon::problems
