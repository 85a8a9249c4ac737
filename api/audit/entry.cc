#include "api/audit/entry.h"

#include <algorithm>
#include <cstddef>
#include <span>
#include <variant>

#include "api/codec/writer.h"
#include "api/http/message.h"
#include "base/core/utc.h"

namespace conclave::api {
namespace {

constexpr std::string_view signs_of_life[] = {"/v1/session/renew/",         "/v1/agent/check/pass/",
                                              "/v1/agent/check/warn/",      "/v1/agent/check/fail/",
                                              "/v1/agent/check/update/",    "/v1/coordinate/update",
                                              "/v1/internal/acl/authorize", "/v1/internal/claim/"};

/// What follows may be a secret: older clients of Consul name tokens by it, and others by mistake.
constexpr std::string_view before_secrets[] = {"/v1/acl/token/", "/v1/acl/info/",
                                               "/v1/acl/destroy/", "/v1/acl/clone/"};

// A client chooses these texts, with or without a token. The limits keep a line below 64 KiB, which
// journald and every collector take, even if each byte has to be escaped as six.
constexpr std::size_t reason_bytes_max = 512;
constexpr std::size_t text_bytes_max = 1024;
constexpr std::size_t changes_bytes_max = 32 << 10;  ///< As JSON.

std::string shortened(std::string_view text) {
  if (text.size() <= text_bytes_max) return std::string(text);
  return std::string(text.substr(0, text_bytes_max)) + "...";
}

/// The first changes, and how many are left out.
void add_changes(JsonObject& payload, const std::vector<AuditChange>& changes) {
  std::string list;
  std::size_t listed = 0;
  for (const AuditChange& change : changes) {
    const std::string one = to_json(AuditChange{change.action, shortened(change.name)});
    if (list.size() + one.size() > changes_bytes_max) break;
    list.append(listed++ == 0 ? "" : ",").append(one);
  }
  payload.add_raw("changes", "[" + list + "]");
  if (listed < changes.size()) payload.add("changes_omitted", changes.size() - listed);
}

bool is_below(std::string_view path, std::span<const std::string_view> prefixes) {
  return std::ranges::any_of(prefixes,
                             [&](std::string_view prefix) { return path.starts_with(prefix); });
}

/// Renewals of locks and of tasks' leases have the name in the middle of their path.
bool is_sign_of_life(std::string_view path) {
  constexpr std::string_view with_leases[] = {"/v1/lock/", "/v1/queue/"};
  if (!is_below(path, with_leases)) return is_below(path, signs_of_life);
  const std::string_view rest = path.substr(path.find('/', std::string_view("/v1/").size()) + 1);
  return rest.ends_with("/renew");
}

std::string without_secret(std::string_view path) {
  for (const std::string_view prefix : before_secrets) {
    if (path.starts_with(prefix) && path != "/v1/acl/token/self") {
      return std::string(prefix) + "<hidden>";
    }
  }
  return std::string(path);
}

bool is_refusal(const AuditEntry& entry, const Response& response) {
  return entry.is_refused || response.status == 403;
}

std::string_view reason_of(const Response& response) {
  const auto* text = std::get_if<std::string>(&response.body);
  return text == nullptr ? std::string_view() : std::string_view(*text).substr(0, reason_bytes_max);
}

}  // namespace

AuditEntry begin_audit_entry(const Request& request, Nanos now) {
  const bool reads = request.method == Method::get || request.method == Method::head ||
                     request.method == Method::options;
  return {.received = now,
          .method = request.method_text,
          .path = without_secret(request.path),
          .address = request.client_address,
          .certificate = request.client_certificate,
          .accessor_id = {},
          .changes = {},
          .is_decision = !reads && !is_sign_of_life(request.path)};
}

bool needs_audit_line(const AuditEntry& entry, const Response& response) {
  return !entry.is_passed_on && (entry.is_decision || is_refusal(entry, response));
}

std::string audit_line(const AuditEntry& entry, const Response& response, std::string_view id,
                       Nanos now) {
  const bool is_refused = is_refusal(entry, response);
  std::string line;
  JsonObject event(line);
  event.add("created_at", format_utc(now)).add("event_type", std::string_view("audit"));
  JsonObject payload(event.begin_member("payload"));
  payload.add("id", id)
      .add("version", std::string_view("1"))
      .add("type", std::string_view("HTTPEvent"))
      .add("timestamp", format_utc(entry.received));
  JsonObject auth(payload.begin_member("auth"));
  auth.add("accessor_id", entry.accessor_id);
  if (!entry.certificate.empty()) auth.add("certificate", shortened(entry.certificate));
  auth.end();
  JsonObject request(payload.begin_member("request"));
  request.add("operation", shortened(entry.method))
      .add("endpoint", shortened(entry.path))
      .add("remote_addr", entry.address);
  request.end();
  JsonObject answer(payload.begin_member("response"));
  answer.add("status", std::to_string(response.status));
  answer.end();
  payload.add("stage", std::string_view("OperationComplete")).add("allowed", !is_refused);
  if (is_refused) payload.add("reason", reason_of(response));
  if (!entry.changes.empty()) add_changes(payload, entry.changes);
  if (entry.revision != 0) payload.add("revision", entry.revision);
  payload.end();
  event.end();
  line.push_back('\n');
  return line;
}

}  // namespace conclave::api
