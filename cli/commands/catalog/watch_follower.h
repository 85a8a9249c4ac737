#pragma once

/// Follows a query and reports each answer that contains something new, in order. Used by the
/// `watch` command and by the watches in the agent's configuration. Loop thread only.

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "cli/commands/agent_tasks.h"
#include "cli/commands/catalog/watch_types.h"

namespace conclave::cli {

/// The index to wait on next. An index that went back belongs to another history (a restored or new
/// cluster), so the watch begins again with 0, which does not block.
std::uint64_t next_watch_index(std::uint64_t previous, std::uint64_t answered);

/// How long to wait before the next attempt after this many consecutive errors.
Nanos watch_retry_pause(std::uint64_t failures);

class WatchFollower {
 public:
  /// Each request blocks for at most `wait`.
  WatchFollower(AgentTasks agent, WatchQuery plan, Nanos wait)
      : agent_(agent), plan_(std::move(plan)), wait_(wait) {}

  struct News {
    std::uint64_t index = 0;
    std::string json;
  };
  /// The first call returns the present state, each later one waits for a change. After an error
  /// the next call begins again, because the cluster may have another history by then.
  Task<Result<News>> next();

 private:
  Task<Result<Found>> ask();
  std::optional<News> take(const Found& found, std::string json);

  AgentTasks agent_;
  const WatchQuery plan_;
  const Nanos wait_;
  std::uint64_t index_ = 0;
  std::string hash_;
  std::optional<std::string> shown_;
  std::set<std::string> seen_events_;  ///< Ids.
};

}  // namespace conclave::cli
