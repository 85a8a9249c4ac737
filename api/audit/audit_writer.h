#pragma once

/// One sink with its thread, and the lines that wait for it. Internal to api/audit.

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
  Counter& written;  ///< Lines.
  Counter& lost;     ///< Lines that found the queue full, or that the sink can never take.
  Gauge& is_failing;
};

class AuditWriter {
 public:
  /// Lines that wait; further ones are lost. An enforced sink takes them, because nothing new is
  /// begun while it fails.
  static constexpr std::size_t waiting_bytes_max = 16 << 20;

  AuditWriter(std::string name, bool enforced, std::unique_ptr<AuditSink> sink,
              AuditCounters counters);
  ~AuditWriter();
  AuditWriter(const AuditWriter&) = delete;
  AuditWriter& operator=(const AuditWriter&) = delete;

  // Any thread.
  /// How much has been added with this line.
  std::uint64_t add(const std::string& line);
  /// True if nobody has to wait for the line that add() returned this for.
  bool is_settled(std::uint64_t added) const;
  /// Why an enforced sink cannot be written; nullopt: it can, or it does not matter.
  std::optional<std::string> obstacle() const;

 private:
  void run();
  /// How many of the bytes need no further attempt.
  Result<std::size_t> deliver(std::string_view lines);
  void note(const Result<void>& written, std::uint64_t lines);

  const std::string name_;
  const bool enforced_;
  const std::unique_ptr<AuditSink> sink_;
  const AuditCounters counters_;
  /// Of one write; halved when the sink says that it is too large. The thread's own.
  std::size_t batch_bytes_ = 256 << 10;
  std::atomic<bool> is_failing_{false};
  std::atomic<std::uint64_t> written_{0};  ///< Bytes.
  mutable std::mutex mutex_;
  std::condition_variable more_;
  // Guarded by mutex_:
  std::string waiting_;
  std::uint64_t added_ = 0;  ///< Bytes.
  std::string failure_;
  bool is_ending_ = false;
  std::thread thread_;
};

}  // namespace conclave::api
