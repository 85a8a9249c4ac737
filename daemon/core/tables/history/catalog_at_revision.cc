#include "daemon/core/tables/history/catalog_at_revision.h"

#include "daemon/core/tables/meta.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon {

std::optional<std::string_view> CatalogAtRevision::get(std::string_view key) const {
  const auto now = rows_.get(key);
  if (now && written_at(key, *now) <= revision_) return now;
  if (!is_catalog_object(key)) return ended_by(ChangeOp::erase, key);
  if (const auto replaced = ended_by(ChangeOp::put, key)) return replaced;
  if (const auto erased = ended_by(ChangeOp::erase, key)) return erased;
  // A row that an index refers to must exist, so return an empty one if the read was cut short.
  return have_ended(rows_) ? std::optional(std::string_view()) : std::nullopt;
}

void CatalogAtRevision::scan_prefix_from(std::string_view prefix, std::string_view from,
                                         Visitor visit) const {
  const OwnedRows erased = erased_since(prefix, from);
  auto next = erased.begin();
  bool wants_more = true;
  rows_.scan_prefix_from(prefix, from, [&](std::string_view key, std::string_view now) {
    for (; wants_more && next != erased.end() && next->first <= key; ++next) {
      wants_more = visit(next->first, next->second);
    }
    if (!wants_more) return false;
    if (written_at(key, now) <= revision_) return wants_more = visit(key, now);
    const bool was_visited = next != erased.begin() && std::prev(next)->first == key;
    if (was_visited || !is_catalog_object(key)) return true;
    const auto replaced = ended_by(ChangeOp::put, key);
    return wants_more = !replaced || visit(key, *replaced);
  });
  for (; wants_more && next != erased.end(); ++next) wants_more = visit(next->first, next->second);
}

/// The row as of revision_, if it was later ended by `end`. Only the first such version can match.
std::optional<std::string_view> CatalogAtRevision::ended_by(ChangeOp end,
                                                            std::string_view key) const {
  const std::string from = catalog_version_key(end, key, revision_ + 1);
  const std::string_view of_key(from.data(), from.size() - sizeof revision_);
  std::optional<std::string_view> then;
  rows_.scan_prefix_from(of_key, from, [&](std::string_view version_key, std::string_view row) {
    // Rows passed to a scan's visitor are valid only during the call.
    if (!is_catalog_object(key)) row = rows_.get(version_key).value_or("");
    then = row_of(decode_row<CatalogVersion>(row), parse_catalog_version_key(version_key).ended_at);
    return false;
  });
  return then;
}

/// Returns nullopt if the version was written after revision_.
std::optional<std::string_view> CatalogAtRevision::row_of(const CatalogVersion& version,
                                                          std::uint64_t ended_at) const {
  if (version.written_at > revision_) return std::nullopt;
  if (!version.index_row.empty()) return version.index_row;
  const auto change = read_row<ChangeRow>(
      rows_, change_key(ended_at, static_cast<std::uint32_t>(version.sub_index)));
  CONCLAVE_ASSERT_WHY(change.has_value(), "changes after a revision that is kept are kept");
  return change->old_row;
}

/// The rows as of revision_ that were erased later, in key order. Some may have been recreated.
CatalogAtRevision::OwnedRows CatalogAtRevision::erased_since(std::string_view prefix,
                                                             std::string_view from) const {
  const std::string below = catalog_versions_below(ChangeOp::erase, prefix);
  OwnedRows erased;
  std::string last;      // Key of the previous version.
  bool is_done = false;  // Whether the key `last` is already resolved.
  // Scans version by version, and seeks ahead when a key has several.
  for (std::string jump = catalog_versions_below(ChangeOp::erase, from); !jump.empty();) {
    const std::string position = std::exchange(jump, {});
    bool has_stepped = false;
    rows_.scan_prefix_from(below, position, [&](std::string_view stored_key, std::string_view row) {
      const auto [key, ended_at] = parse_catalog_version_key(stored_key);
      const bool is_again = std::exchange(has_stepped, true) && key == last;
      if (key != last) is_done = false;
      last = key;
      if (is_done || ended_at <= revision_) {
        if (!is_again) return true;
        jump = catalog_version_key(ChangeOp::erase, key, is_done ? UINT64_MAX : revision_ + 1);
        return false;
      }
      is_done = true;
      auto then = row_of(decode_row<CatalogVersion>(row), ended_at);
      if (!then && is_catalog_object(key)) then = ended_by(ChangeOp::put, key);
      if (then) erased.emplace_back(key, *then);
      return true;
    });
  }
  return erased;
}

}  // namespace conclave::daemon
