#pragma once

/// The RPC that the leader uses to share the seal keys with a server and get its feature level.

#include <cstdint>
#include <vector>

#include "api/model/field.h"
#include "api/rpc/rpc.h"

namespace conclave::daemon {

/// Servers without this method do not support access control.
inline constexpr api::RpcMethod exchange_seal{14};

/// Request and reply of exchange_seal. Fields are only ever added.
struct SealExchange {
  std::uint64_t feature_level = 0;  ///< The highest level that the sender can apply.
  std::vector<api::Bytes> keys;     ///< The seal's keys (base/run/seal.h).

  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "FeatureLevel", &SealExchange::feature_level),
                           api::field(2, "Keys", &SealExchange::keys)};
  }
};

}  // namespace conclave::daemon
