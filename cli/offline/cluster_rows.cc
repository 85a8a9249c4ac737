#include "cli/offline/cluster_rows.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <ranges>
#include <utility>

#include "base/core/printable.h"
#include "base/core/utc.h"
#include "cli/offline/backup_state.h"
#include "daemon/core/snapshot/access_rows.h"
#include "daemon/core/tables/registry.h"

namespace conclave::cli {
namespace {

using daemon::Table;

constexpr Table cluster_tables[] = {Table::time,    Table::security,  Table::federation,
                                    Table::members, Table::once_jobs, Table::etcd_summary};
constexpr std::pair<Table, std::string_view> counted_tables[] = {
    {Table::kv, "keys"}, {Table::etcd_keys, "etcd keys"}, {Table::znodes, "ZooKeeper nodes"}};

Table table_with(std::string_view key) { return static_cast<Table>(key.front()); }

bool is_about_access(Table table) { return table == Table::meta || daemon::holds_access(table); }

std::string describe_counts(const std::map<Table, std::uint64_t>& counts) {
  std::vector<std::string> parts;
  for (const auto& [table, name] : counted_tables) {
    if (counts.contains(table)) parts.push_back(fmt::format("{} ({})", name, counts.at(table)));
  }
  return fmt::format("{}", fmt::join(parts, ", "));
}

class RowsWithAccess final : public daemon::RowSource {
 public:
  RowsWithAccess(std::unique_ptr<daemon::RowSource> rows, const daemon::ReadRows& access)
      : rows_(std::move(rows)) {
    daemon::access_rows_of(access).scan({}, [&](std::string_view key, std::string_view row) {
      access_.emplace_back(key, row);
      return true;
    });
  }

  Result<bool> next() override {
    if (is_access_) {
      ++at_;
    } else {
      CONCLAVE_TRY(advance());
    }
    is_access_ = at_ < access_.size() && (!has_row_ || access_[at_].first < rows_->key());
    return is_access_ || has_row_;
  }
  std::string_view key() const override { return is_access_ ? access_[at_].first : rows_->key(); }
  std::string_view row() const override { return is_access_ ? access_[at_].second : rows_->row(); }

 private:
  Result<void> advance() {
    for (;;) {
      CONCLAVE_TRY_ASSIGN(has_row_, rows_->next());
      if (!has_row_ || !is_about_access(table_with(rows_->key()))) return {};
    }
  }

  const std::unique_ptr<daemon::RowSource> rows_;
  daemon::RowList access_;
  std::size_t at_ = 0;
  bool has_row_ = false;
  bool is_access_ = false;  ///< The current row is access_[at_].
};

}  // namespace

Result<daemon::SnapshotReader> SavedCluster::reader() const {
  Descriptor copy(::dup(file.get()));
  if (!copy) return fail_errno("read", "the snapshot", errno);
  return daemon::SnapshotReader::read(std::move(copy), "the snapshot");
}

Result<SavedCluster> SavedCluster::read(Descriptor file) {
  SavedCluster saved{std::move(file)};
  CONCLAVE_TRY_ASSIGN(daemon::SnapshotReader reader, saved.reader());
  const daemon::RestoreBasis any_state;
  daemon::Restamping check(any_state);
  std::map<Table, std::uint64_t> counts;
  for (;;) {
    CONCLAVE_TRY_ASSIGN(const bool more, reader.next());
    if (!more) break;
    CONCLAVE_TRY(check.row(reader.key(), reader.row()));
    const Table table = table_with(reader.key());
    ++counts[table];
    if (is_about_access(table) || std::ranges::count(cluster_tables, table) > 0)
      saved.rows.put(reader.key(), reader.row());
  }
  if (!check.saw_meta()) return fail(ErrorCode::corrupt, "the snapshot contains no state");
  saved.contents = describe_counts(counts);
  return saved;
}

Result<SavedCluster> saved_cluster_at(Terminal& terminal, ClusterBackups& backups,
                                      std::optional<Nanos> moment) {
  daemon::backup::BuiltState state;
  CONCLAVE_TRY(read_backups(terminal, backups, [&](auto& reading) -> Result<void> {
    CONCLAVE_TRY_ASSIGN(state, build_state(reading, moment));
    return {};
  }));
  return SavedCluster::read(std::move(state.file));
}

Result<SavedCluster> newest_in_backups(Terminal& terminal, ClusterBackups& backups) {
  Result<SavedCluster> latest = saved_cluster_at(terminal, backups, std::nullopt);
  if (latest) return latest;
  for (const auto& snapshot : std::views::reverse(backups.inventory.snapshots)) {
    Result<SavedCluster> earlier = saved_cluster_at(terminal, backups, snapshot.time);
    if (!earlier) continue;
    terminal.err << fmt::format("Warning: revocations after {} may be undone: {}\n",
                                format_utc(snapshot.time), printable(latest.error().message));
    return earlier;
  }
  return latest;
}

Result<std::optional<daemon::backup::ClusterSecrets>> newest_secrets(ClusterBackups& backups) {
  for (const auto& snapshot : std::views::reverse(backups.inventory.snapshots)) {
    auto secrets = backups.repository.get_secrets(snapshot);
    const bool has_none = secrets ? !secrets->has_value()
                                  : secrets.error().code == ErrorCode::corrupt ||
                                        secrets.error().code == ErrorCode::denied;
    if (!has_none) return secrets;
  }
  return std::nullopt;
}

Result<void> adopt_seal_keys(const daemon::backup::ClusterSecrets& secrets, Seal& seal) {
  std::vector<std::string> keys;
  keys.reserve(secrets.seal_keys.size());
  for (const api::Bytes& key : secrets.seal_keys) keys.push_back(key.data);
  return seal.adopt(keys);
}

Result<std::string> keys_missing_in(const SavedCluster& older, const SavedCluster& newer) {
  CONCLAVE_TRY_ASSIGN(daemon::SnapshotReader kept, older.reader());
  CONCLAVE_TRY_ASSIGN(daemon::SnapshotReader all, newer.reader());
  CONCLAVE_TRY_ASSIGN(bool has_kept, kept.next());
  std::map<Table, std::uint64_t> counts;
  for (;;) {
    CONCLAVE_TRY_ASSIGN(const bool more, all.next());
    if (!more) return describe_counts(counts);
    while (has_kept && kept.key() < all.key()) {
      CONCLAVE_TRY_ASSIGN(has_kept, kept.next());
    }
    if (!has_kept || kept.key() != all.key()) ++counts[table_with(all.key())];
  }
}

std::unique_ptr<daemon::RowSource> with_access(std::unique_ptr<daemon::RowSource> rows,
                                               const daemon::ReadRows& access) {
  return std::make_unique<RowsWithAccess>(std::move(rows), access);
}

}  // namespace conclave::cli
