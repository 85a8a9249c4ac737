#include "cli/offline/part/snapshot_part.h"

#include <unistd.h>

#include <utility>

#include "api/zookeeper/path.h"
#include "base/run/random.h"
#include "cli/offline/saved_state.h"
#include "daemon/core/consul_snapshot/import.h"
#include "daemon/core/snapshot/snapshot_reader.h"
#include "daemon/core/state/restore/restamping.h"
#include "daemon/core/store/memory_rows.h"
#include "daemon/core/tables/etcd/keyspace.h"
#include "daemon/core/tables/registry.h"
#include "daemon/core/tables/row.h"

namespace conclave::cli {
namespace {

using daemon::Table;

constexpr std::size_t consul_piece_bytes = 256 << 10;

/// Whether visit_part() may read the row. A znode's row does not show its path.
bool is_row_of(const daemon::StatePart& part, std::string_view key, std::string_view row) {
  const auto table = static_cast<Table>(key.front());
  switch (part.keyspace) {
    case api::KeyspaceId::kv:
      if (table == Table::jobs || table == Table::sessions || table == Table::checks) return true;
      return table == Table::kv &&
             daemon::decode_row<daemon::KvView>(row).key.starts_with(part.prefix);
    case api::KeyspaceId::etcd:
      if (table == Table::etcd_log)
        return daemon::decode_row<daemon::etcd::LogEntry>(row).key.starts_with(part.prefix);
      return table == Table::etcd_summary || table == Table::etcd_keys ||
             table == Table::etcd_deleted || table == Table::etcd_versions;
    case api::KeyspaceId::zookeeper:
      return table == Table::znodes || table == Table::znode_data;
  }
  return false;
}

Result<void> convert_consul_state(const Descriptor& state, const std::string& path) {
  daemon::ConsulImport import(path);
  std::string piece(consul_piece_bytes, '\0');
  for (std::uint64_t at = 0;;) {
    CONCLAVE_TRY_ASSIGN(const std::size_t got, read_at(state.get(), piece, at, "state.bin"));
    if (got == 0) break;
    CONCLAVE_TRY(import.feed(std::string_view(piece).substr(0, got)));
    at += got;
  }
  CONCLAVE_TRY(import.begin_snapshot());
  for (bool is_whole = false; !is_whole;) {
    CONCLAVE_TRY_ASSIGN(is_whole, import.step());
  }
  return {};
}

Result<daemon::SnapshotReader> open_state(Descriptor state, const std::string& directory) {
  CONCLAVE_TRY_ASSIGN(const bool is_consul, is_consul_state(state));
  if (!is_consul) return daemon::SnapshotReader::read(std::move(state), "the snapshot");
  const std::string path = directory + "/conclave-part-" + random_uuid();
  const Result<void> converted = convert_consul_state(state, path);
  auto reader = converted ? daemon::SnapshotReader::open(path) : std::unexpected(converted.error());
  ::unlink(path.c_str());
  return reader;
}

}  // namespace

Result<PartIndex> read_snapshot_part(Descriptor state, const daemon::StatePart& part,
                                     const std::string& to, const std::string& directory) {
  CONCLAVE_TRY_ASSIGN(daemon::SnapshotReader reader, open_state(std::move(state), directory));
  const daemon::RestoreBasis any_state;
  daemon::Restamping check(any_state);
  daemon::MemoryRows rows;
  for (;;) {
    CONCLAVE_TRY_ASSIGN(const bool more, reader.next());
    if (!more) break;
    CONCLAVE_TRY(check.row(reader.key(), reader.row()));
    if (is_row_of(part, reader.key(), reader.row())) rows.put(reader.key(), reader.row());
  }
  PartIndex index;
  const bool is_tree = part.keyspace == api::KeyspaceId::zookeeper;
  const bool is_moved = to != part.prefix;
  if (is_tree && !is_moved && to != "/") {
    const std::string parent(api::zookeeper::parent_of(to));
    for (daemon::PartEntry& entry : first_of_part(rows, {part.keyspace, parent}).entries)
      index.emplace(parent, std::move(entry));
  }
  daemon::visit_part(rows, part, {}, [&](daemon::PartEntry entry) {
    // Quotas lie below system nodes, which are not copied.
    if (is_tree && is_moved && part.prefix == "/" && entry.key.starts_with("/zookeeper/"))
      return true;
    std::string key = moved_key(entry.key, part, to);
    index.emplace(std::move(key), std::move(entry));
    return true;
  });
  return index;
}

PartIndex read_etcd_part(const api::etcd::Snapshot& snapshot, const daemon::StatePart& part,
                         const std::string& to) {
  PartIndex index;
  for (const api::etcd::KeyValueView& kv : snapshot.keys_at(snapshot.revision)) {
    if (!kv.key.starts_with(part.prefix)) continue;
    index[moved_key(std::string(kv.key), part, to)] = {.content = {.value = std::string(kv.value)},
                                                       .is_held = kv.lease != 0};
  }
  return index;
}

}  // namespace conclave::cli
