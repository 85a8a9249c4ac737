#include "daemon/state/restore/policy.h"

#include "daemon/tables/deadlines.h"
#include "daemon/tables/jobs.h"
#include "daemon/tables/row.h"

namespace conclave::daemon {

bool is_beyond_consul(std::string_view key, std::string_view row) {
  const auto table = static_cast<Table>(key.front());
  if (table == Table::deadlines) return !decode_row<Deadline>(row).znode.empty();
  if (table != Table::jobs) return reaches_beyond_consul(table);
  // A job that ends ZooKeeper sessions removes nothing else.
  return std::ranges::all_of(decode_row<JobRow>(row).removals, [](const Removal& removal) {
    return removal.kind == RemovalKind::ephemeral_nodes;
  });
}

}  // namespace conclave::daemon
