#pragma once

/// A thread, shared by all loops, that renders responses too large for an event loop. It runs one
/// job at a time. The job's snapshot is opened when the job starts, and closed as soon as the body
/// is rendered, long before it is sent.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/core/duration.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "daemon/request/evaluation.h"
#include "daemon/request/spool.h"
#include "daemon/store/step_thread.h"
#include "daemon/store/store.h"

namespace conclave::daemon {

struct LargeReadOptions {
  SpoolOptions spool;
  /// Timeout for one evaluation; exceeding it fails with unavailable (503).
  Nanos time_max{std::chrono::seconds(10)};
  /// Maximum number of queued evaluations; further ones fail with unavailable (503).
  std::size_t waiting_max = 1024;
};

class LargeReads {
 public:
  struct Job {
    Loop& home;
    /// Called on the `home` loop when the job starts. Returns nullopt if the job is obsolete.
    std::function<std::optional<ReadSnapshot>()> open;
    Evaluate evaluate;
    /// Called on the `home` loop unless the job was canceled. Evaluation::error reports a failure.
    std::function<void(Evaluation)> done;
    /// Set from the `home` loop to cancel the job.
    std::shared_ptr<std::atomic<bool>> abandoned;
  };

  /// `hand`: an executor that tests pass in place of the thread.
  LargeReads(LargeReadOptions options, Metrics& metrics, StepThread::Hand hand = {});
  ~LargeReads() { stop(); }

  /// Thread-safe.
  void submit(Job job);
  /// Aborts the running job and stops the thread; queued jobs are dropped. Call it while the loops
  /// that submitted jobs still exist.
  void stop();

 private:
  using SharedJob = std::shared_ptr<Job>;
  // These run on the worker thread.
  void take(SharedJob job);
  void begin(SharedJob job);
  void run(const SharedJob& job, std::shared_ptr<std::optional<ReadSnapshot>> snapshot);
  void begin_next();
  Evaluation evaluate(const Job& job, const ReadRows& rows);
  Evaluation refuse(ErrorCode code, std::string message);

  const LargeReadOptions options_;
  Spool spool_;
  std::atomic<bool> stopping_{false};
  std::deque<SharedJob> waiting_;
  bool busy_ = false;
  Counter& rendered_;
  Counter& refused_;
  StepThread thread_;  ///< Last, so that it stops before other members are destroyed.
};

}  // namespace conclave::daemon
