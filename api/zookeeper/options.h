#pragma once

/// The settings of the ZooKeeper port. They change only with a restart.

#include <chrono>
#include <cstdint>

#include "base/core/duration.h"

namespace conclave::api::zookeeper {

struct Options {
  Nanos session_timeout_min{std::chrono::seconds(4)};
  Nanos session_timeout_max{std::chrono::seconds(40)};
  std::int64_t request_bytes_max = 0xFFFFF;
  std::int64_t connections_per_client_max = 4096;  ///< 0 = no limit, like the next.
  std::int64_t sessions_per_client_max = 8192;
};

}  // namespace conclave::api::zookeeper
