#pragma once

/// The Watch method: any number of watches on one stream.
///
/// Each watch gets whole revisions, in order, and none twice. One whose events were erased before
/// it could read them is cancelled, never moved ahead. Progress is sent only when every watch has
/// got exactly the events up to its revision.

#include <cstddef>
#include "daemon/ports/etcd/server/call.h"

namespace conclave::daemon::etcd {

/// On one stream.
inline constexpr std::size_t watches_max = 1 << 20;

Task<GrpcResult<void>> watch(Call* call);

}  // namespace conclave::daemon::etcd
