#pragma once

/// ZooKeeper's four-letter words, with the lines that tools look for.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "daemon/zookeeper/connection/host.h"

namespace conclave::daemon::zookeeper {

class Port;

inline constexpr std::size_t word_bytes = 4;

/// Returns nullopt if the bytes are not a four-letter word, and so are the length of a frame.
std::optional<std::string> answer_word(Port& port, const Client& client, std::string_view word);

}  // namespace conclave::daemon::zookeeper
