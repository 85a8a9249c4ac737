#include "daemon/core/snapshot/row_sorter.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>

namespace conclave::daemon {
namespace {

std::string scratch_path() { return testing::TempDir() + "conclave-row-sorter"; }

TEST(RowSorter, many_runs_come_out_as_one_order) {
  RowSorter sorter(scratch_path(), 4096);
  std::map<std::string, std::string> expected;
  std::minstd_rand random(1);
  while (expected.size() < 2000) {
    const std::string key = std::to_string(random());
    // Some rows are longer than the read buffer.
    const std::string row(random() % 50 == 0 ? 200'000 : random() % 100, 'r');
    if (expected.emplace(key, row).second) ASSERT_TRUE(sorter.add(key, row).has_value());
  }
  EXPECT_EQ(sorter.rows(), expected.size());
  const auto rows = sorter.sorted().value();
  for (const auto& [key, row] : expected) {
    ASSERT_TRUE(rows->next().value());
    ASSERT_EQ(rows->key(), key);
    ASSERT_EQ(rows->row(), row);
  }
  EXPECT_FALSE(rows->next().value());
}

TEST(RowSorter, two_rows_with_one_key_are_an_error) {
  RowSorter sorter(scratch_path());
  for (const char* key : {"a", "b", "a"}) ASSERT_TRUE(sorter.add(key, "x").has_value());
  const auto rows = sorter.sorted().value();
  EXPECT_TRUE(rows->next().value());
  EXPECT_FALSE(rows->next().has_value());
}

TEST(RowSorter, empty_input) {
  RowSorter sorter(scratch_path());
  EXPECT_FALSE(sorter.sorted().value()->next().value());
}

}  // namespace
}  // namespace conclave::daemon
