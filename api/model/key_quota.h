#pragma once

/// A configured quota on the number and total size of the keys below a prefix, or of the keys that
/// a token may write.

#include <cstdint>
#include <string>

#include "api/model/field.h"

namespace conclave::api {

struct KeyQuota {
  std::string prefix;
  std::string token{};  ///< AccessorID. If set, the quota applies to this token and `prefix` is "".
  std::uint64_t keys = 0;   ///< Maximum number of keys; 0 = no limit.
  std::uint64_t bytes = 0;  ///< Maximum total size of keys and values; 0 = no limit.

  friend bool operator==(const KeyQuota&, const KeyQuota&) = default;
  static constexpr auto fields() {
    return FieldTable{field(0, "prefix", &KeyQuota::prefix, Show::never),
                      field(0, "token", &KeyQuota::token, Show::never),
                      field(0, "keys", &KeyQuota::keys), field(0, "bytes", &KeyQuota::bytes)};
  }
};

}  // namespace conclave::api
