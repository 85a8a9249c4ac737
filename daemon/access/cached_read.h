#pragma once

/// Reads that may be answered from what was kept. Consul's agents keep answers and refresh them in
/// the background; here the replicated state of this server is what is kept. The first time that
/// something is asked it is read like everything else; from then on it is read from this server's
/// state without asking the leader, and is as old as that: the time since the leader was last
/// heard.

#include <cstddef>
#include <optional>
#include <string>
#include <variant>

#include "base/core/duration.h"
#include "base/run/lru_cache.h"

namespace conclave::daemon {

/// How old an answer may be.
struct CacheControl {
  bool must_revalidate = false;
  std::optional<Nanos> max_age;
  Nanos stale_if_error{};  ///< And when no leader can be asked; 0 = not at all.
};

/// The questions that were asked so, of one loop: at most `capacity`, the least recently asked are
/// forgotten.
class CachedReads {
 public:
  static constexpr std::size_t capacity = 1024;

  /// True if the question was asked before; notes it.
  bool note(const std::string& identity);

 private:
  LruCache<std::string, std::monostate> asked_;
};

}  // namespace conclave::daemon
