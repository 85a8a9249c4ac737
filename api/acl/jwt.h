#pragma once

/// Logins by JSON Web Token (RFC 7519), signed by an issuer whose public keys are known: the auth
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
  std::vector<std::string> absent_values;  ///< A bind name may still use these: they are "".

  static constexpr auto fields() {
    return FieldTable{field(0, "value", &LoginClaims::value), field(0, "list", &LoginClaims::list)};
  }
  BindVariables variables() const;
};

/// Checks signature, times, issuer, audience and nonce. `now`: Unix time. Errors `failed` with
/// Consul's texts; they never contain the token.
Result<LoginClaims> verify_jwt(const JwtConfig& config, std::string_view jwt, Nanos now);

/// Whether it has the form of a token, whoever signed it.
bool is_jwt(std::string_view text);
/// Whether one of the keys that `config` has now signed it: others may be fetched.
bool is_signed(const JwtConfig& config, std::string_view jwt);

/// Names that binding rules may use, with any values.
BindVariables variables_of(const JwtConfig& config);

}  // namespace conclave::api
