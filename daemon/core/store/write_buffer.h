#pragma once

/// Rewritten rows that are newer than LMDB's, sorted in memory. LMDB copies a whole page for every
/// row that a transaction changes, so rows at random places are cheaper to write in large sorted
/// batches. The log makes them durable meanwhile.
///
/// Every key in the buffer also has a row in LMDB: new rows and deletions go there directly. So
/// reading only substitutes rows, and never has to skip or insert any.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "daemon/core/store/rows.h"
#include "daemon/core/store/store.h"

namespace conclave::daemon {

class WriteBuffer {
 public:
  std::optional<std::string_view> get(std::string_view key) const;
  /// Scans `stored` with the buffered rows in place of its own.
  void scan(const ReadRows& stored, std::string_view prefix, std::string_view from,
            ReadRows::Visitor visit) const;

  /// `before`: the key's current row, buffered or stored. Both rows may be views into the buffer.
  void replace(std::string_view key, std::string_view before, std::string_view row);
  void erase(std::string_view key);
  /// Moves at least `rows_min` rows or `bytes_min` bytes to `stored`, or all if there are fewer.
  /// Each call continues in key order where the last one stopped.
  void flush(Rows& stored, std::size_t rows_min, std::size_t bytes_min);

  /// A copy that never changes, for any threads. It shares the rows, so it costs little.
  std::shared_ptr<const WriteBuffer> freeze();

  bool empty() const { return leaves_.empty(); }
  std::size_t size() const { return size_; }
  std::uint64_t memory_bytes() const { return memory_bytes_; }
  /// What flushing everything would add to the state hash, and to the bytes of all rows.
  std::uint64_t hash_change() const { return hash_change_; }
  std::int64_t bytes_change() const { return bytes_change_; }

 private:
  struct Entry {
    std::shared_ptr<const char[]> bytes;  ///< The key, then the row.
    std::uint32_t key_size = 0;
    std::uint32_t row_size = 0;
    // Relative to the stored row.
    std::uint64_t hash_change = 0;
    std::int64_t bytes_change = 0;

    std::string_view key() const { return {bytes.get(), key_size}; }
    std::string_view row() const { return {bytes.get() + key_size, row_size}; }
  };
  /// Consecutive entries; never none.
  struct Leaf {
    std::vector<Entry> entries;
    std::uint64_t epoch = 0;  ///< If it is not the buffer's, a frozen copy may share the leaf.
  };
  struct LeafRef {
    std::string lower_bound;  ///< Greater than all keys of earlier leaves.
    std::shared_ptr<Leaf> leaf;
  };
  /// Where a key is or belongs. `entry` may be the leaf's end.
  struct Place {
    std::size_t leaf = 0;
    std::size_t entry = 0;
    bool is_found = false;
  };

  /// Requires: not empty.
  Place locate(std::string_view key) const;
  Place search(std::string_view key) const;
  std::vector<Entry>& writable_leaf(std::size_t number);
  void add_to_sums(const Entry& entry);
  void remove_from_sums(const Entry& entry);

  std::vector<LeafRef> leaves_;
  std::uint64_t epoch_ = 0;
  std::size_t size_ = 0;
  std::uint64_t memory_bytes_ = 0;
  std::uint64_t hash_change_ = 0;
  std::int64_t bytes_change_ = 0;
  std::string flush_from_;
  bool is_frozen_ = false;
  /// Only a hint: a write looks its key up several times in a row. Frozen copies do not use it.
  mutable Place last_located_;
};

/// A write transaction's rows, with rewrites of some tables going to the buffer.
class BufferedRows final : public Rows {
 public:
  /// `tables`: the first bytes of their keys. It outlives this object.
  BufferedRows(Rows& stored, WriteBuffer& buffer, std::string_view tables)
      : stored_(stored), buffer_(buffer), tables_(tables) {}

  std::optional<std::string_view> get(std::string_view key) const override;
  void scan(std::string_view from, Visitor visit) const override {
    buffer_.scan(stored_, "", from, visit);
  }
  void scan_prefix_from(std::string_view prefix, std::string_view from,
                        Visitor visit) const override {
    buffer_.scan(stored_, prefix, from, visit);
  }
  void put(std::string_view key, std::string_view row) override;
  void erase(std::string_view key) override;

 private:
  bool is_buffered(std::string_view key) const {
    return !key.empty() && tables_.contains(key.front());
  }

  Rows& stored_;
  WriteBuffer& buffer_;
  const std::string_view tables_;
};

/// `stored` with the rows of the frozen buffer in place of its own.
ReadSnapshot with_buffer(ReadSnapshot stored, std::shared_ptr<const WriteBuffer> buffer);

}  // namespace conclave::daemon
