#pragma once

/// Deliberate bugs that show what the simulator can detect. Only one is active at a time.

#include <array>
#include <cstdint>

#include "raft/core/mutation.h"

namespace conclave::sim {

enum class Mutant : std::uint8_t {
  none,
  no_fsync,                ///< The disk acknowledges a write, but loses it in a crash.
  vote_not_stored,         ///< The term is stored, the vote is not.
  prior_term_commit,       ///< Entries of older terms are committed by counting replicas.
  lease_by_wrong_clock,    ///< Leases use ticks, which stop in a pause, not the boot clock.
  applied_index_apart,     ///< The applied index is stored without the effects.
  watch_skips,             ///< A slow watcher skips to the newest change.
  truncates_damage,        ///< Corruption in the middle of the log is treated as a torn write.
  read_before_noop,        ///< A leader serves reads before it commits an entry of its term.
  change_before_own_term,  ///< A leader changes membership before it commits in its term.
  applies_twice,           ///< A restart applies entries whose effects are there already.
  no_joint_consensus,      ///< Any number of voters changes in one step.
  votes_at_once,           ///< A server votes as soon as it has started.
  dials_the_record,        ///< Servers dial a peer's recorded address even after it has moved.
  believes_a_copy,         ///< Any server that claims a member's name can change its address.
  gives_up_unasked,        ///< Unreadable data is discarded without checking that peers have it.
  apply_differs,           ///< One server leaves a stray row. Verification has to heal that.
  never_hands_over,        ///< A leader keeps leading on a sick disk.
  counts_doubters,         ///< A server that may have lost entries counts toward a majority.
  never_counts_doubters,   ///< A server in doubt never counts, even when all voters agree.
  answers_doubt_at_once,   ///< A leader clears a follower's doubt without confirming leadership.
  votes_in_doubt,          ///< Without claims, a server in doubt votes before all voters reply.
  keeps_match_index,       ///< A leader ignores that a follower has lost entries.
  doubt_not_stored,        ///< A second restart forgets that the log may be incomplete.
  etcd_watch_skips,        ///< After compaction, a watcher skips to the oldest remaining event.
  etcd_shows_pending,      ///< Watchers get the first slice of a pending revision.
  etcd_lease_from_grant,   ///< A new leader counts a lease's time from its grant.
  zookeeper_confirms_locally,  ///< A server confirms a renewal before the leader has.
  zookeeper_syncs_at_once,     ///< A server does not catch up for `sync`.
  zookeeper_publishes_late,    ///< Connections learn of a change after they can read it.
  zookeeper_hides_install,     ///< Connections stay open when a snapshot skips their events.
};

struct MutantName {
  Mutant mutant;
  const char* name;
  std::uint64_t first_seed = 1;  ///< First seed to try; lower seeds do not detect the mutant.
};
inline constexpr std::array mutant_names{
    MutantName{Mutant::no_fsync, "no fsync"},
    MutantName{Mutant::vote_not_stored, "vote not stored"},
    MutantName{Mutant::prior_term_commit, "prior-term commit", 8},
    MutantName{Mutant::lease_by_wrong_clock, "lease read with the wrong clock"},
    MutantName{Mutant::applied_index_apart, "applied index outside the transaction"},
    MutantName{Mutant::watch_skips, "watch skips on a slow reader"},
    MutantName{Mutant::truncates_damage, "truncation on damage in the middle of the log"},
    MutantName{Mutant::read_before_noop, "read index before the no-op"},
    MutantName{Mutant::change_before_own_term, "configuration change without own-term commit"},
    MutantName{Mutant::applies_twice, "entries applied twice after a restart", 4},
    MutantName{Mutant::no_joint_consensus, "no joint consensus"},
    MutantName{Mutant::votes_at_once, "votes at once after a start", 45},
    MutantName{Mutant::dials_the_record, "links to the addresses on record"},
    MutantName{Mutant::believes_a_copy, "a copied directory takes the place of the original", 880},
    MutantName{Mutant::gives_up_unasked, "unreadable data given up unasked"},
    MutantName{Mutant::never_hands_over, "no hand-over from a sick disk"},
    MutantName{Mutant::counts_doubters, "a server in doubt counts"},
    MutantName{Mutant::never_counts_doubters, "all voters do not suffice"},
    MutantName{Mutant::answers_doubt_at_once, "a deposed leader ends a doubt"},
    MutantName{Mutant::votes_in_doubt, "a vote in doubt without claims", 16},
    MutantName{Mutant::keeps_match_index, "lost entries are not sent again", 4},
    MutantName{Mutant::doubt_not_stored, "doubt not stored", 4},
    MutantName{Mutant::etcd_watch_skips, "etcd watch skips what was compacted"},
    MutantName{Mutant::etcd_shows_pending, "etcd watch shows part of a revision"},
    MutantName{Mutant::etcd_lease_from_grant, "etcd lease loses its renewals with the leader"},
    MutantName{Mutant::zookeeper_confirms_locally, "ZooKeeper renewal confirmed locally", 3},
    MutantName{Mutant::zookeeper_syncs_at_once, "ZooKeeper sync answered at once"},
    MutantName{Mutant::zookeeper_publishes_late, "ZooKeeper changes published late"},
    MutantName{Mutant::zookeeper_hides_install, "ZooKeeper connections outlive an install", 11},
};

inline Mutant present_mutant = Mutant::none;
inline bool is(Mutant mutant) { return present_mutant == mutant; }
/// Whether World::run_with_moves() is the run that must detect this mutant.
inline bool is_about_moves(Mutant mutant) {
  return mutant == Mutant::dials_the_record || mutant == Mutant::believes_a_copy;
}
inline bool is_about_forgetting(Mutant mutant) {
  return mutant >= Mutant::counts_doubters && mutant <= Mutant::doubt_not_stored;
}
inline bool is_about_zookeeper(Mutant mutant) {
  return mutant >= Mutant::zookeeper_confirms_locally;
}
inline bool is_about_etcd(Mutant mutant) {
  return mutant >= Mutant::etcd_watch_skips && !is_about_zookeeper(mutant);
}
/// Call before creating a World.
inline void mutate(Mutant mutant) {
  present_mutant = mutant;
  raft::core_mutation = {
      .commits_by_counting_any_term = mutant == Mutant::prior_term_commit,
      .reads_before_own_term = mutant == Mutant::read_before_noop,
      .changes_before_own_term = mutant == Mutant::change_before_own_term,
      .changes_without_joint_consensus = mutant == Mutant::no_joint_consensus,
      .votes_at_once_after_start = mutant == Mutant::votes_at_once,
      .never_hands_over = mutant == Mutant::never_hands_over,
      .counts_doubters = mutant == Mutant::counts_doubters,
      .never_counts_doubters = mutant == Mutant::never_counts_doubters,
      .answers_doubt_at_once = mutant == Mutant::answers_doubt_at_once,
      .votes_in_doubt = mutant == Mutant::votes_in_doubt,
      .keeps_match_index = mutant == Mutant::keeps_match_index,
  };
}

}  // namespace conclave::sim
