#pragma once

/// One budget for the memory that clients make this process hold: unsent output, requests that are
/// under way, and watches. Connections report what they hold (client_connection.h). When the budget
/// is spent, the largest holders pay:
///
///   1. Their requests wait while they have much unsent output (scheduler.h). Their connections
///   read
///      requests one by one, and get no new watches. A client that reads feels nothing else.
///   2. Their connections whose output has not moved for `stuck_after` are closed, largest first.
///   3. Far beyond the budget, the connections with the most output are closed even if they read.
///      Only output that the client has not asked for, such as events, can grow that far.
///
/// Any thread.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "base/core/duration.h"
#include "base/run/sharing/client_account.h"

namespace conclave {

/// An eighth of a small limit, and 128 MiB plus a 128th of a large one: the rest is for the page
/// cache, which holds the state.
std::int64_t default_memory_budget(std::int64_t limit);

class MemoryBudget {
 public:
  static constexpr Nanos stuck_after = std::chrono::seconds(3);

  /// Begins with the default for memory_limit().
  static MemoryBudget& of_process();

  void set_bytes(std::int64_t bytes) { bytes_.store(bytes, std::memory_order_relaxed); }
  std::int64_t bytes() const { return bytes_.load(std::memory_order_relaxed); }
  bool is_spent() const { return held.value() > bytes(); }
  /// Whether the client must send no more input, and must get no new watches.
  bool is_large_holder(const ClientAccount& account) const { return is_much(account.held_bytes); }
  /// Whether the client must read before more of its work begins. Only output counts, because the
  /// memory of a request is freed by running it.
  bool holds_back(const ClientAccount& account) const { return is_much(account.unsent_bytes); }

  Tally held;
  Tally closed_connections;

 private:
  /// A client is a large holder if it has more than one of this many parts of the budget.
  static constexpr std::int64_t large_holders = 64;

  explicit MemoryBudget(std::int64_t bytes) : bytes_(bytes) {}
  bool is_much(const Tally& part) const {
    return is_spent() && part.value() > bytes() / large_holders;
  }

  std::atomic<std::int64_t> bytes_;
};

struct MemoryHolder {
  std::int64_t client_bytes = 0;  ///< The unsent output of all connections of its client.
  std::int64_t bytes = 0;         ///< Its own unsent output.
  Nanos stuck_for{};
};
struct MemoryPressure {
  std::int64_t budget = 0;
  std::int64_t held = 0;
  std::int64_t largest_client_bytes = 0;  ///< On any loop.
};
/// Returns the positions of the connections that must close, by rules 2 and 3. Pure.
std::vector<std::size_t> connections_to_close(std::span<const MemoryHolder> holders,
                                              MemoryPressure pressure);

}  // namespace conclave
