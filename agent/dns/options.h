#pragma once

/// The DNS settings in the configuration. A reload replaces all of them at once.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/core/duration.h"

namespace conclave::dns {

enum class RecursorStrategy : std::uint8_t { sequential, random };

struct DnsOptions {
  std::string datacenter = "dc1";
  std::string domain = "consul.";
  std::string alt_domain;  ///< "" = none.

  bool allow_stale = true;
  Nanos max_stale = std::chrono::hours(87600);
  bool only_passing = false;
  bool fails_over = false;  ///< A service without instances is looked up in other datacenters.
  bool node_meta_txt = true;
  /// The availability zone for questions about a service that name none; "" = none.
  std::string preferred_zone;

  std::uint32_t node_ttl_s = 0;
  /// Keys are service names in lower case, "prefix*" or "*".
  std::map<std::string, std::uint32_t> service_ttl_s;

  std::uint32_t a_record_limit = 0;    ///< 0 = none.
  std::uint32_t udp_answer_limit = 3;  ///< For queries without EDNS; at most udp_answers_max.
  bool enable_truncate = false;        ///< Set TC if records were left out.
  bool disable_compression = false;
  /// Answers a second over UDP to each network that is not private (response_rates.h); 0 = no
  /// limit.
  std::uint32_t udp_rate_limit = 1000;

  struct Soa {
    std::uint32_t refresh_s = 3600;
    std::uint32_t retry_s = 600;
    std::uint32_t expire_s = 86400;
    std::uint32_t min_ttl_s = 0;
  } soa;

  std::vector<std::string> recursors;  ///< "ip:port", "[v6]:port".
  RecursorStrategy recursor_strategy = RecursorStrategy::sequential;
  Nanos recursor_timeout = std::chrono::seconds(2);
};

/// As in Consul, udp_answer_limit has no effect above this.
inline constexpr std::uint32_t udp_answers_max = 8;

struct DnsLimits {
  /// Queries waiting for a server or a recursor. Further ones get SERVFAIL.
  std::uint32_t pending_max = 1024;
  /// Open TCP connections, in total and from one address. Further ones are closed.
  std::uint32_t connections_max = 512;
  std::uint32_t connections_per_address_max = 64;
  /// A TCP connection is closed after this time without progress in either direction.
  Nanos idle_timeout = std::chrono::seconds(10);
  /// A longer query closes its TCP connection. A longer datagram is a format error.
  std::uint32_t query_bytes_max = 4096;
};

}  // namespace conclave::dns
