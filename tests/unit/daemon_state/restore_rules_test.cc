/// The rules that hold for every way of replacing a state: counters rise, and no lock gets a second
/// holder.

#include <algorithm>
#include <vector>

#include "api/model/lock_keys.h"
#include "base/core/rng.h"
#include "daemon/core/state/restore/restamping.h"
#include "daemon/core/tables/deadlines.h"
#include "daemon/core/tables/sessions.h"
#include "tests/unit/daemon_state/machine.h"

namespace conclave::daemon::restore_rules_test {
namespace {

using namespace std::chrono_literals;

TEST(Counters, rise_through_any_order_of_restores_and_rebuilds) {
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    Rng rng(seed);
    std::uint64_t floor = revision_floor_at(1'800'000'000s);
    // A new cluster, or one with imported zxids that are years ahead of the clock.
    std::uint64_t counter = seed % 2 == 0 ? 1 : (20'000 + rng.below(10'000)) << 32;
    std::vector<std::uint64_t> backups = {counter};
    for (int step = 0; step < 50; ++step) {
      const std::uint64_t microseconds = 2'000'000 + rng.below(3'600'000'000);
      floor += microseconds;
      counter += rng.below(microseconds / 2);
      if (rng.below(2) == 0) backups.push_back(counter);
      const std::uint64_t backup = backups[rng.below(backups.size())];
      const bool is_in_place = rng.below(2) == 0;
      const std::uint64_t next =
          counter_after(is_in_place ? std::max(counter, backup) : backup, floor);
      ASSERT_GT(next, counter) << "seed " << seed << ", step " << step;
      ASSERT_LT(next, 1ull << 53);
      counter = next;
    }
  }
}

TEST(Counters, a_clock_that_is_a_little_behind_causes_no_leap) {
  const std::uint64_t floor = revision_floor_at(1'800'000'000s);
  const std::uint64_t latest = floor + 5'000'000;
  EXPECT_GT(counter_after(latest, floor), latest);
  EXPECT_LT(counter_after(latest, floor), latest + 2'000'000);
}

class Grace : public Machine {
 protected:
  Grace() {
    run(SetFeatureLevel{restore_rules_level});
    node("n");
  }

  void timed_session(std::string id, std::string ttl) {
    ASSERT_TRUE(run(SessionCreate{.session = {.id = std::move(id),
                                              .node = "n",
                                              .lock_delay = 5s,
                                              .ttl = std::move(ttl)}})
                    .done);
  }

  void restore(const MemoryRows& snapshot, RestoreRules rules = {.knows_holders = true}) {
    RestoreBasis basis = restore_basis(rows, now_ms, rules);
    basis.revision_floor = revision() + 1000;
    Restamping stamping(basis);
    MemoryRows restored;
    snapshot.scan("", [&](std::string_view key, std::string_view row) {
      if (const auto stamped = stamping.row(key, row).value()) restored.put(key, *stamped);
      return true;
    });
    for (const auto& [key, row] : stamping.aftermath()) restored.put(key, row);
    rows = std::move(restored);
  }

  void pass(std::uint64_t ms) {
    now_ms += ms;
    run(EndOverdue{});
  }

  std::uint64_t left_ms(LockKind kind) {
    return grace_end_ms(rows, kind).value_or(now_ms) - now_ms;
  }
};

TEST_F(Grace, a_lock_taken_since_is_withheld_for_its_ttl_and_lock_delay) {
  timed_session("other", "10s");
  const MemoryRows snapshot = rows;
  timed_session("holder", "30s");
  ASSERT_TRUE(lock("k", "holder").done);
  restore(snapshot);
  EXPECT_EQ(next_deadline_ms(rows), now_ms + 35'000);
  pass(34'999);
  EXPECT_FALSE(lock("k", "other").done);
  EXPECT_TRUE(set("plain", "1").done);
  EXPECT_TRUE(run(TakeLock{.locks = {"fair"}, .ttl_ms = 1000}).done);
  pass(1);
  EXPECT_TRUE(lock("k", "other").done);
}

TEST_F(Grace, there_is_none_if_the_snapshot_has_every_holder) {
  timed_session("holder", "30s");
  lock("k", "holder");
  const MemoryRows snapshot = rows;
  restore(snapshot);
  EXPECT_EQ(first_grace_end_ms(rows), std::nullopt);
  EXPECT_EQ(entry("k").session, "holder");
}

TEST_F(Grace, a_second_restore_does_not_end_it_unless_the_operator_says_so) {
  const MemoryRows snapshot = rows;
  timed_session("holder", "30s");
  lock("k", "holder");
  restore(snapshot);
  pass(10'000);
  restore(snapshot);
  EXPECT_EQ(left_ms(LockKind::session), 25'000u);
  restore(snapshot, {.knows_holders = true, .has_grace = true});
  EXPECT_EQ(first_grace_end_ms(rows), std::nullopt);
}

TEST_F(Grace, a_lock_released_since_does_not_come_back) {
  timed_session("lives", "30s");
  session("ends", "n");
  lock("released", "lives");
  lock("orphan", "ends");
  const MemoryRows snapshot = rows;
  unlock("released", "lives");
  end("ends");
  restore(snapshot);
  EXPECT_EQ(entry("released").session, "");
  EXPECT_FALSE(rows.get(kv_by_session_key("lives", "released")));
  EXPECT_EQ(find_session(rows, "ends")->ttl, "10s") << "no client renews it, so it ends";
}

TEST_F(Grace, a_semaphore_takes_no_new_holder_but_loses_one) {
  const std::string first(36, 'a');
  const std::string second(36, 'b');
  const auto list = [&](const std::string& holders) {
    const std::uint64_t index = exists("s/.lock") ? entry("s/.lock").modify_index : 0;
    return run(KvOp{.verb = KvVerb::cas,
                    .key = "s/.lock",
                    .value = {holders},
                    .flags = api::semaphore_flags,
                    .index = index})
        .done;
  };
  timed_session(first, "10s");
  run(KvOp{
      .verb = KvVerb::lock, .key = "s/" + first, .flags = api::semaphore_flags, .session = first});
  ASSERT_TRUE(list('"' + first + '"'));
  restore(MemoryRows(rows));
  EXPECT_FALSE(list('"' + first + "\",\"" + second + '"'));
  EXPECT_TRUE(list("{}"));
}

TEST_F(Grace, a_rebuild_withholds_every_kind_and_then_serves_the_waiters) {
  timed_session("seen", "40s");
  const MemoryRows snapshot = rows;
  restore(snapshot, {});
  EXPECT_EQ(left_ms(LockKind::session), 45'000u) << "as long as the longest lease in the snapshot";
  for (const LockKind kind : {LockKind::fair, LockKind::etcd, LockKind::zookeeper})
    EXPECT_EQ(left_ms(kind), unknown_grace_ms_min);
  const Outcome waiter = run(TakeLock{.locks = {"fair"}, .ttl_ms = 60'000, .waits_by = "seen"});
  ASSERT_FALSE(waiter.done);
  pass(unknown_grace_ms_min);
  EXPECT_TRUE(find_holder(rows, "fair", waiter.fence));
}

TEST_F(Grace, a_file_of_consul_withholds_nothing_in_the_other_keyspaces) {
  restore(MemoryRows(rows), {.is_consul_format = true});
  EXPECT_TRUE(is_withheld(rows, LockKind::session));
  EXPECT_FALSE(is_withheld(rows, LockKind::etcd));
  EXPECT_FALSE(is_withheld(rows, LockKind::zookeeper));
}

}  // namespace
}  // namespace conclave::daemon::restore_rules_test
