// Creation and removal of join tokens on the leader.

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/duration.h"
#include "base/core/hash.h"
#include "base/core/utc.h"
#include "base/net/tls/certificates.h"
#include "base/run/random.h"
#include "daemon/cluster/security/join_token.h"
#include "daemon/cluster/security/security_controller.h"
#include "daemon/core/replica/call_leader.h"

namespace conclave::daemon {
namespace {

constexpr Nanos join_token_ttl = std::chrono::hours(24);
constexpr std::size_t join_tokens_max = 1000;
constexpr std::size_t secret_bytes = 32;

}  // namespace

Task<Result<api::NewJoinToken>> SecurityController::create_join_token_on_main(
    api::JoinTokenRequest request) {
  if (!parts_.raft.is_leader()) co_return fail_without_leader();
  api::ClusterSecurity security = read();
  if (security.step == api::SecurityStep::open) {
    co_return fail(
        ErrorCode::failed,
        "an unsecured cluster needs no join tokens: any node that can reach it may join");
  }
  if (security.join_tokens.size() >= join_tokens_max) {
    co_return fail(ErrorCode::too_many, "there are too many join tokens: remove some");
  }
  Nanos ttl = join_token_ttl;
  if (!request.ttl.empty()) {
    CONCLAVE_CO_TRY_ASSIGN(const auto given, parse_duration(request.ttl));
    if (given <= Nanos{}) co_return refuse("the TTL of a join token must be positive");
    ttl = given;
  }
  JoinToken token{.ca = {fingerprint_of(security.ca_bundle)},
                  .id = random_uuid(),
                  .secret = {random_bytes(secret_bytes)}};
  for (const raft::Server& server : parts_.raft.configuration().servers) {
    token.servers.push_back(server.address);
  }
  const api::JoinTokenRecord record{.id = token.id,
                                    .secret_hash = {sha256(token.secret.data)},
                                    .description = std::move(request.description),
                                    .for_servers = request.for_servers,
                                    .uses_left = request.uses,
                                    .expires_at = parts_.clock.wall_now() + ttl};
  security.join_tokens.push_back(record);
  CONCLAVE_CO_TRY(co_await write(std::move(security)));
  co_return api::NewJoinToken{
      .id = record.id, .token = encode_join_token(token), .expires = format_utc(record.expires_at)};
}

Task<Result<void>> SecurityController::remove_join_token_on_main(std::string id) {
  if (!parts_.raft.is_leader()) co_return fail_without_leader();
  api::ClusterSecurity security = read();
  if (std::erase_if(security.join_tokens, [&](const auto& record) { return record.id == id; }) ==
      0) {
    co_return fail(ErrorCode::not_found,
                   fmt::format("there is no join token with the ID \"{}\"", id));
  }
  co_return co_await write(std::move(security));
}

}  // namespace conclave::daemon
