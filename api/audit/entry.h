#pragma once

/// What the audit log says of one request: who asked, for what, whether he was allowed to, and what
/// it changed. The router begins an entry and writes it when the response is known
/// (api/admission/admission.h); whoever decides adds what only he knows. Belongs to one request,
/// and is touched by whoever answers that at the moment.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/field.h"
#include "base/core/duration.h"

namespace conclave::api {

/// One object that a request changes, or was to change.
struct AuditChange {
  std::string action;  ///< "kv.set"
  std::string name;    ///< Never a secret.

  static constexpr auto fields() {
    return FieldTable{field(0, "action", &AuditChange::action),
                      field(0, "name", &AuditChange::name)};
  }
};

struct AuditEntry {
  Nanos received{};  ///< Unix time.
  std::string event_type;
  std::string method;
  std::string path;  ///< Decoded; without the query, which may contain a token.
  std::string address;
  std::string certificate;

  std::string accessor_id;  ///< "" = not known: there is no access control, or no such token.
  std::vector<AuditChange> changes;
  std::uint64_t revision = 0;  ///< Of the state after the changes; 0 = none was made.
  /// It gets a line whatever the answer is. Others get one if they are refused.
  bool is_decision = false;
  /// Refused, although the status of the answer is that of something else.
  bool is_refused = false;
  /// Another node decides, and has the line.
  bool is_passed_on = false;
};

/// How a request ended.
struct AuditResult {
  std::string status;  ///< In the protocol's terms: "200".
  bool is_denied = false;
  std::string message = {};  ///< The error; written only for a denied request.
};

bool needs_audit_line(const AuditEntry& entry, const AuditResult& result);

/// One line of JSON with its end, in the form of Consul Enterprise and with members of our own
/// behind that: docs/security.md. `id`: a new UUID. `now`: Unix time. Control characters are
/// escaped.
std::string audit_line(const AuditEntry& entry, const AuditResult& result, std::string_view id,
                       Nanos now);

}  // namespace conclave::api
