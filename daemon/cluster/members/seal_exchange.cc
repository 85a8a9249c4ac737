#include "daemon/cluster/members/seal_exchange.h"

#include <utility>

#include "api/model/record.h"
#include "daemon/core/command/feature_level.h"

namespace conclave::daemon {
namespace {

SealExchange own_exchange(const Seal& seal) {
  SealExchange exchange{.feature_level = supported_feature_level};
  for (std::string& key : seal.keys()) exchange.keys.push_back({std::move(key)});
  return exchange;
}

std::vector<std::string> keys_of(const SealExchange& exchange) {
  std::vector<std::string> keys;
  for (const api::Bytes& key : exchange.keys) keys.push_back(key.data);
  return keys;
}

}  // namespace

Task<Result<std::vector<std::string>>> exchange_seal_keys(api::Rpc* rpc, Seal* seal,
                                                          std::string address, std::uint64_t level,
                                                          Nanos timeout) {
  CONCLAVE_CO_TRY_ASSIGN(
      const auto exchange,
      co_await api::ask(*rpc, std::move(address), exchange_seal_rpc, own_exchange(*seal), timeout));
  if (exchange.feature_level < level) {
    co_return fail(ErrorCode::failed, "it runs an older version");
  }
  std::vector<std::string> keys = keys_of(exchange);
  CONCLAVE_CO_TRY(seal->adopt(keys));
  co_return keys;
}

Result<std::string> answer_seal_exchange(Seal& seal, std::string_view request) {
  CONCLAVE_TRY_ASSIGN(const SealExchange exchange, api::decode_record<SealExchange>(request));
  CONCLAVE_TRY(seal.adopt(keys_of(exchange)));
  return api::encode_record(own_exchange(seal));
}

}  // namespace conclave::daemon
