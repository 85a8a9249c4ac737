// If a server's address differs from the one in its own log, the server has either moved or runs on
// a copy of a live server's data directory. It asks its peers before acting as a member: a copy
// lacks the votes and log entries that the original has acknowledged since, so it must never vote.

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/run/file.h"
#include "base/run/log.h"
#include "daemon/members/discovery.h"
#include "raft/core/configuration.h"

namespace conclave::daemon {
namespace {

/// How long to search for the original server. Longer than a restart, when it would not respond.
constexpr Nanos search_time = std::chrono::seconds(3);
constexpr Nanos search_period = std::chrono::milliseconds(500);
constexpr std::size_t copy_reason_bytes_max = 4096;

}  // namespace

/// Fails if an earlier start found that this data directory is a copy.
Result<void> Discovery::check_copy() const {
  const std::string& path = parts_.options.copy_path;
  if (path.empty() || !path_exists(path)) return {};
  CONCLAVE_TRY_ASSIGN(const std::string why, read_file(path, copy_reason_bytes_max));
  return fail(ErrorCode::exists,
              fmt::format("{} (detected during an earlier start: {})", why, path));
}

void Discovery::begin_with_log() {
  if (history_.holds_back()) return enter(Phase::held_back);
  if (!has_moved()) return take_part();
  enter(Phase::looking_for_twin);
  search_end_ = parts_.clock.boot_now() + search_time;
  log_info("server",
           "this server's address changed from {} to {}: checking that no other process runs as "
           "this server before rejoining",
           recorded_address(), parts_.card().rpc_address);
}

/// Always false for a single-server cluster, where a copy cannot do harm.
bool Discovery::has_moved() const {
  const std::string address = recorded_address();
  return !address.empty() && address != parts_.card().rpc_address &&
         !raft::is_alone(parts_.options.recorded, {parts_.card().node.id});
}

/// Returns "" if this server's own log does not list it as a member.
std::string Discovery::recorded_address() const {
  const raft::Server* self = raft::find_server(parts_.options.recorded, {parts_.card().node.id});
  return self == nullptr ? "" : self->address;
}

/// Searches for a duplicate of this server until search_end_, and always completes one round.
void Discovery::keep_looking_for_twin() {
  const Nanos now = parts_.clock.boot_now();
  if (seeking_) return;
  if (next_seek_ != Nanos{} && now >= search_end_) return take_part();
  if (now < next_seek_) return;
  next_seek_ = now + search_period;
  parts_.main.spawn("twin", look_for_twin());
}

Task<void> Discovery::look_for_twin() {
  seeking_ = true;
  std::vector<std::string> addresses = addresses_to_try();
  for (const raft::Server& server : parts_.options.recorded.servers) {
    addresses.push_back(server.address);
  }
  std::ranges::sort(addresses);
  addresses.erase(std::ranges::unique(addresses).begin(), addresses.end());
  const Round round = co_await introduce_all(std::move(addresses));
  seeking_ = false;
  if (!round.twin.empty() && phase_ == Phase::looking_for_twin && !parts_.jobs.is_stopped())
    refuse_for_good(round.twin);
}

/// Persists the refusal, because the original server may be unreachable at the next start.
void Discovery::refuse_for_good(const std::string& why) {
  enter(Phase::refused);
  log_error("server", "{}", why);
  const auto written = write_file_atomically(parts_.options.copy_path, why);
  if (!written) log_error("server", "{}", written.error().message);
  parts_.callbacks.give_up(why);
}

void Discovery::take_part() {
  enter(Phase::taking_part);
  leader_seen_ = parts_.clock.boot_now();
  if (parts_.callbacks.take_part) parts_.callbacks.take_part();
  for (const auto& [id, known] : known_) notify_links(known.said.card);
}

/// The recorded address may be stale, and can only be fixed once there is a leader.
void Discovery::notify_links(const NodeInfo& info) const {
  if (phase_ != Phase::taking_part || !info.is_initialised() || !parts_.callbacks.met) return;
  parts_.callbacks.met(info.node.id, info.rpc_address);
}

}  // namespace conclave::daemon
