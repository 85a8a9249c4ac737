// Point-in-time reads of nodes, services and checks. random_test.cc compares all rows with their
// earlier state.

#include "daemon/core/tables/checks.h"
#include "daemon/core/tables/history/catalog_versions.h"
#include "daemon/core/tables/history/history.h"
#include "daemon/core/tables/key.h"
#include "daemon/core/tables/nodes.h"
#include "daemon/core/tables/services.h"
#include "tests/unit/daemon_state/consistency.h"
#include "tests/unit/daemon_state/counted_rows.h"
#include "tests/unit/daemon_state/machine.h"
#include "tests/unit/daemon_state/visit_checks.h"

namespace conclave::daemon {
namespace {

class CatalogHistory : public Machine {
 protected:
  CatalogHistory() {
    run(SetFeatureLevel{catalog_versions_level});
    node("n");
  }

  std::uint64_t versions() { return read_versions_summary(rows).value().count; }
  /// Returns the checks that had the given status at that revision, each as id=output.
  static std::string in_state(const ReadRows& now, std::string_view status, std::uint64_t then) {
    const History kept(now);
    std::string found;
    visit_checks_by_status(RowsAtRevision(kept, then), status, [&](const api::HealthCheck& check) {
      found += check.check_id + "=" + check.output + " ";
      return true;
    });
    return found;
  }
  /// Makes checks a and b critical in even rounds. Returns the revision after each round.
  std::vector<std::uint64_t> flap(int rounds, std::size_t padding = 0) {
    std::vector<std::uint64_t> revisions;
    for (int round = 0; round < rounds; ++round) {
      for (const char* id : {"a", "b"}) {
        check("n", id, round % 2 == 0 ? "critical" : "passing", "",
              std::to_string(round) + std::string(padding, '.'));
      }
      revisions.push_back(revision());
    }
    return revisions;
  }
};

TEST_F(CatalogHistory, read_cost_is_independent_of_later_changes) {
  const auto revisions = flap(500);
  const CountedRows counted(rows);
  for (const std::size_t round : {0u, 250u, 498u}) {
    counted.count = 0;
    const std::string output = std::to_string(round);
    EXPECT_EQ(in_state(counted, "critical", revisions[round]),
              "a=" + output + " b=" + output + " ");
    EXPECT_LE(counted.count, 20) << round;
    EXPECT_EQ(in_state(rows, "passing", revisions[round]), "");
  }
}

TEST_F(CatalogHistory, truncated_scans_stay_consistent) {
  const auto revisions = flap(10);
  run(Deregister{.node = "n", .check_id = "a"});
  CountedRows counted(rows);
  std::string found;
  for (counted.limit = 0; counted.limit < 40; ++counted.limit) {
    counted.count = 0;
    // in_state() asserts that each check exists.
    found = in_state(counted, "critical", revisions[4]);
  }
  EXPECT_EQ(found, "a=4 b=4 ");
}

TEST_F(CatalogHistory, versions_are_deleted_when_their_changes_are_trimmed) {
  run(SetHistory{.config = {.bytes = 1 << 20}});
  const auto revisions = flap(1000, 1000);
  ASSERT_GT(meta().changes_floor, revisions[500]);
  // Each change stores the check and its row in the status index.
  EXPECT_GE(versions(), 2 * meta().changes_count);
  EXPECT_LE(versions(), 3 * meta().changes_count);
  EXPECT_TRUE(in_state(rows, "critical", revisions[900]).starts_with("a=900."));
  for (int i = 0; i < 2000; ++i) set("k", std::to_string(i) + std::string(1000, '.'));
  EXPECT_LE(versions(), 64u);
  expect_consistent(rows);
}

TEST_F(CatalogHistory, an_id_leads_to_the_node_that_had_it) {
  const std::string id = "11111111-1111-1111-1111-111111111111";
  const std::uint64_t nobody = revision();
  const std::uint64_t first = node("first", id).revision;
  const std::uint64_t second = node("second", id).revision;
  run(Deregister{.node = "second"});
  const History kept(rows);
  const auto holder = [&](std::uint64_t then) {
    return find_node_by_id(RowsAtRevision(kept, then), id).value_or(api::Node{}).node;
  };
  EXPECT_EQ(holder(nobody), "");
  EXPECT_EQ(holder(first), "first");
  EXPECT_EQ(holder(second), "second");
  EXPECT_EQ(holder(revision()), "");
}

TEST_F(CatalogHistory, object_changed_and_removed_by_one_command_is_listed_as_it_was) {
  const std::uint64_t then = service("n", "web", "w", {"old"}).revision;
  const api::NodeService changed{.id = "w", .service = "web", .tags = {"new"}};
  const auto op = [&](CatalogVerb verb, std::uint64_t at) {
    return CatalogOp{.verb = verb, .at = at, .service_node = "n", .service = changed};
  };
  ASSERT_TRUE(run(Txn{.catalog_ops = {op(CatalogVerb::set, 0), op(CatalogVerb::remove, 1)}}).done);
  const History kept(rows);
  std::vector<std::string> tags;
  visit_node_services(RowsAtRevision(kept, then), "n", [&](const api::NodeService& instance) {
    tags = instance.tags;
    return true;
  });
  EXPECT_EQ(tags, std::vector<std::string>{"old"});
}

}  // namespace
}  // namespace conclave::daemon
