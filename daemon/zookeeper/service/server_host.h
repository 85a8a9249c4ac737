#pragma once

/// Gives ZooKeeper's connections (daemon/zookeeper/connection) the server's state, log, session
/// timers, access control, admission and audit log. Main thread.

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "api/admission/admission.h"
#include "daemon/expiry/leader_timers.h"
#include "daemon/request/context.h"
#include "daemon/zookeeper/connection/host.h"
#include "daemon/zookeeper/service/rights.h"

namespace conclave::daemon::zookeeper {

/// All of it outlives the host.
struct HostParts {
  Loop& main;
  Replica& replica;
  Reader& reader;
  LeaderTimers& timers;
  const Clock& clock;
  Metrics& metrics;
  const Seal& seal;
};

class ServerHost final : public Host {
 public:
  struct Latencies {
    std::uint64_t count = 0;
    Nanos sum{};
    Nanos min{};
    Nanos max{};
  };
  using Warn = std::function<void(const Client& client, std::string_view sentence)>;

  /// `run` is what run_soon() asks for.
  ServerHost(const HostParts& parts, std::shared_ptr<const ServerSettings> settings,
             std::function<void()> run, Warn warn);

  void reconfigure(std::shared_ptr<const ServerSettings> settings);
  /// It has counts, and nothing about single nodes.
  TreeSummary summary();
  /// Whether sessions can be opened: there is a leader, and no import.
  bool is_serving();
  const Latencies& write_latencies() const { return latencies_; }

  Nanos now() const override { return parts_.clock.boot_now(); }
  std::string random_bytes(std::size_t size) override;
  void run_soon() override;
  void read(FunctionRef<void(const ReadRows&)> look) override { look(parts_.reader.open().rows()); }
  void propose(ZkChange change, Done<Outcome> done) override;
  void catch_up(Done<void> done) override;
  void renew(std::uint64_t session, Done<bool> done) override;
  bool is_cut_off() const override;
  std::unique_ptr<const Rights> rights_of(const Client& client) override;
  std::optional<std::string> sasl_secret_of(std::string_view user) override;
  Admission admit(const Client& client, const Rights* rights, const Request& request) override;
  void note_write(Nanos latency) override;
  void note_drop(const Client& client, Drop why, std::string_view sentence) override;

 private:
  const HostParts parts_;
  std::shared_ptr<const ServerSettings> settings_;
  const std::function<void()> run_;
  const Warn warn_;
  GrantFinder grants_;
  api::Admission admission_;
  Latencies latencies_;
  Histogram& write_time_;
  std::array<Counter*, 5> drops_{};  ///< By Drop.
};

}  // namespace conclave::daemon::zookeeper
