#include "daemon/core/read/state_counts.h"

#include <gtest/gtest.h>

#include "daemon/core/state/state_machine.h"
#include "daemon/core/store/memory_rows.h"

namespace conclave::daemon {
namespace {

class StateCountsTest : public testing::Test {
 protected:
  StateCountsTest() { initialise_state(rows_); }

  void run(CommandBody body) {
    ChangeSet changes;
    Command command{.body = std::move(body), .request_id = {}};
    // Stored request ids are rows too.
    command.request_id = "request-" + std::to_string(++requests_);
    const Outcome outcome = apply(command, ApplyTime{}, rows_, changes);
    EXPECT_EQ(outcome.error, "");
  }
  void set(std::string key) { run(KvOp{.verb = KvVerb::set, .key = std::move(key)}); }
  void add(const std::string& node, const std::string& id, const std::string& name,
           const std::string& status) {
    Register command;
    command.node = {.node = node, .address = "a", .datacenter = "dc1"};
    command.service = api::NodeService{.id = id, .service = name};
    command.checks.push_back(
        {.node = node, .check_id = id, .name = id, .status = status, .service_id = id});
    run(std::move(command));
  }
  void member(const std::string& name, const std::string& role, api::MemberStatus status) {
    MemberUpdate command;
    command.member = {.id = name, .name = name, .status = static_cast<std::uint64_t>(status)};
    command.member.tags = {{"role", role}};
    run(std::move(command));
  }
  StateCounts counts() const { return count_state(rows_, rows_.size()); }

  MemoryRows rows_;
  int requests_ = 0;
};

TEST_F(StateCountsTest, are_zero_for_an_empty_state) {
  StateCounts nothing;
  nothing.checks = {{"passing", 0}, {"warning", 0}, {"critical", 0}};
  EXPECT_EQ(counts(), nothing);
}

TEST_F(StateCountsTest, match_the_stored_objects) {
  for (const char* key : {"a", "b", "b/c", "gone"}) set(key);
  set("a");
  run(KvOp{.verb = KvVerb::remove, .key = "gone"});
  add("n1", "web1", "web", "passing");
  add("n1", "web2", "web", "critical");
  add("n2", "db", "db", "critical");
  run(SessionCreate{.session = {.id = "11111111-1111-1111-1111-111111111111", .node = "n1"}});
  run(KvOp{
      .verb = KvVerb::lock, .key = "locked", .session = "11111111-1111-1111-1111-111111111111"});
  member("s1", "consul", api::MemberStatus::alive);
  member("s2", "consul", api::MemberStatus::left);
  member("c1", "node", api::MemberStatus::failed);
  const StateCounts expected{.kv_entries = 4,
                             .nodes = 2,
                             .services = 2,
                             .service_instances = 3,
                             .sessions = 1,
                             .servers = 1,
                             .clients = 1,
                             .checks = {{"passing", 1}, {"warning", 0}, {"critical", 2}}};
  EXPECT_EQ(counts(), expected) << counts().kv_entries << " keys";
}

}  // namespace
}  // namespace conclave::daemon
