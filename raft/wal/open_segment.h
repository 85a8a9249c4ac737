#pragma once

/// The file of the segment being written: bytes are appended, and are durable when the call
/// returns. Blocking, like the writer that owns it. Must not be used after an error.
///
/// If the file system allows it (statx reports an alignment), writes bypass the page cache. That
/// saves a sixth to a quarter of the time and CPU for a small batch, and the log takes no memory
/// from the host. Such writes consist of whole blocks, so the start of the last block is kept in
/// memory and written again with the next batch.

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "base/run/file.h"

namespace conclave::raft {

class OpenSegment {
 public:
  OpenSegment() = default;

  /// Creates the file if it does not exist. Existing contents count as filled, and the end as 0.
  static Result<OpenSegment> open(const std::string& path);

  /// Continues at `end` in a file that was just opened.
  Result<void> go_to(std::uint64_t end);
  /// Appends bytes. The rest of the last block becomes zero.
  Result<void> append(std::string_view bytes);
  /// The same in three steps, for a caller that does the write itself: lay_out(), then the write,
  /// then appended(). Call nothing else in between.
  struct Write {
    int file = -1;
    std::uint64_t offset = 0;
    std::string_view blocks;  ///< Aligned, valid until appended().
  };
  Write lay_out(std::string_view bytes);
  Result<void> write(const Write& write);
  void appended(std::size_t bytes);
  /// Fills the file with zeros up to `until`, in whole blocks.
  Result<void> fill_to(std::uint64_t until);
  /// Makes every byte after the end zero and the whole file durable, whoever wrote it.
  Result<void> zero_rest();

  /// Whether the file has lost its name, so that the next start would not find it.
  bool is_deleted() const;

  void renamed(std::string path) { path_ = std::move(path); }
  std::uint64_t end() const { return end_; }
  /// Blocks before this were written once, which makes writing them again cheaper.
  std::uint64_t filled() const { return filled_; }
  /// Whether writes bypass the page cache.
  bool direct() const { return direct_; }

 private:
  struct alignas(4096) Block {
    std::array<char, 4096> bytes;
  };

  static std::string_view view(const std::vector<Block>& blocks);
  char* bytes() { return blocks_.front().bytes.data(); }

  Descriptor file_;
  std::string path_;
  bool direct_ = false;
  std::uint64_t end_ = 0;
  std::uint64_t filled_ = 0;
  std::vector<Block> blocks_;  ///< Begins with the used part of the last block.
};

}  // namespace conclave::raft
