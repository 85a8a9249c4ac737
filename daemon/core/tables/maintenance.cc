#include "daemon/core/tables/maintenance.h"

#include <algorithm>
#include <string>

#include "api/model/health/maintenance.h"
#include "daemon/core/tables/key.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon {

std::uint64_t maintenance_requested_at(const ReadRows& rows, std::string_view node) {
  std::uint64_t latest = 0;
  const auto note = [&latest](const api::HealthCheck& check) {
    if (api::is_start_request(check) || api::is_end_request(check))
      latest = std::max(latest, check.modify_index);
    return true;
  };
  const std::string of_node = name_key(Table::checks, node);
  for (const std::string_view prefix :
       {api::end_request_prefix, api::node_maintenance_id, api::service_maintenance_prefix}) {
    visit_rows<api::HealthCheck>(rows, of_node + std::string(prefix), note);
  }
  return latest;
}

}  // namespace conclave::daemon
