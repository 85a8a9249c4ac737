#pragma once

/// Earlier versions of the rows of the catalog, by key and revision: since catalog_versions_level a
/// row that is replaced or erased leaves one. A new row leaves none, for every row says when it was
/// written. Versions that ended up to Meta::changes_floor are swept away by and by.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "api/model/field.h"
#include "daemon/store/rows.h"
#include "daemon/tables/changes.h"

namespace conclave::daemon {

/// Whether the row is a node, service or check.
bool is_catalog_object(std::string_view key);
/// The same, or a row of one of their indexes.
bool is_of_catalog(std::string_view key);
/// Of such a row: its revision. 0 for index rows from before catalog_versions_level.
std::uint64_t written_at(std::string_view key, std::string_view row);

struct CatalogVersion {
  std::uint64_t written_at = 0;
  std::uint64_t sub_index = 0;      ///< Of an object: the change that ended it, and has its row.
  std::string_view index_row = {};  ///< Otherwise the row itself.
  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "WrittenAt", &CatalogVersion::written_at),
                           api::field(2, "SubIndex", &CatalogVersion::sub_index),
                           api::field(3, "IndexRow", &CatalogVersion::index_row)};
  }
};

/// [how it ended][row key][revision BE at which it did]. Rows of indexes always count as erased.
/// Erased rows are apart, because scans have to look at all of them.
std::string catalog_version_key(ChangeOp end, std::string_view key, std::uint64_t revision);
/// What these begin with for the row keys that begin with `prefix`.
std::string catalog_versions_below(ChangeOp end, std::string_view prefix);

struct VersionPlace {
  std::string_view key;
  std::uint64_t ended_at = 0;
};
VersionPlace parse_catalog_version_key(std::string_view version_key);

/// The one row about all versions. It is missing until there may be any.
struct VersionsSummary {
  std::uint64_t since = 0;  ///< Every row that ends after this revision leaves one.
  std::uint64_t count = 0;
  std::string sweep_from = {};  ///< The key at which trimming goes on.
  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Since", &VersionsSummary::since),
                           api::field(2, "Count", &VersionsSummary::count),
                           api::field(3, "SweepFrom", &VersionsSummary::sweep_from)};
  }
};
std::string versions_summary_key();
std::optional<VersionsSummary> read_versions_summary(const ReadRows& rows);

}  // namespace conclave::daemon
