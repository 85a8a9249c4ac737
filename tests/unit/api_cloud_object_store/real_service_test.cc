// The S3 store against a real service. Skipped unless CONCLAVE_TEST_S3 is a
// destination with a prefix that nothing else uses; credentials come from the environment.

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <algorithm>

#include "api/cloud/object_store/object_store.h"
#include "base/run/environment.h"
#include "base/run/random.h"

namespace conclave::api {
namespace {

TEST(RealS3Service, stores_lists_and_removes) {
  if (variable("CONCLAVE_TEST_S3").empty()) GTEST_SKIP() << "CONCLAVE_TEST_S3 is not set";
  const auto store = open_object_store({.destination = variable("CONCLAVE_TEST_S3")}).value();
  const auto before = store->list("", "");
  ASSERT_TRUE(before) << before.error().message;
  ASSERT_TRUE(before->empty());

  std::vector<StoredObject> all = {{"a b/c+d", 1},  {"a b/ü/日本", 0},     {"a b-c", 2},
                                   {"a%20b/x", 3},  {"q?&=#;<>'\"/x", 4},  {"z/large", 64 << 20},
                                   {"many.txt", 5}, {"many/0500/below", 6}};
  for (int nth = 0; nth < 1100; ++nth) all.push_back({fmt::format("many/{:04}.x", nth), 8});
  std::ranges::sort(all, {}, &StoredObject::name);
  for (const StoredObject& object : all) {
    const std::string bytes = random_bytes(object.size);
    const auto done = store->put(object.name, bytes);
    ASSERT_TRUE(done) << done.error().message;
    EXPECT_TRUE(store->get(object.name) == bytes) << object.name;
  }

  for (const std::string prefix : {"", "many/", "a b/", "a%20b/", "q?&=#;<>'\"/", "none/"}) {
    for (const std::string after :
         {"", "a b/c+d", "many/", "many/0010.x", "many/05", "many/0500/a", "zz"}) {
      std::vector<StoredObject> expected = all;
      std::erase_if(expected, [&](const StoredObject& object) {
        return !object.name.starts_with(prefix) || object.name <= after;
      });
      const auto listed = store->list(prefix, after);
      ASSERT_TRUE(listed) << listed.error().message;
      EXPECT_TRUE(*listed == expected) << fmt::format(
          "{} after {}: {} objects instead of {}", prefix, after, listed->size(), expected.size());
    }
  }
  EXPECT_EQ(store->folders(""),
            (std::vector<std::string>{"a b", "a%20b", "many", "q?&=#;<>'\"", "z"}));
  EXPECT_EQ(store->folders("a b/"), std::vector<std::string>{"ü"});
  EXPECT_EQ(store->folders("many/"), std::vector<std::string>{"0500"});

  for (const StoredObject& object : all) EXPECT_TRUE(store->remove(object.name));
  EXPECT_TRUE(store->remove("a b-c"));
  EXPECT_EQ(store->get("a b-c").error().code, ErrorCode::not_found);
  EXPECT_EQ(store->list("", ""), std::vector<StoredObject>{});
}

}  // namespace
}  // namespace conclave::api
