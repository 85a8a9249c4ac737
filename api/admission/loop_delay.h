#pragma once

/// How long clients of a loop wait until it looks at what they have sent. When that becomes too
/// long, the least urgent requests are refused first, so that the others are answered in time. It
/// is measured while requests come in: a bell is rung, and heard behind all sockets that were ready
/// before it.

#include <cstddef>
#include <memory>

#include "api/admission/call.h"
#include "base/core/duration.h"
#include "base/run/loop.h"

namespace conclave::api {

/// From which delay on requests are refused. So late is only a loop with tens of thousands of
/// clients that all ask at once.
struct DelayLimits {
  Nanos bulk = std::chrono::seconds(3);
  Nanos reads = std::chrono::seconds(6);
  Nanos writes = std::chrono::seconds(12);
};

/// Judges a series of delays. Pure.
class DelayJudge {
 public:
  explicit DelayJudge(DelayLimits limits) : limits_(limits) {}

  void add(Nanos delay);
  /// The least urgent requests that are taken: a limit counts when the last few delays all were
  /// above it, because one that is long is over when it is known.
  Urgency taken() const;

 private:
  static constexpr std::size_t remembered = 3;

  const DelayLimits limits_;
  Nanos last_[remembered]{};
  std::size_t next_ = 0;
};

/// Of one loop; loop thread only.
class LoopDelay {
 public:
  explicit LoopDelay(DelayLimits limits = {});

  bool takes_all() const { return state_->taken == Urgency::bulk; }
  bool takes(Urgency urgency) const { return urgency <= state_->taken; }
  /// A request has come, on that loop: goes on measuring for a while.
  void note_request(const Executor& here) {
    state_->has_requests = true;
    if (!state_->is_measuring) measure(here);
  }

 private:
  struct State {
    explicit State(DelayLimits limits) : judge(limits) {}
    DelayJudge judge;
    Urgency taken = Urgency::bulk;
    bool has_requests = false;
    bool is_measuring = false;
  };
  void measure(const Executor& here);
  static Task<void> keep_measuring(std::shared_ptr<State> state);

  /// Frames that remain when a loop is destroyed may outlive this object.
  const std::shared_ptr<State> state_;
};

}  // namespace conclave::api
