// What the leader does after a restore: it fails the hosts that only the snapshot knows.

#include <utility>

#include "base/run/log.h"
#include "daemon/cluster/members/leader_duties.h"
#include "daemon/core/tables/key.h"
#include "daemon/core/tables/members.h"
#include "daemon/core/tables/nodes.h"
#include "daemon/core/tables/restore_aftermath.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon {
namespace {

/// Longer than a lease, for agents that are started together with the restore.
constexpr std::uint64_t absent_patience_ms = 30'000;

}  // namespace

Task<void> LeaderDuties::follow_restore(JobRun run) {
  const LastRestore last = read_last_restore(parts_.reader.open().rows());
  if (last.revision == 0) co_return;
  const std::uint64_t now_ms = parts_.replica.cluster_time_ms();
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

}  // namespace conclave::daemon
