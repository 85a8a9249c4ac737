#pragma once

/// A longer past for some keys (api::HistoryConfig::prefixes). When the changes table is trimmed,
/// changes below such a prefix move to its *shelf*, where they keep their order, their bytes and
/// their rows in the index of keys. So a write costs nothing more, and all that a shelf has is
/// older than the changes table. daemon/state/trimming.h fills and trims them.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/field.h"
#include "daemon/store/rows.h"

namespace conclave::daemon {

struct RetainedPrefix {
  std::string prefix;
  /// The keys below the prefix are known from this revision on, and from this Unix time on.
  std::uint64_t floor = 0;
  std::uint64_t floor_ms = 0;
  std::uint64_t bytes = 0;  ///< Of its rows, counted like Meta::changes_bytes.
  std::uint64_t count = 0;

  friend bool operator==(const RetainedPrefix&, const RetainedPrefix&) = default;
  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{
        field(1, "Prefix", &RetainedPrefix::prefix), field(2, "Floor", &RetainedPrefix::floor),
        field(3, "FloorTime", &RetainedPrefix::floor_ms), field(4, "Bytes", &RetainedPrefix::bytes),
        field(5, "Count", &RetainedPrefix::count)};
  }
};

std::string retained_prefix_key(std::string_view prefix);
std::vector<RetainedPrefix> read_retained_prefixes(const ReadRows& rows);
/// What the keys of a shelf's changes begin with. The key that each had before follows.
std::string retained_changes_below(std::string_view prefix);

/// The rows as if the changes of one shelf had never left the changes table.
class RetainedRows final : public ReadRows {
 public:
  /// `rows` outlive this object.
  RetainedRows(const ReadRows& rows, std::string_view prefix)
      : rows_(rows), below_(retained_changes_below(prefix)) {}

  std::optional<std::string_view> get(std::string_view key) const override;
  void scan(std::string_view from, Visitor visit) const override;

 private:
  const ReadRows& rows_;
  const std::string below_;
};

}  // namespace conclave::daemon
