// The store with its write buffer, compared with rows in memory.

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <thread>

#include "base/core/rng.h"
#include "daemon/core/store/memory_rows.h"
#include "tests/unit/daemon_store/store_fixture.h"

namespace conclave::daemon {
namespace {

using RowList = std::vector<std::pair<std::string, std::string>>;

RowList rows_from(const ReadRows& rows, std::string_view from, std::size_t limit = SIZE_MAX) {
  RowList list;
  rows.scan(from, [&](std::string_view key, std::string_view row) {
    list.emplace_back(key, row);
    return list.size() < limit;
  });
  return list;
}

class BufferedStore : public StoreTest {
 protected:
  static constexpr std::uint64_t keys = 2000;

  BufferedStore() {
    options.shared_commit_bytes = 64 << 10;
    options.buffered_tables = "k";
    options.flush_slice_rows = 100;
  }
  static std::string key_of(std::uint64_t number, char table = 'k') {
    return fmt::format("{}{:05}", table, number);
  }
  void write_all(const std::string& row) {
    commit(++index, [&](Rows& rows) {
      for (std::uint64_t n = 0; n < keys; ++n) rows.put(key_of(n), row);
    });
  }
  /// Runs checkpoints to their end.
  void settle() {
    while (step() || main->run_ready() > 0) {
    }
  }

  std::uint64_t index = 0;
};

TEST_F(BufferedStore, matches_a_model_across_flushes_snapshots_and_kills) {
  options.write_buffer_bytes = 150 << 10;
  open();
  Rng rng(7);
  MemoryRows model;
  std::vector<std::pair<std::uint64_t, std::uint64_t>> hashes = {{0, 0}};
  std::optional<GenerationStore::Frozen> frozen;
  RowList when_frozen;
  for (int round = 0; round < 400; ++round) {
    commit(++index, [&](Rows& rows) {
      for (int n = 0; n < 60; ++n) {
        const std::string key = key_of(rng.below(keys), "akkkkkkkkz"[rng.below(10)]);
        ASSERT_EQ(rows.get(key), model.get(key));
        const std::string row =
            fmt::format("{} {:>{}}", index, n, rng.chance(1, 200) ? 5000 : 1 + rng.below(40));
        const bool erases = rng.chance(1, 10);
        for (Rows* to : std::initializer_list<Rows*>{&rows, &model}) {
          erases ? to->erase(key) : to->put(key, row);
        }
      }
    });
    hashes.emplace_back(index, model.state_hash());
    const std::string from = key_of(rng.below(keys), "akz"[rng.below(3)]);
    ASSERT_EQ(rows_from(store->make_reader()->open().rows(), from, 300),
              rows_from(model, from, 300));
    if (rng.chance(1, 2)) step();
    if (rng.chance(1, 4)) main->run_ready();
    if (round % 20 != 0) continue;
    if (frozen)
      std::thread([&] { EXPECT_EQ(rows_from(frozen->snapshot.rows(), ""), when_frozen); }).join();
    frozen = store->freeze();
    when_frozen = rows_from(model, "");
    ASSERT_EQ(frozen->state_hash, model.state_hash());
    ASSERT_EQ(frozen->rows, model.size());
  }
  frozen.reset();
  abandon();
  open();
  const std::uint64_t recovered = store->applied().index;
  EXPECT_GT(recovered, 0U);
  EXPECT_EQ(store->usage().state_hash, hashes.at(recovered).second);
}

TEST_F(BufferedStore, rewrites_reach_lmdb_with_the_next_checkpoint) {
  open();
  write_all("first");
  store->start_checkpoint();
  settle();
  const std::uint64_t file_bytes = store->usage().file_bytes;
  write_all("again");
  EXPECT_EQ(store->make_reader()->open_lasting().rows().get(key_of(7)), "again");
  EXPECT_LE(store->usage().file_bytes, file_bytes + 8 * 4096);

  store->start_checkpoint();
  EXPECT_TRUE(std::ranges::all_of(std::array{0U, 1999U},
                                  [&](auto n) { return get(key_of(n)) == "again"; }));
  put(++index, key_of(0), "during the flush");
  settle();
  abandon();
  open();
  EXPECT_EQ(store->applied().index, index);
  EXPECT_EQ(get(key_of(0)), "during the flush");
  EXPECT_EQ(get(key_of(keys - 1)), "again");
}

TEST_F(BufferedStore, a_kill_during_the_flush_leaves_the_previous_checkpoint) {
  open();
  write_all("first");
  store->start_checkpoint();
  settle();
  write_all("again");
  store->start_checkpoint();
  run_steps();
  abandon();
  open();
  EXPECT_EQ(store->applied().index, 1U);
  EXPECT_EQ(get(key_of(0)), "first");
}

TEST_F(BufferedStore, close_flushes_everything) {
  open();
  write_all("first");
  write_all("again");
  store->close();
  open();
  EXPECT_EQ(get(key_of(keys - 1)), "again");
}

TEST_F(BufferedStore, buffered_growth_counts_towards_the_quota) {
  open();
  write_all("x");
  const std::uint64_t before = store->usage().data_bytes;
  write_all(std::string(101, 'x'));
  EXPECT_EQ(store->usage().data_bytes, before + 100 * keys);
}

TEST_F(BufferedStore, replay_time_starts_a_checkpoint) {
  options.replay_max = Nanos(1);
  open();
  write_all("first");
  settle();
  abandon();
  open();
  EXPECT_EQ(store->applied().index, 1U);
}

}  // namespace
}  // namespace conclave::daemon
