#pragma once

/// The Config of the auth methods `jwt` and `oidc`, as in Consul.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "api/acl/public_key.h"
#include "api/codec/json_value.h"
#include "base/core/duration.h"
#include "base/core/result.h"

namespace conclave::api {

/// Keys come from one of the first four.
struct JwtConfig {
  std::vector<std::string> public_keys;  ///< PEM: keys or certificates.
  std::string jwks;                      ///< A JSON Web Key Set instead (RFC 7517). Ours alone.
  std::string jwks_url;                  ///< Where there is one.
  std::string discovery_url;  ///< The issuer, which says where (OpenID Connect Discovery).
  std::string server_ca;      ///< PEM, for these addresses; "" = the system's.
  std::string bound_issuer;
  std::vector<std::string> bound_audiences;
  std::vector<std::string> algorithms;             ///< Empty: whatever a key is good for.
  std::map<std::string, std::string> claims;       ///< Claim, or "/path/to/it": name in selectors.
  std::map<std::string, std::string> list_claims;  ///< The same for lists.
  /// For tokens that do not say when they begin or end, and for clocks that differ. 0 = 150 s, 150
  /// s and 60 s; negative: none.
  Nanos expiration_leeway{};
  Nanos not_before_leeway{};
  Nanos clock_skew_leeway{};

  // Only for `oidc`, where the issuer sends people back with a code.
  std::string client_id;
  std::string client_secret;
  std::vector<std::string> redirect_urls;  ///< Where to; those of this machine with any port.
  std::vector<std::string> scopes;         ///< Besides `openid`.
  std::vector<std::string> acr_values;
  std::string nonce;  ///< Of one login: its token must repeat it. Not configured.

  bool fetches_keys() const { return !jwks_url.empty() || !discovery_url.empty(); }
};

/// `type`: "jwt" or "oidc". Errors `failed` with Consul's texts, without `Invalid Auth Method: `.
Result<JwtConfig> read_jwt_config(const JsonValue& config, std::string_view type = "jwt");

/// The keys of `public_keys` or `jwks`.
Result<std::vector<PublicKey>> keys_of(const JwtConfig& config);

}  // namespace conclave::api
