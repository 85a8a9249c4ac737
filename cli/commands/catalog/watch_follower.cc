#include "cli/commands/catalog/watch_follower.h"

#include <algorithm>
#include <utility>

namespace conclave::cli {
namespace {

constexpr Nanos retry_unit = std::chrono::seconds(5);
constexpr Nanos retry_pause_max = std::chrono::minutes(3);

}  // namespace

std::uint64_t next_watch_index(std::uint64_t previous, std::uint64_t answered) {
  return answered < previous ? 0 : answered;
}

Nanos watch_retry_pause(std::uint64_t failures) {
  const auto factor = static_cast<std::int64_t>(std::min<std::uint64_t>(failures, 1000));
  return std::min(retry_unit * factor * factor, retry_pause_max);
}

Task<Result<Found>> WatchFollower::ask() {
  if (!plan_.by_hash) return agent_.get_newer(plan_.path, plan_.query, index_, wait_);
  return agent_.get_other(plan_.path, plan_.query, hash_, wait_);
}

Task<Result<WatchFollower::News>> WatchFollower::next() {
  for (;;) {
    const auto found = co_await ask();
    auto json = found ? plan_.shape(found->exists, found->body)
                      : Result<std::string>(std::unexpected(found.error()));
    // A missing service has no hash to wait on.
    if (json && plan_.by_hash && !found->exists) json = fail(ErrorCode::not_found, found->body);
    if (!json) {
      index_ = 0;
      hash_.clear();
      co_return std::unexpected(json.error());
    }
    if (auto news = take(*found, std::move(*json))) co_return std::move(*news);
  }
}

/// Returns nullopt if the caller has seen this already.
std::optional<WatchFollower::News> WatchFollower::take(const Found& found, std::string json) {
  hash_ = found.content_hash;
  const std::uint64_t previous =
      std::exchange(index_, plan_.events ? found.index : next_watch_index(index_, found.index));
  if (previous != 0 && previous == found.index) return std::nullopt;
  if (shown_ == json) return std::nullopt;
  const bool first = !std::exchange(shown_, json);
  if (plan_.events) {
    json = unseen_events(json, &seen_events_).value_or(json);
    // The list also changes when old events are dropped from it.
    if (json == "[]" && !first) return std::nullopt;
  }
  return News{found.index, std::move(json)};
}

}  // namespace conclave::cli
