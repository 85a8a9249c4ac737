#include "daemon/core/store/memtable.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "daemon/core/store/memory_rows.h"

namespace conclave::daemon::memtable_test {
namespace {

struct CountedRows final : ReadRows {
  std::optional<std::string_view> get(std::string_view key) const override { return rows.get(key); }
  void scan(std::string_view from, Visitor visit) const override {
    rows.scan(from, [&](std::string_view key, std::string_view row) {
      ++scanned;
      return visit(key, row);
    });
  }

  MemoryRows rows;
  mutable std::size_t scanned = 0;
};

TEST(Memtable, does_not_pass_the_erased_front_of_a_queue_again_and_again) {
  constexpr std::size_t count = 2000;
  const auto key_of = [](std::size_t number) { return fmt::format("q{:04}", number); };
  CountedRows below;
  for (std::size_t number = 0; number <= count; ++number) below.rows.put(key_of(number), "task");
  Memtable table({}, 0);
  const auto front_at = [&](std::uint32_t batch) {
    std::string front;
    table.scan(batch, below, "q", "q", [&](std::string_view key, std::string_view) {
      front = key;
      return false;
    });
    return front;
  };
  for (std::size_t number = 0; number < count; ++number) {
    table.set(key_of(number), std::nullopt, [] { return std::optional<std::size_t>(4); });
    table.publish({});
    ASSERT_EQ(front_at(table.newest().batch), key_of(number + 1));
  }
  EXPECT_LT(below.scanned, 10 * count);
  EXPECT_EQ(front_at(700), key_of(700));
  table.set("q1000+", "urgent", [] { return std::optional<std::size_t>(); });
  EXPECT_EQ(front_at(table.newest().batch), key_of(count));
  EXPECT_EQ(front_at(table.open_batch()), "q1000+");
}

TEST(Memtable, keeps_one_copy_of_a_row_that_every_command_of_a_batch_rewrites) {
  Memtable table({}, 0);
  for (char c = 'a'; c <= 'z'; ++c)
    table.set("m", std::string(1000, c), [] { return std::optional<std::size_t>(); });
  EXPECT_LT(table.memory_bytes(), 2000U);
  EXPECT_EQ(table.find(table.open_batch(), "m").value(), std::string(1000, 'z'));
}

}  // namespace
}  // namespace conclave::daemon::memtable_test
