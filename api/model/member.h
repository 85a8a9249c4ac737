#pragma once

/// The member table: the agents and servers of this cluster (the catalog may list other nodes).
/// /v1/agent/members shows it, with the protocol numbers that Serf clients expect.

#include <cstdint>
#include <string>
#include <string_view>

#include "api/model/catalog.h"
#include "api/model/field.h"

namespace conclave::api {

/// Serf's numbers, as /v1/agent/members shows them.
enum class MemberStatus : std::uint8_t { none = 0, alive = 1, leaving = 2, left = 3, failed = 4 };

/// The word that Serf's clients print.
constexpr std::string_view status_text(MemberStatus status) {
  switch (status) {
    case MemberStatus::none:
      return "none";
    case MemberStatus::alive:
      return "alive";
    case MemberStatus::leaving:
      return "leaving";
    case MemberStatus::left:
      return "left";
    case MemberStatus::failed:
      return "failed";
  }
  return "unknown";
}

/// In the metadata of a server's node, with any value: it never votes. Servers of 0.2.0 accept no
/// new field in a join, but they do accept metadata.
inline constexpr const char* read_replica_meta = "conclave-read-replica";

struct Member {
  std::string id;  ///< Node UUID.
  std::string name;
  std::string address;       ///< IP without port.
  std::int64_t port = 0;     ///< The serf_lan port.
  StringMap tags;            ///< "role" consul|node, "dc", "port" (RPC), "build", ...
  std::uint64_t status = 0;  ///< A MemberStatus.
  std::uint64_t since = 0;   ///< Revision of the last status change.
  std::uint64_t modify_index = 0;
  std::uint64_t since_time_ms = 0;  ///< Cluster time of the last status change.

  friend bool operator==(const Member&, const Member&) = default;
  static constexpr auto fields() {
    return FieldTable{
        field(1, "ID", &Member::id),
        field(2, "Name", &Member::name),
        field(3, "Addr", &Member::address),
        field(4, "Port", &Member::port),
        field(5, "Tags", &Member::tags),
        field(6, "Status", &Member::status),
        field(7, "Since", &Member::since),
        field(8, "ModifyIndex", &Member::modify_index),
        field(9, "SinceTime", &Member::since_time_ms),
    };
  }
};

}  // namespace conclave::api
