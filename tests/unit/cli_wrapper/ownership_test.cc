#include "cli/wrapper/ownership.h"

#include <gtest/gtest.h>

#include <vector>

namespace conclave::cli::ownership_test {

using Checks = std::vector<api::HealthCheck>;

api::ServiceDefinition registered(std::string_view run) {
  WrapperOptions options;
  options.service.id = "web-1";
  options.ttl = std::chrono::seconds(15);
  options.deregister_after = std::chrono::minutes(5);
  return wrapped_service(options, run);
}

const std::string ours = registered("a").check->check_id;
const std::string theirs = registered("b").check->check_id;

api::HealthCheck check(std::string id, std::string status = "passing", std::string node = "n1") {
  api::HealthCheck row;
  row.node = std::move(node);
  row.check_id = std::move(id);
  row.status = std::move(status);
  row.service_id = "web-1";
  return row;
}

api::HealthCheck maintenance(std::string reason, std::string node = "n1") {
  api::HealthCheck row = check("_service_maintenance:web-1", "critical", std::move(node));
  row.notes = std::move(reason);
  return row;
}

TEST(Ownership, each_run_registers_a_critical_check_of_its_own) {
  const api::CheckDefinition ttl = *registered("a").check;
  EXPECT_NE(ours, theirs);
  EXPECT_EQ(ttl.status, "critical");
  EXPECT_EQ(ttl.ttl, std::chrono::seconds(15));
  EXPECT_EQ(ttl.deregister_critical_service_after, std::chrono::minutes(5));
}

TEST(Ownership, the_checks_of_an_instance_show_its_owner) {
  using enum Owner;
  const std::pair<Checks, Ownership> cases[] = {
      {{}, {no_wrapper, false}},
      {{check("service:web-1")}, {no_wrapper, false}},
      {{check(ours), check("extra")}, {this_wrapper, false}},
      {{check(ours), check(theirs)}, {this_wrapper, false}},
      {{check(theirs, "critical")}, {other_wrapper, false}},
      {{maintenance(drain_reason(ours)), check(ours)}, {this_wrapper, true}},
      {{maintenance(drain_reason(ours)), check(theirs)}, {other_wrapper, true}},
      {{maintenance(drain_reason(theirs)), check(theirs)}, {other_wrapper, false}},
      {{maintenance("by an operator"), check(theirs)}, {other_wrapper, false, true}},
  };
  for (const auto& one : cases)
    EXPECT_EQ(ownership_of(one.first, ours), one.second) << &one - cases;
}

TEST(Ownership, the_restored_check_of_an_earlier_run_is_no_owner) {
  const auto id_at = [](int second, std::string_view random) {
    return registered(name_of_run(std::chrono::seconds(second), random)).check->check_id;
  };
  const std::string earlier = id_at(4, "z");
  const std::string later = id_at(5, "a");
  EXPECT_EQ(ownership_of(Checks{check(earlier)}, later).owner, Owner::no_wrapper);
  EXPECT_EQ(ownership_of(Checks{check(later)}, earlier).owner, Owner::other_wrapper);
}

TEST(Ownership, an_instance_is_withdrawn_once_it_is_critical_gone_or_replaced) {
  const std::pair<Checks, bool> cases[] = {
      {{check(ours)}, false},
      {{check(ours, "warning")}, false},
      {{check(ours), check(theirs, "critical", "n2"), maintenance("", "n2")}, false},
      {{check(ours), maintenance("")}, true},
      {{check(ours, "critical")}, true},
      {{check(theirs)}, true},
      {{}, true},
  };
  for (const auto& one : cases)
    EXPECT_EQ(is_withdrawn(one.first, ours), one.second) << &one - cases;
}

}  // namespace conclave::cli::ownership_test
