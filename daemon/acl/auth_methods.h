#pragma once

/// The types of auth methods, as a table: what each needs in its Config, and how it finds out who
/// somebody is. acl_auth_methods.cc has the endpoints, acl_login.cc the logins.

#include <string>
#include <string_view>

#include "api/acl/bind_name.h"
#include "api/acl/login_identity.h"
#include "api/codec/json_value.h"
#include "api/model/acl.h"
#include "base/core/result.h"
#include "base/run/loop.h"
#include "daemon/access/context.h"

namespace conclave::daemon {

/// What somebody shows who wants to log in.
struct LoginProof {
  std::string bearer_token;
  std::string certificate;  ///< Subject of his client certificate; "" = none.
};

struct AuthMethodType {
  std::string_view name;
  /// Checks the Config. Returns what names in binding rules may use, with any values. Errors
  /// `failed` with Consul's texts, without `Invalid Auth Method: `.
  Result<api::BindVariables> (*check)(const api::JsonValue& config);
  /// Whether the selector of a binding rule can be read.
  Result<void> (*check_selector)(const std::string& selector);
  /// Who that is. `method` outlives the task.
  Task<Result<api::LoginIdentity>> (*identify)(AccessContext* context,
                                               const api::AclAuthMethod* method, LoginProof proof);
};

/// nullptr: there is none of that name.
const AuthMethodType* find_auth_method_type(std::string_view name);
/// "jwt kubernetes ...", for errors.
std::string auth_method_types();

/// With its secrets. An error if they cannot be opened here: after a restore in another cluster.
Result<api::JsonValue> config_of(const AccessContext& context, const api::AclAuthMethod& method);

/// A selector that cannot be read accepts nobody.
bool selects(const std::string& selector, const api::LoginIdentity& identity);

/// The same configuration with the keys that the issuer of `jwt` has now. Keys are cached,
/// and fetched again for a token that none of them signed.
Task<Result<api::JwtConfig>> with_fetched_keys(AccessContext* context, api::JwtConfig config,
                                               std::string jwt);

/// Fetches what the configuration names, so that a wrong URL shows when the auth method is written
/// and not at the first login.
Task<Result<void>> try_issuer(AccessContext* context, api::JwtConfig config);

}  // namespace conclave::daemon
