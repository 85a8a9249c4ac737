#pragma once

/// The token with which `conclave agent -join-token` joins a new node to a secured cluster: the
/// servers' addresses, the CA's fingerprint and a secret (api/model/security.h). Pure.

#include <string>
#include <string_view>
#include <vector>

#include "api/model/field.h"
#include "base/core/result.h"

namespace conclave::daemon {

struct JoinToken {
  std::vector<std::string> servers;  ///< "ip:port" of RPC.
  /// SHA-256 of the CA certificate that must have signed the servers' certificates.
  api::Bytes ca;
  std::string id;  ///< Id of the api::JoinTokenRecord.
  api::Bytes secret;

  friend bool operator==(const JoinToken&, const JoinToken&) = default;
  static constexpr auto fields() {
    using api::field;
    using J = JoinToken;
    return api::FieldTable{field(1, "Servers", &J::servers), field(2, "Authority", &J::ca),
                           field(3, "ID", &J::id), field(4, "Secret", &J::secret)};
  }
};

/// One word of letters, digits, '+', '/' and '='.
std::string encode_join_token(const JoinToken& token);
/// The error does not repeat the token.
Result<JoinToken> decode_join_token(std::string_view text);

}  // namespace conclave::daemon
