#pragma once

/// Commits a client's change to the etcd keyspace.

#include "daemon/core/command/command.h"
#include "daemon/ports/etcd/service/keyspace.h"

namespace conclave::daemon::etcd {

/// Checks the client's permissions and commits. An EtcdError in the outcome fails the call. While a
/// large write is pending, it waits for up to a minute. It proposes a transaction again until its
/// compares are decided. This server may not have applied the change yet. `change` must live until
/// the task ends.
Task<GrpcResult<Outcome>> commit_change(Keyspace* keyspace, const Client* client,
                                        const EtcdChange* change);
/// Like commit_change(), but then waits until this server has applied the change.
Task<GrpcResult<Outcome>> commit_and_apply(Keyspace* keyspace, const Client* client,
                                           EtcdChange change);
/// For the methods whose response is only a header.
Task<GrpcResult<HeaderResponse>> commit_for_header(Keyspace* keyspace, const Client* client,
                                                   EtcdChange change);

}  // namespace conclave::daemon::etcd
