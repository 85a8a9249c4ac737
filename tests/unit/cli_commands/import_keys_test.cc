#include "cli/commands/import/consul/import_keys.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace conclave::cli {
namespace {

using Keys = std::vector<std::string>;
using Groups = std::vector<KeyGroup>;

TEST(GroupKeys, few_keys_are_one_request) {
  EXPECT_EQ(group_keys(Keys{}, 2), Groups{});
  EXPECT_EQ(group_keys(Keys{"a"}, 2), (Groups{{"a"}}));
  EXPECT_EQ(group_keys(Keys{"app/a", "app/b"}, 2), (Groups{{"app/"}}));
}

TEST(GroupKeys, many_keys_are_split_by_prefix) {
  EXPECT_EQ(group_keys(Keys{"app/a", "app/b", "app/c1", "app/c2", "z"}, 2),
            (Groups{{"app/a"}, {"app/b"}, {"app/c"}, {"z"}}));
}

TEST(GroupKeys, key_that_is_a_prefix_of_others_is_read_alone) {
  EXPECT_EQ(group_keys(Keys{"a", "a/1", "a/2", "a/3"}, 3), (Groups{{"a", true}, {"a/"}}));
}

}  // namespace
}  // namespace conclave::cli
