// An agent may know only servers that are gone: after servers have left the cluster, or after a
// successor has replaced it. For an hour after either, the leader introduces itself to the agents
// that do not renew their leases.

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/run/run_together.h"
#include "daemon/members/leader_duties.h"
#include "daemon/tables/members.h"
#include "daemon/tables/restore/aftermath.h"

namespace conclave::daemon {
namespace {

constexpr std::uint64_t greeting_window_ms = 3'600'000;
constexpr Nanos greeting_pause = std::chrono::seconds(3);
constexpr std::size_t greetings_at_once = 64;

}  // namespace

void LeaderDuties::look_for_silent_agents() {
  if (parts_.clock.boot_now() < next_greeting_) return;
  const auto is_recent = [now_ms = parts_.replica.cluster_time_ms()](std::uint64_t at_ms) {
    return now_ms < at_ms + greeting_window_ms;
  };
  const LastRestore last = read_last_restore(parts_.reader.open().rows());
  const bool is_successor = last.is_successor && is_recent(last.at_ms);
  const bool has_lost_server = std::ranges::any_of(read_servers(), [&](const api::Member& server) {
    return static_cast<api::MemberStatus>(server.status) == api::MemberStatus::left &&
           is_recent(server.since_time_ms);
  });
  if (!is_successor && !has_lost_server) return;

  const Nanos now = parts_.lease_time();
  std::vector<std::string> names;
  for (const auto& [key, member] : members().entries()) {
    if (member.is_server || member.status == api::MemberStatus::left) continue;
    // No agent knows a successor, so it does not wait for renewals to become late.
    if (is_successor ? !leases_.is_timely(member.id) : leases_.is_late(member.id, now)) {
      names.push_back(member.name);
    }
  }
  next_greeting_ = Nanos::max();
  parts_.main.spawn("greeting", greet_agents(std::move(names)));
}

Task<void> LeaderDuties::greet_agents(std::vector<std::string> names) {
  while (!names.empty() && parts_.jobs.is_leading() && !parts_.jobs.is_stopped()) {
    std::vector<Task<std::optional<NodeInfo>>> greetings;
    for (; !names.empty() && greetings.size() < greetings_at_once; names.pop_back()) {
      const auto member = find_member(parts_.reader.open().rows(), names.back());
      if (!member || member->port <= 0 || leases_.is_timely(member->id)) continue;
      greetings.push_back(who_answers_at(rpc_address_of(*member)));
    }
    if (!greetings.empty()) co_await run_together(&parts_.main, "greeting", std::move(greetings));
  }
  next_greeting_ = parts_.clock.boot_now() + greeting_pause;
}

}  // namespace conclave::daemon
