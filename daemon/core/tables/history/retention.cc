#include "daemon/core/tables/history/retention.h"

#include "base/core/hash.h"
#include "daemon/core/tables/key.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon {
namespace {

bool is_among_changes(std::string_view key) {
  return key.starts_with(static_cast<char>(Table::changes));
}

}  // namespace

std::string retained_prefix_key(std::string_view prefix) {
  return table_key(Table::retained_prefixes) + hash128(prefix);
}

std::vector<RetainedPrefix> read_retained_prefixes(const ReadRows& rows) {
  std::vector<RetainedPrefix> retained_prefixes;
  visit_rows<RetainedPrefix>(rows, table_key(Table::retained_prefixes),
                             [&](const RetainedPrefix& retained) {
                               retained_prefixes.push_back(retained);
                               return true;
                             });
  return retained_prefixes;
}

std::string retained_changes_below(std::string_view prefix) {
  return table_key(Table::retained_changes) + hash128(prefix);
}

std::optional<std::string_view> RetainedRows::get(std::string_view key) const {
  const auto row = rows_.get(key);
  return row || !is_among_changes(key) ? row : rows_.get(below_ + std::string(key));
}

void RetainedRows::scan(std::string_view from, Visitor visit) const {
  bool wants_more = true;
  if (is_among_changes(from)) {
    rows_.scan(below_ + std::string(from), [&](std::string_view key, std::string_view row) {
      if (!key.starts_with(below_)) return false;
      wants_more = visit(key.substr(below_.size()), row);
      return wants_more;
    });
  }
  if (wants_more) rows_.scan(from, visit);
}

}  // namespace conclave::daemon
