#pragma once

/// Who a client of the etcd keyspace is, and what it may do. In this order:
///
///   1. With access control, a Conclave token with the rule `etcd` may do what that rule says.
///   2. With etcd's authentication, the client is a user, known by its token or certificate.
///   3. With access control that denies by default, it needs a trusted certificate, or the
///      anonymous token needs the rule.
///   4. Otherwise it may do everything.

#include "api/acl/rules.h"
#include "daemon/core/command/etcd_commands.h"
#include "daemon/core/tables/etcd/auth.h"
#include "daemon/ports/etcd/service/keyspace.h"

namespace conclave::daemon::etcd {

using Need = FunctionRef<bool(const Permissions& permissions, const ReadRows& rows)>;

inline constexpr auto needs_identity = [](const Permissions&, const ReadRows&) { return true; };
inline constexpr auto needs_root = [](const Permissions& permissions, const ReadRows&) {
  return permissions.is_root();
};

/// "etcd:alice" if the client is one of etcd's users, else "".
std::string identity_of(Keyspace& keyspace, const Client& client);

/// If the password is the secret of a Conclave token with the rule `etcd`, its accessor; else "".
/// Only this server's state is asked, so a password never travels to the primary datacenter.
std::string accessor_of_password(Keyspace& keyspace, const std::string& password);

/// Authorizes by this server's state, however old that is.
Checked<EtcdCaller> authorize_now(Keyspace& keyspace, const Client& client, Need need);
/// Runs authorize_now() as the check of daemon::authorize(). Await it at once, because `need` is
/// borrowed.
Task<GrpcResult<EtcdCaller>> authorize(Keyspace* keyspace, const Client* client, Need need);

/// For what acts on the whole of Conclave. With access control, it needs the same permission as
/// over HTTP, which no user of etcd has. Without it, it needs root.
Task<GrpcResult<void>> authorize_cluster_operation(Keyspace* keyspace, const Client* client,
                                                   api::Resource resource);

}  // namespace conclave::daemon::etcd
