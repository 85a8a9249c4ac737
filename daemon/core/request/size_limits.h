#pragma once

/// Limits on values and transactions. commit() enforces them; a decoder may check earlier to save
/// memory. All errors are ErrorCode::too_large.

#include <cstdint>
#include <string_view>

#include "base/core/result.h"
#include "daemon/core/command/command.h"
#include "daemon/core/request/context.h"

namespace conclave::daemon {

Result<void> check_value_size(const ServerSettings& settings, std::string_view key,
                              std::uint64_t bytes);
Result<void> check_operation_count(const ServerSettings& settings, std::uint64_t count);
Result<void> check_sizes(const ServerSettings& settings, const CommandBody& body);

}  // namespace conclave::daemon
