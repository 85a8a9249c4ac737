#include "daemon/services/stream/selection.h"

#include <gtest/gtest.h>

#include "api/query/stream_position.h"

namespace conclave::daemon {
namespace {

const ObjectKind& kind(std::string_view name) {
  for (const ObjectKind& one : all_kinds()) {
    if (one.name == name) return one;
  }
  ADD_FAILURE() << name;
  return all_kinds().front();
}

Selection selection(const std::vector<std::string>& on, std::string_view filter = "") {
  auto parsed = Selection::parse(on, filter);
  EXPECT_TRUE(parsed.has_value());
  return std::move(*parsed);
}

std::string error(const std::vector<std::string>& on, std::string_view filter = "") {
  const auto parsed = Selection::parse(on, filter);
  return parsed ? "" : parsed.error().message;
}

TEST(Selection, everything_is_the_default) {
  const Selection all = selection({});
  for (const ObjectKind& one : all_kinds()) EXPECT_TRUE(all.has_any(one)) << one.name;
  EXPECT_TRUE(all.names("kv:"));
}

TEST(Selection, trailing_star_matches_a_prefix) {
  const Selection some = selection({"kv:app/*", "service:Web", "lock"});
  EXPECT_TRUE(some.names("kv:app/"));
  EXPECT_FALSE(some.names("kv:app"));
  EXPECT_TRUE(some.names("service:web"));
  EXPECT_FALSE(some.names("service:web2"));
  EXPECT_TRUE(some.names("lock:any"));
  EXPECT_FALSE(some.has_any(kind("node")));
}

TEST(Selection, filter_skips_kinds_without_the_field) {
  const Selection critical = selection({}, "Status == critical");
  EXPECT_TRUE(critical.has_any(kind("check")));
  EXPECT_TRUE(critical.has_any(kind("member")));
  EXPECT_FALSE(critical.has_any(kind("kv")));
}

TEST(Selection, invalid_selections_are_refused_with_a_message) {
  EXPECT_EQ(error({"keys"}),
            "Invalid value for ?on: \"keys\" does not begin with one of kv, service, check, node, "
            "session, lock, member");
  EXPECT_NE(error({"kv"}, "Port == 80"), "");
  EXPECT_NE(error({}, "Nothing == 80"), "");
  EXPECT_EQ(error(std::vector<std::string>(257, "kv")), "?on can be repeated 256 times at most");
}

TEST(Selection, only_rows_below_a_common_prefix_are_scanned) {
  EXPECT_EQ(selection({"kv:app/a/*", "kv:app/b", "service"}).common_prefix(kind("kv")), "app/");
  EXPECT_EQ(selection({"kv:app/a/*", "kv"}).common_prefix(kind("kv")), "");
  EXPECT_EQ(selection({"kv:app/a"}).common_prefix(kind("kv")), "app/a");
  EXPECT_EQ(selection({}).common_prefix(kind("kv")), "");
}

TEST(StreamPosition, texts) {
  EXPECT_EQ(api::to_text({42}), "42");
  EXPECT_EQ(api::to_text({42, 3}), "42-3");
  EXPECT_EQ(api::parse_position("42"), StreamPosition{42});
  EXPECT_EQ(api::parse_position("42-3"), (StreamPosition{42, 3}));
  for (const char* wrong : {"", "-", "42-", "-3", "4x", "42-4294967295", "42-3-1"}) {
    EXPECT_EQ(api::parse_position(wrong), std::nullopt) << wrong;
  }
  EXPECT_LT((StreamPosition{42, 3}), StreamPosition{42});
}

}  // namespace
}  // namespace conclave::daemon
