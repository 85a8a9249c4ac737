#pragma once

/// When a client's call may take its next step: its connection has room for a response, and the
/// client has a turn on the loop. A vital call waits only while its own stream is congested.

#include "daemon/ports/etcd/service/keyspace.h"

namespace conclave::daemon::etcd {

/// True if the call may take a step now.
bool try_step(Keyspace& keyspace, const Client& client);
/// Waits until then. If the client is gone, it waits only for the turn.
Task<void> await_step(Keyspace* keyspace, const Client* client);
/// Fails if the client has cancelled the call, or if its deadline has passed.
GrpcResult<void> check_wanted(const Keyspace& keyspace, const Client& client);

}  // namespace conclave::daemon::etcd
