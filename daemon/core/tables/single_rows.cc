#include "daemon/core/tables/single_rows.h"

#include "daemon/core/tables/key.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon {

std::string autopilot_key() { return table_key(Table::autopilot); }

std::optional<api::AutopilotConfig> read_autopilot(const ReadRows& rows) {
  return read_row<api::AutopilotConfig>(rows, autopilot_key());
}

std::string ca_root_key() { return table_key(Table::ca_root); }

std::optional<api::CaRoot> read_ca_root(const ReadRows& rows) {
  return read_row<api::CaRoot>(rows, ca_root_key());
}

std::string security_key() { return table_key(Table::security); }

std::optional<api::ClusterSecurity> read_security(const ReadRows& rows) {
  return read_row<api::ClusterSecurity>(rows, security_key());
}

std::string history_key() { return table_key(Table::history); }

std::optional<api::HistoryConfig> read_history(const ReadRows& rows) {
  return read_row<api::HistoryConfig>(rows, history_key());
}

std::string backup_key() { return table_key(Table::backup); }

api::BackupState read_backup_state(const ReadRows& rows) {
  return read_row<api::BackupState>(rows, backup_key()).value_or(api::BackupState{});
}

}  // namespace conclave::daemon
