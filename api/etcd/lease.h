#pragma once

/// The messages of etcd's Lease service. TTLs are in seconds.

#include <cstdint>
#include <string>
#include <vector>

#include "api/etcd/kv.h"

namespace conclave::api::etcd {

inline constexpr std::int64_t lease_ttl_min = 2;
inline constexpr std::int64_t lease_ttl_max = 9'000'000'000;

struct LeaseGrantRequest {
  std::int64_t ttl = 0;
  std::int64_t id = 0;  ///< 0 = the server chooses.

  static constexpr auto fields() {
    using M = LeaseGrantRequest;
    return FieldTable{field(1, "TTL", &M::ttl), field(2, "ID", &M::id)};
  }
};

struct LeaseId {
  std::int64_t id = 0;

  static constexpr auto fields() { return FieldTable{field(1, "ID", &LeaseId::id)}; }
};

struct LeaseResponse {
  ResponseHeader header = {};
  std::int64_t id = 0;
  std::int64_t ttl = 0;

  static constexpr auto fields() {
    using M = LeaseResponse;
    return FieldTable{field(1, "header", &M::header), field(2, "ID", &M::id),
                      field(3, "TTL", &M::ttl)};
  }
};

struct LeaseTimeToLiveRequest {
  std::int64_t id = 0;
  bool keys = false;

  static constexpr auto fields() {
    using M = LeaseTimeToLiveRequest;
    return FieldTable{field(1, "ID", &M::id), field(2, "keys", &M::keys)};
  }
};

struct LeaseTimeToLiveResponse {
  ResponseHeader header = {};
  std::int64_t id = 0;
  std::int64_t ttl = 0;  ///< -1 = there is no such lease.
  std::int64_t granted_ttl = 0;
  std::vector<std::string> keys = {};

  static constexpr auto fields() {
    using M = LeaseTimeToLiveResponse;
    return FieldTable{field(1, "header", &M::header), field(2, "ID", &M::id),
                      field(3, "TTL", &M::ttl), field(4, "grantedTTL", &M::granted_ttl),
                      field(5, "keys", &M::keys)};
  }
};

struct LeaseLeasesResponse {
  ResponseHeader header = {};
  std::vector<LeaseId> leases = {};

  static constexpr auto fields() {
    using M = LeaseLeasesResponse;
    return FieldTable{field(1, "header", &M::header), field(2, "leases", &M::leases)};
  }
};

}  // namespace conclave::api::etcd
