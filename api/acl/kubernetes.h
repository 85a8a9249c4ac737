#pragma once

/// Logins by the token of a service account in Kubernetes: the auth method `kubernetes`, configured
/// as in Consul. The API server says whose token it is (TokenReview); here is what to ask it and
/// what its answers mean.

#include <string>
#include <string_view>

#include "api/acl/login_identity.h"
#include "api/codec/json_value.h"
#include "base/core/result.h"

namespace conclave::api {

/// The Config of such an auth method.
struct KubernetesConfig {
  std::string url;    ///< Of the API server, without a slash at the end.
  std::string ca;     ///< PEM: who signed its certificate.
  std::string token;  ///< Of a service account that may review tokens and read accounts.
};

/// Errors `failed` with Consul's texts, without `Invalid Auth Method: `.
Result<KubernetesConfig> read_kubernetes_config(const JsonValue& config);

/// The body for /apis/authentication.k8s.io/v1/tokenreviews.
std::string token_review(std::string_view token);
/// Whose token it is, by the answer.
Result<ServiceAccount> read_token_review(const JsonValue& answer);

/// Where the account itself is.
std::string account_path(const ServiceAccount& account);
/// It may be for a service of another name.
void rename_account(ServiceAccount& account, const JsonValue& answer);

}  // namespace conclave::api
