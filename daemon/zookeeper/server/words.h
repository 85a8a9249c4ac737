#pragma once

/// ZooKeeper's four-letter words, with the lines that tools look for.

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "daemon/zookeeper/connection/host.h"

namespace conclave::daemon::zookeeper {

class ClientSocket;
class Port;

inline constexpr std::size_t word_bytes = 4;

/// A response may list all connections, so it is made in parts.
struct WordResponse {
  Client client;
  std::string word;
  bool has_begun = false;
  bool is_complete = false;
  std::shared_ptr<ClientSocket> listed_until = nullptr;
};

/// False if the bytes are the length of a frame.
bool is_word(std::string_view bytes);
/// Whether the word is a health check, which waits for no turn.
bool is_health_check(std::string_view word);
/// Returns the next part of the response. It is never empty.
std::string continue_response(Port& port, WordResponse& response);

}  // namespace conclave::daemon::zookeeper
