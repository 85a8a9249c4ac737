#pragma once

/// The mass-failure guard, for agents' leases, probes and heartbeats. If many fail together, the
/// network has probably failed and not the hosts, so the consequence of each failure waits for a
/// bounded time. The time is a parameter, and never goes back.

#include <cstdint>
#include <optional>

#include "base/core/duration.h"

namespace conclave {

class FailureGuard {
 public:
  /// In a mass failure all fail, or at least this many and more than this share.
  static constexpr std::int64_t failing_min = 10;
  static constexpr std::int64_t failing_percent = 30;

  struct Options {
    std::int64_t watched_min = 5;  ///< Fewer can well die together, so they are not guarded.
    Nanos hold_max{};
  };
  struct Tally {
    std::int64_t watched = 0;
    std::int64_t failing = 0;
    std::int64_t suspect = 0;  ///< Those that fail or may be about to; zero if that is not counted.
  };

  explicit FailureGuard(Options options) : options_(options) {}

  /// Call it regularly, and before holds().
  void look(Tally tally, Nanos now);
  /// Whether there was a mass failure within the last `period`.
  bool has_tripped(Nanos period, Nanos now) const;
  /// Whether a consequence that has been due since `due` must wait. One fault reaches the watched
  /// in the course of `period`, and so does its end. So the first failures wait that long if many
  /// are suspect, and the last ones get that long to recover.
  bool holds(Nanos due, Nanos period, Nanos now) const;

 private:
  Options options_;
  std::optional<Nanos> tripped_at_;
  bool may_trip_ = false;
};

}  // namespace conclave
