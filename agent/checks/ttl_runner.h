#pragma once

/// Makes a TTL check critical when it is not renewed in time. Agent loop.

#include <functional>
#include <memory>
#include <string>

#include "agent/checks/periodic_runner.h"
#include "base/run/clock.h"
#include "base/run/loop.h"
#include "base/run/sleep.h"

namespace conclave::agent {

class TtlRunner : public std::enable_shared_from_this<TtlRunner> {
 public:
  /// `last_output` is repeated in the output when the TTL expires.
  TtlRunner(Loop& loop, const Clock& clock, Nanos ttl, std::string last_output, Publish publish);

  void start();
  void stop();
  /// Sets an earlier deadline (boot time), for a check older than this process. Call before
  /// start().
  void expire_at(Nanos deadline) { deadline_ = deadline; }
  /// Starts a new TTL.
  void renew(std::string output);

 private:
  static Task<void> run(std::shared_ptr<TtlRunner> self);

  Loop& loop_;
  const Clock& clock_;
  const Nanos ttl_;
  std::string last_output_;
  const Publish publish_;
  Timer timer_;
  Nanos deadline_;
  bool expired_ = false;
  bool stopped_ = false;
};

}  // namespace conclave::agent
