#include "daemon/core/read/state_counts.h"

#include <array>
#include <optional>

#include "api/model/member.h"
#include "daemon/core/tables/etcd/keyspace.h"
#include "daemon/core/tables/history/catalog_versions.h"
#include "daemon/core/tables/history/retention.h"
#include "daemon/core/tables/key.h"
#include "daemon/core/tables/members.h"
#include "daemon/core/tables/meta.h"
#include "daemon/core/tables/zookeeper/nodes.h"

namespace conclave::daemon {

namespace {

/// Row counts, indexed by table tag.
using TableCounts = std::array<std::uint64_t, 256>;

std::uint64_t& count_of(TableCounts& counts, Table table) {
  return counts[static_cast<std::size_t>(table)];
}

bool is_counted_already(std::string_view key) {
  const TableInfo* table = table_of(key);
  return table != nullptr && table->count == RowCount::known;
}

/// Extracts the status, such as "critical", from a key of checks_by_status.
std::string_view status_in(std::string_view key) {
  key.remove_prefix(1);
  return key.substr(0, key.find('\0'));
}

void count_members(const ReadRows& rows, StateCounts& found) {
  visit_members(rows, [&](const api::Member& member) {
    if (member.status == static_cast<std::uint64_t>(api::MemberStatus::left)) return true;
    const auto role = member.tags.find("role");
    const bool server = role != member.tags.end() && role->second == "consul";
    ++(server ? found.servers : found.clients);
    return true;
  });
}

}  // namespace

StateCounts count_state(const ReadRows& rows, std::uint64_t rows_in_all) {
  StateCounts found;
  found.checks = {{"passing", 0}, {"warning", 0}, {"critical", 0}};
  visit_once_jobs(rows, [&](const OnceRow& job) {
    found.once_jobs.push_back({.name = job.name,
                               .per_ms = job.per_ms,
                               .due_ms = job.due_ms,
                               .due_end_ms = job.due_end_ms});
    return true;
  });
  TableCounts counts{};
  std::uint64_t others = 0;
  for (std::optional<std::string> from = ""; from;) {
    std::optional<std::string> next;
    rows.scan(*from, [&](std::string_view key, std::string_view) {
      const auto table = static_cast<Table>(key.front());
      if (is_counted_already(key)) {
        next = std::string(1, static_cast<char>(key.front() + 1));
        return false;
      }
      ++others;
      ++count_of(counts, table);
      if (table == Table::checks_by_status) {
        if (const auto status = found.checks.find(status_in(key)); status != found.checks.end()) {
          ++status->second;
        }
      }
      return true;
    });
    from = std::move(next);
  }
  for (const RetainedPrefix& retained : read_retained_prefixes(rows)) others += retained.count;
  if (const auto versions = read_versions_summary(rows)) others += versions->count;
  others += etcd::read_summary(rows).rows + zookeeper::read_summary(rows).rows();
  const Meta meta = read_meta(rows);
  found.kv_entries = rows_in_all - others - meta.changes_count - 2 * meta.requests_count;
  found.nodes = count_of(counts, Table::nodes);
  found.services = count_of(counts, Table::service_indexes);  // One row for each name.
  found.service_instances = count_of(counts, Table::services);
  found.sessions = count_of(counts, Table::sessions);
  count_members(rows, found);
  return found;
}

}  // namespace conclave::daemon
