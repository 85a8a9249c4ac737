#pragma once

/// Sessions whose only operation is to acquire a lock, waiting if necessary, and release it.
/// `Operation::key` is the lock name.

#include <memory>

#include "tests/bench/session.h"

namespace conclave::bench {

/// Uses /v1/lock with a TTL.
std::unique_ptr<Session> make_http_lock_session();
/// Uses etcd's Lock service over gRPC, with one lease per connection.
std::unique_ptr<Session> make_etcd_lock_session();

}  // namespace conclave::bench
