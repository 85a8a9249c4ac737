// What keeps the state in bounds: reaping, kept requests, the changes table; and members and the
// feature level.

#include "base/core/rng.h"
#include "daemon/core/tables/changes.h"
#include "daemon/core/tables/history/history.h"
#include "daemon/core/tables/members.h"
#include "daemon/core/tables/requests.h"
#include "daemon/core/tables/row.h"
#include "daemon/core/tables/single_rows.h"
#include "tests/unit/daemon_state/counted_rows.h"
#include "tests/unit/daemon_state/machine.h"

namespace conclave::daemon {
namespace {

TEST(InitialState, is_written_once) {
  MemoryRows rows;
  initialise_state(rows);
  const MemoryRows before = rows;
  initialise_state(rows);  // As a server does that ended between its first checkpoint and entry.
  EXPECT_EQ(rows, before);
  EXPECT_EQ(read_meta(rows).revision, 1u);
}

class Reaping : public Machine {};

TEST_F(Reaping, forgets_tombstones_through_a_revision_and_raises_the_floor) {
  set("a/1", "x");
  set("a/2", "x");
  const std::uint64_t first = kv(KvVerb::remove, "a/1").revision;
  const std::uint64_t second = kv(KvVerb::remove, "a/2").revision;
  EXPECT_TRUE(run(ReapTombstones{first}).done);
  EXPECT_EQ(meta().index_floor, first);
  EXPECT_EQ(newest_tombstone(rows, "a/1"), 0u);
  EXPECT_EQ(newest_tombstone(rows, "a/"), second);
  EXPECT_EQ(meta().kv_index, second);
  EXPECT_TRUE(changes.topics.empty());
}

TEST_F(Reaping, says_when_there_is_more) {
  for (int i = 0; i < 1500; ++i) set("a/" + std::to_string(i), "x");
  finish(kv(KvVerb::remove_tree, ""));
  EXPECT_FALSE(run(ReapTombstones{revision()}).done);
  EXPECT_TRUE(run(ReapTombstones{revision()}).done);
  EXPECT_EQ(newest_tombstone(rows, ""), 0u);
}

TEST_F(Reaping, without_tombstones_changes_nothing) {
  set("a", "x");
  const MemoryRows before = rows;
  EXPECT_TRUE(run(ReapTombstones{revision()}).done);
  EXPECT_EQ(rows, before);
}

class Requests : public Machine {};

TEST_F(Requests, second_arrival_is_answered_and_not_applied) {
  const Outcome first = run(KvOp{.verb = KvVerb::set, .key = "a", .value = {"1"}}, "r1");
  set("a", "2");
  const MemoryRows before = rows;
  EXPECT_EQ(run(KvOp{.verb = KvVerb::set, .key = "a", .value = {"1"}}, "r1"), first);
  EXPECT_EQ(rows, before);
  EXPECT_TRUE(changes.topics.empty());
  EXPECT_EQ(entry("a").value.data, "2");
}

TEST_F(Requests, refusals_are_kept_too) {
  EXPECT_FALSE(run(KvOp{.verb = KvVerb::cas, .key = "a", .index = 9}, "r1").done);
  EXPECT_EQ(revision(), 1u);
  EXPECT_FALSE(run(KvOp{.verb = KvVerb::cas, .key = "a", .index = 0}, "r1").done);
}

TEST_F(Requests, oldest_are_forgotten_by_number_and_age) {
  for (std::uint64_t i = 0; i < requests_max + 10; ++i) {
    run(KvOp{.verb = KvVerb::set, .key = "a"}, "r" + std::to_string(i));
  }
  EXPECT_EQ(meta().requests_count, requests_max);
  EXPECT_FALSE(rows.get(request_key("r9")));
  EXPECT_TRUE(rows.get(request_key("r10")));
  now_ms += request_age_ms_max + 1;
  run(KvOp{.verb = KvVerb::set, .key = "a"}, "late");
  EXPECT_LT(meta().requests_count, requests_max);
  EXPECT_TRUE(rows.get(request_key("late")));
}

TEST_F(Requests, outcome_too_large_is_kept_as_an_error) {
  set("a", std::string(request_outcome_bytes_max, 'v'));
  const Txn reading{{KvOp{.verb = KvVerb::get, .key = "a"}}};
  EXPECT_TRUE(run(reading, "r1").done);
  EXPECT_NE(run(reading, "r1").error, "");
}

class MemberTable : public Machine {
 protected:
  static api::Member alive(std::uint64_t status = 1) {
    return {.id = "i", .name = "Node", .address = "10.0.0.1", .status = status};
  }
};

TEST_F(MemberTable, member_is_written_once_and_dated_by_its_status) {
  const Outcome first = run(MemberUpdate{.member = alive()});
  EXPECT_TRUE(woke(TopicKind::members));
  const MemoryRows before = rows;
  EXPECT_TRUE(run(MemberUpdate{.member = alive()}).done);
  EXPECT_EQ(rows, before);

  api::Member moved = alive();
  moved.address = "10.0.0.2";
  const Outcome second = run(MemberUpdate{.member = moved});
  EXPECT_EQ(find_member(rows, "node")->since, first.revision);
  EXPECT_EQ(find_member(rows, "node")->modify_index, second.revision);
  const Outcome third = run(MemberUpdate{.member = alive(3)});
  EXPECT_EQ(find_member(rows, "NODE")->since, third.revision);
  EXPECT_EQ(meta().members_index, third.revision);
}

TEST_F(MemberTable, status_is_dated_in_cluster_time) {
  now_ms = 5;
  run(MemberUpdate{.member = alive()});
  now_ms = 9;
  api::Member moved = alive();
  moved.address = "10.0.0.2";
  run(MemberUpdate{.member = moved});
  EXPECT_EQ(find_member(rows, "node")->since_time_ms, 5u);
  run(MemberUpdate{.member = alive(4)});
  EXPECT_EQ(find_member(rows, "node")->since_time_ms, 9u);
}

TEST_F(MemberTable, member_is_removed) {
  run(MemberUpdate{.member = alive()});
  EXPECT_TRUE(run(MemberUpdate{.member = alive(), .remove = true}).done);
  EXPECT_FALSE(find_member(rows, "node"));
  const MemoryRows before = rows;
  EXPECT_TRUE(run(MemberUpdate{.member = alive(), .remove = true}).done);
  EXPECT_EQ(rows, before);
  EXPECT_EQ(run(MemberUpdate{}).error, "Must provide member name");
}

class Autopilot : public Machine {};

TEST_F(Autopilot, configuration_is_written_whole_and_compared_and_set) {
  EXPECT_FALSE(read_autopilot(rows));
  EXPECT_FALSE(run(SetAutopilot{.cas = true, .index = 1}).done);
  const Outcome first = run(SetAutopilot{.config = {.min_quorum = 3}, .cas = true});
  EXPECT_TRUE(first.done);
  EXPECT_EQ(read_autopilot(rows)->create_index, first.revision);
  const MemoryRows before = rows;
  EXPECT_FALSE(run(SetAutopilot{.cas = true}).done);
  EXPECT_TRUE(run(SetAutopilot{.config = {.min_quorum = 3}}).done);
  EXPECT_EQ(rows, before);
  const Outcome second =
      run(SetAutopilot{.config = {.min_quorum = 5}, .cas = true, .index = first.revision});
  EXPECT_TRUE(second.done);
  EXPECT_EQ(read_autopilot(rows)->min_quorum, 5u);
  EXPECT_EQ(read_autopilot(rows)->create_index, first.revision);
  EXPECT_EQ(read_autopilot(rows)->modify_index, second.revision);
}

class Security : public Machine {};

TEST_F(Security, is_written_only_by_those_who_saw_the_last_change) {
  EXPECT_FALSE(read_security(rows));
  EXPECT_FALSE(run(SetSecurity{{.modify_index = 1}}).done);
  const Outcome first = run(SetSecurity{{.step = api::SecurityStep::certified}});
  EXPECT_TRUE(first.done);
  EXPECT_FALSE(run(SetSecurity{{.step = api::SecurityStep::closed}}).done);
  EXPECT_EQ(read_security(rows)->step, api::SecurityStep::certified);
  const Outcome second = run(SetSecurity{{.step = api::SecurityStep::encrypted,
                                          .revoked = {{.node = "a", .before = 1}, {.node = "b"}},
                                          .modify_index = first.revision}});
  EXPECT_TRUE(second.done);
  EXPECT_EQ(read_security(rows)->step, api::SecurityStep::encrypted);
  EXPECT_EQ(read_security(rows)->revoked[0].before, 1u);
  EXPECT_EQ(read_security(rows)->revoked[1].before, second.revision);
  EXPECT_EQ(read_security(rows)->create_index, first.revision);
  EXPECT_EQ(read_security(rows)->modify_index, second.revision);
}

class Levels : public Machine {};

TEST_F(Levels, feature_level_rises_and_never_falls) {
  EXPECT_EQ(feature_level(rows), 1u);
  run(SetFeatureLevel{3});
  EXPECT_EQ(feature_level(rows), 3u);
  run(SetFeatureLevel{2});
  EXPECT_EQ(feature_level(rows), 3u);
  EXPECT_EQ(revision(), 2u);
}

TEST_F(Levels, cluster_time_never_goes_back) {
  record_time({.cluster_time_ms = 50}, rows);
  record_time({.cluster_time_ms = 40}, rows);
  EXPECT_EQ(stored_cluster_time_ms(rows), 50u);
}

class Changes : public Machine {
 protected:
  struct Seen {
    std::string key;
    std::string row;
  };
  std::vector<Seen> all() {
    std::vector<Seen> seen;
    rows.scan_prefix(table_key(Table::changes), [&](std::string_view key, std::string_view row) {
      seen.push_back({std::string(key), std::string(row)});
      return true;
    });
    return seen;
  }
};

TEST_F(Changes, every_object_is_recorded_with_its_row) {
  run(Txn{{KvOp{.verb = KvVerb::set, .key = "a", .value = {"1"}},
           KvOp{.verb = KvVerb::set, .key = "b"}, KvOp{.verb = KvVerb::remove, .key = "a"}}});
  const auto seen = all();
  ASSERT_EQ(seen.size(), 3u);
  for (std::uint32_t i = 0; i < 3; ++i) EXPECT_EQ(seen[i].key, change_key(2, i));
  const auto put = decode_row<ChangeRow>(seen[1].row);
  EXPECT_EQ(put.op, ChangeOp::put);
  EXPECT_EQ(put.name, "b");
  EXPECT_EQ(put.key, kv_key("b"));
  EXPECT_EQ(put.row, *rows.get(kv_key("b")));
  const auto erased = decode_row<ChangeRow>(seen[2].row);
  EXPECT_EQ(erased.op, ChangeOp::erase);
  EXPECT_EQ(erased.row, "");
}

TEST_F(Changes, oldest_are_trimmed_by_bytes) {
  const std::string value(512 * 1024, 'v');
  for (int i = 0; i < 64; ++i) set("k", value + std::to_string(i));
  std::uint64_t bytes = 0;
  const auto seen = all();
  for (const Seen& one : seen) bytes += one.key.size() + one.row.size();
  EXPECT_EQ(meta().changes_count, seen.size());
  EXPECT_EQ(meta().changes_bytes, bytes);
  EXPECT_LE(bytes, changes_bytes_max + changes_bytes_max / 64 + value.size());
  EXPECT_EQ(change_revision(seen.front().key), meta().changes_floor + 1);
}

TEST_F(Changes, oldest_are_trimmed_by_number) {
  for (std::uint64_t i = 0; i < changes_count_max + 200; ++i) {
    set("k", std::to_string(i));
  }
  EXPECT_LE(meta().changes_count, changes_count_max + 64);
  EXPECT_EQ(all().size(), meta().changes_count);
  EXPECT_GT(meta().changes_floor, 100u);
}

class KeyHistory : public Changes {
 protected:
  KeyHistory() { run(SetFeatureLevel{history_level}); }

  ChangeRow newest() { return decode_row<ChangeRow>(*rows.get(change_key(revision(), 0))); }
  /// Every index row leads to a change of its key, and none is missing.
  void expect_index() {
    std::size_t indexed = 0;
    rows.scan_prefix(table_key(Table::changes), [&](std::string_view key, std::string_view row) {
      const auto change = decode_row<ChangeRow>(row);
      const std::uint64_t at = change_revision(key);
      if (at <= meta().changes_floor || !index_row(change, {at})) return true;
      EXPECT_TRUE(rows.get(key_version_key(change.op, change.key, at)));
      ++indexed;
      return true;
    });
    rows.scan_prefix(table_key(Table::key_versions),
                     [&](std::string_view, std::string_view) { return indexed-- > 0; });
    EXPECT_EQ(indexed, 0u);
  }
};

TEST_F(KeyHistory, changes_say_what_was_there_and_who_made_them) {
  set("a", "1");
  EXPECT_EQ(newest().old_row, "");
  const std::string before(*rows.get(kv_key("a")));
  apply({.body = KvOp{.key = "a", .value = {"2"}}, .by = "10.0.0.7"},
        {.cluster_time_ms = 1, .wall_time = std::chrono::milliseconds(5)}, rows, changes);
  EXPECT_EQ(newest().old_row, before);
  EXPECT_EQ(newest().by, "10.0.0.7");
  EXPECT_EQ(newest().time_ms, 5u);
}

TEST_F(KeyHistory, stores_each_value_once_and_finds_it_for_every_change) {
  run(SetFeatureLevel{supported_feature_level});
  Rng rng(3);
  std::vector<std::string> written;
  for (int n = 0; n < 300; ++n) {
    Txn txn;
    for (std::uint64_t ops = rng.between(1, 4); ops > 0; --ops) {
      KvOp op{.key = std::to_string(rng.below(3))};
      if (rng.chance(1, 5)) {
        op.verb = KvVerb::remove;
      } else {
        op.value.data = written.emplace_back("value <" + std::to_string(written.size()) + ">");
      }
      txn.ops.push_back(op);
    }
    run(txn);
  }
  std::vector<std::string> found;
  for (const auto& [key, row] : all()) {
    const auto change = decode_row<ChangeRow>(row);
    if (change.op == ChangeOp::erase) continue;
    const auto whole =
        row_written_by(rows, change, {change_revision(key), load_u32_be(key.data() + 9)});
    ASSERT_TRUE(whole);
    found.emplace_back(decode_row<KvView>(*whole).value);
  }
  EXPECT_EQ(found, written);

  std::size_t copies = 0;
  rows.scan("", [&](std::string_view, std::string_view row) {
    for (std::size_t at = 0; (at = row.find("value <", at)) != std::string::npos; ++at) ++copies;
    return true;
  });
  EXPECT_EQ(copies, written.size());
}

TEST_F(KeyHistory, is_trimmed_by_bytes_with_its_index) {
  run(SetHistory{.config = {.bytes = 1 << 20}});
  const std::string value(1000, 'v');
  for (const std::uint64_t level : {history_level, version_chains_level}) {
    run(SetFeatureLevel{level});
    const std::uint64_t before = revision();
    for (int i = 0; i < 2000; ++i) {
      const std::string key = "k" + std::to_string(i % 7);
      if (i % 25 == 0) kv(KvVerb::remove, key);
      set(key, value + std::to_string(i));
    }
    EXPECT_LE(meta().changes_bytes, (1 << 20) + (1 << 15));
    EXPECT_GT(meta().changes_floor, before + 1000);
    expect_index();
  }
}

TEST_F(KeyHistory, any_version_of_a_key_is_found_in_few_steps) {
  run(SetFeatureLevel{version_chains_level});
  std::vector<std::uint64_t> revisions;
  for (int round = 0; round < 100; ++round) {
    Txn txn;  // Each time at another place.
    for (int i = 0; i < 30; ++i) {
      txn.ops.push_back(
          {.key = std::to_string((i + round) % 30), .value = {std::to_string(round)}});
    }
    revisions.push_back(run(std::move(txn)).revision);
  }
  const CountedRows counted(rows);
  const History kept(counted);
  for (std::size_t round = 0; round < revisions.size(); ++round) {
    counted.count = 0;
    const RowsAtRevision past(kept, revisions[round]);
    EXPECT_EQ(find_kv(past, "7").value_or(KvView{}).value, std::to_string(round));
    // The entry, a row of the index unless its own trail is long enough, and one change.
    EXPECT_LE(counted.count, round >= 96 ? 2 : 3) << round;
  }
  // If it is gone, its deletion is found and read first.
  kv(KvVerb::remove, "7");
  counted.count = 0;
  EXPECT_EQ(find_kv(RowsAtRevision(kept, revisions[20]), "7").value_or(KvView{}).value, "20");
  EXPECT_EQ(counted.count, 5);
}

TEST_F(KeyHistory, keys_that_were_written_together_are_listed_without_the_index) {
  run(SetFeatureLevel{version_chains_level});
  std::vector<std::uint64_t> revisions;
  for (int round = 0; round < 30; ++round) {
    Txn txn;
    for (int i = 10; i < 60; ++i) {
      // One is left out every other time, so that its neighbour's change is the wrong one.
      if (i == 30 && round % 2 == 1) continue;
      txn.ops.push_back({.key = std::to_string(i), .value = {std::to_string(round)}});
    }
    revisions.push_back(run(std::move(txn)).revision);
  }
  const CountedRows counted(rows);
  const History kept(counted);
  for (const std::size_t round : {4u, 5u}) {
    counted.count = 0;
    visit_kv(RowsAtRevision(kept, revisions[round]), "", [&](const KvView& entry) {
      EXPECT_EQ(entry.value, std::to_string(entry.key == "30" ? 4 : round)) << entry.key;
      return true;
    });
    EXPECT_GE(counted.count, 2 * 50);
    EXPECT_LE(counted.count, 2 * 50 + 12);
  }
}

TEST_F(KeyHistory, is_trimmed_by_age) {
  run(SetHistory{.config = {.age = std::chrono::seconds(10)}});
  ChangeSet all;
  for (int second = 0; second < 1000; ++second) {
    apply({.body = KvOp{.key = "a", .value = {std::to_string(second)}}},
          {.cluster_time_ms = 1, .wall_time = std::chrono::seconds(second)}, rows, all);
  }
  EXPECT_LE(meta().changes_count, 10u + 64u);
  EXPECT_GE(meta().changes_count, 10u);
  expect_index();
}

TEST_F(KeyHistory, leaves_out_values_that_are_not_to_be_kept) {
  run(SetHistory{.config = {.without_values = {"secret/"}}});
  set("secret/a", "1");
  set("secret/a", "2");
  EXPECT_TRUE(newest().without_values);
  EXPECT_EQ(decode_row<KvView>(newest().row).value, "");
  EXPECT_EQ(decode_row<KvView>(newest().old_row).value, "");
  EXPECT_EQ(entry("secret/a").value.data, "2");
  set("open", "1");
  EXPECT_EQ(decode_row<KvView>(newest().row).value, "1");
}

TEST_F(KeyHistory, settings_are_written_by_those_who_saw_the_last_ones) {
  const Outcome first = run(SetHistory{.config = {.age = Nanos(5)}, .cas = true});
  EXPECT_TRUE(first.done);
  EXPECT_FALSE(run(SetHistory{.config = {}, .cas = true}).done);
  EXPECT_TRUE(run(SetHistory{.config = {}, .cas = true, .index = first.revision}).done);
  EXPECT_EQ(meta().history_index, revision());
}

}  // namespace
}  // namespace conclave::daemon
