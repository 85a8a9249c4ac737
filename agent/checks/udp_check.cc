#include <fmt/format.h>

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/udp.hpp>
#include <memory>
#include <optional>
#include <utility>

#include "agent/checks/probes.h"
#include "agent/checks/target.h"
#include "base/core/host_port.h"
#include "base/net/names.h"
#include "base/net/tls/tls_error.h"
#include "base/run/clock.h"
#include "base/run/sleep.h"

namespace conclave::agent {

namespace asio = boost::asio;
using Udp = asio::ip::udp;

namespace {

/// Shared, because the timer may outlive the probe.
struct Exchange : std::enable_shared_from_this<Exchange> {
  Exchange(Loop& loop, Nanos until)
      : deadline(until), socket(loop.executor()), timer(loop.executor()) {}

  Nanos left() const { return deadline - system_clock().boot_now(); }

  void arm() {
    timer.expires_after(left());
    timer.async_wait([weak = weak_from_this()](boost::system::error_code error) {
      const auto self = weak.lock();
      if (!self || error) return;
      self->timed_out = true;
      self->socket.cancel(error);
    });
  }

  const Nanos deadline;
  asio::basic_datagram_socket<Udp, Executor> socket;
  Timer timer;
  bool timed_out = false;
};

Task<CheckResult> probe(Loop* loop, api::CheckDefinition check) {
  const std::optional<HostPort> target = split_target(check.udp);
  if (!target) co_return critical("dial udp: address " + check.udp + ": missing port in address");
  if (is_misspelt_address(target->host)) {
    co_return critical(fmt::format("dial udp: lookup {}: no such host", target->host));
  }
  const Nanos timeout = timeout_of(check, network_timeout);
  const auto exchange = std::make_shared<Exchange>(*loop, system_clock().boot_now() + timeout);
  const std::optional<Addresses> found = co_await look_up(*loop, target->host, exchange->deadline);
  if (!found || found->empty()) {
    co_return critical(fmt::format("dial udp: lookup {}: {}", target->host,
                                   found ? "no such host" : "i/o timeout"),
                       true);
  }
  boost::system::error_code error;
  exchange->socket.connect(Udp::endpoint(found->front(), target->port), error);
  if (!error) exchange->socket.send(asio::const_buffer(), 0, error);
  if (error) {
    co_return critical(
        fmt::format("dial udp {}: connect: {}", check.udp, system_error(error.value())), true);
  }
  exchange->arm();
  std::array<char, 1> answer{};
  const auto [failure, size] =
      co_await exchange->socket.async_receive(asio::buffer(answer), as_result);
  exchange->timer.cancel();
  if (failure && !exchange->timed_out) {
    co_return critical(
        fmt::format("read udp {}: read: {}", check.udp, system_error(failure.value())),
        failure != asio::error::connection_refused);
  }
  co_return CheckResult{CheckStatus::passing, "UDP connect " + check.udp + ": Success"};
}

}  // namespace

Task<CheckResult> probe_udp(Loop& loop, api::CheckDefinition check) {
  return probe(&loop, std::move(check));
}

}  // namespace conclave::agent
