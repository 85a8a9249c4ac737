#include "base/run/sharing/memory_budget.h"

#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <numeric>
#include <sstream>
#include <string>
#include <tuple>

#include "base/run/file.h"

namespace conclave {
namespace {

constexpr std::int64_t mebibyte = 1 << 20;
/// Closing a connection that holds less is not worth its client's trouble.
constexpr std::int64_t closed_bytes_min = 64 << 10;

/// Lowers `limit` to the number in the file, if there is one. "max" means no limit.
void lower_to_file(const std::string& path, std::int64_t& limit) {
  const std::string text = read_file(path).value_or("");
  std::int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  if (number > 0) limit = std::min(limit, number);
}

}  // namespace

std::int64_t memory_limit(std::string_view root) {
  std::int64_t limit = ::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE);
  std::istringstream groups(read_file(std::string(root) + "/proc/self/cgroup").value_or(""));
  // A line is "0::/path" in version 2, and "4:memory:/path" in version 1.
  for (std::string line; std::getline(groups, line);) {
    const bool is_version_2 = line.starts_with("0::");
    if (!line.contains('/') || !(is_version_2 || line.contains(":memory:"))) continue;
    const std::string top = std::string(root) + "/sys/fs/cgroup" + (is_version_2 ? "" : "/memory");
    const char* const file = is_version_2 ? "/memory.max" : "/memory.limit_in_bytes";
    // The limit may be that of a parent, and a container sees its own group as the top.
    for (std::string_view group = std::string_view(line).substr(line.find('/'));;
         group = group.substr(0, group.rfind('/'))) {
      lower_to_file(top + std::string(group) + file, limit);
      if (group.empty()) break;
    }
  }
  return limit;
}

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
