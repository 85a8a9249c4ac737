#pragma once

/// The rows that batches have written since one LMDB commit, with every version, for readers on
/// other threads. It is a skip list that only grows: one thread writes, and any thread reads
/// without a lock. Making a batch visible is one atomic store.

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "daemon/core/store/rows.h"
#include "daemon/core/store/store.h"

namespace conclave::daemon {

class RecentRows {
 public:
  /// The end of a batch. It lives as long as the rows.
  struct Mark {
    std::uint64_t batch = 0;
    AppliedPosition applied;
  };

  /// `committed`: what the state below has applied.
  explicit RecentRows(AppliedPosition committed);
  RecentRows(const RecentRows&) = delete;
  RecentRows& operator=(const RecentRows&) = delete;

  // The writing thread.
  /// nullopt erases the row. No reader sees the change before publish().
  void set(std::string_view key, std::optional<std::string_view> row);
  void publish(AppliedPosition applied);
  std::size_t memory_bytes() const { return memory_bytes_; }
  std::size_t erasures() const { return erasures_; }

  // Any thread. `below` is the committed state.
  const Mark& newest() const { return *newest_.load(std::memory_order_acquire); }
  std::optional<std::string_view> get(const Mark& at, const ReadRows& below,
                                      std::string_view key) const;
  void scan(const Mark& at, const ReadRows& below, std::string_view prefix, std::string_view from,
            ReadRows::Visitor visit) const;

 private:
  static constexpr std::size_t height_max = 10;

  struct Version {
    std::uint64_t batch;
    std::optional<std::string_view> row;
    const Version* earlier;
  };
  struct Node {
    std::string_view key;
    std::atomic<const Version*> latest;
    std::atomic<Node*>* next;  ///< One for each level of the node's height.

    /// nullptr if the key was first written after the mark.
    const Version* version_at(const Mark& at) const;
  };
  /// For each level, the link at which a key is or belongs.
  using Path = std::array<std::atomic<Node*>*, height_max>;

  /// The first node from `key` on, or nullptr.
  Node* find(std::string_view key, Path* path) const;
  void* allocate(std::size_t bytes);
  template <class T, class... Fields>
  T* make(Fields... fields) {
    return new (allocate(sizeof(T))) T{fields...};
  }
  std::string_view keep(std::string_view bytes);

  mutable std::array<std::atomic<Node*>, height_max> first_{};
  std::atomic<const Mark*> newest_ = nullptr;
  // The writer's.
  std::uint64_t batch_ = 0;  ///< The one that is being written.
  std::uint64_t nodes_ = 0;
  std::size_t erasures_ = 0;
  std::size_t memory_bytes_ = 0;
  std::vector<std::unique_ptr<char[]>> blocks_;
  char* free_ = nullptr;
  std::size_t free_bytes_ = 0;
};

}  // namespace conclave::daemon
