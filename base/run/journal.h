#pragma once

/// Priorities for lines that reach systemd's journal through a standard stream. Any thread.

#include <string>
#include <string_view>

#include "base/run/log.h"

namespace conclave {

/// If `descriptor` is the journal, puts a prefix such as `<4>` before each line (sd-daemon(3)).
/// Otherwise returns `lines` unchanged. A process inherits JOURNAL_STREAM even if its output is
/// redirected, so the variable must name this descriptor's device and inode (systemd.exec(5)).
std::string with_journal_priority(int descriptor, LogLevel level, std::string_view lines);

}  // namespace conclave
