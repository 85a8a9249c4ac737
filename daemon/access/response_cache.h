#pragma once

/// Answers about the registry that nothing has changed since they were made, so that they are not
/// made again. Each loop has its own, and tells it of every change, as it tells those who wait: the
/// topics that would wake them drop the answer.
///
/// Snapshots show a commit a moment before this loop is told of it. Until then nothing that is kept
/// counts. So nobody is given an older answer than the newest snapshot has.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/run/lru_cache.h"
#include "base/run/metrics.h"
#include "daemon/access/authorization/token_cache.h"
#include "daemon/access/evaluation.h"
#include "daemon/access/watch/interest.h"
#include "daemon/access/watch/topic_index.h"
#include "daemon/state/change_set.h"

namespace conclave::daemon {

/// What an answer is kept as: the question, and what of the registry the one who asks may see.
struct ResponseKey {
  /// It is not kept.
  ResponseKey() = default;
  /// `has_token`: as for evaluate_permitted().
  ResponseKey(std::string question, RegistryView view, bool has_token);

  std::string text;
  RegistryView view;  ///< Held, because `text` has its address.
};

class ResponseCache {
 public:
  /// Together, with what it takes to find them. The least recently asked for are dropped first.
  static constexpr std::size_t bytes_max = 64 << 20;
  /// Smaller ones are made as quickly. Among them are all about what does not exist: their index
  /// moves with changes of something else.
  static constexpr std::size_t body_bytes_min = 256;

  /// All memory for answers, in whatever form, of all loops. Each call returns a cell of its own.
  static Gauge& memory(Metrics& metrics);

  /// `revision`: of the state whose next change is the first that this object is told of.
  ResponseCache(std::uint64_t revision, Metrics& metrics);

  /// nullptr: it has to be made. `revision`: of a snapshot that the caller may answer from.
  std::shared_ptr<const Evaluation> find(const ResponseKey& key, std::uint64_t revision);
  /// `revision`: of the snapshot that it was made from, or of an earlier one. `interest`: all that
  /// can change it.
  void keep(ResponseKey key, Interest interest, std::shared_ptr<const Evaluation> answer,
            std::uint64_t revision);
  void changed(const ChangeSet& changes);

 private:
  struct Cached {
    RegistryView view;  ///< As in ResponseKey.
    Interest interest;
    std::shared_ptr<const Evaluation> answer;
    bool is_outdated = false;
  };
  using Entry = LruCache<std::string, Cached>::Entry;

  static std::size_t bytes_of(const Entry& entry);
  void drop(Entry& entry);
  void clear();

  std::uint64_t told_;  ///< All changes up to this revision.
  std::size_t bytes_ = 0;
  LruCache<std::string, Cached> entries_;
  TopicIndex<Entry> topics_;
  Gauge& memory_;
  Counter& reused_;
};

}  // namespace conclave::daemon
