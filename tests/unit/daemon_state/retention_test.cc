// Prefix retention: prefixes whose history is retained longer than the rest.

#include <map>

#include "base/core/rng.h"
#include "daemon/core/tables/history/history.h"
#include "daemon/core/tables/history/retention.h"
#include "daemon/core/tables/key.h"
#include "tests/unit/daemon_state/consistency.h"
#include "tests/unit/daemon_state/machine.h"

namespace conclave::daemon {
namespace {

using namespace std::chrono_literals;
using Values = std::map<std::string, std::string>;

Values values_below(const ReadRows& rows, std::string_view prefix) {
  Values values;
  visit_kv(rows, prefix, [&](const KvView& entry) {
    values.emplace(entry.key, entry.value);
    return true;
  });
  return values;
}

class PrefixRetentionTest : public Machine {
 protected:
  PrefixRetentionTest() { tick(SetFeatureLevel{supported_feature_level}); }

  /// Runs a command and advances the clock by one second.
  std::uint64_t tick(CommandBody body) {
    changes = {};
    return apply({.body = std::move(body)}, {.wall_time = wall_ += 1s}, rows, changes).revision;
  }
  void keep(std::vector<api::PrefixHistory> prefixes) {
    tick(SetHistory{.config = {.bytes = 2000, .prefixes = std::move(prefixes)}});
  }
  std::uint64_t write(std::string key, std::string value) {
    return tick(KvOp{.key = std::move(key), .value = {std::move(value)}});
  }
  void chatter(int count = 100) {
    for (int i = 0; i < count; ++i) write("noise", std::to_string(revision()));
  }
  std::string value_at(const std::string& key, std::uint64_t then) {
    const History kept(rows, key);
    return kept.check(then) ? values_below(RowsAtRevision(kept, then), key)[key] : "not kept";
  }

  Nanos wall_{};
};

TEST_F(PrefixRetentionTest, busy_keys_do_not_evict_the_history_of_a_retained_prefix) {
  keep({{.prefix = "app/"}});
  write("other", "1");
  const std::uint64_t then = write("app/a", "1");
  write("other", "2");
  write("app/a", "2");
  chatter();
  EXPECT_EQ(value_at("app/a", then), "1");
  EXPECT_EQ(value_at("other", then), "not kept");
  EXPECT_FALSE(History(rows, "app").check(then)) << "that may be other keys, too";
  EXPECT_FALSE(History(rows).check(then));
}

TEST_F(PrefixRetentionTest, time_before_the_first_retained_change_is_found) {
  keep({});
  write("app/a", "good");
  chatter();
  keep({{.prefix = "app/"}});
  chatter();
  const std::uint64_t then_ms = to_unix_ms(wall_);
  chatter();
  write("app/a", "bad");
  chatter();
  const History kept(rows, "app/");
  const auto then = kept.revision_at(then_ms);
  ASSERT_TRUE(then);
  EXPECT_EQ(value_at("app/a", *then), "good");
  EXPECT_FALSE(kept.revision_at(5000)) << "that was gone before";
}

TEST_F(PrefixRetentionTest, each_prefix_has_its_own_size_and_age_limit) {
  keep({{.prefix = "small/", .bytes = 500}, {.prefix = "young/", .age = 300s}, {.prefix = "z/"}});
  std::vector<std::uint64_t> rounds;
  for (int i = 0; i < 20; ++i) {
    for (const char* key : {"small/a", "young/a", "z/a"}) write(key, std::to_string(i));
    rounds.push_back(revision());
  }
  chatter();
  EXPECT_EQ(value_at("small/a", rounds[0]), "not kept");
  EXPECT_EQ(value_at("small/a", rounds[17]), "17");
  EXPECT_EQ(value_at("young/a", rounds[0]), "0");
  chatter(300);
  EXPECT_EQ(value_at("young/a", rounds[0]), "0") << "the time of a write may be wrong";
  tick(TrimHistory{});
  EXPECT_EQ(value_at("young/a", rounds[18]), "not kept");
  EXPECT_EQ(value_at("young/a", rounds[19]), "19");
  EXPECT_EQ(value_at("z/a", rounds[0]), "0");
}

TEST_F(PrefixRetentionTest, removed_prefix_is_cleaned_up_incrementally_and_completely) {
  keep({{.prefix = "app/"}});
  for (int i = 0; i < 1000; ++i) write("app/a", std::to_string(i));
  keep({});
  chatter(1);
  EXPECT_EQ(read_retained_prefixes(rows).size(), 1u);
  chatter();
  EXPECT_EQ(read_retained_prefixes(rows).size(), 0u);
  rows.scan_prefix(key_versions_below(ChangeOp::put, kv_key("app/")),
                   [](std::string_view, std::string_view) {
                     ADD_FAILURE() << "a row of the index is left";
                     return false;
                   });
  expect_consistent(rows);
}

TEST_F(PrefixRetentionTest, reported_history_is_correct_under_random_key_and_setting_changes) {
  const std::vector<std::vector<api::PrefixHistory>> settings = {
      {},
      {{.prefix = "a/"}},
      {{.prefix = "a/", .bytes = 4000}, {.prefix = "b/", .age = 90s}},
      {{.prefix = "a/1"}, {.prefix = "b/"}}};
  Rng rng(1);
  std::map<std::uint64_t, std::map<std::string, Values>> states;
  int from_shelves = 0;
  for (int i = 0; i < 1500; ++i) {
    if (rng.chance(1, 60)) keep(settings[rng.below(settings.size())]);
    if (i % 64 == 0) tick(TrimHistory{});
    Txn txn;
    for (std::uint64_t left = rng.between(1, 4); left > 0; --left) {
      txn.ops.push_back({.verb = rng.chance(1, 4) ? KvVerb::remove : KvVerb::set,
                         .key = std::string{"abc"[rng.below(3)], '/', "012"[rng.below(3)]},
                         .value = {std::to_string(rng.below(1000))}});
    }
    const std::uint64_t now = tick(std::move(txn));
    for (const char* prefix : {"a/", "a/1", "b/"}) {
      states[now][prefix] = values_below(rows, prefix);
      const History kept(rows, prefix);
      auto& [then, state] = *states.lower_bound(kept.floor() + rng.below(now - kept.floor() + 1));
      ASSERT_EQ(values_below(RowsAtRevision(kept, then), prefix), state[prefix])
          << then << " at " << now;
      from_shelves += then < kept.meta().changes_floor ? 1 : 0;
    }
    if (i % 100 == 0) expect_consistent(rows);
  }
  EXPECT_GT(from_shelves, 500);
}

}  // namespace
}  // namespace conclave::daemon
