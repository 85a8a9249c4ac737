#pragma once

/// The sections of four-letter words that list connections, sessions or watches. A call appends
/// some hundred lines at most, on the loop of `port`, and returns true after the section's last.
///
/// A path is listed only if the client may read it, and could find it by listing children.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "daemon/ports/zookeeper/connection/connections.h"

namespace conclave::daemon::zookeeper {

class ClientSocket;
class Port;

/// Describes this server's role in the cluster, in ZooKeeper's terms.
struct Ensemble {
  std::string_view mode;  ///< standalone, leader, follower or observer.
  std::size_t server_id = 0;
  std::size_t followers = 0;  ///< Only a leader counts followers.
  std::size_t synced_followers = 0;
};

/// What the words report. The counts are sums over the port's loops.
struct PortFacts {
  Traffic traffic;
  Latencies latencies;
  std::size_t sockets = 0;
  std::size_t connections = 0;  ///< The sockets that speak the client protocol.
  std::size_t pending_writes = 0;
  std::size_t watches = 0;
  std::size_t watchers = 0;
  std::size_t watched_paths = 0;  ///< A path counts once for each loop that watches it.
  std::size_t sessions_with_nodes = 0;
  Ensemble ensemble;
};

/// How far a response has come. It travels between the port's loops.
struct WordProgress {
  /// Where a section goes on.
  struct Cursor {
    const ClientSocket* socket = nullptr;  ///< Only compared; it may have been closed.
    std::uint64_t owner = 0;               ///< A session, or the id of a connection.
    std::string key = {};                  ///< A path, or the key of a row.
    bool has_heading = false;              ///< The owner has its line.
  };

  Client client = {};  ///< It has only the identities.
  std::size_t section = 0;
  std::size_t port = 0;
  Cursor cursor = {};
  PortFacts facts = {};
};

// Each lists what one loop has.
bool list_sockets(std::string& text, Port& port, WordProgress& progress);
bool list_connections(std::string& text, Port& port, WordProgress& progress);
bool list_endpoints(std::string& text, Port& port, WordProgress& progress);
bool list_watches_by_session(std::string& text, Port& port, WordProgress& progress);
bool list_watches_by_path(std::string& text, Port& port, WordProgress& progress);

// Each lists what the cluster has.
/// It also counts PortFacts::sessions_with_nodes.
bool list_sessions(std::string& text, Port& port, WordProgress& progress);
bool list_ephemerals(std::string& text, Port& port, WordProgress& progress);

}  // namespace conclave::daemon::zookeeper
