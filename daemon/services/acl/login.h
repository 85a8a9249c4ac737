#pragma once

/// Logins: an auth method identifies the client, and binding rules decide its permissions.

#include <map>
#include <string>

#include "api/acl/login_identity.h"
#include "api/model/acl.h"
#include "base/core/result.h"
#include "daemon/services/acl/acl_view.h"

namespace conclave::daemon {

/// Becomes part of the token's description.
using LoginMeta = std::map<std::string, std::string>;

Result<WriteAcl> log_out(const AclView& view);

/// Reads the auth method after a read barrier. ErrorCode::denied if it does not exist.
Task<Result<api::AclAuthMethod>> wait_for_auth_method(AccessContext* context,
                                                      const Requester* requester, std::string name);

/// Creates the token that the binding rules give to this identity. Denies a login that would get no
/// permissions.
Task<Result<api::AclToken>> issue_login_token(AccessContext* context, const Requester* requester,
                                              api::AclAuthMethod method,
                                              api::LoginIdentity identity, LoginMeta meta);

/// Logs in with a bearer token or the requester's client certificate. Ignores the requester's
/// token, which may have expired.
Task<Result<api::AclToken>> log_in(AccessContext* context, Requester requester,
                                   std::string method_name, std::string bearer_token,
                                   LoginMeta meta);

}  // namespace conclave::daemon
