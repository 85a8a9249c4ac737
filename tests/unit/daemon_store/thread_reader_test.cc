// Readers on other threads, compared with rows in memory.

#include <fmt/format.h>

#include <atomic>
#include <deque>
#include <thread>

#include "base/core/rng.h"
#include "base/run/metric_totals.h"
#include "daemon/core/store/memory_rows.h"
#include "daemon/core/store/uncommitted.h"
#include "tests/unit/daemon_store/store_fixture.h"

namespace conclave::daemon::thread_reader_test {
namespace {

using Listed = std::vector<std::pair<std::string, std::string>>;

Listed listed(const ReadRows& rows, const std::string& prefix = "", const std::string& from = "",
              std::size_t limit = SIZE_MAX) {
  Listed list;
  rows.scan_prefix_from(prefix, prefix + from, [&](std::string_view key, std::string_view row) {
    list.emplace_back(key, row);
    return list.size() < limit;
  });
  return list;
}

class ThreadReader : public StoreTest {
 protected:
  ThreadReader() {
    options.shared_commit_bytes = 32 << 10;
    options.buffered_tables = "k";
    options.write_buffer_bytes = 40 << 10;
    options.flush_slice_rows = 20;
  }
  /// Some keys have one byte, and the store holds those rows apart.
  std::string any_key() {
    const std::string table(1, "akkkz"[rng.below(5)]);
    return rng.chance(1, 20) ? table : table + std::to_string(rng.below(200));
  }
  void write_any() {
    commit(++index, [&](Rows& rows) {
      for (std::uint64_t n = rng.below(20); n > 0; --n) {
        const std::string key = any_key();
        const std::string row(rng.chance(1, 100) ? 20'000 : rng.below(60),
                              static_cast<char>(rng.next()));
        const bool erases = rng.chance(1, 4);
        for (Rows* to : std::initializer_list<Rows*>{&rows, &model})
          erases ? to->erase(key) : to->put(key, row);
      }
    });
    if (rng.chance(1, 2)) step();
    if (rng.chance(1, 4)) main->run_ready();
  }
  std::uint64_t lmdb_commits() const { return metrics.totals("consul.store.commit").count; }

  Rng rng{3};
  MemoryRows model;
  std::uint64_t index = 0;
};

TEST_F(ThreadReader, sees_every_batch_and_its_snapshots_never_change) {
  open();
  for (int n = 0; n < 20; ++n) write_any();
  const auto reader = store->make_thread_reader();
  std::deque<std::pair<ReadSnapshot, Listed>> kept;
  for (int round = 0; round < 600; ++round) {
    write_any();
    ReadSnapshot snapshot = reader->open();
    ASSERT_EQ(snapshot.applied().index, index);
    const std::string key = any_key();
    ASSERT_EQ(snapshot.rows().get(key), model.get(key));
    const std::string prefix = any_key().substr(0, rng.below(3));
    const std::string from = rng.chance(1, 2) ? "" : std::to_string(rng.below(10));
    const std::size_t limit = rng.between(1, 100);
    ASSERT_EQ(listed(snapshot.rows(), prefix, from, limit), listed(model, prefix, from, limit));
    if (round % 10 != 0) continue;
    kept.emplace_back(std::move(snapshot), listed(model));
    if (kept.size() < 4) continue;
    ASSERT_EQ(listed(kept.front().first.rows()), kept.front().second);
    kept.pop_front();
  }
  EXPECT_GT(lmdb_commits(), 20U);
}

TEST_F(ThreadReader, does_not_see_a_batch_before_its_commit) {
  open();
  const auto reader = store->make_thread_reader();
  put(1, "k1", "first");
  commit(2, [&](Rows& rows) {
    rows.put("k1", "second");
    rows.put("k2", "new");
    EXPECT_EQ(listed(reader->open().rows()), (Listed{{"k1", "first"}}));
  });
  EXPECT_EQ(listed(reader->open().rows()), (Listed{{"k1", "second"}, {"k2", "new"}}));
}

TEST_F(ThreadReader, causes_no_lmdb_commits) {
  options.shared_commit_bytes = options.write_buffer_bytes = 1 << 20;
  open();
  const auto reader = store->make_thread_reader();
  for (index = 1; index <= 500; ++index) {
    put(index, fmt::format("k{}", index % 50), std::string(100, 'x'));
    EXPECT_EQ(reader->open_lasting().applied().index, index);
  }
  EXPECT_EQ(lmdb_commits(), 0U);
}

TEST_F(ThreadReader, keeps_a_bounded_number_of_versions) {
  options.write_buffer_bytes = 1 << 20;
  open();
  const auto reader = store->make_thread_reader();
  // Buffered rewrites of one row add nothing to LMDB's transaction.
  for (index = 1; index <= 1000; ++index) put(index, "k1", std::string(1000, 'x'));
  EXPECT_GE(lmdb_commits(), 1'000'000 / (4 * options.shared_commit_bytes));
}

TEST(Uncommitted, an_overtaken_reader_finds_no_layer_although_a_snapshot_still_holds_it) {
  Uncommitted uncommitted;
  WriteBuffer buffer;
  std::weak_ptr<const UncommittedLayer> last;
  uncommitted.advance({.transaction = 1}, buffer, {}, [] {});
  const auto held = uncommitted.find({.transaction = 1}, last);
  ASSERT_NE(held, nullptr);
  uncommitted.advance({.transaction = 2}, buffer, {},
                      [&] { EXPECT_EQ(uncommitted.find({.transaction = 1}, last), held); });
  uncommitted.advance({.transaction = 3}, buffer, {},
                      [&] { EXPECT_EQ(uncommitted.find({.transaction = 1}, last), nullptr); });
}

/// Each batch moves a row to another key, and writes its index into a buffered and a held row.
TEST_F(ThreadReader, sees_whole_batches_in_order_while_the_store_commits) {
  options.shared_commit_bytes = 4 << 10;
  open();
  const auto write_next = [&] {
    commit(++index, [&](Rows& rows) {
      rows.erase(fmt::format("a{}", (index - 1) * 7919 % 1000));
      rows.put(fmt::format("a{}", index * 7919 % 1000), fmt::format("{:200}", index));
      for (const char* key : {"k", "k1"}) rows.put(key, fmt::format("{:200}", index));
    });
  };
  write_next();
  std::atomic<std::uint64_t> acknowledged = index;
  std::atomic<int> snapshots = 0;
  std::vector<std::jthread> threads;
  threads.reserve(3);
  for (int n = 0; n < 3; ++n) {
    threads.emplace_back([&, reader = store->make_thread_reader()](const std::stop_token& stop) {
      for (; !stop.stop_requested(); ++snapshots) {
        const std::uint64_t at_least = acknowledged;
        const ReadSnapshot snapshot = reader->open();
        EXPECT_GE(snapshot.applied().index, at_least);
        const Listed rows = listed(snapshot.rows());
        EXPECT_EQ(rows.size(), 3U);
        for (const auto& [key, row] : rows) EXPECT_EQ(std::stoull(row), snapshot.applied().index);
      }
    });
  }
  while ((index < 3000 || snapshots < 3000) && !HasFailure()) {
    write_next();
    acknowledged = index;
    if (index % 500 == 0) store->start_checkpoint();
    step();
    main->run_ready();
  }
}

}  // namespace
}  // namespace conclave::daemon::thread_reader_test
