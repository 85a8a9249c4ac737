#pragma once

/// How commands create the admin token (api/acl/admin_token.h), and use it on a server's host.

#include <optional>
#include <string>

#include "base/core/result.h"
#include "cli/commands/client_flags.h"

namespace conclave::cli {

/// Returns CONCLAVE_DATA_DIR, or this host's data directory for root, or else "". The service's
/// own user gets no default, because its check scripts and watch handlers are not administrators.
std::string own_data_dir(const Terminal& terminal);

/// Returns `options` with the address of the server that owns `options.admin_data_dir`, and with
/// the admin token if HTTPS can prove that a server of this cluster listens there. Fails with
/// ErrorCode::not_found if that server has no admin token.
Result<ClientOptions> with_admin_access(ClientOptions options);

/// Creates the admin token unless it exists, and returns its secret. The client needs acl:write.
Result<std::string> ensure_admin_token(const AgentClient& client);

}  // namespace conclave::cli
