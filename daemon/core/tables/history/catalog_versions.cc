#include "daemon/core/tables/history/catalog_versions.h"

#include "api/model/catalog.h"
#include "api/model/stored_fields.h"
#include "base/core/bytes.h"
#include "daemon/core/tables/checks.h"
#include "daemon/core/tables/key.h"
#include "daemon/core/tables/nodes.h"
#include "daemon/core/tables/row.h"
#include "daemon/core/tables/services.h"

namespace conclave::daemon {
namespace {

constexpr std::size_t head_bytes = 2;
constexpr std::size_t version_suffix_bytes = 8;
// The longest row keys have a tag and three names.
static_assert(head_bytes + 1 + 3 * (name_bytes_max + 32 + 2) + version_suffix_bytes <=
              row_key_bytes_max);

}  // namespace

bool is_catalog_object(std::string_view key) {
  const auto table = static_cast<Table>(key.front());
  return table == Table::nodes || table == Table::services || table == Table::checks;
}

bool is_of_catalog(std::string_view key) {
  const auto table = static_cast<Table>(key.front());
  return table >= Table::nodes && table <= Table::checks_by_status;
}

std::uint64_t written_at(std::string_view key, std::string_view row) {
  switch (static_cast<Table>(key.front())) {
    case Table::nodes:
      return api::stored_unsigned<&api::Node::modify_index>(row);
    case Table::services:
      return api::stored_unsigned<&api::NodeService::modify_index>(row);
    case Table::checks:
      return api::stored_unsigned<&api::HealthCheck::modify_index>(row);
    case Table::node_ids:
      return api::stored_unsigned<&NodeRef::written_at>(row);
    case Table::services_by_name:
      return api::stored_unsigned<&ServiceRef::written_at>(row);
    default:
      return api::stored_unsigned<&CheckRef::written_at>(row);
  }
}

std::string catalog_versions_below(ChangeOp end, std::string_view prefix) {
  std::string below;
  below.reserve(head_bytes + prefix.size() + version_suffix_bytes);
  below.push_back(static_cast<char>(Table::catalog_versions));
  below.push_back(static_cast<char>(end));
  below.append(prefix);
  return below;
}

std::string catalog_version_key(ChangeOp end, std::string_view key, std::uint64_t revision) {
  std::string version_key = catalog_versions_below(end, key);
  append_u64_be(version_key, revision);
  return version_key;
}

VersionPlace parse_catalog_version_key(std::string_view version_key) {
  const std::size_t revision_at = version_key.size() - version_suffix_bytes;
  return {.key = version_key.substr(head_bytes, revision_at - head_bytes),
          .ended_at = load_u64_be(version_key.data() + revision_at)};
}

std::string versions_summary_key() { return table_key(Table::versions_summary); }

std::optional<VersionsSummary> read_versions_summary(const ReadRows& rows) {
  return read_row<VersionsSummary>(rows, versions_summary_key());
}

}  // namespace conclave::daemon
