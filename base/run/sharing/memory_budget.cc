#include "base/run/sharing/memory_budget.h"

#include <algorithm>
#include <numeric>
#include <tuple>

#include "base/run/sharing/resource_limits.h"

namespace conclave {
namespace {

constexpr std::int64_t mebibyte = 1 << 20;
/// Closing a connection that holds less is not worth its client's trouble.
constexpr std::int64_t closed_bytes_min = 64 << 10;

}  // namespace

std::int64_t default_memory_budget(std::int64_t limit) {
  return std::max(16 * mebibyte, std::min(limit / 8, 128 * mebibyte + limit / 128));
}

MemoryBudget& MemoryBudget::of_process() {
  static MemoryBudget budget(default_memory_budget(memory_limit()));
  return budget;
}

std::vector<std::size_t> connections_to_close(std::span<const MemoryHolder> holders,
                                              MemoryPressure pressure) {
  std::vector<std::size_t> order(holders.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, std::greater(), [&](std::size_t at) {
    return std::tuple(holders[at].client_bytes, holders[at].bytes);
  });
  std::vector<std::size_t> closing;
  for (const bool spares_readers : {true, false}) {
    const std::int64_t allowed = spares_readers ? pressure.budget : pressure.budget * 3 / 2;
    for (const std::size_t at : order) {
      const MemoryHolder& holder = holders[at];
      if (pressure.held <= allowed || holder.client_bytes < pressure.largest_client_bytes / 2)
        break;
      const bool is_stuck = holder.stuck_for >= MemoryBudget::stuck_after;
      if (holder.bytes < closed_bytes_min || is_stuck != spares_readers) continue;
      pressure.held -= holder.bytes;
      closing.push_back(at);
    }
  }
  return closing;
}

}  // namespace conclave
