/// Simulated clusters with faults: the real host, core and state machine; everything else is
/// simulated from a seed.
///
///   SIM_SEEDS=20000   number of seeds (default 54)
///   SIM_SECONDS=600   instead: run for this many seconds
///   SIM_FIRST=1       the first seed
///   SIM_JOBS=2        number of processes
///   SIM_QUEUES=1      with clients of locks and queues in every seed, and not in every other one
///   SIM_ETCD=1        with etcd clients in every seed; 2: also with a large delete
///   SIM_ZOOKEEPER=1   with ZooKeeper clients in every seed
///   SIM_MOVES=600     number of seeds of servers that change their addresses (default 36)
///   SIM_SICKNESS=999  number of seeds of sick disks and links (default 24)
///   SIM_FORGETTING=99 number of seeds of disks that forget (default 16)
///   SIM_DIFFERING=50  number of seeds in which one server applies differently (default 3)
///   SIM_TRACE=1       print every message that arrives, and what servers become
///   SIM_HASHES=1      print the trace hashes that are pinned below as they are now
/// A failure prints its seed; `SIM_FIRST=<seed> SIM_SEEDS=1` runs it alone. Seeds that once found
/// something are in `regressions` below.

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <chrono>

#include "tests/simulation/sim/mutant.h"
#include "tests/simulation/sim/seeds.h"

namespace conclave::sim {
namespace {

class Stopwatch {
 public:
  double seconds() const {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin_).count();
  }

 private:
  const std::chrono::steady_clock::time_point begin_ = std::chrono::steady_clock::now();
};

TEST(Simulation, seeds_that_once_found_something_hold) {
  Totals totals;
  const std::uint64_t regressions[] = {
      1008,    // Entries in flight to a follower were lost, then compacted: it never caught up
               // again.
      74,      // A server demoted by an entry that the others lacked neither campaigned nor let
               // them win, so no leader was elected.
      1463,    // A follower with half of a snapshot waited for the rest although a later leader had
      1638,    // only an older one.
      70058,   // A demoted voter was promoted again at once, based on its earlier progress
               // as a learner, although its disk was lost.
      208699,  // The sole voter of an uncommitted configuration became leader as soon as it
               // started, during the lease of the leader that had removed itself.
      102262,  // A leader that was deposed and re-elected continued from the time of entries that
      105182,  // were never committed, so lock-delays expired at once.
      106325, 200617, 205231,
      104457,  // An expiry that another leader's entry had overwritten was proposed again,
      107566,  // although it was decided in an earlier term.
      300447,
      203154,    // Simulator bug: a learner was promoted before the loss of its disk was noticed.
      4001934,   // Simulator bug: it destroyed a disk that a membership change needed, because
                 // it consulted a deposed leader that did not know of the change.
      77120707,  // A pre-vote waited for a hung disk until a leader had overwritten the log.
  };
  for (const std::uint64_t seed : regressions) {
    EXPECT_EQ(run_seed(seed, totals), "") << "seed " << seed;
  }
  // Simulator bug: it took the term of a copy for that of the original, whose disk was slow.
  EXPECT_TRUE(run_seeds({.first = 290109101, .count = 1}, totals));
}

TEST(Simulation, what_befalls_all_servers_at_once_costs_no_data) {
  Totals totals;
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    EXPECT_EQ(run_seed(seed, totals, {.shared_cause_at = 20 * seconds}), "") << "seed " << seed;
  }
}

/// Not every seed leads to a quarantine, because in some the faulty server loses its disk before
/// any verification runs.
TEST(Simulation, verification_heals_a_difference_in_apply) {
  mutate(Mutant::apply_differs);
  Totals totals;
  for (std::uint64_t seed = 1; seed <= setting("SIM_DIFFERING", 3); ++seed) {
    EXPECT_EQ(run_seed(seed, totals, {.quiet_time = 120 * seconds}), "") << "seed " << seed;
  }
  // In this seed, the faulty server is one of only two voters when it learns that its state
  // differs.
  EXPECT_EQ(run_seed(46, totals, {.quiet_time = 120 * seconds}), "");
  // Simulator bug: it destroyed a second disk of four just before the quarantine.
  EXPECT_EQ(run_seed(47, totals, {.quiet_time = 120 * seconds}), "");
  mutate(Mutant::none);
  EXPECT_GE(totals.percent_of_runs("quarantines"), 50U);
}

/// A seed gives the same run in every build and on every machine. An intended change of behaviour
/// changes these hashes; SIM_HASHES=1 prints the new ones.
TEST(Simulation, the_same_seed_is_the_same_run) {
  struct Pinned {
    std::uint64_t seed;
    std::uint64_t hash;
  };
  constexpr Pinned pinned[] = {
      {7, 0x2fd7820058131efa}, {8, 0x1ca4544428a236f6}, {9, 0x2b37f7f6084d7cde}};
  for (const Pinned& one : pinned) {
    World world(one.seed);
    world.run();
    if (setting("SIM_HASHES", 0) != 0) {
      fmt::print("{{{}, 0x{:016x}}},\n", one.seed, world.trace_hash());
    } else {
      EXPECT_EQ(world.trace_hash(), one.hash) << "seed " << one.seed;
    }
  }
}

/// One of three servers is down and another restarts at a new address, or all of them move, or a
/// server starts from a copy of another's data directory.
TEST(Simulation, a_majority_has_a_leader_wherever_its_servers_are) {
  const std::uint64_t first = setting("SIM_FIRST", 1);
  Totals totals;
  const Stopwatch watch;
  for (std::uint64_t seed = first; seed < first + setting("SIM_MOVES", 36); ++seed) {
    ASSERT_EQ(run_moves(seed, totals), "") << "seed " << seed;
  }
  totals.print(watch.seconds());
}

TEST(Simulation, a_sick_server_never_stops_a_healthy_majority) {
  const std::uint64_t first = setting("SIM_FIRST", 1);
  Totals totals;
  const Stopwatch watch;
  for (std::uint64_t seed = first; seed < first + setting("SIM_SICKNESS", 24); ++seed) {
    EXPECT_EQ(run_sickness(seed, totals), "") << "seed " << seed;
  }
  totals.print(watch.seconds());
}

TEST(Simulation, a_disk_that_forgets_loses_no_acknowledged_write) {
  const std::uint64_t first = setting("SIM_FIRST", 1);
  Totals totals;
  const Stopwatch watch;
  for (std::uint64_t seed = first; seed < first + setting("SIM_FORGETTING", 16); ++seed) {
    EXPECT_EQ(run_forgetting(seed, totals), "") << "seed " << seed;
  }
  totals.print(watch.seconds());
}

TEST(Simulation, holds_whatever_happens) {
  const std::uint64_t time = setting("SIM_SECONDS", 0);
  const SeedRange range{setting("SIM_FIRST", 1000), setting("SIM_SEEDS", time == 0 ? 54 : 0), time,
                        setting("SIM_JOBS", 1)};
  Totals totals;
  const Stopwatch watch;
  EXPECT_TRUE(run_seeds(range, totals));
  totals.print(watch.seconds());
  if (totals.runs < 50) return;
  for (const char* name :
       {"leader changes", "log truncations", "snapshot installs", "configuration changes",
        "damaged logs", "session expiries", "lock hand-overs after a crash", "reads of the log",
        "locks with a queue", "tasks done", "etcd transactions", "etcd ranges", "etcd events",
        "etcd lease expiries", "verifications amid faults", "hand-overs",
        "applies ahead of the log"}) {
    EXPECT_GE(totals.percent_of_runs(name), 5U) << name;
  }
  for (const auto& [name, count] : totals.counts) {
    if (!name.starts_with("ZooKeeper")) continue;
    EXPECT_GE(totals.percent_of_runs(name), 5U) << name;
  }
  // These two cases are rare: each occurs in 4 % of 10,000 seeds. Only a quarter of the seeds have
  // etcd clients.
  for (const char* name : {"etcd pending revisions", "etcd watches compacted"}) {
    EXPECT_GT(totals.percent_of_runs(name), 0U) << name;
  }
}

}  // namespace
}  // namespace conclave::sim
