#pragma once

/// What the leader writes about one member: its status, by whether the leader hears it, and its
/// entry in the catalog. Pure; returns no commands when nothing has to change.

#include <optional>
#include <string>
#include <vector>

#include "api/model/member.h"
#include "base/core/duration.h"
#include "daemon/cluster/members/node_leases.h"
#include "daemon/cluster/members/records.h"
#include "daemon/core/command/command.h"

namespace conclave::daemon {

struct UpkeepOptions {
  /// When members that failed or left are forgotten (Consul's reconnect_timeout).
  Nanos reap_after{std::chrono::hours(72)};
};

/// What the leader's raft knows of a server of the configuration.
struct Heard {
  bool answered = false;  ///< To this leader, at least once.
  Nanos ago{};            ///< Time since its last answer, or since the leader took over.
};

struct MemberFacts {
  api::Member member;
  bool is_leader = false;  ///< This server itself.
  bool in_configuration = false;
  bool departing = false;   ///< Its leave is being carried out.
  bool is_awaited = false;  ///< It may return at any time (quorum/dead_servers.h).
  std::optional<Heard> heard;
  Lease lease = Lease::unknown;  ///< Of an agent.
  std::uint64_t now_ms = 0;      ///< Cluster time.
  // Of the catalog: the node under the member's name.
  bool has_node = false;
  bool node_is_its_own = false;      ///< The catalog's node has the member's id, or none.
  std::string health;                ///< Status of serfHealth, "" = not there.
  bool has_service = false;          ///< `consul`.
  bool has_stale_instances = false;  ///< See returning_node.h.
  /// The node has failed before its agent stored a change of maintenance. Only the catalog knows
  /// that change, so the node is not reaped.
  bool has_maintenance_request = false;
  bool has_unsynced_check = false;
  bool was_silent = false;  ///< That check is silent_host_check().
  Nanos back_for{};         ///< How long this leader has heard the node in spite of that check.
};

bool is_server(const api::Member& member);
/// For a node that has no leader to ask: shows a server as alive or failed by whether that node
/// reaches it. Does not change agents, or servers that are leaving or have left.
void show_reachability(api::Member& member, bool is_reached);
/// What an agent of that status is when its lease is such.
api::MemberStatus status_by_lease(Lease lease, api::MemberStatus now);
/// The status that the facts amount to; the present one when they say nothing.
api::MemberStatus status_of(const MemberFacts& facts);
/// The commands that make table and catalog agree with it, in order.
std::vector<CommandBody> upkeep_of(const MemberFacts& facts, const UpkeepOptions& options);

// --- registration.cc: as Consul shows its members
/// A node as /v1/agent/members shows it.
api::Member member_of(const NodeInfo& card, api::MemberStatus status);
/// Its node, serfHealth, and for servers the `consul` service.
Register registration_of(const NodeInfo& card);
api::HealthCheck serf_health(const std::string& node, bool alive);
api::NodeService consul_service(std::int64_t port);

}  // namespace conclave::daemon
