#pragma once

/// A client's request, as far as admission needs to know it. Every protocol describes its requests
/// so.

#include <cstdint>
#include <string_view>

namespace conclave::api {

/// The most urgent first.
enum class Urgency : std::uint8_t {
  vital,  ///< Signs of life, what agents need themselves, what operators need to help. Always done.
  write,
  read,
  bulk,  ///< Whole lists, snapshots, removals of whole trees.
};

struct Call {
  Urgency urgency = Urgency::read;
  bool writes = false;  ///< Counts against the write rate, not the read rate.
  /// Gets an audit line whatever its result. Other calls get one if they are denied.
  bool is_always_audited = false;
  std::string_view event_type;  ///< The audit line's `type`: "HTTPEvent".
  std::string_view operation;   ///< "PUT"
  std::string_view endpoint;    ///< "/v1/kv/a"; never a secret.
  std::string_view address;     ///< The client's IP; "" = a node of the cluster, or a UNIX socket.
  std::string_view token;
  std::string_view certificate;  ///< Subject of the client's certificate.
};

}  // namespace conclave::api
