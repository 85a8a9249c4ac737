#include <fmt/format.h>

#include <utility>

#include "agent/checks/probes.h"
#include "agent/checks/target.h"
#include "api/http2/client.h"
#include "base/core/host_port.h"
#include "base/net/connection.h"
#include "base/run/clock.h"

namespace conclave::agent {

namespace {

std::string why(const Connection& connection, const Error& error) {
  return connection.timed_out() ? "context deadline exceeded" : error.message;
}

}  // namespace

bool h2ping_uses_tls(const api::CheckDefinition& check) {
  return check.h2ping_use_tls.value_or(true);
}

// NOLINTNEXTLINE(*-coroutine-parameters): a loop outlives its tasks.
Task<CheckResult> probe_h2ping(Loop& loop, api::CheckDefinition check,
                               std::shared_ptr<TlsContext> tls) {
  const std::optional<HostPort> target = split_target(check.h2ping);
  if (!target) {
    co_return critical(
        fmt::format("Failed to dial to {0}: dial tcp: address {0}: missing port in "
                    "address",
                    check.h2ping));
  }
  const Nanos timeout = timeout_of(check, network_timeout);
  const auto connection =
      Connection::create(loop, system_clock().boot_now() + timeout, Reach::no_metadata);
  Result<void> done = co_await connection->dial_tcp(target->host, target->port);
  if (!done) {
    co_return critical(fmt::format("Failed to dial to {}: {}", check.h2ping, done.error().message),
                       is_silence(done.error()));
  }
  if (h2ping_uses_tls(check)) {
    const std::string& name = check.tls_server_name.empty() ? target->host : check.tls_server_name;
    done = co_await connection->start_tls(std::move(tls), name);
    if (!done) {
      co_return critical(
          fmt::format("Failed to dial to {}: {}", check.h2ping, why(*connection, done.error())),
          connection->timed_out());
    }
  }
  api::Http2Client client(connection);
  done = co_await client.ping();
  if (!done)
    co_return critical("HTTP2 ping failed: " + why(*connection, done.error()),
                       connection->timed_out());
  connection->close();
  co_return CheckResult{CheckStatus::passing, "HTTP2 ping was successful"};
}

}  // namespace conclave::agent
