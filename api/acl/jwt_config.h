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

/// Exactly one of the first four members provides the keys.
struct JwtConfig {
  std::vector<std::string> public_keys;  ///< PEM: keys or certificates.
  std::string jwks;           ///< An inline JSON Web Key Set (RFC 7517). Consul lacks this option.
  std::string jwks_url;       ///< URL of a JSON Web Key Set.
  std::string discovery_url;  ///< The issuer's URL, for OpenID Connect Discovery.
  std::string server_ca;      ///< PEM CA for these URLs; "" = the system's CAs.
  std::string bound_issuer;
  std::vector<std::string> bound_audiences;
  std::vector<std::string> algorithms;  ///< Empty = any algorithm that the key supports.
  /// Maps a claim name or "/path/to/it" to its name in selectors.
  std::map<std::string, std::string> claims;
  std::map<std::string, std::string> list_claims;  ///< Like `claims`, for list claims.
  /// Leeway for tokens without `exp`, for tokens without `nbf`, and for clock skew. 0 = the
  /// defaults (150 s, 150 s and 60 s); negative = no leeway.
  Nanos expiration_leeway{};
  Nanos not_before_leeway{};
  Nanos clock_skew_leeway{};

  // Only for `oidc`, where the issuer redirects the user back with an authorization code.
  std::string client_id;
  std::string client_secret;
  std::vector<std::string> redirect_urls;  ///< Allowed redirects; local ones match any port.
  std::vector<std::string> scopes;         ///< Scopes requested besides `openid`.
  std::vector<std::string> acr_values;
  std::string nonce;  ///< Set per login, not configured; the ID token must contain it.

  bool fetches_keys() const { return !jwks_url.empty() || !discovery_url.empty(); }
};

/// `type` is "jwt" or "oidc". Errors are ErrorCode::failed with Consul's messages, without the
/// prefix `Invalid Auth Method: `.
Result<JwtConfig> read_jwt_config(const JsonValue& config, std::string_view type = "jwt");

/// Parses the public keys configured in `public_keys` or `jwks`.
Result<std::vector<PublicKey>> keys_of(const JwtConfig& config);

}  // namespace conclave::api
