#include <algorithm>

#include "base/core/assert.h"
#include "raft/core/node_state.h"

namespace conclave::raft {

/// A follower that gets a snapshot, or has not caught up since, needs the entries after this index
/// next. Without them it would need another snapshot at once.
std::optional<Index> Node::State::tail_for(const Progress& progress) const {
  if (!progress.needs_tail) return std::nullopt;
  if (progress.state != Progress::State::snapshot) {
    const bool is_heard = ticks - progress.heard_tick <= 2 * options.election_timeout_ticks_min;
    return is_heard ? std::optional(progress.match_index) : std::nullopt;
  }
  if (snapshot_asked) return snapshot_asked;
  return offered ? std::optional(offered->index) : std::nullopt;
}

/// Unloading moves all remaining entries, so it waits until a quarter of the limit has accumulated.
void Node::State::unload_applied(Index applied_before) {
  if (options.applied_bytes_max == 0) return;
  for (Index index = applied_index; index > std::max(applied_before, log.unloaded_index());
       index = previous(index)) {
    applied_bytes_since_unload += log.at(index).payload.size();
  }
  if (applied_bytes_since_unload < options.applied_bytes_max / 4) return;
  applied_bytes_since_unload = 0;
  log.unload(log.point_within(options.applied_bytes_max, log.unloaded_index(),
                              std::min(applied_index, log.durable_index())));
}

/// Up to where entries can leave memory when a checkpoint contains the state up to `through`.
Index Node::State::unloading_point(Index through) const {
  const Index trailing{through.value - std::min(through.value, options.trailing_entries)};
  return log.point_within(options.retained_bytes_max, std::max(trailing, log.base_index()),
                          through);
}

/// Up to where the log can be removed then.
Index Node::State::compaction_point(Index through) const {
  const Index unloaded = unloading_point(through);
  Index point = unloaded;
  for (const auto& [id, progress] : peers) {
    if (const std::optional<Index> tail = tail_for(progress)) point = std::min(point, *tail);
  }
  if (point == unloaded) return point;
  return log.point_within(options.transfer_bytes_max, std::max(point, log.base_index()), unloaded);
}

/// The entries it needs next are on disk only. There is one request at a time for each follower.
void Node::State::read_entries(const NodeId& to, Progress& progress) {
  if (progress.reading_from == progress.next_index) return;
  progress.reading_from = progress.next_index;
  entry_requests.push_back({to, log.unloaded_from(progress.next_index), options.append_bytes_max});
}

/// Null if the follower no longer needs these entries next.
Progress* Node::State::waits_for(const EntryRequest& request) {
  const auto peer = peers.find(request.to);
  if (role != Role::leader || peer == peers.end()) return nullptr;
  Progress& progress = peer->second;
  if (progress.reading_from != request.entries.first) return nullptr;
  progress.reading_from = {};
  return progress.next_index == request.entries.first ? &progress : nullptr;
}

void Node::State::entries_read(const EntryRequest& request, std::vector<Entry> entries) {
  CONCLAVE_ASSERT(!entries.empty());
  CONCLAVE_ASSERT(entries.front().index == request.entries.first);
  CONCLAVE_ASSERT(entries.back().index <= request.entries.last);
  Progress* const progress = waits_for(request);
  if (progress == nullptr) return;
  const bool log_goes_on = log.term_at(previous(progress->next_index)).has_value();
  const bool may_send = progress->state != Progress::State::probe || !progress->probe_sent;
  if (log_goes_on && may_send) send_entries(request.to, *progress, std::move(entries));
  send_append(request.to, *progress);
}

/// The entries after them may be unreadable too, so only a new snapshot helps.
void Node::State::entries_lost(const EntryRequest& request) {
  Progress* const progress = waits_for(request);
  if (progress == nullptr) return;
  if (offered) lose_snapshot(std::string(offered->id));
  progress->become_snapshot();
  feed_snapshot(request.to, *progress);
}

}  // namespace conclave::raft
