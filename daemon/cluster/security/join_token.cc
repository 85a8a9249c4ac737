#include "daemon/cluster/security/join_token.h"

#include "api/model/record.h"
#include "base/core/text.h"

namespace conclave::daemon {

std::string encode_join_token(const JoinToken& token) {
  return encode_base64(api::encode_record(token));
}

Result<JoinToken> decode_join_token(std::string_view text) {
  const auto bytes = decode_base64(trim_spaces(text));
  auto token = bytes ? api::decode_record<JoinToken>(*bytes) : Result<JoinToken>(refuse(""));
  if (token && !token->servers.empty() && !token->secret.data.empty()) return token;
  return refuse("this is not a join token: create one with `conclave cluster join-token`");
}

}  // namespace conclave::daemon
