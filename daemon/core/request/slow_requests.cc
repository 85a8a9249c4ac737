#include "daemon/core/request/slow_requests.h"

#include <fmt/format.h>

#include "base/run/clock.h"
#include "base/run/sharing/client_account.h"
#include "base/run/sharing/slow_log.h"

namespace conclave::daemon {

void log_if_slow(const Flow& flow, std::string_view kind, std::string_view name, Nanos took) {
  if (took < slow_request || flow.account == nullptr || flow.account->cpu_limit() > 0) return;
  log_slow_request(flow.account->name, fmt::format("{} {}", kind, name), took,
                   system_clock().boot_now());
}

}  // namespace conclave::daemon
