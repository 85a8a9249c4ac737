#pragma once

/// Checks what may be registered. Clients match on the error texts, which are Consul's. Everything
/// here takes normalised definitions.

#include "api/model/agent_check.h"
#include "api/model/agent_service.h"
#include "base/core/result.h"

namespace conclave::agent {

/// Where a definition came from: the HTTP API or a file on this machine.
enum class Origin { api, file };

/// Whose checks may run scripts. Both are off by default, because anybody who may register a check
/// could otherwise run programs as this process.
struct ScriptPolicy {
  bool everybody = false;   ///< enable_script_checks
  bool files_only = false;  ///< enable_local_script_checks
};

/// Checks name, address, ports, weights, metadata and checks. Errors are ErrorCode::bad_request.
Result<void> validate_service(const api::ServiceDefinition& service);

/// Checks name, status and definition of a check that is registered by itself.
Result<void> validate_check(const api::CheckDefinition& check);

/// Fails with ErrorCode::failed (status 500) if the check is a script that may not run.
Result<void> scripts_allowed(const api::CheckDefinition& check, ScriptPolicy policy, Origin origin);

/// Checks the metadata of a service or node. `allow_reserved` permits keys that begin with
/// `consul-`.
Result<void> validate_meta(const api::StringMap& meta, bool allow_reserved);

/// not_found, `Unknown service ID "<id>". Ensure that the service ID is passed, not the service
/// name.`
std::unexpected<Error> unknown_service(const std::string& id);
/// not_found, `Unknown check ID "<id>". Ensure that the check ID is passed, not the check name.`
std::unexpected<Error> unknown_check(const std::string& id);

/// True for names that work in DNS: at most 63 letters, digits and dashes. Other names are accepted
/// with a warning.
bool is_dns_safe(std::string_view name);

}  // namespace conclave::agent
