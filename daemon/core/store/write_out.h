#pragma once

/// Handing dirty pages of a file to the disk in pieces, each waited for: the log's fdatasync goes
/// through the same disk and never finds more than one piece in front of it. Blocking.

#include <cstdint>
#include <string>

#include "base/core/result.h"

namespace conclave::daemon {

/// How large a piece of so many bytes is: small, so that the log waits little, but the system takes
/// its time for each piece, dirty or not, so there are no more than 2,048.
std::uint64_t write_out_piece(std::uint64_t bytes);

/// From `from` up to `until`. Makes nothing durable: that takes fdatasync, which then has little
/// left to do.
Result<void> write_out(int file, std::uint64_t from, std::uint64_t until, const std::string& path);

}  // namespace conclave::daemon
