#include "daemon/tables/history/retention.h"

#include "base/core/hash.h"
#include "daemon/tables/key.h"
#include "daemon/tables/row.h"

namespace conclave::daemon {
namespace {

bool is_among_changes(std::string_view key) {
  return key.starts_with(static_cast<char>(Table::changes));
}

}  // namespace

std::string shelf_key(std::string_view prefix) {
  return table_key(Table::shelves) + hash128(prefix);
}

std::vector<Shelf> read_shelves(const ReadRows& rows) {
  std::vector<Shelf> shelves;
  visit_rows<Shelf>(rows, table_key(Table::shelves), [&](const Shelf& shelf) {
    shelves.push_back(shelf);
    return true;
  });
  return shelves;
}

std::string shelved_below(std::string_view prefix) {
  return table_key(Table::shelved_changes) + hash128(prefix);
}

std::optional<std::string_view> ShelfRows::get(std::string_view key) const {
  const auto row = rows_.get(key);
  return row || !is_among_changes(key) ? row : rows_.get(below_ + std::string(key));
}

void ShelfRows::scan(std::string_view from, Visitor visit) const {
  bool goes_on = true;
  if (is_among_changes(from)) {
    rows_.scan(below_ + std::string(from), [&](std::string_view key, std::string_view row) {
      if (!key.starts_with(below_)) return false;
      goes_on = visit(key.substr(below_.size()), row);
      return goes_on;
    });
  }
  if (goes_on) rows_.scan(from, visit);
}

}  // namespace conclave::daemon
