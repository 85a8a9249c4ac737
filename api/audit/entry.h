#pragma once

/// What the audit log says of one request: who asked, for what, whether he was allowed to, and what
/// it changed. The router begins an entry and writes it when the response is known
/// (api/rest/router.h); whoever decides adds what only he knows. Belongs to one request, and is
/// touched by whoever answers that at the moment.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/field.h"
#include "base/core/duration.h"

namespace conclave::api {

struct Request;
struct Response;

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

/// Everything that does not only read is a decision, except for signs of life (renewals of
/// sessions, locks and tasks, TTL checks), which come all the time and change nothing.
AuditEntry begin_audit_entry(const Request& request, Nanos now);

bool needs_audit_line(const AuditEntry& entry, const Response& response);

/// One line of JSON with its end, in the form of Consul Enterprise and with members of our own
/// behind that: docs/security.md. `id`: a new UUID. `now`: Unix time. Control characters are
/// escaped.
std::string audit_line(const AuditEntry& entry, const Response& response, std::string_view id,
                       Nanos now);

}  // namespace conclave::api
