#pragma once

/// External merge sort of rows by key: runs are sorted in memory, written to one file, and merged.
/// Blocking; one thread at a time.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "base/run/file.h"
#include "daemon/core/snapshot/row_source.h"

namespace conclave::daemon {

struct SortedRun {
  std::uint64_t from = 0;
  std::uint64_t until = 0;
};

class RowSorter {
 public:
  /// The temporary file is created at `path` for the first run and unlinked immediately.
  explicit RowSorter(std::string path, std::size_t run_bytes = 16 << 20)
      : path_(std::move(path)), run_bytes_(run_bytes) {}

  Result<void> add(std::string_view key, std::string_view row);
  std::uint64_t rows() const { return count_; }
  /// Order-independent sum of the row hashes, as the store computes it.
  std::uint64_t state_hash() const { return state_hash_; }

  /// Call after the last add(). The returned source fails on a duplicate key.
  Result<std::unique_ptr<RowSource>> sorted();

 private:
  Result<void> end_run();

  const std::string path_;
  const std::size_t run_bytes_;
  Descriptor file_;
  std::uint64_t size_ = 0;
  std::vector<SortedRun> runs_;
  std::string bytes_;                 ///< Rows of the run in memory, as in the file.
  std::vector<std::size_t> offsets_;  ///< Offset of each row in bytes_.
  std::uint64_t count_ = 0;
  std::uint64_t state_hash_ = 0;
};

}  // namespace conclave::daemon
