#pragma once

/// What the `backup` commands share, here and in cli/offline.

#include <string>
#include <string_view>
#include <vector>

#include "api/model/backup.h"
#include "cli/commands/client_flags.h"

namespace conclave::cli {

/// Like begin_client_command(); also refuses arguments, and a -format other than pretty or json.
ClientCommand begin_backup_command(Terminal& terminal, std::string_view usage,
                                   std::vector<FlagSpec> own, const Arguments& arguments);

/// Calls /v1/operator/backup followed by `suffix`.
Result<api::BackupReport> call_backups(const AgentClient& client, const std::string& method,
                                       std::string_view suffix = {}, std::string body = {});

}  // namespace conclave::cli
