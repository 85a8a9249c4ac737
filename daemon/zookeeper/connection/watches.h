#pragma once

/// The watches of one server's connections, by path.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/zookeeper/protocol.h"
#include "daemon/store/rows.h"

namespace conclave::daemon::zookeeper {

/// The memory of one connection's watches: this much for each watched path, plus its length.
inline constexpr std::size_t watch_overhead_bytes = 256;
inline constexpr std::size_t watch_bytes_max = 256 << 20;

/// `kinds` are bits of api::zookeeper::WatchKind. A watcher is the id of a connection.
class Watches {
 public:
  /// False: the watcher has too many.
  bool add(std::uint64_t watcher, std::string_view path, std::uint8_t kinds);
  /// Whether the watcher has one of these kinds there.
  bool has(std::uint64_t watcher, std::string_view path, std::uint8_t kinds) const;
  void remove(std::uint64_t watcher, std::string_view path, std::uint8_t kinds);
  void remove_all(std::uint64_t watcher);

  /// Returns each watcher of this event once, and removes the one-time watches that it uses up.
  std::vector<std::uint64_t> trigger(api::zookeeper::EventType type, std::string_view path);

  using Visitor =
      FunctionRef<bool(std::string_view path, std::uint64_t watcher, std::uint8_t kinds)>;
  /// In the order of paths, until the visitor returns false. `watcher`: 0 = all.
  void visit(std::uint64_t watcher, std::string_view prefix, Visitor visit) const;
  std::size_t size() const { return size_; }
  std::size_t paths() const { return by_path_.size(); }
  std::size_t watchers() const { return by_watcher_.size(); }

 private:
  using ByPath = std::map<std::string, std::map<std::uint64_t, std::uint8_t>, std::less<>>;
  struct Held {
    std::set<std::string_view> paths;  ///< Views of by_path_'s keys.
    std::size_t bytes = 0;
  };

  /// May erase `at`.
  void remove_at(ByPath::iterator at, std::uint64_t watcher, std::uint8_t kinds);

  ByPath by_path_;
  std::map<std::uint64_t, Held> by_watcher_;
  std::size_t size_ = 0;
  std::size_t recursive_ = 0;
};

}  // namespace conclave::daemon::zookeeper
