#include "cli/agent/process/server/rejoin.h"

#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <utility>

#include "api/model/record.h"
#include "api/rpc/rpc_client.h"
#include "base/run/log.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "base/run/sleep.h"
#include "daemon/replica/leader_calls.h"

namespace conclave::cli {
namespace {

constexpr Nanos answer_max = std::chrono::seconds(5);
constexpr Nanos retry_interval = std::chrono::seconds(1);

class Probe {
 public:
  Probe(const api::RpcIdentity& self, NodeTls tls)
      : signals_(loop_.context(), SIGINT, SIGTERM),
        rpc_(loop_, {}, [self] { return self; }, {}, std::move(tls), metrics_) {}

  bool run(const std::vector<std::string>& addresses) {
    signals_.async_wait([this](const boost::system::error_code&, int) { loop_.stop(); });
    for (const std::string& address : addresses) loop_.spawn("cluster probe", probe(address));
    loop_.run();
    return has_leader_;
  }

 private:
  Task<void> probe(std::string address) {
    const std::string request = api::encode_record(daemon::ReadIndexCall{.consistent = true});
    std::string last_error;
    while (true) {
      const auto answer =
          co_await rpc_.call(address, api::RpcMethod::read_index, request, answer_max);
      if (answer) break;
      if (std::exchange(last_error, answer.error().message) != answer.error().message) {
        log_warn("server", "{}: {}", address, last_error);
      }
      co_await sleep_for(loop_, retry_interval);
    }
    has_leader_ = true;
    loop_.stop();
  }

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
