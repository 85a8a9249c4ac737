#include "daemon/core/replica/command_size.h"

#include <fmt/format.h>

namespace conclave::daemon {

Result<void> check_command_size(const CommandBody& body, std::size_t encoded_bytes,
                                std::uint64_t level) {
  const bool may_be_large =
      body_as<EtcdCommand>(body) != nullptr || body_as<ZkCommand>(body) != nullptr;
  const bool needs_level = may_be_large && level < large_commands_level;
  const std::size_t limit =
      may_be_large && !needs_level ? large_command_bytes_max : command_bytes_max;
  if (encoded_bytes <= limit - entry_overhead_bytes) return {};
  const std::string text =
      fmt::format("a command of {} bytes exceeds the limit of {}", encoded_bytes, limit);
  if (!needs_level) return fail(ErrorCode::too_large, text);
  return fail(ErrorCode::too_large, Reason::feature_level_too_low,
              text + ", until `conclave operator feature-level -raise` has been run");
}

}  // namespace conclave::daemon
