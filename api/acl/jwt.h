#pragma once

/// Login with a JSON Web Token (RFC 7519) from an issuer whose public keys are known: the auth
/// methods `jwt` and `oidc`.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "api/acl/bind_name.h"
#include "api/acl/jwt_config.h"
#include "api/model/field.h"
#include "base/core/duration.h"
#include "base/core/result.h"

namespace conclave::api {

/// The mapped claims of a token, for selectors and names in binding rules. A claim that the token
/// lacks, or that is null, is in neither `value` nor `list`.
struct LoginClaims {
  std::map<std::string, std::string> value;
  std::map<std::string, std::vector<std::string>> list;
  std::vector<std::string> absent_values;  ///< Missing claims; they expand to "" in a bind name.

  static constexpr auto fields() {
    return FieldTable{field(0, "value", &LoginClaims::value), field(0, "list", &LoginClaims::list)};
  }
  BindVariables variables() const;
};

/// Checks signature, times, issuer, audience and nonce. `now` is Unix time. Errors are
/// ErrorCode::failed with Consul's messages, and never contain the token.
Result<LoginClaims> verify_jwt(const JwtConfig& config, std::string_view jwt, Nanos now);

/// True if `text` is a well-formed JWT. The signature is not checked.
bool is_jwt(std::string_view text);
/// True if one of the keys now in `config` signed the JWT. If not, the caller may fetch newer keys.
bool is_signed(const JwtConfig& config, std::string_view jwt);

/// The variables that binding rules may use, with placeholder values.
BindVariables variables_of(const JwtConfig& config);

}  // namespace conclave::api
