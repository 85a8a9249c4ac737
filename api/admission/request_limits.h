#pragma once

/// How many requests a second are answered: of all clients together, of each address and of each
/// token. One object for the process, because clients may come by any loop. Signs of life and what
/// agents ask for themselves are never limited.

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string_view>
#include <unordered_map>

#include "api/admission/call.h"
#include "api/admission/options.h"
#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/run/metrics.h"

namespace conclave::api {

struct Refusal {
  Error error;
  Nanos retry_after{};  ///< Zero: unknown.
};

class RequestLimits {
 public:
  /// `metrics` outlives this object.
  explicit RequestLimits(Metrics& metrics);
  ~RequestLimits();
  RequestLimits(const RequestLimits&) = delete;
  RequestLimits& operator=(const RequestLimits&) = delete;

  /// nullptr: there is none, in tests. Every router of the process asks it, and is made after it.
  static RequestLimits* of_process();

  // Any thread.
  void configure(const RequestLimitOptions& options);
  /// False: everything is admitted.
  bool is_on() const { return is_on_.load(std::memory_order_relaxed); }
  /// ErrorCode::too_many for a call over a limit. `now` is from Clock::boot_now().
  std::optional<Refusal> refuse(const Call& call, Nanos now);
  /// One more was refused because its loop is late (loop_delay.h).
  void count_late();

 private:
  /// Whose requests are counted together: all, those of an address, those of a token.
  static constexpr std::size_t scopes = 3;
  /// Addresses and tokens that are remembered. If there are more, those who have sent nothing for
  /// long are forgotten, and if that is not enough, all.
  static constexpr std::size_t sources_max = 1 << 16;

  /// When what was asked for is paid off: reads, writes.
  using Debts = std::array<Nanos, 2>;

  double rate(std::size_t scope, bool writes) const;
  Debts& debts_of(std::size_t scope, std::string_view source);
  void make_room(Nanos now);

  const std::uint64_t seed_;
  std::atomic<bool> is_on_{false};
  std::mutex mutex_;
  // Guarded by mutex_:
  RequestLimitOptions options_;
  std::unordered_map<std::uint64_t, Debts> sources_;  ///< By a hash, so that no secret is kept.
  std::array<std::array<Counter*, 2>, scopes> exceeded_{};
  Counter& late_;
};

}  // namespace conclave::api
