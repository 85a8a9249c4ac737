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
/// Who asks again meanwhile is told the same.
constexpr Nanos pause_after_failure = std::chrono::seconds(1);

/// Such a server does not even know the question, or says which level it knows.
bool has_earlier_version(const Error& answer) {
  return answer.code == ErrorCode::not_found || answer.code == ErrorCode::failed;
}

}  // namespace

void FeatureDemand::look(std::uint64_t level, int attempts) {
  if (std::exchange(is_looking_, true)) return;
  main_.spawn("feature level", raise(level, attempts));
}

Task<void> FeatureDemand::raise(std::uint64_t level, int attempts) {
  auto ready = co_await ask_servers(level);
  while (!ready && !has_earlier_version(ready.error()) && --attempts > 0) {
    co_await sleep_for(main_, pause_after_failure);
    ready = co_await ask_servers(level);
  }
  if (ready) {
    // Whoever is refused asks again: the next refusal raises it if this is not carried out.
    const auto outcome =
        co_await replica_.propose_as_leader({.body = SetFeatureLevel{level}, .request_id = {}});
    if (outcome) log_info("server", "the cluster's feature level is {} now", level);
  } else {
    log_warn("server", "the cluster's feature level cannot be raised to {} yet: {}", level,
             ready.error().message);
    co_await sleep_for(main_, pause_after_failure);
  }
  is_looking_ = false;
}

/// Everybody says which level he knows when he is told keys for the seal. Here there are none.
Task<Result<void>> FeatureDemand::ask_servers(std::uint64_t level) {
  const std::string self = replica_.leader().leader_id;
  const std::string question =
      api::encode_record(SealExchange{.feature_level = supported_feature_level, .keys = {}});
  for (const raft::Server& server : raft_.configuration().servers) {
    if (server.id.value == self) continue;
    const std::string who = "server " + server.address;
    const auto reply =
        co_await rpc_.call(server.address, exchange_seal, question, version_call_timeout);
    if (!reply) co_return fail(who, reply.error());
    const auto card = api::decode_record<SealExchange>(*reply);
    if (!card) co_return fail(who, card.error());
    if (card->feature_level < level) {
      co_return fail(ErrorCode::failed, who + " has an earlier version");
    }
  }
  co_return Result<void>();
}

}  // namespace conclave::daemon
