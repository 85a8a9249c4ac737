#include "daemon/members/feature_demand.h"

#include <chrono>
#include <utility>

#include "api/model/record.h"
#include "base/run/log.h"
#include "base/run/sleep.h"
#include "daemon/members/seal_exchange.h"

namespace conclave::daemon {
namespace {

constexpr Nanos version_call_timeout = std::chrono::seconds(5);
/// Minimum delay after a failure; requests during this time do not trigger another check.
constexpr Nanos pause_after_failure = std::chrono::seconds(1);

/// An older server either does not support the RPC or reports a lower feature level.
bool has_earlier_version(const Error& answer) {
  return answer.code == ErrorCode::not_found || answer.code == ErrorCode::failed;
}

}  // namespace

void FeatureDemand::start_check(std::uint64_t level, int attempts) {
  if (std::exchange(is_checking_, true)) return;
  main_.spawn("feature level", raise(level, attempts));
}

Task<void> FeatureDemand::raise(std::uint64_t level, int attempts) {
  auto ready = co_await ask_servers(level);
  while (!ready && !has_earlier_version(ready.error()) && --attempts > 0) {
    co_await sleep_for(main_, pause_after_failure);
    ready = co_await ask_servers(level);
  }
  if (ready) {
    // Refused clients retry, so if this proposal is lost, the next refusal raises the level.
    const auto outcome =
        co_await replica_.propose_as_leader({.body = SetFeatureLevel{level}, .request_id = {}});
    if (outcome) log_info("server", "the cluster's feature level is now {}", level);
  } else {
    log_warn("server", "the cluster's feature level cannot be raised to {} yet: {}", level,
             ready.error().message);
    co_await sleep_for(main_, pause_after_failure);
  }
  is_checking_ = false;
}

/// Uses a seal exchange without keys, because its reply contains the server's feature level.
Task<Result<void>> FeatureDemand::ask_servers(std::uint64_t level) {
  const std::string self = replica_.leader().leader_id;
  const std::string request =
      api::encode_record(SealExchange{.feature_level = supported_feature_level, .keys = {}});
  for (const raft::Server& server : raft_.configuration().servers) {
    if (server.id.value == self) continue;
    const std::string server_label = "server " + server.address;
    const auto reply =
        co_await rpc_.call(server.address, exchange_seal, request, version_call_timeout);
    if (!reply) co_return fail(server_label, reply.error());
    const auto exchange = api::decode_record<SealExchange>(*reply);
    if (!exchange) co_return fail(server_label, exchange.error());
    if (exchange->feature_level < level) {
      co_return fail(ErrorCode::failed, server_label + " runs an older version");
    }
  }
  co_return Result<void>();
}

}  // namespace conclave::daemon
