#pragma once

/// OpenID Connect, as far as it can be decided without asking anybody: what an issuer says of
/// himself (OpenID Connect Discovery 1.0), and logins by his web page (authorization code with
/// PKCE, RFC 7636).

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "api/acl/jwt.h"
#include "api/codec/json_value.h"
#include "api/http/client.h"
#include "api/model/field.h"
#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/run/seal.h"

namespace conclave::daemon {

struct OidcIssuer {
  std::string name;               ///< As his tokens have it.
  std::string keys_url;           ///< Of a JSON Web Key Set.
  std::string authorization_url;  ///< His web page.
  std::string token_url;          ///< Where a code is exchanged for a token.
};

/// Where the document is that read_issuer() wants.
std::string discovery_address(std::string_view url);
/// Errors if it is another's, or if an address is less protected than `url`.
Result<OidcIssuer> read_issuer(const api::JsonValue& document, std::string_view url);

/// A login between the two requests for it. Nobody keeps it: the person's browser brings it back,
/// sealed, as the `state` of the protocol. So any server can finish what another one began.
struct CodeLogin {
  std::string method;
  std::string redirect_url;
  std::string client_nonce;  ///< Of the program that logs in: another one cannot finish it.
  std::string nonce;         ///< That the token must repeat.
  std::string verifier;      ///< Proves to the issuer that it is the same login.
  std::map<std::string, std::string> meta;
  std::int64_t ends_at = 0;  ///< Unix time in seconds.

  static constexpr auto fields() {
    using api::field;
    using L = CodeLogin;
    return api::FieldTable{
        field(0, "method", &L::method),       field(0, "redirect", &L::redirect_url),
        field(0, "client", &L::client_nonce), field(0, "nonce", &L::nonce),
        field(0, "verifier", &L::verifier),   field(0, "meta", &L::meta),
        field(0, "ends", &L::ends_at)};
  }
};

Result<std::string> seal_login(const CodeLogin& login, Seal& seal);
/// ErrorCode::denied if it was not sealed here, or took too long.
Result<CodeLogin> open_login(std::string_view state, const Seal& seal, Nanos unix_now);

/// Whether people may be sent there with a code. Any port of this machine will do, because programs
/// take a free one (RFC 8252 section 7.3).
bool may_redirect(const api::JwtConfig& config, std::string_view url);
/// Where the person logs in.
std::string authorization_address(const api::JwtConfig& config, const OidcIssuer& issuer,
                                  const CodeLogin& login, std::string_view state);
/// The two ways in which a client shows its id and secret (RFC 6749, 2.3.1).
enum class ClientSecretIn : std::uint8_t { header, body };
/// The request to the issuer's token_url.
api::ClientRequest code_exchange(const api::JwtConfig& config, const OidcIssuer& issuer,
                                 const CodeLogin& login, std::string_view code,
                                 ClientSecretIn place);

}  // namespace conclave::daemon
