#pragma once

/// Nodes, services, checks and their indexes as of a revision. Each row is either the current one
/// or an earlier version (catalog_versions.h). Only these tables may be queried.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daemon/core/store/rows.h"
#include "daemon/core/tables/history/catalog_versions.h"

namespace conclave::daemon {

class CatalogAtRevision final : public ReadRows {
 public:
  /// Requires a stored version of each row changed after `revision`. `rows` must outlive this.
  CatalogAtRevision(const ReadRows& rows, std::uint64_t revision)
      : rows_(rows), revision_(revision) {}

  std::optional<std::string_view> get(std::string_view key) const override;
  void scan(std::string_view from, Visitor visit) const override {
    scan_prefix_from(from.substr(0, 1), from, visit);
  }
  void scan_prefix_from(std::string_view prefix, std::string_view from,
                        Visitor visit) const override;

 private:
  using OwnedRows = std::vector<std::pair<std::string, std::string>>;

  std::optional<std::string_view> ended_by(ChangeOp end, std::string_view key) const;
  std::optional<std::string_view> row_of(const CatalogVersion& version,
                                         std::uint64_t ended_at) const;
  OwnedRows erased_since(std::string_view prefix, std::string_view from) const;

  const ReadRows& rows_;
  const std::uint64_t revision_;
};

}  // namespace conclave::daemon
