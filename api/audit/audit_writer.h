#pragma once

/// One audit sink with its writer thread and its queue of lines. Internal to api/audit.

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "api/audit/sink.h"
#include "base/core/duration.h"
#include "base/run/metrics.h"

namespace conclave::api {

struct AuditCounters {
  Counter& written;  ///< Lines written.
  Counter& lost;  ///< Lines dropped because the queue was full or they are too large for the sink.
  Gauge& is_failing;
};

class AuditWriter {
 public:
  /// Queue limit; further lines are dropped. An enforced sink has no limit, because new requests
  /// are refused while it fails.
  static constexpr std::size_t waiting_bytes_max = 16 << 20;

  AuditWriter(std::string name, bool enforced, std::unique_ptr<AuditSink> sink,
              AuditCounters counters);
  ~AuditWriter();
  AuditWriter(const AuditWriter&) = delete;
  AuditWriter& operator=(const AuditWriter&) = delete;

  // Any thread.
  /// Queues a line. Returns the total bytes queued so far, for is_settled().
  std::uint64_t add(const std::string& line);
  /// True once the caller can stop waiting for a line to be written. `added` is add()'s result.
  bool is_settled(std::uint64_t added) const;
  /// The reason why an enforced sink is failing; nullopt if it works or is not enforced.
  std::optional<std::string> obstacle() const;

 private:
  void run();
  /// Writes the lines. Returns the number of bytes handled, which must not be retried.
  Result<std::size_t> deliver(std::string_view lines);
  void note(const Result<void>& written, std::uint64_t lines);

  const std::string name_;
  const bool enforced_;
  const std::unique_ptr<AuditSink> sink_;
  const AuditCounters counters_;
  /// Maximum size of one write; halved when the sink rejects a batch as too large. Writer thread
  /// only.
  std::size_t batch_bytes_ = 256 << 10;
  std::atomic<bool> is_failing_{false};
  std::atomic<std::uint64_t> written_{0};  ///< Total bytes written.
  mutable std::mutex mutex_;
  std::condition_variable more_;
  // Guarded by mutex_:
  std::string waiting_;
  std::uint64_t added_ = 0;  ///< Total bytes queued.
  std::string failure_;
  bool is_ending_ = false;
  std::thread thread_;
};

}  // namespace conclave::api
