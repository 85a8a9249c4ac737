#include "daemon/operations/backup/plan.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

namespace conclave::daemon::backup {
namespace {

using std::chrono::seconds;
using Indexes = std::vector<std::uint64_t>;

/// In these tests, entry N is written in second N.
StoredSnapshot snapshot_at(int index, bool fills_gap = false, bool is_complete = true) {
  return {{0, static_cast<std::uint64_t>(index)}, seconds(index), fills_gap, is_complete};
}

StoredIncremental incremental_of(std::uint64_t after, int through) {
  return {{0, static_cast<std::uint64_t>(through)}, after, seconds(through), checksum_of("")};
}

std::vector<std::uint64_t> indexes_of(const std::vector<StoredSnapshot>& snapshots) {
  std::vector<std::uint64_t> indexes;
  indexes.reserve(snapshots.size());
  for (const StoredSnapshot& one : snapshots) indexes.push_back(one.position.index);
  return indexes;
}

std::string why_not(const Inventory& inventory, std::optional<Nanos> target) {
  const auto checked =
      check_reach(reach_of(inventory.snapshots.front(), inventory.incrementals), target, inventory);
  return checked ? "" : checked.error().message;
}

TEST(Layout, names_are_the_documented_ones_and_read_back) {
  const StoredSnapshot snapshot{{1, 42}, Nanos(1'798'341'240'007'000'000), true};
  const StoredIncremental incremental{{1, 50}, 42, snapshot.time, checksum_of("abc"), true};
  EXPECT_EQ(snapshot.folder(), "snapshots/0001-00000000000000000042-20261227T031400.007Z-gap/");
  EXPECT_EQ(incremental.name(),
            "changes/0001-00000000000000000050-00000000000000000042-20261227T031400.007Z-"
            "ba7816bf8f01cfea414140de5dae2223.gz.cms");
  const std::vector<api::StoredObject> objects = {{incremental.name(), 1},
                                                  {incremental.name() + ".bak", 1},
                                                  {"changes/", 0},
                                                  {"changes/notes.txt", 1},
                                                  {snapshot.folder() + manifest_name, 2},
                                                  {snapshot.folder() + "notes.txt", 100},
                                                  {snapshot.folder() + part_name(0, true), 3},
                                                  {"snapshots/1-2-3/manifest.json", 1}};
  const auto incrementals = incrementals_in(objects);
  ASSERT_EQ(incrementals.size(), 1U);
  EXPECT_EQ(incrementals[0].name(), incremental.name());
  const auto snapshots = snapshots_in(objects);
  ASSERT_EQ(snapshots.size(), 1U);
  EXPECT_EQ(snapshots[0].folder(), snapshot.folder());
  EXPECT_TRUE(snapshots[0].is_complete && snapshots[0].is_encrypted);
  EXPECT_EQ(snapshots[0].bytes, 5U);
}

TEST(Plan, incrementals_may_overlap_each_other_and_the_snapshot) {
  const Inventory inventory{{snapshot_at(10)},
                            {incremental_of(2, 5), incremental_of(5, 12), incremental_of(14, 16),
                             incremental_of(11, 20)}};
  EXPECT_EQ(why_not(inventory, std::nullopt), "");
  EXPECT_EQ(windows_of(inventory), (std::vector{Window{seconds(10), seconds(20)}}));
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "the backups end before",
                      why_not(inventory, seconds(21)));
}

/// Entries 0 to 1,000, with a snapshot at 0 and 550. The clock is wrong by `error` from 500 to 600.
Inventory with_wrong_clock(seconds error) {
  const auto time_of = [&](int index) {
    return seconds(index) + (index > 500 && index <= 600 ? error : seconds(0));
  };
  Inventory inventory{{snapshot_at(0), snapshot_at(550)}};
  inventory.snapshots.back().time = time_of(550);
  for (int index = 10; index <= 1000; index += 10) {
    inventory.incrementals.push_back(incremental_of(static_cast<std::uint64_t>(index - 10), index));
    inventory.incrementals.back().until = time_of(index);
  }
  return inventory;
}

TEST(Plan, a_snapshot_from_a_clock_that_was_behind_is_no_basis_for_earlier_moments) {
  const Inventory inventory = with_wrong_clock(seconds(-3600));
  for (int moment = 1; moment <= 1000; ++moment) {
    EXPECT_EQ(is_backdated(inventory.snapshots.back(), seconds(moment), inventory), moment <= 500)
        << moment;
  }
}

TEST(Plan, no_snapshot_is_backdated_by_a_clock_that_was_right_or_ahead) {
  for (const seconds error : {seconds(0), seconds(200), seconds(3600)}) {
    Inventory inventory = with_wrong_clock(error);
    inventory.snapshots.push_back(snapshot_at(610));
    for (const StoredSnapshot& snapshot : inventory.snapshots) {
      for (int moment = 1; moment <= 1000; ++moment)
        EXPECT_FALSE(is_backdated(snapshot, seconds(moment), inventory)) << moment;
    }
  }
}

TEST(Plan, a_gap_is_named_with_the_moments_around_it) {
  const Inventory inventory{
      {snapshot_at(10), snapshot_at(30), snapshot_at(35)},
      {incremental_of(10, 15), incremental_of(20, 25), incremental_of(30, 40)}};
  EXPECT_EQ(why_not(inventory, seconds(15)), "");
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "log entries 16 to 20 are missing",
                      why_not(inventory, std::nullopt));
  EXPECT_PRED_FORMAT2(testing::IsSubstring,
                      "is 1970-01-01T00:00:15Z, and the next one is 1970-01-01T00:00:30Z",
                      why_not(inventory, seconds(22)));
  EXPECT_EQ(windows_of(inventory),
            (std::vector{Window{seconds(10), seconds(15)}, Window{seconds(30), seconds(40)}}));
}

TEST(Plan, incrementals_of_another_epoch_do_not_continue_a_snapshot) {
  Inventory inventory{{snapshot_at(10)}, {incremental_of(10, 15)}};
  inventory.incrementals[0].through.epoch = 1;
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "after log entry 10 are missing",
                      why_not(inventory, std::nullopt));
}

TEST(Retention, deletes_by_count_and_by_age_but_never_the_newest) {
  const std::vector all = {snapshot_at(1), snapshot_at(2), snapshot_at(3), snapshot_at(4)};
  EXPECT_EQ(indexes_of(plan_pruning(all, {3}, seconds(5)).expired), (Indexes{1}));
  EXPECT_EQ(indexes_of(plan_pruning(all, {3, seconds(2)}, seconds(5)).kept), (Indexes{3, 4}));
  EXPECT_EQ(indexes_of(plan_pruning(all, {3, seconds(2)}, seconds(99)).kept), (Indexes{4}));
}

TEST(Retention, an_unfinished_snapshot_displaces_nothing) {
  const Pruning plan = plan_pruning(
      {snapshot_at(1, false, false), snapshot_at(2), snapshot_at(3, false, false)}, {1}, {});
  EXPECT_EQ(indexes_of(plan.kept), (Indexes{2}));
  EXPECT_EQ(indexes_of(plan.expired), (Indexes{1}));
}

TEST(Retention, snapshots_for_gaps_do_not_push_out_scheduled_ones) {
  const Pruning plan =
      plan_pruning({snapshot_at(1, true), snapshot_at(2), snapshot_at(3), snapshot_at(4, true),
                    snapshot_at(5, true), snapshot_at(6, true)},
                   {2}, {});
  EXPECT_EQ(indexes_of(plan.kept), (Indexes{2, 3, 5, 6}));
}

TEST(Retention, spans_the_scheduled_time_with_few_snapshots_however_many_are_requested) {
  constexpr int interval = 10;
  for (int count = 1; count <= 5; ++count) {
    const Retention retention{static_cast<std::uint64_t>(count), {}, seconds(interval)};
    for (int distance = 1; distance <= interval; ++distance) {
      std::vector<StoredSnapshot> kept;
      for (int now = 1; now < 30 * interval; now += distance) {
        kept.push_back(snapshot_at(now));
        kept = plan_pruning(kept, retention, seconds(now)).kept;
        ASSERT_LE(kept.front().time, seconds(std::max(1, now - (count - 1) * interval)));
        ASSERT_GT(kept.front().time, seconds(now - (count + 1) * interval));
        ASSERT_LE(std::ssize(kept), distance == interval ? count : 2 * count);
      }
    }
  }
}

TEST(Retention, keeps_the_incrementals_that_add_changes_or_time) {
  StoredIncremental idle = incremental_of(10, 10);
  EXPECT_TRUE(is_before(idle, snapshot_at(10)));
  idle.until = seconds(70);
  EXPECT_FALSE(is_before(idle, snapshot_at(10)));
  EXPECT_FALSE(is_before(incremental_of(5, 11), snapshot_at(10)));
}

}  // namespace
}  // namespace conclave::daemon::backup
