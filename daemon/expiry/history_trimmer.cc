#include "daemon/expiry/history_trimmer.h"

#include <chrono>

#include "base/run/sleep.h"
#include "daemon/state/trimming.h"

namespace conclave::daemon {

Task<void> keep_history_trimmed(Loop* main, const Clock* clock, Replica* replica,
                                const Store* store, Reader* reader, std::uint64_t quota_bytes) {
  constexpr Nanos period = std::chrono::milliseconds(250);
  for (bool has_more = false;;) {
    if (!std::exchange(has_more, false)) co_await sleep_for(*main, period);
    if (!replica->leader().is_leader) continue;
    const std::uint64_t state_bytes = quota_bytes == 0 ? 0 : store->usage().data_bytes;
    const auto due =
        trimming_due(reader->open().rows(), clock->wall_now(), state_bytes, quota_bytes);
    if (!due) continue;
    const auto outcome = co_await replica->propose_as_leader(Command{.body = *due});
    has_more = outcome && !outcome->done;
  }
}

}  // namespace conclave::daemon
