#pragma once

/// The DNS of this process: its sockets, and a thread of its own, so that many questions delay
/// neither the quorum nor HTTP. Constructed before the threads start, destroyed after they have
/// ended.

#include <thread>
#include <vector>

#include "agent/dns/directory.h"
#include "agent/dns/dns_server.h"
#include "base/core/result.h"
#include "base/run/clock.h"
#include "base/run/file.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "cli/agent/config/agent_config.h"

namespace conclave::cli {

/// The open sockets; none if ports.dns is turned off.
struct DnsSockets {
  std::vector<Descriptor> udp;
  std::vector<Descriptor> tcp;
  /// Errors contain the address and what to do.
  static Result<DnsSockets> open(const AgentConfig& config);
};

class DnsPart {
 public:
  /// References must outlive this object. Its thread runs `loop`.
  DnsPart(const AgentConfig& config, DnsSockets sockets, Loop& loop, dns::Directory& directory,
          dns::ViewLimits views, const Clock& clock, Metrics& metrics);
  ~DnsPart();

  /// False if ports.dns is turned off.
  bool is_on() const { return is_on_; }
  /// For the watchdog; empty if DNS is turned off.
  std::vector<Loop*> loops();
  /// Starts the thread.
  void start();
  /// Applies a new configuration. Any loop.
  void reconfigure(const dns::DnsOptions& options);
  /// Stops answering. Any loop.
  Task<void> stop();
  /// Ends the thread. Main, when no task waits for it.
  void join();

 private:
  Task<void> stop_on_loop();

  Loop& loop_;
  DnsSockets sockets_;
  const bool is_on_;
  dns::DnsServer server_;
  std::thread thread_;
};

}  // namespace conclave::cli
