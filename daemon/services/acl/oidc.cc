#include "daemon/services/acl/oidc.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>

#include "api/acl/public_key.h"
#include "api/codec/reader.h"
#include "api/codec/writer.h"
#include "api/http/target.h"
#include "api/http/url.h"
#include "base/core/hash.h"
#include "base/core/printable.h"
#include "base/core/text.h"

namespace conclave::daemon {

namespace {

std::string encode_base64url(std::string_view bytes) {
  std::string text = encode_base64(bytes);
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  text.erase(text.find_last_not_of('=') + 1);
  return text;
}

void add_parameter(std::string& form, std::string_view name, std::string_view value) {
  if (!form.empty()) form += '&';
  form.append(name).append(1, '=').append(api::percent_encode(value));
}

std::string joined(std::string all, const std::vector<std::string>& more) {
  for (const std::string& one : more) all += (all.empty() ? "" : " ") + one;
  return all;
}

/// Scheme, host and path of a loopback URL; nullopt for any other URL.
std::optional<std::array<std::string, 3>> local_parts(std::string_view text) {
  const auto url = api::parse_url(text);
  if (!url) return std::nullopt;
  constexpr std::array<std::string_view, 3> local = {"localhost", "127.0.0.1", "::1"};
  if (std::ranges::find(local, url->host) == local.end()) return std::nullopt;
  return std::array{url->scheme, url->host, url->target};
}

}  // namespace

std::string discovery_address(std::string_view url) {
  while (url.ends_with('/')) url.remove_suffix(1);
  return std::string(url) + "/.well-known/openid-configuration";
}

Result<OidcIssuer> read_issuer(const api::JsonValue& document, std::string_view url) {
  OidcIssuer issuer;
  const std::pair<std::string_view, std::string*> members[] = {
      {"issuer", &issuer.name},
      {"jwks_uri", &issuer.keys_url},
      {"authorization_endpoint", &issuer.authorization_url},
      {"token_endpoint", &issuer.token_url}};
  for (const auto& [name, target] : members) {
    const api::JsonValue* member = document.find_exact(name);
    if (member != nullptr && member->if_string() != nullptr) *target = *member->if_string();
  }
  if (issuer.name != url) {
    return fail(ErrorCode::failed,
                fmt::format("oidc: issuer did not match the issuer returned by provider, expected "
                            "{} got {}",
                            in_quotes(url), in_quotes(issuer.name)));
  }
  if (issuer.keys_url.empty()) {
    return fail(ErrorCode::failed, "oidc: the issuer's discovery document has no jwks_uri");
  }
  for (const std::string& one : {issuer.keys_url, issuer.authorization_url, issuer.token_url}) {
    if (one.empty() || !url.starts_with("https://") || one.starts_with("https://")) continue;
    return fail(ErrorCode::failed,
                "oidc: the issuer's discovery document has a URL without https: " + one);
  }
  return issuer;
}

Result<std::string> seal_login(const CodeLogin& login, Seal& seal) {
  CONCLAVE_TRY_ASSIGN(const std::string sealed, seal.close(api::to_json(login)));
  return encode_base64url(sealed);
}

Result<CodeLogin> open_login(std::string_view state, const Seal& seal, Nanos unix_now) {
  const auto sealed = api::decode_base64url(state);
  const auto text = sealed ? seal.reveal(*sealed) : std::nullopt;
  const auto json = text ? api::parse_json(*text) : Result<api::JsonValue>(api::JsonValue());
  CodeLogin login;
  if (!json || json->if_object() == nullptr || !api::read_json(*json, login)) {
    return fail(ErrorCode::denied, "Permission denied: invalid OIDC state");
  }
  if (std::chrono::seconds(login.ends_at) < unix_now) {
    return fail(ErrorCode::denied, "Permission denied: the login took too long; log in again");
  }
  return login;
}

bool may_redirect(const api::JwtConfig& config, std::string_view url) {
  const auto wanted = local_parts(url);
  return std::ranges::any_of(config.redirect_urls, [&](const std::string& allowed) {
    return allowed == url || (wanted && local_parts(allowed) == wanted);
  });
}

std::string authorization_address(const api::JwtConfig& config, const OidcIssuer& issuer,
                                  const CodeLogin& login, std::string_view state) {
  std::string form;
  add_parameter(form, "response_type", "code");
  add_parameter(form, "client_id", config.client_id);
  add_parameter(form, "redirect_uri", login.redirect_url);
  add_parameter(form, "scope", joined("openid", config.scopes));
  add_parameter(form, "state", state);
  add_parameter(form, "nonce", login.nonce);
  add_parameter(form, "code_challenge", encode_base64url(sha256(login.verifier)));
  add_parameter(form, "code_challenge_method", "S256");
  if (!config.acr_values.empty()) add_parameter(form, "acr_values", joined("", config.acr_values));
  const char separator = issuer.authorization_url.contains('?') ? '&' : '?';
  return issuer.authorization_url + separator + form;
}

api::ClientRequest code_exchange(const api::JwtConfig& config, const OidcIssuer& issuer,
                                 const CodeLogin& login, std::string_view code,
                                 ClientSecretIn place) {
  api::ClientRequest request{.method = "POST",
                             .url = issuer.token_url,
                             .headers = {{"Content-Type", "application/x-www-form-urlencoded"},
                                         {"Accept", "application/json"}}};
  std::string& form = request.body;
  add_parameter(form, "grant_type", "authorization_code");
  add_parameter(form, "code", code);
  add_parameter(form, "redirect_uri", login.redirect_url);
  add_parameter(form, "code_verifier", login.verifier);
  if (place == ClientSecretIn::body) {
    add_parameter(form, "client_id", config.client_id);
    add_parameter(form, "client_secret", config.client_secret);
  } else {
    const std::string client =
        api::percent_encode(config.client_id) + ":" + api::percent_encode(config.client_secret);
    request.headers.push_back({"Authorization", "Basic " + encode_base64(client)});
  }
  return request;
}

}  // namespace conclave::daemon
