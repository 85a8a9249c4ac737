#pragma once

/// What a DNS name asks for. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "agent/dns/directory.h"
#include "agent/dns/message.h"
#include "agent/dns/options.h"

namespace conclave::dns {

/// The domains of this server, from DnsOptions.
struct Zone {
  std::string domain;  ///< As in agent/dns/name.h.
  std::optional<std::string> alt_domain;
  std::string datacenter;
  std::string preferred_zone = {};  ///< An availability zone, unlike this struct.

  /// nullopt if the configuration contains an invalid name.
  static std::optional<Zone> from(const DnsOptions& options);
};

struct Asked {
  enum class Kind : std::uint8_t {
    outside,   ///< Another domain.
    nothing,   ///< A name that cannot exist in our domain: NXDOMAIN.
    branch,    ///< A name without records that has names below it, such as "service.consul".
    zone,      ///< SOA or NS for the domain.
    transfer,  ///< AXFR or IXFR.
    service,
    node,
    query,
    address,  ///< "7f000001.addr": the address is in the name.
    reverse,  ///< in-addr.arpa, ip6.arpa.
  };
  Kind kind = Kind::outside;
  std::string name;        ///< In lower case; an address in the form of inet_ntop().
  std::string datacenter;  ///< If the name has one.
  Selection selection;     ///< For services. With `picks` only one instance, as /v1/pick does.
  std::string address;     ///< 4 or 16 bytes, for `address` and `reverse`.
  std::string domain;      ///< The end of the question that is our domain, in its original case.
};

Asked read_question(const Query& query, const Zone& zone);

/// What to look up for the answer; nullopt if nothing is needed.
std::optional<Subject> subject_of(const Asked& asked, const Zone& zone);

}  // namespace conclave::dns
