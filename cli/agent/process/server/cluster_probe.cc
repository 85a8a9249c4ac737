#include "daemon/server/rejoin.h"

#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <set>
#include <utility>

#include "api/rpc/rpc_client.h"
#include "base/core/host_port.h"
#include "base/core/text.h"
#include "base/run/clock.h"
#include "base/run/log.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "base/run/sleep.h"
#include "daemon/members/records.h"
#include "daemon/replica/leader_calls.h"

namespace conclave::cli {
namespace {

constexpr Nanos answer_max = std::chrono::seconds(5);
constexpr Nanos retry_interval = std::chrono::seconds(1);
constexpr Nanos listing_interval = std::chrono::seconds(15);

class Probe {
 public:
  Probe(const api::RpcIdentity& self, NodeTls tls)
      : own_id_(self.node_id),
        signals_(loop_.context(), SIGINT, SIGTERM),
        rpc_(loop_, {}, [self] { return self; }, {}, std::move(tls), metrics_) {}

  bool run(const std::vector<std::string>& addresses) {
    signals_.async_wait([this](const boost::system::error_code&, int) { loop_.stop(); });
    for (const std::string& address : addresses) add(address);
    loop_.run();
    return has_leader_;
  }

 private:
  void add(const std::string& address) {
    if (probed_.insert(address).second) loop_.spawn("cluster probe", probe(address));
  }

  /// Only a leader answers the probe, and it may be a server that this one has not heard of.
  Task<void> add_servers_known_at(std::string address) {
    auto list =
        co_await api::ask(rpc_, std::move(address), daemon::list_members_rpc, {}, answer_max);
    if (!list) co_return;
    for (api::Member& member : list->members) {
      const bool is_alive = member.status == std::to_underlying(api::MemberStatus::alive);
      const auto port = parse_u64(member.tags["port"]);
      if (is_alive && port && member.tags["role"] == "consul" && member.id != own_id_)
        add(join_host_port(member.address, static_cast<std::int64_t>(*port)));
    }
  }

  Task<void> probe(std::string address) {
    const daemon::ReadIndexCall request{.consistent = true};
    std::string last_error;
    Nanos next_listing{};
    while (true) {
      const auto answer =
          co_await api::ask_undecoded(rpc_, address, daemon::read_index_rpc, request, answer_max);
      if (answer) break;
      if (std::exchange(last_error, answer.error().message) != answer.error().message) {
        log_warn("server", "{}: {}", address, last_error);
      }
      const Nanos now = system_clock().boot_now();
      if (answer.error().code == ErrorCode::no_leader && now >= next_listing) {
        next_listing = now + listing_interval;
        co_await add_servers_known_at(address);
      }
      co_await sleep_for(loop_, retry_interval);
    }
    has_leader_ = true;
    loop_.stop();
  }

  const std::string own_id_;
  std::set<std::string> probed_;
  Loop loop_{"probe"};
  Metrics metrics_;
  boost::asio::signal_set signals_;
  api::RpcClient rpc_;
  bool has_leader_ = false;
};

}  // namespace

Result<void> wait_for_cluster(const api::RpcIdentity& self,
                              const std::vector<std::string>& addresses, NodeTls tls) {
  if (Probe(self, std::move(tls)).run(addresses)) return {};
  return fail(ErrorCode::failed, "stopped before the cluster had a leader");
}

}  // namespace conclave::cli
