#pragma once

/// ZooKeeper's four-letter words, with the lines that tools look for.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "daemon/zookeeper/connection/connections.h"
#include "daemon/zookeeper/service/server_host.h"

namespace conclave::daemon::zookeeper {

class ClientSocket;
class Port;

inline constexpr std::size_t word_bytes = 4;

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
  ServerHost::Latencies latencies;
  std::size_t sockets = 0;
  std::size_t pending_writes = 0;
  std::size_t watches = 0;
  std::size_t watchers = 0;
  std::size_t watched_paths = 0;  ///< A path counts once for each loop that watches it.
  Ensemble ensemble;
};

/// How far a response has come through the port's loops.
struct WordProgress {
  std::size_t port = 0;
  const ClientSocket* listed_until = nullptr;  ///< Only compared; it may have been closed.
  PortFacts facts;
};

/// A response may list all connections, so it is made in parts.
struct WordResponse {
  Client client;
  std::string word;
  bool has_begun = false;
  bool is_complete = false;
  WordProgress progress = {};
};

/// False if the bytes are the length of a frame.
bool is_word(std::string_view bytes);
/// Whether the word is a health check, which waits for no turn.
bool is_health_check(std::string_view word);
/// Calls `send` on the port's loop with the next part, which may be empty, unless the response is
/// destroyed before.
void continue_response(Port& port, const std::shared_ptr<WordResponse>& response,
                       const std::function<void(std::string)>& send);

}  // namespace conclave::daemon::zookeeper
