/// Each way in which an answer that was kept ceases to count.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "daemon/access/response_cache.h"

namespace conclave::daemon {
namespace {

std::shared_ptr<const Evaluation> answer_of(std::size_t bytes) {
  Evaluation found;
  found.body.text = std::make_shared<const std::string>(bytes, 'x');
  return std::make_shared<const Evaluation>(std::move(found));
}

class KeptAnswersTest : public testing::Test {
 protected:
  void keep(const std::string& question, Interest interest, std::size_t bytes = 1000,
            std::uint64_t revision = 5) {
    answers.keep({question, nullptr, false}, std::move(interest), answer_of(bytes), revision);
  }
  bool is_kept(const std::string& question, std::uint64_t revision = 5) {
    return answers.find({question, nullptr, false}, revision) != nullptr;
  }

  Metrics metrics;
  ResponseCache answers{5, metrics};
};

TEST_F(KeptAnswersTest, a_change_drops_what_it_would_wake) {
  keep("web", wait_for(TopicKind::service, "Web"));
  keep("db", wait_for(TopicKind::service, "db"));
  keep("both", {.topics = {{TopicKind::service, "web"}, {TopicKind::nodes, ""}}});
  keep("keys", {.topics = {}, .key_prefixes = {"app/"}});
  answers.changed({.revision = 6, .topics = {{TopicKind::service, "web"}, {TopicKind::nodes, ""}}});
  EXPECT_FALSE(is_kept("web", 6));
  EXPECT_FALSE(is_kept("both", 6));
  EXPECT_TRUE(is_kept("db", 6));
  answers.changed({.revision = 7, .topics = {{TopicKind::key, "app/x"}, {TopicKind::key, "b"}}});
  EXPECT_FALSE(is_kept("keys", 7));
  EXPECT_TRUE(is_kept("db", 7));
}

TEST_F(KeptAnswersTest, nothing_counts_while_a_commit_is_seen_that_was_not_told) {
  keep("web", wait_for(TopicKind::service, "web"));
  EXPECT_FALSE(is_kept("web", 6));
  keep("late", wait_for(TopicKind::service, "web"), 1000, 6);
  answers.changed({.revision = 6, .topics = {{TopicKind::key, "other"}}});
  EXPECT_TRUE(is_kept("web", 6));
  EXPECT_FALSE(is_kept("late", 6)) << "it may have been there before the change was told";
}

TEST_F(KeptAnswersTest, a_restore_drops_everything) {
  keep("web", wait_for(TopicKind::service, "web"));
  answers.changed({.revision = 6, .topics = {{TopicKind::restore, ""}}});
  EXPECT_FALSE(is_kept("web", 6));
}

TEST_F(KeptAnswersTest, the_least_recently_asked_for_makes_room) {
  constexpr std::size_t quarter = ResponseCache::bytes_max / 4;
  for (const char* name : {"a", "b", "c"}) keep(name, wait_for(TopicKind::service, name), quarter);
  EXPECT_TRUE(is_kept("a"));
  keep("d", wait_for(TopicKind::service, "d"), quarter);
  EXPECT_TRUE(is_kept("a"));
  EXPECT_FALSE(is_kept("b"));
  EXPECT_TRUE(is_kept("d"));
}

TEST_F(KeptAnswersTest, a_newer_answer_takes_the_place_of_the_old_one) {
  keep("web", wait_for(TopicKind::service, "web"), 1000);
  keep("web", wait_for(TopicKind::service, "web"), 2000);
  EXPECT_EQ(answers.find({"web", nullptr, false}, 5)->body.text->size(), 2000u);
}

TEST_F(KeptAnswersTest, errors_and_small_answers_are_not_kept) {
  keep("small", {}, ResponseCache::body_bytes_min - 1);
  EXPECT_FALSE(is_kept("small"));
  answers.keep({"error", nullptr, false}, {},
               std::make_shared<const Evaluation>(Evaluation::refused({ErrorCode::denied, "no"})),
               5);
  EXPECT_FALSE(is_kept("error"));
}

TEST_F(KeptAnswersTest, it_is_for_those_who_may_see_the_same) {
  const auto view_of = [](api::Level level) {
    return std::make_shared<const api::Permissions>(std::vector<api::Rule>{}, level);
  };
  const RegistryView some = view_of(api::Level::deny);
  const RegistryView other = view_of(api::Level::deny);
  answers.keep({"web", some, true}, {}, answer_of(1000), 5);
  EXPECT_NE(answers.find({"web", some, true}, 5), nullptr);
  EXPECT_EQ(answers.find({"web", some, false}, 5), nullptr) << "he is not told what was left out";
  EXPECT_EQ(answers.find({"web", other, true}, 5), nullptr);
  EXPECT_FALSE(is_kept("web"));
}

}  // namespace
}  // namespace conclave::daemon
