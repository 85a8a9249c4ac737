#pragma once

/// Drives the core: passes inputs to the Node and carries out each Ready through the ports, in the
/// order that raft/core/node.h prescribes. Main thread. It uses no sockets or files itself, so the
/// simulator runs the same code.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/core/result.h"
#include "raft/core/node.h"
#include "raft/core/ports.h"

namespace conclave::raft {

class Host {
 public:
  /// The ports must outlive the host, and must not complete a write after its destruction. Without
  /// `snapshots`, a follower that is too far behind gets only heartbeats.
  Host(Node node, LogPort& log, StateMachinePort& machine, PeersPort& peers,
       SnapshotPort* snapshots = nullptr);
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  /// Call this every Options::tick_ms. daemon/core/replica and the simulator do.
  void tick();
  void receive(Message message);
  /// Applies the entries that are known to be committed, then starts. The only server of a cluster
  /// campaigns at once, others wait for their timeout.
  void start();

  /// True if a proposal would be written at once: this server leads, has applied its no-op, has no
  /// write in flight (or need not wait for it) and is not handing over leadership.
  /// StateMachinePort::ready_for_proposal() tells when this becomes true.
  bool accepts_proposal() const;
  /// Appends one entry, which joins the next write. Errors: no_leader; too_many if too many bytes
  /// are uncommitted. May be called at any time on main, also from within a port.
  Result<LogPosition> propose(std::string payload);
  /// Asks a quorum and calls `done` with the index that must be applied before the read is
  /// answered, or with ErrorCode::no_leader. If this server is the only voter, `done` is called
  /// before this returns.
  void request_read(std::function<void(Result<Index>)> done);

  /// See Node::change_membership(). The change is complete when node().configuration() is as
  /// requested and committed.
  Result<LogPosition> change_membership(std::span<const MembershipChange> changes);
  /// See Node::transfer_leadership(). It has succeeded when another server leads, and failed when
  /// this one accepts proposals again.
  Result<void> transfer_leadership(NodeId target);

  /// See the Node's functions. The next tick acts on them.
  void set_disk_space(DiskSpace space) { node_.set_disk_space(space); }
  void was_blocked_by_disk(std::uint64_t ticks) { node_.was_blocked_by_disk(ticks); }

  /// See Node::allow_claims().
  void allow_claims(bool is_allowed) { node_.allow_claims(is_allowed); }

  /// See Node::share_commit().
  void share_commit();

  /// The state machine can continue with the entries that StateMachinePort::may_apply() held back.
  void apply_rest();

  /// A durable checkpoint contains the state up to `through`, so the log before it may be removed.
  void checkpointed(Index through);

  const Node& node() const { return node_; }

 private:
  void pump();
  void carry_out(Ready ready);
  void write(const Ready& ready);
  void store_doubt();
  void store_split();
  void apply_some();
  void read_log(const EntryRequest& request);
  void transfer_snapshots(Ready& ready);
  void make_snapshot();
  void read_snapshot(const ChunkRequest& request);
  void store_chunk(const SnapshotChunk& chunk);
  void release_snapshot();
  void announce_leadership();
  void announce_lease();
  void announce_configuration();
  void announce_readiness();

  Node node_;
  LogPort& log_;
  StateMachinePort& machine_;
  PeersPort& peers_;
  SnapshotPort* snapshots_;
  std::string made_snapshot_;  ///< The snapshot to release; "" = none.
  /// From the last Ready; the node passes out no more until these are applied.
  std::vector<Entry> unapplied_;
  std::size_t applied_of_them_ = 0;
  bool write_in_flight_ = false;
  /// A snapshot has replaced the state, but the log on disk has not been replaced yet.
  bool log_is_behind_ = false;
  bool stored_doubt_ = node_.doubts_log();
  bool has_stored_split_ = node_.split_index().has_value();
  bool pumping_ = false;
  bool accepted_proposals_ = false;
  bool had_lease_ = false;
  Role announced_role_ = Role::follower;
  Term announced_term_;
  NodeId announced_leader_;
  /// The position of its entry; without a term once that entry was compacted.
  std::pair<Index, std::optional<Term>> announced_configuration_at_;
  Configuration announced_configuration_;
  std::map<ReadId, std::function<void(Result<Index>)>> reads_;
};

}  // namespace conclave::raft
