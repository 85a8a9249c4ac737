#pragma once

/// The DNS server of this process. It answers queries over UDP and TCP from a cache of a directory,
/// and forwards queries for other domains to recursors. Constructed and destroyed while its loop
/// does not run; everything else runs on that loop.

#include <vector>

#include "agent/dns/directory.h"
#include "agent/dns/dns_cache.h"
#include "agent/dns/options.h"
#include "agent/dns/recursor.h"
#include "agent/dns/resolver.h"
#include "agent/dns/tcp_service.h"
#include "agent/dns/udp_service.h"
#include "base/run/clock.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"

namespace conclave::dns {

class DnsServer {
 public:
  /// References must outlive this object. `options` must contain a valid domain.
  DnsServer(Loop& loop, const Clock& clock, Directory& directory, const DnsOptions& options,
            DnsLimits limits, ViewLimits views, Metrics& metrics);

  /// Takes ownership of the sockets, which must be bound and, for TCP, listening.
  void start(const std::vector<int>& udp, const std::vector<int>& tcp);
  void reconfigure(DnsOptions options);
  void stop();

 private:
  Task<void> sweep();

  Loop& loop_;
  bool stopping_ = false;
  DnsCache views_;
  Recursor recursor_;
  Resolver resolver_;
  Pending pending_;
  UdpService udp_;
  TcpService tcp_;
};

}  // namespace conclave::dns
