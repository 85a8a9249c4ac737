#include "api/rest/audited.h"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

#include "api/rest/origins.h"
#include "api/rest/respond.h"
#include "api/rest/token.h"
#include "api/rest/urgency.h"

namespace conclave::api {
namespace {

constexpr std::string_view heartbeat_paths[] = {
    "/v1/session/renew/",         "/v1/agent/check/pass/",   "/v1/agent/check/warn/",
    "/v1/agent/check/fail/",      "/v1/agent/check/update/", "/v1/coordinate/update",
    "/v1/internal/acl/authorize", "/v1/internal/claim/"};

/// Path prefixes that may be followed by a secret: older Consul clients identify a token by its
/// secret, and other clients do so by mistake.
constexpr std::string_view before_secrets[] = {"/v1/acl/token/", "/v1/acl/info/",
                                               "/v1/acl/destroy/", "/v1/acl/clone/"};

bool is_below(std::string_view path, std::span<const std::string_view> prefixes) {
  return std::ranges::any_of(prefixes,
                             [&](std::string_view prefix) { return path.starts_with(prefix); });
}

/// Lock and task renewals are matched by suffix, because the name is in the middle of the path.
bool is_heartbeat(std::string_view path) {
  constexpr std::string_view with_leases[] = {"/v1/lock/", "/v1/queue/"};
  if (!is_below(path, with_leases)) return is_below(path, heartbeat_paths);
  const std::string_view rest = path.substr(path.find('/', std::string_view("/v1/").size()) + 1);
  return rest.ends_with("/renew");
}

/// A blocking query, which is audited when it ends.
class AuditedParked final : public Parked {
 public:
  AuditedParked(AuditScope scope, std::unique_ptr<Parked> inner)
      : scope_(std::move(scope)), inner_(std::move(inner)) {}

  void start(std::function<void(Response)> complete) override {
    complete_ = std::move(complete);
    inner_->start([this](Response response) {
      scope_.finish_now(audit_result_of(response));
      complete_(std::move(response));
    });
  }

 private:
  const AuditScope scope_;
  const std::unique_ptr<Parked> inner_;
  std::function<void(Response)> complete_;
};

}  // namespace

std::string audited_path(std::string_view path) {
  for (const std::string_view prefix : before_secrets) {
    if (path.starts_with(prefix) && path != "/v1/acl/token/self") {
      return std::string(prefix) + "<hidden>";
    }
  }
  return std::string(path);
}

Call call_of(const Request& request, std::string_view endpoint) {
  const bool reads = request.method == Method::get || request.method == Method::head ||
                     request.method == Method::options;
  return {.urgency = urgency_of(request),
          .writes = is_write(request.method),
          .is_always_audited = !reads && !is_heartbeat(request.path),
          .event_type = "HTTPEvent",
          .operation = request.method_text,
          .endpoint = endpoint,
          .address = request.client_address,
          .token = token_of(request),
          .certificate = request.client_certificate};
}

Response refusal_response(const Rejection& refusal) {
  Response response = error_response(refusal.error);
  if (refusal.retry_after > Nanos{}) {
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(refusal.retry_after);
    response.set_header("Retry-After", std::to_string(seconds.count()));
  }
  return response;
}

AuditResult audit_result_of(const Response& response) {
  AuditResult result{.status = std::to_string(response.status),
                     .is_denied = response.status == 403};
  const auto* text = std::get_if<std::string>(&response.body);
  if (text != nullptr && response.status >= 400) result.message = *text;
  return result;
}

Task<Response> audited(AuditScope scope, Task<Response> work) {
  Response response = co_await std::move(work);
  if (response.parked) {
    response.parked = std::make_unique<AuditedParked>(std::move(scope), std::move(response.parked));
  } else {
    co_await scope.finish(audit_result_of(response));
  }
  co_return response;
}

}  // namespace conclave::api
