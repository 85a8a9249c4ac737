#pragma once

/// One cluster, never two. A bootstrap, a recovery and a rebuild each begin a *history*. None
/// begins while there is a sign that the cluster lives, and meeting.h has the rule for two
/// that have begun unseen. Pure.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "daemon/cluster/members/history/evidence.h"

namespace conclave::daemon {

/// A history as one of its servers sees it.
struct ClusterHistory {
  /// The numbers are part of the protocol.
  enum class Stage : std::uint8_t { proposed = 0, begun = 1, abandoned = 2 };

  std::string cluster_id = {};  ///< "" before a bootstrap.
  std::uint64_t epoch = 0;
  Stage stage = Stage::proposed;
  std::string address = {};  ///< The server's RPC address; "" for a command.
  std::uint64_t voters = 1;
  bool has_leader = false;
  bool is_leader = false;
  std::optional<HistoryEvidence> evidence = {};  ///< Releases up to 0.5.0 give none.
};

/// The result of looking in one place.
struct Sighting {
  enum class Kind : std::uint8_t {
    silence,       ///< No node of Conclave answers.
    agent,         ///< An agent is no sign of life, but the servers that it names may be.
    empty_server,  ///< It belongs to no cluster.
    refusal,       ///< A node runs there, and does not say more.
    other_datacenter,
    backups,  ///< Another history writes to them.
    server,
  };

  Kind kind = Kind::silence;
  std::string where = {};
  std::string detail = {};              ///< The node's name, its refusal, or what the backups show.
  ClusterHistory history = {};          ///< Only for a server.
  std::vector<std::string> named = {};  ///< The addresses of the servers that the node knows.
  bool is_transient = false;            ///< A refusal by a busy node, or a broken connection.

  /// `what` continues "the backups in DESTINATION".
  static Sighting in_backups(std::string destination, std::string what);
};

struct Verdict {
  enum class Action : std::uint8_t {
    serve,
    wait,     ///< Until the sign of life has gone.
    abandon,  ///< The cluster has gone on without this history, whose data is now outdated.
  };

  Action action = Action::serve;
  std::string reason = {};  ///< A clause that names the sign of life and its place.

  bool may_serve() const { return action == Action::serve; }
};

/// Whether `self` may begin. Signs of life are a refusal, backups that are written, a server with a
/// leader, a majority of a cluster's voters, and another successor. Of several successors that all
/// wait, one may begin. Another cluster or datacenter is a sign only before a bootstrap, and
/// backups only after one, because clusters may share a destination.
Verdict judge_new_history(const ClusterHistory& self, std::span<const Sighting> sightings);

/// Whether that server leads another history of the same cluster. It must not be in the Raft
/// configuration of `self`.
bool is_rival(const ClusterHistory& self, const Sighting& other);

/// The clause for Verdict::reason.
std::string describe(const ClusterHistory& self, const Sighting& sign);

}  // namespace conclave::daemon
