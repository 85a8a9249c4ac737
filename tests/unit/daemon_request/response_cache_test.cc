/// Tests each way in which a cached response is invalidated.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "daemon/core/request/response_cache.h"

namespace conclave::daemon {
namespace {

std::shared_ptr<const Evaluation> answer_of(std::size_t bytes) {
  Evaluation found;
  found.body.text = std::make_shared<const std::string>(bytes, 'x');
  return std::make_shared<const Evaluation>(std::move(found));
}

class ResponseCacheTest : public testing::Test {
 protected:
  void insert(const std::string& question, Interest interest, std::size_t bytes = 1000,
              std::uint64_t revision = 5) {
    answers.insert({question, nullptr, false}, std::move(interest), answer_of(bytes), revision);
  }
  bool is_cached(const std::string& question, std::uint64_t revision = 5) {
    return answers.find({question, nullptr, false}, revision) != nullptr;
  }

  Metrics metrics;
  ResponseCache answers{5, metrics};
};

TEST_F(ResponseCacheTest, change_invalidates_the_entries_it_would_wake) {
  insert("web", wait_for(TopicKind::service, "Web"));
  insert("db", wait_for(TopicKind::service, "db"));
  insert("both", {.topics = {{TopicKind::service, "web"}, {TopicKind::nodes, ""}}});
  insert("keys", {.topics = {}, .key_prefixes = {"app/"}});
  answers.changed({.revision = 6, .topics = {{TopicKind::service, "web"}, {TopicKind::nodes, ""}}});
  EXPECT_FALSE(is_cached("web", 6));
  EXPECT_FALSE(is_cached("both", 6));
  EXPECT_TRUE(is_cached("db", 6));
  answers.changed({.revision = 7, .topics = {{TopicKind::key, "app/x"}, {TopicKind::key, "b"}}});
  EXPECT_FALSE(is_cached("keys", 7));
  EXPECT_TRUE(is_cached("db", 7));
}

TEST_F(ResponseCacheTest, cache_is_bypassed_until_a_visible_commit_is_published) {
  insert("web", wait_for(TopicKind::service, "web"));
  EXPECT_FALSE(is_cached("web", 6));
  insert("late", wait_for(TopicKind::service, "web"), 1000, 6);
  answers.changed({.revision = 6, .topics = {{TopicKind::key, "other"}}});
  EXPECT_TRUE(is_cached("web", 6));
  EXPECT_FALSE(is_cached("late", 6)) << "it may have been there before the change was told";
}

TEST_F(ResponseCacheTest, a_restore_drops_everything) {
  insert("web", wait_for(TopicKind::service, "web"));
  answers.changed({.revision = 6, .topics = {{TopicKind::restore, ""}}});
  EXPECT_FALSE(is_cached("web", 6));
}

TEST_F(ResponseCacheTest, least_recently_used_entry_is_evicted) {
  constexpr std::size_t quarter = ResponseCache::bytes_max / 4;
  for (const char* name : {"a", "b", "c"})
    insert(name, wait_for(TopicKind::service, name), quarter);
  EXPECT_TRUE(is_cached("a"));
  insert("d", wait_for(TopicKind::service, "d"), quarter);
  EXPECT_TRUE(is_cached("a"));
  EXPECT_FALSE(is_cached("b"));
  EXPECT_TRUE(is_cached("d"));
}

TEST_F(ResponseCacheTest, newer_response_replaces_the_old_one) {
  insert("web", wait_for(TopicKind::service, "web"), 1000);
  insert("web", wait_for(TopicKind::service, "web"), 2000);
  EXPECT_EQ(answers.find({"web", nullptr, false}, 5)->body.text->size(), 2000u);
}

TEST_F(ResponseCacheTest, errors_and_small_responses_are_not_cached) {
  insert("small", {}, ResponseCache::body_bytes_min - 1);
  EXPECT_FALSE(is_cached("small"));
  answers.insert({"error", nullptr, false}, {},
                 std::make_shared<const Evaluation>(Evaluation::refused({ErrorCode::denied, "no"})),
                 5);
  EXPECT_FALSE(is_cached("error"));
}

TEST_F(ResponseCacheTest, entries_are_shared_only_between_equal_permissions) {
  const auto view_of = [](api::Level level) {
    return std::make_shared<const api::Permissions>(std::vector<api::Rule>{}, level);
  };
  const RegistryView some = view_of(api::Level::deny);
  const RegistryView other = view_of(api::Level::deny);
  answers.insert({"web", some, true}, {}, answer_of(1000), 5);
  EXPECT_NE(answers.find({"web", some, true}, 5), nullptr);
  EXPECT_EQ(answers.find({"web", some, false}, 5), nullptr)
      << "an anonymous client is not told what was left out";
  EXPECT_EQ(answers.find({"web", other, true}, 5), nullptr);
  EXPECT_FALSE(is_cached("web"));
}

}  // namespace
}  // namespace conclave::daemon
