#include "daemon/read/history_read.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/utc.h"
#include "daemon/tables/changes.h"
#include "daemon/tables/kv.h"
#include "daemon/tables/past.h"
#include "daemon/tables/row.h"

namespace conclave::daemon {
namespace {

/// The revisions at which a key was deleted, ascending.
std::vector<std::uint64_t> deletions_of(const ReadRows& rows, std::string_view kv_key) {
  std::vector<std::uint64_t> revisions;
  std::string first = key_version_key(ChangeOp::erase, kv_key, 0);
  first.resize(first.size() - sizeof(std::uint64_t));
  rows.scan_prefix(first, [&](std::string_view key, std::string_view) {
    revisions.push_back(load_u64_be(key.data() + first.size()));
    return true;
  });
  return revisions;
}

void describe(api::KeyVersion& version, std::string_view kv_row) {
  if (kv_row.empty()) return;
  const auto entry = decode_row<KvView>(kv_row);
  version.flags = entry.flags;
  version.value = {std::string(entry.value)};
  version.session = entry.session;
}

}  // namespace

void visit_versions(const KeptPast& kept, std::uint64_t before,
                    FunctionRef<bool(const api::KeyVersion&)> visit) {
  const ReadRows& rows = kept.rows();
  const std::string row_key = kv_key(kept.keys());
  const std::vector<std::uint64_t> deletions = deletions_of(rows, row_key);
  const auto deletion_before = [&](std::uint64_t revision) -> std::uint64_t {
    const auto after = std::ranges::lower_bound(deletions, revision);
    return after == deletions.begin() ? 0 : *std::prev(after);
  };
  std::optional<std::string_view> row = rows.get(row_key);
  std::optional<PastRows> past;
  if (before != 0) row = past.emplace(kept, before - 1).get(row_key);
  const std::uint64_t end = before == 0 ? UINT64_MAX : before;
  std::uint64_t revision = row ? decode_row<KvView>(*row).modify_index : deletion_before(end);
  std::uint32_t place = 0;
  while (revision != 0) {
    const auto change =
        revision > kept.floor() ? last_change(rows, row_key, revision) : std::nullopt;
    api::KeyVersion version{.revision = revision, .operation = row ? "put" : "delete"};
    if (!change) {
      if (row) describe(version, *row);
      if (row) visit(version);
      return;
    }
    version.time = format_utc(std::chrono::milliseconds(change->time_ms));
    version.by = change->by;
    version.without_value = change->without_values && row;
    describe(version, change->row);
    if (!visit(version)) return;
    const auto first = first_change(rows, row_key, revision, place);
    if (!first) return;  // The rows have ended early.
    row = std::nullopt;
    if (!first->old_row.empty()) row = first->old_row;
    revision = row ? decode_row<KvView>(*row).modify_index : deletion_before(revision);
  }
}

std::map<std::string, api::KeyDifference> differences(const ReadRows& from, const ReadRows& to,
                                                      std::string_view prefix,
                                                      std::uint64_t from_revision) {
  std::map<std::string, api::KeyDifference> found;
  visit_kv(to, prefix, [&](const KvView& entry) {
    if (entry.modify_index <= from_revision) return true;
    const auto before = find_kv(from, entry.key);
    if (before && before->value == entry.value && before->flags == entry.flags) return true;
    api::KeyDifference& one = found[std::string(entry.key)];
    one = {.key = std::string(entry.key), .to = to_entry(entry)};
    if (before) one.from = to_entry(*before);
    return true;
  });
  visit_kv(from, prefix, [&](const KvView& entry) {
    if (find_kv(to, entry.key)) return true;
    found[std::string(entry.key)] = {.key = std::string(entry.key), .from = to_entry(entry)};
    return true;
  });
  return found;
}

}  // namespace conclave::daemon
