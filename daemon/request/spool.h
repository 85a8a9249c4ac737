#pragma once

/// Temporary files for response bodies that are too large for memory. They are unlinked at
/// creation, so a crash leaves nothing behind, and their total size is bounded. The responses that
/// send a file share ownership of it.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/core/result.h"
#include "base/run/file.h"

namespace conclave::daemon {

struct SpoolOptions {
  std::string directory;  ///< Must exist.
  /// Limit on the total size of all files; exceeding it fails with unavailable (503).
  std::uint64_t bytes_max = 4ull << 30;
  /// Free disk space reserved for the Raft log. Spooling fails if less would remain.
  std::uint64_t free_bytes_min = 256 << 20;
};

/// Written by one thread, then read by any.
class SpoolFile {
 public:
  SpoolFile(Descriptor file, const SpoolOptions& options,
            std::shared_ptr<std::atomic<std::uint64_t>> used);
  ~SpoolFile();
  SpoolFile(const SpoolFile&) = delete;
  SpoolFile& operator=(const SpoolFile&) = delete;

  Result<void> append(std::string_view bytes);
  /// Replaces bytes that were appended.
  Result<void> overwrite(std::uint64_t offset, std::string_view bytes);
  std::uint64_t size() const { return size_; }
  /// Reads `bytes_max` bytes at `offset`, or fewer at the end of the file.
  Result<std::string> read(std::uint64_t offset, std::size_t bytes_max) const;

 private:
  Descriptor file_;
  const SpoolOptions options_;
  /// Total bytes in all spool files.
  std::shared_ptr<std::atomic<std::uint64_t>> used_;
  std::uint64_t size_ = 0;
};

/// Creates spool files. Call create() from one thread only.
class Spool {
 public:
  explicit Spool(SpoolOptions options) : options_(std::move(options)) {}

  Result<std::shared_ptr<SpoolFile>> create();
  /// Total bytes in all existing files. Thread-safe.
  std::uint64_t used_bytes() const { return used_->load(std::memory_order_relaxed); }

 private:
  const SpoolOptions options_;
  std::shared_ptr<std::atomic<std::uint64_t>> used_ =
      std::make_shared<std::atomic<std::uint64_t>>(0);
};

}  // namespace conclave::daemon
