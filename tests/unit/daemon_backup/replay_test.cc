// From the state machine through the change log and incremental backups to a rebuilt snapshot file.

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "api/codec/gzip.h"
#include "base/core/rng.h"
#include "daemon/core/snapshot/backup_rows.h"
#include "daemon/core/snapshot/snapshot_output.h"
#include "daemon/core/state/state_machine.h"
#include "daemon/core/store/memory_rows.h"
#include "daemon/core/store/row_frame.h"
#include "daemon/operations/backup/change_log.h"
#include "daemon/operations/backup/state_file.h"

namespace conclave::daemon::backup {
namespace {

using RowMap = std::map<std::string, std::string>;

struct ReplayTest : testing::Test {
  ReplayTest() {
    initialise_state(rows);
    run(SetFeatureLevel{supported_feature_level});
    run(ChangeBackups{.schedule = api::BackupSchedule{.destination = "/backups"}});
    log.begin(index, 0);
  }

  void run(CommandBody body) {
    ++index;
    const ApplyTime time{index * 1000, std::chrono::seconds(index)};
    ChangeSet changes;
    apply(Command{.body = std::move(body), .request_id = {}}, time, log.observe(rows), changes);
    log.entry_applied(index, time);
    record_time(time, rows);
  }
  void write(KvVerb verb, std::string key, std::string value = {}) {
    KvOp op;
    op.verb = verb;
    op.key = std::move(key);
    op.value = {std::move(value)};
    run(std::move(op));
  }

  RowMap backup_of_state() const {
    RowMap kept;
    std::string scratch;
    rows.scan("", [&](std::string_view key, std::string_view row) {
      if (const auto as_kept = backup_row(key, row, scratch)) kept.emplace(key, *as_kept);
      return true;
    });
    return kept;
  }

  static Descriptor file_of(const RowMap& state) {
    const std::string path = testing::TempDir() + "/backup-test-" + std::to_string(::getpid());
    SnapshotHeader header{.applied = {1, 1}, .rows = state.size(), .configuration = {}};
    for (const auto& [key, row] : state) header.state_hash += row_hash(key, row);
    const auto output = SnapshotOutput::begin(path, header).value();
    for (const auto& [key, row] : state) output->add(key, row);
    EXPECT_TRUE(output->finish());
    Descriptor file = open_file(path, O_RDONLY).value();
    ::unlink(path.c_str());
    return file;
  }

  static RowMap replayed(const RowMap& base, const std::vector<std::string>& incrementals) {
    StateFile state(testing::TempDir(), file_of(base), 4096);
    for (const std::string& incremental : incrementals) {
      const auto changes = decode_incremental(incremental).value();
      for (const Change& change : changes) EXPECT_TRUE(state.apply(change));
    }
    EXPECT_TRUE(state.finish());
    auto reader = SnapshotReader::read(state.release(), "state").value();
    RowMap result;
    while (reader.next().value()) result.emplace(reader.key(), reader.row());
    return result;
  }

  std::string ship(std::size_t bytes) {
    const ChangeLog::Cut cut = log.cut(bytes);
    log.drop_through(cut.through);
    return encode_incremental(cut.changes);
  }

  MemoryRows rows;
  ChangeLog log{system_clock(), 64 << 10};
  std::uint64_t index = 0;
};

TEST_F(ReplayTest, a_snapshot_with_its_incrementals_equals_a_later_snapshot) {
  Rng rng(39);
  const RowMap base = backup_of_state();
  std::vector<std::string> incrementals;
  for (int round = 0; round < 10; ++round) {
    for (int i = 0; i < 30; ++i) {
      const std::string key = "k/" + std::to_string(rng.below(40));
      write(rng.below(4) == 0 ? KvVerb::remove_tree : KvVerb::set, key, std::to_string(index));
      if (rng.below(40) == 0) run(PurgeHistory{key, false});
    }
    write(KvVerb::set, "round", std::to_string(round));
    while (log.after() < log.through()) incrementals.push_back(ship(1000));
  }
  EXPECT_GT(incrementals.size(), 20U);
  EXPECT_EQ(replayed(base, incrementals), backup_of_state());
}

TEST_F(ReplayTest, a_value_that_was_purged_before_it_was_shipped_is_in_no_incremental) {
  const RowMap base = backup_of_state();
  write(KvVerb::set, "first", "kept");
  write(KvVerb::set, "password", "hunter2");
  write(KvVerb::set, "password", "rotated");
  run(PurgeHistory{"password", false});
  const std::string incremental = ship(1);
  const auto changes = decode_incremental(incremental).value();
  ASSERT_EQ(changes.size(), 2U);
  EXPECT_EQ(changes[0].rows, "");
  EXPECT_FALSE(changes[1].rows.contains("hunter2"));
  EXPECT_EQ(replayed(base, {incremental}), backup_of_state());
}

TEST_F(ReplayTest, a_purge_is_announced_while_it_is_applied) {
  int purges = 0;
  log.on_purge([&] { ++purges; });
  write(KvVerb::set, "password", "hunter2");
  write(KvVerb::remove, "password");
  EXPECT_EQ(purges, 0);
  run(PurgeHistory{"password", false});
  EXPECT_EQ(purges, 1);
  write(KvVerb::set, "later", "kept");
  EXPECT_EQ(purges, 1);
}

TEST_F(ReplayTest, changes_before_a_restore_are_kept_until_they_are_purged) {
  write(KvVerb::set, "a", "1");
  log.state_replaced(++index);
  EXPECT_EQ(log.before_restore().value_or(ChangeLog::Cut{}).changes.size(), 1U);
  run(PurgeHistory{"a", false});
  EXPECT_FALSE(log.before_restore());
  log.state_replaced(index + 10);
  EXPECT_FALSE(log.before_restore()) << "a snapshot from the leader skips entries";
}

TEST_F(ReplayTest, a_full_log_drops_its_oldest_changes_and_says_so) {
  const std::uint64_t began = log.after();
  for (int i = 0; i < 100; ++i) write(KvVerb::set, "k", std::string(1000, static_cast<char>(i)));
  EXPECT_LE(log.bytes(), 64U << 10);
  EXPECT_GT(log.after(), began);
  EXPECT_EQ(log.cut(1).changes.front()->index, log.after() + 1);
}

TEST_F(ReplayTest, a_damaged_incremental_is_refused_or_read_without_harm) {
  write(KvVerb::set, "a", "1");
  write(KvVerb::remove, "a");
  const std::string incremental = ship(1 << 20);
  for (std::size_t size = 0; size < incremental.size(); ++size)
    EXPECT_FALSE(decode_incremental(incremental.substr(0, size))) << size;
  EXPECT_FALSE(decode_incremental(incremental + "x"));

  std::string_view packed = incremental;
  const std::string plain = api::GzipReader().read(packed, 1 << 20).value_or("");
  for (std::size_t at = 0; at < plain.size(); ++at) {
    std::string changed = plain;
    changed[at] = static_cast<char>(~changed[at]);
    const auto read = decode_incremental(api::gzip(changed));
    const bool is_in_format_number = at >= 8 && at < 12;
    EXPECT_TRUE(at >= 12 || !read) << at;
    if (!read) {
      EXPECT_EQ(read.error().code, is_in_format_number ? ErrorCode::failed : ErrorCode::corrupt);
    }
  }
}

}  // namespace
}  // namespace conclave::daemon::backup
