#pragma once

/// Single-row tables, whose key is just the table tag. They are empty until the row is written.

#include <optional>
#include <string>

#include "api/model/autopilot.h"
#include "api/model/backup.h"
#include "api/model/ca_root.h"
#include "api/model/history.h"
#include "api/model/security.h"
#include "daemon/core/store/rows.h"

namespace conclave::daemon {

/// Autopilot's configuration; nullopt until a leader of this cluster has written it.
std::string autopilot_key();
std::optional<api::AutopilotConfig> read_autopilot(const ReadRows& rows);

/// The service mesh's root certificate; nullopt until it is first requested.
std::string ca_root_key();
std::optional<api::CaRoot> read_ca_root(const ReadRows& rows);

/// The cluster's security state; nullopt if securing the cluster was never started.
std::string security_key();
std::optional<api::ClusterSecurity> read_security(const ReadRows& rows);

/// The history retention settings; nullopt = the defaults of HistoryConfig.
std::string history_key();
std::optional<api::HistoryConfig> read_history(const ReadRows& rows);

/// Scheduled backups; the defaults until they are first turned on.
std::string backup_key();
api::BackupState read_backup_state(const ReadRows& rows);

}  // namespace conclave::daemon
