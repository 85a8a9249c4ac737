#include "daemon/members/seal_exchange.h"

#include <utility>

#include "api/model/record.h"
#include "daemon/command/feature_level.h"

namespace conclave::daemon {
namespace {

std::string encode_exchange(const Seal& seal) {
  SealExchange exchange{.feature_level = supported_feature_level};
  for (std::string& key : seal.keys()) exchange.keys.push_back({std::move(key)});
  return api::encode_record(exchange);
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
  CONCLAVE_CO_TRY_ASSIGN(const auto reply, co_await rpc->call(std::move(address), exchange_seal,
                                                              encode_exchange(*seal), timeout));
  CONCLAVE_CO_TRY_ASSIGN(const auto exchange, api::decode_record<SealExchange>(reply));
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
  return encode_exchange(seal);
}

}  // namespace conclave::daemon
