#pragma once

/// The data directory of one server: log, hard state, checkpoint of the state, partial snapshot.
/// Completed writes survive a crash. A pending one survives completely or not at all, because a
/// torn batch is cut off (docs/internals/formats.md 2.3).

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "base/core/rng.h"
#include "raft/core/node.h"
#include "tests/simulation/sim/store.h"

namespace conclave::sim {

class Observer;

struct SimDisk {
  struct Write {
    std::optional<raft::HardState> hard_state;
    std::optional<raft::LogBase> base;
    std::vector<raft::Entry> entries;
    raft::Index commit;
  };
  struct Log {
    raft::HardState hard_state;
    raft::Index base_index;  ///< Entries up to there were released.
    raft::Term base_term;
    std::deque<raft::Entry> entries;
    raft::Index commit;
    raft::TermHistory terms;
  };

  raft::NodeId id;
  raft::Incarnation incarnation{};
  std::uint64_t boots = 0;
  Log log;
  SimStore store;
  std::optional<raft::PartialSnapshot> partial;
  std::string received;
  bool damaged = false;  ///< A record in the middle of the log does not verify.
  bool has_been_damaged = false;
  bool is_in_doubt = false;
  bool is_copy = false;
  raft::Index forgot_through;  ///< It may have acknowledged entries up to here, and lost them.

  std::uint64_t truncations = 0;
  std::deque<Log> unsynced;  ///< For a disk that loses synced writes (Mutant::no_fsync).

  raft::Index last_index() const { return {log.base_index.value + log.entries.size()}; }
  raft::Term last_term() const;
  /// True when the entry, or a state that includes it, would survive a crash now.
  bool holds(raft::Index index, raft::Term term) const;
  const raft::Entry& at(raft::Index index) const;
  /// In force at the end of what is written.
  raft::Configuration configuration() const;

  void persist(const Write& write, Observer& observer);
  /// A snapshot took the place of the state, maybe ahead of the log.
  void release(raft::Index through);
  void crash(Rng& rng);
  /// What raft/wal and daemon/core/store find at start, after the log was adapted to the state.
  raft::InitialState recover();
  /// Damages an acknowledged entry above the checkpoint and below the last batch; false if there is
  /// none.
  bool damage(Rng& rng);

 private:
  void append(const raft::Entry& entry, Observer& observer);
  raft::Index damaged_at_;
};

}  // namespace conclave::sim
