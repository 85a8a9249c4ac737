#include "base/run/lru_cache.h"

#include <gtest/gtest.h>

#include <string>

namespace conclave {
namespace {

TEST(LruCache, orders_entries_by_use_and_not_by_peek) {
  LruCache<std::string, int> cache;
  const auto* const first = &cache.insert("a", 1);
  cache.insert("b", 2);
  EXPECT_EQ(cache.peek("a"), first);
  EXPECT_EQ(cache.oldest().first, "a");
  EXPECT_EQ(cache.use("a"), first);
  EXPECT_EQ(cache.oldest().first, "b");

  cache.erase(cache.oldest());
  EXPECT_EQ(cache.use("b"), nullptr);
  EXPECT_EQ(cache.size(), 1U);
  EXPECT_EQ(cache.oldest().second, 1);
}

}  // namespace
}  // namespace conclave
