// What the leader does after a restore: it fails the hosts that only the snapshot knows, and tells
// the agents of a lost cluster where its successor is.

#include <algorithm>
#include <chrono>

#include "base/run/log.h"
#include "base/run/run_together.h"
#include "daemon/members/leader_duties.h"
#include "daemon/tables/key.h"
#include "daemon/tables/members.h"
#include "daemon/tables/nodes.h"
#include "daemon/tables/restore/aftermath.h"
#include "daemon/tables/row.h"

namespace conclave::daemon {
namespace {

/// Longer than a lease, for agents that are started together with the restore.
constexpr std::uint64_t absent_patience_ms = 30'000;
constexpr std::uint64_t successor_greets_ms = 3'600'000;
constexpr Nanos greeting_pause = std::chrono::seconds(3);
constexpr std::size_t greetings_at_once = 64;

}  // namespace

Task<void> LeaderDuties::follow_restore(JobRun run) {
  const LastRestore last = read_last_restore(parts_.reader.open().rows());
  if (last.revision == 0) co_return;
  const std::uint64_t now_ms = parts_.replica.cluster_time_ms();
  if (last.is_successor && now_ms < last.at_ms + successor_greets_ms &&
      parts_.clock.boot_now() >= next_greeting_) {
    next_greeting_ = Nanos::max();
    parts_.main.spawn("greeting", greet_silent_agents());
  }
  if (last.revision == followed_restore_ || now_ms < last.at_ms + absent_patience_ms) co_return;
  for (api::Member& member : read_absent_members()) {
    if (run.is_cancelled()) co_return;
    log_warn("server", "a host in the restored catalog has not joined: member={}", member.name);
    member.tags["role"] = "node";  // It has never been a server of this cluster.
    if (!co_await mark(std::move(member), api::MemberStatus::failed)) co_return;
  }
  followed_restore_ = last.revision;
}

/// Those whose node is still in the catalog, and whose name and id no member has.
std::vector<api::Member> LeaderDuties::read_absent_members() {
  const MemberIndex& index = members();
  std::vector<api::Member> absent;
  const ReadSnapshot snapshot = parts_.reader.open();
  visit_rows<api::Member>(
      snapshot.rows(), table_key(Table::absent_members), [&](const api::Member& member) {
        const auto node = find_node(snapshot.rows(), member.name);
        if (node && node->id == member.id && !find_member(snapshot.rows(), member.name) &&
            index.names_of(member.id).empty()) {
          absent.push_back(member);
        }
        return true;
      });
  return absent;
}

Task<void> LeaderDuties::greet_silent_agents() {
  std::vector<std::string> addresses;
  visit_members(parts_.reader.open().rows(), [&](const api::Member& member) {
    const bool is_silent =
        !is_server(member) && member.port > 0 &&
        static_cast<api::MemberStatus>(member.status) != api::MemberStatus::left &&
        leases_.lease_of(member.id, parts_.lease_time()) != Lease::valid;
    if (is_silent) addresses.push_back(rpc_address_of(member));
    return true;
  });
  while (!addresses.empty() && !parts_.jobs.is_stopped()) {
    std::vector<Task<std::optional<NodeInfo>>> greetings;
    for (; !addresses.empty() && greetings.size() < greetings_at_once; addresses.pop_back())
      greetings.push_back(who_answers_at(std::move(addresses.back())));
    co_await run_together(&parts_.main, "greeting", std::move(greetings));
  }
  next_greeting_ = parts_.clock.boot_now() + greeting_pause;
}

}  // namespace conclave::daemon
