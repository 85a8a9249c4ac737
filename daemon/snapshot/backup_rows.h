#pragma once

/// What a backup has of the state: everything except the history, which no restore brings back and
/// which holds deleted values.

#include <optional>
#include <string>
#include <string_view>

#include "daemon/store/store.h"

namespace conclave::daemon {

/// The row as a backup has it; nullopt: it has none. A changed row is put into `changed`.
std::optional<std::string_view> backup_row(std::string_view key, std::string_view row,
                                           std::string& changed);

/// Gives the state the number of rows and the hash that its backup has. Reads all of the history.
void count_as_backup(GenerationStore::Frozen& state);

}  // namespace conclave::daemon
