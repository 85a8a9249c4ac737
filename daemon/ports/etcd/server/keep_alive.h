#pragma once

/// The LeaseKeepAlive method. The renewals of a stream run concurrently, so that long leases share
/// log entries and short ones do not wait behind them. Each is answered when it is done, and the
/// client matches the responses by their lease.

#include <cstddef>

#include "daemon/ports/etcd/server/call.h"

namespace conclave::daemon::etcd {

/// Under way on one stream. Further requests stay in its input.
inline constexpr std::size_t renewals_max = 1024;

Task<GrpcResult<void>> keep_alive(Call* call);

}  // namespace conclave::daemon::etcd
